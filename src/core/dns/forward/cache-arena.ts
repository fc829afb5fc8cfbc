import { ENTRY } from './cache-entry.ts'

/** Offsets of a slot's little-endian fields. The arena owns those up to `STATE`. */
export const SLOT = {
  /** The next slot of the same hash bucket, or 0. */
  NEXT: 0,
  SIZE: 4,
  HASH: 8,
  TAG: 12,
  STATE: 16,
  IS_REFRESHING: 17,
  HITS: 20,
  STORED_AT: 24,
  EXPIRES_AT: 32,
  STALE_UNTIL: 40,
  /** The `CacheEntry`, whose name is part of the key. */
  ENTRY: 48,
} as const

/** `USED` is a live slot that was found since the eviction cursor last passed it. */
const STATE = { DEAD: 0, LIVE: 1, USED: 2 } as const
/** The offset 0 stands for no slot. */
const RING_START = 8
/** Offsets have 31 bits. */
const BYTES_MAX = 2 ** 31 - 2 ** 20
/** Slightly more than a typical slot. */
const BYTES_PER_BUCKET = 256
/** Bounds the work of one insertion, if a long run of slots deserves to be kept. */
const MOVES_MAX = 1_024
/** Multiplier that spreads tags over the buckets: 2^32 divided by the golden ratio. */
const SPREAD = 0x9e37_79b1

/**
 * The memory of the forwarding cache: one buffer, which the garbage collector never visits, with a
 * hash index. New slots are appended to a ring. The eviction cursor runs ahead of them, and moves
 * the slots that were used since its last pass to the front (CLOCK). Allocation-free.
 */
export class CacheArena {
  readonly bytes: Uint8Array
  readonly view: DataView
  /** The number of live slots, and their total size. */
  count = 0
  usedBytes = 0
  /** Number of slots evicted to stay within the size limit. */
  evictions = 0
  readonly #buckets: Int32Array
  /** The slots are in `[RING_START, #head)` and `[#cursor, #end)`. The gap between is free. */
  #head = RING_START
  #cursor: number
  #end: number

  /** `bytesMax` includes the index. Only the pages that are written take memory. */
  constructor(bytesMax: number) {
    const total = Math.min(bytesMax, BYTES_MAX)
    this.#buckets = new Int32Array(2 ** Math.floor(Math.log2(1 + total / BYTES_PER_BUCKET)))
    this.bytes = new Uint8Array(Math.max(RING_START, total - this.#buckets.byteLength))
    this.view = new DataView(this.bytes.buffer)
    this.#cursor = this.#end = this.bytes.length
  }

  /** Returns the slot for the lower-case name in `name[0, length)` and a tag, or 0. */
  find(hash: number, tag: number, name: DataView, length: number): number {
    let slot = this.#buckets[this.#bucketOf(hash, tag)] ?? 0
    for (; slot !== 0; slot = this.#get(slot + SLOT.NEXT)) {
      const isCandidate = this.#get(slot + SLOT.HASH) === hash && this.#get(slot + SLOT.TAG) === tag
      if (isCandidate && this.#hasName(slot, name, length)) break
    }
    return slot
  }

  /** Spares a slot at the next pass of the eviction cursor. */
  markUsed(slot: number): void {
    this.view.setUint8(slot + SLOT.STATE, STATE.USED)
  }

  /**
   * Returns a new slot, into which the caller must copy an entry, or 0 if the arena is too small.
   * Other slots may move or be evicted. `vacated` is a slot that was just removed, or 0.
   */
  insert(hash: number, tag: number, entryBytes: number, vacated: number): number {
    const size = SLOT.ENTRY + entryBytes
    if (size > this.bytes.length - RING_START) return 0
    // A refreshed answer usually has its old size, and then leaves no hole.
    const fits = vacated !== 0 && this.#get(vacated + SLOT.SIZE) === size
    const slot = fits ? vacated : this.#allocate(size)
    const bucket = this.#bucketOf(hash, tag)
    const { view } = this
    view.setInt32(slot + SLOT.NEXT, this.#buckets[bucket] ?? 0, true)
    view.setInt32(slot + SLOT.SIZE, size, true)
    view.setInt32(slot + SLOT.HASH, hash, true)
    view.setInt32(slot + SLOT.TAG, tag, true)
    view.setUint8(slot + SLOT.STATE, STATE.LIVE)
    this.#buckets[bucket] = slot
    this.count++
    this.usedBytes += size
    return slot
  }

  /** Removes a live slot. Its bytes stay intact until the next insertion. */
  remove(slot: number): void {
    this.#redirect(slot, this.#get(slot + SLOT.NEXT))
    this.view.setUint8(slot + SLOT.STATE, STATE.DEAD)
    this.count--
    this.usedBytes -= this.#get(slot + SLOT.SIZE)
  }

  /** Calls `visit` for each live slot. It may remove slots, but not insert any. */
  forEach(visit: (slot: number) => void): void {
    this.#visitRange(RING_START, this.#head, visit)
    this.#visitRange(this.#cursor, this.#end, visit)
  }

  #visitRange(from: number, end: number, visit: (slot: number) => void): void {
    for (let slot = from; slot < end; slot += this.#get(slot + SLOT.SIZE))
      if (this.view.getUint8(slot + SLOT.STATE) !== STATE.DEAD) visit(slot)
  }

  #allocate(size: number): number {
    const capacity = this.bytes.length
    // While most of the ring is holes, closing them makes enough room.
    const keepsAll = this.usedBytes + size <= capacity / 2
    for (let moves = 0; this.#cursor - this.#head < size;) {
      if (this.#cursor === capacity) {
        this.#end = this.#head
        this.#head = this.#cursor = RING_START
      } else if (this.#cursor === this.#end) {
        this.#cursor = this.#end = capacity
      } else if (this.#passSlot(keepsAll, moves < MOVES_MAX)) moves++
    }
    this.#head += size
    return this.#head - size
  }

  /** Advances the cursor by one slot, which it evicts or moves. Returns true after a move. */
  #passSlot(keepsAll: boolean, mayMove: boolean): boolean {
    const slot = this.#cursor
    const size = this.#get(slot + SLOT.SIZE)
    const state = this.view.getUint8(slot + SLOT.STATE)
    this.#cursor += size
    if (state === STATE.DEAD) return false
    if (!mayMove || (state !== STATE.USED && !keepsAll)) {
      this.remove(slot)
      this.evictions++
      return false
    }
    this.view.setUint8(slot + SLOT.STATE, STATE.LIVE)
    this.#redirect(slot, this.#head)
    this.bytes.copyWithin(this.#head, slot, slot + size)
    this.#head += size
    return true
  }

  /** Makes the bucket or slot that points to `slot` point to `target`. */
  #redirect(slot: number, target: number): void {
    const bucket = this.#bucketOf(this.#get(slot + SLOT.HASH), this.#get(slot + SLOT.TAG))
    let before = this.#buckets[bucket] ?? 0
    if (before === slot) {
      this.#buckets[bucket] = target
      return
    }
    while (before !== 0 && this.#get(before + SLOT.NEXT) !== slot)
      before = this.#get(before + SLOT.NEXT)
    if (before === 0) throw new Error('a slot of the forwarding cache is not in its index')
    this.view.setInt32(before + SLOT.NEXT, target, true)
  }

  #hasName(slot: number, name: DataView, length: number): boolean {
    const { view } = this
    if (view.getUint8(slot + SLOT.ENTRY + ENTRY.NAME_LENGTH) !== length) return false
    const at = slot + SLOT.ENTRY + ENTRY.NAME
    let i = 0
    while (i + 4 <= length && this.#get(at + i) === name.getInt32(i, true)) i += 4
    while (i < length && view.getUint8(at + i) === name.getUint8(i)) i++
    return i === length
  }

  #bucketOf(hash: number, tag: number): number {
    return (hash ^ (Math.imul(tag, SPREAD) >>> 8)) & (this.#buckets.length - 1)
  }

  #get(at: number): number {
    return this.view.getInt32(at, true)
  }
}
