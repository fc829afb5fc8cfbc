import { unreachable } from '../../kernel/assert.ts'
import type { StoreEntry } from '../../core/store/events.ts'
import {
  ARCHIVE_PREFIX,
  isArchived,
  type EntryChange,
  type KeyRange,
} from '../../core/store/write.ts'
import type { ReplicaTransaction, EntriesFile } from './entries-file.ts'
import { type ReplicaStep, type SqlitePage, sqlitePageEntries } from './worker-messages.ts'

interface RevisedChange extends EntryChange {
  readonly revision: number
}

/**
 * A cluster member's local SQLite copy of the data in etcd. Updates are transactional, so the
 * entries loaded at startup always match a single etcd revision. Changes that a full disk has
 * refused stay in memory, where reads see them, and are written with the next transaction.
 */
export class ReplicaFile {
  readonly #file: EntriesFile
  /** Entries of the snapshot that is being loaded, buffered until it is complete. */
  #buffered: StoreEntry[] = []
  /** The latest unsaved change of each key. */
  readonly #unsaved = new Map<string, RevisedChange>()
  /** The revision that the file and the unsaved changes have together. */
  #revision: number

  constructor(file: EntriesFile) {
    this.#revision = file.revision
    this.#file = file
  }

  /**
   * The key at which copying of the archive (the entries that are read on demand) resumes.
   * Undefined once the copy is complete.
   */
  get archiveNext(): string | undefined {
    return this.#file.archiveNext
  }

  /**
   * Applies a replication step. Returns the resulting revision, or `full` if the disk is full and
   * nothing was written. A `changes` step then takes effect in memory.
   */
  apply(step: ReplicaStep): number | 'full' {
    switch (step.kind) {
      case 'changes':
        for (const { revision, changes } of step.made) {
          for (const { key, value } of changes) this.#unsaved.set(key, { key, value, revision })
        }
        this.#revision = step.revision
        return this.#save()
      case 'save':
        return this.#save()
      case 'load':
        if (step.isFirst) this.#buffered = []
        this.#buffered.push(...step.entries)
        return this.#revision
      case 'loaded':
        return this.#replace(step.id, step.revision)
      case 'archive':
        return this.#save((transaction) => syncArchiveRange(transaction, step))
      default:
        return unreachable(step)
    }
  }

  /** Returns the first page of a range, with the unsaved changes. */
  page(range: KeyRange): SqlitePage {
    const saved = this.#file.page(range)
    if (this.#unsaved.size === 0) return saved
    const end = saved.next ?? range.to
    const isInPage = ({ key }: RevisedChange): boolean =>
      compareKeys(key, range.from) >= 0 && (end === undefined || compareKeys(key, end) < 0)
    const unchanged = sqlitePageEntries(saved).filter(({ key }) => !this.#unsaved.has(key))
    const entries = [...unchanged, ...this.#unsaved.values().filter(isInPage)]
      .filter(({ value }) => value !== undefined)
      .toSorted((a, b) => compareKeys(a.key, b.key))
    return {
      keys: entries.map(({ key }) => key),
      values: entries.map(({ value = '' }) => value),
      revisions: entries.map(({ revision }) => revision),
      next: saved.next,
    }
  }

  /** Writes the unsaved changes, and then calls `finish` in the same transaction. */
  #save(finish?: (transaction: ReplicaTransaction) => void): number | 'full' {
    const result = this.#file.replicate(this.#file.id, this.#revision, (transaction) => {
      for (const change of this.#unsaved.values()) {
        const table = isArchived(change.key) ? transaction.archive : transaction.state
        table.change(change, change.revision)
      }
      finish?.(transaction)
    })
    if (result !== 'full') this.#unsaved.clear()
    return result
  }

  #replace(id: string, revision: number): number | 'full' {
    const result = this.#file.replicate(id, revision, ({ state, setArchiveNext }) => {
      state.clear()
      for (const entry of this.#buffered) state.change(entry, entry.revision)
      setArchiveNext(ARCHIVE_PREFIX)
    })
    if (result === 'full') return result
    this.#buffered = []
    this.#unsaved.clear()
    this.#revision = revision
    return result
  }
}

/** Orders keys as SQLite does, by their UTF-8 bytes. */
function compareKeys(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}

/**
 * Makes one key range of the local `archive` table (the entries that are read on demand) match
 * `entries`. These entries are immutable, so a row that already has the same revision is not
 * rewritten.
 */
function syncArchiveRange(
  { archive, setArchiveNext }: ReplicaTransaction,
  { entries, from, next }: Extract<ReplicaStep, { kind: 'archive' }>,
): void {
  const keys = new Set(entries.map(({ key }) => key))
  for (const key of archive.keysIn(from, next)) {
    if (!keys.has(key)) archive.change({ key, value: undefined }, 0)
  }
  for (const entry of entries) {
    if (archive.revisionOf(entry.key) !== entry.revision) archive.change(entry, entry.revision)
  }
  setArchiveNext(next)
}
