import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { ABSENT } from '../../core/store/ids.ts'
import type { EntryChange } from '../../core/store/write.ts'

/** A row of an entries table. The last element is the checksum that is verified on reading. */
export type EntryRow = readonly [key: string, revision: number, value: string, sum: number]

/** A SQLite table of key-value entries, ordered by key. */
export class EntriesTable {
  readonly #database: DatabaseSync
  readonly #name: string
  readonly #revisionOf: StatementSync
  readonly #put: StatementSync
  readonly #delete: StatementSync
  readonly #rowsFrom: StatementSync

  constructor(database: DatabaseSync, name: 'entries' | 'archive') {
    this.#database = database
    this.#name = name
    this.#revisionOf = database.prepare(`SELECT revision FROM ${name} WHERE key = ?`)
    this.#revisionOf.setReturnArrays(true)
    this.#put = database.prepare(
      `INSERT INTO ${name} (key, revision, value, sum) VALUES (?, ?, ?, ?) ON CONFLICT (key)
       DO UPDATE SET revision = excluded.revision, value = excluded.value, sum = excluded.sum`,
    )
    this.#delete = database.prepare(`DELETE FROM ${name} WHERE key = ?`)
    this.#rowsFrom = database.prepare(
      `SELECT key, revision, value, sum FROM ${name} WHERE key >= ? ORDER BY key`,
    )
    this.#rowsFrom.setReturnArrays(true)
  }

  get size(): number {
    return Number(this.#database.prepare(`SELECT count(*) AS n FROM ${this.#name}`).get()?.['n'])
  }

  revisionOf(key: string): number {
    return Number(this.#revisionOf.get(key)?.[0] ?? ABSENT)
  }

  change({ key, value }: EntryChange, revision: number): void {
    if (value === undefined) this.#delete.run(key)
    else this.#put.run(key, revision, value, entryChecksum(key, revision, value))
  }

  /** Returns the keys from `from` up to but excluding `to`, or to the end if `to` is undefined. */
  keysIn(from: string, to: string | undefined): readonly string[] {
    const keys: string[] = []
    for (const [key] of this.rowsFrom(from)) {
      if (to !== undefined && key >= to) break
      keys.push(key)
    }
    return keys
  }

  clear(): void {
    this.#database.exec(`DELETE FROM ${this.#name}`)
  }

  *rowsFrom(from: string): Iterable<EntryRow> {
    for (const row of this.#rowsFrom.iterate(from)) {
      yield [String(row[0]), Number(row[1]), String(row[2]), Number(row[3])]
    }
  }
}

/**
 * Returns the checksum of an entry. SQLite has checksums for its WAL, but none for database pages.
 */
export function entryChecksum(key: string, revision: number, value: string): number {
  return crc32(value, crc32(`${revision} ${key}`))
}
