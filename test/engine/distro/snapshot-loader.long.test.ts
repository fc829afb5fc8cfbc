import { expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import {
  encodeDistroMessage,
  type DistroMessage,
  type WireRecord,
} from '../../../src/core/distro/messages.ts'
import { GONE, OPEN } from '../../../src/core/distro/record.ts'
import { RECORD_POSITIONS } from '../../../src/core/distro/replicas.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { SnapshotLoader } from '../../../src/engine/distro/snapshot-loader.ts'
import type { LoadResult } from '../../../src/core/cluster/member-state.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { memberAmong, ofKind, OTHER, startClustered, type ClusteredFixture } from '../clustered.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { STALE_RECORD_MS } from '../../../src/core/cluster/timing.ts'

const { key } = instance(1)

function recordOf(index: number, weight = 1): WireRecord {
  const path = instanceRecordKey(ref(`s${index}`), key)
  const value = encodeInstanceRecord(instance(1, { weight: parseWeight(weight) }))
  return { path, value, at: weight, by: OTHER, stage: OPEN, holder: undefined, ageMs: 0 }
}

async function startWith(
  count: number,
  copy = new MemoryEphemeralStore(),
): Promise<ClusteredFixture> {
  const fixture = await startClustered({ copy })
  const records = Array.from({ length: count }, (_, index) => recordOf(index))
  fixture.deliver({ kind: 'records', records })
  return fixture
}

/** Stalls `loader`, so that it loads from `peer`. Returns the number of whole records sent. */
function load(loader: ClusteredFixture, peer: ClusteredFixture, isPeerOlder: boolean): number {
  loader.clock.stall(4_000)
  loader.member.stalls.detect()
  expect(loader.member.cluster?.distro.isReady).toBe(false)
  let count = 0
  for (let next = 0; next < RECORD_POSITIONS;) {
    const request = ofKind(loader.sent.splice(0), 'load').at(-1)
    if (request === undefined) throw new Error('expected a request')
    peer.deliver(isPeerOlder ? { ...request, known: undefined } : request)
    const [page] = ofKind(peer.sent.splice(0), 'page')
    if (page === undefined) throw new Error('expected a page')
    loader.deliver(page)
    count += page.records.length
    next = page.next
  }
  expect(loader.member.cluster?.distro.isReady).toBe(true)
  return count
}

test.each([
  ['only new and changed records', false, 2_501],
  ['all records from an older peer', true, 5_000],
])('a loading member receives %s, and every age', async (_title, isPeerOlder, count) => {
  const loader = await startWith(2_500)
  const peer = await startWith(5_000)
  peer.deliver({ kind: 'records', records: [recordOf(7, 2)] })
  peer.clock.pass(500)
  expect(load(loader, peer, isPeerOlder)).toBe(count)
  const { registry, health, cluster } = loader.member
  const { replicas } = peer.member.cluster?.distro.records ?? {}
  expect(cluster?.distro.records.replicas.digest).toBe(replicas?.digest)
  expect(registry.find(ref('s7'), key)?.weight).toBe(2)
  const leases = Array.from({ length: 5_000 }, (_, i) => health.findLease(ref(`s${i}`), key))
  const times = new Set(leases.map((lease) => lease?.renewedAt))
  expect(times).toEqual(new Set([loader.clock.now() - 500]))
  for (const { member } of [loader, peer]) member[Symbol.dispose]()
})

test.each([
  ['missing', undefined],
  ['unreadable', () => '{'],
])('a member loads an instance that is %s beside its saved version', async (_title, encode) => {
  const copy = new MemoryEphemeralStore()
  const killed = await startWith(3, copy)
  const peer = await startWith(3)
  killed.member[Symbol.dispose]()
  copy.put(recordOf(1).path, encode)
  const restarted = await startClustered({ copy })
  expect(load(restarted, peer, false)).toBe(1)
  expect(restarted.member.registry.find(ref('s1'), key)).toBeDefined()
  for (const { member } of [restarted, peer]) member[Symbol.dispose]()
})

test('a saved instance is not restored if its deregistration was saved too', async () => {
  const copy = new MemoryEphemeralStore()
  const killed = await startWith(1, copy)
  const record = recordOf(0)
  killed.deliver({ kind: 'records', records: [{ ...record, at: 2, stage: GONE, value: '1' }] })
  killed.member[Symbol.dispose]()
  copy.put(record.path, () => record.value)
  const { member } = await startClustered({ copy })
  expect(member.registry.find(ref('s0'), key)).toBeUndefined()
  expect(copy.entries.has(record.path)).toBe(false)
  member[Symbol.dispose]()
})

/** Starts loading from the peers `b` and `c`, whose pages the test sends. */
async function startLoading() {
  const { member, clock } = await startClustered()
  const { distro, membership } = member.cluster ?? expect.unreachable()
  const requests = new Map<string, DistroMessage>()
  const results: LoadResult[] = []
  const others = [OTHER, parseMemberName('c')]
  const loader = new SnapshotLoader({
    clock,
    membership,
    records: distro.records,
    peers: { others } as unknown as Peers,
    send: (to, message) => void requests.set(to, message),
    done: (result) => void results.push(result),
  })
  loader.start(others)
  const answer = (name: string, { isLast = false, isSynced = true } = {}): void => {
    const request = requests.get(name)
    const { id, from } = request?.kind === 'load' ? request : expect.unreachable()
    const next = isLast ? RECORD_POSITIONS : from + 1
    const sender = { start: 1, isSynced, hasHeartbeats: isSynced }
    loader.onPage(parseMemberName(name), { kind: 'page', id, from, next, ...sender, records: [] })
  }
  const restart = (): void => loader.start(others)
  const dispose = (): void => member[Symbol.dispose]()
  return { clock, loader, requests, results, answer, restart, [Symbol.dispose]: dispose }
}

const WHOLE = { isComplete: true, hasLiveness: true }
const PART = { isComplete: false, hasLiveness: false }

test('loading lasts while pages keep arriving, even if another peer has finished', async () => {
  using loading = await startLoading()
  const { clock, results, answer } = loading
  for (let second = 0; second < 60; second += 5) {
    if (second === 30) answer('c', { isLast: true })
    answer('b')
    clock.pass(5_000)
  }
  expect(results).toEqual([])
  answer('b', { isLast: true })
  expect(results).toEqual([WHOLE])
})

test.each([
  ['stops between two pages', false, 10_000],
  ['has sent all that it has, and the other is down', true, 0],
])('loading ends if the only responding peer %s', async (_title, isLast, waitMs) => {
  using loading = await startLoading()
  const { clock, results, answer } = loading
  for (let second = 0; second < 20; second++) {
    answer('b', { isSynced: false })
    clock.pass(1_000)
  }
  expect(results).toEqual([])
  answer('b', { isSynced: false, isLast })
  clock.pass(waitMs)
  expect(results).toEqual([PART])
})

test('a peer that becomes synced between two pages does not vouch for the earlier ones', async () => {
  using loading = await startLoading()
  const { results, answer } = loading
  answer('b', { isSynced: false })
  answer('b', { isLast: true })
  answer('c', { isSynced: false, isLast: true })
  expect(results).toEqual([PART])
})

test("a peer's updates count while loading waits for a peer that is down", async () => {
  using loading = await startLoading()
  loading.answer('b', { isLast: true })
  expect([loading.results, loading.loader.takesUpdatesFrom(OTHER)]).toEqual([[], true])
})

test.each([
  [4_000, [0, 1, 2], PART],
  [STALE_RECORD_MS, [0, 0, 0], WHOLE],
])('after repeated stalls of %d ms, loading goes on at %j', async (stallMs, positions, result) => {
  using loading = await startLoading()
  const { clock, requests, results, answer, restart } = loading
  for (const from of positions) {
    answer('b')
    clock.stall(stallMs)
    restart()
    expect(requests.get('b')).toMatchObject({ from })
  }
  answer('b', { isLast: true })
  answer('c', { isSynced: false, isLast: true })
  expect(results).toEqual([result])
})

test('an old instance stays if its client registers again during the load', async () => {
  const { member, clock, deliver, sent } = await startWith(2)
  clock.stall(STALE_RECORD_MS + 1_000)
  expect(member.cluster?.distro.isReady).toBe(false)
  // The first message after so long a silence restarts the load.
  deliver({ kind: 'records', records: [] })
  const { id } = ofKind(sent, 'load').at(-1) ?? expect.unreachable()
  const page = { kind: 'page', id, start: 1, isSynced: true, hasHeartbeats: true } as const
  deliver({ ...page, from: 0, next: 1, records: [] })
  deliver({ kind: 'records', records: [{ ...recordOf(0), at: clock.wall() }] })
  deliver({ ...page, from: 1, next: RECORD_POSITIONS, records: [] })
  expect([0, 1].map((i) => member.registry.find(ref(`s${i}`), key)?.key)).toEqual([key, undefined])
  member[Symbol.dispose]()
})

test('updates and heartbeats count during a long load, from the first page on', async () => {
  const loader = await startWith(1)
  const peer = await startWith(5_000)
  const { registry, health, cluster } = loader.member
  loader.clock.stall(4_000)
  loader.member.stalls.detect()
  expect(cluster?.distro.isReady).toBe(false)
  loader.deliver({ kind: 'records', records: [recordOf(0, 2)] })
  expect(registry.find(ref('s0'), key)?.weight).toBe(1)
  peer.deliver(ofKind(loader.sent, 'load').at(-1) ?? expect.unreachable())
  loader.deliver(ofKind(peer.sent, 'page').at(-1) ?? expect.unreachable())
  loader.deliver({ kind: 'records', records: [recordOf(0, 3)] })
  expect(registry.find(ref('s0'), key)?.weight).toBe(3)
  loader.clock.pass(5_000)
  peer.member.cluster?.distro.recordHeartbeat(ref('s0'), key)
  peer.sent.length = 0
  peer.clock.pass(2_000)
  for (const report of ofKind(peer.sent, 'report')) loader.deliver({ ...report, origin: OTHER })
  const { renewedAt } = health.findLease(ref('s0'), key) ?? {}
  expect(renewedAt).toBeGreaterThanOrEqual(loader.clock.now() - 2_000)
  expect(cluster?.distro.isReady).toBe(false)
  for (const { member } of [loader, peer]) member[Symbol.dispose]()
})

test('a loading member relays reports between peers that cannot reach each other', async () => {
  const clock = new SimClock()
  const third = parseMemberName('c')
  const sent = new Map([OTHER, third].map((name) => [name, [] as Uint8Array[]]))
  let listener: Parameters<Peers['listen']>[0] | undefined
  const peers: Peers = {
    self: parseMemberName('a'),
    others: [OTHER, third],
    members: [OTHER, third].map((name, i) => ({ name, host: `10.0.9.${i + 2}`, port: 7848 })),
    send: (to, message) => sent.get(to)?.push(message) !== undefined,
    listen: (take) => ((listener = take), { [Symbol.dispose]: () => undefined }),
  }
  const { member } = memberAmong(peers, clock)
  await clockDriver(clock)(member.start())
  clock.pass(2_000)
  const [report = expect.unreachable()] = ofKind(sent.get(third) ?? [], 'report')
  clock.stall(4_000)
  member.stalls.detect()
  const { id } = ofKind(sent.get(OTHER) ?? [], 'load').at(-1) ?? expect.unreachable()
  const page = {
    kind: 'page',
    id,
    start: report.start,
    isSynced: true,
    hasHeartbeats: true,
  } as const
  listener?.(OTHER, encodeDistroMessage({ ...page, from: 0, next: 1, records: [] }))
  clock.pass(2_000)
  listener?.(OTHER, encodeDistroMessage({ ...report, origin: OTHER }))
  expect(ofKind(sent.get(third) ?? [], 'report').map(({ origin }) => origin)).toContain(OTHER)
  expect(member.cluster?.distro.isReady).toBe(false)
  member[Symbol.dispose]()
})
