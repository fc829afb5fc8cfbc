import { ParseError, parseTOML, type AST } from 'toml-eslint-parser'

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

/** A table header, a key with its value, or an item of a list. */
interface Entry {
  /** The keys that lead to the entry. A number is an index in a list. */
  readonly path: readonly (string | number)[]
  readonly key: AST.TOMLNode
  /** A header has no value of its own, so this is its key too. */
  readonly value: AST.TOMLNode
}

/**
 * Finds the positions of the keys in TOML text. Invalid text has none. If `isIndexed` is true,
 * paths include list indexes, as in `hosts.0.name`, and a table without a header has the position
 * of its first key.
 */
export function locateTomlKeys(text: string, isIndexed: boolean = false): KeyPositions {
  const places = new Map<string, KeyPosition>()
  for (const { path, key, value } of listEntries(text)) {
    const position = { ...startOf(key), value: startOf(value) }
    const names = isIndexed ? path.map((_, i) => path.slice(0, i + 1).join('.')) : [nameOf(path)]
    for (const name of names) places.getOrInsert(name, position)
  }
  return places
}

/**
 * Returns the start and end offset of each value in TOML text, by dotted key such as `dns.port`.
 * For a table header such as `[dns]`, both offsets point to the end of the header's line.
 */
export function locateValues(text: string): ReadonlyMap<string, Span> {
  const spans = new Map<string, Span>()
  for (const { path, value } of listEntries(text)) {
    const [from, to] = value.range
    if (value.type === 'TOMLKey') {
      const lineEnd = to + text.slice(to).search(/\r?\n|$/)
      spans.getOrInsert(nameOf(path), { from: lineEnd, to: lineEnd })
    } else spans.getOrInsert(nameOf(path), { from, to })
  }
  return spans
}

function nameOf(path: Entry['path']): string {
  return path.filter((part) => typeof part === 'string').join('.')
}

function startOf({ loc: { start } }: AST.TOMLNode): KeyPosition['value'] {
  return { line: start.line, column: start.column + 1 }
}

/** Yields the entries of TOML text in their order, each before the entries within it. */
function* listEntries(text: string): Iterable<Entry> {
  let program: AST.TOMLProgram
  try {
    // The parser rejects a byte order mark. A space in its place keeps the offsets.
    program = parseTOML(text.replace(/^\uFEFF/, ' '))
  } catch (error) {
    if (error instanceof ParseError) return
    throw error
  }
  for (const node of program.body[0].body) {
    if (node.type === 'TOMLKeyValue') yield* listPairs([], [node])
    else {
      yield { path: node.resolvedKey, key: node.key, value: node.key }
      yield* listPairs(node.resolvedKey, node.body)
    }
  }
}

function* listPairs(table: Entry['path'], pairs: readonly AST.TOMLKeyValue[]): Iterable<Entry> {
  for (const { key, value } of pairs) {
    const names = key.keys.map((part) => (part.type === 'TOMLBare' ? part.name : part.value))
    yield* listNested({ path: [...table, ...names], key, value })
  }
}

function* listNested(entry: Entry): Iterable<Entry> {
  const { path, value } = entry
  yield entry
  if (value.type === 'TOMLInlineTable') yield* listPairs(path, value.body)
  if (value.type !== 'TOMLArray') return
  for (const [index, item] of value.elements.entries()) {
    yield* listNested({ path: [...path, index], key: item, value: item })
  }
}
