import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { judgeFollowing } from '../../../src/core/roles/following.ts'
import {
  limitExpiry,
  updateCheckedRole,
  type RoleCandidate,
  type CheckedRole,
} from '../../../src/core/roles/checked-role.ts'
import { instance } from '../registry/build.ts'

function server(address: string, fields: Partial<CheckedRole>): RoleCandidate {
  const seen = { role: 'replica', hasFailed: false, startedAt: 1, since: 1, expiresAt: 9 } as const
  return { key: instance(1).key, address, seen: { ...seen, ...fields } }
}

function moved(from: number, to: number): Partial<CheckedRole> {
  return { previousPosition: { log: from }, position: { log: to } }
}

const inBlocks = (last: number) =>
  ({
    group: [
      [1, last],
      [1_000_001, 1_000_001],
    ],
  }) as const

const primaryAt = (count: number): RoleCandidate =>
  server('b', { role: 'primary', ...moved(count, count) })

test.each<[string, string, Partial<CheckedRole>]>([
  ['applies by its status, while far behind', 'follows', { isApplying: true, ...moved(1, 1) }],
  [
    'is level, with a stopped applier',
    'applier_stopped',
    { isReplicating: true, isApplying: false, ...moved(5, 5) },
  ],
  ['is level, without a connection', 'detached', { isReplicating: false, ...moved(5, 5) }],
  ['advances without a connection', 'follows', { isReplicating: false, ...moved(1, 2) }],
  ['is connected and rests behind', 'behind', { isReplicating: true, ...moved(4, 4) }],
  ['is connected and rests ahead', 'diverged', { isReplicating: true, ...moved(6, 6) }],
  ['advances beyond the primary', 'unproven', moved(5, 6)],
  ['is level', 'level', moved(5, 5)],
  ['has as many other changes', 'unproven', { ...moved(5, 5), evidence: { position: '0-1-5' } }],
  ['takes local writes', 'unproven', { ...moved(4, 4), position: { log: 4, own: 1 } }],
  ['keeps up despite a local write', 'follows', { ...moved(4, 5), position: { log: 5, own: 1 } }],
  ['shows nothing', 'follows', {}],
])('a server that %s is judged "%s"', (_, expected, fields) => {
  const replica = server('a', fields)
  expect(judgeFollowing(replica, 'b', [replica, primaryAt(5)])).toBe(expected)
})

test('empty positions prove nothing, and neither does progress beside a second claimant', () => {
  expect(judgeFollowing(server('a', moved(0, 0)), 'b', [primaryAt(0)])).toBe('unproven')
  const claimants = [primaryAt(5), server('c', { role: 'primary' })]
  expect(judgeFollowing(server('a', moved(1, 2)), 'b', claimants)).toBe('behind')
})

test('a GTID set with a gap is level with the whole set', () => {
  const lastWrites = { log: 5 }
  const replica = server('a', { ...moved(5, 5), lastWrites, evidence: { position: 'a:3-5' } })
  const primary = server('b', { role: 'primary', ...moved(5, 5), lastWrites })
  expect(judgeFollowing(replica, 'b', [replica, primary])).toBe('level')
})

test("progress in a lower block of a group's numbers counts", () => {
  const primary = server('b', {
    role: 'primary',
    position: inBlocks(9),
    previousPosition: inBlocks(9),
  })
  const judge = (before: number, after: number) => {
    const replica = server('a', { previousPosition: inBlocks(before), position: inBlocks(after) })
    return judgeFollowing(replica, 'b', [replica, primary])
  }
  expect([judge(4, 5), judge(5, 5), judge(9, 9)]).toEqual(['follows', 'behind', 'level'])
})

test('the end of the backlog from a lost source is no progress', () => {
  const { seen } = server('a', { isReplicating: false, isApplying: false, position: { log: 1 } })
  const result = { ...PASSED, isReplicating: false, replication: { position: { log: 2 } } }
  const times = { intervalMs: 1_000, timeoutMs: 1_000, startedAt: 2, now: 3 }
  const replica = server('a', updateCheckedRole(seen, { ...result, role: 'replica' }, times))
  expect(judgeFollowing(replica, 'b', [replica, primaryAt(5)])).toBe('detached')
})

test.each([
  [1_500, 5],
  [1_500, 1_300],
  [5_000, 5],
  [5_000, 4_800],
])(
  'with a timeout of %i ms, a role that took %i ms lasts until the next result',
  (timeoutMs, now) => {
    const pace = { intervalMs: 1_000, timeoutMs }
    const seen = updateCheckedRole(
      undefined,
      { ...PASSED, role: 'primary' },
      { ...pace, startedAt: 0, now },
    )
    const nextStart = Math.ceil(now / 1_000) * 1_000
    expect(limitExpiry(seen, pace).expiresAt).toBeGreaterThan(nextStart + timeoutMs)
  },
)

test.each([
  ['timed out in the login', { isLoginPending: true } as const, 'primary'],
  ['got no greeting', {}, 'failure'],
])('a lockout after checks that %s', (_, login, after) => {
  const unanswered = { outcome: 'failed', error: 'no_answer', ...login } as const
  const rejected = { outcome: 'failed', error: 'mysql_1045', denial: 'login' } as const
  let { seen } = primaryAt(5)
  for (const result of [unanswered, unanswered, rejected]) {
    seen = updateCheckedRole(seen, result, { intervalMs: 1, timeoutMs: 1, startedAt: 2, now: 3 })
  }
  expect(seen?.lockout?.after).toBe(after)
})

test('a lockout lasts through a login that the server delays, but not through a freeze', () => {
  const lockout = { since: 1, after: 'primary' } as const
  const { seen } = server('b', { role: undefined, lockout })
  const unanswered = { outcome: 'failed', error: 'no_answer' } as const
  const times = { intervalMs: 1_000, timeoutMs: 1_500, startedAt: 0, now: 1_300 }
  const delayed = updateCheckedRole(seen, { ...unanswered, isLoginPending: true }, times)
  expect(delayed.lockout).toBe(lockout)
  // The next check starts after 2 s, and times out as well.
  expect(delayed.expiresAt).toBeGreaterThan(3_500)
  expect(updateCheckedRole(seen, unanswered, times).lockout).toBeUndefined()
})
