import { TYPE } from '../protocol.ts'
import { TABLE_HEADER } from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import { foldName, hashName } from '../table/name-hash.ts'

const HEADER_BYTES = 12
/** Mask of the QR and opcode bits, which are all zero in a standard query. */
const QR_OPCODE_MASK = 0xf800
/** Size of an OPT record without options. */
export const OPT_BYTES = 11
const UDP_MAX_WITHOUT_EDNS = 512
const TCP_MAX = 65_535
/** Length of a question's type and class fields. */
const TYPE_CLASS_BYTES = 4
const CLASS_IN = 1

/**
 * Fast-path parser for the most common query shape: one class IN question and at most an OPT record
 * without options. All other messages need the full parser, `DnsQuery`. Reused and allocation-free.
 */
export class FastQuery {
  /** The first 32 bits of the header: ID and flags. */
  idAndFlags = 0
  type = 0
  /** Wire length of the query name, including the root. */
  nameLength = 0
  /** Offset of the end of the question section. */
  questionEnd = 0
  labelCount = 0
  hasOpt = false
  /** The UDP payload size that the client offers. Valid only if `hasOpt` is true. */
  udpSize = 0
  wantsDnssec = false
  /** Maximum size of the response, excluding its OPT record. */
  limit = 0
  /** Hash of the lower-cased query name. */
  hash = 0
  /** The query name in lower-case wire format. */
  readonly key: Uint8Array = new Uint8Array(264)
  readonly keyView: DataView = new DataView(this.key.buffer)
  /** Start offsets of the labels in `key`, ending with the root label. */
  readonly labelAt: Uint8Array = new Uint8Array(129)
  readonly #key0: number
  readonly #key1: number
  readonly #udpSize: number
  readonly #isTcp: boolean

  /** `udpSize` is the advertised EDNS payload size, which limits UDP responses. */
  constructor(memory: TableMemory, udpSize: number, isTcp: boolean) {
    this.#isTcp = isTcp
    this.#key0 = memory.view.getInt32(TABLE_HEADER.SEED, true)
    this.#key1 = memory.view.getInt32(TABLE_HEADER.SEED + 4, true)
    this.#udpSize = udpSize
  }

  get flags(): number {
    return this.idAndFlags & 0xffff
  }

  /**
   * Parses the message in `packet[base, base + length)`. Returns false if it needs the full parser.
   */
  parse(packet: DataView, base: number, length: number): boolean {
    if (length < HEADER_BYTES + 1 + TYPE_CLASS_BYTES) return false
    this.idAndFlags = packet.getInt32(base)
    const additionals = packet.getInt32(base + 8)
    // Require one question, no answer or authority records, and at most one additional record.
    if ((this.idAndFlags & QR_OPCODE_MASK) !== 0 || packet.getInt32(base + 4) !== 0x1_0000)
      return false
    if ((additionals | 1) !== 1) return false
    const end = this.#findNameEnd(packet, base, length)
    if (end === 0) return false
    const fixed = packet.getInt32(base + end)
    if ((fixed & 0xffff) !== CLASS_IN) return false
    this.type = fixed >>> 16
    this.nameLength = end - HEADER_BYTES
    this.questionEnd = end + TYPE_CLASS_BYTES
    const isValid =
      additionals === 0 ? this.#parseWithoutOpt(length) : this.#parseOpt(packet, base, length)
    if (!isValid) return false
    const { keyView, nameLength } = this
    foldName(packet, base + HEADER_BYTES, keyView, nameLength)
    this.hash = hashName(keyView, 0, nameLength, this.#key0, this.#key1)
    return true
  }

  /**
   * Returns the end offset of the query name. Returns 0 if the name is malformed or leaves no space
   * for type and class.
   */
  #findNameEnd(packet: DataView, base: number, length: number): number {
    const { labelAt } = this
    // A name has at most 255 octets (RFC 1035 §2.3.4).
    const last = Math.min(length - TYPE_CLASS_BYTES, HEADER_BYTES + 255) - 1
    let labels = 0
    let at = HEADER_BYTES
    while (at <= last) {
      const size = packet.getUint8(base + at)
      labelAt[labels] = at - HEADER_BYTES
      if (size === 0) {
        this.labelCount = labels
        return at + 1
      }
      if (size > 63) return 0
      labels++
      at += 1 + size
    }
    return 0
  }

  #parseWithoutOpt(length: number): boolean {
    this.hasOpt = false
    this.wantsDnssec = false
    this.limit = this.#isTcp ? TCP_MAX : UDP_MAX_WITHOUT_EDNS
    return length === this.questionEnd
  }

  /**
   * Reads the UDP payload size and DO bit from the query's OPT record. Returns true only if the
   * record has EDNS version 0 and no options.
   */
  #parseOpt(packet: DataView, base: number, length: number): boolean {
    const at = base + this.questionEnd
    if (length !== this.questionEnd + OPT_BYTES || packet.getUint8(at) !== 0) return false
    const typeAndSize = packet.getInt32(at + 1)
    const rest = packet.getInt32(at + 5)
    if (typeAndSize >>> 16 !== TYPE.OPT || (rest & 0xff_0000) !== 0) return false
    if (packet.getUint16(at + 9) !== 0) return false
    this.hasOpt = true
    this.udpSize = typeAndSize & 0xffff
    this.wantsDnssec = (rest & 0x8000) !== 0
    // At least 512 (RFC 6891 §6.2.3), and at most the advertised size.
    const size = Math.max(UDP_MAX_WITHOUT_EDNS, Math.min(this.udpSize, this.#udpSize))
    this.limit = (this.#isTcp ? TCP_MAX : size) - OPT_BYTES
    return true
  }
}
