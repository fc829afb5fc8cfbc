import { formatIPv6 } from '../../../kernel/ip.ts'
import { u16 } from '../../../kernel/bytes.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { shorten, zoneSyntaxError } from './token-reader.ts'
import { parseIPv4Field, parseIPv6Field } from './basic-fields.ts'
import { joinOctets } from './wire.ts'

/** Address families allowed in APL records, keyed by IANA address family number. */
const FAMILIES: Readonly<Record<number, { bytes: number; parse(text: string): number[] }>> = {
  1: { bytes: 4, parse: parseIPv4Field },
  2: { bytes: 16, parse: (text) => [...parseIPv6Field(text)] },
}
const NEGATED = 0x80

/**
 * RDATA of an APL record (RFC 3123): any number of prefixes such as `1:192.168.32.0/21`, optionally
 * negated with `!`.
 */
export const aplPrefixes: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const items: ArrayLike<number>[] = []
    while (fields.hasMore) items.push(parsePrefix(fields.take('prefix').text))
    return joinOctets(items)
  },
  format: (reader) => {
    const items: string[] = []
    while (reader.hasMore) {
      const family = reader.u16()
      const bits = reader.u8()
      const length = reader.u8()
      const octets = reader.take(length & ~NEGATED)
      const bytes = FAMILIES[family]?.bytes ?? -1
      if (octets.length > bytes || bits > 8 * bytes || octets.at(-1) === 0) {
        throw zoneSyntaxError('the record data has an invalid prefix')
      }
      const address = new Uint8Array(bytes)
      address.set(octets)
      const text = bytes === 4 ? address.join('.') : formatIPv6(address)
      items.push(`${length & NEGATED ? '!' : ''}${family}:${text}/${bits}`)
    }
    return items.join(' ')
  },
}

function parsePrefix(text: string): ArrayLike<number> {
  const [, negation = '', number = '', address = '', bits = ''] =
    /^(!?)([12]):([^/]+)\/(\d{1,3})$/.exec(text) ?? []
  const family = FAMILIES[Number(number)]
  if (family === undefined || Number(bits) > 8 * family.bytes) {
    throw zoneSyntaxError(
      `expected a prefix such as 1:192.0.2.0/24 or !2:2001:db8::/32, got "${shorten(text)}"`,
    )
  }
  const octets = family.parse(address)
  // Trailing zero octets are omitted (RFC 3123 §4).
  const length = octets.findLastIndex((octet) => octet !== 0) + 1
  const head = [...u16(Number(number)), Number(bits), length | (negation === '' ? 0 : NEGATED)]
  return [...head, ...octets.slice(0, length)]
}
