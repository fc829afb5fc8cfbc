import { parseDuration } from '../../kernel/duration.ts'
import { parseIpAddress } from '../../kernel/address.ts'
import { isOff, parseBoolean, parseChoice } from '../../kernel/keywords.ts'
import { parseSize } from '../../kernel/size.ts'
import { millis, type Millis } from '../../kernel/brand.ts'

/** The unparsed value of a setting, either text from the environment or a flag, or a TOML value. */
export type RawSetting =
  | { readonly form: 'text'; readonly text: string }
  | { readonly form: 'toml'; readonly value: unknown }

export type ParseResult<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: string }

/** The type of a setting, which defines how its values are parsed and formatted. */
export interface SettingType<T> {
  /** A human-readable description of the accepted values. */
  readonly expects: string
  /**
   * How the setting's command-line flag takes values. `one` takes a single value, `switch` needs
   * none, and `many` may be repeated to build a list.
   */
  readonly arity: 'one' | 'switch' | 'many'
  /** True if the value names a file or directory. */
  readonly isPath?: boolean
  /** True if the list item `localhost` stands for the IPv4 and IPv6 loopback addresses. */
  readonly acceptsLocalhost?: boolean
  parse(raw: RawSetting): ParseResult<T>
  /** Formats a value in TOML syntax. */
  format(value: T): string
}

export function ok<T>(value: T): ParseResult<T> {
  return { ok: true, value }
}

export function problem<T>(text: string): ParseResult<T> {
  return { ok: false, problem: text }
}

/** Returns a raw setting's trimmed text or its TOML value. */
export function unwrapRaw(raw: RawSetting): unknown {
  return raw.form === 'text' ? raw.text.trim() : raw.value
}

export function formatTomlString(value: unknown): string {
  return JSON.stringify(value)
}

/** Matches the user info of a URL, which may contain a password. */
const URL_USER_INFO = /(:\/\/)[^\s"]*@/g

/** Formats a raw setting for an error message, truncated and with URL credentials removed. */
export function formatRaw(raw: RawSetting): string {
  const full = raw.form === 'text' ? formatTomlString(raw.text) : formatValue(raw.value)
  const redacted = full.replaceAll(URL_USER_INFO, '$1…@')
  return redacted.length > 60 ? `${redacted.slice(0, 57)}…` : redacted
}

/**
 * Formats a TOML value as JSON, except for infinity, NaN and big integers, which JSON cannot
 * represent.
 */
function formatValue(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'bigint') return String(value)
  return (
    JSON.stringify(value, (_, part: unknown) => {
      return typeof part === 'bigint' ? String(part) : part
    }) ?? 'nothing'
  )
}

/**
 * Creates the parser and formatter for a setting whose value is written as a string. `read`
 * converts the string, and returns undefined if it is invalid.
 */
export function stringType<T>(
  expects: string,
  read: (text: string) => T | undefined,
  format: (value: T) => string = formatTomlString,
): SettingType<T> {
  const fail = (raw: RawSetting): ParseResult<T> =>
    problem(`expected ${expects}, got ${formatRaw(raw)}`)
  return {
    expects,
    arity: 'one',
    format,
    parse(raw) {
      const text = unwrapRaw(raw)
      if (typeof text !== 'string') return fail(raw)
      const value = read(text)
      return value === undefined ? fail(raw) : ok(value)
    },
  }
}

export const BOOLEAN: SettingType<boolean> = {
  expects: 'true or false',
  arity: 'switch',
  format: String,
  parse(raw) {
    const value = parseBoolean(unwrapRaw(raw))
    if (value !== undefined) return ok(value)
    return problem(`expected true or false, got ${formatRaw(raw)}`)
  },
}

export function integer(min: number, max: number): SettingType<number> {
  const expects = `an integer ${min}…${max}`
  return {
    expects,
    arity: 'one',
    format: String,
    parse(raw) {
      const value = readInteger(textOf(raw))
      if (value === undefined || !Number.isSafeInteger(value)) {
        return problem(`expected ${expects}, got ${formatRaw(raw)}`)
      }
      return value >= min && value <= max
        ? ok(value)
        : problem(`must be ${min}…${max}, got ${value}`)
    },
  }
}

function readInteger(text: string): number | undefined {
  return /^[+-]?\d+(?:_\d+)*$/.test(text) ? Number(text.replaceAll('_', '')) : undefined
}

export const MIB: number = 2 ** 20

const TIME_UNITS: readonly (readonly [string, number])[] = [
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
  ['ms', 1],
]
const SIZE_UNITS: readonly (readonly [string, number])[] = [
  ['GiB', 2 ** 30],
  ['GB', 1e9],
  ['MiB', 2 ** 20],
  ['MB', 1e6],
  ['KiB', 2 ** 10],
  ['KB', 1e3],
  ['B', 1],
]

/**
 * Creates a duration setting type. Values and both bounds are written like `500ms`, `30s` or
 * `1h30m`, or as a number of seconds.
 */
export function duration(min: string, max: string): SettingType<Millis> {
  const amounts = { expects: 'a duration such as 30s', units: TIME_UNITS, read: readDuration }
  return bounded(amounts, { min, max }, millis)
}

function readDuration(text: string): number | undefined {
  return parseDuration(text, 1_000)
}

/** Creates a duration setting type whose value is in whole seconds, as DNS requires. */
export function wholeSeconds(min: string, max: string): SettingType<number> {
  const inMs = duration(min, max)
  return {
    ...inMs,
    format: (value) => inMs.format(millis(value * 1_000)),
    parse(raw) {
      const parsed = inMs.parse(raw)
      if (!parsed.ok) return parsed
      return parsed.value % 1_000 === 0
        ? ok(parsed.value / 1_000)
        : problem(`must be a whole number of seconds, got ${formatRaw(raw)}`)
    },
  }
}

/**
 * Creates a size setting type whose value is in bytes, written like `512B`, `64MiB` or `1GB`.
 */
export function size(min: string, max: string): SettingType<number> {
  const amounts = { expects: 'a size such as 64MiB', units: SIZE_UNITS, read: parseSize }
  return bounded(amounts, { min, max }, (bytes) => bytes)
}

interface UnitSystem {
  readonly expects: string
  /** The units used for formatting, largest first. */
  readonly units: readonly (readonly [string, number])[]
  readonly read: (text: string) => number | undefined
}

/** Creates a setting type for a quantity with a unit and inclusive bounds. */
function bounded<T extends number>(
  { expects, units, read }: UnitSystem,
  { min, max }: { readonly min: string; readonly max: string },
  make: (value: number) => T,
): SettingType<T> {
  const lower = read(min) ?? 0
  const upper = read(max) ?? Number.MAX_SAFE_INTEGER
  return {
    expects: `${expects}, ${min}…${max}`,
    arity: 'one',
    format: (value) => formatTomlString(formatAmount(value, units)),
    parse(raw) {
      const text = textOf(raw)
      const value = read(text)
      if (value === undefined) {
        const hint = /^\d+$/.test(text) ? ' (add a unit: B, KiB, MiB, GiB)' : ''
        return problem(`expected ${expects}, got ${formatRaw(raw)}${hint}`)
      }
      return value >= lower && value <= upper
        ? ok(make(value))
        : problem(`must be ${min}…${max}, got ${formatAmount(value, units)}`)
    },
  }
}

/** Returns a raw setting as a string, so that quoted and unquoted numbers are treated alike. */
function textOf(raw: RawSetting): string {
  const value = unwrapRaw(raw)
  return typeof value === 'string' || typeof value === 'number' ? String(value) : ''
}

function formatAmount(value: number, units: readonly (readonly [string, number])[]): string {
  const smallest = units.at(-1)?.[0] ?? ''
  if (value === 0) return `0${smallest === 'ms' ? 's' : smallest}`
  const [unit, factor] = units.find(([, f]) => value % f === 0) ?? [smallest, 1]
  return `${value / factor}${unit}`
}

export function textType(description: string, max: number): SettingType<string> {
  const fits = (value: string): string | undefined =>
    value !== '' && value.length <= max && !hasControls(value) ? value : undefined
  return stringType(description, fits)
}

function hasControls(value: string): boolean {
  return /\p{Cc}/u.test(value)
}

export function choice<const T extends string>(names: readonly T[]): SettingType<T> {
  const expects = names.join(' or ')
  return {
    expects,
    arity: 'one',
    format: formatTomlString,
    parse(raw) {
      const name = parseChoice(unwrapRaw(raw), names)
      return name === undefined ? problem(`expected ${expects}, got ${formatRaw(raw)}`) : ok(name)
    },
  }
}

/** The setting type for an IPv4 or IPv6 listen address in a list. */
export const ADDRESS: SettingType<string> = {
  ...stringType('an IPv4 or IPv6 address', parseIpAddress),
  acceptsLocalhost: true,
}

/** The setting type for a port number, where 0 means any free port. */
export const PORT: SettingType<number> = integer(0, 65_535)

export const PORT_OR_OFF: SettingType<number | 'off'> = {
  expects: 'off or a port 0…65535',
  arity: 'one',
  format: (value) => (value === 'off' ? formatTomlString(value) : PORT.format(value)),
  parse(raw) {
    if (isOff(unwrapRaw(raw))) return ok('off')
    const port = PORT.parse(raw)
    return port.ok ? port : problem(`expected off or a port 0…65535, got ${formatRaw(raw)}`)
  },
}

export const PATH: SettingType<string> = { ...textType('a path', 4_096), isPath: true }

export const OPTIONAL_PATH: SettingType<string> = {
  ...stringType('a path, or empty', (path) => (path.length <= 4_096 ? path : undefined)),
  isPath: true,
}

export const OPTIONAL_NAME: SettingType<string> = stringType('a name, or empty', (name) =>
  name.length <= 255 && !hasControls(name) ? name : undefined,
)
