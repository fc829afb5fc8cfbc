import { invalid, type CairnError } from '../../../kernel/errors.ts'
import { parseName, unescapeText } from '../name.ts'
import { parseSeconds } from '../../../kernel/seconds.ts'

/** One token of a zone file, with quotes removed but escapes still unresolved. */
export interface ZoneToken {
  readonly text: string
  readonly isQuoted: boolean
  /** The included file that contains the token. Undefined for the zone's main file. */
  readonly file?: string | undefined
  /** Line number of the token. Lines and columns count from 1, and columns are in characters. */
  readonly line: number
  readonly column: number
}

/** Maximum length of a character-string, excluding its length octet (RFC 1035 §3.3). */
const STRING_MAX = 255

/**
 * Cursor over the tokens of one zone file entry, with methods that parse the next token as a given
 * kind of value.
 */
export class TokenReader {
  readonly #tokens: readonly ZoneToken[]
  #at: number

  constructor(tokens: readonly ZoneToken[], at = 0) {
    this.#tokens = tokens
    this.#at = at
  }

  /** The most recently consumed token, used as the position of errors. */
  get last(): ZoneToken | undefined {
    return this.#tokens[Math.max(0, this.#at - 1)]
  }

  get hasMore(): boolean {
    return this.#at < this.#tokens.length
  }

  peek(): ZoneToken | undefined {
    return this.#tokens[this.#at]
  }

  take(label: string): ZoneToken {
    const token = this.#tokens[this.#at]
    if (token === undefined) throw zoneSyntaxError(`${label} is missing`)
    this.#at++
    return token
  }

  /** Consumes the next token if it is the unquoted `text`. Otherwise returns undefined. */
  takeIf(text: string): ZoneToken | undefined {
    const token = this.peek()
    return token?.text === text && !token.isQuoted ? this.take(text) : undefined
  }

  expectEnd(): void {
    if (this.hasMore)
      throw zoneSyntaxError(`unexpected "${shorten(this.take('nothing').text)}" at the end`)
  }

  name(label: string, origin: Uint8Array): Uint8Array {
    return parseName(this.take(label).text, origin)
  }

  integer(label: string, max: number): number {
    const { text } = this.take(label)
    const value = /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN
    if (value <= max) return value
    throw zoneSyntaxError(`${label} must be an integer from 0 to ${max}, got "${shorten(text)}"`)
  }

  /** Parses a duration, given in seconds or with units as in `1h30m`. */
  seconds(label: string): number {
    const { text } = this.take(label)
    const value = parseSeconds(text)
    if (value !== undefined) return value
    throw zoneSyntaxError(
      `${label} must be seconds or a duration such as 1h30m, got "${shorten(text)}"`,
    )
  }

  /** Returns the octets of the next token, with escapes resolved. */
  octets(label: string): number[] {
    return unescapeText(this.take(label).text).map((octet) => octet & 0xff)
  }

  /** Parses a character-string and returns it with its length octet. */
  characterString(label: string): number[] {
    const octets = this.octets(label)
    if (octets.length > STRING_MAX) {
      throw zoneSyntaxError(
        `${label} is ${octets.length} bytes long, above the limit of ${STRING_MAX}: ` +
          'split it into several strings, "…" "…"',
      )
    }
    return [octets.length, ...octets]
  }
}

/** Truncates untrusted text for use in an error message. */
export function shorten(text: string): string {
  return text.length > 40 ? `${text.slice(0, 40)}…` : text
}

export function zoneSyntaxError(message: string): CairnError {
  return invalid(message)
}
