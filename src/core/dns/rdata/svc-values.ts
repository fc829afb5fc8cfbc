import { formatIPv6 } from '../../../kernel/ip.ts'
import { u16 } from '../../../kernel/bytes.ts'
import { latin1 } from '../name.ts'
import { shorten, zoneSyntaxError } from './token-reader.ts'
import { decodeBase64 } from './binary-fields.ts'
import { parseIPv4Field, parseIPv6Field } from './basic-fields.ts'
import { joinOctets, quoteCharString, RdataReader } from './wire.ts'

/** SVCB parameter keys, from the IANA registry "DNS Service Parameter Keys (SvcParamKeys)". */
export const SVC_KEY = {
  MANDATORY: 0,
  ALPN: 1,
  NO_DEFAULT_ALPN: 2,
  PORT: 3,
  IPV4HINT: 4,
  ECH: 5,
  IPV6HINT: 6,
  DOHPATH: 7,
  OHTTP: 8,
  INVALID: 65_535,
} as const

export const SVC_KEY_NAMES: readonly string[] = [
  'mandatory',
  'alpn',
  'no-default-alpn',
  'port',
  'ipv4hint',
  'ech',
  'ipv6hint',
  'dohpath',
  'ohttp',
]

interface SvcValueCodec {
  /** Converts an unescaped zone file value to wire format. */
  parse(octets: Uint8Array): Uint8Array
  /** Formats a wire value as zone file text. Throws if it is invalid for this key. */
  format(value: Uint8Array): string
}

/** Value codecs by SVCB parameter key. Values of other keys are opaque. */
export const SVC_VALUE_CODECS: Readonly<Record<number, SvcValueCodec>> = {
  [SVC_KEY.MANDATORY]: {
    parse: (octets) => {
      const keys = latin1(octets).split(',').map(parseSvcKey)
      keys.sort((a, b) => a - b)
      return joinOctets(keys.map(u16))
    },
    format: formatMandatory,
  },
  [SVC_KEY.ALPN]: {
    parse: (octets) => joinOctets(splitList(octets).flatMap((item) => [[item.length], item])),
    format: formatAlpn,
  },
  [SVC_KEY.NO_DEFAULT_ALPN]: { parse: checkEmpty, format: (value) => latin1(checkEmpty(value)) },
  [SVC_KEY.PORT]: {
    parse: (octets) => {
      const text = latin1(octets)
      const port = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN
      if (port <= 0xffff) return Uint8Array.from(u16(port))
      throw zoneSyntaxError(`port must be an integer from 0 to 65535, got "${shorten(text)}"`)
    },
    format: (value) => {
      const reader = new RdataReader(value)
      const port = reader.u16()
      reader.expectEnd()
      return String(port)
    },
  },
  [SVC_KEY.IPV4HINT]: {
    parse: (octets) => joinOctets(latin1(octets).split(',').map(parseIPv4Field)),
    format: (value) => formatList(value, 4, (octets) => octets.join('.')),
  },
  [SVC_KEY.ECH]: {
    parse: (octets) => decodeBase64(latin1(octets), 'ech'),
    format: (value) => checkNonEmpty(value).toBase64(),
  },
  [SVC_KEY.IPV6HINT]: {
    parse: (octets) => joinOctets(latin1(octets).split(',').map(parseIPv6Field)),
    format: (value) => formatList(value, 16, formatIPv6),
  },
  [SVC_KEY.DOHPATH]: {
    parse: checkNonEmpty,
    format: (value) => quoteCharString(checkNonEmpty(value)),
  },
  [SVC_KEY.OHTTP]: { parse: checkEmpty, format: (value) => latin1(checkEmpty(value)) },
}

/** Parses an SVCB key: a name such as `alpn`, or `keyN` without leading zeros (RFC 9460 §2.1). */
export function parseSvcKey(name: string): number {
  const index = SVC_KEY_NAMES.indexOf(name.toLowerCase())
  if (index >= 0) return index
  const match = /^key(0|[1-9]\d{0,4})$/i.exec(name)
  const number = Number(match?.[1] ?? Number.NaN)
  if (number <= 0xffff) return number
  throw zoneSyntaxError(`unknown parameter "${shorten(name)}"`)
}

/**
 * Formats the `mandatory` list, whose keys must be ascending, unique and not `mandatory` itself
 * (RFC 9460 §8).
 */
function formatMandatory(value: Uint8Array): string {
  const names: string[] = []
  let previous: number = SVC_KEY.MANDATORY
  for (const reader = new RdataReader(checkNonEmpty(value)); reader.hasMore;) {
    const key = reader.u16()
    if (key <= previous)
      throw zoneSyntaxError('the mandatory parameter must list other keys, each once')
    names.push(SVC_KEY_NAMES[key] ?? `key${key}`)
    previous = key
  }
  return names.join(',')
}

function formatAlpn(value: Uint8Array): string {
  const items: string[] = []
  for (const reader = new RdataReader(checkNonEmpty(value)); reader.hasMore;) {
    const item = reader.take(reader.u8())
    items.push(latin1(checkNonEmpty(item)).replace(/[,\\]/g, (character) => `\\${character}`))
  }
  const text = items.join(',')
  return quoteCharString(Uint8Array.from(text, (character) => character.charCodeAt(0)))
}

/**
 * Splits a comma-separated value list, in which a backslash escapes a comma or backslash (RFC 9460
 * appendix A.1).
 */
function splitList(octets: Uint8Array): number[][] {
  let item: number[] = []
  const items = [item]
  for (let i = 0; i < octets.length; i++) {
    const octet = octets[i] ?? 0
    if (octet === COMMA) {
      item = []
      items.push(item)
    } else if (octet === BACKSLASH) {
      const next = octets[++i]
      if (next !== COMMA && next !== BACKSLASH)
        throw zoneSyntaxError('only "," and "\\" may be escaped in a list')
      item.push(next)
    } else item.push(octet)
  }
  if (items.some(({ length }) => length === 0 || length > 255)) {
    throw zoneSyntaxError('a list item must be 1 to 255 bytes')
  }
  return items
}

const COMMA = 0x2c
const BACKSLASH = 0x5c

function formatList(
  value: Uint8Array,
  size: number,
  format: (octets: Uint8Array) => string,
): string {
  const texts: string[] = []
  for (const reader = new RdataReader(checkNonEmpty(value)); reader.hasMore;) {
    texts.push(format(reader.take(size)))
  }
  return texts.join(',')
}

function checkNonEmpty(value: Uint8Array): Uint8Array {
  if (value.length === 0) throw zoneSyntaxError('the parameter requires a value')
  return value
}

function checkEmpty(value: Uint8Array): Uint8Array {
  if (value.length > 0) throw zoneSyntaxError('the parameter must not have a value')
  return value
}
