/** Compares an imported file with the stored records, and checks all of it before any write. */
import { CairnError } from '../../../kernel/errors.ts'
import { typeName } from '../rdata/type-names.ts'
import { hasSameRecords, RecordDraft } from './draft.ts'
import { replacesType } from './edits.ts'
import { findSet, hasShortName, withSerial, type RecordSet } from './storage-format.ts'
import type { ImportedFile } from './imported-file.ts'
import { listSuffixes } from './names.ts'
import { findClaimant, isComplete, type RecordTree } from './record-tree.ts'
import {
  checkChange,
  checkPermission,
  findClaimObstacle,
  findShortNameObstacle,
  type RuleContext,
} from './rules.ts'
import { distinctValues } from './values.ts'
import { putZone, type ZoneContext } from './zone-plan.ts'

export interface ImportOptions {
  readonly owner?: string | undefined
  /** Removes the sets of `owner` that the file lacks. */
  readonly isPrune?: boolean | undefined
  /** Replaces sets that differ and have another owner, or none. */
  readonly isForce?: boolean | undefined
}

type Steps<Result = void> = Generator<undefined, Result>

export function* planImport(
  tree: RecordTree,
  file: ImportedFile,
  options: ImportOptions,
  context: RuleContext & ZoneContext & { readonly mayChangeZones: boolean },
): Steps<RecordDraft> {
  const draft = new RecordDraft(tree)
  const rules = { ...context, imported: file.zones }
  if (options.isPrune === true) yield* prune(draft, file, options.owner)
  for (const [name, sets] of file.names) {
    checkPermission(name, [], rules)
    for (const { line, isFallback, ...set } of sets) {
      // A host keeps its address, unless an earlier import of this line has given it.
      const own = isFallback ? findSet(draft.setsOf(name), set.type) : undefined
      const wildcard = findSet(tree.nodes.get(`*.${name}`)?.entry?.sets, set.type)
      if (own === undefined || own.values.join() === wildcard?.values.join()) {
        file.attempt(line, () => merge(draft, name, set, options))
      }
    }
    yield undefined
  }
  yield* dropTakenClaims(draft, file, rules)
  for (const [apex, { line, ...fields }] of file.zones) {
    if (context.mayChangeZones) file.attempt(line, () => putZone(draft, apex, fields, context))
    else checkSameZone(tree, apex, fields.soa)
    yield undefined
  }
  for (const name of draft.names.keys()) {
    file.attempt(lineOf(file, name), () => checkChange(draft, name, rules))
    yield undefined
  }
  file.checkErrors()
  return draft
}

/** Others than administrators may import the file of an existing zone, whose serial is ignored. */
function checkSameZone(tree: RecordTree, apex: string, soa: string): void {
  const zone = tree.zones.get(apex)
  if (isComplete(zone) && zone.soa === withSerial(soa, 0)) return
  const message = `only an administrator may set the SOA of ${apex}`
  throw new CairnError('permission_denied', message, { reason: 'soa_denied', values: [apex] })
}

function lineOf(file: ImportedFile, name: string): number {
  return file.names.get(name)?.at(-1)?.line ?? 1
}

/** A file with an SOA describes only its zones, so one owner can have a file for each zone. */
function* prune(draft: RecordDraft, file: ImportedFile, owner: string | undefined): Steps {
  for (const { name, entry } of draft.tree.nodes.values()) {
    yield undefined
    if (entry?.sets.some((set) => set.owner === owner) !== true) continue
    if (file.zones.size > 0) {
      const apex = listSuffixes(name).find((at) => file.zones.has(at) || draft.tree.zones.has(at))
      if (!file.zones.has(apex ?? '')) continue
    }
    const listed = file.names.get(name)
    draft.put(
      name,
      entry.sets.filter((set) => set.owner !== owner || findSet(listed, set.type) !== undefined),
    )
  }
}

function merge(draft: RecordDraft, name: string, read: RecordSet, options: ImportOptions): void {
  const { type } = read
  const owner = options.owner ?? read.owner
  const sets = draft.setsOf(name)
  const before = findSet(sets, type)
  const note = read.note ?? before?.note
  const set = { ...read, values: distinctValues(type, read.values), owner, note }
  const isSame = before !== undefined && hasSameRecords(before, set)
  if (isSame && (before.owner !== undefined || owner === undefined) && options.isForce !== true)
    return
  const node = draft.tree.nodes.get(name)
  // PTRs, as in the export of a reverse zone, and short names must keep following their records.
  const following = findSet(node?.claims?.get(findClaimant(node) ?? ''), type)
  const isFollowing = following?.values.join() === set.values.join()
  if (isFollowing && draft.listClaimants(name).length > 0) return
  // Only stored sets give way: a file that has both an alias and an address is invalid.
  const replaced = sets.filter(
    (other) =>
      other === before || (replacesType(type, other.type) && node?.entry?.sets.includes(other)),
  )
  const foreign = isSame ? undefined : replaced.find((other) => other.owner !== owner)
  if (foreign !== undefined && options.isForce !== true) {
    const source = foreign.owner === undefined ? 'has no owner' : `belongs to ${foreign.owner}`
    const problem = `${name} ${typeName(foreign.type)} differs and ${source}`
    throw new CairnError('conflict', `${problem}; omit the line, or use --force`)
  }
  draft.put(name, [...sets.filter((other) => !replaced.includes(other)), { ...before, ...set }])
}

/** A PTR or a short name that is taken stays as it is. That is no reason to refuse a whole file. */
function* dropTakenClaims(draft: RecordDraft, file: ImportedFile, rules: RuleContext): Steps {
  for (const [name, { before }] of draft.names) {
    const isNew = hasShortName(draft.setsOf(name)) && !hasShortName(before?.sets)
    const taken = isNew ? findShortNameObstacle(draft, name, rules) : undefined
    if (taken !== undefined) file.note(lineOf(file, name), `no short name for ${name}: ${taken}`)
    const withFreeClaims = (set: RecordSet): RecordSet => {
      const held = findSet(before?.sets, set.type)?.reverse
      const reverse = set.reverse?.filter((address) => {
        if (held?.includes(address) === true) return true
        const obstacle = findClaimObstacle(draft, name, address, rules)
        if (obstacle !== undefined)
          file.note(lineOf(file, name), `no PTR for ${name}: ${obstacle.message}`)
        return obstacle === undefined
      })
      const short = taken === undefined ? set.short : undefined
      return { ...set, short, reverse: reverse?.length === 0 ? undefined : reverse }
    }
    draft.put(name, draft.setsOf(name).map(withFreeClaims))
    yield undefined
  }
}
