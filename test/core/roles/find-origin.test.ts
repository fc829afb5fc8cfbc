import { expect, test } from 'vitest'
import type { RoleCandidate, CheckedRole } from '../../../src/core/roles/checked-role.ts'
import { findOrigin } from '../../../src/core/roles/replication.ts'
import { instance } from '../registry/build.ts'

function server(n: number, facts: Partial<CheckedRole> & Pick<CheckedRole, 'role'>): RoleCandidate {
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

const BY_NAME = { role: 'replica', isReplicating: true, source: 'db.example:5432' } as const
const SENDER = { hasReplicas: true, evidence: { timeline: '2' } }

test.each<[string, Partial<CheckedRole>, Partial<CheckedRole>, boolean]>([
  ['the address behind a pooler', { source: '10.0.0.2:1' }, { aliases: ['10.0.0.2:1'] }, true],
  ['its ID', { sourceId: '21' }, { aliases: ['21'] }, true],
  ['an ID that another server has too', { sourceId: '1' }, { aliases: ['1'] }, false],
  ['its own list of replicas', {}, { replicaAddresses: ['10.0.0.1:5432'] }, true],
  ['the timeline that it sends', { evidence: { timeline: '2' } }, SENDER, true],
  ['sending another timeline', { evidence: { timeline: '3' } }, SENDER, false],
  ['sending another database', { evidence: { timeline: '2' }, lineage: '8' }, SENDER, false],
  ['being the only primary', {}, {}, false],
])('whether a source is recognized by %s', (_, ofReplica, ofPrimary, isFound) => {
  const replica = server(1, { ...BY_NAME, ...ofReplica })
  const primary = server(2, { role: 'primary', ...ofPrimary })
  const stopped = server(3, { role: undefined, aliases: ['1'] })
  expect(findOrigin(replica, [replica, primary, stopped])).toBe(isFound ? primary : undefined)
})
