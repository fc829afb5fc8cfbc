/** Decides which changes of record sets a later import must know of. See `deletion-marks.ts`. */
import { digestOf, type DeletionMarks, type MarkChange } from '../../store/deletion-marks.ts'
import type { ImportContent } from './combine-files.ts'
import type { RecordDraft } from './draft.ts'
import { listSuffixes } from './names.ts'
import { describesOnlyZones } from './plan-import.ts'
import { findSet, isEditedSet, NAME_PREFIX, type RecordSet } from './storage-format.ts'

export function markSubjectOf(name: string, type: number): string {
  return `${NAME_PREFIX}${name} ${type}`
}

/** Returns a mark for each imported set that a person or a dynamic update deletes or edits. */
export function listEditMarks(draft: RecordDraft): readonly MarkChange[] {
  return draft
    .listChanges()
    .filter(({ before, after }) => before !== undefined && needsMark(before, after))
    .map(({ name, type, before }) => {
      const zone = listSuffixes(name).find((apex) => draft.tree.zones.has(apex)) ?? ''
      const origin = before?.owner === undefined ? undefined : { owner: before.owner, zone }
      return { subject: markSubjectOf(name, type), isDeleted: true, origin }
    })
}

/**
 * Returns the digests of the marks that an import with `--prune` ends: those of the sets that it
 * would have pruned, had nobody deleted them. If a file gets such a set again, the set is new.
 */
export function* findPrunedMarks(
  marks: Pick<DeletionMarks, 'findOwned'>,
  content: ImportContent,
  owner: string,
  mayChange: (name: string, isBelow: boolean) => boolean,
): Generator<undefined, readonly string[]> {
  const zones = describesOnlyZones(content) ? [...content.zones.keys()] : undefined
  // A mark does not reveal its name, so the caller must be allowed to change every possible one.
  if (!(zones ?? ['.']).every((apex) => mayChange(apex, true))) return []
  const left = marks.findOwned(owner, zones)
  for (const [name, sets] of content.names) {
    if (left.size === 0) break
    for (const { type } of sets) left.delete(digestOf(markSubjectOf(name, type)))
    yield undefined
  }
  return [...left]
}

/** Returns the note of an import that ends `count` marks. */
export function describePrunedMarks(count: number): readonly string[] {
  if (count === 0) return []
  const problem = `the files no longer list ${count} of the record sets that were deleted in Cairn`
  return [`${problem}; Cairn forgets those deletions, so a later import can add them again`]
}

/** A set without an owner is marked at its first edit, after which it looks made by hand. */
function needsMark(before: RecordSet, after: RecordSet | undefined): boolean {
  return before.owner === undefined ? !isEditedSet(before) : after === undefined
}

/** Ends the marks of the sets that an import stores or prunes, or that go with their zone. */
export function listImportMarks(draft: RecordDraft): readonly MarkChange[] {
  return [...draft.names].flatMap(([name, { before, after }]) => {
    const stored = after?.sets.filter((set) => !isEditedSet(set)) ?? []
    const pruned = before?.sets.filter(({ type }) => findSet(after?.sets, type) === undefined) ?? []
    return [...stored, ...pruned].map(({ type }) => ({
      subject: markSubjectOf(name, type),
      isDeleted: false,
    }))
  })
}
