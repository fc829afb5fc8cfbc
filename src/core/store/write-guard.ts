import { md5 } from '../../kernel/hash.ts'
import { isArchived, type EntryChange } from './write.ts'

/**
 * The additions to a store write that make it fail if it is delayed, so that it cannot undo a later
 * write.
 */
interface WriteGuard {
  /** Keys that must be unchanged since this member last saw them. */
  readonly keys: readonly string[]
  /**
   * Marker keys to update in the same write. They record that a key was deleted, so that a delayed
   * write cannot recreate it.
   */
  readonly markers: readonly EntryChange[]
}

/**
 * Returns the preconditions and marker updates that make a write fail if it is delayed, for example
 * by an etcd stall. Checking that a key is absent is not enough, because it may have been created
 * and deleted in the meantime (the ABA problem). Each deletion therefore updates a marker key, and
 * each creation requires that marker to be unchanged.
 */
export function guardWrite(
  changes: readonly EntryChange[],
  exists: (key: string) => boolean,
): WriteGuard {
  const present = changes.filter(needsPrecondition)
  const added = present.filter(({ key }) => !isArchived(key) && !exists(key))
  const removed = present.filter(({ value }) => value === undefined)
  return {
    keys: [...present.map(({ key }) => key), ...markersOf(added)],
    markers: deletionMarkers(removed),
  }
}

/** Returns the updates that make delayed creations of the deleted keys fail. */
export function deletionMarkers(
  deleted: readonly Pick<EntryChange, 'key'>[],
): readonly EntryChange[] {
  return markersOf(deleted).map((key) => ({ key, value: '' }))
}

/**
 * Returns the marker keys (`removed/XX`) that track deletions of the changed keys. Each key hashes
 * to one of 256 markers, which bounds the number of markers.
 */
function markersOf(changes: readonly Pick<EntryChange, 'key'>[]): readonly string[] {
  if (changes.length === 0) return []
  return [...new Set(changes.map(({ key }) => `removed/${md5(key).slice(0, 2)}`))]
}

/**
 * Returns true if a change must be conditional on its key's revision. The only exception is
 * deleting a key under `archive/`, which may already be gone.
 */
function needsPrecondition({ key, value }: EntryChange): boolean {
  return value !== undefined || !isArchived(key)
}
