import { BLOCK, BLOCK_FLAG, BLOCK_KIND, NODE, SECTION, SERVICE } from './layout.ts'

const SLOTS = 1 << 16

/** Positions after the slots: the current epoch, and that of the latest query. */
const CURRENT = SLOTS
const LATEST = SLOTS + 1
const HASHES_BYTES = SLOTS * Int32Array.BYTES_PER_ELEMENT

export const EMPTY_ANSWERS_BYTES: number =
  HASHES_BYTES + (SLOTS + 2) * Float64Array.BYTES_PER_ELEMENT

/**
 * Tells the main thread which names clients have queried in vain. It is a direct-mapped cache of
 * name hashes in shared memory, which all workers write without locks. A name can be overwritten
 * before it is read, and is then noticed at its next query. A flood of random names cannot make
 * another name appear queried, because the whole keyed hash is compared.
 */
export class EmptyAnswers {
  readonly #hashes: Int32Array
  /** The epoch in which each slot was written. Each call of `watch` begins a new epoch. */
  readonly #epochs: Float64Array

  constructor(memory: SharedArrayBuffer) {
    this.#hashes = new Int32Array(memory, 0, SLOTS)
    this.#epochs = new Float64Array(memory, HASHES_BYTES)
  }

  /** Records a query for the name with this `NameFinder.hash`. */
  record(hash: number): void {
    const slot = hash & (SLOTS - 1)
    const epochs = this.#epochs
    const epoch = epochs[CURRENT] ?? 0
    // Reading first keeps the cache lines shared while several workers see the same name.
    if (this.#hashes[slot] !== hash) Atomics.store(this.#hashes, slot, hash)
    if (epochs[slot] !== epoch) epochs[slot] = epoch
    if (epochs[LATEST] !== epoch) epochs[LATEST] = epoch
  }

  /**
   * Returns a function that tells whether one of some names has been queried since this call.
   * `hashNames` is called only after a query for any name has been recorded, because hashing costs
   * more than a deregistration. It may return undefined to put the answer off until the next call.
   * Only the main thread may call this method.
   */
  watch(hashNames: () => readonly number[] | undefined): () => boolean {
    const epochs = this.#epochs
    const since = (epochs[CURRENT] = (epochs[CURRENT] ?? 0) + 1)
    let hashes: readonly number[] | undefined
    return () => {
      if ((epochs[LATEST] ?? 0) < since) return false
      hashes ??= hashNames()
      return hashes?.some((hash) => this.#wasQueried(hash, since)) === true
    }
  }

  #wasQueried(hash: number, since: number): boolean {
    const slot = hash & (SLOTS - 1)
    // The epoch is written last and read first, so a new epoch never dates an old hash.
    return (this.#epochs[slot] ?? 0) >= since && Atomics.load(this.#hashes, slot) === hash
  }
}

/** Returns true for a service without candidates or an empty non-terminal in a service zone. */
export function isEmptyName(table: DataView, block: number): boolean {
  if ((table.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.DYNAMIC) === 0) return false
  const isNode = table.getInt32(block + BLOCK.KIND, true) === BLOCK_KIND.NODE
  const count = isNode ? NODE.RRSET_COUNT : SERVICE.SECTIONS + SECTION.TOTAL
  return table.getInt32(block + count, true) === 0
}
