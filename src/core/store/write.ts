import { assert } from '../../kernel/assert.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Revision, WriteId } from './ids.ts'

/**
 * Maximum number of entries that a caller may change in one store write, excluding the markers that
 * the engine adds.
 */
export const CHANGES_PER_WRITE_MAX = 100
/**
 * Maximum entries per store write, including the engine's own markers. etcd allows 128 entries and
 * 1.5 MiB.
 */
export const WRITE_ENTRIES_MAX = 110
export const WRITE_BYTES_MAX: number = 1.25 * 1024 * 1024

/** Maximum UTF-8 bytes per character. Lets most writes skip encoding for the size check. */
const BYTES_PER_CHARACTER = 3

/**
 * Key prefix of the archive, whose entries are written once, read on demand and eventually deleted.
 * Members do not keep them in memory.
 */
export const ARCHIVE_PREFIX = 'archive/'
/** The first key that sorts after all archive keys. */
export const ARCHIVE_END = 'archive0'

export function isArchived(key: string): boolean {
  return key.startsWith(ARCHIVE_PREFIX)
}

/** The keys with `from <= key < to`. An undefined `to` means no upper bound. */
export interface KeyRange {
  readonly from: string
  readonly to: string | undefined
}

/** Splits a key range into pieces that each lie entirely inside or outside the archive. */
export function splitAtArchive({ from, to }: KeyRange): readonly KeyRange[] {
  const inside = [ARCHIVE_PREFIX, ARCHIVE_END].filter((key) => {
    return key > from && (to === undefined || key < to)
  })
  return [from, ...inside].map((start, i) => ({ from: start, to: inside[i] ?? to }))
}

/** Returns the range of all keys with a prefix, which must end in `/`. */
export function keysUnder(prefix: string): KeyRange {
  assert(prefix.endsWith('/'), 'a key prefix ends in a slash')
  return { from: prefix, to: `${prefix.slice(0, -1)}0` }
}

export function singleKeyRange(key: string): KeyRange {
  return { from: key, to: `${key}\0` }
}

/** A new value for a store key. An undefined value deletes the key. */
export interface EntryChange {
  readonly key: string
  readonly value: string | undefined
}

/**
 * A write precondition: the revision that a key must still have. `ABSENT` means that it must not
 * exist.
 */
export interface WritePrecondition {
  readonly key: string
  readonly revision: Revision
}

/** An atomic write. `changes` are applied only if every precondition in `expect` holds. */
export interface StoreWrite {
  /**
   * Idempotency key. A retry of the same write reuses it, whereas a write recomputed after a
   * conflict gets a new one.
   */
  readonly id: WriteId
  readonly expect: readonly WritePrecondition[]
  /** The changes to apply, with each key at most once. */
  readonly changes: readonly EntryChange[]
}

/** Throws `too_large` if a write exceeds the limits of any store implementation. */
export function checkWrite({ expect, changes }: StoreWrite): void {
  assert(changes.length > 0, 'a write changes something')
  if (Math.max(changes.length, expect.length) > WRITE_ENTRIES_MAX) {
    throw new CairnError(
      'too_large',
      `a single write to the store must not exceed ${WRITE_ENTRIES_MAX} entries`,
    )
  }
  const keys = changes.map(({ key }) => key)
  for (const [i, { key, value = '' }] of changes.entries()) {
    assert(keys.indexOf(key) === i, 'the keys of a write are unique')
    assert(key.isWellFormed() && value.isWellFormed(), 'keys and values are well-formed text')
  }
  const mayBeLong = changesLength(changes) * BYTES_PER_CHARACTER > WRITE_BYTES_MAX
  if (mayBeLong && bytesOf(changes) > WRITE_BYTES_MAX) {
    throw new CairnError(
      'too_large',
      `a single write to the store must not exceed ${WRITE_BYTES_MAX} bytes`,
    )
  }
}

/** Returns the total characters of keys and values, a cheap size estimate for queue limits. */
export function changesLength(changes: readonly EntryChange[]): number {
  return changes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0)
}

function bytesOf(changes: readonly EntryChange[]): number {
  const encoder = new TextEncoder()
  return changes.reduce((sum, { key, value = '' }) => sum + encoder.encode(key + value).length, 0)
}

/** Begins the error of a write that etcd has not applied, so that commands may repeat it. */
export const WRITE_REFUSED = 'the cluster cannot accept changes now'
