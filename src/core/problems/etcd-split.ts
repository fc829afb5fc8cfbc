import type { RaftView } from '../cluster/raft-status.ts'
import { listNames } from './list-names.ts'
import { createProblem, type Problem } from './problems.ts'

/**
 * Reports etcds that have applied different changes. A store's ID is written once, so sound etcds
 * give it the same revision, however far they lag. A rescue before 0.10.0 could keep a change that
 * later members never got. It then wrote an ID, whose revisions show the difference.
 */
export function* findEtcdSplit({ members }: RaftView): Iterable<Problem> {
  const byStore = Map.groupBy(members, ({ storeOrigin }) => storeOrigin?.store)
  for (const holders of byStore.values()) {
    const sides = [...Map.groupBy(holders, ({ storeOrigin }) => storeOrigin?.revision).values()]
    if (sides.length === 1) continue
    const names = sides.map((side) => listNames(side.map(({ name }) => name)))
    yield createProblem('etcd_split', { sides: names })
    return
  }
}
