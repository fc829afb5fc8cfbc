import { concat } from '../../../kernel/bytes.ts'
import { DOMAIN_NAME_MAX } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'
import { FIELD_SIZE } from '../records/field-codec.ts'
import { compressibleFieldSizes } from '../records/rdata-names.ts'

/** One record of an upstream response, with all names decompressed. */
export interface AnswerRecord {
  readonly owner: Uint8Array
  readonly type: number
  readonly class: number
  /** Time to live, in seconds. */
  readonly ttl: number
  readonly data: Uint8Array
}

export interface UpstreamResponse {
  /** The extended response code, including the upper bits from the OPT record. */
  readonly rcode: number
  readonly isAuthoritative: boolean
  readonly isRecursive: boolean
  readonly isTruncated: boolean
  readonly isAuthentic: boolean
  /** True if an OPT record is outside the additional section, so the sections may be shifted. */
  readonly hasMisplacedOpt: boolean
  readonly answers: readonly AnswerRecord[]
  readonly authorities: readonly AnswerRecord[]
}

const HEADER_BYTES = 12
const AA = 0x0400
const TC = 0x0200
const RA = 0x0080
const AD = 0x0020
/** The top bit of a 32-bit TTL. A TTL with this bit set must be treated as 0 (RFC 2181 §8). */
const TTL_SIGN = 0x8000_0000
/**
 * Maximum number of records in an upstream response. Exceeds any real response and bounds the
 * parsing work.
 */
const RECORDS_MAX = 4_096
/** Maximum number of compression pointers followed per name, to bound the parsing work. */
const JUMPS_MAX = 16

/**
 * Parses a DNS response. Returns undefined if any part of it is malformed. Ignores bytes after the
 * last record, which some NAT devices append.
 */
export function parseDnsResponse(bytes: Uint8Array): UpstreamResponse | undefined {
  if (bytes.length < HEADER_BYTES) return undefined
  return new ResponseParser(bytes).read()
}

const nameScratch = new Uint8Array(DOMAIN_NAME_MAX)

class ResponseParser {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  #at = HEADER_BYTES
  #extendedRcode = 0
  #hasOpt = false

  constructor(bytes: Uint8Array) {
    // The `slice` of a Buffer would not copy.
    this.#bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  read(): UpstreamResponse | undefined {
    const [questions = 0, ...counts] = [4, 6, 8, 10].map((at) => this.#view.getUint16(at))
    if (questions > 1 || counts.reduce((sum, count) => sum + count, 0) > RECORDS_MAX) {
      return undefined
    }
    if (questions === 1) {
      if (this.#readName(this.#bytes.length) === undefined) return undefined
      this.#at += 4
    }
    const answers = this.#readRecords(counts[0] ?? 0)
    const authorities = answers && this.#readRecords(counts[1] ?? 0)
    const hasMisplacedOpt = this.#hasOpt
    const additionals = authorities && this.#readRecords(counts[2] ?? 0)
    if (additionals === undefined || this.#at > this.#bytes.length) return undefined
    const flags = this.#view.getUint16(2)
    return {
      rcode: (flags & 15) | (this.#extendedRcode << 4),
      isAuthoritative: (flags & AA) !== 0,
      isRecursive: (flags & RA) !== 0,
      isTruncated: (flags & TC) !== 0,
      isAuthentic: (flags & AD) !== 0,
      hasMisplacedOpt,
      answers: answers ?? [],
      authorities: authorities ?? [],
    }
  }

  #readRecords(count: number): AnswerRecord[] | undefined {
    const records: AnswerRecord[] = []
    for (let i = 0; i < count; i++) {
      const record = this.#readRecord()
      if (record === undefined) return undefined
      if (record.type === TYPE.OPT) this.#applyOpt(record)
      else records.push(record)
    }
    return records
  }

  #applyOpt({ ttl }: AnswerRecord): void {
    this.#hasOpt = true
    this.#extendedRcode = ttl >>> 24
  }

  #readRecord(): AnswerRecord | undefined {
    const owner = this.#readName(this.#bytes.length)
    const at = this.#at
    if (owner === undefined || at + 10 > this.#bytes.length) return undefined
    const type = this.#view.getUint16(at)
    const rawTtl = this.#view.getUint32(at + 4)
    const end = at + 10 + this.#view.getUint16(at + 8)
    if (end > this.#bytes.length) return undefined
    this.#at = at + 10
    const data = this.#readRdata(type, end)
    if (data === undefined || this.#at !== end) return undefined
    // An OPT record uses the TTL field for the upper rcode bits.
    const ttl = rawTtl >= TTL_SIGN && type !== TYPE.OPT ? 0 : rawTtl
    return { owner, type, class: this.#view.getUint16(at + 2), ttl, data }
  }

  #readRdata(type: number, end: number): Uint8Array | undefined {
    const length = end - this.#at
    if (type === TYPE.A && length !== 4) return undefined
    if (type === TYPE.AAAA && length !== 16) return undefined
    const sizes = compressibleFieldSizes(type)
    if (sizes === undefined) return this.#readBytes(length)
    const parts: Uint8Array[] = []
    for (const size of sizes) {
      const part = this.#readField(size, end)
      if (part === undefined) return undefined
      parts.push(part)
    }
    return concat(parts)
  }

  /** Reads one RDATA field, decompressing it if it is a name. */
  #readField(size: number, end: number): Uint8Array | undefined {
    if (size === FIELD_SIZE.NAME) return this.#readName(end)
    const textLength = 1 + (this.#bytes[this.#at] ?? 0)
    const length =
      size === FIELD_SIZE.REST ? end - this.#at : size === FIELD_SIZE.TEXT ? textLength : size
    return this.#at + length > end ? undefined : this.#readBytes(length)
  }

  #readBytes(length: number): Uint8Array {
    this.#at += length
    return this.#bytes.slice(this.#at - length, this.#at)
  }

  /**
   * Reads and decompresses the name at the cursor, then advances past it. Returns undefined if the
   * name is malformed or extends beyond `end`.
   */
  #readName(end: number): Uint8Array | undefined {
    const bytes = this.#bytes
    let at = this.#at
    let after = -1
    let length = 0
    for (let jumps = 0; ;) {
      if (at >= bytes.length) return undefined
      const size = bytes[at] ?? 0
      if (size >= 0xc0) {
        const target = ((size & 0x3f) << 8) | (bytes[at + 1] ?? 0)
        // Pointers must point strictly backwards and past the header. `JUMPS_MAX` bounds the chain.
        if (at + 2 > bytes.length || target < HEADER_BYTES || target >= at) return undefined
        if (++jumps > JUMPS_MAX) return undefined
        if (after < 0) after = at + 2
        at = target
        continue
      }
      if (size > 63 || length + 1 + size > DOMAIN_NAME_MAX || at + 1 + size > bytes.length) {
        return undefined
      }
      for (let i = 0; i <= size; i++) nameScratch[length + i] = bytes[at + i] ?? 0
      length += 1 + size
      at += 1 + size
      if (size === 0) break
    }
    this.#at = after < 0 ? at : after
    return this.#at > end ? undefined : nameScratch.slice(0, length)
  }
}

/**
 * Returns true if the response shows that the server does not support EDNS or this EDNS version
 * (RFC 6891 §7).
 */
export function rejectsEdns({ rcode }: Pick<UpstreamResponse, 'rcode'>): boolean {
  return rcode === RCODE.BADVERS || rcode === RCODE.FORMERR || rcode === RCODE.NOTIMP
}
