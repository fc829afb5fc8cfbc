import { formatIpBytes, formatIPv4 } from '../../../kernel/ip.ts'
import { BLOCK, BLOCK_FLAG, BLOCK_KIND, NODE, SECTION, SERVICE } from './layout.ts'

const SLOTS = 1 << 16

/** Positions after the slots: the current epoch, and that of the latest query. */
const CURRENT = SLOTS
const LATEST = SLOTS + 1
const HASHES_BYTES = SLOTS * Int32Array.BYTES_PER_ELEMENT
const EPOCHS_BYTES = (SLOTS + 2) * Float64Array.BYTES_PER_ELEMENT
const V4_BYTES = SLOTS * Float64Array.BYTES_PER_ELEMENT
const V6_LENGTH = 16
/** Stands for the IPv4 address of a client that has an IPv6 address. */
const IS_V6 = -2

export const EMPTY_ANSWERS_BYTES: number =
  HASHES_BYTES + EPOCHS_BYTES + V4_BYTES + SLOTS * V6_LENGTH

/** The part of `DnsClient` that is kept. */
interface ClientAddress {
  readonly v4: number
  readonly isV6: boolean
  readonly v6: Uint8Array
}

/** Returns undefined until a name has been queried, and then a client's address, or ''. */
export type QueryWatch = () => string | undefined

/**
 * Tells the main thread which names clients have queried in vain. It is a direct-mapped cache of
 * name hashes in shared memory, which all workers write without locks. A name can be overwritten
 * before it is read, and is then noticed at its next query. A flood of random names cannot make
 * another name appear queried, because the whole keyed hash is compared.
 *
 * An example: a service loses its last instance, and the main thread calls `watch`, which raises
 * the epoch to 7. A worker then gives an empty answer for the service's name, and `record` writes
 * the name's hash and the epoch 7 into the name's slot. The next call of the watch finds both, and
 * so knows that the query came after the loss. Epochs serve as a clock that costs a worker nothing.
 */
export class EmptyAnswers {
  readonly #hashes: Int32Array
  /** The epoch in which each slot was written. Each call of `watch` begins a new epoch. */
  readonly #epochs: Float64Array
  /** The address of the first client of each slot's name in its epoch. */
  readonly #v4: Float64Array
  readonly #v6: Uint8Array

  constructor(memory: SharedArrayBuffer) {
    this.#hashes = new Int32Array(memory, 0, SLOTS)
    this.#epochs = new Float64Array(memory, HASHES_BYTES, SLOTS + 2)
    this.#v4 = new Float64Array(memory, HASHES_BYTES + EPOCHS_BYTES, SLOTS)
    this.#v6 = new Uint8Array(memory, HASHES_BYTES + EPOCHS_BYTES + V4_BYTES)
  }

  /** Records a query for the name with this `NameFinder.hash`. */
  record(hash: number, client: ClientAddress): void {
    const slot = hash & (SLOTS - 1)
    const epochs = this.#epochs
    const epoch = epochs[CURRENT] ?? 0
    // Reading first keeps the cache lines shared while several workers see the same name.
    if (this.#hashes[slot] === hash && epochs[slot] === epoch) return
    this.#v4[slot] = client.isV6 ? IS_V6 : client.v4
    if (client.isV6) this.#v6.set(client.v6, slot * V6_LENGTH)
    Atomics.store(this.#hashes, slot, hash)
    epochs[slot] = epoch
    if (epochs[LATEST] !== epoch) epochs[LATEST] = epoch
  }

  /**
   * Watches some names for queries after this call.
   * `hashNames` is called only after a query for any name has been recorded, because hashing costs
   * more than a deregistration. It may return undefined to put the answer off until the next call.
   * Only the main thread may call this method.
   */
  watch(hashNames: () => readonly number[] | undefined): QueryWatch {
    const epochs = this.#epochs
    const since = (epochs[CURRENT] = (epochs[CURRENT] ?? 0) + 1)
    let hashes: readonly number[] | undefined
    return () => {
      if ((epochs[LATEST] ?? 0) < since) return undefined
      hashes ??= hashNames()
      const queried = hashes?.find((hash) => this.#wasQueried(hash, since))
      return queried === undefined ? undefined : this.#clientOf(queried & (SLOTS - 1))
    }
  }

  #clientOf(slot: number): string {
    const v4 = this.#v4[slot] ?? -1
    if (v4 !== IS_V6) return v4 < 0 ? '' : formatIPv4(v4)
    return formatIpBytes(this.#v6.slice(slot * V6_LENGTH, (slot + 1) * V6_LENGTH))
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
