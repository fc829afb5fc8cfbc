/** The words that every row begins with. The key and other fields follow. */
export const ROW = { TIME: 0, NEXT: 1, WORDS: 8 } as const

const HEADER = { SIZE: 0, ALLOCATED: 1, FREE: 2, WORDS: 16 } as const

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
  readonly #mask: number
  readonly #firstRow: number

  constructor(buffer: SharedArrayBuffer, capacity: number) {
    this.words = new Int32Array(buffer)
    this.times = new Uint32Array(buffer)
    this.capacity = capacity
    this.#firstRow = this.words.length - capacity * ROW.WORDS
    this.#mask = this.#firstRow - HEADER.WORDS - 1
  }

  /** Returns the memory for a set whose chains have at most `load` rows on average. */
  static createBuffer(capacity: number, load: number): SharedArrayBuffer {
    const buckets = 2 ** Math.ceil(Math.log2(Math.max(16, capacity / load)))
    return new SharedArrayBuffer(4 * (HEADER.WORDS + buckets + capacity * ROW.WORDS))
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

  get(row: number, field: number): number {
    return this.words[row + field] ?? 0
  }

  timeOf(row: number, field: number = ROW.TIME): number {
    return this.times[row + field] ?? 0
  }

  /** Reading first keeps the cache line shared between threads for the rest of the second. */
  advance(row: number, field: number, time: number): void {
    if (this.timeOf(row, field) < time) this.times[row + field] = time
  }

  /** Yields the rows in use among the allocated ones from `start` to before `end`. */
  *list(start = 0, end: number = Infinity): Generator<number, void> {
    for (let i = start; i < Math.min(end, this.allocated); i++) {
      const row = this.#firstRow + i * ROW.WORDS
      if (Atomics.load(this.times, row + ROW.TIME) !== 0) yield row
    }
  }

  /** Returns a row for `publish`. The set must not be full. */
  allocate(): number {
    const { words, allocated } = this
    const free = words[HEADER.FREE] ?? 0
    words[HEADER.SIZE] = this.size + 1
    if (free === 0) words[HEADER.ALLOCATED] = allocated + 1
    else words[HEADER.FREE] = this.get(free, ROW.WORDS - 1)
    const row = free || this.#firstRow + allocated * ROW.WORDS
    words[row + ROW.WORDS - 1] = 0
    return row
  }

  /** Makes a row whose key has been written visible to readers. */
  publish(row: number, hash: number, time: number): void {
    this.words[row + ROW.NEXT] = this.first(hash)
    Atomics.store(this.times, row + ROW.TIME, time)
    Atomics.store(this.words, HEADER.WORDS + (hash & this.#mask), row)
  }

  /** Erases a row. Its last word links the free rows, so a reader never follows that list. */
  remove(row: number, hash: number): void {
    const { words } = this
    let link = HEADER.WORDS + (hash & this.#mask)
    while (words[link] !== row) link = (words[link] ?? 0) + ROW.NEXT
    Atomics.store(words, link, this.get(row, ROW.NEXT))
    words.fill(0, row, row + ROW.WORDS)
    words[row + ROW.WORDS - 1] = words[HEADER.FREE] ?? 0
    words[HEADER.FREE] = row
    words[HEADER.SIZE] = this.size - 1
  }
}
