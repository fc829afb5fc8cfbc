import { expect, test } from 'vitest'
import { RequestTimeout } from '../../src/client/timeouts.ts'
import { Reconnector } from '../../src/client/reconnector.ts'
import { ServerRotation } from '../../src/client/server-rotation.ts'
import { parseClientOptions } from '../../src/client/options.ts'
import type { NamingConnection } from '../../src/client/transport.ts'
import { RedoTask } from '../../src/client/redo-task.ts'
import { ignore } from '../../src/kernel/errors.ts'
import { TestServer, TestRuntime } from './fixture.ts'

const NEVER = new AbortController().signal

test('a change is sent regardless of how many microtasks after the previous one it occurs', async () => {
  const fixture = new TestRuntime()
  const directory = new ServerRotation(parseClientOptions('a'), fixture)
  const link = new Reconnector<NamingConnection>({
    runtime: fixture,
    servers: directory,
    open: async (servers, listener, signal) => {
      const all = { ...listener, onInstances: (): void => undefined }
      return new TestServer().openNaming(await servers.next(signal), all)
    },
    opened: async () => undefined,
    isNeeded: () => false,
    changed: () => undefined,
  })
  const opening = link.get(NEVER)
  await fixture.pass(0)
  await opening
  for (let turns = 0; turns < 30; turns++) {
    let value = 0
    let sent = 0
    const send = async (): Promise<void> => void (sent = value)
    const requestTimeout = new RequestTimeout(fixture, 1_000)
    const task = new RedoTask(
      { link, requestTimeout, runtime: fixture, onRetry: ignore },
      'test',
      send,
    )
    value = 1
    const first = task.change(NEVER)
    for (let n = 0; n < turns; n++) await Promise.resolve()
    value = 2
    const second = task.change(NEVER)
    await fixture.pass(0)
    expect(sent).toBe(2)
    await Promise.all([first, second])
  }
  link.close()
})
