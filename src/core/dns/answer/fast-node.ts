import { TYPE } from '../protocol.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  TABLE_HEADER,
  NEGATIVE_SOA,
  NODE,
  RRSET,
  SIGNATURES,
  ZONE_SLOTS,
} from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import type { FastQuery } from '../message/fast-query.ts'
import { POINTER_FLAG } from '../message/message-writer.ts'
import type { ResponseSummary } from './response-summary.ts'

/** Offset of the question name in a message. */
const QNAME = 12
/** Length of the SOA RDATA fields after the two names. The serial comes first. */
const SOA_FIXED_BYTES = 20

/**
 * Optimized version of `NodeAnswer` that writes unsigned responses with a single RRset or a
 * negative answer. The write methods return the end offset of the records, or 0 if nothing was
 * written and the general `Responder` must answer. Allocation-free.
 */
export class FastNode {
  readonly #table: DataView
  readonly #words: Int32Array
  readonly #summary: ResponseSummary

  constructor(memory: TableMemory, summary: ResponseSummary) {
    this.#table = memory.view
    this.#words = memory.words
    this.#summary = summary
  }

  /** Writes the node's RRset of the queried type, or a NODATA answer if it has none. */
  write(packet: DataView, base: number, query: FastQuery, node: number): number {
    const table = this.#table
    const { type } = query
    const count = table.getInt32(node + NODE.RRSET_COUNT, true)
    let match = 0
    for (let i = 0, set = node + NODE.RRSETS; i < count; i++, set += RRSET.SIZE) {
      const setType = table.getInt32(set + RRSET.TYPE, true)
      if (setType === type) match = set
      // Following CNAMEs and adding signatures need the full path.
      else if (setType === TYPE.CNAME || (query.wantsDnssec && setType >= SIGNATURES)) return 0
    }
    if (match === 0) return this.writeNegative(packet, base, query, node)
    if (needsFullPath(type)) return 0
    const offset = table.getInt32(match + RRSET.OFFSET, true)
    const bytes = table.getInt32(match + RRSET.BYTES, true)
    const end = this.copy(packet, base, query, node + offset, bytes)
    if (end > 0) this.#summary.answers = table.getInt32(match + RRSET.COUNT, true)
    return end
  }

  /**
   * Writes the zone's SOA to the authority section of a negative answer (RFC 2308 §3). `block`
   * identifies the zone: it is the table offset of the data of any name in that zone.
   */
  writeNegative(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    const apex = this.#apexOf(block)
    const flags = table.getInt32(apex + BLOCK.FLAGS, true)
    // A name outside all zones has no SOA.
    if ((flags & BLOCK_FLAG.LOOSE) !== 0) return query.questionEnd
    // Denial proofs need the full path.
    if (query.wantsDnssec && (flags & BLOCK_FLAG.SIGNED) !== 0) return 0
    const set = this.#findSoa(apex, query.wantsDnssec)
    if (set === 0) return 0
    const offset = table.getInt32(set + RRSET.OFFSET, true)
    const bytes = table.getInt32(set + RRSET.BYTES, true)
    const end = this.copy(packet, base, query, apex + offset, bytes)
    if (end === 0) return 0
    const owner = QNAME + query.nameLength - table.getInt32(apex + NODE.NAME_LENGTH, true)
    packet.setUint16(base + query.questionEnd, POINTER_FLAG | owner)
    if ((flags & BLOCK_FLAG.DYNAMIC) !== 0) {
      packet.setInt32(base + end - SOA_FIXED_BYTES, table.getInt32(TABLE_HEADER.SERIAL, true))
    }
    this.#summary.authorities = 1
    return end
  }

  /**
   * Copies precompiled records, whose owners already point to the question name, into the packet.
   * Returns their end offset, or 0 if they do not all fit.
   */
  copy(packet: DataView, base: number, query: FastQuery, from: number, bytes: number): number {
    const table = this.#table
    const at = query.questionEnd
    if (at + bytes > query.limit) return 0
    const to = base + at
    let i = 0
    for (; i + 4 <= bytes; i += 4) packet.setInt32(to + i, table.getInt32(from + i))
    for (; i < bytes; i++) packet.setUint8(to + i, table.getUint8(from + i))
    return at + bytes
  }

  /**
   * Returns the wire length of a zone's apex name. `block` is the table offset of any name in the
   * zone.
   */
  apexLength(block: number): number {
    return this.#table.getInt32(this.#apexOf(block) + NODE.NAME_LENGTH, true)
  }

  #apexOf(block: number): number {
    const zone = this.#table.getInt32(block + BLOCK.ZONE, true)
    return this.#words[(ZONE_SLOTS + zone * 4) >> 2] ?? 0
  }

  /**
   * Returns the table offset of the SOA RRset for negative answers, a copy of the zone's SOA with
   * the negative TTL. Returns 0 if there is none, or if the response would need signatures.
   */
  #findSoa(apex: number, wantsDnssec: boolean): number {
    const table = this.#table
    const count = table.getInt32(apex + NODE.RRSET_COUNT, true)
    let soa = 0
    for (let i = 0, set = apex + NODE.RRSETS; i < count; i++, set += RRSET.SIZE) {
      const type = table.getInt32(set + RRSET.TYPE, true)
      if (type === NEGATIVE_SOA) soa = set
      else if (wantsDnssec && type >= SIGNATURES) return 0
    }
    return soa
  }
}

/**
 * Returns true for record types that only the general `Responder` can answer, because they need
 * additional-section records or a current SOA serial.
 */
function needsFullPath(type: number): boolean {
  if (type === TYPE.NS || type === TYPE.SOA || type === TYPE.MX) return true
  return type === TYPE.SRV || type === TYPE.SVCB || type === TYPE.HTTPS
}
