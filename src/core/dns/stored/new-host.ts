/** A new host gets what the imported hosts of its domain have, as with a line of a hosts file. */
import { RecordDraft } from './draft.ts'
import { mayHaveShortName, type RecordEdit } from './edits.ts'
import { findSet, hasShortName } from './storage-format.ts'
import { reverseNameOf, shortNameOf } from './names.ts'
import type { RecordTree } from './record-tree.ts'
import { findClaimObstacle, findShortNameObstacle, type RuleContext } from './rules.ts'
import { isAddressType } from './values.ts'

/** Asks for a PTR and a short name, unless the edit decides that, or one is taken or forbidden. */
export function withHostDefaults(
  tree: RecordTree,
  edit: RecordEdit,
  rules: RuleContext,
): RecordEdit {
  const { action, name, type = 0, values } = edit
  const sets = tree.nodes.get(name)?.entry?.sets
  const isHost = sets === undefined ? tree.hasShortNames(name) : hasShortName(sets)
  if (action === 'delete' || !isHost || !mayHaveShortName(type) || findSet(sets, type)) return edit
  const draft = new RecordDraft(tree)
  const isFree = (address: string): boolean =>
    rules.mayChange(reverseNameOf(address), false) &&
    findClaimObstacle(draft, name, address, rules) === undefined
  const isShortFree =
    rules.mayChange(shortNameOf(name), false) &&
    findShortNameObstacle(draft, name, rules) === undefined
  return {
    ...edit,
    isReverse: edit.isReverse ?? (isAddressType(type) && values.every(isFree)),
    hasShortName: edit.hasShortName ?? (sets === undefined ? isShortFree : undefined),
  }
}
