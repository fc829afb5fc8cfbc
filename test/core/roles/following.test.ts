import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { judgeFollowing } from '../../../src/core/roles/following.ts'
import { withUpdatedMarks } from '../../../src/core/roles/marks.ts'
import {
  limitExpiry,
  updateCheckedRole,
  type Candidate,
  type CheckedRole,
} from '../../../src/core/roles/checked-role.ts'
import { instance } from '../registry/build.ts'

function server(address: string, fields: Partial<CheckedRole>): Candidate {
  const seen = { role: 'replica', hasFailed: false, startedAt: 1, since: 1, expiresAt: 9 } as const
  return { key: instance(1).key, address, seen: { ...seen, ...fields } }
}

function moved(from: number, to: number): Partial<CheckedRole> {
  return { previousPosition: { log: from }, position: { log: to } }
}

const primaryAt = (count: number): Candidate =>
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

test('a level server is on trial until it applies or misses a change', () => {
  const inputOf = (own: number, primary: Candidate) => {
    return { candidates: [server('a', moved(5, own)), primary], recordSince: 0 }
  }
  const marked = { primary: 'b', term: 2, superseded: ['a'] }
  const trial = withUpdatedMarks(marked, inputOf(5, primaryAt(5)))
  expect(trial).toEqual({ ...marked, superseded: [], onTrial: ['a'] })
  expect(withUpdatedMarks(trial, inputOf(6, primaryAt(6)))).toEqual({ ...marked, superseded: [] })
  expect(withUpdatedMarks(trial, inputOf(5, primaryAt(6)))).toEqual(marked)
  expect(withUpdatedMarks(trial, inputOf(5, server('b', { role: undefined })))).toBe(trial)
})

test('an applier that runs for one check only does not clear a mark', () => {
  const primary = primaryAt(5)
  const inputOf = (isApplying: boolean) => {
    const replica = server('a', { isReplicating: true, isApplying })
    return { candidates: [replica, primary], recordSince: 0 }
  }
  const marked = { primary: 'b', term: 2, superseded: ['a'] }
  const trial = withUpdatedMarks(marked, inputOf(true))
  expect(trial.superseded).toEqual([])
  expect(withUpdatedMarks(trial, inputOf(false))).toEqual(marked)
  expect(withUpdatedMarks(trial, inputOf(true))).toEqual({ ...marked, superseded: [] })
})

test("a lost connection ends no trial, even if the primary's last check has passed", () => {
  const trial = { primary: 'b', term: 2, superseded: [], onTrial: ['a'] }
  const replica = server('a', { isReplicating: false, isApplying: false, position: { log: 5 } })
  const marksAt = (count: number) => {
    const candidates = [replica, primaryAt(count)]
    return withUpdatedMarks(trial, { candidates, recordSince: 0 }).superseded
  }
  expect([marksAt(5), marksAt(6)]).toEqual([[], ['a']])
})

test('a server that stays detached with changes of its own fails its trial', () => {
  const trial = { primary: 'b', term: 2, superseded: [], onTrial: ['a'] }
  const status = { role: 'replica', isReplicating: false, isApplying: false } as const
  const result = { ...PASSED, ...status, replication: { position: { log: 5, own: 1 } } }
  let { seen } = server('a', { isReplicating: true, isApplying: true })
  const marks = [2, 3].map((now) => {
    seen = updateCheckedRole(seen, result, {
      intervalMs: 1_000,
      timeoutMs: 1_000,
      startedAt: now,
      now,
    })
    const candidates = [server('a', seen), primaryAt(5)]
    return withUpdatedMarks(trial, { candidates, recordSince: 0 }).superseded
  })
  expect(marks).toEqual([[], ['a']])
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
