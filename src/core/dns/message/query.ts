import { OPCODE, OPTION, TYPE } from '../protocol.ts'

/**
 * Length of a full DNS cookie: client cookie, version, three reserved octets, timestamp and hash
 * (RFC 9018 §4).
 */
export const FULL_COOKIE_BYTES = 24
/** Result of parsing a DNS message, which determines how it is handled before any lookup. */
export const PARSE_RESULT = {
  /** The message gets no response. */
  DROP: 0,
  OK: 1,
  FORMERR: 2,
  /** An EDNS option is malformed. The FORMERR response includes an OPT record. */
  FORMERR_OPT: 3,
  NOTIMP: 4,
  NOTAUTH: 5,
  BADVERS: 6,
  /** The query has no question and only requests a server cookie (RFC 7873 §5.4). */
  COOKIE_ONLY: 7,
} as const

/** The QR bit of the header flags. */
const QR = 0x8000
const HEADER_BYTES = 12
/** Maximum number of authority and additional records in a query. Real clients send fewer. */
const RECORDS_MAX = 8

/**
 * The full DNS query parser. Parses into reusable fields without allocating, in time linear in the
 * message length. Keeps the lower-cased name in `key` and its label offsets in `labelAt`.
 */
export class DnsQuery {
  id = 0
  /** The header flags, as received. */
  flags = 0
  opcode = 0
  type = 0
  class: number = 0
  /** Wire length of the query name, including the root. 0 if there is no question. */
  nameLength = 0
  labelCount = 0
  /** Offset of the end of the question section, or 12 if there is no question. */
  questionEnd: number = HEADER_BYTES
  hasOpt = false
  udpSize = 0
  version = 0
  wantsDnssec = false
  wantsNsid = false
  wantsKeepalive = false
  wantsPadding = false
  /** True if the query has `OPTION.PROXY`. */
  isFromProxy = false
  /** Packet offset of the ECS option's data, or −1 if there is none. */
  ecsAt = -1
  ecsSize = 0
  /** Length of the COOKIE option, or 0 if there is none. */
  cookieSize = 0
  /**
   * The first 24 octets of the COOKIE option. The rest is not needed, because this server never
   * issues a longer cookie.
   */
  readonly cookie: DataView = new DataView(new ArrayBuffer(FULL_COOKIE_BYTES))
  /**
   * True if an IXFR query carries the client's current SOA serial in its authority section (RFC
   * 1995 §3).
   */
  hasSerial = false
  serial = 0
  /**
   * Offset of the TSIG record, which must come last, or 0 if the query is unsigned (RFC 8945 §5.1).
   */
  tsigAt = 0
  /**
   * The query name in lower-case wire format. The resolver overwrites it with each CNAME target.
   */
  readonly key: Uint8Array = new Uint8Array(264)
  readonly keyView: DataView = new DataView(this.key.buffer)
  /** Start offsets of the labels in `key`, ending with the root label. */
  readonly labelAt: Uint8Array = new Uint8Array(129)
  #hasBadOption = false

  /** Parses the message in `packet[base, base + length)`. Returns a `PARSE_RESULT`. */
  parse(packet: DataView, base: number, length: number): number {
    this.#reset()
    if (length < HEADER_BYTES) return PARSE_RESULT.DROP
    this.id = packet.getUint16(base)
    this.flags = packet.getUint16(base + 2)
    // Never respond to a response, or two servers could loop forever.
    if (this.flags & QR) return PARSE_RESULT.DROP
    this.opcode = (this.flags >> 11) & 15
    const isValid = this.#parseSections(packet, base, length)
    // Check the opcode first, because other opcodes have their own message formats.
    if (this.opcode !== OPCODE.QUERY) {
      if (!isValid) this.hasOpt = false
      return this.opcode === OPCODE.NOTIFY ? PARSE_RESULT.NOTAUTH : PARSE_RESULT.NOTIMP
    }
    if (!isValid) return this.#hasBadOption ? PARSE_RESULT.FORMERR_OPT : PARSE_RESULT.FORMERR
    if (this.hasOpt && this.version !== 0) return PARSE_RESULT.BADVERS
    return this.questionEnd > HEADER_BYTES ? PARSE_RESULT.OK : PARSE_RESULT.COOKIE_ONLY
  }

  /**
   * Parses a dynamic update (RFC 2136 §2): the zone section as the question, and the additional
   * section. Returns `NOTIMP` if the message does not name one zone.
   */
  parseUpdate(packet: DataView, base: number, length: number): number {
    this.#reset()
    let at = packet.getUint16(base + 4) === 1 ? this.#parseQuestion(packet, base, length) : -1
    if (at < 0) return PARSE_RESULT.NOTIMP
    this.questionEnd = at
    for (let i = packet.getUint16(base + 6) + packet.getUint16(base + 8); i > 0 && at >= 0; i--) {
      at = skipName(packet, base, at, length)
      at = at < 0 || at + 10 > length ? -1 : at + 10 + packet.getUint16(base + at + 8)
    }
    for (let i = packet.getUint16(base + 10); i > 0 && at >= 0; i--) {
      at = this.#parseRecord(packet, base, at, length, true)
    }
    if (at === length) return this.version === 0 ? PARSE_RESULT.OK : PARSE_RESULT.BADVERS
    this.#fail()
    return PARSE_RESULT.FORMERR
  }

  #reset(): void {
    this.nameLength = 0
    this.labelCount = 0
    this.questionEnd = HEADER_BYTES
    this.hasOpt = false
    this.udpSize = 0
    this.version = 0
    this.ecsAt = -1
    this.wantsDnssec = false
    this.wantsNsid = false
    this.wantsKeepalive = false
    this.wantsPadding = false
    this.isFromProxy = false
    this.cookieSize = 0
    this.hasSerial = false
    this.tsigAt = 0
    this.#hasBadOption = false
  }

  #parseSections(packet: DataView, base: number, length: number): boolean {
    const questions = packet.getUint16(base + 4)
    const answers = packet.getUint16(base + 6)
    const authorities = packet.getUint16(base + 8)
    const additionals = packet.getUint16(base + 10)
    if (questions > 1 || answers !== 0) return false
    let at = questions === 0 ? HEADER_BYTES : this.#parseQuestion(packet, base, length)
    if (at < 0) return false
    this.questionEnd = at
    if (authorities > (this.type === TYPE.IXFR ? 1 : 0)) return false
    if (additionals + authorities > RECORDS_MAX) return false
    for (let i = 0; i < authorities + additionals; i++) {
      at = this.#parseRecord(packet, base, at, length, i >= authorities)
      if (at < 0) return this.#fail()
    }
    // A query without a question is valid only if it has a cookie (RFC 7873 §5.4).
    const isComplete = at === length && (questions === 1 || this.cookieSize > 0)
    return isComplete || this.#fail()
  }

  /**
   * Returns false for a malformed query. Also clears `hasOpt` so that the error response has no OPT
   * record, unless the only error was an invalid EDNS option.
   */
  #fail(): false {
    if (!this.#hasBadOption) this.hasOpt = false
    return false
  }

  /**
   * Parses the question and returns its end offset, or −1. Rejects compression, because no earlier
   * name exists.
   */
  #parseQuestion(packet: DataView, base: number, length: number): number {
    const { key, labelAt } = this
    let at = HEADER_BYTES
    for (;;) {
      if (at >= length) return -1
      const size = packet.getUint8(base + at)
      const end = at + 1 + size
      // A name has at most 255 octets (RFC 1035 §2.3.4). Lengths from 0x40 up are not ordinary
      // labels.
      if (size > 63 || end > length || end - HEADER_BYTES > 255) return -1
      labelAt[this.labelCount] = at - HEADER_BYTES
      key[at - HEADER_BYTES] = size
      if (size === 0) break
      this.labelCount++
      for (let i = at + 1; i < end; i++) {
        const octet = packet.getUint8(base + i)
        key[i - HEADER_BYTES] = octet >= 0x41 && octet <= 0x5a ? octet + 0x20 : octet
      }
      at = end
    }
    at++
    if (at + 4 > length) return -1
    this.nameLength = at - HEADER_BYTES
    this.type = packet.getUint16(base + at)
    this.class = packet.getUint16(base + at + 2)
    return at + 4
  }

  /** Parses one record and returns its end offset, or −1. */
  #parseRecord(
    packet: DataView,
    base: number,
    start: number,
    length: number,
    isAdditional: boolean,
  ): number {
    const at = skipName(packet, base, start, length)
    if (at < 0 || at + 10 > length) return -1
    const type = packet.getUint16(base + at)
    const end = at + 10 + packet.getUint16(base + at + 8)
    if (end > length) return -1
    // A record after the TSIG would be unsigned.
    if (this.tsigAt > 0) return -1
    if (type === TYPE.TSIG) this.tsigAt = start
    if (!isAdditional) return this.#parseSerial(packet, base, type, end - at - 10, end)
    if (type !== TYPE.OPT) return end
    // Only one OPT is allowed, in the additional section and owned by the root (RFC 6891 §6.1.1).
    if (this.hasOpt || at !== start + 1) return -1
    this.hasOpt = true
    this.udpSize = packet.getUint16(base + at + 2)
    this.version = packet.getUint8(base + at + 5)
    this.wantsDnssec = (packet.getUint8(base + at + 6) & 0x80) !== 0
    return this.#parseOptions(packet, base + at + 10, base + end) ? end : -1
  }

  /**
   * Reads the serial of the SOA record that ends at `end`. Returns `end`, or −1 if the record is
   * not an SOA.
   */
  #parseSerial(
    packet: DataView,
    base: number,
    type: number,
    dataBytes: number,
    end: number,
  ): number {
    // SOA RDATA has two names of at least one octet, then five 32-bit numbers (RFC 1035 §3.3.13).
    if (type !== TYPE.SOA || dataBytes < 22) return -1
    this.hasSerial = true
    this.serial = packet.getUint32(base + end - 20)
    return end
  }

  #parseOptions(packet: DataView, start: number, end: number): boolean {
    let at = start
    while (at < end) {
      if (at + 4 > end) return false
      const code = packet.getUint16(at)
      const size = packet.getUint16(at + 2)
      at += 4 + size
      if (at > end) return false
      if (code === OPTION.NSID) this.wantsNsid = true
      else if (code === OPTION.KEEPALIVE) this.wantsKeepalive = true
      else if (code === OPTION.PADDING) this.wantsPadding = true
      else if (code === OPTION.PROXY) this.isFromProxy = true
      else if (code === OPTION.ECS) this.#recordSubnet(at - size, size)
      else if (code === OPTION.COOKIE && !this.#parseCookie(packet, at - size, size)) return false
    }
    return true
  }

  /**
   * Records the position of the first ECS option, which is parsed later only if the sender is
   * trusted.
   */
  #recordSubnet(start: number, size: number): void {
    if (this.ecsAt >= 0) return
    this.ecsAt = start
    this.ecsSize = size
  }

  /**
   * Stores the query's first COOKIE option (RFC 7873 §5.2). Returns false if its length is invalid.
   * Ignores the option if the EDNS version is unknown, so that the query gets BADVERS rather than
   * FORMERR.
   */
  #parseCookie(packet: DataView, start: number, size: number): boolean {
    if (this.cookieSize > 0 || this.version !== 0) return true
    if (!isCookieSize(size)) {
      // RFC 7873 §5.2.2. The OPT record itself was valid, so the response includes one.
      this.#hasBadOption = true
      return false
    }
    this.cookieSize = size
    const length = Math.min(size, FULL_COOKIE_BYTES)
    for (let i = 0; i < length; i++) this.cookie.setUint8(i, packet.getUint8(start + i))
    return true
  }
}

/**
 * Returns true for a valid COOKIE option length: a client cookie alone, or with a server cookie of
 * 8 to 32 octets.
 */
function isCookieSize(size: number): boolean {
  return size === 8 || (size >= 16 && size <= 40)
}

/**
 * Returns the end offset of a possibly compressed name, or −1 if it is malformed. Does not follow
 * pointers.
 */
function skipName(packet: DataView, base: number, start: number, length: number): number {
  let at = start
  while (at < length) {
    const size = packet.getUint8(base + at)
    if (size === 0) return at + 1
    if (size >= 0xc0) {
      const target = ((size & 0x3f) << 8) | (at + 1 < length ? packet.getUint8(base + at + 1) : 0)
      // Pointers must point strictly backwards and past the header.
      return at + 2 <= length && target >= HEADER_BYTES && target < start ? at + 2 : -1
    }
    if (size > 63) return -1
    at += 1 + size
    if (at - start > 255) return -1
  }
  return -1
}
