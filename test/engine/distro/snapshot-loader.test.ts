import { expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import type { DistroMessage, WireRecord } from '../../../src/core/distro/messages.ts'
import { GONE, OPEN } from '../../../src/core/distro/record.ts'
import { RECORD_POSITIONS } from '../../../src/core/distro/replicas.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import { encodeInstanceRecord, instanceRecordKey } from '../../../src/core/registry/records.ts'
import { SnapshotLoader } from '../../../src/engine/distro/snapshot-loader.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, OTHER, startClustered, type ClusteredFixture } from '../clustered.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'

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
  const [loader, peer] = [await startWith(2_500), await startWith(5_000)]
  peer.deliver({ kind: 'records', records: [recordOf(7, 2)] })
  peer.clock.pass(500)
  expect(load(loader, peer, isPeerOlder)).toBe(count)
  const { registry, health, cluster } = loader.member
  const { replicas } = peer.member.cluster?.distro.records ?? {}
  expect(cluster?.distro.records.replicas.digest).toBe(replicas?.digest)
  expect(registry.find(ref('s7'), key)?.weight).toBe(2)
  const ages = Array.from({ length: 5_000 }, (_, i) => health.timeSinceHeartbeat(ref(`s${i}`), key))
  expect(new Set(ages)).toEqual(new Set([500]))
  for (const { member } of [loader, peer]) member[Symbol.dispose]()
})

test.each([
  ['missing', undefined],
  ['unreadable', () => '{'],
])('a member loads an instance that is %s beside its saved version', async (_title, encode) => {
  const copy = new MemoryEphemeralStore()
  const [killed, peer] = [await startWith(3, copy), await startWith(3)]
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
  const others = [OTHER, parseMemberName('c')]
  const loader = new SnapshotLoader({
    clock,
    membership,
    records: distro.records,
    peers: { others } as unknown as Peers,
    send: (to, message) => void requests.set(to, message),
    done: () => undefined,
  })
  loader.start(others)
  /** Answers the latest request to a peer. Returns false if there is none. */
  const answer = (name: string, { isLast = false, hasHeartbeats = true } = {}): boolean => {
    const request = requests.get(name)
    if (request?.kind !== 'load') return false
    requests.delete(name)
    const { id, from } = request
    const next = isLast ? RECORD_POSITIONS : from + 1
    const sender = { start: 1, isSynced: true, hasHeartbeats }
    loader.onPage(parseMemberName(name), { kind: 'page', id, from, next, ...sender, records: [] })
    return true
  }
  const isReady = (): boolean => !loader.isLoading
  return { clock, isReady, answer, [Symbol.dispose]: () => member[Symbol.dispose]() }
}

test('a member is not ready while pages keep arriving, and asks only one peer for them', async () => {
  using loading = await startLoading()
  const { clock, isReady, answer } = loading
  expect([answer('b'), answer('c')]).toEqual([true, true])
  for (let second = 0; second < 30; second++) {
    clock.pass(1_000)
    expect([isReady(), answer('b'), answer('c')]).toEqual([false, true, false])
  }
  answer('b', { isLast: true })
  expect(isReady()).toBe(true)
})

test('loading continues from another peer if the chosen one falls silent', async () => {
  using loading = await startLoading()
  const { clock, isReady, answer } = loading
  expect([answer('b'), answer('c')]).toEqual([true, true])
  clock.pass(3_000)
  expect([answer('c'), isReady(), answer('c', { isLast: true })]).toEqual([true, false, true])
  expect(isReady()).toBe(true)
})

test('peers without a majority are all asked, and silence ends the loading', async () => {
  using loading = await startLoading()
  const { clock, isReady, answer } = loading
  const cutOff = { hasHeartbeats: false }
  for (let page = 0; page < 3; page++) {
    expect([answer('b', cutOff), answer('c', cutOff)]).toEqual([true, true])
  }
  clock.pass(9_000)
  expect(isReady()).toBe(false)
  clock.pass(2_000)
  expect(isReady()).toBe(true)
})
