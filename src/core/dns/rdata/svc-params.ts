import { u16 } from '../../../kernel/bytes.ts'
import { unescapeText } from '../name.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { zoneSyntaxError, type TokenReader } from './token-reader.ts'
import { SVC_KEY_NAMES, parseSvcKey, SVC_KEY, SVC_VALUE_CODECS } from './svc-values.ts'
import { joinOctets, quoteCharString, RdataReader } from './wire.ts'

interface Param {
  readonly key: number
  readonly value: Uint8Array
}

/** Codec for the parameters of SVCB and HTTPS records, sorted by key (RFC 9460 §2.2). */
export const svcParams: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: takeParams,
  format: formatParams,
}

function takeParams(fields: TokenReader): Uint8Array {
  const params: Param[] = []
  while (fields.hasMore) params.push(takeParam(fields))
  params.sort((a, b) => a.key - b.key)
  checkParams(params)
  return joinOctets(params.flatMap(({ key, value }) => [u16(key), u16(value.length), value]))
}

function formatParams(reader: RdataReader): string {
  const params: Param[] = []
  while (reader.hasMore) {
    const key = reader.u16()
    params.push({ key, value: reader.take(reader.u16()) })
  }
  for (const [i, { key }] of params.entries()) {
    if (key < (params[i - 1]?.key ?? 0))
      throw zoneSyntaxError('the service parameters are out of order')
  }
  checkParams(params)
  const tokens = params.map(({ key, value }) => {
    const name = SVC_KEY_NAMES[key] ?? `key${key}`
    const text = SVC_VALUE_CODECS[key]?.format(value) ?? quoteCharString(value)
    return value.length === 0 ? name : `${name}=${text}`
  })
  return tokens.join(' ')
}

/** Parses `key`, `key=value` or `key="value"`. The quoted form arrives as two adjacent tokens. */
function takeParam(fields: TokenReader): Param {
  const token = fields.take('parameter')
  const equals = token.text.indexOf('=')
  const name = equals < 0 ? token.text : token.text.slice(0, equals)
  const key = parseSvcKey(name)
  let text = equals < 0 ? '' : token.text.slice(equals + 1)
  const next = fields.peek()
  const isJoined =
    next?.isQuoted === true &&
    next.line === token.line &&
    next.column === token.column + token.text.length
  if (isJoined && equals === token.text.length - 1) text = fields.take('value').text
  const octets = Uint8Array.from(unescapeText(text), (octet) => octet & 0xff)
  // The generic `keyN` form gives raw wire octets, even for known keys. `checkParams` validates
  // them later.
  const isGeneric = /^key\d/i.test(name)
  return { key, value: isGeneric ? octets : (SVC_VALUE_CODECS[key]?.parse(octets) ?? octets) }
}

/**
 * Throws if a key repeats, a value is invalid or a mandatory key is missing (RFC 9460 §2.2, §7.1,
 * §8).
 */
function checkParams(params: readonly Param[]): void {
  const keys = new Set(params.map(({ key }) => key))
  if (keys.size < params.length) throw zoneSyntaxError('a parameter appears twice')
  if (keys.has(SVC_KEY.INVALID)) throw zoneSyntaxError('key65535 is reserved')
  for (const { key, value } of params) SVC_VALUE_CODECS[key]?.format(value)
  if (keys.has(SVC_KEY.NO_DEFAULT_ALPN) && !keys.has(SVC_KEY.ALPN)) {
    throw zoneSyntaxError('no-default-alpn requires alpn')
  }
  const mandatory = params.find(({ key }) => key === SVC_KEY.MANDATORY)
  if (mandatory === undefined) return
  for (const reader = new RdataReader(mandatory.value); reader.hasMore;) {
    const key = reader.u16()
    if (keys.has(key)) continue
    throw zoneSyntaxError(`the mandatory parameter ${SVC_KEY_NAMES[key] ?? `key${key}`} is missing`)
  }
}
