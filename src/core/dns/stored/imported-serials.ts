/**
 * Keeps an import from giving a file's serial to other records than the file has.
 *
 * A zone takes the serial of its imported file, so that it goes on from its former primary. A
 * secondary may already hold that serial, with the file's records. But an import only adds and
 * replaces records, so the zone can end up with more than the file has. That secondary would then
 * take itself for current, and never fetch the others.
 */
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { GENERIC_ALIAS_TYPE } from './alias-format.ts'
import type { ImportContent } from './combine-files.ts'
import { hasSameRecords, nextSerial, type RecordDraft } from './draft.ts'
import type { ImportedFile } from './imported-file.ts'
import { listServedSets, RecordTree } from './record-tree.ts'
import { findSet, listClaimedNames, serialIn, type RecordSet } from './storage-format.ts'
import { distinctValues } from './values.ts'

type Steps<Result = void> = Generator<undefined, Result>

/** The SOA is the file's in any case, and no transfer has an ALIAS. */
const UNCOMPARED: ReadonlySet<number> = new Set([TYPE.SOA, PSEUDO_TYPE.ALIAS, GENERIC_ALIAS_TYPE])

/** Raises the serial of each zone that would have its file's serial, but other records. */
export function* passFileSerials(draft: RecordDraft, content: ImportContent): Steps {
  const zones = [...content.zones].filter(
    ([apex, { soa }]) => draft.zoneAt(apex)?.serial === serialIn(soa),
  )
  if (zones.length === 0) return
  const result = yield* buildResult(draft)
  for (const [apex, { file }] of zones) {
    const zone = draft.zoneAt(apex)
    if (zone !== undefined && (yield* differsFromFile(result, apex, file)))
      draft.putZone(apex, { ...zone, serial: nextSerial(zone.serial) })
  }
}

/**
 * Returns the tree as it will be after the import. Only a tree has the records that Cairn derives,
 * such as PTRs and delegations. It shares its records with the draft and the current tree.
 */
function* buildResult(draft: RecordDraft): Steps<RecordTree> {
  const result = new RecordTree()
  for (const { name, entry, zone } of draft.tree.nodes.values()) {
    if (entry !== undefined) result.apply({ kind: 'name', name, entry })
    if (zone !== undefined) result.apply({ kind: 'zone', name, entry: zone })
    yield undefined
  }
  for (const [name, { after }] of draft.names) {
    result.apply({ kind: 'name', name, entry: after })
    yield undefined
  }
  for (const [name, { after }] of draft.zones) result.apply({ kind: 'zone', name, entry: after })
  return result
}

/**
 * Returns true if a transfer of the zone has a record set that the file lacks, or has with other
 * values. The reverse needs no test, because the import has added all sets of the file.
 */
function* differsFromFile(tree: RecordTree, apex: string, file: ImportedFile): Steps<boolean> {
  const differs = (name: string, set: RecordSet): boolean => {
    if (UNCOMPARED.has(set.type)) return false
    const listed = findSet(file.names.get(name), set.type)
    if (listed !== undefined) return !hasSameRecords(toTransferred(set), toTransferred(listed))
    // No server has loaded a file without NS records, so those that Cairn generates do not count.
    if (name === apex && set.type === TYPE.NS) return false
    // An export of all records has a derived PTR only as a mark on its address.
    const [host = ''] = set.type === TYPE.PTR ? set.values : []
    return !listClaimedNames(host, file.names.get(host)).includes(name)
  }
  for (const node of tree.listZone(apex)) {
    if (listServedSets(node).some((set) => differs(node.name, set))) return true
    yield undefined
  }
  return tree
    .listDelegations(apex)
    .entries()
    .some(([name, sets]) => sets.some((set) => differs(name, set)))
}

/** Removes the notes and other marks that a secondary does not get. */
function toTransferred({ type, ttl, values }: RecordSet): RecordSet {
  return { type, ttl, values: distinctValues(type, values) }
}
