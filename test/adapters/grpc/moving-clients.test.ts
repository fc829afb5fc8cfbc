import { expect, test, vi } from 'vitest'
import { drainGradually, DRAIN_MAX_MS } from '../../../src/adapters/grpc/gradual-drain.ts'
import { startRebalancer } from '../../../src/adapters/grpc/rebalancer.ts'
import { GrpcFixture } from './fixture.ts'
import { register } from './requests.ts'
import { startMinorityExit } from '../../../src/adapters/grpc/minority-exit.ts'

function redirected({ server }: GrpcFixture): number {
  return [...server.clients].filter(({ redirectedAt }) => redirectedAt !== undefined).length
}

test('a stopping member disconnects a client that ignores the redirection', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('InstanceRequest', register('orders', 1))
  const drained = fixture.server.drain(['b.test:8848'])
  expect((await client.next()).type).toBe('ConnectResetRequest')
  fixture.built.clock.pass(1_100)
  await drained
  await client.closed
  await fixture.until(() => fixture.server.clients.size === 0)
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT+')
})

test('a stopping member spreads its clients over the other members', async () => {
  await using fixture = await GrpcFixture.start()
  const clients = [await fixture.connect(), await fixture.connect()]
  void fixture.server.drain(['b.test:8848', 'c.test:8848'])
  const pushes = await Promise.all(clients.map((client) => client.next()))
  expect(new Set(pushes.map(({ json }) => json['serverIp']))).toEqual(new Set(['b.test', 'c.test']))
})

test.each(['redirected', 'delayed', 'served'])('a client that was %s disconnects', async (how) => {
  await using fixture = await GrpcFixture.start()
  const { member, clock } = fixture.built
  const closeAll = vi.spyOn(member.connections, 'closeAll')
  const client = await fixture.connect()
  if (how === 'redirected') fixture.server.clients.redirect(fixture.server.clients, '')
  vi.spyOn(fixture.turns, 'run').mockImplementationOnce((_client, task) => {
    clock.pass(how === 'delayed' ? 1_000 : 100)
    task()
  })
  await client.request('InstanceRequest', register('orders', 1))
  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === 0)
  const reason = how === 'served' ? 'disconnected' : 'moved'
  expect(closeAll).toHaveBeenCalledWith([[expect.any(String), reason]])
})

test.each([
  ['after', 'disconnected'],
  ['before', 'moved'],
])('a request that arrived %s a delayed one ran makes a close "%s"', async (when, reason) => {
  await using fixture = await GrpcFixture.start()
  const { member, clock } = fixture.built
  const closeAll = vi.spyOn(member.connections, 'closeAll')
  const client = await fixture.connect()
  const queue: (() => void)[] = []
  vi.spyOn(fixture.turns, 'run').mockImplementation((_client, task) => void queue.push(task))
  const requests = [client.request('InstanceRequest', register('orders', 1))]
  await fixture.until(() => queue.length === 1)
  clock.pass(1_000)
  if (when === 'after') queue.shift()?.()
  clock.pass(10)
  requests.push(client.request('HealthCheckRequest'))
  await fixture.until(() => queue.length === (when === 'after' ? 1 : 2))
  clock.pass(10)
  for (const task of queue) task()
  await Promise.all(requests)

  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === 0)
  expect(closeAll).toHaveBeenCalledWith([[expect.any(String), reason]])
})

test.each([
  [1_000, 'moved'],
  [100, 'disconnected'],
])('a close while a request has been queued for %i ms is "%s"', async (ms, reason) => {
  await using fixture = await GrpcFixture.start()
  const { member, clock } = fixture.built
  const closeAll = vi.spyOn(member.connections, 'closeAll')
  const client = await fixture.connect()
  const run = vi.spyOn(fixture.turns, 'run').mockImplementationOnce(() => undefined)
  void client.request('InstanceRequest', register('orders', 1)).catch(() => undefined)
  await fixture.until(() => run.mock.calls.length > 0)
  clock.pass(ms)
  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === 0)
  expect(closeAll).toHaveBeenCalledWith([[expect.any(String), reason]])
})

test.each([
  [2_490, 2_000, 3],
  [1_000_000, 7_600, 3],
])('clients with %i requests each are redirected gradually', async (requests, ms, count) => {
  await using fixture = await GrpcFixture.start()
  const { clock } = fixture.built
  for (let i = 0; i < 5; i++) await fixture.connect()
  const drained = drainGradually(fixture.server.clients, ['b.test:8848'], () => requests, clock)
  const connections = [...fixture.server.clients]
  expect(redirected(fixture)).toBe(1)
  clock.pass(ms)
  expect(connections.filter(({ redirectedAt }) => redirectedAt !== undefined)).toHaveLength(count)
  clock.pass(DRAIN_MAX_MS - ms)
  await drained
  expect(connections.every(({ redirectedAt }) => redirectedAt !== undefined)).toBe(true)
})

test('the rebalancer recommends the emptiest member, and asks each connection once', async () => {
  await using fixture = await GrpcFixture.start()
  const { clock } = fixture.built
  const first = await fixture.connect()
  const second = await fixture.connect()
  // This request predates the imbalance.
  fixture.server.clients.redirect([...fixture.server.clients].slice(1), '')
  const loads = Object.entries({ a: 2, b: 1, c: 0 }).map(([name, clients]) => {
    return { name, clients, start: 0, isSettled: true, isBusy: false }
  })
  const events: string[] = []
  using _rebalancer = startRebalancer({
    self: 'a',
    clients: fixture.server.clients,
    clock,
    telemetry: { event: (_level, name) => void events.push(name) },
    loads: async () => loads,
    addressOf: (member) => `${member}.test:8848`,
  })
  for (let round = 0; round < 12; round++) {
    clock.pass(5_000)
    for (const client of [first, second]) await client.request('HealthCheckRequest')
  }
  expect(events).toEqual(['clients_rebalanced', 'clients_rebalanced'])
  expect((await first.next()).json).toMatchObject({ serverIp: 'c.test', serverPort: '8848' })
})

test('a minority asks once each client that can move, and disconnects none', async () => {
  await using fixture = await GrpcFixture.start()
  const { clock } = fixture.built
  const clients = []
  for (const language of ['Java', 'Node', 'Rust', 'Go', 'Python']) {
    clients.push(await fixture.connect({ clientVersion: `Nacos-${language}-Client:v2.0.0` }))
  }
  let isOutnumbered = true
  using _exit = startMinorityExit({
    clients: fixture.server.clients,
    clock,
    telemetry: { event: () => undefined },
    lostMajority: () => (isOutnumbered ? ['b.test:8848', 'c.test:8848'] : []),
  })
  clock.pass(3_000)
  const pushes = await Promise.all(clients.slice(0, 3).map((client) => client.next()))
  expect(pushes.map(({ json }) => json['serverIp'])).toEqual(['b.test', 'c.test', undefined])
  await fixture.connect()
  clock.pass(3_000)
  expect(redirected(fixture)).toBe(3)
  expect([...fixture.server.clients].filter(({ isOpen }) => isOpen)).toHaveLength(6)

  isOutnumbered = false
  clock.pass(1_000)
  isOutnumbered = true
  clock.pass(4_000)
  expect(redirected(fixture)).toBe(4)
})
