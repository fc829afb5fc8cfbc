/** A new host gets what the imported hosts of its domain have, as with a line of a hosts file. */
import { RecordDraft } from './draft.ts'
import { mayHaveShortName, type RecordEdit } from './edits.ts'
import { findSet, hasShortName } from './storage-format.ts'
import { reverseNameOf, shortNameOf } from './names.ts'
import type { RecordTree } from './record-tree.ts'
import { findClaimObstacle, findShortNameObstacle, type RuleContext } from './rules.ts'
import { isAddressType } from './values.ts'
import type { ChangeWarning } from './change-warning.ts'

/** The single labels that clients look up by themselves, and what they take the answer for. */
const SPECIAL_LABELS: ReadonlyMap<string, string> = new Map([
  ['wpad.', 'the source of their proxy settings'],
  ['isatap.', 'their IPv6 router'],
  ['localhost.', 'themselves'],
])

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
    whyNoReverse(draft, name, address, rules) === undefined
  const isShortFree = whyNoShortName(draft, name, rules) === undefined
  return {
    ...edit,
    isReverse: edit.isReverse ?? (isAddressType(type) && values.every(isFree)),
    hasShortName: edit.hasShortName ?? (sets === undefined ? isShortFree : undefined),
  }
}

/** Returns why an address cannot get its automatic PTR, or undefined if it can. */
export function whyNoReverse(
  draft: RecordDraft,
  name: string,
  address: string,
  rules: RuleContext,
): string | undefined {
  const reverse = reverseNameOf(address)
  if (!rules.mayChange(reverse, false)) return `you may not change ${reverse}`
  return findClaimObstacle(draft, name, address, rules)?.message
}

/** Returns why a name cannot get its automatic short name, or undefined if it can. */
export function whyNoShortName(
  draft: RecordDraft,
  name: string,
  rules: RuleContext,
): string | undefined {
  const short = shortNameOf(name)
  if (!rules.mayChange(short, false)) return `you may not change ${short}`
  return findShortNameObstacle(draft, name, rules)
}

/** Returns a warning if the short name of `host` has a meaning for all clients of the site. */
export function warnOfShortName(host: string): readonly ChangeWarning[] {
  const name = shortNameOf(host)
  const meaning = SPECIAL_LABELS.get(name)
  if (meaning === undefined) return []
  const message =
    `${host} gets the short name ${name}, which clients may take for ${meaning}; ` +
    'cairn record set with --short=false removes it'
  return [{ code: 'special_short_name', name, others: [host], message }]
}
