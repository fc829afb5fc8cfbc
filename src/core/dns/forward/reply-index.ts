import { DOMAIN_NAME_MAX, LABEL_MAX, lowerOctet } from '../name.ts'
import { CLASS, TYPE } from '../protocol.ts'
import { FIELD_SIZE } from '../rdata/field-codec.ts'
import { compressibleFieldSizes } from '../rdata/rdata-names.ts'
import { FIXED_BYTES, RDLENGTH_AT, TTL_AT } from './cache-entry.ts'

/** One record of a response, with all names decompressed. */
export interface ReplyRecord {
  readonly owner: Uint8Array
  readonly type: number
  /** Time to live, in seconds. */
  readonly ttl: number
  readonly data: Uint8Array
}

const HEADER_BYTES = 12
const AA = 0x0400
const TC = 0x0200
const RA = 0x0080
const AD = 0x0020
const POINTER_OCTET = 0xc0
const QNAME_POINTER = 0xc000 | HEADER_BYTES
const CLASS_AT = 2
/**
 * Maximum number of records in an upstream response. Exceeds any real response and bounds the
 * parsing work.
 */
const RECORDS_MAX = 4_096
/** Maximum number of compression pointers followed per name: one for each possible label. */
const JUMPS_MAX = 127
/** The EDNS option of an extended DNS error (RFC 8914 §2). */
const EDE_OPTION = 15

/**
 * Validates a DNS response, and notes where its answer and authority records are. Those records are
 * then read in place, by their index. Reused, and allocation-free except for `recordAt`.
 */
export class ReplyIndex {
  /** The extended response code, including the upper bits from the OPT record. */
  rcode = 0
  /** True if an OPT record is outside the additional section, so the sections may be shifted. */
  hasMisplacedOpt = false
  /** The answers have the indexes below `answers`, and the authorities the rest below `records`. */
  answers = 0
  records = 0
  readonly #owners = new Uint16Array(RECORDS_MAX)
  readonly #fixed = new Uint16Array(RECORDS_MAX)
  #bytes: Uint8Array = new Uint8Array(HEADER_BYTES)
  #nameEnd = 0
  /** The offset of the fixed fields of the OPT record, or 0. */
  #opt = 0
  /** Octets before this offset are read in lower case. */
  #loweredEnd = 0

  /**
   * Returns false if the response is malformed. Ignores the data of additional records, and bytes
   * after the last record, which some NAT devices append.
   * `bytes` must not change while the records are read.
   */
  parse(bytes: Uint8Array): boolean {
    this.#bytes = bytes
    this.answers = this.records = this.#loweredEnd = this.#opt = 0
    this.hasMisplacedOpt = false
    if (bytes.length < HEADER_BYTES) return false
    const questions = this.#u16(4)
    const answers = this.#u16(6)
    const kept = answers + this.#u16(8)
    const total = kept + this.#u16(10)
    if (questions > 1 || total > RECORDS_MAX) return false
    this.rcode = this.#u16(2) & 15
    this.#nameEnd = questions === 0 ? HEADER_BYTES : this.#skipName(HEADER_BYTES, bytes.length)
    let at = this.#nameEnd + 4 * questions
    if (this.#nameEnd < 0 || at > bytes.length) return false
    for (let i = 0; i < total && at >= 0; i++) {
      at = this.#parseRecord(at, i < kept)
      if (i < answers) this.answers = this.records
    }
    return at >= 0
  }

  /**
   * Reads the question's name in lower case from now on. Compressed names point into the question,
   * and would otherwise show its random case to clients.
   */
  lowerQuestion(): void {
    this.#loweredEnd = this.#nameEnd
  }

  get isAuthoritative(): boolean {
    return (this.#u16(2) & AA) !== 0
  }

  get isTruncated(): boolean {
    return (this.#u16(2) & TC) !== 0
  }

  get isRecursive(): boolean {
    return (this.#u16(2) & RA) !== 0
  }

  get isAuthentic(): boolean {
    return (this.#u16(2) & AD) !== 0
  }

  /** Returns the code of the first extended error, if there is one. */
  findExtendedError(): number | undefined {
    const end = this.#opt === 0 ? 0 : this.#endOf(this.#opt)
    for (let at = this.#opt + FIXED_BYTES; at + 6 <= end; at += 4 + this.#u16(at + 2))
      if (this.#u16(at) === EDE_OPTION) return this.#u16(at + 4)
    return undefined
  }

  /** Returns true if a record's owner is a pointer to the question's name, as most are. */
  pointsToQuestion(i: number): boolean {
    return this.#u16(this.#owners[i] ?? 0) === QNAME_POINTER
  }

  typeOf(i: number): number {
    return this.#u16(this.#fixedOf(i))
  }

  isInternet(i: number): boolean {
    return this.#u16(this.#fixedOf(i) + CLASS_AT) === CLASS.IN
  }

  /** A TTL with its top bit set counts as 0 (RFC 2181 §8). */
  ttlOf(i: number): number {
    return Math.max(0, this.#i32(this.#fixedOf(i) + TTL_AT))
  }

  /** Returns the MINIMUM field of an SOA record. */
  minimumOf(i: number): number {
    return this.#i32(this.#endOf(this.#fixedOf(i)) - 4) >>> 0
  }

  /** Returns the type that an RRSIG record covers, or −1 for another record. */
  coveredTypeOf(i: number): number {
    const fixed = this.#fixedOf(i)
    const isSignature = this.typeOf(i) === TYPE.RRSIG && this.#u16(fixed + RDLENGTH_AT) >= 2
    return isSignature ? this.#u16(fixed + FIXED_BYTES) : -1
  }

  /** Copies a record's owner without compression to `target[to]`, and returns its end there. */
  copyOwner(i: number, target: Uint8Array, to: number): number {
    return this.#copyName(this.#owners[i] ?? 0, target, to)
  }

  /** Copies a record's RDATA without compression to `target[to]`, and returns its end there. */
  copyData(i: number, target: Uint8Array, to: number): number {
    const bytes = this.#bytes
    const sizes = compressibleFieldSizes(this.typeOf(i))
    const end = this.#endOf(this.#fixedOf(i))
    let out = to
    for (let field = 0, at = this.#fixedOf(i) + FIXED_BYTES; at < end; field++) {
      const size = sizes?.[field] ?? FIELD_SIZE.REST
      const next = this.#skipField(size, at, end)
      if (size === FIELD_SIZE.NAME) out = this.#copyName(at, target, out)
      else while (at < next) target[out++] = bytes[at++] ?? 0
      at = next
    }
    return out
  }

  recordAt(i: number): ReplyRecord {
    const owner = new Uint8Array(DOMAIN_NAME_MAX)
    // No type has more than two names.
    const data = new Uint8Array(this.#u16(this.#fixedOf(i) + RDLENGTH_AT) + 2 * DOMAIN_NAME_MAX)
    return {
      owner: owner.slice(0, this.copyOwner(i, owner, 0)),
      type: this.typeOf(i),
      ttl: this.ttlOf(i),
      data: data.slice(0, this.copyData(i, data, 0)),
    }
  }

  /** Returns the offset after the record at `owner`, or −1 if it is malformed. */
  #parseRecord(owner: number, isKept: boolean): number {
    const { length } = this.#bytes
    // The question's name has been validated already.
    const isQuestion = this.#nameEnd > HEADER_BYTES && this.#u16(owner) === QNAME_POINTER
    const fixed = isQuestion ? owner + 2 : this.#skipName(owner, length)
    if (fixed < 0 || fixed + FIXED_BYTES > length) return -1
    const type = this.#u16(fixed)
    const end = this.#endOf(fixed)
    if (end > length || (isKept && !this.#isValidData(type, fixed + FIXED_BYTES, end))) return -1
    if (type === TYPE.OPT) {
      // An OPT record uses the TTL field for the upper rcode bits.
      this.rcode = (this.rcode & 15) | ((this.#bytes[fixed + TTL_AT] ?? 0) << 4)
      this.hasMisplacedOpt ||= isKept
      this.#opt = fixed
    } else if (isKept) {
      this.#owners[this.records] = owner
      this.#fixed[this.records++] = fixed
    }
    return end
  }

  #isValidData(type: number, from: number, end: number): boolean {
    if (type === TYPE.A) return end - from === 4
    if (type === TYPE.AAAA) return end - from === 16
    const sizes = compressibleFieldSizes(type)
    if (sizes === undefined) return true
    let at = from
    for (const size of sizes) {
      at = this.#skipField(size, at, end)
      if (at < 0 || at > end) return false
    }
    return at === end
  }

  /** Returns the offset after one RDATA field, or −1 for a malformed name. */
  #skipField(size: number, at: number, end: number): number {
    if (size === FIELD_SIZE.NAME) return this.#skipName(at, end)
    if (size === FIELD_SIZE.REST) return end
    return at + (size === FIELD_SIZE.TEXT ? 1 + (this.#bytes[at] ?? 0) : size)
  }

  /** Returns the offset after a name, or −1 if the name is malformed or extends beyond `end`. */
  #skipName(from: number, end: number): number {
    const bytes = this.#bytes
    let at = from
    let after = -1
    for (let jumps = 0, length = 0, size = 1; size !== 0;) {
      if (at >= bytes.length) return -1
      size = bytes[at] ?? 0
      if (size >= POINTER_OCTET) {
        if (at + 2 > bytes.length || ++jumps > JUMPS_MAX) return -1
        const target = this.#u16(at) & 0x3fff
        // Pointers must point strictly backwards and past the header.
        if (target < HEADER_BYTES || target >= at) return -1
        if (after < 0) after = at + 2
        at = target
        continue
      }
      length += 1 + size
      at += 1 + size
      if (size > LABEL_MAX || length > DOMAIN_NAME_MAX || at > bytes.length) return -1
    }
    if (after < 0) after = at
    return after > end ? -1 : after
  }

  /** Copies a name that `#skipName` has accepted. */
  #copyName(from: number, target: Uint8Array, to: number): number {
    const bytes = this.#bytes
    let out = to
    for (let at = from, size = 1; size !== 0;) {
      size = bytes[at] ?? 0
      if (size >= POINTER_OCTET) {
        at = this.#u16(at) & 0x3fff
        continue
      }
      for (const end = at + 1 + size; at < end; at++)
        target[out++] = at < this.#loweredEnd ? lowerOctet(bytes[at] ?? 0) : (bytes[at] ?? 0)
    }
    return out
  }

  #fixedOf(i: number): number {
    return this.#fixed[i] ?? 0
  }

  #endOf(fixed: number): number {
    return fixed + FIXED_BYTES + this.#u16(fixed + RDLENGTH_AT)
  }

  #u16(at: number): number {
    return ((this.#bytes[at] ?? 0) << 8) | (this.#bytes[at + 1] ?? 0)
  }

  #i32(at: number): number {
    return (this.#u16(at) << 16) | this.#u16(at + 2)
  }
}
