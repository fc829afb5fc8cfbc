import { closeSync, mkdirSync, openSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { CairnError } from '../../kernel/errors.ts'
import { EntriesTable, entryChecksum } from './entries-table.ts'
import { MARKER_SUFFIX } from './revision-marker.ts'
import type { Durability, OnLoss } from './worker-messages.ts'
import { syncDirectory } from '../files/sync-directory.ts'

/** SQLite application ID ("Carn"), by which `file` and SQLite tools identify the format. */
const APPLICATION_ID = 0x4361726e
/**
 * Schema migrations, one per version. A file's `user_version` counts the applied ones. Append only;
 * never edit a released migration.
 */
const MIGRATIONS: readonly string[] = [
  `CREATE TABLE entries (
     key TEXT NOT NULL PRIMARY KEY,
     revision INTEGER NOT NULL,
     value TEXT NOT NULL,
     sum INTEGER NOT NULL
   ) STRICT, WITHOUT ROWID;
   CREATE TABLE store (
     number INTEGER PRIMARY KEY CHECK (number = 1),
     id TEXT NOT NULL,
     revision INTEGER NOT NULL,
     sum INTEGER NOT NULL
   ) STRICT;`,
  `CREATE TABLE archive (
     key TEXT NOT NULL PRIMARY KEY,
     revision INTEGER NOT NULL,
     value TEXT NOT NULL,
     sum INTEGER NOT NULL
   ) STRICT, WITHOUT ROWID;
   INSERT INTO archive SELECT * FROM entries WHERE key >= 'archive/' AND key < 'archive0';
   DELETE FROM entries WHERE key >= 'archive/' AND key < 'archive0';`,
  `CREATE TABLE archive_copy (
     number INTEGER PRIMARY KEY CHECK (number = 1),
     next TEXT
   ) STRICT;`,
]

/** SQLite's primary result codes. Extended codes add detail in the upper bits. */
const CODE = { BUSY: 5, CORRUPT: 11, FULL: 13, CANTOPEN: 14, NOTADB: 26 } as const

export class DatabaseInUseError extends CairnError {}

/**
 * Opens a SQLite file and migrates its schema. A file that is damaged or was written by a newer
 * version is replaced with an empty one, and `onLoss` is called. If `durability` is `truth`, the
 * file is the only copy of the data, so this function throws instead.
 */
export function openDatabase(path: string, durability: Durability, onLoss: OnLoss): DatabaseSync {
  createPrivateFile(path)
  try {
    return openChecked(path, durability)
  } catch (error) {
    const code = codeOf(error)
    // Cairn's own checks found the file damaged or written by a newer version.
    const isRejected = error instanceof CairnError
    const isUnusable = isRejected || code === CODE.CORRUPT || code === CODE.NOTADB
    if (durability !== 'truth' && isUnusable) {
      for (const suffix of ['', '-wal', MARKER_SUFFIX]) rmSync(path + suffix, { force: true })
      onLoss(
        'the file is damaged or was written by a newer version; it was replaced by an empty one',
      )
      createPrivateFile(path)
      return openChecked(path, durability)
    }
    if (code === CODE.BUSY) {
      const message = `${path} is in use by another process: stop the running Cairn server first`
      throw new DatabaseInUseError('unavailable', message, { cause: error })
    }
    if (isUnusable && !isRejected) throw damagedFileError(path, String(error))
    throw error
  }
}

export function isDiskFull(error: unknown): boolean {
  return codeOf(error) === CODE.FULL
}

export function isCorrupt(error: unknown): boolean {
  return codeOf(error) === CODE.CORRUPT
}

export function damagedFileError(path: string, detail: string): CairnError {
  const advice = 'move the file elsewhere and restore a backup'
  const message = `${path} is damaged (${detail}): ${advice}`
  return new CairnError('internal', message, { reason: 'damaged_file' })
}

/** Returns true for an error created by `damagedFileError`. */
export function isDamagedError(error: unknown): boolean {
  return error instanceof CairnError && error.reason === 'damaged_file'
}

function openChecked(path: string, durability: Durability): DatabaseSync {
  const database = new DatabaseSync(path, { timeout: 0, allowExtension: false })
  try {
    // Exclusive locking needs no shared memory file and keeps out a second server.
    database.exec('PRAGMA locking_mode = EXCLUSIVE')
    database.exec('PRAGMA journal_mode = WAL')
    database.exec(`PRAGMA synchronous = ${durability === 'truth' ? 'FULL' : 'NORMAL'}`)
    // The worker checkpoints after responding, and so also sees checkpoint errors.
    database.exec('PRAGMA wal_autocheckpoint = 0')
    database.exec('PRAGMA journal_size_limit = 67108864')
    // In KiB; enough for the pages that one transaction of the ephemeral store changes.
    if (durability === 'copy') database.exec('PRAGMA cache_size = -8192')
    database.exec('PRAGMA temp_store = MEMORY')
    migrate(database, path)
    checkPages(database, path)
    if (durability === 'replica') checkSums(database, path)
    // The WAL file exists by now. SQLite also syncs the directory, but ignores errors.
    syncDirectory(dirname(path))
    return database
  } catch (error) {
    database.close()
    throw error
  }
}

function migrate(database: DatabaseSync, path: string): void {
  const version = Number(database.prepare('PRAGMA user_version').get()?.['user_version'])
  if (version > MIGRATIONS.length) {
    throw new CairnError('invalid_argument', `${path} was written by a newer version of Cairn`)
  }
  if (version === MIGRATIONS.length) return
  database.exec('BEGIN IMMEDIATE')
  for (const step of MIGRATIONS.slice(version)) database.exec(step)
  database.exec(`PRAGMA application_id = ${APPLICATION_ID}`)
  database.exec(`PRAGMA user_version = ${MIGRATIONS.length}`)
  database.exec('COMMIT')
}

/**
 * Runs SQLite's `quick_check` on the `entries` table and throws if it is damaged. The `archive`
 * table is skipped, because it may hold gigabytes and would delay every start.
 */
function checkPages(database: DatabaseSync, path: string): void {
  const result = String(database.prepare('PRAGMA quick_check(entries)').get()?.['quick_check'])
  if (result !== 'ok') throw damagedFileError(path, result)
}

/**
 * Verifies the checksum of every row in a replica's `entries` table and throws on a mismatch.
 * Skipping a damaged row is not enough, because etcd would never resend it. The replica must
 * discard the file and copy everything again.
 */
function checkSums(database: DatabaseSync, path: string): void {
  for (const [key, revision, value, sum] of new EntriesTable(database, 'entries').rowsFrom('')) {
    if (entryChecksum(key, revision, value) !== sum) throw damagedFileError(path, `entry ${key}`)
  }
}

/** Creates the file with owner-only permissions. SQLite gives its other files the same mode. */
function createPrivateFile(path: string): void {
  const createdDir = mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  closeSync(openSync(path, 'a', 0o600))
  // Otherwise a power failure could lose the new directory.
  if (createdDir !== undefined) syncDirectory(dirname(createdDir))
}

function codeOf(error: unknown): number | undefined {
  if (!(error instanceof Error && 'errcode' in error)) return undefined
  return typeof error.errcode === 'number' ? error.errcode & 0xff : undefined
}
