import { expect, test } from 'vitest'
import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { updateCheckedRole, type RoleCandidate } from '../../../src/core/roles/checked-role.ts'
import { findMissingWrites, findObstacle, withUpdatedMarks } from '../../../src/core/roles/marks.ts'
import {
  readPrimaryRecord,
  withUnprovenAsSuperseded,
  type PrimaryRecord,
} from '../../../src/core/roles/primary-record.ts'
import { UnknownSources } from '../../../src/core/roles/unknown-sources.ts'
import { instance } from '../registry/build.ts'

type Report = Partial<ProbeResult>

/** `b` has succeeded `a`. */
const RECORD: PrimaryRecord = { primary: 'b', term: 2, superseded: ['a'] }
const PRIMARY = { role: 'primary', replication: { position: { log: 5 } } } as const
const LEVEL = { role: 'replica', replication: PRIMARY.replication } as const
const APPLYING = { role: 'replica', isReplicating: true, isApplying: true } as const
const STOPPED = { ...APPLYING, isApplying: false } as const

/** Checks `a` and `b` once for each pair of reports, and updates the marks after each round. */
function play(mergesData: boolean, ...rounds: readonly (readonly [a: Report, b: Report])[]) {
  let record = RECORD
  let candidates: readonly RoleCandidate[] = []
  for (const [now, reports] of rounds.entries()) {
    const before = candidates
    candidates = reports.map((report, i) => {
      const times = { startedAt: now, now, intervalMs: 1_000, timeoutMs: 1_000 }
      const seen = updateCheckedRole(before[i]?.seen, { ...PASSED, ...report }, times)
      return { key: instance(i).key, address: i === 0 ? 'a' : 'b', mergesData, seen }
    })
    record = withUpdatedMarks(record, { candidates, recordSince: 0 })
  }
  const obstacle = findObstacle(candidates[0] as RoleCandidate, record, candidates)
  return { record, candidates, isMarked: record.superseded.includes('a'), obstacle }
}

test.each<[string, readonly Report[], boolean, string | undefined]>([
  ['applies for one check', [APPLYING], true, 'unproven'],
  ['applies for two checks', [APPLYING, APPLYING], false, undefined],
  ['meets a conflict after one check', [APPLYING, STOPPED], true, 'applier_stopped'],
  ['applies only now and then', [APPLYING, STOPPED, APPLYING], true, 'unproven'],
  ['stops its applier for a switchback', [APPLYING, APPLYING, STOPPED], false, undefined],
  ['is level, and hides its status', [LEVEL, LEVEL], true, undefined],
])('a former MySQL primary that %s', (_, reports, isMarked, obstacle) => {
  const rounds = reports.map((report) => [report, PRIMARY] as const)
  expect(play(true, ...rounds)).toMatchObject({ isMarked, obstacle })
})

test('a level MySQL server loses its role if it misses a change, and its mark if it applies one', () => {
  const moved = { replication: { position: { log: 6 } } }
  const busy = { ...PRIMARY, ...moved }
  expect(play(true, [LEVEL, PRIMARY], [LEVEL, busy], [LEVEL, busy]).obstacle).toBe('behind')
  expect(play(true, [LEVEL, PRIMARY], [{ ...LEVEL, ...moved }, busy]).isMarked).toBe(false)
})

test('a level PostgreSQL server loses its mark if the primary is its source', () => {
  const connected = { ...LEVEL, isReplicating: true, lineage: '7' }
  const primary = { ...PRIMARY, lineage: '7' }
  expect(play(false, [connected, { ...primary, hasReplicas: true }]).isMarked).toBe(false)
  expect(play(false, [connected, primary]).isMarked).toBe(true)
})

test.each<[string, Report['lastWrites'], boolean]>([
  ['has no write of its own', { a: 5 }, false],
  ['has writes of its own', { a: 5, b: 1 }, true],
  ['has fewer writes of its own than the source has had since', { a: 9, b: 6 }, true],
  ['shows no transactions', undefined, true],
])('a MySQL primary that follows its predecessor and %s', (_, lastWrites, isMarked) => {
  const claimant = { ...PRIMARY, lastWrites: { a: 9 } }
  const follower = { ...APPLYING, source: 'a', ...(lastWrites && { lastWrites }) }
  expect(play(true, [claimant, follower]).isMarked).toBe(isMarked)
})

test.each<[string, Report['lastWrites'], Report['lastWrites'], readonly string[]]>([
  ['the primary has writes of its own', { a: 9 }, { a: 5, b: 1 }, ['a']],
  [
    'it lacks a write below its highest',
    {
      a: [
        [1, 4],
        [9, 9],
      ],
    },
    { a: 5 },
    ['a'],
  ],
  ['it has all writes', { a: 9, b: 1 }, { a: 5, b: 1 }, []],
  ['it shows no transactions', undefined, { a: 5, b: 1 }, []],
  ['the primary shows no transactions', { a: 9 }, undefined, []],
])('missing writes of a superseded claimant if %s', (_, ofClaimant, ofPrimary, addresses) => {
  const { candidates } = play(true, [
    { ...PRIMARY, lastWrites: ofClaimant },
    { ...APPLYING, source: 'a', lastWrites: ofPrimary },
  ])
  expect(findMissingWrites(RECORD, candidates).map(({ address }) => address)).toEqual(addresses)
})

test('a PostgreSQL primary hands back the name only to a server that it is known to follow', () => {
  expect(play(false, [PRIMARY, { ...APPLYING, source: 'a' }]).isMarked).toBe(false)
  expect(play(false, [PRIMARY, { ...APPLYING, source: 'elsewhere' }]).isMarked).toBe(true)
})

/** When a server took its present role, and when its latest check began. */
type Times = readonly [since: number, startedAt: number]

test.each<[string, Times, Times, readonly string[]]>([
  ['each was checked after the other took its role', [1, 3], [2, 4], []],
  ['the follower was last checked before the claim', [3, 4], [1, 2], ['a']],
  ['the claimant was last checked before it was followed', [1, 2], [3, 4], ['a']],
])('the marks if the primary follows a marked claimant, and %s', (_, ofA, ofB, superseded) => {
  const { candidates } = play(false, [PRIMARY, { ...APPLYING, source: 'a' }])
  for (const { address, seen } of candidates) {
    const [since, startedAt] = address === 'a' ? ofA : ofB
    Object.assign(seen ?? {}, { since, startedAt })
  }
  expect(withUpdatedMarks(RECORD, { candidates, recordSince: 0 }).superseded).toEqual(superseded)
})

test('a server that 0.10.0 had on trial is marked, unless it has become the primary', () => {
  const stored = JSON.stringify({ ...RECORD, onTrial: ['a', 'b', 'c'] })
  const record = withUnprovenAsSuperseded(readPrimaryRecord(stored))
  expect(record.superseded).toEqual(['a', 'c'])
  expect(record).not.toHaveProperty('onTrial')
})

test.each<[string, boolean, Report, readonly string[]]>([
  ['a replica of an instance', false, { ...APPLYING, source: 'b' }, []],
  ['a replica of an unknown host', false, { ...APPLYING, source: 'elsewhere' }, ['a']],
  ['a MySQL replica of an unknown host', true, { ...APPLYING, source: 'elsewhere' }, []],
  ['a marked MySQL server that is only level', true, LEVEL, ['a']],
])('the warning of an unknown source after 30 s, for %s', (_, mergesData, report, expected) => {
  const { record, candidates } = play(mergesData, [report, PRIMARY], [report, PRIMARY])
  const sources = new UnknownSources()
  const listAt = (now: number): readonly string[] => {
    sources.review(candidates[1], record, candidates, now)
    return sources.list()
  }
  expect([0, 29_000, 30_000].map(listAt)).toEqual([[], [], expected])
})
