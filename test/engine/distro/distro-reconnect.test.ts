import { expect, test } from 'vitest'
import { OPEN } from '../../../src/core/distro/record.ts'
import { connectionId, type ConnectionId } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, OTHER, startClustered } from '../clustered.ts'
import { toWrite } from '../grants.ts'

const ORDERS = ref('orders')
const OLD = connectionId('old')
const NEW = connectionId('new')

/** Starts a member whose peer reports every 2 s, at first from its process 1. */
async function startWithPeer() {
  const fixture = await startClustered()
  const { member, clock, deliver } = fixture
  const peer = { start: 1, sequence: 0 }
  const head = { kind: 'report', origin: OTHER, latest: 0, members: [], heartbeats: [] } as const
  const report = (): void => {
    deliver({ ...head, start: peer.start, sequence: ++peer.sequence, decisions: [] })
  }
  const pass = (seconds: number): void => {
    for (let passed = 0; passed < seconds; passed += 2) {
      clock.pass(2_000)
      report()
    }
  }
  pass(70)
  return {
    ...fixture,
    pass,
    loseReports: (count: number): void => void (peer.sequence += count),
    restartPeer: (): void => {
      peer.start++
      report()
    },
    registerOnPeer: (n: number): void => {
      const sample = instance(n, { connection: connectionId(`peer${peer.start}`) })
      const at = Math.floor(clock.wall()) + 100
      const holder = { member: OTHER, start: peer.start, since: at }
      const path = instanceRecordKey(ORDERS, sample.key)
      const value = encodeInstanceRecord(sample)
      deliver({
        kind: 'records',
        records: [{ path, value, at, by: OTHER, stage: OPEN, holder, ageMs: 0 }],
      })
    },
    registerHere: (id: ConnectionId, ...numbers: readonly number[]): void => {
      member.connections.open(id, { id, ip: '10.0.0.1', port: 1, agent: '', app: '' })
      void member.connections.register(
        toWrite(ORDERS),
        id,
        numbers.map((n) => instance(n)),
      )
    },
    /** Returns undefined if the instance is not listed. */
    isHealthy: (n: number) => member.registry.find(ORDERS, instance(n).key)?.healthy,
    isSettled: () => member.cluster?.distro.isSettled,
    [Symbol.dispose]: () => member[Symbol.dispose](),
  }
}

test("a dead client's instance leaves 60 s after its member, and the cluster then settles", async () => {
  using cluster = await startWithPeer()
  cluster.registerOnPeer(1)
  expect(cluster.isSettled()).toBe(true)
  cluster.restartPeer()
  expect(cluster.isSettled()).toBe(false)
  // New instances are no sign that the cluster keeps a client away.
  for (let n = 2; n < 31; n++) {
    cluster.registerOnPeer(n)
    cluster.pass(2)
  }
  expect(cluster.isHealthy(1)).toBe(true)
  cluster.pass(4)
  expect(cluster.isHealthy(1)).toBeUndefined()
  expect(cluster.isSettled()).toBe(true)
})

test.each(['here', 'on the peer'])(
  'instances of a lost member stay until 45 s after the last one was registered again %s',
  async (where) => {
    using cluster = await startWithPeer()
    for (let n = 1; n <= 5; n++) cluster.registerOnPeer(n)
    cluster.restartPeer()
    for (let n = 2; n <= 5; n++) {
      cluster.pass(40)
      if (where === 'here') cluster.registerHere(connectionId(`c${n}`), n)
      else cluster.registerOnPeer(n)
    }
    cluster.pass(44)
    expect(cluster.isHealthy(1)).toBe(true)
    cluster.pass(4)
    expect(cluster.isHealthy(1)).toBeUndefined()
  },
)

test("a dead client's instance leaves after five minutes although others keep returning", async () => {
  using cluster = await startWithPeer()
  for (let n = 1; n <= 12; n++) cluster.registerOnPeer(n)
  cluster.restartPeer()
  for (let n = 2; n <= 11; n++) {
    cluster.pass(n === 2 ? 28 : 30)
    cluster.registerOnPeer(n)
  }
  expect(cluster.isHealthy(1)).toBe(true)
  cluster.pass(4)
  expect(cluster.isHealthy(1)).toBeUndefined()
})

test('the cluster settles after five minutes although expiry is turned off', async () => {
  using cluster = await startWithPeer()
  cluster.member.health.hearings.restartAt(cluster.clock.now() + 3_600_000)
  cluster.pass(300)
  cluster.registerOnPeer(1)
  cluster.restartPeer()
  cluster.pass(298)
  expect(cluster.isSettled()).toBe(false)
  cluster.pass(4)
  expect([cluster.isHealthy(1), cluster.isSettled()]).toEqual([true, true])
})

test('a waiting instance survives the expiry by an older member, which gets it back', async () => {
  using cluster = await startWithPeer()
  for (let n = 1; n <= 3; n++) cluster.registerOnPeer(n)
  cluster.restartPeer()
  for (const n of [2, 3]) {
    cluster.pass(40)
    cluster.registerOnPeer(n)
  }
  const record = cluster.member.cluster?.distro.records.find(ORDERS, instance(1).key)
  if (record === undefined) throw new Error('the instance has expired')
  const head = { kind: 'report', origin: OTHER, start: 2, sequence: 999, latest: 0 } as const
  const decisions = [{ ...record, isGone: true }]
  cluster.deliver({ ...head, members: [], heartbeats: [], decisions })
  expect(cluster.isHealthy(1)).toBe(true)
  expect(ofKind(cluster.sent, 'records').at(-1)?.records).toMatchObject([{ ageMs: 15_000 }])
})

test.each(['here', 'on the peer'])(
  'an instance stays healthy while its redirected client registers again %s',
  async (where) => {
    using cluster = await startWithPeer()
    const reasons: string[] = []
    cluster.registerHere(OLD, 1)
    cluster.member.registry.onAnyCommit((changes) => {
      for (const change of changes) if ('reason' in change) reasons.push(change.reason)
    })
    cluster.member.connections.close(OLD, 'moved')
    cluster.pass(30)
    expect(cluster.isSettled()).toBe(false)
    if (where === 'here') cluster.registerHere(NEW, 1)
    else cluster.registerOnPeer(1)
    cluster.pass(2)
    expect(cluster.isSettled()).toBe(true)
    expect(cluster.member.connections.clients.has(OLD)).toBe(false)
    cluster.pass(120)
    expect(reasons).toEqual(['updated'])
  },
)

test('a redirected client that dies is unhealthy after 40 s and removed after 60 s', async () => {
  using cluster = await startWithPeer()
  cluster.registerHere(OLD, 1)
  cluster.member.connections.close(OLD, 'moved')
  const states = [38, 4, 16, 4].map((seconds) => {
    cluster.pass(seconds)
    return cluster.isHealthy(1)
  })
  expect(states).toEqual([true, false, false, undefined])
})

test('a redirected client that returns can deregister before it has registered again', async () => {
  using cluster = await startWithPeer()
  cluster.registerHere(OLD, 1)
  cluster.member.connections.close(OLD, 'moved')
  cluster.registerHere(NEW)
  void cluster.member.connections.deregister(toWrite(ORDERS), NEW, instance(1).key)
  expect(cluster.isHealthy(1)).toBeUndefined()
})

test('only a connection that ends right after a freeze keeps its instance healthy', async () => {
  using cluster = await startWithPeer()
  const { connections } = cluster.member
  cluster.registerHere(OLD, 1)
  cluster.registerHere(NEW, 2)
  cluster.clock.stall(20_000)
  connections.close(OLD)
  cluster.pass(18)
  connections.recordActivity(NEW)
  connections.close(NEW)
  expect([cluster.isHealthy(1), cluster.isHealthy(2)]).toEqual([true, false])
})

test.each([
  [6, true],
  [20, true],
  [90, false],
])('a connection that ends %d s into a cut leaves its instance healthy: %s', async (s, isKept) => {
  using cluster = await startWithPeer()
  cluster.registerHere(OLD, 1)
  for (let second = 0; second < s; second++) cluster.clock.pass(1_000)
  cluster.member.connections.recordActivity(OLD)
  cluster.member.connections.close(OLD)
  expect(cluster.isHealthy(1)).toBe(isKept)
})

test('an unchanged instance on a new connection is replicated, but is no visible change', async () => {
  using cluster = await startWithPeer()
  const { registry } = cluster.member
  cluster.registerOnPeer(1)
  const seen: string[] = []
  registry.onCommit((changes) => seen.push(...changes.map(({ kind }) => kind)))
  cluster.pass(2)
  cluster.restartPeer()
  cluster.registerOnPeer(1)
  expect(registry.find(ORDERS, instance(1).key)?.connection).toBe('peer2')
  cluster.registerHere(NEW, 1)
  cluster.restartPeer()
  cluster.pass(400)
  expect([cluster.isHealthy(1), seen]).toEqual([true, []])
  expect(ofKind(cluster.sent, 'records').at(-1)?.records[0]?.holder?.member).toBe('a')
  cluster.member.connections.close(NEW)
  expect([cluster.isHealthy(1), seen]).toEqual([false, ['instance_put']])
})

test.each(['lost its member', 'was moved'])(
  'an instance whose client %s leaves at the announced time',
  async (cause) => {
    using cluster = await startWithPeer()
    const { member, clock } = cluster
    const expiries = () => member.serviceDetails.expiries(toWrite(ORDERS), ORDERS)
    if (cause === 'was moved') cluster.registerHere(OLD, 1)
    else cluster.registerOnPeer(1)
    cluster.pass(100)
    expect(expiries()).toEqual([])
    if (cause === 'was moved') member.connections.close(OLD, 'moved')
    else cluster.restartPeer()
    cluster.pass(20)
    expect(expiries()).toMatchObject([{ rule: 'client_moving', removedAt: clock.wall() + 40_000 }])
    cluster.pass(38)
    expect(cluster.isHealthy(1)).toBeDefined()
    cluster.pass(4)
    expect(cluster.isHealthy(1)).toBeUndefined()
  },
)

test.each([
  [2, false],
  [3, true],
])('a split that has cost %i reports restarts the timeouts: %s', async (missed, isRestarted) => {
  const { member, clock, pass, loseReports } = await startWithPeer()
  const splitAt = clock.now()
  member.health.hearings.setSplit(true)
  loseReports(missed)
  pass(4)
  expect((member.health.situation.cluster?.splitAt ?? NaN) >= splitAt).toBe(isRestarted)
})
