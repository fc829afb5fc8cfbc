import { syncBuiltinESMExports } from 'node:module'
import threads from 'node:worker_threads'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ContentChecker } from '../../src/adapters/config-syntax/content-checker.ts'
import { ProbeThread } from '../../src/adapters/probes/probe-thread.ts'
import type { ProbeResult } from '../../src/core/health/check.ts'
import { loopbackEndpoint } from './probes/fixture.ts'

/** Replaces the `Worker` class. Named imports see the change only after `syncBuiltinESMExports`. */
function setWorker(Worker: typeof threads.Worker): void {
  threads.Worker = Worker
  syncBuiltinESMExports()
}
const { Worker } = threads
beforeAll(() => {
  setWorker(
    class extends Worker {
      constructor() {
        super(new URL('https://no.thread.test'))
      }
    },
  )
})
afterAll(() => {
  setWorker(Worker)
})

test('if threads cannot start, content is reported unread and databases untried', async () => {
  const checker = new ContentChecker(100)
  const asked = [checker.check('json', '{}'), checker.check('yaml', 'a: 1')]
  expect(await Promise.all(asked)).toEqual(['unread', 'unread'])
  checker[Symbol.dispose]()
  const databases = new ProbeThread('databases')
  await databases.prepare('MYSQL')
  const question = { type: 'MYSQL', user: '', password: '', command: 'select 1' } as const
  const finding = await new Promise<ProbeResult>((hear) => {
    databases.probe({ endpoint: loopbackEndpoint(3306), checker: question, needsRole: false }, hear)
  })
  expect(finding).toEqual({ outcome: 'untried', error: 'thread_ended' })
})
