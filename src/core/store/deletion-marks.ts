/**
 * Remembers which imported instances and record sets somebody has deleted, so that a repeated
 * import does not bring them back. A deleted config needs no mark, because its history remains.
 *
 * The marks are a log in a ring of store entries. A write that deletes imported items appends their
 * digests, and so does the write of an import that stores a marked item again, to end its mark. The
 * newest entry that names an item decides. A new entry overwrites the oldest, so nothing has to
 * expire, and the ring never holds more than `MARK_SLOTS * MARKS_PER_SLOT` digests. With their
 * origins, that is at most 15 MB.
 *
 * A mark also ends with its subject: when an import with `--prune` shows that its owner's files no
 * longer have the set. For that, the mark of an owned set has the digests of its owner and zone.
 *
 * An edit can remove the only sign that an item was imported. Such an edit is marked too, in case a
 * deletion follows. That does no harm, since an import looks at a mark only if the item is absent.
 *
 * Release 0.12.0 ignores these entries, and keeps them in backups.
 */
import { sha256 } from '../../kernel/hash.ts'
import { asStrings, parseRecordJson, requireNumber } from '../../kernel/json.ts'
import type { EntryChange } from './write.ts'

const DELETION_MARK_PREFIX = 'import-deleted/'
export const MARK_SLOTS = 5_000
const MARKS_PER_SLOT = 50
/** A store write has little room beside its caller's entries. Further changes are not recorded. */
const SLOTS_PER_WRITE = 4
export const MARKS_PER_WRITE: number = SLOTS_PER_WRITE * MARKS_PER_SLOT
const DIGEST_BYTES = 8

export interface MarkChange {
  /** Identifies an instance or a record set. */
  readonly subject: string
  /** False if an import stores the item, which ends its mark. */
  readonly isDeleted: boolean
  readonly origin?: MarkOrigin | undefined
}

/** Where a deleted record set came from. `zone` is empty for a set outside of all zones. */
interface MarkOrigin {
  readonly owner: string
  readonly zone: string
}

interface MarkEntry {
  /** The entry's position in the log. */
  readonly number: number
  /** The digests of the subjects that get a mark, and of those that lose it. */
  readonly deleted: readonly string[]
  readonly imported: readonly string[]
  /** For each of `deleted`, the digests of its owner and its zone, or '' if it has no origin. */
  readonly origins: readonly string[]
}

interface DigestChange {
  readonly digest: string
  readonly isDeleted: boolean
  readonly origin: string
}

interface ReadSlot {
  readonly key: string
  readonly entry: MarkEntry | undefined
}

/** A member's copy of the marks. It consumes the store's entries under its prefix. */
export class DeletionMarks {
  readonly prefix: string = DELETION_MARK_PREFIX
  readonly #slots = new Map<string, MarkEntry>()
  /** The newest entry that names each digest. Undefined if it has to be built again. */
  #newest: Map<string, MarkEntry> | undefined
  /** The highest number that is stored, or that this member has given to a write. */
  #lastNumber = 0

  has(subject: string): boolean {
    if (this.#slots.size === 0) return false
    const digest = digestOf(subject)
    return (this.#newest ??= this.#buildIndex()).get(digest)?.deleted.includes(digest) === true
  }

  /**
   * Returns the entries to add to a write. Each call takes new numbers, so that concurrent writes
   * do not conflict. If two members take the same one, the store makes one of them decide again.
   */
  entriesFor(changes: readonly MarkChange[]): readonly EntryChange[] {
    const due = changes.filter(({ subject, isDeleted }) => isDeleted || this.has(subject))
    return this.#toEntries(
      due.map(({ subject, isDeleted, origin }) => ({
        digest: digestOf(subject),
        isDeleted,
        origin: origin === undefined ? '' : digestOf(origin.owner) + digestOf(origin.zone),
      })),
    )
  }

  /** Returns the digests of an owner's marks. With `zones`, only those in these zones. */
  findOwned(owner: string, zones: Iterable<string> | undefined): Set<string> {
    const ownerDigest = digestOf(owner)
    const origins = zones && new Set(Array.from(zones, (zone) => ownerDigest + digestOf(zone)))
    const owned = new Set<string>()
    for (const [digest, entry] of (this.#newest ??= this.#buildIndex())) {
      const origin = entry.origins[entry.deleted.indexOf(digest)] ?? ''
      if (origins?.has(origin) ?? origin.startsWith(ownerDigest)) owned.add(digest)
    }
    return owned
  }

  /** Returns the entries that end the marks with these digests, at most `MARKS_PER_WRITE`. */
  entriesToEnd(digests: readonly string[]): readonly EntryChange[] {
    return this.#toEntries(digests.map((digest) => ({ digest, isDeleted: false, origin: '' })))
  }

  #toEntries(changes: readonly DigestChange[]): readonly EntryChange[] {
    const count = Math.min(Math.ceil(changes.length / MARKS_PER_SLOT), SLOTS_PER_WRITE)
    return Array.from({ length: count }, (_, i) => {
      const part = changes.slice(i * MARKS_PER_SLOT, (i + 1) * MARKS_PER_SLOT)
      const marked = part.filter(({ isDeleted }) => isDeleted)
      const entry: MarkEntry = {
        number: ++this.#lastNumber,
        deleted: marked.map(({ digest }) => digest),
        imported: part.filter(({ isDeleted }) => !isDeleted).map(({ digest }) => digest),
        origins: marked.map(({ origin }) => origin),
      }
      return { key: this.prefix + (entry.number % MARK_SLOTS), value: JSON.stringify(entry) }
    })
  }

  read({ key, value }: EntryChange): ReadSlot {
    if (value === undefined) return { key, entry: undefined }
    const { number, deleted, imported, origins = [] } = parseRecordJson(value)
    const lists = {
      deleted: asStrings(deleted),
      imported: asStrings(imported),
      origins: asStrings(origins),
    }
    return { key, entry: { number: requireNumber(number), ...lists } }
  }

  apply(slots: readonly ReadSlot[]): void {
    for (const { key, entry } of slots) {
      const before = this.#slots.get(key)
      if (entry === undefined) this.#slots.delete(key)
      else this.#slots.set(key, entry)
      this.#lastNumber = Math.max(this.#lastNumber, entry?.number ?? 0)
      // Only a restore removes an entry or goes back, after which older entries may decide again.
      if (before !== undefined && before.number >= (entry?.number ?? 0)) this.#newest = undefined
      if (this.#newest === undefined) continue
      for (const digest of listDigests(before))
        if (this.#newest.get(digest) === before) this.#newest.delete(digest)
      if (entry !== undefined) addToIndex(this.#newest, entry)
    }
  }

  #buildIndex(): Map<string, MarkEntry> {
    const index = new Map<string, MarkEntry>()
    // A failed write skips its slot. The entry there may have been ended by one that is gone now.
    const stored = Math.max(0, ...this.#slots.values().map(({ number }) => number))
    for (const entry of this.#slots.values())
      if (entry.number > stored - MARK_SLOTS) addToIndex(index, entry)
    return index
  }
}

function addToIndex(index: Map<string, MarkEntry>, entry: MarkEntry): void {
  for (const digest of listDigests(entry))
    if ((index.get(digest)?.number ?? 0) < entry.number) index.set(digest, entry)
}

function listDigests(entry: MarkEntry | undefined): readonly string[] {
  return entry === undefined ? [] : [...entry.deleted, ...entry.imported]
}

export function digestOf(subject: string): string {
  return sha256(subject).subarray(0, DIGEST_BYTES).toHex()
}
