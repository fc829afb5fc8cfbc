import type { Rng } from '../../../kernel/rng.ts'
import { CLASS, TYPE } from '../protocol.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  LOCALITY,
  SECTION,
  SECTION_FLAG,
  SERVICE,
  SRV,
} from '../table/layout.ts'
import { AddressPicker } from '../selection/address-picker.ts'
import type { Asker } from '../selection/asker.ts'
import type { FastNode } from './fast-node.ts'
import type { FastQuery } from '../message/fast-query.ts'
import { WeightedSampler } from '../selection/weighted-sampler.ts'
import { Selectors } from '../selection/selectors.ts'
import type { ResponseSummary } from './response-summary.ts'

/** Compression pointer to the question name, in the upper half of a 32-bit word. */
const QNAME_POINTER = 0xc00c_0000
const CLASS_HIGH: number = CLASS.IN << 16
const RECORD_OVERHEAD = 12
const SRV_BYTES_MIN: number = RECORD_OVERHEAD + 6 + 3
/** Offset of the target name within an SRV record. */
const TARGET_OFFSET: number = RECORD_OVERHEAD + 6
const POINTER = 0xc000
const POINTER_MAX = 0x3fff

export interface FastServiceDeps {
  readonly table: DataView
  readonly summary: ResponseSummary
  /** Writes the negative answer when a service lacks the queried type. */
  readonly node: FastNode
  readonly rng: Rng
  readonly asker: Asker
  /**
   * Whether client networks are mapped to Nacos clusters. If so, services that prefer the client's
   * own cluster are left to the general `Responder`.
   */
  readonly hasLocalities: boolean
}

/**
 * Optimized version of `ServiceAnswer`, for service names without prefix labels such as `_all` and
 * for messages under 16 KiB. Writes records directly after the question. Allocation-free.
 */
export class FastService {
  readonly #summary: ResponseSummary
  readonly #node: FastNode
  readonly #table: DataView
  readonly #sampler: WeightedSampler
  readonly #picker: AddressPicker
  readonly #hasLocalities: boolean
  readonly #hostGenerations = new Int32Array(1 << 16)
  #generation = 0

  constructor(deps: FastServiceDeps) {
    const { table, summary, node, rng, asker, hasLocalities } = deps
    this.#table = table
    this.#summary = summary
    this.#node = node
    const sampler = (this.#sampler = new WeightedSampler(rng))
    this.#picker = new AddressPicker({ table, selectors: new Selectors(), asker, sampler, rng })
    this.#hasLocalities = hasLocalities
  }

  /** Writes the service's records and returns their end offset, or 0 if nothing was written. */
  write(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    if (this.#hasLocalities) {
      if (table.getInt32(block + SERVICE.LOCALITY, true) !== LOCALITY.OFF) return 0
    }
    const { type } = query
    if (type === TYPE.A) return this.#writeV4(packet, base, query, block)
    if (type === TYPE.AAAA) return this.#writeV6(packet, base, query, block)
    if (type === TYPE.SRV) return this.#writeSrvs(packet, base, query, block)
    if (type === TYPE.TXT) return this.#writeTxt(packet, base, query, block)
    return this.#node.writeNegative(packet, base, query, block)
  }

  #writeTxt(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    if (table.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.MONGODB) return 0
    const from = block + table.getInt32(block + SERVICE.TXT_OFFSET, true)
    const bytes = table.getInt32(block + SERVICE.TXT_BYTES, true)
    this.#summary.answers = 1
    return this.#node.copy(packet, base, query, from, bytes)
  }

  #writeV4(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    const picker = this.#picker
    const size = picker.open(block, block + SERVICE.SECTIONS, 4)
    if (size === 0) return this.#node.writeNegative(packet, base, query, block)
    const picks = this.#pick(query, block, 4)
    const ttl = table.getInt32(block + SERVICE.TTL, true)
    const first = CLASS_HIGH | (ttl >>> 16)
    const second = (ttl << 16) | 4
    const end = base + query.questionEnd + picks * 16
    for (let to = base + query.questionEnd, i = 0; to < end; to += 16, i++) {
      packet.setInt32(to, QNAME_POINTER | TYPE.A)
      packet.setInt32(to + 4, first)
      packet.setInt32(to + 8, second)
      packet.setInt32(to + 12, table.getInt32(picker.pickedAt(i)))
    }
    return end - base
  }

  #writeV6(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    const picker = this.#picker
    const size = picker.open(block, block + SERVICE.SECTIONS, 16)
    if (size === 0) return this.#node.writeNegative(packet, base, query, block)
    const picks = this.#pick(query, block, 16)
    const ttl = table.getInt32(block + SERVICE.TTL, true)
    let to = base + query.questionEnd
    for (let i = 0; i < picks; i++) {
      const from = picker.pickedAt(i)
      packet.setInt32(to, QNAME_POINTER | TYPE.AAAA)
      packet.setInt32(to + 4, CLASS_HIGH | (ttl >>> 16))
      packet.setInt32(to + 8, (ttl << 16) | 16)
      for (let k = 0; k < 16; k += 4) packet.setInt32(to + 12 + k, table.getInt32(from + k))
      to += RECORD_OVERHEAD + 16
    }
    return to - base
  }

  /** Lets `#picker` draw the answer, and returns its size. Each address has `octets` octets. */
  #pick(query: FastQuery, block: number, octets: 4 | 16): number {
    const summary = this.#summary
    const flags = this.#table.getInt32(block + SERVICE.SECTIONS + SECTION.FLAGS, true)
    summary.isFailOpen = (flags & SECTION_FLAG.PROTECTED) !== 0
    const freeBytes = query.limit - query.questionEnd
    const capacity = Math.max(0, Math.floor(freeBytes / (RECORD_OVERHEAD + octets)))
    summary.answers = this.#picker.pick(capacity)
    summary.isTruncated = this.#picker.isTruncated
    return summary.answers
  }

  #writeSrvs(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    const section = block + SERVICE.SECTIONS
    const size = table.getInt32(section + SECTION.SRV_COUNT, true)
    if (size === 0) return this.#node.writeNegative(packet, base, query, block)
    const weightSums = block + table.getInt32(section + SECTION.SRV_TABLE, true)
    const offsets = weightSums + size * 8
    const end = base + query.limit
    let to = base + query.questionEnd
    const capacity = Math.floor((end - to) / SRV_BYTES_MIN) + 1
    const picks = this.#sampler.pick(table, weightSums, size, Math.min(size, capacity))
    const { picked } = this.#sampler
    let written = 0
    for (; written < picks; written++) {
      const record = block + table.getInt32(offsets + (picked[written] ?? 0) * 4, true)
      const bytes = table.getInt32(record + SRV.RECORD_BYTES, true)
      if (to + 2 + bytes > end) break
      packet.setUint16(to, QNAME_POINTER >>> 16)
      to += 2
      // Copy whole words. Excess bytes are overwritten later or lie past the end of the message.
      for (let i = 0; i < bytes; i += 4) {
        packet.setInt32(to + i, table.getInt32(record + SRV.RECORD + i))
      }
      to += bytes
    }
    this.#summary.answers = written
    this.#summary.isTruncated = written < picks
    const flags = table.getInt32(section + SECTION.FLAGS, true)
    this.#summary.isFailOpen = (flags & SECTION_FLAG.PROTECTED) !== 0
    return this.#writeTargets(packet, base, query, block, to - base)
  }

  /**
   * Writes the address of each distinct SRV target to the additional section, while space remains.
   */
  #writeTargets(
    packet: DataView,
    base: number,
    query: FastQuery,
    block: number,
    from: number,
  ): number {
    const table = this.#table
    const section = block + SERVICE.SECTIONS
    const size = table.getInt32(section + SECTION.SRV_COUNT, true)
    const offsets = block + table.getInt32(section + SECTION.SRV_TABLE, true) + size * 8
    const ttl = table.getInt32(block + SERVICE.TTL, true)
    const { picked } = this.#sampler
    const hosts = this.#hostGenerations
    const generation = (this.#generation = (this.#generation + 1) | 0)
    const end = base + query.limit
    let target = query.questionEnd + TARGET_OFFSET
    let to = base + from
    const { answers } = this.#summary
    let additionals = 0
    for (let i = 0; i < answers; i++) {
      const record = block + table.getInt32(offsets + (picked[i] ?? 0) * 4, true)
      const octets = table.getUint8(record + SRV.ADDRESS_BYTES)
      const at = target
      target += 2 + table.getInt32(record + SRV.RECORD_BYTES, true)
      // Compression pointers reach only the first 16 KiB (RFC 1035 §4.1.4).
      if (octets === 0 || at > POINTER_MAX) continue
      const host = table.getInt32(record + SRV.HOST, true)
      if (hosts[host] === generation) continue
      if (to + RECORD_OVERHEAD + octets > end) break
      hosts[host] = generation
      packet.setInt32(to, ((POINTER | at) << 16) | (octets === 4 ? TYPE.A : TYPE.AAAA))
      packet.setInt32(to + 4, CLASS_HIGH | (ttl >>> 16))
      packet.setInt32(to + 8, (ttl << 16) | octets)
      for (let k = 0; k < octets; k += 4) {
        packet.setInt32(to + 12 + k, table.getInt32(record + SRV.ADDRESS + k))
      }
      to += RECORD_OVERHEAD + octets
      additionals++
    }
    this.#summary.additionals = additionals
    return to - base
  }
}
