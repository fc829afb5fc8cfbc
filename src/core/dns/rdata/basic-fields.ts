import { formatIPv6, parseIPv4, parseIPv6 } from '../../../kernel/ip.ts'
import { u16, u32 } from '../../../kernel/bytes.ts'
import { formatName, latin1 } from '../name.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { shorten, zoneSyntaxError } from './token-reader.ts'
import { joinOctets, quoteCharString } from './wire.ts'

/** Returns a codec for an unsigned 8-bit RDATA field. `label` names the field in error messages. */

export function number8(label: string): FieldCodec {
  return {
    size: 1,
    parse: (fields) => [fields.integer(label, 0xff)],
    format: (reader) => String(reader.u8()),
  }
}

export function number16(label: string): FieldCodec {
  return {
    size: 2,
    parse: (fields) => u16(fields.integer(label, 0xffff)),
    format: (reader) => String(reader.u16()),
  }
}

export function number32(label: string): FieldCodec {
  return {
    size: 4,
    parse: (fields) => u32(fields.integer(label, 0xffff_ffff)),
    format: (reader) => String(reader.u32()),
  }
}

/** Returns a codec for a 32-bit time field, written in seconds or as a duration such as `1h30m`. */
export function durationField(label: string): FieldCodec {
  return {
    size: 4,
    parse: (fields) => u32(fields.seconds(label)),
    format: (reader) => String(reader.u32()),
  }
}

/** Returns a codec for a number that may also be written as one of the given mnemonics. */
export function mnemonic(
  label: string,
  size: 1 | 2,
  names: Readonly<Record<string, number>>,
): FieldCodec {
  const numbers = new Map(Object.entries(names))
  const max = size === 1 ? 0xff : 0xffff
  return {
    size,
    parse: (fields) => {
      const { text } = fields.take(label)
      const number = /^\d{1,5}$/.test(text) ? Number(text) : numbers.get(text.toUpperCase())
      if (number === undefined || number > max) {
        throw zoneSyntaxError(`unknown ${label} "${shorten(text)}"`)
      }
      return size === 1 ? [number] : u16(number)
    },
    format: (reader) => String(size === 1 ? reader.u8() : reader.u16()),
  }
}

/**
 * Returns a codec for a domain name that may be compressed and is compared case-insensitively (RFC
 * 3597 §4, RFC 4034 §6.2).
 */
export function domainName(label: string): FieldCodec {
  return { ...exactName(label), size: FIELD_SIZE.NAME }
}

/** Returns a codec for a domain name that is never compressed and is compared octet by octet. */
export function exactName(label: string): FieldCodec {
  return {
    size: FIELD_SIZE.REST,
    parse: (fields, origin) => fields.name(label, origin),
    format: (reader) => formatName(reader.name()),
  }
}

/** Returns a codec for a character-string (RFC 1035 §3.3). */
export function charString(label: string): FieldCodec {
  return {
    size: FIELD_SIZE.TEXT,
    parse: (fields) => fields.characterString(label),
    format: (reader) => quoteCharString(reader.take(reader.u8())),
  }
}

/** Codec for one or more character-strings. */
export const charStrings: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const strings = [fields.characterString('text')]
    while (fields.hasMore) strings.push(fields.characterString('text'))
    return joinOctets(strings)
  },
  format: (reader) => {
    const strings: string[] = []
    do strings.push(quoteCharString(reader.take(reader.u8())))
    while (reader.hasMore)
    return strings.join(' ')
  },
}

/** Makes a trailing RDATA field optional. */
export function optionalField(codec: FieldCodec): FieldCodec {
  return {
    size: FIELD_SIZE.REST,
    parse: (fields, origin) => (fields.hasMore ? codec.parse(fields, origin) : []),
    format: (reader) => (reader.hasMore ? codec.format(reader) : ''),
  }
}

/** Returns a codec for a string without a length octet, which extends to the end of the RDATA. */
export function trailingString(label: string): FieldCodec {
  return {
    size: FIELD_SIZE.REST,
    parse: (fields) => fields.octets(label),
    format: (reader) => quoteCharString(reader.rest()),
  }
}

/** Codec for a CAA tag, a character-string of letters and digits (RFC 8659 §4.1). */
export const caaTag: FieldCodec = {
  size: FIELD_SIZE.TEXT,
  parse: (fields) => {
    const octets = fields.characterString('tag')
    checkTag(Uint8Array.from(octets.slice(1)))
    return octets
  },
  format: (reader) => checkTag(reader.take(reader.u8())),
}

function checkTag(octets: Uint8Array): string {
  const tag = latin1(octets)
  if (!/^[a-zA-Z0-9]+$/.test(tag)) throw zoneSyntaxError('tag must be ASCII letters and digits')
  return tag
}

export const address4: FieldCodec = {
  size: 4,
  parse: (fields) => parseIPv4Field(fields.take('address').text),
  format: (reader) => reader.take(4).join('.'),
}

export const address6: FieldCodec = {
  size: 16,
  parse: (fields) => parseIPv6Field(fields.take('address').text),
  format: (reader) => formatIPv6(reader.take(16)),
}

export function parseIPv4Field(address: string): number[] {
  const value = parseIPv4(address)
  if (value === undefined) throw zoneSyntaxError(`"${shorten(address)}" is not an IPv4 address`)
  return u32(value)
}

export function parseIPv6Field(address: string): Uint8Array {
  const octets = parseIPv6(address)
  if (octets === undefined) throw zoneSyntaxError(`"${shorten(address)}" is not an IPv6 address`)
  return octets
}
