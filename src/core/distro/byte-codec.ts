import { CairnError } from '../../kernel/errors.ts'
import { intern } from '../../kernel/intern.ts'

const ENCODER = new TextEncoder()
const DECODER = new TextDecoder('utf-8', { fatal: true })
/** Up to this length, a loop copies ASCII text faster than a call into the runtime. */
const SHORT_LENGTH = 64
const NAMES_MAX = 16

/** Encodes numbers and strings into a growing buffer, for messages between members. */
export class ByteWriter {
  #buffer = new Uint8Array(256)
  #size = 0

  get size(): number {
    return this.#size
  }

  byte(value: number): void {
    this.#reserve(1)
    this.#buffer[this.#size++] = value
  }

  /** Writes an integer from 0 to 2^53 − 1 as a varint, low bits first. */
  uint(value: number): void {
    let rest = value
    while (rest >= 0x80) {
      this.byte((rest % 0x80) + 0x80)
      rest = Math.floor(rest / 0x80)
    }
    this.byte(rest)
  }

  /** Writes an integer below 2^56 as seven little-endian bytes. */
  uint56(value: number): void {
    this.#reserve(7)
    let rest = value
    for (let i = 0; i < 7; i++) {
      this.#buffer[this.#size++] = rest % 0x100
      rest = Math.floor(rest / 0x100)
    }
  }

  text(value: string): void {
    const start = this.#size
    const { length } = value
    // Assume ASCII, which needs no buffer of its own.
    this.uint(length)
    this.#reserve(length)
    if (this.#copyAscii(value)) this.#size += length
    else {
      this.#size = start
      this.bytes(ENCODER.encode(value))
    }
  }

  bytes(value: Uint8Array): void {
    this.uint(value.length)
    this.#reserve(value.length)
    this.#buffer.set(value, this.#size)
    this.#size += value.length
  }

  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#size)
  }

  /** Copies text behind the end. Returns false if it is not ASCII. */
  #copyAscii(value: string): boolean {
    const { length } = value
    const buffer = this.#buffer
    const at = this.#size
    if (length > SHORT_LENGTH) {
      return ENCODER.encodeInto(value, buffer.subarray(at, at + length)).read === length
    }
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i)
      if (code >= 0x80) return false
      buffer[at + i] = code
    }
    return true
  }

  #reserve(more: number): void {
    if (this.#size + more <= this.#buffer.length) return
    const larger = new Uint8Array(Math.max(2 * this.#buffer.length, this.#size + more))
    larger.set(this.#buffer)
    this.#buffer = larger
  }
}

/** Decodes the output of `ByteWriter`. Throws `invalid_argument` on malformed input. */
export class ByteReader {
  readonly #buffer: Uint8Array
  readonly #names: string[] = []
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#buffer = bytes
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#buffer.length
  }

  byte(): number {
    const value = this.#buffer[this.#at++]
    if (value === undefined) throw malformed()
    return value
  }

  uint(): number {
    let value = 0
    for (let scale = 1; scale <= 2 ** 49; scale *= 0x80) {
      const byte = this.byte()
      value += (byte % 0x80) * scale
      if (byte < 0x80) {
        if (Number.isSafeInteger(value)) return value
        break
      }
    }
    throw malformed()
  }

  uint56(): number {
    let value = 0
    for (let i = 0, scale = 1; i < 7; i++, scale *= 0x100) value += this.byte() * scale
    return value
  }

  text(): string {
    try {
      return DECODER.decode(this.bytes())
    } catch {
      throw malformed()
    }
  }

  /** Reads a short text that recurs, such as a member's name, and returns a shared string. */
  name(): string {
    const start = this.#at
    const length = this.uint()
    const known = this.#names.find((name) => name.length === length && this.#isNext(name))
    if (known !== undefined) {
      this.#at += length
      return known
    }
    this.#at = start
    const name = intern(this.text())
    if (this.#names.length < NAMES_MAX) this.#names.push(name)
    return name
  }

  bytes(): Uint8Array {
    const end = this.uint() + this.#at
    if (end > this.#buffer.length) throw malformed()
    const value = this.#buffer.subarray(this.#at, end)
    this.#at = end
    return value
  }

  /** Reads a length-prefixed list. */
  list<Item>(read: () => Item): readonly Item[] {
    const size = this.uint()
    // Each item takes at least one byte, so a forged length cannot cause a large allocation.
    if (size > this.#buffer.length - this.#at) throw malformed()
    const list: Item[] = []
    while (list.length < size) list.push(read())
    return list
  }

  #isNext(ascii: string): boolean {
    for (let i = 0; i < ascii.length; i++) {
      if (this.#buffer[this.#at + i] !== ascii.charCodeAt(i)) return false
    }
    return true
  }
}

function malformed(): CairnError {
  return new CairnError('invalid_argument', 'cannot decode a message from another member')
}
