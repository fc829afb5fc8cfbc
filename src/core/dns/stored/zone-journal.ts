import { isNewerSerial } from '../transfer/serial.ts'
import { lengthOf } from './record-tree.ts'
import type { RecordSet } from './storage-format.ts'

/** The size that a changed name counts for beside its records, in characters. */
const NAME_OVERHEAD = 64
const CLIENTS_MAX = 256

export type SetsByName = ReadonlyMap<string, readonly RecordSet[]>

/** The version that a client was sent whole. */
interface Receipt {
  readonly serial: number
  /** True if the client has shown that it lacked this version, and therefore all later ones. */
  readonly wasBehind: boolean
}

/**
 * The consecutive versions of one zone, and the clients that are known to have one of them.
 * `transferred-zones.ts` explains when a client may get a difference.
 */
export class ZoneJournal {
  /** By serial, oldest first, what each version had at the names that the next one changed. */
  readonly #versions = new Map<number, SetsByName>()
  readonly #receipts = new Map<string, Receipt>()
  #length = 0

  /** The size in characters. */
  get length(): number {
    return this.#length
  }

  get serials(): Iterable<number> {
    return this.#versions.keys()
  }

  append(serial: number, replaced: SetsByName): void {
    this.#versions.set(serial, replaced)
    this.#length += measure(replaced)
  }

  dropOldest(): void {
    const [oldest] = this.#versions
    if (oldest === undefined) return
    this.#versions.delete(oldest[0])
    this.#length -= measure(oldest[1])
  }

  addReceipt(client: string, receipt: Receipt): void {
    if (this.#receipts.get(client)?.wasBehind === true) return
    this.#receipts.set(client, receipt)
    const [oldest = ''] = this.#receipts.keys()
    if (this.#receipts.size > CLIENTS_MAX) this.#receipts.delete(oldest)
  }

  /** Returns what a client has at each name that has changed since, if that is certain. */
  findOldSets(client: string, serial: number): SetsByName | undefined {
    const receipt = this.#receipts.get(client)
    if (receipt === undefined || !this.#versions.has(serial)) return undefined
    // A later version came from this member or from another one, which has the same versions.
    const isLater = receipt.wasBehind && isNewerSerial(serial, receipt.serial)
    if (serial !== receipt.serial && !isLater) return undefined
    const old = new Map<string, readonly RecordSet[]>()
    for (const [each, replaced] of this.#versions) {
      if (isNewerSerial(serial, each)) continue
      for (const [name, sets] of replaced) old.getOrInsert(name, sets)
    }
    return old
  }
}

function measure(replaced: SetsByName): number {
  let length = 0
  for (const [name, sets] of replaced) length += NAME_OVERHEAD + lengthOf(name, sets)
  return length
}
