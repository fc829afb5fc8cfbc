// Locks that end with their process. Node has no call for file locks, but SQLite takes them. The
// locked file stays an empty database.
import { DatabaseSync } from 'node:sqlite'

const SQLITE_BUSY = 5

/** Creates and locks a file, until the result is disposed. */
export function lockFile(path: string): Disposable {
  const database = new DatabaseSync(path)
  database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE')
  return database
}

/** Returns true if `lockFile` holds the file. Throws if the file cannot be read. */
export function isLocked(path: string): boolean {
  using database = new DatabaseSync(path, { readOnly: true })
  try {
    database.exec('PRAGMA schema_version')
    return false
  } catch (error) {
    if (error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY) return true
    throw error
  }
}
