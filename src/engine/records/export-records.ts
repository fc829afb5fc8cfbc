import { TYPE } from '../../core/dns/protocol.ts'
import { ALL_RECORDS_HEADER, formatSet } from '../../core/dns/stored/export-format.ts'
import { isComplete, listServedSets, type RecordTree } from '../../core/dns/stored/record-tree.ts'
import type { RecordSet } from '../../core/dns/stored/storage-format.ts'
import { needsZone } from '../../core/dns/stored/stored-table.ts'
import { zoneNotFound } from './record-store.ts'
import { sortInSteps } from '../time/run-sliced.ts'

/** Returns a stored zone as a zone file, or without `apex`, all stored records for an import. */
export function* exportRecords(
  tree: RecordTree,
  apex: string | undefined,
  mayRead: (name: string) => boolean,
): Generator<undefined, string> {
  if (apex !== undefined && !isComplete(tree.zones.get(apex))) throw zoneNotFound(apex)
  // The sets are immutable, so the export is of this moment.
  const nodes = apex === undefined ? [...tree.nodes.values()] : tree.listZone(apex)
  const names = nodes.map((node): Exported => [node.name, listServedSets(node), node.entry?.sets])
  for (const [name, sets] of apex === undefined ? [] : tree.listDelegations(apex)) {
    names.push([name, sets, tree.nodes.get(name)?.entry?.sets])
  }
  const parts = [apex === undefined ? `${ALL_RECORDS_HEADER}\n` : '']
  for (const [name, sets, own] of yield* sortInSteps(names, isExportedBefore)) {
    for (const set of mayRead(name) ? sets : []) {
      const isOwn = own?.includes(set) === true
      // A record brings its PTR and its short name back.
      if (apex === undefined && !isOwn && !needsZone(set.type)) continue
      parts.push(formatSet(name, set, !isOwn && set.type === TYPE.NS))
    }
    yield undefined
  }
  return parts.join('')
}

type Exported = readonly [
  name: string,
  served: readonly RecordSet[],
  own?: readonly RecordSet[] | undefined,
]

/** The names of zones come first. */
function isExportedBefore([a, [ofA]]: Exported, [b, [ofB]]: Exported): boolean {
  const isApex = ofA?.type === TYPE.SOA
  return isApex === (ofB?.type === TYPE.SOA) ? a < b : isApex
}
