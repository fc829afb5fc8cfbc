import { CairnError } from '../../kernel/errors.ts'
import { PARAM_LENGTH_MAX, paramNameOf, type ParamName } from './param-names.ts'
import { decodeFormText, UTF8_FORM, type FormEncoding } from './percent-decode.ts'
import { MissingParamError } from './result.ts'
import * as messages from './error-messages.ts'
import { parseBoolean } from '../../kernel/keywords.ts'
import { detach } from '../../kernel/intern.ts'

/**
 * A request's parameters by name. Values are trimmed, except for config content, and are within
 * `PARAM_LENGTH_MAX`.
 */
export type RequestParams = ReadonlyMap<ParamName, string>

/**
 * Maximum number of parameters, so that `a&b&c…` cannot produce thousands of entries. Clients send
 * at most twenty.
 */
const PAIRS_MAX = 1_000

/** Maximum encoded length of one character: three UTF-8 bytes, each as `%xx`. */
const ESCAPED_MAX = 9

/**
 * Parses a request's query string and then its form body into one map. The first occurrence of a
 * name wins. With `isStrict`, throws `invalid_argument` for a value that cannot be decoded.
 */
export function parseParams(
  query: string,
  form: string,
  encoding: FormEncoding = UTF8_FORM,
  isStrict = false,
): RequestParams {
  const params = new Map<ParamName, string>()
  const pairs = readPairs(query, params, 0, UTF8_FORM, isStrict)
  if (form !== '') readPairs(form, params, pairs, encoding, isStrict)
  return params
}

/** Adds the fields of a multipart form, whose values are not percent-encoded. */
export function withMultipartFields(
  params: RequestParams,
  fields: Iterable<readonly [name: string, text: string]>,
): RequestParams {
  const all = new Map(params)
  for (const [field, text] of fields) {
    const name = paramNameOf(field)
    if (name !== undefined && !all.has(name)) all.set(name, normalizeValue(name, text))
  }
  return all
}

/** Returns a parameter, or '' if it is absent. Nacos treats absent and blank alike. */
export function optionalParam(params: RequestParams, name: ParamName): string {
  return params.get(name) ?? ''
}

/** Returns the parameter `name`, or `synonym` if that is blank. */
export function paramOrAlias(params: RequestParams, name: ParamName, synonym: ParamName): string {
  return optionalParam(params, name) || optionalParam(params, synonym)
}

export function requiredParam(params: RequestParams, name: ParamName): string {
  const text = optionalParam(params, name)
  if (text === '') throw new MissingParamError(name)
  return text
}

/**
 * Parses a boolean. `true`, `on`, `yes`, `t`, `y` and `1` are true in any case, an empty string
 * gives `fallback`, and anything else is false.
 */
export function parseFlag(text: string, fallback: boolean): boolean {
  return text === '' ? fallback : parseBoolean(text) === true
}

/**
 * Returns a boolean parameter of Cairn's own API, or `fallback` if it is absent. Unlike
 * `parseFlag`, throws `invalid_argument` for a value that is not a boolean.
 */
export function booleanParam(params: RequestParams, name: ParamName, fallback: boolean): boolean {
  const text = optionalParam(params, name)
  const value = text === '' ? fallback : parseBoolean(text)
  if (value === undefined) throw new CairnError('invalid_argument', `${name} must be true or false`)
  return value
}

/**
 * Returns an integer parameter of Cairn's own API, or undefined if it is absent. Unlike
 * `parseInteger`, names the parameter if its value is no integer.
 */
export function integerParam(params: RequestParams, name: ParamName): number | undefined {
  const text = optionalParam(params, name)
  if (text === '') return undefined
  if (INTEGER.test(text)) return parseInteger(text)
  throw new CairnError('invalid_argument', `${name} must be an integer, got ${text}`)
}

/**
 * Maximum length of a number. Needed because numbers in heartbeat JSON bypass the parameter limits.
 */
const DIGITS_MAX = PARAM_LENGTH_MAX.weight

const INTEGER = /^[+-]?\d+$/

/** Matches a decimal number without backtracking. */
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/

/** Parses a 32-bit integer as Java does. Throws `invalid_argument` otherwise. */
export function parseInteger(text: string): number {
  const isInteger = text.length <= DIGITS_MAX && INTEGER.test(text)
  const n = isInteger ? Number(text) : Number.NaN
  if (!(n >= -2_147_483_648 && n <= 2_147_483_647)) throw notANumber(text)
  return n
}

/**
 * Parses a finite decimal number. Unlike Java, it rejects `1e999`, because JSON cannot represent
 * infinity.
 */
export function parseDecimal(text: string): number {
  const isDecimal = text.length <= DIGITS_MAX && DECIMAL.test(text)
  const n = isDecimal ? Number(text) : Number.NaN
  if (!Number.isFinite(n)) throw notANumber(text)
  return n
}

function notANumber(text: string): CairnError {
  return new CairnError('invalid_argument', messages.notANumber(text))
}

function readPairs(
  text: string,
  into: Map<ParamName, string>,
  seen: number,
  encoding: FormEncoding,
  isStrict: boolean,
): number {
  let pairs = seen
  for (let from = 0, end = 0; from < text.length; from = end + 1) {
    end = text.indexOf('&', from)
    if (end === -1) end = text.length
    if (++pairs > PAIRS_MAX)
      throw new CairnError('too_large', messages.tooManyParameters(PAIRS_MAX))
    if (end === from) continue
    readPair(text.slice(from, end), into, encoding, isStrict)
  }
  return pairs
}

/** Adds one `name=value` pair. Names are not decoded, since clients never escape them. */
function readPair(
  pair: string,
  into: Map<ParamName, string>,
  encoding: FormEncoding,
  isStrict: boolean,
): void {
  const equals = pair.indexOf('=')
  const name = paramNameOf(equals === -1 ? pair : pair.slice(0, equals))
  if (name === undefined || into.has(name)) return
  const raw = equals === -1 ? '' : pair.slice(equals + 1)
  const onInvalid = isStrict ? () => rejectEncoding(`the parameter ${name}`) : undefined
  const isTooLong = raw.length > ESCAPED_MAX * PARAM_LENGTH_MAX[name]
  into.set(name, normalizeValue(name, isTooLong ? raw : decodeFormText(raw, encoding, onInvalid)))
}

/** Throws the error for a part of a request that is not valid in its charset. */
export function rejectEncoding(part: string): never {
  const advice = 'send UTF-8, or declare the charset of the body in Content-Type'
  throw new CairnError('invalid_argument', `${part} is not valid text: ${advice}`)
}

/** Trims and copies a parameter value. Throws `invalid_argument` if it is too long. */
function normalizeValue(name: ParamName, raw: string): string {
  const max = PARAM_LENGTH_MAX[name]
  const text = name === 'content' ? raw : raw.trim()
  if (text.length > max) throw new CairnError('invalid_argument', messages.tooLong(name, max))
  return detach(text)
}
