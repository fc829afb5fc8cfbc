import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import {
  decideRoles,
  type RoleDecision,
  type RoleInput,
} from '../../../src/core/roles/decide-roles.ts'
import {
  updateCheckedRole,
  type RoleCandidate,
  type CheckedRole,
} from '../../../src/core/roles/checked-role.ts'
import {
  addressOf,
  NO_RECORD,
  readPrimaryRecord,
  type PrimaryRecord,
} from '../../../src/core/roles/primary-record.ts'
import { restoredRecord } from '../../../src/core/roles/operator-decisions.ts'
import { instance } from '../registry/build.ts'

const RECORD: PrimaryRecord = { primary: 'db1', term: 4, superseded: [] }

/**
 * Returns instance `n` with a result from a check at `startedAt`, in a run that began at `since`.
 */
function seen(n: number, role: CheckedRole['role'], startedAt: number, since = 0): RoleCandidate {
  const checked = { role, hasFailed: !role, startedAt, since, expiresAt: startedAt + 3_000 }
  return { key: instance(n).key, address: `db${n}`, seen: checked }
}

const INPUT: RoleInput = {
  candidates: [],
  record: RECORD,
  recordSince: 100,
  now: 2_000,
  wall: 50_000,
  keepMs: 10_000,
  intervalMs: 1_000,
  knownContest: undefined,
}

function decide(record: PrimaryRecord, ...candidates: RoleCandidate[]): RoleDecision {
  return decideRoles({ ...INPUT, candidates, record })
}

function at(now: number): Parameters<typeof updateCheckedRole>[2] {
  return { startedAt: now, now, timeoutMs: 0, intervalMs: 1_000 }
}

function rolesIn({ roles }: RoleDecision): readonly string[] {
  return Array.from(roles.values(), ({ role }) => role)
}

test('a promotion waits for a later result of every other instance', () => {
  const promoted = seen(2, 'primary', 1_500, 1_510)
  const early = decide(RECORD, seen(1, undefined, 1_505), promoted, seen(3, 'replica', 900))
  expect(early).toMatchObject({ write: undefined, outdated: [instance(1).key, instance(3).key] })
  const late = decide(RECORD, seen(1, undefined, 1_510), promoted, seen(3, 'replica', 1_510))
  expect(late.write).toEqual({ primary: 'db2', term: 5, superseded: ['db1'] })
  expect(rolesIn(late)).toEqual(['replica'])
})

test('results from before the current record change nothing', () => {
  const record = { ...RECORD, superseded: ['db3'] }
  const candidates = [seen(1, undefined, 50), seen(2, 'primary', 50), seen(3, 'replica', 50)]
  expect(decide(record, ...candidates).write).toBeUndefined()
})

test('a planned switchover is neither contested nor leaves a mark', () => {
  const promoted = seen(2, 'primary', 1_500, 1_510)
  expect(rolesIn(decide(RECORD, seen(1, 'primary', 1_000), promoted))).toEqual([])
  expect(decide(RECORD, seen(1, 'replica', 1_510), promoted).write?.superseded).toEqual([])
})

test.each([RECORD, NO_RECORD])('two confirmed claims are a contest, with record %o', (record) => {
  const candidates = [seen(1, 'primary', 1_510), seen(2, 'primary', 1_500, 1_500)]
  const decision = decide(record, ...candidates)
  expect(rolesIn(decision)).toEqual(['contested', 'contested'])
  expect(decision.write).toMatchObject({
    primary: record.primary,
    contest: { since: 50_000, rivals: [{ address: 'db1' }, { address: 'db2' }] },
  })
})

test('an expired claim is not returned or stored, but still blocks another claimant', () => {
  const expired = seen(2, 'primary', -1_000, -2_000)
  expect(rolesIn(decide(RECORD, seen(1, 'primary', 1_500, -5_000), expired))).toEqual([
    'contested',
    'contested',
  ])
  const input = { ...INPUT, candidates: [expired], record: NO_RECORD, recordSince: -Infinity }
  expect(decideRoles(input)).toMatchObject({ write: undefined, roles: new Map() })
})

test('one database that is registered twice is one primary', () => {
  const twin = { ...seen(2, 'primary', 1_500), address: 'db1' }
  expect(rolesIn(decide(RECORD, seen(1, 'primary', 1_500), twin))).toEqual(['primary'])
})

test('only the oldest marks of unregistered addresses are dropped', () => {
  const absent = Array.from({ length: 32 }, (_, i) => `gone${i}`)
  const record = { ...RECORD, superseded: ['db3', ...absent] }
  const { write } = decide(record, seen(2, 'primary', 1_500), seen(3, undefined, 1_500))
  expect(write?.superseded).toEqual(['db3', ...absent.slice(1), 'db1'])
})

test('a rewritten record keeps the fields of a newer version', () => {
  const record = readPrimaryRecord(JSON.stringify({ ...RECORD, later: 1 }))
  expect(decide(record, seen(2, 'primary', 1_500)).write).toMatchObject({ later: 1 })
})

test('a check that could not run neither ends nor confirms a role', () => {
  const primary = updateCheckedRole(undefined, { ...PASSED, role: 'primary' }, at(0))
  const untried = { outcome: 'untried', error: 'unresolved' } as const
  expect(updateCheckedRole(primary, untried, at(2_999))).toBe(primary)
  expect(updateCheckedRole(primary, untried, at(3_000)).role).toBeUndefined()
})

test('a check that could not run neither confirms nor interrupts a lockout', () => {
  const untried = { outcome: 'untried', error: 'busy' } as const
  const denied = { outcome: 'failed', error: 'authentication', denial: 'login' } as const
  const primary = updateCheckedRole(undefined, { ...PASSED, role: 'primary' }, at(0))
  const gap = updateCheckedRole(updateCheckedRole(primary, denied, at(1_000)), untried, at(9_000))
  expect(gap.lockout).toBeUndefined()
  expect(updateCheckedRole(gap, denied, at(10_000)).lockout).toEqual({
    since: 1_000,
    after: 'primary',
  })
})

test.each([
  ['DB.Example', 'db.example:5432'],
  ['db.example.', 'db.example:5432'],
  ['2001:DB8:0::7', '[2001:db8::7]:5432'],
  ['[2001:db8:0:0:0:0:0:7]', '[2001:db8::7]:5432'],
  ['::ffff:10.0.0.7', '10.0.0.7:5432'],
])('another spelling of %s has the same mark', (host, address) => {
  expect(addressOf({ ip: parseHost(host), port: parsePort('5432') })).toBe(address)
})

test.each([
  ['[2001:DB8::7]', '[2001:db8::7]:5432'],
  ['fe80::7%eth0', 'fe80::7%eth0:5432'],
])('the mark of %s has the spelling that 0.3.0 stored', (host, address) => {
  expect(addressOf({ ip: parseHost(host), port: parsePort('5432') })).toBe(address)
})

test('addresses that 0.4.0 recorded in other spellings still name their instances', () => {
  const superseded = ['[fd00:0:0:0:0:0:0:7]:5432', 'fe80::7%eth0:5432']
  const stored = JSON.stringify({ primary: '[::ffff:10.0.0.7]:5432', term: 1, superseded })
  expect(readPrimaryRecord(stored)).toMatchObject({
    primary: '10.0.0.7:5432',
    superseded: ['[fd00::7]:5432', 'fe80::7%eth0:5432'],
  })
})

const CONTEST = { term: 4, since: 1, rivals: [{ address: 'db1' }, { address: 'db2' }] }

function withFields(candidate: RoleCandidate, fields: Partial<CheckedRole>): RoleCandidate {
  return { ...candidate, seen: candidate.seen && { ...candidate.seen, ...fields } }
}

test('a contest that the store has not accepted yet outlasts a failed check', () => {
  const candidates = [seen(1, undefined, 1_500), seen(2, 'primary', 1_500)]
  const decision = decideRoles({ ...INPUT, candidates, knownContest: { ...CONTEST, term: 5 } })
  expect(decision.write).toMatchObject({ primary: 'db1', contest: { rivals: CONTEST.rivals } })
})

test('a stored contest counts, unless an older release has ended its term', () => {
  const candidates = [seen(1, undefined, 1_500), seen(2, 'primary', 1_500)]
  const record = { ...RECORD, contest: CONTEST }
  const decision = decideRoles({ ...INPUT, record, candidates })
  expect(decision.write).toBeUndefined()
  const rewritten = JSON.stringify({ ...record, restored: { term: 4 }, term: 5 })
  expect(readPrimaryRecord(rewritten)).toEqual({ ...RECORD, term: 5 })
})

test('the setting can turn the login rule off', () => {
  const lockout = { since: 1_000, after: 'primary' } as const
  const input = { ...INPUT, candidates: [withFields(seen(1, undefined, 1_500), { lockout })] }
  expect(rolesIn(decideRoles(input))).toEqual(['primary'])
  expect(rolesIn(decideRoles({ ...input, keepMs: 0 }))).toEqual([])
})

test('the holder of a leader lock wins at once, despite a mark, a contest or another claim', () => {
  const leader = withFields(seen(2, 'primary', 1_500, 1_510), { isManaged: true })
  for (const record of [
    { ...RECORD, superseded: ['db2'] },
    { ...RECORD, contest: CONTEST },
  ]) {
    const { write } = decide(record, seen(1, 'primary', 1_520), leader, seen(3, undefined, 0))
    expect(write).toEqual({ primary: 'db2', term: 5, superseded: ['db1'] })
  }
})

test.each([
  ['agrees', ['primary', 'replica'], { primary: 'db1', restored: undefined }],
  ['predates a failback', ['replica', 'primary'], { primary: 'db2', superseded: [] }],
  ['names a dead server', [undefined, 'primary'], { contest: { rivals: CONTEST.rivals } }],
  [
    'has marked the other claimant',
    ['primary', 'primary'],
    { primary: 'db1', superseded: ['db2'], restored: undefined },
  ],
] as const)('a restored record that %s is compared with the claims', (_, roles, expected) => {
  const record = restoredRecord({ ...RECORD, superseded: ['db2'] }, undefined, 0)
  const decision = decide(record, seen(1, roles[0], 1_500), seen(2, roles[1], 1_500))
  expect(rolesIn(decision)).not.toContain('primary')
  expect(decision.write).toMatchObject(expected)
})

test('a restore keeps a later record of the same primary, and contests another primary', () => {
  const later = { ...RECORD, term: 6, superseded: ['db2'] }
  expect(restoredRecord(RECORD, later, 0)).toBe(later)
  expect(restoredRecord(RECORD, { primary: 'db2', term: 5, superseded: ['db1'] }, 0)).toMatchObject(
    {
      primary: 'db2',
      superseded: [],
      contest: { term: 6, rivals: CONTEST.rivals },
    },
  )
})

test('a restore keeps who named the primary, unless it starts a contest', () => {
  const named = { ...RECORD, named: { term: RECORD.term, by: 'ops' } }
  const stored = JSON.stringify(restoredRecord(named, undefined, 0))
  expect(readPrimaryRecord(stored).named?.by).toBe('ops')
  expect(restoredRecord(named, { ...RECORD, primary: 'db2' }, 0).named).toBeUndefined()
})

test('a stored lockout outlasts a first check that could not run, and a joining member', () => {
  const record = { ...RECORD, keptSince: 45_000 }
  const untried = updateCheckedRole(undefined, { outcome: 'untried', error: 'busy' }, at(1_000))
  const primary = seen(1, undefined, 0)
  expect(decide(record, { ...primary, seen: untried }).write).toBeUndefined()
  const denied = { outcome: 'failed', error: 'authentication', denial: 'login' } as const
  const candidates = [{ ...primary, seen: updateCheckedRole(untried, denied, at(1_500)) }]
  const decision = decideRoles({ ...INPUT, record, candidates })
  expect(decision).toMatchObject({ isPrimaryKept: true, write: undefined })
  expect(decide(record, seen(1, undefined, 1_500)).write).toEqual(RECORD)
})

test('a contest of two leaders that the store has not accepted yet outlasts one of them', () => {
  const leader = withFields(seen(2, 'primary', 1_500), { isManaged: true })
  const candidates = [seen(1, undefined, 1_500), leader]
  const { write } = decideRoles({ ...INPUT, candidates, knownContest: { ...CONTEST, term: 5 } })
  expect(write).toMatchObject({ primary: 'db1', contest: { term: 5 }, hasRivalLocks: true })
})

test('a restored primary is contested only by a check that ran after the other claim', () => {
  const record = restoredRecord({ ...RECORD, superseded: ['db2'] }, undefined, 0)
  const claim = seen(2, 'primary', 1_600, 1_500)
  const untried = withFields(seen(1, undefined, 1_600), { untried: { last: undefined } })
  expect(decide(record, seen(1, undefined, 1_400), claim)).toMatchObject({
    write: undefined,
    outdated: [instance(1).key],
  })
  expect(decide(record, untried, claim).write).toBeUndefined()
})

test.each([
  [0, 'refused', 'db2'],
  [0, 'timeout', undefined],
  [2, 'refused', undefined],
  [undefined, 'refused', undefined],
])(
  'a contested primary, drained at %s, that fails with %s yields to %s',
  (drainedAt, error, to) => {
    const stopped = { ...withFields(seen(1, undefined, 1_500), { error }), drainedAt }
    const { write } = decide({ ...RECORD, contest: CONTEST }, stopped, seen(2, 'primary', 1_500))
    expect(write?.primary).toBe(to)
  },
)

test('a lineage stops even the holder of a leader lock, but only in its term', () => {
  const record = { ...RECORD, lineage: { term: 4, id: '1' } }
  const stranger = withFields(seen(2, 'primary', 1_500), { lineage: '2', isManaged: true })
  const decideIn = (term: number): RoleDecision =>
    decide(readPrimaryRecord(JSON.stringify({ ...record, term })), stranger)
  expect(decideIn(4).write).toMatchObject({ primary: 'db1', contest: { term: 5 } })
  expect(decideIn(5).write).toMatchObject({ primary: 'db2', lineage: { term: 6, id: '2' } })
})

test.each([true, false])(
  'a hidden source is the only claimant if that has replicas: %s',
  (hasReplicas) => {
    const follower = withFields(seen(1, 'replica', 1_500), { lineage: '1', isReplicating: true })
    const claimant = withFields(seen(2, 'primary', 1_500), { lineage: '1', hasReplicas })
    const { write } = decide({ ...RECORD, superseded: ['db2'] }, follower, claimant)
    expect(write).toEqual(hasReplicas ? RECORD : undefined)
  },
)

test("a peer's unstored successor is not contested by an outdated result", () => {
  const knownContest = { term: 5, since: 1, rivals: [{ address: 'db2' }] }
  const candidates = [seen(1, 'primary', 1_000), seen(2, 'primary', 1_500, 1_510)]
  const decision = decideRoles({ ...INPUT, candidates, knownContest })
  expect(decision).toMatchObject({ write: undefined, contest: knownContest, roles: new Map() })
})
