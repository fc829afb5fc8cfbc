import { randomUUID } from 'node:crypto'
import { statSync } from 'node:fs'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import type { BackupEntry } from '../../core/store/backup-lines.ts'
import {
  ARCHIVE_PREFIX,
  changesLength,
  isArchived,
  splitAtArchive,
  type KeyRange,
} from '../../core/store/write.ts'
import { damagedFileError, isCorrupt, isDiskFull, openDatabase } from './database.ts'
import { EntriesTable, entryChecksum, type EntryRow } from './entries-table.ts'
import { assertUnusedDirectory } from './missing-store.ts'
import type { SqliteWrite } from './write-encoding.ts'
import { RevisionMarker } from './revision-marker.ts'
import type { Durability, OnLoss, SqlitePage, SqliteWriteResult } from './worker-messages.ts'

const PAGE_ENTRIES = 1000
/**
 * A page of a range read ends once its keys and values total this many characters. The entry that
 * reaches the limit is still included.
 */
const PAGE_SIZE = 1024 * 1024
/** WAL size, in database pages (4 MiB), at which a checkpoint runs. */
const CHECKPOINT_PAGES = 1000
/**
 * WAL size, in database pages (16 MiB), at which the database of ephemeral instances is
 * checkpointed. Larger than `CHECKPOINT_PAGES`, because this database rewrites the same pages often
 * and a checkpoint copies each page only once.
 */
const EPHEMERAL_CHECKPOINT_PAGES = 4000

/** Reading the size of the WAL costs as much as two inserts, so it waits for this many bytes. */
const WAL_CHECK_SIZE = 256 * 1024
/** A change adds about one database page to the WAL, apart from its key and value. */
const CHANGE_SIZE = 4096

/** The tables and operations available within a replica's transaction. */
export interface ReplicaTransaction {
  readonly state: EntriesTable
  readonly archive: EntriesTable
  /**
   * Saves the progress of copying the archive (the entries that are read on demand) from etcd: the
   * next key to copy, or undefined when done.
   */
  readonly setArchiveNext: (next: string | undefined) => void
}

interface OpenOptions {
  readonly onLoss?: OnLoss
  /**
   * True if the file is opened to restore a backup with `replaceAll`. A missing or empty database
   * is then accepted and left uninitialized.
   */
  readonly isRestore?: boolean
}

/** A SQLite file of key-value entries. All methods block, so it runs in a worker thread. */
export class EntriesFile {
  readonly #path: string
  readonly #durability: Durability
  readonly #database: DatabaseSync
  /**
   * The table of entries that the server loads into memory at startup. Entries that are read on
   * demand are in `#archive`.
   */
  readonly #state: EntriesTable
  readonly #archive: EntriesTable
  readonly #beginStatement: StatementSync
  readonly #commitStatement: StatementSync
  readonly #putStore: StatementSync
  readonly #putNext: StatementSync
  readonly #walStatus: StatementSync
  readonly #marker: RevisionMarker
  readonly #onLoss: OnLoss
  /** Estimated bytes written since the size of the WAL was last read. */
  #uncheckedSize = WAL_CHECK_SIZE
  #hasSkippedEntry = false
  #id = ''
  #revision = 0

  constructor(path: string, durability: Durability, options: OpenOptions = {}) {
    const { onLoss = () => undefined, isRestore = false } = options
    // Checked before opening, because SQLite deletes the write-ahead log of an empty file.
    const isEmpty = (statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0
    if (isEmpty && durability === 'truth' && !isRestore) assertUnusedDirectory(path)
    const database = openDatabase(path, durability, onLoss)
    this.#marker = new RevisionMarker(path)
    this.#onLoss = onLoss
    this.#path = path
    this.#durability = durability
    this.#database = database
    this.#state = new EntriesTable(database, 'entries')
    this.#archive = new EntriesTable(database, 'archive')
    this.#beginStatement = database.prepare('BEGIN IMMEDIATE')
    this.#commitStatement = database.prepare('COMMIT')
    this.#putStore = database.prepare('INSERT OR REPLACE INTO store VALUES (1, ?, ?, ?)')
    this.#putNext = database.prepare('INSERT OR REPLACE INTO archive_copy VALUES (1, ?)')
    this.#walStatus = database.prepare('PRAGMA wal_checkpoint(NOOP)')
    try {
      if (this.#readStore()) this.#checkRevision()
      else if (!isRestore) this.#createStore()
    } catch (error) {
      this.close()
      throw error
    }
  }

  get id(): string {
    return this.#id
  }

  get revision(): number {
    return this.#revision
  }

  /**
   * Applies writes in order, in one transaction with one fsync. A write's preconditions are checked
   * against the state left by the writes before it.
   */
  write(writes: readonly SqliteWrite[]): readonly SqliteWriteResult[] {
    const before = this.#revision
    try {
      this.#beginStatement.run()
      const results = writes.map((write) => this.#writeOne(write))
      if (this.#revision !== before) this.#setStore(this.#id, this.#revision)
      this.#commit()
      return results
    } catch (error) {
      // After any other error the state on disk is unknown, so let the process exit.
      if (!isDiskFull(error)) throw error
      this.#revision = before
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
      return writes.map(() => 'full')
    }
  }

  /** Runs a checkpoint if the WAL is large enough. Called after responses have been sent. */
  checkpoint(): void {
    if (this.#uncheckedSize < WAL_CHECK_SIZE) return
    this.#uncheckedSize = 0
    const pagesMax = this.#durability === 'copy' ? EPHEMERAL_CHECKPOINT_PAGES : CHECKPOINT_PAGES
    if (Number(this.#walStatus.get()?.['log']) < pagesMax) return
    try {
      this.#database.exec('PRAGMA wal_checkpoint(PASSIVE)')
    } catch (error) {
      // Keep the WAL, which grows for as long as there is space.
      if (!isDiskFull(error)) throw error
    }
  }

  /**
   * Returns the first page of entries in a range, in key order, verifying each entry's checksum.
   */
  page(range: KeyRange): SqlitePage {
    const [keys, values, revisions]: [string[], string[], number[]] = [[], [], []]
    let size = 0
    for (const [key, revision, value, sum] of this.#rowsIn(range)) {
      if (keys.length === PAGE_ENTRIES || size >= PAGE_SIZE) {
        return { keys, values, revisions, next: key }
      }
      if (entryChecksum(key, revision, value) !== sum) {
        this.#skipDamagedEntry(key)
        continue
      }
      keys.push(key)
      values.push(value)
      revisions.push(revision)
      size += key.length + value.length
    }
    return { keys, values, revisions, next: undefined }
  }

  /**
   * The key at which this replica resumes copying the archive (the entries that are read on
   * demand). Undefined once the copy is complete.
   */
  get archiveNext(): string | undefined {
    const row = this.#database.prepare('SELECT next FROM archive_copy').get()
    const next = row === undefined ? ARCHIVE_PREFIX : row['next']
    return typeof next === 'string' ? next : undefined
  }

  /**
   * Calls `run` in one transaction and records that this replica is now at `revision` of the source
   * store `id`. Returns `revision`, or `full` if the disk is full and the transaction was rolled
   * back.
   */
  replicate(
    id: string,
    revision: number,
    run: (replicate: ReplicaTransaction) => void,
  ): number | 'full' {
    try {
      this.#database.exec('BEGIN IMMEDIATE')
      const setArchiveNext = (next: string | undefined): void => {
        this.#putNext.run(next ?? null)
      }
      this.#uncheckedSize = WAL_CHECK_SIZE
      run({ state: this.#state, archive: this.#archive, setArchiveNext })
      const before = { id: this.#id, revision: this.#revision }
      if (before.id !== id || before.revision !== revision) this.#setStore(id, revision)
      this.#commit()
      return revision
    } catch (error) {
      if (!isDiskFull(error)) throw error
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
      this.#readStore()
      return 'full'
    }
  }

  async replaceAll(entries: AsyncIterable<BackupEntry>): Promise<number> {
    this.#database.exec('BEGIN IMMEDIATE')
    try {
      for (const table of [this.#state, this.#archive]) table.clear()
      let last = 0
      for await (const entry of entries) {
        this.#tableOf(entry.key).change(entry, entry.revision)
        last = Math.max(last, entry.revision)
      }
      // A new store ID makes subscribers of the old store start over.
      this.#setStore(randomUUID(), last)
      this.#commit()
      return this.#state.size + this.#archive.size
    } catch (error) {
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
      throw error
    }
  }

  close(): void {
    this.#marker.close()
    this.#database.close()
  }

  #commit(): void {
    this.#commitStatement.run()
    this.#marker.write(this.#id, this.#revision)
  }

  /**
   * Handles an entry with a wrong checksum. Throws if this file is the only copy of the data.
   * Otherwise the entry is skipped, and only the first such entry is reported to `onLoss`.
   */
  #skipDamagedEntry(key: string): void {
    if (this.#durability === 'truth') throw damagedFileError(this.#path, `entry ${key}`)
    if (!this.#hasSkippedEntry) this.#onLoss(`damaged entries are skipped; the first is ${key}`)
    this.#hasSkippedEntry = true
  }

  #createStore(): void {
    if (this.#durability === 'truth') assertUnusedDirectory(this.#path)
    else if (this.#marker.exists) this.#onLoss('the file was missing or empty')
    this.#setStore(randomUUID(), 0)
    this.#marker.write(this.#id, 0)
  }

  /**
   * Reports data loss if the database's revision is lower than the last committed revision, which
   * is recorded in a separate marker file. The marker is then left unchanged until the next write,
   * so that opening the file for an offline backup does not hide the loss.
   */
  #checkRevision(): void {
    const committed = this.#marker.read(this.#id)
    if (committed === undefined) this.#marker.write(this.#id, this.#revision)
    else if (committed > this.#revision) {
      const what = `the file is at revision ${this.#revision}, but ${committed} was committed`
      this.#onLoss(`${what}: its write-ahead log is damaged or missing, or it is an older copy`)
    }
  }

  /**
   * Loads the store ID and current revision from the `store` table. Returns false if the database
   * is not initialized yet.
   */
  #readStore(): boolean {
    const row = this.#database.prepare('SELECT id, revision, sum FROM store').get()
    if (row === undefined) return false
    this.#id = String(row['id'])
    this.#revision = Number(row['revision'])
    const isValid = entryChecksum('', this.#revision, this.#id) === row['sum']
    if (!isValid && this.#durability === 'truth')
      throw damagedFileError(this.#path, 'invalid revision record')
    return true
  }

  #setStore(id: string, revision: number): void {
    this.#putStore.run(id, revision, entryChecksum('', revision, id))
    this.#id = id
    this.#revision = revision
  }

  #writeOne({ expect, changes }: SqliteWrite): SqliteWriteResult {
    const isCurrent = expect.every(
      ({ key, revision }) => this.#tableOf(key).revisionOf(key) === revision,
    )
    if (!isCurrent) return 'conflict'
    this.#revision++
    this.#uncheckedSize += changesLength(changes) + changes.length * CHANGE_SIZE
    for (const change of changes) this.#tableOf(change.key).change(change, this.#revision)
    return this.#revision
  }

  #tableOf(key: string): EntriesTable {
    return isArchived(key) ? this.#archive : this.#state
  }

  *#rowsIn(range: KeyRange): Iterable<EntryRow> {
    try {
      for (const { from, to } of splitAtArchive(range)) {
        for (const row of this.#tableOf(from).rowsFrom(from)) {
          if (to !== undefined && row[0] >= to) break
          yield row
        }
      }
    } catch (error) {
      throw isCorrupt(error) ? damagedFileError(this.#path, String(error)) : error
    }
  }
}
