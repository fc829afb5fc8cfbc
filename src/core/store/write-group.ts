import type { WriteId } from './ids.ts'
import {
  changesLength,
  WRITE_ENTRIES_MAX,
  type EntryChange,
  type StoreWrite,
  type WritePrecondition,
} from './write.ts'

/** Maximum characters in a group of several writes. At three bytes each, they fit one write. */
const LENGTH_MAX = 2 ** 18

/**
 * Combines writes into one that has the same effect as committing them in order. That holds if no
 * write changes or expects a key that an earlier one changes.
 */
export class WriteGroup {
  readonly #expect = new Map<string, WritePrecondition>()
  readonly #changes = new Map<string, EntryChange>()
  readonly #entriesMax: number
  #length = 0

  /** `reserved` is the number of entries that the caller adds to the combined write. */
  constructor(reserved: number = 0) {
    this.#entriesMax = WRITE_ENTRIES_MAX - reserved
  }

  /** Returns true if `write` may be added. An empty group accepts any write. */
  accepts({ expect, changes }: StoreWrite): boolean {
    if (this.#changes.size === 0) return true
    return (
      this.#changes.size + changes.length <= this.#entriesMax &&
      this.#expect.size + expect.length <= this.#entriesMax &&
      this.#length + changesLength(changes) <= LENGTH_MAX &&
      changes.every(({ key }) => !this.#changes.has(key)) &&
      expect.every(({ key, revision }) => {
        return !this.#changes.has(key) && (this.#expect.get(key)?.revision ?? revision) === revision
      })
    )
  }

  add({ expect, changes }: StoreWrite): void {
    for (const precondition of expect) this.#expect.set(precondition.key, precondition)
    for (const change of changes) this.#changes.set(change.key, change)
    this.#length += changesLength(changes)
  }

  toWrite(id: WriteId): StoreWrite {
    return { id, expect: [...this.#expect.values()], changes: [...this.#changes.values()] }
  }
}
