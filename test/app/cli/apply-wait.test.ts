import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { waitUntilStoppable } from '../../../src/app/cli/apply/wait.ts'

test('apply --wait warns of a silent member, and succeeds', async () => {
  await using server = createServer((_, response) => {
    response.setHeader('connection', 'close')
    response.end(JSON.stringify({ mayHaveProxies: true, silentMembers: ['b'] }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  let output = ''
  const write = (text: string): void => void (output += text)
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const context = {
    url,
    zone: 'nacos.',
    write,
    writeStderr: write,
    waitForSignal: async () => true as const,
  }
  const plan = {
    namespace: '',
    service: 'web',
    dns: 'web.nacos',
    changed: true,
    changes: [],
    notes: [],
    clearInMs: 0,
  }
  // The change is so old that nothing is left to wait for.
  const times = { appliedAt: -60_000, deadline: Infinity }
  expect(await waitUntilStoppable([plan], times, context)).toBe(0)
  expect(output).toContain('member b did not confirm the change')
})
