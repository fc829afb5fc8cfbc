import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { shorten, zoneSyntaxError, type TokenReader } from './token-reader.ts'
import type { RdataReader } from './wire.ts'

/** Codecs for binary RDATA fields that are written as hex or base64. */

/** Returns a codec for at least one octet, written as hex digits across all remaining tokens. */
export function hex(label: string): FieldCodec {
  return {
    size: FIELD_SIZE.REST,
    parse: (fields) => takeHex(fields, label),
    format: (reader) => upperHex(readNonEmptyRest(reader, label)),
  }
}

/** Returns a codec for at least one octet, written as padded base64 across all remaining tokens. */
export function base64(label: string): FieldCodec {
  return {
    size: FIELD_SIZE.REST,
    parse: (fields) => decodeBase64(takeRest(fields, label), label),
    format: (reader) => readNonEmptyRest(reader, label).toBase64(),
  }
}

/** Returns a codec for optional base64 data. Empty data is written as `-`. */
export function base64OrDash(label: string): FieldCodec {
  return {
    size: FIELD_SIZE.REST,
    parse: (fields) => (fields.takeIf('-') ? [] : decodeBase64(takeRest(fields, label), label)),
    format: (reader) => reader.rest().toBase64() || '-',
  }
}

/**
 * Returns a codec for a fixed number of hex groups, such as `01-23-45` or `14:4fff:ff20:ee64`.
 * Two-octet groups may omit leading zeros.
 */
export function hexGroups(
  label: string,
  count: number,
  size: 1 | 2,
  separator: string,
): FieldCodec {
  const digits = size === 1 ? '[0-9a-f]{2}' : '[0-9a-f]{1,4}'
  const pattern = new RegExp(`^${digits}(?:${separator}${digits}){${count - 1}}$`, 'i')
  return {
    size: count * size,
    parse: (fields) => {
      const { text } = fields.take(label)
      if (!pattern.test(text)) {
        throw zoneSyntaxError(
          `${label} must be ${count} groups of hex digits, got "${shorten(text)}"`,
        )
      }
      const padded = text.split(separator).map((group) => group.padStart(2 * size, '0'))
      return Uint8Array.fromHex(padded.join(''))
    },
    format: (reader) =>
      Array.from({ length: count }, () =>
        size === 1 ? reader.take(1).toHex() : reader.u16().toString(16),
      ).join(separator),
  }
}

export function takeHex(fields: TokenReader, label: string): Uint8Array {
  return decodeHex(takeRest(fields, label), label)
}

export function decodeHex(digits: string, label: string): Uint8Array {
  if (!/^(?:[0-9a-fA-F]{2})+$/.test(digits)) {
    throw zoneSyntaxError(`${label} must be pairs of hex digits, got "${shorten(digits)}"`)
  }
  return Uint8Array.fromHex(digits)
}

export function decodeBase64(text: string, label: string): Uint8Array {
  const isValid = text.length > 0 && text.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(text)
  if (!isValid) throw zoneSyntaxError(`${label} must be base64, got "${shorten(text)}"`)
  return Uint8Array.fromBase64(text)
}

export function upperHex(octets: Uint8Array): string {
  return octets.toHex().toUpperCase()
}

export function readNonEmptyRest(reader: RdataReader, label: string): Uint8Array {
  if (!reader.hasMore) throw zoneSyntaxError(`the ${label} is missing`)
  return reader.rest()
}

/** Consumes all remaining tokens and returns them concatenated. */
export function takeRest(fields: TokenReader, label: string): string {
  let text = fields.take(label).text
  while (fields.hasMore) text += fields.take(label).text
  return text
}
