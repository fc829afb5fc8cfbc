/** Converts the values of stored records, which are kept in zone file syntax. */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { parseSeconds } from '../../../kernel/seconds.ts'
import { isPlainName, parseName, latin1, ROOT } from '../name.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { canonicalRdata } from '../rdata/rdata-names.ts'
import { formatRdata, parseRdata } from '../rdata/rdata.ts'
import { shorten, TokenReader } from '../rdata/token-reader.ts'
import { storedTypeNumber, isMetaType, typeName, typeNumber } from '../rdata/type-names.ts'
import { ZoneDiagnostics } from '../zone-file/diagnostics.ts'
import { tokenize } from '../zone-file/tokenize.ts'

export const DEFAULT_RECORD_TTL = 60
/** The maximum number of values of one type at one name. */
export const SET_VALUES_MAX = 1_000
export const TTL_MAX = 0x7fff_ffff
const TXT_STRING_MAX = 255

const DNSSEC_TYPES: ReadonlySet<string> = new Set(
  'DS CDS DNSKEY CDNSKEY RRSIG NSEC NSEC3 NSEC3PARAM'.split(' '),
)
/** Matches a last label of digits, or three leading numbers and no domain, as in `10.0.0.5x`. */
const ADDRESS_LIKE = /(?:^|\.)\d+\.?$|^\d+\.\d+\.\d+\.[^.]*$|:/
const HOST_NAME = /^[\w.-]+$/

export function isAddressType(type: number): boolean {
  return type === TYPE.A || type === TYPE.AAAA
}

export function parseRecordType(text: string): number {
  const type = typeNumber(text)
  if (type === undefined) throw invalid(`unknown record type "${shorten(text)}"`)
  return type
}

/** Like `parseRecordType`, but also knows the types that only stored records have. */
export function parseStoredType(text: string): number {
  return storedTypeNumber(text) ?? parseRecordType(text)
}

/** Throws unless a record of this type can be stored at a name. */
export function checkStorableType(type: number): void {
  const name = typeName(type)
  if (isMetaType(type) || type === TYPE.ANY) throw invalid(`type ${name} is valid only in queries`)
  if (type === TYPE.SOA) throw invalid('an SOA belongs to a zone: see cairn help zone')
  if (DNSSEC_TYPES.has(name)) {
    throw invalid(`${name} records cannot be stored: omit them, or keep a signed zone in a file`)
  }
}

export function parseTtl(text: string): number {
  const ttl = parseSeconds(text)
  if (ttl !== undefined && ttl <= TTL_MAX) return ttl
  throw invalid(`the TTL must be seconds or a duration such as 5m, got "${shorten(text)}"`)
}

/** Returns A or AAAA for an address, and CNAME for a host name. */
export function inferType(value: string): number {
  const octets = parseIpBytes(value)
  if (octets !== undefined) return octets.length === 4 ? TYPE.A : TYPE.AAAA
  if (storedTypeNumber(value) !== undefined && value === value.toUpperCase()) {
    throw invalid(`a value must follow the type ${value}`)
  }
  if (HOST_NAME.test(value) || ADDRESS_LIKE.test(value)) return TYPE.CNAME
  throw invalid(`"${shorten(value)}" is neither an address nor a host name: name its type`)
}

/** Validates a value that a user has typed, and returns its stored form. Names are absolute. */
export function parseValue(type: number, text: string): string {
  if (type === TYPE.CNAME && ADDRESS_LIKE.test(text)) {
    const shown = shorten(text)
    if (parseIpBytes(text)) throw invalid(`"${shown}" is an address, not a host name`)
    throw invalid(`"${shown}" is not a valid address`, { reason: 'bad_address', values: [shown] })
  }
  if (type === PSEUDO_TYPE.UNREADABLE) throw invalid('UNREADABLE sets can only be deleted whole')
  if (type === PSEUDO_TYPE.ALIAS) return formatRdata(type, toRdata(type, text)).toLowerCase()
  const isPlainText = type === TYPE.TXT && !/^(?:"|\\# )/.test(text)
  return formatRdata(type, isPlainText ? encodeText(text) : toRdata(type, text))
}

/** Converts a value in zone file syntax to wire format. */
export function toRdata(type: number, value: string): Uint8Array {
  const address = type === TYPE.A ? parseIpBytes(value) : undefined
  if (address?.length === 4) return address
  if ((type === TYPE.PTR || type === TYPE.CNAME) && isPlainName(value)) return parseName(value)
  const errors = new ZoneDiagnostics('')
  const [entry, extra] = tokenize(value, errors)
  const problem = errors.list()[0]?.message ?? (extra && 'it has several lines')
  if (problem !== undefined) throw invalid(`invalid value "${shorten(value)}": ${problem}`)
  return parseRdata(type, new TokenReader(entry?.tokens ?? []), ROOT)
}

/** Returns a key that is equal for two values that differ only in the case of their names. */
export function valueKey(type: number, value: string): string {
  return isAddressType(type) ? value : latin1(canonicalRdata(type, toRdata(type, value)))
}

/** Drops the values that repeat an earlier one. */
export function distinctValues(type: number, values: readonly string[]): readonly string[] {
  if (values.length < 2) return values
  const byKey = new Map<string, string>()
  for (const value of values) byKey.getOrInsert(valueKey(type, value), value)
  return [...byKey.values()]
}

/** Encodes text of any length as the strings of one TXT record. */
export function encodeText(text: string): Uint8Array {
  const octets = new TextEncoder().encode(text)
  const count = Math.max(1, Math.ceil(octets.length / TXT_STRING_MAX))
  const rdata = new Uint8Array(octets.length + count)
  for (let i = 0; i < count; i++) {
    const part = octets.subarray(i * TXT_STRING_MAX, (i + 1) * TXT_STRING_MAX)
    rdata[i * (TXT_STRING_MAX + 1)] = part.length
    rdata.set(part, i * (TXT_STRING_MAX + 1) + 1)
  }
  return rdata
}

const NOTE_LENGTH_MAX = 200

/** Returns a comment as one short line without control characters, or undefined if it is empty. */
export function toNote(text: string): string | undefined {
  const line = text
    .slice(0, NOTE_LENGTH_MAX)
    .toWellFormed()
    .replaceAll(/[\p{Cc}\p{Cf}\s]+/gu, ' ')
  return line.trim() || undefined
}
