import { parse, TomlError } from 'smol-toml'
import { isOtherEncoding } from './utf8-check.ts'
import { locateTomlKeys, type KeyPositions } from './toml-positions.ts'

/** A successfully parsed TOML file, with the position of each key. */
export interface TomlFile {
  readonly path: string
  readonly tables: Readonly<Record<string, unknown>>
  readonly places: KeyPositions
}

/** An error or warning about the settings, with its location. */
export interface SettingsError {
  /** The location of the error: `file:line:column`, an environment variable or a flag. */
  readonly where: string
  /** The error message. */
  readonly what: string
}

/**
 * Parses a TOML file, checking only its syntax. Keys are validated later against the setting
 * definitions.
 */
export function parseToml(path: string, text: string): TomlFile | SettingsError {
  if (isOtherEncoding(text))
    return { where: `${path}:1:1`, what: 'not valid UTF-8; save the file as UTF-8' }
  try {
    const tables = parse(text, {
      maxDepth: 16,
      unsafeKeyBehaviour: 'throw',
      integersAsBigInt: 'asNeeded',
    })
    return { path, tables, places: locateTomlKeys(text) }
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    const [first = ''] = error.message.split('\n')
    const line = text.split('\n')[error.line - 1] ?? ''
    const what = quotingAdvice(line) ?? first.replace('Invalid TOML document: ', '')
    return { where: `${path}:${error.line}:${error.column}`, what }
  }
}

/**
 * Matches values that TOML accepts only in quotes: IP addresses, networks, durations and sizes.
 * Other unquoted values may be secrets, which an error must not repeat.
 */
const NEEDS_QUOTES =
  /^(?:\d+(?:\.\d+){3}[\d/:]*|[\da-f:]*::[\da-f:/]*|(?:\d+(?:ms|[smhd]))+|\d+(?:[KMG]i)?B)$/

const ADVICE_LINE_MAX = 200

/** Returns the corrected line if its value lacks quotes, or undefined for any other error. */
function quotingAdvice(line: string): string | undefined {
  if (line.length > ADVICE_LINE_MAX) return undefined
  const [, key, value = ''] = /^\s*([\w.]+)\s*=([^#]*)/.exec(line) ?? []
  const list = /^\[(.*)\]$/.exec(value.trim())?.[1]
  const items = (list ?? value).split(',').map((item) => item.trim())
  if (!items.every((item) => NEEDS_QUOTES.test(item))) return undefined
  const quoted = items.map((item) => `"${item}"`).join(', ')
  const isList = list !== undefined || items.length > 1
  return `quote the value: ${key} = ${isList ? `[${quoted}]` : quoted}`
}
