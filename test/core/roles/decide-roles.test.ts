import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import {
  decideRoles,
  observe,
  type Candidate,
  type Observation,
  type RoleDecision,
} from '../../../src/core/roles/decide-roles.ts'
import {
  addressOf,
  readPrimaryRecord,
  type PrimaryRecord,
} from '../../../src/core/roles/primary-record.ts'
import { instance } from '../registry/build.ts'

const RECORD: PrimaryRecord = { primary: 'db1', term: 4, superseded: [] }

/** Returns instance `n` with a result from a check at `startedAt`, in a run that began at `since`. */
function seen(n: number, role: Observation['role'], startedAt: number, since = 0): Candidate {
  const observation = { role, hasFailed: !role, startedAt, since, expiresAt: startedAt + 3_000 }
  return { key: instance(n).key, address: `db${n}`, seen: observation }
}

function decide(record: PrimaryRecord | undefined, ...candidates: Candidate[]): RoleDecision {
  return decideRoles({ candidates, record, recordSince: 100, now: 2_000 })
}

function at(now: number): Parameters<typeof observe>[2] {
  return { startedAt: now, now, intervalMs: 1_000 }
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

test.each([RECORD, undefined])('two confirmed claims are contested, with record %o', (record) => {
  const decision = decide(record, seen(1, 'primary', 1_510), seen(2, 'primary', 1_500, 1_500))
  expect(rolesIn(decision)).toEqual(['contested', 'contested'])
  expect(decision.write).toBeUndefined()
})

test('an expired claim is not returned or stored, but still blocks another claimant', () => {
  const expired = seen(2, 'primary', -1_000, -2_000)
  expect(rolesIn(decide(RECORD, seen(1, 'primary', 1_500, -5_000), expired))).toEqual(['contested'])
  const input = { candidates: [expired], record: undefined, recordSince: -Infinity, now: 2_000 }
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
  const primary = observe(undefined, { ...PASSED, role: 'primary' }, at(0))
  const untried = { outcome: 'untried', error: 'unresolved' } as const
  expect(observe(primary, untried, at(2_999))).toBe(primary)
  expect(observe(primary, untried, at(3_000)).role).toBeUndefined()
})

test.each([
  ['DB.Example', 'db.example:5432'],
  ['db.example.', 'db.example:5432'],
  ['2001:DB8:0::7', '[2001:db8::7]:5432'],
])('another spelling of %s has the same mark', (host, address) => {
  expect(addressOf({ ip: parseHost(host), port: parsePort('5432') })).toBe(address)
})
