import { expect, test } from 'vitest'
import { RemoteServers } from '../../../src/adapters/bridge/remote-servers.ts'
import { parseServers } from '../../../src/client/servers.ts'
import { createNegotiator } from '../../../src/client/transport-negotiation.ts'
import type { ConfigConnection } from '../../../src/client/transport.ts'
import { ignore } from '../../../src/kernel/errors.ts'
import { TestRuntime, TestServer } from '../../client/fixture.ts'

/** Starts the servers a, b and c, and a bridge with some connections to a. */
async function start(connections: number = 3) {
  const runtime = new TestRuntime()
  runtime.firstServerIndex = () => 0
  const [a, b, c] = [new TestServer(), new TestServer(), new TestServer()]
  for (const [host, server] of Object.entries({ a, b, c }))
    runtime.servers.set(`${host}:8848`, server)
  const servers = new RemoteServers(parseServers('a,b,c').servers, runtime)
  const links = Array.from({ length: connections }, () =>
    servers.createLink<ConfigConnection>({
      open: createNegotiator(runtime.transports(), runtime, (transport, server, ends, signal) =>
        transport.openConfigs(server, { ...ends, onChange: ignore }, signal),
      ),
      opened: async () => undefined,
      isNeeded: () => true,
      changed: ignore,
    }),
  )
  for (const link of links) link.ensureConnecting()
  /** Lets time pass, and returns the hosts of the HTTP reads and of each connection. */
  const hostsAfter = async (ms: number): Promise<string> => {
    await runtime.pass(ms)
    return [servers.current, ...links.map(({ connection }) => connection?.server)]
      .map((server) => server?.host ?? '-')
      .join('')
  }
  await hostsAfter(100)
  return { runtime, servers, a, b, c, hostsAfter }
}

test('all connections and reads go where the server sends them', async () => {
  const { a, hostsAfter } = await start()
  expect(await hostsAfter(0)).toBe('aaaa')
  a.redirect('c')
  expect(await hostsAfter(100)).toBe('cccc')
})

test('a redirection to a dead server changes nothing', async () => {
  const { runtime, a, hostsAfter } = await start()
  runtime.servers.delete('c:8848')
  a.redirect('c')
  expect(await hostsAfter(60_000)).toBe('aaaa')
})

test('all go to the same server after a crash', async () => {
  const { runtime, a, hostsAfter } = await start()
  for (const name of ['a:8848', 'b:8848']) runtime.servers.delete(name)
  a.kill()
  expect(await hostsAfter(2_000)).toBe('cccc')
})

test('a connection that cannot follow at once tries again', async () => {
  const { runtime, servers, b, hostsAfter } = await start()
  b.slowMs = 10
  servers.leave()
  await runtime.pass(5)
  runtime.servers.delete('b:8848')
  expect(await hostsAfter(100)).toBe('bbaa')
  runtime.servers.set('b:8848', b)
  expect(await hostsAfter(5_100)).toBe('bbbb')
})

test('failed reads move the connections only if they go on for 10 s', async () => {
  const { servers, hostsAfter } = await start()
  const read = (path: string, isServed: boolean) =>
    servers.recordRead(servers.current, path, isServed)
  for (const isServed of [false, true, false]) {
    read('/names', isServed)
    expect(await hostsAfter(10_000)).toBe('aaaa')
  }
  read('/other', true)
  read('/names', false)
  expect(await hostsAfter(100)).toBe('bbbb')
})

test('the failed reads of one server do not count against the next', async () => {
  const { servers, hostsAfter } = await start()
  servers.recordRead(servers.current, '/names', false)
  servers.leave()
  // By then, a failure has lasted long enough, and the pause after leaving is over.
  expect(await hostsAfter(600_000)).toBe('bbbb')
  servers.recordRead(servers.current, '/names', false)
  expect(await hostsAfter(100)).toBe('bbbb')
})

test('without a connection, the next read after a failed one goes elsewhere', async () => {
  const { servers, hostsAfter } = await start(0)
  const failed = servers.current
  for (const path of ['/names', '/other']) servers.recordRead(failed, path, false)
  expect(await hostsAfter(0)).toBe('b')
})

test('leaving passes over a dead server, and slows down while the reason lasts', async () => {
  const { runtime, servers, hostsAfter } = await start(1)
  runtime.servers.delete('b:8848')
  const seen = new Set<string>()
  for (let second = 0; second < 600; second++) {
    servers.leave()
    seen.add(await hostsAfter(1_000))
  }
  expect([...seen]).toEqual(['aa', 'cc'])
  expect(runtime.attempts.length).toBeLessThan(10)
})
