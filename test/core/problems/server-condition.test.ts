import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  assessCondition,
  type ConditionFacts,
} from '../../../src/core/problems/server-condition.ts'
import { millis } from '../../../src/kernel/brand.ts'

/** Returns the members a, b and so on, where `-` is one that is down. */
function membersOf(states: string): ConditionFacts['members'] {
  return Array.from(states, (sign, i) => {
    const [name, state] = ['abcde'.charAt(i), sign === '-' ? 'DOWN' : 'UP'] as const
    return { name, address: `${name}:1`, state, peerPort: 2, lastSeenAt: millis(17), version: '1' }
  })
}

function assess(changes: Partial<ConditionFacts> = {}) {
  return assessCondition({
    phase: 'serving',
    dataDir: '/data',
    isDnsStalled: false,
    dnsFailure: undefined,
    forwardsWorse: false,
    isLoading: false,
    isCatchingUp: false,
    isOutdated: false,
    hasMajority: true,
    mayMissChanges: false,
    canWrite: true,
    tableError: undefined,
    fullFiles: [],
    zones: [{ zone: 'example.test.', records: 3, errors: 0 }],
    isOpenToNetwork: false,
    members: membersOf('+++'),
    currentPeers: ['b', 'c'],
    ...changes,
  })
}

test('a server that has started has a fault exactly if it is not ready', async () => {
  const anyFacts = fc.record({
    phase: fc.constantFrom('serving', 'stopping'),
    dataDir: fc.constant('/data'),
    isDnsStalled: fc.boolean(),
    isLoading: fc.boolean(),
    isCatchingUp: fc.boolean(),
    isOutdated: fc.boolean(),
    tableError: fc.constantFrom(undefined, 'full'),
  })
  for (const facts of await fc.sample(anyFacts, { numRuns: 1_000 })) {
    const { reasons, faults } = assess(facts)
    expect(faults.length > 0, JSON.stringify(facts)).toBe(reasons.length > 0)
  }
})

test('a healthy server needs nothing, keeps its clients, and bids as 0.5.0 does', () => {
  expect(assess()).toMatchObject({ needs: [], clientTargets: [], floatingPriority: 240 })
})

test('a server that does not answer itself stays ready, and yields the floating address', () => {
  expect(assess({ dnsFailure: 'no response' })).toMatchObject({
    reasons: [],
    faults: [{ code: 'dns_failing' }],
    floatingPriority: 34,
  })
})

test('each released warning has a code and a subject', () => {
  const zones = [{ zone: 'example.test.', records: 3, errors: 2 }]
  const bad = { canWrite: false, zones, fullFiles: ['durable'], isOpenToNetwork: true }
  expect(assess({ ...bad, members: membersOf('+--') }).needs).toEqual([
    { code: 'no_majority', count: 2, of: 3 },
    { code: 'disk_full', name: 'durable', count: 1, of: 1 },
    { code: 'member_silent', name: 'b:1', member: 'b', count: 1, of: 3, since: 17 },
    { code: 'member_silent', name: 'c:1', member: 'c', count: 1, of: 3, since: 17 },
    { code: 'broken_zone', name: 'example.test.', count: 2, of: 2 },
    { code: 'open', count: 1, of: 1 },
  ])
})

test.each([{ isOutdated: true }, { phase: 'stopping' }] as const)(
  'with %j, clients move only to members that are up and current',
  (cause) => {
    expect(assess({ ...cause, members: membersOf('++-+') }).clientTargets).toEqual(['b:1'])
  },
)

test.each([
  ['+-', 0],
  ['++-', 0],
  ['+--', 2],
  ['++--', 0],
  ['+---', 3],
  ['+++--', 0],
  ['++---', 3],
])('among the members "%s", clients should try %i others', (states, count) => {
  const members = membersOf(states)
  expect(assess({ members }).lostMajority).toHaveLength(count)
  expect(assess({ members, isCatchingUp: true }).lostMajority).toEqual([])
})

test.each<[Partial<ConditionFacts>, boolean]>([
  [{}, false],
  [{ members: membersOf('++-') }, false],
  [{ phase: 'stopping' }, false],
  [{ hasMajority: false }, true],
  [{ isCatchingUp: true }, true],
  [{ mayMissChanges: true }, true],
  [{ canWrite: false }, true],
  [{ isOutdated: true }, true],
  [{ tableError: 'the DNS table is full' }, true],
])('with %j, the answers are stale: %s', (changes, isStale) => {
  expect(assess(changes).isStale).toBe(isStale)
})
