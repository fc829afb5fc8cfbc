/**
 * Every row has `WORDS` words, and begins with two fields. `TIME` is 0 in a row that is not in use.
 * `NEXT` is the next row in the same bucket, or 0. The owner's key and other fields follow.
 */
export const ROW = { TIME: 0, NEXT: 1, WORDS: 8 } as const
const { TIME, NEXT, WORDS } = ROW

/**
 * The buffer has this header, then the buckets, and then the rows. The header begins with an empty
 * row 0, so that reading a field of "no row" gives 0. `SIZE` counts the rows in use, `ALLOCATED`
 * those that have ever been, and `FREE` is the first removed row that can be used again. glibc puts
 * a large buffer 16 bytes into a page, so a header of 48 bytes aligns the rows with the cache
 * lines.
 */
const HEADER = { SIZE: 8, ALLOCATED: 9, FREE: 10, WORDS: 12 } as const

/**
 * A chained hash table in shared memory. A row is named by the index of its first word, and 0 is no
 * row. Rows are allocated densely, so that the memory in use follows their number. The owner
 * compares the keys, and holds a lock for `allocate`, `publish` and `remove`.
 */
export class RowSet {
  readonly words: Int32Array
  /** The same memory, for the fields that hold Unix seconds. */
  readonly times: Uint32Array
  readonly capacity: number
  /** Keeps the compiler from dropping the loads of `prefetch`. */
  loaded = 0
  readonly #mask: number
  readonly #firstRow: number

  constructor(buffer: SharedArrayBuffer, capacity: number) {
    this.words = new Int32Array(buffer)
    this.times = new Uint32Array(buffer)
    this.capacity = capacity
    this.#firstRow = this.words.length - capacity * WORDS
    this.#mask = this.#firstRow - HEADER.WORDS - 1
  }

  /** Returns the memory for a set whose chains have at most `load` rows on average. */
  static createBuffer(capacity: number, load: number): SharedArrayBuffer {
    const buckets = 2 ** Math.ceil(Math.log2(Math.max(16, capacity / load)))
    return new SharedArrayBuffer(4 * (HEADER.WORDS + buckets + capacity * WORDS))
  }

  get size(): number {
    return this.words[HEADER.SIZE] ?? 0
  }

  get isFull(): boolean {
    return this.size >= this.capacity
  }

  /** The number of rows that have ever been in use at once. */
  get allocated(): number {
    return this.words[HEADER.ALLOCATED] ?? 0
  }

  first(hash: number): number {
    return this.words[HEADER.WORDS + (hash & this.#mask)] ?? 0
  }

  /**
   * Stores the first row for each item's field `hash` in its field `row`, and loads two rows of
   * that chain into the processor's cache. The loads of a short loop overlap.
   */
  prefetch(items: Int32Array, end: number, hash: number, row: number): void {
    const { words } = this
    const mask = this.#mask
    for (let at = 0; at < end; at += WORDS) {
      items[at + row] = words[HEADER.WORDS + ((items[at + hash] ?? 0) & mask)] ?? 0
    }
    let loaded = 0
    for (let at = row; at < end; at += WORDS)
      loaded |= words[(words[(items[at] ?? 0) + NEXT] ?? 0) + NEXT] ?? 0
    this.loaded = loaded
  }

  get(row: number, field: number): number {
    return this.words[row + field] ?? 0
  }

  timeOf(row: number, field: number = TIME): number {
    return this.times[row + field] ?? 0
  }

  /**
   * Raises a time field to `time`. A write makes every other core fetch that cache line again, so
   * the field is written only if it changes, which is at most once a second.
   */
  advance(row: number, field: number, time: number): void {
    if (this.timeOf(row, field) < time) this.times[row + field] = time
  }

  /** Yields the rows in use among the allocated ones from `start` to before `end`. */
  *list(start = 0, end: number = Infinity): Generator<number, void> {
    for (let i = start; i < Math.min(end, this.allocated); i++) {
      const row = this.#firstRow + i * WORDS
      if (Atomics.load(this.times, row + TIME) !== 0) yield row
    }
  }

  /** Returns a row for `publish`. The set must not be full. */
  allocate(): number {
    const { words, allocated } = this
    const free = words[HEADER.FREE] ?? 0
    words[HEADER.SIZE] = this.size + 1
    if (free === 0) words[HEADER.ALLOCATED] = allocated + 1
    else words[HEADER.FREE] = this.get(free, WORDS - 1)
    const row = free || this.#firstRow + allocated * WORDS
    words[row + WORDS - 1] = 0
    return row
  }

  /** Makes a row whose key has been written visible to readers. */
  publish(row: number, hash: number, time: number): void {
    this.words[row + NEXT] = this.first(hash)
    Atomics.store(this.times, row + TIME, time)
    Atomics.store(this.words, HEADER.WORDS + (hash & this.#mask), row)
  }

  /** Erases a row. Its last word links the free rows, so a reader never follows that list. */
  remove(row: number, hash: number): void {
    const { words } = this
    let link = HEADER.WORDS + (hash & this.#mask)
    while (words[link] !== row) link = (words[link] ?? 0) + NEXT
    Atomics.store(words, link, this.get(row, NEXT))
    words.fill(0, row, row + WORDS)
    words[row + WORDS - 1] = words[HEADER.FREE] ?? 0
    words[HEADER.FREE] = row
    words[HEADER.SIZE] = this.size - 1
  }
}
