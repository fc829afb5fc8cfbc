import { assert } from '../../../kernel/assert.ts'
import {
  ARENA_START,
  COMPLETENESS,
  TABLE_HEADER,
  MAGIC,
  READERS_MAX,
  readerSlot,
} from './layout.ts'

/** The shared DNS table's buffer, with a DataView, a byte view and a 32-bit view for `Atomics`. */
export interface TableMemory {
  readonly buffer: SharedArrayBuffer
  readonly view: DataView
  readonly bytes: Uint8Array
  readonly words: Int32Array
}

/**
 * Minimum table size. The default setting reserves far more address space, which costs no memory
 * until used.
 */
const TABLE_BYTES_MIN: number = 1 << 20

/** Creates an empty table. `seedLow` and `seedHigh` are the key of the name hash. */
export function createTable(byteLength: number, seedLow: number, seedHigh: number): TableMemory {
  assert(byteLength >= TABLE_BYTES_MIN, 'the table is at least 1 MiB')
  assert(byteLength > ARENA_START && byteLength < 2 ** 31, 'offsets in the table fit 31 bits')
  const memory = openTable(new SharedArrayBuffer(byteLength & ~7))
  memory.view.setInt32(TABLE_HEADER.MAGIC, MAGIC, true)
  memory.view.setInt32(TABLE_HEADER.SEED, seedLow, true)
  memory.view.setInt32(TABLE_HEADER.SEED + 4, seedHigh, true)
  memory.view.setInt32(TABLE_HEADER.EPOCH, 1, true)
  return memory
}

/** Creates views of an existing table's buffer, for use in another thread. */
export function openTable(buffer: SharedArrayBuffer): TableMemory {
  return {
    buffer,
    view: new DataView(buffer),
    bytes: new Uint8Array(buffer),
    words: new Int32Array(buffer),
  }
}

/** Returns true if the table's data may be older than that of other servers. */
export function isStale(table: DataView): boolean {
  return table.getInt32(TABLE_HEADER.STALE, true) !== 0
}

/** Declares the data current until the monotonic time `until`. */
export function markCurrent({ words }: TableMemory, until: number): void {
  Atomics.store(words, TABLE_HEADER.CURRENT_UNTIL >> 2, until | 0 || 1)
  Atomics.store(words, TABLE_HEADER.STALE >> 2, 0)
}

export function markStale({ words }: TableMemory): void {
  Atomics.store(words, TABLE_HEADER.STALE >> 2, 1)
}

/** Marks the data as stale if the time given to `markCurrent` has passed. */
export function markStaleIfOverdue(memory: TableMemory, now: number): void {
  const until = Atomics.load(memory.words, TABLE_HEADER.CURRENT_UNTIL >> 2)
  // The 32-bit time wraps around after 49 days, so compare the difference.
  if (until !== 0 && ((until - (now | 0)) | 0) <= 0) markStale(memory)
}

/**
 * Prevents memory in the shared DNS table from being reused while a worker reads it. Call `enter`
 * before the first read of a batch of queries and `leave` after the last. The constructor clears
 * the worker's reader slot, in case a previous worker died while reading. `enter` ends with an
 * atomic load, so later plain loads cannot be reordered before its store.
 */
export class TableReadGuard {
  readonly #words: Int32Array
  readonly #slot: number
  #isInside = false

  constructor(memory: TableMemory, worker: number) {
    assert(worker >= 0 && worker < READERS_MAX, 'a reader has a slot')
    this.#words = memory.words
    this.#slot = readerSlot(worker) >> 2
    clearReaderSlot(memory, worker)
  }

  enter(): void {
    // Not reentrant: an inner `leave` would release the outer guard.
    assert(!this.#isInside, 'read sections are not nested')
    this.#isInside = true
    Atomics.store(this.#words, this.#slot, Atomics.load(this.#words, TABLE_HEADER.EPOCH >> 2))
    Atomics.load(this.#words, TABLE_HEADER.INDEX >> 2)
  }

  leave(): void {
    Atomics.store(this.#words, this.#slot, 0)
    this.#isInside = false
  }

  /**
   * Records that this process was suspended and may have missed registrations. Unknown names then
   * get SERVFAIL until the registry is marked complete again.
   */
  recordPause(): void {
    Atomics.compareExchange(
      this.#words,
      TABLE_HEADER.COMPLETE >> 2,
      COMPLETENESS.untilPause,
      COMPLETENESS.no,
    )
  }
}

/**
 * Clears the reader slot of a worker that has exited, so that the blocks it was reading can be
 * freed.
 */
export function clearReaderSlot({ words }: TableMemory, worker: number): void {
  Atomics.store(words, readerSlot(worker) >> 2, 0)
}
