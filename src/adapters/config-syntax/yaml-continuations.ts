import { isCollection, isNode, visit, type Document } from 'yaml'
import { isQuoted } from './yaml-errors.ts'

// YAML requires the further lines of a quoted string or a bracket to be indented, but SnakeYAML
// ignores their indentation. Putting such a value on one line lets the parser accept it too.

/** A quoted string, a comment, a bracket, or an unquoted scalar, which may contain quotes. */
const TOKEN = new RegExp(
  [
    /"(?:[^"\\]|\\[^])*"|'(?:[^']|'')*'/,
    /#.*|[[\]{}]|[!&][^\s,[\]{}]+/,
    /[^\s,:[\]{}](?:[^\s,:[\]{}]|:(?=[^\s,[\]{}])| +(?=[^\s#]))*/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
)
const DOCUMENT_MARKER = /\n(?:---|\.\.\.)\s/
const LINE_END = /[ \t]*(?:#|\r|\n|$)/y

/**
 * Replaces the line breaks and comments of the value that the parser abandoned at offset `at` with
 * spaces, so that all offsets stay valid. Returns undefined if the value is on one line or is
 * not closed at the end of a line.
 */
export function joinContinuationLines(
  text: string,
  document: Document,
  at: number,
): string | undefined {
  const start = findOutermostValue(document, at)
  if (start === undefined) return undefined
  const rest = text.slice(start)
  let joined = ''
  let depth = 0
  for (const { 0: token, index } of rest.matchAll(TOKEN)) {
    joined += rest.slice(joined.length, index)
    joined += token.startsWith('#') ? ' '.repeat(token.length) : token
    if (token === '[' || token === '{') depth++
    if (token === ']' || token === '}') depth--
    if (depth === 0) break
  }
  LINE_END.lastIndex = joined.length
  const isClosed = depth === 0 && LINE_END.test(rest) && !DOCUMENT_MARKER.test(joined)
  if (!isClosed || !joined.includes('\n')) return undefined
  return text.slice(0, start) + joined.replaceAll(/[\r\n]/g, ' ') + rest.slice(joined.length)
}

function findOutermostValue(document: Document, at: number): number | undefined {
  let offset: number | undefined
  visit(document, (_key, node) => {
    if (!isNode(node)) return undefined
    const [start = 0, , end = 0] = node.range ?? []
    const isDelimited = isQuoted(node) || (isCollection(node) && node.flow === true)
    if (!isDelimited || start >= at || end < at - 1) return undefined
    offset = start
    return visit.BREAK
  })
  return offset
}
