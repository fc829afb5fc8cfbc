import { expect, test } from 'vitest'
import {
  findHealthVerdict,
  mergeCheckedRoles,
} from '../../../src/core/roles/merge-checked-roles.ts'
import type { CheckedRole } from '../../../src/core/roles/checked-role.ts'
import {
  decodeRoleMessage,
  encodeRoleMessage,
  encodeSharedResult,
} from '../../../src/core/roles/role-messages.ts'
import { instance } from '../registry/build.ts'

const NOW = 2_000

function seen(
  role: CheckedRole['role'],
  startedAt: number,
  more?: Partial<CheckedRole>,
): CheckedRole {
  return { role, hasFailed: !role, startedAt, since: 0, expiresAt: startedAt + 3_000, ...more }
}

function locked(after: 'primary' | 'replica' | 'failure', since: number): CheckedRole {
  return seen(undefined, 1_000, { lockout: { after, since } })
}

test.each<[string, CheckedRole[], Partial<CheckedRole>]>([
  [
    'a claim outweighs a later failure',
    [seen('primary', 500), seen(undefined, 1_500)],
    { role: 'primary', hasFailed: false, expiresAt: 3_500 },
  ],
  [
    'a claim lasts from its first to its last confirmation',
    [seen('primary', 900, { since: 100 }), seen('primary', 1_500, { since: 700 })],
    { since: 100, startedAt: 1_500 },
  ],
  [
    'a promotion outweighs an earlier replica',
    [seen('replica', 900), seen('primary', 1_000, { since: 1_010 })],
    { role: 'primary', hasFailed: false },
  ],
  [
    'a claim that a later replica contradicts only blocks others',
    [seen('primary', 1_500), seen('replica', 1_000)],
    { role: 'primary', hasFailed: true },
  ],
  [
    'a replica outweighs a later failure',
    [seen(undefined, 1_500), seen('replica', 500)],
    { role: 'replica' },
  ],
  [
    'a lockout begins when the last member loses its access',
    [locked('primary', 100), locked('primary', 600), locked('failure', 900)],
    { lockout: { after: 'primary', since: 600 } },
  ],
  [
    'a lockout follows a replica if any member saw one',
    [locked('primary', 100), locked('replica', 600)],
    { lockout: { after: 'replica', since: 600 } },
  ],
  [
    'a failure outweighs a check that could not run',
    [seen(undefined, 1_500, { untried: { last: undefined } }), seen(undefined, 500)],
    { startedAt: 500 },
  ],
])('%s, on every member', (_name, all, expected) => {
  expect(mergeCheckedRoles(all, NOW)).toMatchObject(expected)
  expect(mergeCheckedRoles(all.toReversed(), NOW)).toMatchObject(expected)
})

test('lag that one member sees outweighs passed checks, but only while the role stays', () => {
  const lagging = seen('replica', 500, { hasFailed: true, error: 'replica_lagging' })
  const promoted = seen('primary', 1_000, { since: 1_010 })
  expect(findHealthVerdict([seen('replica', 1_000), lagging], NOW)).toBe(lagging)
  expect(findHealthVerdict([lagging, promoted], NOW)).toBe(promoted)
  expect(findHealthVerdict([seen(undefined, 1_000)], NOW)).toBeUndefined()
})

test('a delayed message makes a result older and its claim younger', () => {
  const claim = seen('primary', 9_900, { since: 9_000 })
  const result = { service: 'db', key: instance(1).key, seen: claim, isHealthy: true }
  const header = { boot: 1, sequence: 1, digest: 0, recipient: 2, barrierAt: -Infinity }
  const times = { now: 10_000, sentAt: 5_000 }
  const text = encodeRoleMessage({ ...header, ...times }, [encodeSharedResult(result)])
  expect(decodeRoleMessage(text, 7_000)).toMatchObject({
    barrierAt: -Infinity,
    results: [{ seen: { role: 'primary', startedAt: 4_900, expiresAt: 7_900, since: 6_000 } }],
  })
})
