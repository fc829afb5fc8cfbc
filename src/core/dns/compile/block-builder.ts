import type { Arena, BlockGrowth } from '../table/arena.ts'
import type { TableMemory } from '../table/memory.ts'
import { BLOCK } from '../table/layout.ts'
import { highWordOf, lowWordOf, type NameId } from '../table/name-id.ts'

const UTF8 = new TextEncoder()
/** Maximum length of a character-string, whose length prefix is one octet. */
const TEXT_MAX = 255
/** Length up to which a byte-by-byte loop is faster than a call to `set` or `fill`. */
const LOOP_BYTES_MAX = 32
const DOT = 0x2e
const HYPHEN = 0x2d

/**
 * Builds a block (the binary data of one name or service) in a private, reusable buffer, then
 * copies it into the shared-memory zone table in one step.
 */
export class BlockBuilder {
  #bytes = new Uint8Array(4096)
  #view = new DataView(this.#bytes.buffer)
  #length = 0

  get length(): number {
    return this.#length
  }

  reset(headerBytes: number): void {
    this.#length = 0
    this.skip(headerBytes)
  }

  /** Appends `bytes` zero bytes and returns their offset. */
  skip(bytes: number): number {
    const at = this.#reserve(bytes)
    if (bytes > LOOP_BYTES_MAX) this.#bytes.fill(0, at, at + bytes)
    else for (let i = 0; i < bytes; i++) this.#bytes[at + i] = 0
    return at
  }

  /**
   * Writes a 32-bit integer at offset `at`. Uses little-endian order, like all zone table fields
   * that are not DNS wire data.
   */
  setInt32(at: number, value: number): void {
    this.#view.setInt32(at, value, true)
  }

  /** Sets the bits of `flag` in the 32-bit integer at offset `at`. */
  addFlag(at: number, flag: number): void {
    this.setInt32(at, this.#view.getInt32(at, true) | flag)
  }

  /** Makes DNS threads record the lookups of this block. */
  setNameId(id: NameId): void {
    this.setInt32(BLOCK.NAME_ID, lowWordOf(id))
    this.setInt32(BLOCK.NAME_ID + 4, highWordOf(id))
  }

  setFloat64(at: number, value: number): void {
    this.#view.setFloat64(at, value, true)
  }

  setBytes(at: number, bytes: Uint8Array): void {
    this.#bytes.set(bytes, at)
  }

  setU8(at: number, value: number): void {
    this.#view.setUint8(at, value)
  }

  /** Writes a 16-bit integer in network byte order, for DNS record fields. */
  setU16(at: number, value: number): void {
    this.#view.setUint16(at, value)
  }

  setU32(at: number, value: number): void {
    this.#view.setUint32(at, value)
  }

  pushU16(value: number): void {
    const at = this.#reserve(2)
    this.#view.setUint16(at, value)
  }

  pushU32(value: number): void {
    const at = this.#reserve(4)
    this.#view.setUint32(at, value)
  }

  pushBytes(bytes: Uint8Array): number {
    const at = this.#reserve(bytes.length)
    if (bytes.length > LOOP_BYTES_MAX) this.#bytes.set(bytes, at)
    else for (let i = 0; i < bytes.length; i++) this.#bytes[at + i] = bytes[i] ?? 0
    return at
  }

  /**
   * Appends a label or character-string: a length octet and the UTF-8 text, truncated to 255
   * octets. Returns its offset.
   */
  pushText(text: string): number {
    const at = this.beginText()
    this.addText(text)
    this.endText(at)
    return at
  }

  /**
   * Starts a length-prefixed string that is built with `addText` and closed with `endText`. Cheaper
   * than concatenating the parts first.
   */
  beginText(): number {
    return this.#reserve(1)
  }

  addText(part: string): void {
    const at = this.#reserve(part.length)
    const bytes = this.#bytes
    for (let i = 0; i < part.length; i++) {
      const char = part.charCodeAt(i)
      if (char > 0x7f) {
        this.#length = at
        this.pushBytes(UTF8.encode(part))
        return
      }
      bytes[at + i] = char
    }
  }

  /** Appends an IPv4 address as a label, such as `10-0-0-6`. */
  pushIPv4Label(host: string): void {
    const at = this.#reserve(1 + host.length)
    const bytes = this.#bytes
    bytes[at] = host.length
    for (let i = 0; i < host.length; i++) {
      const char = host.charCodeAt(i)
      bytes[at + 1 + i] = char === DOT ? HYPHEN : char
    }
  }

  endText(at: number): void {
    const length = Math.min(this.#length - at - 1, TEXT_MAX)
    this.#length = at + 1 + length
    this.#bytes[at] = length
  }

  align(): void {
    this.skip(-this.#length & 7)
  }

  /** The bytes built so far. Valid until the next `reset`. */
  get finished(): Uint8Array {
    return this.#bytes.subarray(0, this.#length)
  }

  /**
   * Copies the block into the table and returns its offset. Throws `too_large` if the table is
   * full.
   */
  copyTo(memory: TableMemory, arena: Arena, growth: BlockGrowth = 'more'): number {
    const offset = arena.allocate(this.#length, growth)
    memory.bytes.set(this.#bytes.subarray(0, this.#length), offset)
    return offset
  }

  /**
   * Reserves `bytes` bytes and returns their offset. May replace the buffer, so read `#bytes` and
   * `#view` only after calling this.
   */
  #reserve(bytes: number): number {
    const at = this.#length
    if (at + bytes > this.#bytes.length) this.#grow(at + bytes)
    this.#length = at + bytes
    return at
  }

  #grow(bytes: number): void {
    const larger = new Uint8Array(Math.max(bytes, this.#bytes.length * 2))
    larger.set(this.#bytes.subarray(0, this.#length))
    this.#bytes = larger
    this.#view = new DataView(larger.buffer)
  }
}
