import { u16, u32 } from '../../../kernel/bytes.ts'
import { decodeBase32Hex, encodeBase32Hex } from './base32hex.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { shorten, zoneSyntaxError, type TokenReader } from './token-reader.ts'
import { readNonEmptyRest, takeHex, upperHex } from './binary-fields.ts'
import { mnemonic } from './basic-fields.ts'
import { typeName, typeNumber } from './type-names.ts'
import { joinOctets } from './wire.ts'

/** Codecs for the RDATA fields of DNSSEC records. */

/** Matches `YYYYMMDDHHmmSS` within the years that 32 bits can represent. Allows a leap second. */
const TIME = /^(19[7-9]\d|20\d\d|210[0-6])(\d\d)(\d\d)(\d\d)(\d\d)(?:[0-5]\d|60)$/

/**
 * Codec for an algorithm number or mnemonic from the IANA registry "DNS Security Algorithm Numbers"
 * (RFC 4034 §2.2, appendix A.1).
 */
export const algorithm: FieldCodec = mnemonic('algorithm', 1, {
  RSAMD5: 1,
  DH: 2,
  DSA: 3,
  RSASHA1: 5,
  'DSA-NSEC3-SHA1': 6,
  NSEC3DSA: 6,
  'RSASHA1-NSEC3-SHA1': 7,
  NSEC3RSASHA1: 7,
  RSASHA256: 8,
  RSASHA512: 10,
  'ECC-GOST': 12,
  ECCGOST: 12,
  ECDSAP256SHA256: 13,
  ECDSAP384SHA384: 14,
  ED25519: 15,
  ED448: 16,
  INDIRECT: 252,
  PRIVATEDNS: 253,
  PRIVATEOID: 254,
})

/** Returns a codec for a signature time, written as `YYYYMMDDHHmmSS`. */
export function timestamp(label: string): FieldCodec {
  return {
    size: 4,
    parse: (fields) => u32(takeTimestamp(fields, label)),
    format: (reader) => formatTimestamp(reader.u32()),
  }
}

/** Returns a codec for a record type, written as its mnemonic. */
export function recordType(label: string): FieldCodec {
  return {
    size: 2,
    parse: (fields) => u16(takeType(fields, label)),
    format: (reader) => typeName(reader.u16()),
  }
}

/**
 * Returns a codec for two RDATA fields: a digest type and the digest. `lengths` maps each known
 * digest type to its required length in octets (IANA "DS RR Type Digests").
 */
export function digest(lengths: Readonly<Record<number, number>>): FieldCodec {
  const check = (digestType: number, octets: Uint8Array): Uint8Array => {
    const expected = lengths[digestType] ?? octets.length
    if (expected === octets.length) return octets
    throw zoneSyntaxError(
      `a digest of type ${digestType} must be ${expected} bytes, got ${octets.length}`,
    )
  }
  return {
    size: FIELD_SIZE.REST,
    parse: (fields) => {
      const digestType = fields.integer('digest type', 0xff)
      return joinOctets([[digestType], check(digestType, takeHex(fields, 'digest'))])
    },
    format: (reader) => {
      const digestType = reader.u8()
      return `${digestType} ${upperHex(check(digestType, readNonEmptyRest(reader, 'digest')))}`
    },
  }
}

/** Codec for an NSEC3 salt: one token of hex digits, or `-` if empty (RFC 5155 §3.3). */
export const salt: FieldCodec = {
  size: FIELD_SIZE.TEXT,
  parse: (fields) => {
    const { text } = fields.take('salt')
    if (text === '-') return [0]
    if (!/^(?:[0-9a-fA-F]{2}){1,255}$/.test(text)) {
      throw zoneSyntaxError(`salt must be "-" or pairs of hex digits, got "${shorten(text)}"`)
    }
    return [text.length / 2, ...Uint8Array.fromHex(text)]
  },
  format: (reader) => upperHex(reader.take(reader.u8())) || '-',
}

/** Codec for the next hashed owner name of an NSEC3 record (RFC 5155 §3.3). */
export const nextHash: FieldCodec = {
  size: FIELD_SIZE.TEXT,
  parse: (fields) => {
    const { text } = fields.take('next hash')
    const next = decodeBase32Hex(text)
    if (next === undefined || next.length === 0 || next.length > 255) {
      throw zoneSyntaxError(`next hash must be base32hex, got "${shorten(text)}"`)
    }
    return [next.length, ...next]
  },
  format: (reader) => {
    const next = reader.take(reader.u8())
    if (next.length === 0) throw zoneSyntaxError('the next hash is empty')
    return encodeBase32Hex(next).toUpperCase()
  },
}

/** Maximum size of a type bitmap window, which covers 256 types. */
const WINDOW_BYTES = 32

/**
 * Codec for the bitmap of types that exist at a name (RFC 4034 §4.1.2). Consumes all remaining
 * tokens.
 */
export const typeBitmap: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const numbers: number[] = []
    while (fields.hasMore) numbers.push(takeType(fields, 'type'))
    const windows = Map.groupBy(numbers, (number) => number >> 8)
    const sorted = [...windows].toSorted(([a], [b]) => a - b)
    return joinOctets(
      sorted.flatMap(([window, members]) => {
        const octets = encodeBitmap(members.map((number) => number & 0xff))
        return [[window, octets.length], octets]
      }),
    )
  },
  format: (reader) => {
    const names: string[] = []
    for (let previous = -1; reader.hasMore;) {
      const window = reader.u8()
      const octets = reader.take(reader.u8())
      if (window <= previous) throw zoneSyntaxError('type bitmap windows are out of order')
      if (octets.length > WINDOW_BYTES || (octets.at(-1) ?? 0) === 0) {
        throw zoneSyntaxError('a type bitmap window must be 1 to 32 bytes and must not end in zero')
      }
      previous = window
      names.push(...decodeBitmap(octets).map((bit) => typeName(window * 256 + bit)))
    }
    return names.join(' ')
  },
}

/**
 * Codec for the older NXT type bitmap, which has no windows and covers types up to 127 (RFC 2535
 * §5.2).
 */
export const nxtTypeBitmap: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const bits: number[] = []
    while (fields.hasMore) bits.push(takeType(fields, 'type', 127))
    return encodeBitmap(bits)
  },
  format: (reader) => {
    const octets = reader.rest()
    if (octets.length > 16 || octets.at(-1) === 0) {
      throw zoneSyntaxError('the type bitmap must be at most 16 bytes and must not end in zero')
    }
    return decodeBitmap(octets).map(typeName).join(' ')
  },
}

function takeType(fields: TokenReader, label: string, max = 0xffff): number {
  const { text } = fields.take(label)
  const number = typeNumber(text)
  if (number !== undefined && number <= max) return number
  throw zoneSyntaxError(`unknown record type "${shorten(text)}"`)
}

/**
 * Builds a bitmap with the given bits set. Bit 0 is the most significant bit of the first octet.
 */
export function encodeBitmap(bits: readonly number[]): Uint8Array {
  const octets = new Uint8Array(bits.reduce((length, bit) => Math.max(length, (bit >> 3) + 1), 0))
  for (const bit of bits) octets[bit >> 3] = (octets[bit >> 3] ?? 0) | (0x80 >> (bit & 7))
  return octets
}

export function decodeBitmap(octets: Uint8Array): readonly number[] {
  return Array.from({ length: octets.length * 8 }, (_, bit) => bit).filter(
    (bit) => (octets[bit >> 3] ?? 0) & (0x80 >> (bit & 7)),
  )
}

/**
 * Parses a signature time, given as `YYYYMMDDHHmmSS` in UTC or as Unix seconds. Returns seconds
 * modulo 2^32 (RFC 4034 §3.2).
 */
function takeTimestamp(fields: TokenReader, label: string): number {
  const { text } = fields.take(label)
  if (/^\d{1,10}$/.test(text) && Number(text) <= 0xffff_ffff) return Number(text)
  const minute = TIME.test(text) ? text.replace(TIME, '$1-$2-$3T$4:$5Z') : ''
  try {
    const { epochMilliseconds } = Temporal.Instant.from(minute)
    return (epochMilliseconds / 1_000 + Number(text.slice(-2))) % 2 ** 32
  } catch {
    throw zoneSyntaxError(`${label} must be YYYYMMDDHHmmSS, got "${shorten(text)}"`)
  }
}

function formatTimestamp(seconds: number): string {
  return Temporal.Instant.fromEpochMilliseconds(seconds * 1_000)
    .toString()
    .replaceAll(/\D/g, '')
}
