import { expect, test } from 'vitest'
import { buildRaftView } from '../../../src/core/cluster/raft-status.ts'
import { findEtcdSplit } from '../../../src/core/problems/etcd-split.ts'

function findMessages(...origins: readonly (readonly [string, number] | undefined)[]): string[] {
  const members = origins.map((origin, i) => {
    const storeOrigin = origin && { store: origin[0], revision: origin[1] }
    return { id: `${i}`, name: `m${i}`, host: '', isLearner: false, status: undefined, storeOrigin }
  })
  return Array.from(findEtcdSplit(buildRaftView(members)), ({ message }) => message)
}

test('etcds that have written one store ID at different revisions are split', () => {
  expect(findMessages(['s', 8], undefined, ['s', 7])).toEqual([
    'The data of etcd on m0 differs from that on m2.',
  ])
})

test('an etcd that is down or has yet to apply a restore is not split', () => {
  expect(findMessages(['s', 8], ['s', 8], ['former', 2], undefined)).toEqual([])
})
