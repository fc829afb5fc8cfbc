/**
 * Compares imported files with the stored records, and checks them whole before any write.
 *
 * Without `isForce`, each set of a file meets one of these cases, tested in this order:
 *
 * 1. The stored set has the same records. It stays. If it has the import's owner or none, the
 *    import takes it over, so an edit that has found its way into the file is no edit any more.
 * 2. The set would replace one that somebody has edited or made by hand. The stored set stays, a
 *    note names it, and the rest of the file is imported.
 * 3. The set would replace one that was imported under another owner. The import fails.
 * 4. Somebody has deleted the set since an earlier import. It stays deleted, and a note names it.
 * 5. Otherwise the set is stored.
 *
 * Pruning spares edited sets in the same way.
 */
import { CairnError } from '../../../kernel/errors.ts'
import { typeName } from '../rdata/type-names.ts'
import { hasSameRecords, RecordDraft } from './draft.ts'
import { replacesType } from './edits.ts'
import {
  findSet,
  hasShortName,
  isEditedSet,
  markSet,
  withSerial,
  type RecordSet,
} from './storage-format.ts'
import { listSuffixes } from './names.ts'
import { listFollowingSets, isComplete, type RecordTree } from './record-tree.ts'
import { checkChange, checkPermission, type RuleContext } from './rules.ts'
import { isAddressType, distinctValues } from './values.ts'
import { putZone, type ZoneContext } from './zone-plan.ts'
import { checkErrors } from './imported-file.ts'
import { passFileSerials } from './imported-serials.ts'
import type { ImportContent } from './combine-files.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { warnOfShortName, whyNoReverse, whyNoShortName } from './new-host.ts'
import { GENERIC_ALIAS_TYPE, mayBeAliasTarget, readGenericAlias } from './alias-format.ts'

export interface ImportOptions {
  readonly owner?: string | undefined
  /** Removes the sets of `owner` that the file lacks. */
  readonly isPrune?: boolean | undefined
  /** Also replaces and prunes edited sets, restores deleted ones, and replaces other owners'. */
  readonly isForce?: boolean | undefined
}

interface ImportContext extends RuleContext, ZoneContext {
  readonly mayChangeZones: boolean
  /** Returns true if an absent set was imported once, and has been deleted in Cairn. */
  readonly wasDeleted: (name: string, type: number) => boolean
}

/** How the merge of one set learns of what people have done, and reports that it gives way. */
interface EditHooks extends Pick<ImportContext, 'wasDeleted'> {
  readonly keepEdit: (edited: RecordSet) => void
  readonly keepDeletion: () => void
}

type Steps<Result = void> = Generator<undefined, Result>

export function* planImport(
  tree: RecordTree,
  content: ImportContent,
  options: ImportOptions,
  context: ImportContext,
): Steps<RecordDraft> {
  const draft = new RecordDraft(tree)
  const rules = { ...context, imported: content.zones }
  yield* recognizeAliases(draft, content, rules)
  if (options.isPrune === true) yield* prune(draft, content, options)
  for (const [name, sets] of content.names) {
    checkPermission(name, [], rules)
    for (const { file, line, isFallback, ...set } of sets) {
      if (isFallback && hasOwnRecord(draft, name, set.type, options))
        file.note(
          line,
          `${name} keeps its stored record, so only the names below it get this address`,
        )
      else {
        const hooks: EditHooks = {
          wasDeleted: context.wasDeleted,
          keepEdit: (edited) => file.keepEdit(line, name, edited, 'replaced'),
          keepDeletion: () => file.keepDeletion(line, name, set),
        }
        file.attempt(line, () => merge(draft, name, set, options, hooks))
      }
    }
    yield undefined
  }
  yield* dropTakenClaims(draft, content, rules)
  for (const [apex, { file, line, ...fields }] of content.zones) {
    if (context.mayChangeZones) file.attempt(line, () => putZone(draft, apex, fields, context))
    else checkSameZone(tree, apex, fields.soa)
    yield undefined
  }
  for (const name of draft.names.keys()) {
    const place = content.names.get(name)?.at(-1)
    const check = (): void => checkChange(draft, name, rules)
    if (place === undefined) check()
    else place.file.attempt(place.line, check)
    yield undefined
  }
  checkErrors(content.files)
  if (context.mayChangeZones) yield* passFileSerials(draft, content)
  return draft
}

/** Finds the aliases of an export that has lost its comments, as by passing through BIND. */
function* recognizeAliases(draft: RecordDraft, content: ImportContent, rules: RuleContext): Steps {
  for (const [name, sets] of content.names) {
    for (const [i, set] of sets.entries()) {
      const target = readGenericAlias(set)
      if (
        target !== undefined &&
        mayBeAliasTarget(target, rules.others) &&
        !findSet(draft.setsOf(name), GENERIC_ALIAS_TYPE)
      )
        sets[i] = { ...set, type: PSEUDO_TYPE.ALIAS, values: [target] }
    }
    yield undefined
  }
}

/**
 * Returns true if a stored record precedes an `address=` line, as after a separate import of a
 * hosts file. A set that only repeats the wildcard's addresses is from an earlier import.
 */
function hasOwnRecord(
  draft: RecordDraft,
  name: string,
  type: number,
  { owner, isPrune, isForce }: ImportOptions,
): boolean {
  const sets = draft.setsOf(name)
  const own = findSet(sets, type)
  if (own === undefined) return findSet(sets, TYPE.CNAME) !== undefined && isForce !== true
  // With `prune`, the files have all that their owner has.
  if (isPrune === true && own.owner === owner) return false
  const wildcard = findSet(draft.tree.nodes.get(`*.${name}`)?.entry?.sets, type)
  if (wildcard === undefined || own.reverse || own.short) return true
  return own.owner !== wildcard.owner || own.values.join() !== wildcard.values.join()
}

/** Others than administrators may import the file of an existing zone, whose serial is ignored. */
function checkSameZone(tree: RecordTree, apex: string, soa: string): void {
  const zone = tree.zones.get(apex)
  if (isComplete(zone) && zone.soa === withSerial(soa, 0)) return
  const message = `only an administrator may set the SOA of ${apex}`
  throw new CairnError('permission_denied', message, { reason: 'soa_denied', values: [apex] })
}

/** A file with an SOA describes only its zones, so one owner can have a file for each zone. */
export function describesOnlyZones(content: ImportContent): boolean {
  return (
    content.zones.size > 0 &&
    content.files.every(({ zones, names }) => zones.size > 0 || names.size === 0)
  )
}

function* prune(
  draft: RecordDraft,
  content: ImportContent,
  { owner, isForce }: ImportOptions,
): Steps {
  const isZonesOnly = describesOnlyZones(content)
  // A file that was cut off by mistake would lose all its records.
  for (const file of content.files) {
    if (file.names.size + file.zones.size + file.skippedLines === 0)
      file.errors.add({ line: 1, column: 1 }, 'this file is empty; omit it to prune its records')
  }
  for (const { name, entry } of draft.tree.nodes.values()) {
    yield undefined
    if (entry?.sets.some((set) => set.owner === owner) !== true) continue
    if (isZonesOnly) {
      const apex = listSuffixes(name).find(
        (at) => content.zones.has(at) || draft.tree.zones.has(at),
      )
      if (!content.zones.has(apex ?? '')) continue
    }
    const listed = content.names.get(name) ?? []
    const edited = isForce === true ? [] : entry.sets.filter(isEditedSet)
    const skipped = listed.filter(({ type }) => edited.some((set) => givesWay(set, type)))
    const isKept = (set: RecordSet): boolean => {
      if (set.owner !== owner || findSet(listed, set.type) !== undefined) return true
      // If an edit keeps an alias from taking the place of addresses, the name needs all of them.
      if (skipped.some(({ type }) => givesWay(set, type))) return true
      if (edited.includes(set)) content.files[0]?.keepEdit(1, name, set, 'pruned')
      return edited.includes(set)
    }
    draft.put(name, entry.sets.filter(isKept))
  }
}

/** Returns true if a set of `type` replaces `other`. A file may have addresses beside its ALIAS. */
function givesWay(other: RecordSet, type: number): boolean {
  return (
    replacesType(type, other.type) && !(isAddressType(type) && other.type === PSEUDO_TYPE.ALIAS)
  )
}

function merge(
  draft: RecordDraft,
  name: string,
  read: RecordSet,
  options: ImportOptions,
  { wasDeleted, keepEdit, keepDeletion }: EditHooks,
): void {
  const { type } = read
  const owner = options.owner ?? read.owner
  const sets = draft.setsOf(name)
  const before = findSet(sets, type)
  const note = read.note ?? before?.note
  const set = { ...read, values: distinctValues(type, read.values), owner, note }
  const isSame = before !== undefined && hasSameRecords(before, set)
  const isForced = options.isForce === true
  if (isSame && !isForced && before.owner !== undefined && before.owner !== owner) return
  if (isSame && before.owner === owner) {
    return draft.put(
      name,
      sets.map((other) => (other === before ? markSet(other, false) : other)),
    )
  }
  const node = draft.tree.nodes.get(name)
  // PTRs, as in the export of a reverse zone, and short names must keep following their records.
  const following = findSet(node && listFollowingSets(node), type)
  const isFollowing = following?.values.join() === set.values.join()
  if (isFollowing && draft.listClaimants(name).length > 0) return
  // Only stored sets give way: a file that has both an alias and an address is invalid.
  const replaced = sets.filter(
    (other) => other === before || (givesWay(other, type) && node?.entry?.sets.includes(other)),
  )
  const guarded = isSame || isForced ? [] : replaced
  const edited = guarded.find(isEditedSet)
  if (edited !== undefined) return keepEdit(edited)
  const foreign = guarded.find((other) => other.owner !== owner)
  if (foreign !== undefined) {
    const source = foreign.owner === undefined ? 'has no owner' : `belongs to ${foreign.owner}`
    const problem = `${name} ${typeName(foreign.type)} differs and ${source}`
    throw new CairnError('conflict', `${problem}; omit the line, or use --force`)
  }
  if (before === undefined && !isForced && wasDeleted(name, type)) return keepDeletion()
  const after = markSet({ ...before, ...set }, false)
  draft.put(name, [...sets.filter((other) => !replaced.includes(other)), after])
}

/** A PTR or a short name that is taken or forbidden is no reason to refuse a whole file. */
function* dropTakenClaims(draft: RecordDraft, content: ImportContent, rules: RuleContext): Steps {
  for (const [name, { before }] of draft.names) {
    const isNew = hasShortName(draft.setsOf(name)) && !hasShortName(before?.sets)
    const place = content.names.get(name)?.at(-1)
    const note = (message: string): void => place?.file.note(place.line, message)
    const taken = isNew ? whyNoShortName(draft, name, rules) : undefined
    if (taken !== undefined) note(`no short name for ${name}: ${taken}`)
    else if (isNew) for (const { message } of warnOfShortName(name)) note(message)
    const withFreeClaims = (set: RecordSet): RecordSet => {
      const held = findSet(before?.sets, set.type)?.reverse
      const reverse = set.reverse?.filter((address) => {
        if (held?.includes(address) === true) return true
        const obstacle = whyNoReverse(draft, name, address, rules)
        if (obstacle !== undefined) note(`no PTR for ${name}: ${obstacle}`)
        return obstacle === undefined
      })
      const short = taken === undefined ? set.short : undefined
      return { ...set, short, reverse: reverse?.length === 0 ? undefined : reverse }
    }
    draft.put(name, draft.setsOf(name).map(withFreeClaims))
    yield undefined
  }
}
