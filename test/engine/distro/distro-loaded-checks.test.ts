import { expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import {
  DOWN,
  encodeDistroMessage,
  UNKNOWN,
  UP,
  type DistroMessage,
  type ReportedCheck,
} from '../../../src/core/distro/messages.ts'
import type { MemberAction } from '../../../src/core/cluster/member-state.ts'
import { RECORD_POSITIONS } from '../../../src/core/distro/replicas.ts'
import type { PutReason } from '../../../src/core/registry/changes.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { instanceRecordKey } from '../../../src/core/registry/storage-format.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { LOST } from '../../sim/prober.ts'
import { eventually } from '../../support/eventually.ts'
import { memberAmong, ofKind, OTHER, startClustered, type ClusteredFixture } from '../clustered.ts'

const SERVICES = Array.from({ length: 20 }, (_, i) => ref(`web${i}`))
const HOST = instance(1, { kind: 'persistent' })
const DEAD = { healthy: false, down: 'checks', failure: 'timeout' } as const

/** Adds the instances to services of both members. */
function put(member: Engine, instances: readonly Instance[], reason: PutReason): void {
  const change = { kind: 'instance_put', reason, origin: 'member' } as const
  member.registry.commit(
    SERVICES.flatMap((service) => instances.map((after) => ({ ...change, ref: service, after }))),
  )
}

function resultsOf(state: ReportedCheck['state'], at: number): DistroMessage {
  const found = SERVICES.map((service) => {
    return { path: instanceRecordKey(service, HOST.key), stamp: 0, state, failure: undefined }
  })
  return { kind: 'found', origin: OTHER, at, part: 0, parts: 0, found }
}

function becomeStable(
  { member, clock, deliver }: ClusteredFixture,
  until: MemberAction = 'speak_for_cluster',
): void {
  const lists = { members: [], heartbeats: [], decisions: [] }
  for (let sequence = 1; member.cluster?.state.may(until) !== true; sequence++) {
    deliver({ kind: 'report', origin: OTHER, start: 1, sequence, latest: 0, ...lists })
    clock.pass(2_000)
  }
}

function requestFirstPage({ clock, deliver, sent }: ClusteredFixture): void {
  sent.length = 0
  deliver({ kind: 'load', id: 1, from: 0 })
  clock.pass(0)
  // An owner's periodic list follows the last page.
  const after = sent.splice(sent.findIndex((bytes) => ofKind([bytes], 'page').length > 0) + 1)
  expect(ofKind(after, 'found').filter(({ owners }) => owners)).toHaveLength(after.length)
}

test('a loading peer gets all failed checks in small messages, before the first page', async () => {
  const hosts = Array.from({ length: 100 }, (_, i) => instance(i, { kind: 'persistent', ...DEAD }))
  const fixture = await startClustered()
  using _member = fixture.member
  becomeStable(fixture)
  put(fixture.member, hosts, 'checks_failed')
  put(fixture.member, [instance(100, { kind: 'persistent' })], 'checks_passed')
  requestFirstPage(fixture)
  const { sent } = fixture
  expect(ofKind(sent.slice(-1), 'page')).toHaveLength(1)
  expect(ofKind(sent, 'found').flatMap(({ found }) => found)).toHaveLength(2_000)
  expect(Math.max(...sent.map(({ length }) => length))).toBeLessThan(16_384)

  fixture.clock.pass(1_000)
  requestFirstPage(fixture)
  expect(ofKind(sent, 'page')).toHaveLength(1)
  expect(ofKind(sent, 'found')).toEqual([])
})

test('a member without a majority keeps its failed checks to itself', async () => {
  const fixture = await startClustered()
  using _member = fixture.member
  fixture.clock.pass(15_000)
  put(fixture.member, [{ ...HOST, ...DEAD }], 'checks_failed')
  requestFirstPage(fixture)
  expect(ofKind(fixture.sent, 'page')).toHaveLength(1)
  expect(ofKind(fixture.sent, 'found')).toEqual([])
})

test("a peer's failure from disk is passed on only after its owner has repeated it", async () => {
  const fixture = await startClustered()
  using member = fixture.member
  becomeStable(fixture)
  put(member, [{ ...HOST, ...DEAD }], 'restored')
  const theirs = SERVICES.filter((service) => member.cluster?.membership.isOwner(service) === false)
  const paths = new Set(theirs.map((service) => instanceRecordKey(service, HOST.key)))
  const countSent = () => {
    requestFirstPage(fixture)
    const results = ofKind(fixture.sent, 'found').flatMap(({ found }) => found)
    return results.filter(({ path }) => paths.has(path)).length
  }
  expect(countSent()).toBe(0)
  fixture.deliver(resultsOf(DOWN, 1))
  expect(countSent()).toBe(paths.size)
  expect(paths.size).toBeGreaterThan(0)
})

test("after a change of owners, a peer's failure from disk is listed as unknown", async () => {
  const fixture = await startClustered()
  const { clock, sent } = fixture
  using member = fixture.member
  becomeStable(fixture, 'trust_owners')
  // A list is complete only once the read barrier has resolved.
  await new Promise(setImmediate)
  put(member, [{ ...HOST, ...DEAD }], 'restored')
  member.cluster?.state.apply({ kind: 'owners_changed' })
  sent.length = 0
  clock.pass(1_000)
  const listed = ofKind(sent, 'found').findLast(({ parts }) => parts > 0)?.found ?? []
  const states = new Map(listed.map(({ path, state }) => [path, state]))
  const theirs = SERVICES.filter((service) => member.cluster?.membership.isOwner(service) === false)
  const reported = theirs.map((service) => states.get(instanceRecordKey(service, HOST.key)))
  expect(new Set(reported)).toEqual(new Set([UNKNOWN]))
})

test.each([
  ['a failure', [resultsOf(DOWN, 1)], false],
  ['a failure and a recovery', [resultsOf(DOWN, 1), resultsOf(UP, 2)], true],
  ['a recovery that overtook a failure', [resultsOf(UP, 2), resultsOf(DOWN, 1)], true],
])(
  'a starting member that hears of %s applies it to any service',
  async (_, messages, isHealthy) => {
    const sent: Uint8Array[] = []
    let listener: Parameters<Peers['listen']>[0] | undefined
    const peers: Peers = {
      self: parseMemberName('a'),
      others: [OTHER],
      members: [],
      send: (_to, message) => sent.push(message) > 0,
      listen: (take) => {
        listener = take
        return new DisposableStack()
      },
    }
    const deliver = (message: DistroMessage) => listener?.(OTHER, encodeDistroMessage(message))
    using member = memberAmong(peers, new SimClock()).member
    const started = member.start()
    await eventually(() => expect(ofKind(sent, 'load')).toHaveLength(1))
    put(member, [HOST], 'restored')
    for (const message of messages) deliver(message)
    const id = ofKind(sent, 'load')[0]?.id ?? NaN
    const sender = { start: 1, isSynced: true, hasHeartbeats: true }
    deliver({ kind: 'page', id, from: 0, next: RECORD_POSITIONS, ...sender, records: [] })
    await started

    const owners = SERVICES.map((service) => member.cluster?.membership.ownerOf(service))
    expect(new Set(owners).size).toBe(2)
    const health = SERVICES.map((service) => member.registry.find(service, HOST.key)?.healthy)
    expect(health).toEqual(SERVICES.map(() => isHealthy))
  },
)

test.each([
  ['an owner marks the undecided instances that it returns as healthy', true],
  ['an owner that has just started beside no majority marks no instance as healthy', false],
])('%s', async (_, isWarm) => {
  const fixture = await startClustered()
  const { clock, sent } = fixture
  using member = fixture.member
  becomeStable(fixture, isWarm ? 'vouch_for_records' : 'trust_owners')
  await new Promise(setImmediate)
  const dead = instance(2, { kind: 'persistent', ...DEAD })
  put(member, [HOST, dead], 'restored')
  member.cluster?.state.apply({ kind: 'owners_changed' })
  sent.length = 0
  clock.pass(1_000)
  const listed = ofKind(sent, 'found').findLast(({ parts }) => parts > 0)?.found ?? []
  const own = SERVICES.filter((service) => member.cluster?.membership.isOwner(service))
  expect(own).not.toEqual([])
  expect(
    new Set(listed.filter(({ isPresumedUp }) => isPresumedUp).map(({ path }) => path)),
  ).toEqual(new Set(isWarm ? own.map((service) => instanceRecordKey(service, HOST.key)) : []))
})

test.each([
  { failure: 'from a minority', isPresumedUp: true, isHealthy: true },
  { failure: 'from a minority', isPresumedUp: false, isHealthy: false },
  { failure: 'from disk', isPresumedUp: true, isHealthy: false },
  { failure: 'from before the cut', isPresumedUp: true, isHealthy: false },
  { failure: 'from after the return', isPresumedUp: true, isHealthy: false },
])(
  'a failure $failure ends ($isHealthy) if the undecided owner returns the instance ($isPresumedUp)',
  async ({ failure, isPresumedUp, isHealthy }) => {
    const fixture = await startClustered()
    const { clock, deliver } = fixture
    using member = fixture.member
    fixture.prober.targets.set(`${HOST.ip}:${HOST.port}`, LOST)
    const fail = (reason: PutReason) => put(member, [{ ...HOST, ...DEAD }], reason)
    if (failure === 'from before the cut') fail('checks_failed')
    becomeStable(fixture)
    clock.pass(15_000)
    if (failure === 'from a minority') fail('checks_failed')
    if (failure === 'from disk') fail('restored')
    const lists = { members: [], heartbeats: [], decisions: [] }
    deliver({ kind: 'report', origin: OTHER, start: 1, sequence: 99, latest: 0, ...lists })
    clock.pass(1_000)
    if (failure === 'from after the return') fail('checks_failed')
    const { membership } = member.cluster ?? expect.fail()
    const theirs = SERVICES.filter((service) => !membership.isOwner(service))
    const found = theirs.map((service): ReportedCheck => {
      return { path: instanceRecordKey(service, HOST.key), stamp: 0, state: UNKNOWN, isPresumedUp }
    })
    const { owners } = membership
    deliver({ kind: 'found', origin: OTHER, at: 1, part: 0, parts: 1, found, owners })
    const health = theirs.map((service) => member.registry.find(service, HOST.key)?.healthy)
    expect(new Set(health)).toEqual(new Set([isHealthy]))
  },
)
