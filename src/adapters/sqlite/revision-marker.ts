import { closeSync, constants, existsSync, openSync, readFileSync, writeSync } from 'node:fs'
import { crc32 } from 'node:zlib'

/**
 * Suffix appended to a database's path to name the file that records its last committed revision.
 * See `RevisionMarker`.
 */
export const MARKER_SUFFIX = '-revision'

/**
 * Size of the marker file's content. It is padded to this fixed length, so overwriting it needs no
 * free disk space.
 */
const RECORD_BYTES = 32

/**
 * A small file beside a SQLite database that records the store ID and last committed revision, to
 * detect data loss. SQLite cannot detect it: an empty file looks like a new database, and a damaged
 * write-ahead log looks like a shorter log. The marker is written after each commit without fsync,
 * and write errors are ignored. It may therefore lag behind a synced database and miss a loss, but
 * it is never ahead.
 */
export class RevisionMarker {
  readonly #path: string
  #file: number | undefined

  constructor(databasePath: string) {
    this.#path = databasePath + MARKER_SUFFIX
  }

  get exists(): boolean {
    return existsSync(this.#path)
  }

  /**
   * Returns the last committed revision that the marker records for the store with ID `id`. Returns
   * undefined if the marker is missing, is damaged, or belongs to another store.
   */
  read(id: string): number | undefined {
    try {
      const record = readFileSync(this.#path, 'utf8')
      const revision = Number.parseInt(record, 10)
      return record === encode(id, revision) ? revision : undefined
    } catch {
      return undefined
    }
  }

  write(id: string, revision: number): void {
    try {
      writeSync(this.#file ?? this.#open(), encode(id, revision), 0)
    } catch {
      // The commit has succeeded, and the next one tries again.
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }

  #open(): number {
    this.#file = openSync(
      this.#path,
      constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW,
      0o600,
    )
    return this.#file
  }
}

function encode(id: string, revision: number): string {
  return `${revision} ${crc32(`${revision} ${id}`)}`.padEnd(RECORD_BYTES - 1) + '\n'
}
