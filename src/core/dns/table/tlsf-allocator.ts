import { assert } from '../../../kernel/assert.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { ARENA_START } from './layout.ts'
import type { TableMemory } from './memory.ts'

/**
 * Size of the header before each block. The first word holds the block's total size (a multiple of
 * 16) and two flags. The second holds the size of the preceding block, if that is free. In a free
 * block, the free list links follow.
 */
const HEADER_BYTES = 8
const UNIT = 16
const IS_FREE = 1
const IS_AFTER_FREE = 2
const SIZE_MASK = ~(UNIT - 1)
const BLOCK_MIN = 32
/**
 * Maximum block size, so that rounded sizes fit in 31 bits. Real blocks are over 100 times smaller.
 */
const BLOCK_MAX: number = 2 ** 30

/**
 * Number of free lists per power of two, so that rounding up to a size class wastes at most 1/16.
 */
const PER_DOUBLING = 16
const DOUBLINGS = 25

/**
 * Number of bytes left unused at the end of the table, because readers load whole words and may
 * read slightly past a block.
 */
const MARGIN = 64

/**
 * Two-level segregated fit allocator (TLSF, Masmano et al. 2004) for the shared table. Allocating
 * and freeing take bounded time, and freed blocks coalesce immediately, so changing block sizes do
 * not fragment the table over time.
 */
export class TlsfAllocator {
  readonly #words: Int32Array
  readonly #end: number
  /** First block of each free list, or 0 if the list is empty. */
  readonly #heads = new Int32Array(DOUBLINGS * PER_DOUBLING)
  /** Per power of two, a bitmap of its non-empty free lists. */
  readonly #listBitmaps = new Int32Array(DOUBLINGS)
  #doublingBitmap = 0
  /** End of the allocated region. Memory beyond it is free and in no list. */
  #top = (ARENA_START + UNIT - 1) & SIZE_MASK
  #peak = this.#top

  constructor(memory: TableMemory) {
    this.#words = memory.words
    this.#end = (memory.bytes.length - MARGIN) & SIZE_MASK
  }

  /** Total bytes available for blocks. */
  get capacity(): number {
    return this.#end - ARENA_START
  }

  /** High-water mark of the buffer. Only pages below it occupy physical memory. */
  get peakBytes(): number {
    return this.#peak
  }

  /** Returns the total size of the allocated block at `offset`, including its header. */
  sizeOf(offset: number): number {
    return this.#word(offset - HEADER_BYTES) & SIZE_MASK
  }

  /**
   * Allocates at least `bytes` bytes and returns their offset. Throws `too_large` if that is
   * impossible without extending into the last `reserve` bytes of the table.
   */
  allocate(bytes: number, reserve: number = 0): number {
    if (bytes > BLOCK_MAX) throw tableFullError()
    const size = roundUp(Math.max(BLOCK_MIN, (bytes + HEADER_BYTES + UNIT - 1) & SIZE_MASK))
    const at = this.#find(size)
    if (at === 0) return this.#extend(size, reserve) + HEADER_BYTES
    this.#unlink(at)
    const blockSize = this.#word(at) & SIZE_MASK
    // The preceding block cannot be free, or the two would have coalesced.
    if (blockSize - size < BLOCK_MIN) {
      this.#set(at, blockSize)
      this.#markNext(at + blockSize, 0)
    } else {
      this.#set(at, size)
      this.#link(at + size, blockSize - size)
    }
    return at + HEADER_BYTES
  }

  /** Frees a block that no reader can see any more. */
  free(offset: number): void {
    let at = offset - HEADER_BYTES
    const tag = this.#word(at)
    let size = tag & SIZE_MASK
    assert((tag & IS_FREE) === 0 && size >= BLOCK_MIN, 'a freed block was allocated')
    // Mark the header even if the block gets merged, so that a double free is detected.
    this.#set(at, tag | IS_FREE)
    if (tag & IS_AFTER_FREE) {
      const before = this.#word(at + 4)
      at -= before
      size += before
      this.#unlink(at)
    }
    const next = at + size
    if (next < this.#top && this.#word(next) & IS_FREE) {
      this.#unlink(next)
      size += this.#word(next) & SIZE_MASK
    }
    if (at + size === this.#top) this.#top = at
    else this.#link(at, size)
  }

  #extend(size: number, reserve: number): number {
    const at = this.#top
    if (size > this.#end - reserve - at) throw tableFullError()
    this.#top = at + size
    if (this.#top > this.#peak) this.#peak = this.#top
    this.#set(at, size)
    return at
  }

  /**
   * Returns the offset of a free block of at least `size` bytes, or 0 if there is none. `size` must
   * already be rounded by `roundUp`.
   */
  #find(size: number): number {
    const list = listOf(size)
    const doubling = Math.floor(list / PER_DOUBLING)
    const lists = (this.#listBitmaps[doubling] ?? 0) & (-1 << (list % PER_DOUBLING))
    if (lists !== 0) return this.#heads[doubling * PER_DOUBLING + lowestBit(lists)] ?? 0
    const above = this.#doublingBitmap & (-2 << doubling)
    if (above === 0) return 0
    const larger = lowestBit(above)
    return this.#heads[larger * PER_DOUBLING + lowestBit(this.#listBitmaps[larger] ?? 0)] ?? 0
  }

  #link(at: number, size: number): void {
    const list = listOf(size)
    const head = this.#heads[list] ?? 0
    this.#set(at, size | IS_FREE)
    this.#set(at + 8, head)
    this.#set(at + 12, 0)
    if (head !== 0) this.#set(head + 12, at)
    this.#heads[list] = at
    const doubling = Math.floor(list / PER_DOUBLING)
    this.#listBitmaps[doubling] = (this.#listBitmaps[doubling] ?? 0) | (1 << (list % PER_DOUBLING))
    this.#doublingBitmap |= 1 << doubling
    this.#markNext(at + size, size)
  }

  #unlink(at: number): void {
    const next = this.#word(at + 8)
    const previous = this.#word(at + 12)
    if (next !== 0) this.#set(next + 12, previous)
    if (previous !== 0) this.#set(previous + 8, next)
    else this.#setHead(listOf(this.#word(at) & SIZE_MASK), next)
  }

  #setHead(list: number, at: number): void {
    this.#heads[list] = at
    if (at !== 0) return
    const doubling = Math.floor(list / PER_DOUBLING)
    const bitmap = (this.#listBitmaps[doubling] ?? 0) & ~(1 << (list % PER_DOUBLING))
    this.#listBitmaps[doubling] = bitmap
    if (bitmap === 0) this.#doublingBitmap &= ~(1 << doubling)
  }

  /**
   * Updates the header of the block at offset `next` to record whether the block before it is free.
   * `freeSize` is the size of that free block, or 0 if it is in use.
   */
  #markNext(next: number, freeSize: number): void {
    if (next >= this.#top) return
    const tag = this.#word(next) & ~IS_AFTER_FREE
    this.#set(next, freeSize === 0 ? tag : tag | IS_AFTER_FREE)
    if (freeSize !== 0) this.#set(next + 4, freeSize)
  }

  #word(at: number): number {
    return this.#words[at >> 2] ?? 0
  }

  #set(at: number, value: number): void {
    this.#words[at >> 2] = value
  }
}

/**
 * Rounds a size up to the next size class, so that a freed block fits the next request of a similar
 * size.
 */
function roundUp(size: number): number {
  const step = stepOf(size)
  return (size + step - 1) & -step
}

/** Returns the free list index for a block size. Sizes below 256 each have their own list. */
function listOf(size: number): number {
  const units = size / UNIT
  if (units < PER_DOUBLING) return units
  const exponent = 31 - Math.clz32(units)
  return (exponent - 3) * PER_DOUBLING + ((units >> (exponent - 4)) & (PER_DOUBLING - 1))
}

function stepOf(size: number): number {
  return size < UNIT * PER_DOUBLING ? UNIT : 1 << (27 - Math.clz32(size))
}

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits)
}

export function tableFullError(): CairnError {
  return new CairnError('too_large', 'the DNS table is full: raise dns.table_bytes')
}
