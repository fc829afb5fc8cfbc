import { expect, test } from 'vitest'
import type { Candidate, CheckedRole } from '../../../src/core/roles/checked-role.ts'
import { findOrigin } from '../../../src/core/roles/replication.ts'
import { instance } from '../registry/build.ts'

function server(n: number, facts: Partial<CheckedRole> & Pick<CheckedRole, 'role'>): Candidate {
  const seen = { hasFailed: false, startedAt: 0, since: 0, expiresAt: 1, lineage: '7', ...facts }
  return { key: instance(n).key, address: `10.0.0.${n}:5432`, seen }
}

test('a hidden source is inferred only if a single server can be that source', () => {
  const replica = server(1, { role: 'replica', isReplicating: true })
  const first = server(2, { role: 'primary', hasReplicas: true })
  const second = server(3, { role: 'primary', hasReplicas: true })
  expect(findOrigin(replica, [replica, first])).toBe(first)
  expect(findOrigin(replica, [replica, first, second])).toBeUndefined()
})
