import { expect, test } from 'vitest'
import { judgeFollowing } from '../../../src/core/roles/following.ts'
import { updateCheckedRole, type CheckedRole } from '../../../src/core/roles/checked-role.ts'
import { instance } from '../registry/build.ts'

function check(log: number, isReplicating?: boolean, before?: CheckedRole): CheckedRole {
  const role = isReplicating === undefined ? 'primary' : 'replica'
  const replication = { position: { log } }
  const times = { startedAt: 0, now: 0, intervalMs: 1_000, timeoutMs: 1_000 }
  return updateCheckedRole(
    before,
    { outcome: 'passed', error: '', role, isReplicating, replication },
    times,
  )
}

test.each([
  ['a lost source', true, 'detached'],
  ['an archive', false, 'follows'],
])('progress from %s (connected before: %s) counts as %s', (_, wasConnected, verdict) => {
  const primary = { key: instance(1).key, address: 'a:1', seen: check(9) }
  const seen = check(5, false, check(4, wasConnected))
  const replica = { key: instance(2).key, address: 'b:1', seen }
  expect(judgeFollowing(replica, 'a:1', [primary, replica])).toBe(verdict)
})
