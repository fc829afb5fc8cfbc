import { partitionPoint } from '../../kernel/binary-search.ts'

/** The 1-based line and column of a TOML key and of the start of its value. */
interface KeyPosition {
  readonly line: number
  readonly column: number
  readonly value: { readonly line: number; readonly column: number }
}

/** The text offsets of a TOML value, from its first character to just past its last. */
export interface Span {
  readonly from: number
  readonly to: number
}

/**
 * The position of each TOML key, keyed by dotted path such as `dns.port`. Quotes are dropped, so
 * `"a.b"` and `a.b` have the same path.
 */
export type KeyPositions = ReadonlyMap<string, KeyPosition>

/**
 * Finds the positions of the keys in TOML text that the parser has already accepted. It recognizes
 * only the delimiters and does not validate syntax. Invalid text ends the scan early without an
 * error. If `isIndexed` is true, paths include list indexes, as in `hosts.0.name`, and a table
 * without a header has the position of its first key.
 */
export function locateTomlKeys(text: string, isIndexed: boolean = false): KeyPositions {
  return new Locator(text, isIndexed).run().places
}

/**
 * Returns the start and end offset of each value in TOML text, by dotted key such as `dns.port`.
 * For a table header such as `[dns]`, both offsets point to the end of the header's line.
 */
export function locateValues(text: string): ReadonlyMap<string, Span> {
  return new Locator(text, false).run().spans
}

class Locator {
  readonly #text: string
  readonly places = new Map<string, KeyPosition>()
  readonly spans = new Map<string, Span>()
  readonly #lineStarts: readonly number[]
  readonly #isIndexed: boolean
  /** The index of the latest `[[a.b]]` table, by path. */
  readonly #lastIndexes = new Map<string, number>()
  #offset = 0

  constructor(text: string, isIndexed: boolean) {
    this.#isIndexed = isIndexed
    this.#text = text
    this.#lineStarts = [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)]
  }

  run(): this {
    let section: readonly string[] = []
    for (
      this.#skip(/[\s]|#[^\n]*/y);
      this.#offset < this.#text.length;
      this.#skip(/[\s]|#[^\n]*/y)
    ) {
      const before = this.#offset
      if (this.#text[this.#offset] === '[') section = this.#header()
      else this.#pair(section)
      if (this.#offset === before) break
    }
    return this
  }

  /** Scans a table header, `[a.b]` or `[[a.b]]`, and returns its path. */
  #header(): readonly string[] {
    const isItem = this.#text.startsWith('[[', this.#offset)
    this.#skip(/[[ \t]/y)
    const start = this.#offset
    const path = this.#isIndexed ? this.#withIndexes(this.#key(), isItem) : this.#key()
    this.#skip(/[\] \t]/y)
    this.#recordPosition(path, start, start)
    this.#skip(/[^\n]/y)
    this.#recordSpan(path, this.#offset)
    return path
  }

  /** Inserts the current index after each key of a header that names a list of tables. */
  #withIndexes(keys: readonly string[], isItem: boolean): readonly string[] {
    const path: string[] = []
    for (const [at, key] of keys.entries()) {
      path.push(key)
      const name = path.join('.')
      const isNext = isItem && at === keys.length - 1
      if (isNext) this.#lastIndexes.set(name, (this.#lastIndexes.get(name) ?? -1) + 1)
      if (this.#lastIndexes.has(name)) path.push(String(this.#lastIndexes.get(name)))
    }
    return path
  }

  /** Scans an `a.b = value` pair in a table or an inline table. */
  #pair(section: readonly string[]): void {
    const start = this.#offset
    const path = [...section, ...this.#key()]
    this.#skip(/[= \t]/y)
    this.#recordPosition(path, start, this.#offset)
    const from = this.#offset
    this.#value(path)
    this.#recordSpan(path, from)
  }

  #key(): readonly string[] {
    const parts: string[] = []
    for (;;) {
      const part = this.#consume(/"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|[\w-]+/y)
      if (part === undefined) return parts
      parts.push(unquote(part))
      if (this.#consume(/[ \t]*\.[ \t]*/y) === undefined) return parts
    }
  }

  #value(path: readonly string[]): void {
    const opener = this.#text[this.#offset]
    let index = 0
    if (opener === '[') this.#bracketed(']', () => this.#item(path, index++))
    else if (opener === '{') this.#bracketed('}', () => this.#pair(path))
    else
      this.#consume(
        /"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|[^,\]}#\n]+/y,
      )
  }

  #item(list: readonly string[], index: number): void {
    const path = this.#isIndexed ? [...list, String(index)] : list
    this.#recordPosition(path, this.#offset, this.#offset)
    this.#value(path)
  }

  #bracketed(closer: string, part: () => void): void {
    this.#offset++
    for (;;) {
      this.#skip(/[\s,]|#[^\n]*/y)
      const before = this.#offset
      if (this.#text[this.#offset] === closer) {
        this.#offset++
        return
      }
      part()
      if (this.#offset === before) return
    }
  }

  #recordPosition(path: readonly string[], key: number, value: number): void {
    const name = path.join('.')
    if (this.places.has(name)) return
    if (this.#isIndexed && path.length > 1) this.#recordPosition(path.slice(0, -1), key, value)
    this.places.set(name, { ...this.#position(key), value: this.#position(value) })
  }

  #recordSpan(path: readonly string[], from: number): void {
    const name = path.join('.')
    const to = from + this.#text.slice(from, this.#offset).trimEnd().length
    if (!this.spans.has(name)) this.spans.set(name, { from, to })
  }

  #position(offset: number): { readonly line: number; readonly column: number } {
    const line = partitionPoint(this.#lineStarts, (start) => start <= offset) - 1
    return { line: line + 1, column: offset - (this.#lineStarts[line] ?? 0) + 1 }
  }

  #skip(pattern: RegExp): void {
    while (this.#consume(pattern) !== undefined);
  }

  /**
   * Consumes and returns the match of a sticky pattern at the current offset, or returns undefined.
   */
  #consume(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#offset
    const match = pattern.exec(this.#text)?.[0]
    if (match !== undefined) this.#offset += match.length
    return match
  }
}

/**
 * Removes the quotes from a TOML key. A key with escapes is left as written, because it cannot be a
 * valid setting and only its position matters.
 */
function unquote(part: string): string {
  const isPlain = part.startsWith("'") || (part.startsWith('"') && !part.includes('\\'))
  return isPlain ? part.slice(1, -1) : part
}
