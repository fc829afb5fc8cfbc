import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { parse, TomlError } from 'smol-toml'
import { isOtherEncoding } from './utf8-check.ts'
import type * as positions from './toml-positions.ts'
import { parseDuration } from '../../kernel/duration.ts'
import { parseSize } from '../../kernel/size.ts'
import { parseTimeOfDay } from '../../kernel/time.ts'

/** A successfully parsed TOML file, with the position of each key. */
export interface TomlFile {
  readonly path: string
  readonly tables: Readonly<Record<string, unknown>>
  readonly places: positions.KeyPositions
}

/** An error or warning about the settings, with its location. */
export interface SettingsError {
  /** The location of the error: `file:line:column`, an environment variable or a flag. */
  readonly where: string
  /** The error message. */
  readonly what: string
  /** True for a secret's own file, which ordinary users are not meant to read. */
  readonly isInSecretFile?: boolean
  /** The path of a secret's file, if the error is that the file does not exist. */
  readonly missingFile?: string | undefined
}

/**
 * Parses a TOML file, checking only its syntax. Keys are validated later against the setting
 * definitions. In a `data` file, users choose the keys, so `constructor` is an ordinary key, and
 * list items have positions.
 */
export function parseToml(
  path: string,
  text: string,
  kind: 'settings' | 'data' = 'settings',
): TomlFile | SettingsError {
  if (isOtherEncoding(text))
    return { where: `${path}:1:1`, what: 'not valid UTF-8; save the file as UTF-8' }
  try {
    const tables = parse(text, {
      maxDepth: 16,
      unsafeKeyBehaviour: kind === 'data' ? 'keep' : 'throw',
      integersAsBigInt: 'asNeeded',
    })
    let places: positions.KeyPositions | undefined
    return {
      path,
      tables,
      get places() {
        return (places ??= loadPositions().locateTomlKeys(text, kind === 'data'))
      },
    }
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    const [first = ''] = error.message.split('\n')
    const line = text.split('\n')[error.line - 1] ?? ''
    const message = quotingAdvice(line) ?? first.replace('Invalid TOML document: ', '')
    const what = /\P{ASCII}/u.test(line) ? `${message}; ${LOOKALIKE_ADVICE}` : message
    return { where: `${path}:${error.line}:${error.column}`, what }
  }
}

/**
 * Loads the second TOML parser, which finds positions. Every command reads the settings, but few
 * need a position, and a static import would add several milliseconds to the start of each.
 */
function loadPositions(): typeof positions {
  const path = fileURLToPath(new URL('./toml-positions.ts', import.meta.url))
  // oxlint-disable-next-line typescript/no-unsafe-return
  return createRequire(import.meta.url)(path)
}

/** Word processors and input methods substitute similar characters for TOML's punctuation. */
const LOOKALIKE_ADVICE =
  'check the line for typographic quotes, full-width punctuation and non-breaking spaces'

/**
 * Returns true for an address, duration, size, time or keyword, which TOML accepts only in quotes.
 * Other unquoted values may be secrets, which an error must not repeat.
 */
function needsQuotes(value: string): boolean {
  const isAddress = /^(?:\d+(?:\.\d+){3}[\d/:]*|[\da-f:]*::[\da-f:/]*)$/.test(value)
  const quantity = parseDuration(value) ?? parseSize(value) ?? parseTimeOfDay(value)
  return isAddress || quantity !== undefined || /^(?:yes|no|on|off|localhost)$/i.test(value)
}

const ADVICE_LINE_MAX = 200

/** Returns the corrected line if its value lacks quotes, or undefined for any other error. */
function quotingAdvice(line: string): string | undefined {
  if (line.length > ADVICE_LINE_MAX) return undefined
  const [, key, value = ''] = /^\s*([\w.]+)\s*=([^#]*)/.exec(line) ?? []
  const list = /^\[(.*)\]$/.exec(value.trim())?.[1]
  const items = (list ?? value).split(',').map((item) => item.trim())
  if (!items.every(needsQuotes)) {
    // A value such as host:8848 or a URL may contain a password, so the advice omits it.
    return /^\s*[a-z][\w.-]*:[^\s"']+\s*$/i.test(value)
      ? `quote the value: ${key} = "…"`
      : undefined
  }
  const quoted = items.map((item) => `"${item}"`).join(', ')
  const isList = list !== undefined || items.length > 1
  return `quote the value: ${key} = ${isList ? `[${quoted}]` : quoted}`
}
