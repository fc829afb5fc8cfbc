import { BLOCK, BLOCK_FLAG, BLOCK_KIND, NODE, SECTION, SERVICE } from './layout.ts'

const SLOTS = 1 << 16

export const EMPTY_ANSWERS_BYTES: number = SLOTS * Int32Array.BYTES_PER_ELEMENT

/**
 * Tells the main thread which names clients have queried in vain. It is a direct-mapped cache of
 * name hashes in shared memory, which all workers write without locks. A name can be overwritten
 * before it is read, and is then noticed at its next query. A flood of random names cannot make
 * another name appear queried, because the whole keyed hash is compared.
 */
export class EmptyAnswers {
  readonly #hashes: Int32Array

  constructor(memory: SharedArrayBuffer) {
    this.#hashes = new Int32Array(memory)
  }

  /** Records a query for the name with this `NameFinder.hash`. */
  record(hash: number): void {
    const slot = hash & (SLOTS - 1)
    // Reading first keeps the cache line shared while several workers see the same name.
    if (this.#hashes[slot] !== hash) this.#hashes[slot] = hash
  }

  /** Returns true if the name was queried since the last call for it. */
  take(hash: number): boolean {
    return Atomics.compareExchange(this.#hashes, hash & (SLOTS - 1), hash, 0) === hash
  }
}

/** Returns true for a service without candidates or an empty non-terminal in a service zone. */
export function isEmptyName(table: DataView, block: number): boolean {
  if ((table.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.DYNAMIC) === 0) return false
  const isNode = table.getInt32(block + BLOCK.KIND, true) === BLOCK_KIND.NODE
  const count = isNode ? NODE.RRSET_COUNT : SERVICE.SECTIONS + SECTION.TOTAL
  return table.getInt32(block + count, true) === 0
}
