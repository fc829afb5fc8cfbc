import type { LeanStream } from './stream.ts'

/**
 * The open streams of one connection, by ID. Most calls end before the next one begins, so the
 * newest stream stays out of the map, which would rehash after every few calls.
 */
export class StreamTable {
  readonly #older = new Map<number, LeanStream>()
  #newest: LeanStream | undefined

  get size(): number {
    return this.#older.size + (this.#newest === undefined ? 0 : 1)
  }

  get(id: number): LeanStream | undefined {
    return this.#newest?.id === id ? this.#newest : this.#older.get(id)
  }

  add(stream: LeanStream): void {
    if (this.#newest !== undefined) this.#older.set(this.#newest.id, this.#newest)
    this.#newest = stream
  }

  delete(id: number): void {
    if (this.#newest?.id === id) this.#newest = undefined
    else this.#older.delete(id)
  }

  /** Yields the streams, oldest first. Streams may be deleted meanwhile. */
  *values(): Iterable<LeanStream> {
    yield* this.#older.values()
    if (this.#newest !== undefined) yield this.#newest
  }
}
