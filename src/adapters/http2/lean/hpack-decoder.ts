import {
  AUTHORITY,
  FORBIDDEN,
  createHpackField,
  classifyHeader,
  LENGTH,
  METHOD,
  OTHER,
  PATH,
  SCHEME,
  TE,
  ignoredField,
  STATIC_TABLE,
  type HpackField,
} from './header-fields.ts'
import { decodeHuffman } from './huffman.ts'
import {
  COMPRESSION_ERROR,
  ENHANCE_YOUR_CALM,
  Http2ConnectionError,
  HEADERS_MAX,
  EMPTY_BUFFER,
} from './protocol-constants.ts'

/** The default SETTINGS_HEADER_TABLE_SIZE, which the server never raises. */
const TABLE_BYTES_MAX = 4_096

/**
 * Scratch buffer for decoded header strings. Twice the block limit is enough, because a Huffman
 * code has at least 5 bits.
 */
const SCRATCH = Buffer.allocUnsafeSlow(2 * HEADERS_MAX)

/** Bit mask of the pseudo-headers that every request must have. */
const REQUIRED = (1 << METHOD) | (1 << SCHEME) | (1 << PATH)

/**
 * Maximum length of a `:path` value that is cached in `lastPath`. The cache avoids decoding the
 * same path repeatedly, since half of the clients send it as an HPACK literal with every call.
 */
const CACHED_PATH_MAX = 100
let lastPath = { bytes: Uint8Array.of(0), path: '' }

/**
 * Decodes the HPACK header blocks of one connection (RFC 7541). The public fields describe the last
 * block.
 */
export class HpackDecoder {
  path = ''
  /** False if the last header block was malformed (RFC 9113 §8.2 and §8.3). */
  isValid = true
  /** The value of `content-length`, or -1 if the header is absent. */
  contentLength = -1
  readonly #table = new HpackTable()
  #bytes: Uint8Array = EMPTY_BUFFER
  #at = 0
  /** Bit mask of the field kinds seen in the current block. */
  #seen = 0

  /**
   * Decodes a header block. Every block must be decoded, even for a rejected call, because all
   * streams share the dynamic table.
   */
  read(bytes: Uint8Array, isTrailers: boolean): void {
    this.#bytes = bytes
    this.#at = 0
    this.#seen = 0
    this.path = ''
    this.isValid = true
    this.contentLength = -1
    let resizes = 0
    let size = 0
    while (this.#at < bytes.length) {
      const byte = bytes[this.#at] ?? 0
      if (byte >= 128) size += this.#addField(this.#table.at(this.#readInteger(7)))
      else if (byte >= 64) size += this.#addField(this.#table.add(this.#readLiteral(6)))
      else if (byte < 32) size += this.#addField(this.#readLiteral(4))
      else if (size === 0 && resizes++ < 2) this.#table.resize(this.#readInteger(5))
      else throw new Http2ConnectionError(COMPRESSION_ERROR, 'unexpected table size update')
      if (size > HEADERS_MAX) throw new Http2ConnectionError(ENHANCE_YOUR_CALM, 'too many headers')
    }
    // Do not retain the caller's buffer.
    this.#bytes = EMPTY_BUFFER
    const pseudo = this.#seen & (REQUIRED | (1 << AUTHORITY))
    if (isTrailers ? pseudo !== 0 : (pseudo & REQUIRED) !== REQUIRED || this.path === '') {
      this.isValid = false
    }
  }

  /** Validates and records a decoded field, and returns its size. */
  #addField({ kind, value, size }: HpackField): number {
    const bit = 1 << kind
    if (kind >= METHOD && kind <= AUTHORITY) {
      // Each pseudo-header may occur once, before all regular headers.
      if ((this.#seen & (bit | (1 << OTHER))) !== 0) this.isValid = false
      this.#seen |= bit
      if (kind === PATH) this.path = value
      return size
    }
    this.#seen |= 1 << OTHER
    if (kind === LENGTH) {
      this.contentLength = Number(value)
      if (!(this.contentLength >= 0)) this.isValid = false
    } else if (kind === FORBIDDEN || (kind === TE && value !== 'trailers')) this.isValid = false
    return size
  }

  #readLiteral(prefix: number): HpackField {
    const index = this.#readInteger(prefix)
    let kind: number
    let nameLength: number
    if (index > 0) ({ kind, nameLength } = this.#table.at(index))
    else {
      nameLength = this.#readString()
      kind = classifyHeader(SCRATCH.toString('latin1', 0, nameLength))
    }
    if (kind === PATH) {
      const path = this.#readPath()
      return createHpackField(kind, nameLength, path, path.length)
    }
    const length = this.#readString()
    if (kind !== TE && kind !== LENGTH) return ignoredField(kind, nameLength, length)
    return createHpackField(kind, nameLength, SCRATCH.toString('latin1', 0, length), length)
  }

  #readPath(): string {
    const from = this.#at
    const { bytes, path: last } = lastPath
    if (matchesAt(bytes, this.#bytes, from)) {
      this.#at += bytes.length
      return last
    }
    const path = SCRATCH.toString('latin1', 0, this.#readString())
    if (path.length <= CACHED_PATH_MAX) {
      lastPath = { bytes: Uint8Array.from(this.#bytes.subarray(from, this.#at)), path }
    }
    return path
  }

  /** Reads a prefixed integer (RFC 7541 §5.1). */
  #readInteger(prefix: number): number {
    const mask = (1 << prefix) - 1
    let value = this.#next() & mask
    if (value < mask) return value
    for (let shift = 0; shift < 22; shift += 7) {
      const byte = this.#next()
      value += (byte & 127) << shift
      if (byte < 128) return value
    }
    throw new Http2ConnectionError(COMPRESSION_ERROR, 'HPACK integer too large')
  }

  #next(): number {
    const byte = this.#bytes[this.#at++]
    if (byte === undefined) throw truncatedBlock()
    return byte
  }

  /** Reads a string into `SCRATCH` and returns its length. */
  #readString(): number {
    const isHuffman = (this.#bytes[this.#at] ?? 0) >= 128
    const length = this.#readInteger(7)
    const from = this.#at
    this.#at += length
    if (this.#at > this.#bytes.length) throw truncatedBlock()
    if (!isHuffman) {
      SCRATCH.set(this.#bytes.subarray(from, this.#at))
      return length
    }
    const decoded = decodeHuffman(this.#bytes, from, this.#at, SCRATCH)
    if (decoded < 0) throw new Http2ConnectionError(COMPRESSION_ERROR, 'invalid Huffman code')
    return decoded
  }
}

function matchesAt(expected: Uint8Array, bytes: Uint8Array, from: number): boolean {
  for (let n = 0; n < expected.length; n++) if (expected[n] !== bytes[from + n]) return false
  return true
}

function truncatedBlock(): Http2ConnectionError {
  return new Http2ConnectionError(COMPRESSION_ERROR, 'truncated header block')
}

/**
 * The HPACK static and dynamic tables, which let a client refer to header fields by index (RFC 7541
 * §2.3).
 */
class HpackTable {
  /** Entries of the dynamic table, newest last. */
  readonly #fields: HpackField[] = []
  #bytes = 0
  #bytesMax = TABLE_BYTES_MAX

  at(index: number): HpackField {
    const { length } = STATIC_TABLE
    const field = index <= length ? STATIC_TABLE[index - 1] : this.#fields.at(length - index)
    if (field === undefined)
      throw new Http2ConnectionError(COMPRESSION_ERROR, 'invalid header index')
    return field
  }

  add(field: HpackField): HpackField {
    this.#fields.push(field)
    this.#bytes += field.size
    this.#evict()
    return field
  }

  resize(bytes: number): void {
    if (bytes > TABLE_BYTES_MAX)
      throw new Http2ConnectionError(COMPRESSION_ERROR, 'dynamic table too large')
    this.#bytesMax = bytes
    this.#evict()
  }

  #evict(): void {
    while (this.#bytes > this.#bytesMax) this.#bytes -= this.#fields.shift()?.size ?? 0
  }
}
