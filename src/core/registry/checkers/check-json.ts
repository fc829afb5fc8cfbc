import { parseDuration } from '../../../kernel/duration.ts'
import { invalid } from '../../../kernel/errors.ts'
import { isObject, type JsonObject } from '../../../kernel/json.ts'
import { parseCertificates } from './certificates.ts'
import { MAX_LAG_MAX_MS, type Checker, type CheckerType } from './checker.ts'
import { loadChecker } from './stored-checker.ts'
import { parseBoolean } from '../../../kernel/keywords.ts'

// Cairn's own JSON form of a health check, such as `{"type":"https","interval":"5s"}`.

/** One option of a check. */
interface CheckOption {
  /** The property of `Checker` that holds the value. */
  readonly field: string
  /** Describes the valid values, for error messages. */
  readonly expects: string
  /** Returns the value to store, or undefined if the input is invalid. */
  parse(value: unknown): unknown
  /** Converts the stored value back to JSON. By default it is returned as it is. */
  format?(stored: unknown): unknown
}

const HEADERS_MAX = 32
const STATUSES_MAX = 16
/** RFC 9110 §5.5, without `|`, which separates headers in Nacos' form. */
const [HEADER_NAME, HEADER_VALUE] = [/^[\w!#$%&'*+.^`~-]+$/, /^[\t -{}~]*$/]
const NO_CONTROLS = /^\P{Cc}*$/u
/** SNI does not allow IP addresses (RFC 6066 §3). */
const SERVER_NAME = /^(?![\d.]+$)[\w-]+(?:\.[\w-]+)*$/
const AUTHORITY = /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?$/i
/** The default port of Patroni's REST API. */
const PATRONI_PORT = 8008

const OPTIONS = {
  interval: duration('intervalMs', 1_000, 3_600_000),
  timeout: duration('timeoutMs', 100, 30_000),
  rise: integer('rise', 10),
  fall: integer('fall', 10),
  port: integer('port', 65_535),
  path: { field: 'path', expects: 'a path such as "/healthz"', parse: parsePath },
  headers: {
    field: 'headers',
    expects: `an object with at most ${HEADERS_MAX} headers of printable ASCII other than "|"`,
    parse: parseHeaders,
    format: (pairs) => Object.fromEntries(Array.isArray(pairs) ? pairs : []),
  },
  status: {
    field: 'statuses',
    expects: `a status such as 200, a class such as "2xx", or a list of at most ${STATUSES_MAX}`,
    parse: parseStatuses,
    format: (list) => (Array.isArray(list) ? list.map((item) => Number(item) || item) : list),
  },
  tls: flag('tls'),
  server_name: text('serverName', 'a host name', SERVER_NAME, 253),
  ca: {
    field: 'ca',
    expects: 'PEM certificates',
    parse: (value) => (typeof value === 'string' ? parseCertificates(value) : undefined),
  },
  verify: flag('verify'),
  service: text('service', 'one line of text', NO_CONTROLS, 256),
  authority: text('authority', 'a host with an optional port', AUTHORITY, 260),
  user: text('user', 'one line of text', NO_CONTROLS, 256),
  password: text('password', 'one line of text', NO_CONTROLS, 1_024),
  database: text('database', 'one line of text', NO_CONTROLS, 256),
  query: text('command', 'an SQL query', /\S/, 4_096),
  max_lag: duration('maxLagMs', 1_000, MAX_LAG_MAX_MS),
} satisfies Record<string, CheckOption>

type OptionName = keyof typeof OPTIONS

const COMMON = ['interval', 'timeout', 'rise', 'fall', 'port'] as const
const REQUEST = ['path', 'headers', 'status'] as const
const TLS = ['server_name', 'ca', 'verify'] as const

const OPTIONS_OF: Readonly<Record<CheckerType, readonly OptionName[]>> = {
  NONE: [],
  TCP: COMMON,
  HTTP: [...COMMON, ...REQUEST],
  HTTPS: [...COMMON, ...REQUEST, ...TLS],
  GRPC: [...COMMON, 'service', 'authority', 'tls', ...TLS],
  MYSQL: [...COMMON, 'user', 'password', 'query', 'max_lag'],
  POSTGRES: [...COMMON, 'user', 'password', 'database', 'max_lag', 'tls', ...TLS],
  REDIS: [...COMMON, 'user', 'password', 'max_lag', 'tls', ...TLS],
  PATRONI: [...COMMON, 'max_lag', 'tls', ...TLS],
}

/** The option names of each type of check. */
export const CHECK_OPTIONS: Readonly<Record<CheckerType, readonly string[]>> = OPTIONS_OF

/** The `Checker` properties that this version knows, other than `type`. */
export const CHECKER_FIELDS: ReadonlySet<string> = new Set([
  'expected',
  ...Object.values(OPTIONS).map(({ field }) => field),
])

/** A check as a client sent it. */
export interface CheckInput {
  readonly checker: Checker
  /** False if the client omitted the password, so that the stored one may be kept. */
  readonly hasPassword: boolean
}

/** Parses a check. Throws `invalid_argument` for an unknown or invalid option, and names it. */
export function parseCheck(json: unknown): CheckInput {
  if (!isObject(json) || Array.isArray(json)) throw invalid('the check must be a JSON object')
  const { type: name, ...options } = json
  const type = typeof name === 'string' ? name.toUpperCase() : ''
  if (!isType(type)) {
    const types = Object.keys(OPTIONS_OF).join(', ').toLowerCase()
    throw invalid(`the check type must be one of ${types}`)
  }
  const fields = parseCheckOptions(type, options)
  const checker = loadChecker({ type, ...fields, ...derivedFields(type, fields) })
  return { checker, hasPassword: 'password' in fields }
}

/** Parses options of a check type, and returns them under the property names of `Checker`. */
export function parseCheckOptions(type: CheckerType, options: JsonObject): JsonObject {
  const allowed = OPTIONS_OF[type]
  const entries = Object.entries(options).map(([key, value]): [string, unknown] => {
    const name = allowed.find((other) => other === key)
    if (name === undefined) {
      const hint = allowed.length === 0 ? '' : `; its options are ${allowed.join(', ')}`
      const option = JSON.stringify(key.slice(0, 64))
      throw invalid(`the check type ${type.toLowerCase()} has no option ${option}${hint}`)
    }
    const option: CheckOption = OPTIONS[name]
    const parsed = option.parse(value)
    if (parsed === undefined) throw invalid(`the check option ${name} must be ${option.expects}`)
    return [option.field, parsed]
  })
  return Object.fromEntries(entries)
}

/** Returns true if `name` is an option of some check type and `value` is valid for it. */
export function isValidOption(name: string, value: unknown): boolean {
  const options: Readonly<Record<string, CheckOption>> = OPTIONS
  return Object.hasOwn(options, name) && options[name]?.parse(value) !== undefined
}

/** Returns a check's JSON form, without the password and without options that are not set. */
export function checkToJson(checker: Checker): JsonObject & { readonly type: string } {
  const fields: JsonObject = { ...checker }
  const json: Record<string, unknown> = {}
  for (const name of OPTIONS_OF[checker.type]) {
    const option: CheckOption = OPTIONS[name]
    const value = fields[option.field]
    const isEmpty = value === undefined || value === '' || (Array.isArray(value) && !value.length)
    if (!isEmpty && name !== 'password') json[name] = option.format?.(value) ?? value
  }
  if ('expected' in checker) json['status'] ??= checker.expected
  return { type: checker.type.toLowerCase(), ...json }
}

/**
 * Returns a request path with its leading slash, which Nacos does not require. Returns undefined
 * for a URL or an invalid path.
 */
export function parsePath(value: unknown): string | undefined {
  if (typeof value !== 'string' || !/^[!-~]{0,4096}$/.test(value)) return undefined
  if (/^[a-z]+:\/\//i.test(value)) return undefined
  return value === '' || value.startsWith('/') ? value : `/${value}`
}

/** Returns the defaults of a check and the properties that follow from its options. */
function derivedFields(type: CheckerType, fields: JsonObject): JsonObject {
  if (type === 'MYSQL') return { command: fields['command'] ?? 'SELECT 1' }
  if (type === 'HTTP' || type === 'HTTPS') {
    const list: readonly unknown[] = Array.isArray(fields['statuses']) ? fields['statuses'] : [200]
    const expected = Math.min(...list.map((status) => Number(String(status).replace('xx', '00'))))
    const isSingle = list.length === 1 && Number(list[0]) === expected
    return { expected, statuses: isSingle ? undefined : list }
  }
  const defaults = type === 'PATRONI' ? { port: fields['port'] ?? PATRONI_PORT } : {}
  const tlsOption = TLS.find((name) => OPTIONS[name].field in fields)
  if (tlsOption === undefined) return defaults
  if (fields['tls'] === false) throw invalid(`the check option ${tlsOption} requires tls`)
  return { ...defaults, tls: true }
}

function parseStatuses(value: unknown): readonly string[] | undefined {
  const items: readonly unknown[] = Array.isArray(value) ? value : [value]
  if (items.length === 0 || items.length > STATUSES_MAX) return undefined
  const list = items.map((item) => (isObject(item) ? '' : String(item)))
  const isValid = list.every((status) => /^[1-5](?:\d\d|xx)$/.test(status))
  return isValid ? [...new Set(list)].toSorted() : undefined
}

function parseHeaders(value: unknown): readonly (readonly [string, string])[] | undefined {
  if (!isObject(value) || Array.isArray(value)) return undefined
  const headers: [string, string][] = []
  for (const [name, content] of Object.entries(value)) {
    if (typeof content !== 'string' || !HEADER_VALUE.test(content)) return undefined
    if (!HEADER_NAME.test(name) || headers.length === HEADERS_MAX) return undefined
    headers.push([name, content.trim()])
  }
  return headers
}

function duration(field: string, min: number, max: number): CheckOption {
  return {
    field,
    expects: `a duration from "${formatMs(min)}" to "${formatMs(max)}"`,
    parse(value) {
      const ms = typeof value === 'string' ? parseDuration(value) : undefined
      return ms !== undefined && ms >= min && ms <= max ? ms : undefined
    },
    format: (ms) => formatMs(Number(ms)),
  }
}

function formatMs(ms: number): string {
  if (ms % 60_000 === 0) return `${ms / 60_000}m`
  return ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`
}

function integer(field: string, max: number): CheckOption {
  const isValid = (n: unknown): boolean => Number.isInteger(n) && Number(n) >= 1 && Number(n) <= max
  return {
    field,
    expects: `an integer from 1 to ${max}`,
    parse: (n) => (isValid(n) ? n : undefined),
  }
}

function flag(field: string): CheckOption {
  return {
    field,
    expects: 'true or false',
    parse: parseBoolean,
  }
}

function text(field: string, kind: string, pattern: RegExp, max: number): CheckOption {
  return {
    field,
    expects: `${kind} of at most ${max} characters`,
    parse: (value) =>
      typeof value === 'string' && value.length <= max && pattern.test(value) ? value : undefined,
  }
}

function isType(type: string): type is CheckerType {
  return Object.hasOwn(OPTIONS_OF, type)
}
