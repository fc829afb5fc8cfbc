/**
 * Answers for `mongodb+srv://NAME`. Drivers query the SRV records of `_mongodb._tcp.NAME` and the
 * TXT record of NAME. They reject SRV targets outside NAME's parent domain, or outside NAME itself
 * if it has fewer than three labels, and TXT records with anything but their own options.
 */
import type { MessageWriter } from '../message/message-writer.ts'
import { DOMAIN_NAME_MAX } from '../name.ts'
import { TYPE } from '../protocol.ts'
import type { Selectors } from '../selection/selectors.ts'
import { BLOCK, BLOCK_FLAG, SERVICE, SRV } from '../table/layout.ts'

/** Size of a record excluding RDATA. */
const RECORD_OVERHEAD = 12
/** Offset of the target in a compiled SRV record, which has no owner name. */
const TARGET_OFFSET = 16
/** Size of the priority, weight and port of an SRV record. */
const SRV_FIXED_BYTES = 6
const PREFIX: Uint8Array = new TextEncoder().encode('\u0008_mongodb\u0004_tcp')

export interface MongoAnswerDeps {
  readonly table: DataView
  readonly message: MessageWriter
  readonly selectors: Selectors
  /** The looked-up name in lower-case wire format. */
  readonly key: Uint8Array
}

/** Writes the SRV and TXT records that MongoDB drivers require. Allocation-free. */
export class MongoAnswer {
  readonly #deps: MongoAnswerDeps

  constructor(deps: MongoAnswerDeps) {
    this.#deps = deps
  }

  appliesTo(block: number): boolean {
    return (this.#deps.table.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.MONGODB) !== 0
  }

  /** Returns true if the looked-up name is `_mongodb._tcp.NAME` of a MongoDB service. */
  isSeedQuery(block: number): boolean {
    const { selectors, key } = this.#deps
    if (selectors.tokenLength === 0 || !this.appliesTo(block)) return false
    for (let i = 0; i < PREFIX.length; i++) if (key[i] !== PREFIX[i]) return false
    return true
  }

  /**
   * Writes the compiled SRV record at `record` with the target `10-0-0-6.NAME` instead of
   * `10-0-0-6.nacos`. Sets TC if it does not fit. Returns false and writes nothing if the instance
   * has a host name or the target would be too long.
   */
  writeSeed(block: number, record: number, owner: number): boolean {
    const { table, message, key } = this.#deps
    if (table.getUint8(record + SRV.ADDRESS_BYTES) === 0) return false
    const target = record + SRV.RECORD + TARGET_OFFSET
    const labelBytes = 1 + table.getUint8(target)
    let end = PREFIX.length
    while (key[end] !== 0) end += 1 + (key[end] ?? 0)
    const targetBytes = labelBytes + end + 1 - PREFIX.length
    if (targetBytes > DOMAIN_NAME_MAX) return false
    if (RECORD_OVERHEAD + SRV_FIXED_BYTES + targetBytes > message.freeBytes) {
      message.isTruncated = true
      return true
    }
    const ttl = table.getInt32(block + SERVICE.TTL, true)
    message.beginRecord(owner, TYPE.SRV, ttl, SRV_FIXED_BYTES + targetBytes)
    message.copy(table, target - SRV_FIXED_BYTES, SRV_FIXED_BYTES + labelBytes)
    for (let i = PREFIX.length; i <= end; i++) message.u8(key[i] ?? 0)
    message.answers++
    return true
  }

  /** Writes the TXT record with the service's driver options. Returns false if it has none. */
  writeOptions(block: number, owner: number): boolean {
    const { table, message } = this.#deps
    const end = block + table.getInt32(block + SERVICE.TXT_OFFSET, true) - 2
    const bytes = table.getUint16(end)
    if (bytes === 1) return false
    if (RECORD_OVERHEAD + bytes > message.freeBytes) {
      message.isTruncated = true
      return true
    }
    message.beginRecord(owner, TYPE.TXT, table.getInt32(block + SERVICE.TTL, true), bytes)
    message.copy(table, end - bytes, bytes)
    message.answers++
    return true
  }
}
