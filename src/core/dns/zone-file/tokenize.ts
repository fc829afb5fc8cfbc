import type { ZoneToken } from '../rdata/token-reader.ts'
import type { ZoneDiagnostics, ZonePosition } from './diagnostics.ts'

/** One entry of a zone file: a line, or several lines joined by parentheses. */
export interface ZoneEntry {
  readonly tokens: readonly ZoneToken[]
  /** True if the line starts with whitespace, so it inherits the previous entry's owner. */
  readonly isOwnerBlank: boolean
}

/**
 * Splits a zone file into entries (RFC 1035 §5.1), handling comments, parentheses, quotes and
 * escapes in one linear pass. Reports and skips entries with syntax errors.
 */
export function* tokenize(
  text: string,
  errors: ZoneDiagnostics,
  file?: string,
): Generator<ZoneEntry> {
  const scanner = new Scanner(text, errors, file)
  for (let entry = scanner.next(); entry !== undefined; entry = scanner.next()) {
    if (entry.tokens.length > 0) yield entry
  }
}

class Scanner {
  readonly #text: string
  readonly #errors: ZoneDiagnostics
  /** File name for reported positions. Undefined for the zone's main file. */
  readonly #file: string | undefined
  #at: number
  #line = 1
  #lineStart: number
  #tokens: ZoneToken[] = []
  #openParens: ZonePosition[] = []
  #hasError = false

  constructor(text: string, errors: ZoneDiagnostics, file: string | undefined) {
    this.#text = text
    this.#errors = errors
    this.#file = file
    this.#at = text.startsWith('\uFEFF') ? 1 : 0
    this.#lineStart = this.#at
  }

  /**
   * Returns the next entry, or undefined at the end of the text. Blank and invalid lines yield
   * entries without tokens.
   */
  next(): ZoneEntry | undefined {
    if (this.#at >= this.#text.length) return undefined
    this.#tokens = []
    this.#openParens = []
    this.#hasError = false
    const first = this.#text.charAt(this.#at)
    while (this.#step());
    const open = this.#openParens.at(-1)
    if (open !== undefined) this.#fail(open, 'an opening parenthesis is never closed')
    return { tokens: this.#hasError ? [] : this.#tokens, isOwnerBlank: isSpace(first) }
  }

  /** Consumes the next lexical element. Returns false at the end of the entry. */
  #step(): boolean {
    const character = this.#text.charAt(this.#at)
    switch (character) {
      case '':
        return false
      case '\n':
        this.#newLine()
        return this.#openParens.length > 0
      case ' ':
      case '\t':
      case '\r':
      case NO_BREAK_SPACE:
        this.#at++
        return true
      case ';':
        this.#at = this.#endOfLine()
        return true
      case '(':
      case ')':
        this.#parenthesis(character)
        return true
      case '"':
        this.#quoted()
        return true
      default:
        this.#unquoted()
        return true
    }
  }

  #newLine(): void {
    this.#at++
    this.#line++
    this.#lineStart = this.#at
  }

  #parenthesis(character: string): void {
    const position = this.#position()
    this.#at++
    if (character === '(') this.#openParens.push(position)
    else if (this.#openParens.pop() === undefined)
      this.#fail(position, 'a closing parenthesis has no opening parenthesis')
  }

  #unquoted(): void {
    const start = this.#at
    while (this.#at < this.#text.length && !DELIMITERS.has(this.#text.charAt(this.#at)))
      this.#skip()
    this.#push(start, this.#at, false)
  }

  #quoted(): void {
    const position = this.#position()
    const start = ++this.#at
    for (;;) {
      const character = this.#text.charAt(this.#at)
      if (character === '' || character === '\n') {
        this.#fail(position, 'a quoted string is not closed on its line')
        return
      }
      if (character === '"') break
      this.#skip()
    }
    this.#push(start, this.#at, true)
    this.#at++
  }

  /** Advances past one character, or past a backslash and the character that it escapes. */
  #skip(): void {
    const isEscape = this.#text.charAt(this.#at) === '\\'
    this.#at++
    if (isEscape && this.#at < this.#text.length && this.#text.charAt(this.#at) !== '\n') this.#at++
  }

  #push(start: number, end: number, isQuoted: boolean): void {
    this.#tokens.push({
      text: this.#text.slice(start, end),
      isQuoted,
      file: this.#file,
      line: this.#line,
      column: start - this.#lineStart + (isQuoted ? 0 : 1),
    })
  }

  #endOfLine(): number {
    const end = this.#text.indexOf('\n', this.#at)
    return end === -1 ? this.#text.length : end
  }

  #position(): ZonePosition {
    return { file: this.#file, line: this.#line, column: this.#at - this.#lineStart + 1 }
  }

  #fail(position: ZonePosition, message: string): void {
    this.#hasError = true
    this.#errors.add(position, message)
  }
}

/** Treated as whitespace, because zone lines copied from web pages often contain it. */
const NO_BREAK_SPACE = '\u00A0'
const DELIMITERS: ReadonlySet<string> = new Set(` \t\r\n;()"${NO_BREAK_SPACE}`)

function isSpace(character: string): boolean {
  return character === ' ' || character === '\t' || character === NO_BREAK_SPACE
}
