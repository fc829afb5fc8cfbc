import { concat } from '../../../kernel/bytes.ts'
import { latin1, LABEL_MAX, DOMAIN_NAME_MAX } from '../name.ts'
import { zoneSyntaxError } from './token-reader.ts'

/** Maximum RDATA length, since RDLENGTH has 16 bits. */
const RDATA_MAX = 65_535

export function joinOctets(parts: readonly ArrayLike<number>[]): Uint8Array {
  const rdata = concat(parts)
  if (rdata.length <= RDATA_MAX) return rdata
  throw zoneSyntaxError(`the record data is longer than ${RDATA_MAX} bytes`)
}

/** Formats octets as a quoted, escaped zone file string (RFC 1035 §5.1). */
export function quoteCharString(octets: Uint8Array): string {
  return `"${latin1(octets).replace(/[^ !#-[\]-~]/g, escapeCharacter)}"`
}

function escapeCharacter(character: string): string {
  if (character === '"' || character === '\\') return `\\${character}`
  return `\\${String(character.charCodeAt(0)).padStart(3, '0')}`
}

/** Cursor over one record's RDATA. Throws if the data is too short or too long. */
export class RdataReader {
  readonly #rdata: Uint8Array
  #at = 0

  constructor(rdata: Uint8Array) {
    this.#rdata = rdata
  }

  get hasMore(): boolean {
    return this.#at < this.#rdata.length
  }

  take(length: number): Uint8Array {
    const end = this.#at + length
    if (end > this.#rdata.length) throw zoneSyntaxError('the record data is too short')
    const octets = this.#rdata.subarray(this.#at, end)
    this.#at = end
    return octets
  }

  rest(): Uint8Array {
    return this.take(this.#rdata.length - this.#at)
  }

  u8(): number {
    return this.take(1)[0] ?? 0
  }

  u16(): number {
    return this.u8() * 0x100 + this.u8()
  }

  u32(): number {
    return this.u16() * 0x1_0000 + this.u16()
  }

  /** Reads an uncompressed domain name. */
  name(): Uint8Array {
    const start = this.#at
    let length = this.u8()
    while (length > 0) {
      if (length > LABEL_MAX)
        throw zoneSyntaxError(`a label is too long (${length} bytes) or compressed`)
      this.take(length)
      length = this.u8()
    }
    if (this.#at - start > DOMAIN_NAME_MAX)
      throw zoneSyntaxError(`a name is longer than ${DOMAIN_NAME_MAX} bytes`)
    return this.#rdata.subarray(start, this.#at)
  }

  expectEnd(): void {
    if (this.hasMore) throw zoneSyntaxError('the record data is too long')
  }
}

/** Returns the type that an RRSIG covers, the first field of its RDATA. */
export function coveredType(signature: Uint8Array): number {
  return new RdataReader(signature).u16()
}

/** Returns an SOA's MINIMUM field, the TTL of negative answers in seconds (RFC 2308 §4). */
export function soaMinimum(soa: Uint8Array): number {
  return new RdataReader(soa.subarray(-4)).u32()
}
