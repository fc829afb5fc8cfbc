import { expect, test } from 'vitest'
import { pollingTransport } from '../../../src/adapters/bridge/polled-naming.ts'
import { NacosError } from '../../../src/client/errors.ts'
import { PasswordLogin } from '../../../src/client/login.ts'
import { parseClientOptions } from '../../../src/client/options.ts'
import { parseServers } from '../../../src/client/servers.ts'
import type { NamingConnection, Transport } from '../../../src/client/transport.ts'
import { TestServer, TestRuntime } from '../../client/fixture.ts'

const SIGNAL = new AbortController().signal

interface Polled {
  readonly fixture: TestRuntime
  readonly server: TestServer
  readonly connection: NamingConnection
  /** Received updates, such as `s1 0`, and the error that ended the connection. */
  readonly heard: string[]
}

async function open(): Promise<Polled> {
  const fixture = new TestRuntime()
  const server = new TestServer()
  const settings = parseClientOptions('10.0.0.5')
  const [at] = parseServers('10.0.0.5').servers
  if (at === undefined) throw new Error('no server')
  const inner: Transport = {
    openNaming: async (_, listener) => server.openNaming(at, listener),
    openConfigs: async (_, listener) => server.openConfigs(at, listener),
  }
  const means = { settings, access: new PasswordLogin(settings, fixture), clock: fixture }
  const heard: string[] = []
  const listener = {
    onInstances: ({ name }: { name: string }, all: readonly object[]) => {
      heard.push(`${name} ${all.length}`)
    },
    onEnd: (cause: Error) => void heard.push(cause.message),
    onRedirect: () => undefined,
  }
  const connection = await pollingTransport(means, inner, ({ name }) =>
    heard.push(`${name} denied`),
  ).openNaming(at, listener, SIGNAL)
  return { fixture, server, connection, heard }
}

function reads({ server }: Polled): number {
  return server.calls.filter((call) => call.startsWith('subscribe')).length
}

test('lists are polled every 5 s, at most 200 a second', async () => {
  const polled = await open()
  const { connection, fixture } = polled
  for (const name of ['a', 'b']) await connection.subscribe({ group: 'G', name }, SIGNAL)
  await fixture.pass(10_000)
  expect(polled.heard).toEqual(['a 0', 'b 0', 'a 0', 'b 0', 'a 0'])
  for (let n = 0; n < 3_000; n++) await connection.subscribe({ group: 'G', name: `s${n}` }, SIGNAL)
  await fixture.pass(3_000)
  const before = reads(polled)
  await fixture.pass(1_000)
  expect(reads(polled) - before).toBeGreaterThan(190)
  expect(reads(polled) - before).toBeLessThanOrEqual(200)
})

test('unhealthy instances are not registered, because heartbeats would mark them healthy', async () => {
  const { connection, server } = await open()
  const about = { port: 80, weight: 1, enabled: true, cluster: 'DEFAULT', metadata: {} }
  const all = [
    { ...about, ip: '10.0.0.0', healthy: true },
    { ...about, ip: '10.0.0.1', healthy: false },
  ]
  await connection.setInstances({ group: 'G', name: 'a' }, all, SIGNAL)
  expect(server.list('G@@a').map(({ ip }) => ip)).toEqual(['10.0.0.0'])
})

test('a list that cannot be read ends the connection', async () => {
  const { connection, fixture, server, heard } = await open()
  await connection.subscribe({ group: 'G', name: 'a' }, SIGNAL)
  server.refuses.set('subscribe', new Error('it is gone'))
  await fixture.pass(20_000)
  expect(heard).toEqual(['a 0', 'it is gone'])
  expect(fixture.timers).toBe(0)
})

test('a denied list ends only its own polls', async () => {
  const { connection, fixture, server, heard } = await open()
  for (const name of ['a', 'b']) await connection.subscribe({ group: 'G', name }, SIGNAL)
  server.refuses.set('subscribe', new NacosError('DENIED', 'no right'))
  await fixture.pass(5_000)
  server.refuses.clear()
  await fixture.pass(10_000)
  expect(heard).toEqual(['a 0', 'b 0', 'a denied', 'b 0', 'b 0'])
})
