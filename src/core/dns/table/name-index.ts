import type { Arena } from './arena.ts'
import { DIRECTORY, ENTRY, TABLE_HEADER, SEGMENT } from './layout.ts'
import type { TableMemory } from './memory.ts'
import { hashName } from './name-hash.ts'
import { IndexSegments } from './segments.ts'

/**
 * Looks up names in the shared DNS table. One instance per thread, allocation-free. Reads without
 * `Atomics`, which is slow. This is safe because pointers are aligned words, data is written before
 * its pointer, and all reads happen after `TableReadGuard.enter`.
 */
export class NameFinder {
  /** Offset of the index slot of the last entry found. Used by the writer. */
  slot = 0
  readonly #table: DataView
  readonly #words: Int32Array
  readonly #key0: number
  readonly #key1: number

  constructor(memory: TableMemory) {
    this.#table = memory.view
    this.#words = memory.words
    this.#key0 = memory.view.getInt32(TABLE_HEADER.SEED, true)
    this.#key1 = memory.view.getInt32(TABLE_HEADER.SEED + 4, true)
  }

  hash(name: DataView, start: number, end: number): number {
    return hashName(name, start, end, this.#key0, this.#key1)
  }

  /**
   * Returns the table offset of the data for the lower-case wire name in `name[start, end)`, or 0
   * if the name is not found.
   */
  find(name: DataView, start: number, end: number): number {
    return this.findBlock(name, start, end, this.hash(name, start, end))
  }

  /** Like `find`, with a precomputed hash. */
  findBlock(name: DataView, start: number, end: number, hash: number): number {
    const entry = this.findEntry(name, start, end, hash)
    return entry === 0 ? 0 : (this.#words[(entry + ENTRY.BLOCK) >> 2] ?? 0)
  }

  /**
   * Returns the name's index entry, or 0, and sets `slot`. Reads each slot only once, because the
   * writer may remove the name at any time. The entry stays readable until the read guard is
   * released.
   */
  findEntry(name: DataView, start: number, end: number, hash: number): number {
    const words = this.#words
    const slots = this.#slotsOf(hash)
    for (let i = hash; ; i++) {
      const slot = slots + (i & (SEGMENT.SLOT_COUNT - 1)) * SEGMENT.SLOT_BYTES
      const entry = words[(slot + 4) >> 2] ?? 0
      if (entry === 0) return 0
      if (
        entry !== SEGMENT.REMOVED &&
        words[slot >> 2] === hash &&
        this.#matchesKey(entry, name, start, end)
      ) {
        this.slot = slot
        return entry
      }
    }
  }

  /** Returns the offset of the slots of the sub-table (segment) that holds names with this hash. */
  #slotsOf(hash: number): number {
    const words = this.#words
    const directory = words[TABLE_HEADER.INDEX >> 2] ?? 0
    const bits = words[(directory + DIRECTORY.BITS) >> 2] ?? 0
    const at = (directory + DIRECTORY.SEGMENTS + (hash >>> (32 - bits)) * 4) >> 2
    return (words[at] ?? 0) + SEGMENT.SLOTS
  }

  #matchesKey(entry: number, name: DataView, start: number, end: number): boolean {
    const length = end - start
    if (this.#table.getInt32(entry + ENTRY.KEY_LENGTH, true) !== length) return false
    const key = entry + ENTRY.KEY
    let i = 0
    for (; i + 4 <= length; i += 4) {
      if (this.#table.getInt32(key + i, true) !== name.getInt32(start + i, true)) return false
    }
    for (; i < length; i++) {
      if (this.#table.getUint8(key + i) !== name.getUint8(start + i)) return false
    }
    return true
  }
}

/** Maximum key length: a 255-octet name plus a one-byte `KEY_MARK` prefix. */
const KEY_MAX = 256

/** Stands for the block beneath a cover if the name exists only as that cover. */
const NO_NAME = -1

/**
 * Writer side of the table's name index, which adds, repoints and removes names. While a name is
 * covered, readers see the cover, and all other methods work on the name beneath it.
 */
export class NameIndex {
  readonly #memory: TableMemory
  readonly #arena: Arena
  readonly #segments: IndexSegments
  readonly finder: NameFinder
  readonly #key = new Uint8Array(KEY_MAX)
  readonly #keyView = new DataView(this.#key.buffer)
  /** The block beneath each covered entry. */
  readonly #beneath = new Map<number, number>()
  #size = 0

  constructor(memory: TableMemory, arena: Arena) {
    this.#memory = memory
    this.#arena = arena
    this.#segments = new IndexSegments(memory, arena)
    this.finder = new NameFinder(memory)
  }

  get size(): number {
    return this.#size
  }

  /** Total number of index slots, used to report the load factor. */
  get slots(): number {
    return this.#segments.slots
  }

  get(key: Uint8Array): number {
    const entry = this.entryOf(key)
    return entry === 0 ? 0 : (this.#beneathOf(entry) ?? this.#blockAt(entry))
  }

  /**
   * Maps a name to the table block at offset `block`. Returns the offset of the name's previous
   * block, or 0.
   */
  put(key: Uint8Array, block: number): number {
    const view = this.#viewOf(key)
    const hash = this.finder.hash(view, 0, key.length)
    const entry = this.finder.findEntry(view, 0, key.length, hash)
    if (entry === 0) {
      this.#insert(key, hash, block)
      return 0
    }
    return this.exchange(entry, block)
  }

  /** Returns the name's index entry, or 0. */
  entryOf(key: Uint8Array): number {
    const entry = this.#findEntry(key)
    return this.#beneathOf(entry) === NO_NAME ? 0 : entry
  }

  /** Shows readers `block` for a name. Returns the block of the previous cover, or 0. */
  cover(key: Uint8Array, block: number): number {
    const view = this.#viewOf(key)
    const hash = this.finder.hash(view, 0, key.length)
    const entry = this.finder.findEntry(view, 0, key.length, hash)
    if (this.#beneath.has(entry)) return this.#show(entry, block)
    if (entry === 0) this.#beneath.set(this.#insert(key, hash, block), NO_NAME)
    else this.#beneath.set(entry, this.#show(entry, block))
    return 0
  }

  /** Shows readers the name beneath a cover again. Returns the cover's block, or 0. */
  uncover(key: Uint8Array): number {
    const entry = this.#findEntry(key)
    const hidden = this.#beneath.get(entry)
    if (hidden === undefined) return 0
    this.#beneath.delete(entry)
    return hidden === NO_NAME ? this.remove(key) : this.#show(entry, hidden)
  }

  /**
   * Returns the name's index entry, creating it if needed. A new entry is invisible to readers
   * until it points at a block.
   */
  reserve(key: Uint8Array): number {
    const view = this.#viewOf(key)
    const hash = this.finder.hash(view, 0, key.length)
    const entry = this.finder.findEntry(view, 0, key.length, hash)
    if (this.#beneathOf(entry) === NO_NAME) this.#beneath.set(entry, 0)
    return entry === 0 ? this.#insert(key, hash, 0) : entry
  }

  /**
   * Points an index entry returned by `reserve` at the table block at offset `block`. Returns the
   * offset of the previous block, or 0.
   */
  exchange(entry: number, block: number): number {
    const hidden = this.#beneathOf(entry)
    if (hidden === undefined) return this.#show(entry, block)
    this.#beneath.set(entry, block)
    return Math.max(0, hidden)
  }

  /** Removes the name. Returns the block that it pointed at, or 0. */
  remove(key: Uint8Array): number {
    const view = this.#viewOf(key)
    const hash = this.finder.hash(view, 0, key.length)
    const entry = this.finder.findEntry(view, 0, key.length, hash)
    if (entry === 0) return 0
    if (this.#beneathOf(entry) !== undefined) return this.exchange(entry, NO_NAME)
    const block = this.#blockAt(entry)
    this.#segments.remove(hash, this.finder.slot)
    this.#arena.retire(entry)
    this.#size--
    return block
  }

  #findEntry(key: Uint8Array): number {
    const view = this.#viewOf(key)
    return this.finder.findEntry(view, 0, key.length, this.finder.hash(view, 0, key.length))
  }

  #beneathOf(entry: number): number | undefined {
    return this.#beneath.size === 0 ? undefined : this.#beneath.get(entry)
  }

  #blockAt(entry: number): number {
    return this.#memory.view.getInt32(entry + ENTRY.BLOCK, true)
  }

  #show(entry: number, block: number): number {
    return Atomics.exchange(this.#memory.words, (entry + ENTRY.BLOCK) >> 2, block)
  }

  #insert(key: Uint8Array, hash: number, block: number): number {
    this.#segments.ensureCapacity(hash)
    const entry = this.#arena.allocate(ENTRY.KEY + key.length)
    this.#memory.view.setInt32(entry + ENTRY.BLOCK, block, true)
    this.#memory.view.setInt32(entry + ENTRY.KEY_LENGTH, key.length, true)
    this.#memory.bytes.set(key, entry + ENTRY.KEY)
    this.#segments.insert(hash, entry)
    this.#size++
    return entry
  }

  /**
   * Copies the key to a reusable buffer, because creating a DataView per key costs more than the
   * lookup.
   */
  #viewOf(key: Uint8Array): DataView {
    this.#key.set(key)
    return this.#keyView
  }
}
