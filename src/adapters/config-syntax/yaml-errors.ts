import { isCollection, isNode, isScalar, visit } from 'yaml'
import type { Document, Node, YAMLParseError } from 'yaml'
import type { SyntaxErrorCode } from '../../engine/ports.ts'

/** A syntax error's offset, with either an error code or the parser's own message. */
export type LocatedSyntaxError = readonly [
  at: number,
  what: SyntaxErrorCode | { readonly reason: string },
]

/** Maps a YAML parser error to a user-friendly error code and position. */
export function explainYamlError(
  text: string,
  document: Document,
  error: YAMLParseError,
): LocatedSyntaxError {
  const { code, message, pos } = error
  const [at] = pos
  const lineStart = text.lastIndexOf('\n', at - 1) + 1
  const [before, rest = ''] = [text.slice(lineStart, at), text.slice(at).split('\n', 1)[0]]
  const isFirst = before.trim() === ''
  switch (code) {
    case 'TAB_AS_INDENT':
      return [at, 'tab']
    case 'BLOCK_AS_IMPLICIT_KEY':
    case 'BLOCK_IN_FLOW':
      if (/:(?:\s|$)/.test(rest)) return [at, 'colon_in_value']
      return [at + rest.length + 1, 'below_value']
    case 'BAD_INDENT':
      if (!message.startsWith('Flow')) return [at, 'indent']
      return [
        findNodeStart(document, at, (node) => isCollection(node) && node.flow === true),
        'bracket',
      ]
    case 'MULTILINE_IMPLICIT_KEY':
      return [at, rest.trimStart().startsWith('- ') ? 'indent' : 'no_colon']
    case 'BAD_SCALAR_START':
      return [at, 'sign']
    case 'BAD_DQ_ESCAPE':
      return [at, 'escape']
    case 'MISSING_CHAR':
      if (message.includes('closing')) return [findNodeStart(document, at, isQuoted), 'quote']
      if (message.includes('followed by map values')) return [at, 'no_colon']
      if (message.includes('without -')) return [at, 'indent']
      break
    case 'UNEXPECTED_TOKEN':
      if (/flow-(?:seq|map)-end/.test(message)) return [at, 'closes_nothing']
      if (message.includes('block-seq-ind on same line')) return [at, 'list_in_line']
      if (/scalar|Not a YAML token/.test(message)) return [at, isFirst ? 'indent' : 'after_value']
      break
    default:
  }
  return [at, { reason: message }]
}

export function isQuoted(node: Node): boolean {
  return isScalar(node) && (node.type === 'QUOTE_DOUBLE' || node.type === 'QUOTE_SINGLE')
}

/**
 * Returns the start offset of an unterminated YAML node, such as a string without its closing
 * quote. The parser reports only `at`, the offset at which it expected the node to end.
 */
function findNodeStart(document: Document, at: number, matches: (node: Node) => boolean): number {
  let offset = at
  visit(document, (_key, node) => {
    if (!isNode(node)) return
    const [start = 0, , end = 0] = node.range ?? []
    if (start < at && end >= at - 1 && matches(node)) offset = start
  })
  return offset
}
