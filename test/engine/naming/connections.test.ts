import { describe, expect, test } from 'vitest'
import {
  connectionId,
  instanceKey,
  parseWeight,
  type ConnectionId,
} from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, find, DEFAULT_NAMING_LIMITS, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { drain } from '../rules/operator.ts'

const ORDERS = ref('orders')
const FIRST = connectionId('c1')
const SECOND = connectionId('c2')
const ONE = instance(1, { connection: FIRST })

const turn = (): Promise<unknown> => new Promise((done) => void setImmediate(done))

const healthOf = ({ member }: EngineFixture, target: Instance = ONE): boolean | undefined =>
  find(member, ORDERS, target)?.healthy

async function connected(...instances: readonly Instance[]): Promise<EngineFixture> {
  const built = await build()
  for (const target of instances) {
    void built.member.connections.register(toWrite(ORDERS), target.connection ?? FIRST, [target])
  }
  return built
}

test('an instance lives as long as its connection, without heartbeats', async () => {
  const built = await connected(ONE)
  built.clock.pass(3_600_000)
  expect(healthOf(built)).toBe(true)
  expect(built.member.health.leaseCount).toBe(0)
})

test('an instance is unhealthy on disconnect and removed 30 s later', async () => {
  const built = await connected(ONE, instance(2, { connection: SECOND }))
  built.member.connections.close(FIRST)
  expect([healthOf(built), healthOf(built, instance(2))]).toEqual([false, true])
  built.clock.pass(29_000)
  expect(healthOf(built)).toBe(false)
  built.clock.pass(1_500)
  expect([healthOf(built), healthOf(built, instance(2))]).toEqual([undefined, true])
})

test('an instance re-registered on a new connection is unaffected by the old one', async () => {
  const built = await connected(ONE)
  built.member.connections.close(FIRST)
  void built.member.connections.register(toWrite(ORDERS), SECOND, [ONE])
  built.member.connections.close(FIRST)
  built.clock.pass(120_000)
  expect(healthOf(built)).toBe(true)
})

test('an open but idle connection counts as inactive', async () => {
  const { member, clock } = await build()
  const { connections } = member
  connections.open(FIRST, { id: FIRST, ip: '10.1.0.1', port: 1, agent: '', app: '' })
  const isHeard = (): boolean | undefined => [...connections.heartbeatSources()][0]?.isOnTime
  clock.pass(9_000)
  expect(isHeard()).toBe(true)
  clock.pass(2_000)
  expect(isHeard()).toBe(false)
  connections.recordActivity(FIRST)
  expect(isHeard()).toBe(true)
})

test('a client that reconnects before its old connection closes stays healthy', async () => {
  const built = await connected(ONE)
  void built.member.connections.register(toWrite(ORDERS), SECOND, [ONE])
  built.member.connections.close(FIRST)
  expect(healthOf(built)).toBe(true)
})

test.each(['patched', 'drained and registered by HTTP'])(
  'an instance that lost its connection and is %s still expires',
  async (how) => {
    const built = await connected(ONE)
    const { connections, naming } = built.member
    connections.close(FIRST)
    const metadata = new Map([['zone', 'b']])
    if (how === 'patched') void naming.patch(toWrite(ORDERS), ONE.key, { metadata })
    else {
      await drain(built.member, ORDERS, ONE.key)
      void naming.register(toWrite(ORDERS), instance(1, { metadata }))
    }
    built.clock.pass(62_000)
    expect(healthOf(built)).toBeUndefined()
  },
)

const fieldsOf = ({ member }: EngineFixture): unknown => {
  const { weight, enabled, metadata } = find(member, ORDERS, ONE) ?? {}
  return [weight, enabled, Object.fromEntries(metadata ?? [])]
}

describe('an operator override', () => {
  const reported = instance(1, { metadata: new Map(Object.entries({ version: '2', zone: 'a' })) })
  const hold = (
    { member }: EngineFixture,
    connection: ConnectionId,
    more: Partial<Instance> = {},
  ): void => {
    void member.connections.register(toWrite(ORDERS), connection, [{ ...reported, ...more }])
  }

  test('survives a reconnect and is removed with the instance', async () => {
    const built = await build()
    const { connections, naming } = built.member
    hold(built, FIRST)
    const metadata = new Map([...reported.metadata, ['zone', 'b']])
    void naming.patch(toWrite(ORDERS), ONE.key, { enabled: false, metadata })
    connections.close(FIRST)
    hold(built, SECOND, { metadata: new Map(Object.entries({ version: '3', zone: 'a' })) })
    expect(fieldsOf(built)).toEqual([1, false, { version: '3', zone: 'b' }])
    void naming.patch(toWrite(ORDERS), ONE.key, { enabled: true })
    hold(built, SECOND, { weight: parseWeight(4) })
    expect(fieldsOf(built)).toEqual([4, true, { version: '2', zone: 'b' }])
    void connections.deregister(toWrite(ORDERS), SECOND, ONE.key)
    hold(built, SECOND)
    expect(fieldsOf(built)).toEqual([1, true, { version: '2', zone: 'a' }])
  })

  test('survives a restart of the server', async () => {
    const copy = new MemoryEphemeralStore()
    const before = await build({}, copy)
    await turn()
    hold(before, FIRST)
    void before.member.naming.patch(toWrite(ORDERS), ONE.key, { enabled: false })
    const after = await build({}, copy)
    await turn()
    hold(after, SECOND)
    expect(fieldsOf(after)).toEqual([1, false, { version: '2', zone: 'a' }])
  })

  test('also persists for HTTP clients', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), reported)
    void member.naming.patch(toWrite(ORDERS), ONE.key, { enabled: false, weight: parseWeight(7) })
    void member.naming.register(toWrite(ORDERS), reported)
    expect(find(member, ORDERS, ONE)).toMatchObject({ enabled: false, weight: 7 })
    void member.naming.deregister(toWrite(ORDERS), ONE.key)
    void member.naming.register(toWrite(ORDERS), reported)
    expect(find(member, ORDERS, ONE)).toMatchObject({ enabled: true, weight: 1 })
  })

  test('of a persistent instance is replaced by a new registration', async () => {
    const { member } = await build()
    const target = { ...reported, kind: 'persistent' } as const
    await member.naming.register(toWrite(ORDERS), target)
    const key = instanceKey('persistent', target.ip, target.port, target.cluster)
    await member.naming.patch(toWrite(ORDERS), key, { weight: parseWeight(7) })
    await member.naming.register(toWrite(ORDERS), { ...target, weight: parseWeight(2) })
    expect(findService(member.registry.snapshot, ORDERS)?.instances.get(key)?.weight).toBe(2)
  })

  test("of heartbeat timing reverts to the client's value", async () => {
    const built = await build()
    hold(built, FIRST)
    const metadata = new Map([...reported.metadata, ['preserved.heart.beat.interval', '60000']])
    void built.member.naming.patch(toWrite(ORDERS), ONE.key, { metadata })
    hold(built, SECOND)
    expect(fieldsOf(built)).toEqual([1, true, { version: '2', zone: 'a' }])
  })
})

test('only a full heartbeat replaces a disconnected instance, which then needs more', async () => {
  const built = await connected(ONE)
  built.member.connections.close(FIRST)
  expect(built.member.naming.lightBeat(toWrite(ORDERS), ONE.key)).toEqual({ kind: 'unknown' })
  expect(healthOf(built)).toBe(false)
  void built.member.naming.fullBeat(toWrite(ORDERS), instance(1))
  expect(healthOf(built)).toBe(true)
  built.clock.pass(15_500)
  expect(healthOf(built)).toBe(false)
  built.clock.pass(15_000)
  expect(healthOf(built)).toBeUndefined()
})

test('after a restart an instance keeps its state for a minute', async () => {
  const copy = new MemoryEphemeralStore()
  const before = await build({}, copy)
  await turn()
  void before.member.connections.register(toWrite(ORDERS), FIRST, [ONE])
  const after = await build({}, copy)
  await turn()
  expect(healthOf(after)).toBe(true)
  after.clock.pass(59_000)
  expect(healthOf(after)).toBe(true)
  after.clock.pass(1_500)
  expect(healthOf(after)).toBeUndefined()
})

/** Formats instances by number, with `-` for unhealthy ones, as in `1 3-`. */
const summary = ({ member }: EngineFixture): string => {
  const list = findService(member.registry.snapshot, ORDERS)?.instances.list ?? []
  return list.map(({ ip, healthy }) => `${ip.split('.').at(-1)}${healthy ? '' : '-'}`).join(' ')
}

test("a connection's latest registration replaces its instances of that service", async () => {
  const built = await build()
  const { connections, naming } = built.member
  const hold = (...numbers: readonly number[]): void => {
    const specs = numbers.map((n) => instance(n))
    void connections.register(toWrite(ORDERS), FIRST, specs)
  }
  void naming.register(toWrite(ORDERS), instance(9))
  hold(1)
  expect(summary(built)).toBe('1 9')
  hold(2, 3, 4)
  expect(summary(built)).toBe('2 3 4 9')
  const { revision } = built.member.registry.snapshot
  hold(2, 3, 4)
  expect(built.member.registry.snapshot.revision).toBe(revision)
  hold()
  expect(summary(built)).toBe('9')
})

test('a batch that exceeds the limit registers no instances', async () => {
  const built = await build({ limits: { ...DEFAULT_NAMING_LIMITS, instancesPerServiceMax: 3 } })
  const hold = (count: number): void => {
    const specs = Array.from({ length: count }, (_, n) => instance(n + 1))
    void built.member.connections.register(toWrite(ORDERS), FIRST, specs)
  }
  expect(() => hold(4)).toThrow('naming.instances_per_service_max')
  expect(summary(built)).toBe('')
  hold(3)
  expect(summary(built)).toBe('1 2 3')
})

test("deregistration removes all of a connection's instances and a disconnected one", async () => {
  const built = await build()
  const { connections } = built.member
  void connections.register(toWrite(ORDERS), FIRST, [instance(1)])
  void connections.register(toWrite(ORDERS), SECOND, [instance(2), instance(3)])
  void connections.deregister(toWrite(ORDERS), SECOND, instance(1).key)
  expect(summary(built)).toBe('1')
  connections.close(FIRST)
  void connections.deregister(toWrite(ORDERS), SECOND, instance(1).key)
  expect(summary(built)).toBe('')
})
