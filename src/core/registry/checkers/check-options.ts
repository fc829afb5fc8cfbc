import { parseDuration } from '../../../kernel/duration.ts'
import { asString, isObject, readPairs, type JsonObject } from '../../../kernel/json.ts'
import { parseBoolean } from '../../../kernel/keywords.ts'
import type { Gated } from '../features.ts'
import { parseCertificates } from './certificates.ts'
import type { OptionName } from './check-types.ts'
import { MAX_LAG_MAX_MS, type CheckerField } from './checker.ts'
import { isHiddenHeader } from './secret-headers.ts'

/** The highest `rise` and `fall` of a check. */
const STREAK_MAX = 10

interface OptionType {
  /** Describes the valid values. Completes "must be …". */
  readonly expects: string
  /** The JSON Schema of the value in a service file. See `docs/generate`. */
  readonly schema: JsonObject
  /** Returns the value to store, or undefined if the input is invalid. */
  readonly parse: (value: unknown) => unknown
  /** Converts the stored value back to JSON. By default it is returned as it is. */
  readonly format?: (stored: unknown) => unknown
  /** Decodes the stored value, which may be absent. By default it is kept as it is. */
  readonly load?: (stored: unknown) => unknown
}

interface CheckOption extends OptionType, Gated {
  readonly field: CheckerField
  readonly description: string
}

const HEADERS_MAX = 32
export const STATUSES_MAX = 16
/** A larger duration needs a unit, because its author may have meant milliseconds. */
const BARE_SECONDS_MAX = 300
/** RFC 9110 §5.5, without `|`, which separates headers in Nacos' form. */
const HEADER_NAME = /^[\w!#$%&'*+.^`~-]+$/
const HEADER_VALUE = /^[\t -{}~]*$/
const NO_CONTROLS = /^\P{Cc}*$/u
/** SNI does not allow IP addresses (RFC 6066 §3). */
const SERVER_NAME = /^(?![\d.]+$)[\w-]+(?:\.[\w-]+)*$/
const AUTHORITY = /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?$/i

const PATH: OptionType = {
  expects: 'a path such as "/healthz"',
  schema: { type: 'string', maxLength: 4_096 },
  parse: parsePath,
  load: asString,
}

const HEADERS: OptionType = {
  expects: `an object with at most ${HEADERS_MAX} headers of printable ASCII other than "|"`,
  schema: { type: 'object', maxProperties: HEADERS_MAX, additionalProperties: { type: 'string' } },
  parse: parseHeaders,
  format: (pairs) => Object.fromEntries(readPairs(pairs)),
  load: readPairs,
}

const STATUSES: OptionType = {
  expects: `a status such as 200, a class such as "2xx", or a list of at most ${STATUSES_MAX}`,
  schema: { $ref: '#/definitions/statuses' },
  parse: parseStatuses,
  format: (list) => (Array.isArray(list) ? list.map((item) => Number(item) || item) : list),
}

const CA: OptionType = {
  expects: 'PEM certificates',
  schema: { type: 'string' },
  parse: (value) => (typeof value === 'string' ? parseCertificates(value) : undefined),
}

const FLAG = {
  expects: 'true or false',
  schema: { $ref: '#/definitions/boolean' },
  parse: parseBoolean,
}
const HOST = text('a host name', SERVER_NAME, 253)
const HOST_PORT = text('a host with an optional port', AUTHORITY, 260)
const QUERY = { ...text('an SQL query', /\S/, 4_096), load: asString }

/** The options of health checks, by their names in the API, in files and on the command line. */
export const CHECK_OPTIONS: Readonly<Record<OptionName, CheckOption>> = {
  interval: row('intervalMs', duration(1_000, 3_600_000), 'time between two checks'),
  timeout: row('timeoutMs', duration(100, 30_000), 'time limit of one check'),
  rise: row('rise', integer(STREAK_MAX), 'consecutive successes that make an instance healthy'),
  fall: row('fall', integer(STREAK_MAX), 'consecutive failures that make an instance unhealthy'),
  port: row('port', integer(65_535), 'the port to check'),
  all_instances: row(
    'allInstances',
    FLAG,
    'whether to also check the instances that register themselves',
  ),
  path: row('path', PATH, 'the request path and query string'),
  headers: row('headers', HEADERS, 'request headers'),
  status: row('statuses', STATUSES, 'the statuses of a healthy instance'),
  service: row('service', line(256), 'the service name in the gRPC health request'),
  authority: row('authority', HOST_PORT, 'the virtual host of the gRPC health request'),
  tls: row('tls', FLAG, 'whether to require TLS'),
  server_name: row('serverName', HOST, 'the name to send for SNI and to verify'),
  ca: row('ca', CA, 'the certificates to trust'),
  verify: row('verify', FLAG, 'whether to verify the certificate'),
  user: row('user', line(256), 'the user to log in as'),
  password: row('password', line(1_024), 'the password of the user'),
  database: row('database', line(256), 'the database to log in to'),
  query: row('command', QUERY, 'the SQL query'),
  max_lag: row('maxLagMs', duration(1_000, MAX_LAG_MAX_MS), 'the lag limit of a replica'),
}

export function isOptionName(name: string): name is OptionName {
  return Object.hasOwn(CHECK_OPTIONS, name)
}

function row(field: CheckerField, type: OptionType, description: string): CheckOption {
  return { ...type, field, description }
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

function parseStatuses(value: unknown): readonly string[] | undefined {
  const items: readonly unknown[] = Array.isArray(value) ? value : [value]
  if (items.length === 0 || items.length > STATUSES_MAX) return undefined
  const list = items.map((item) => (isObject(item) ? '' : String(item).toLowerCase()))
  const isValid = list.every((status) => /^[1-5](?:\d\d|xx)$/.test(status))
  return isValid ? [...new Set(list)].toSorted() : undefined
}

function parseHeaders(value: unknown): readonly (readonly [string, string])[] | undefined {
  if (!isObject(value) || Array.isArray(value)) return undefined
  const headers: [string, string][] = []
  for (const [name, content] of Object.entries(value)) {
    if (typeof content !== 'string') return undefined
    if (!HEADER_VALUE.test(content) && !isHiddenHeader([name, content.trim()])) return undefined
    if (!HEADER_NAME.test(name) || headers.length === HEADERS_MAX) return undefined
    headers.push([name, content.trim()])
  }
  return headers
}

function duration(min: number, max: number): OptionType {
  const maximum = Math.min(max / 1_000, BARE_SECONDS_MAX)
  return {
    expects: `a duration from "${formatMs(min)}" to "${formatMs(max)}"`,
    schema: { type: ['integer', 'string'], minimum: 1, maximum, durationMs: [min, max] },
    parse(value) {
      if (typeof value !== 'string' && !Number.isInteger(value)) return undefined
      const ms = parseDuration(String(value), Number(value) <= maximum ? 1_000 : Number.NaN)
      return ms !== undefined && ms >= min && ms <= max ? ms : undefined
    },
    format: (ms) => formatMs(Number(ms)),
  }
}

function formatMs(ms: number): string {
  if (ms % 60_000 === 0) return `${ms / 60_000}m`
  return ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`
}

function integer(max: number): OptionType {
  const isValid = (n: unknown): boolean => Number.isInteger(n) && Number(n) >= 1 && Number(n) <= max
  return {
    expects: `an integer from 1 to ${max}`,
    schema: { type: 'integer', minimum: 1, maximum: max },
    parse: (n) => (isValid(n) ? n : undefined),
  }
}

function text(kind: string, pattern: RegExp, max: number): OptionType {
  return {
    expects: `${kind} of at most ${max} characters`,
    schema: { type: 'string', maxLength: max },
    parse: (value) =>
      typeof value === 'string' && value.length <= max && pattern.test(value) ? value : undefined,
  }
}

function line(max: number): OptionType {
  return { ...text('one line of text', NO_CONTROLS, max), load: asString }
}
