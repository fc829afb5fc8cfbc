import { parseXml, XmlError } from '@rgrove/parse-xml'
import { parse as parseToml, TomlError } from 'smol-toml'
import { isAlias, isMap, isNode, isScalar, Lexer, parseAllDocuments, visit } from 'yaml'
import type { Document, Scalar } from 'yaml'
import type { ContentSyntaxError, SyntaxErrorCode } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { joinContinuationLines } from './yaml-continuations.ts'
import { explainYamlError, type LocatedSyntaxError } from './yaml-errors.ts'

/** The user-facing message for each syntax error code. The messages avoid parser terminology. */
const SYNTAX_MESSAGES: Readonly<Record<SyntaxErrorCode, string>> = {
  tab: 'use spaces instead of tabs',
  indent: 'the indentation of this line does not match the surrounding lines',
  below_value: 'unexpected indentation: the key on the previous line already has a value',
  no_colon: 'expected a colon and a space after the key',
  colon_in_value: 'a value that contains a colon followed by a space must be quoted',
  after_value: 'unexpected text after the value: quote the whole value',
  list_in_line: 'a list must start on a new line',
  quote: 'the string that starts here has no closing quote',
  bracket: 'this bracket is not closed, or its content is not indented',
  closes_nothing: 'this closing bracket has no matching opening bracket',
  sign: 'a value that starts with this character must be quoted',
  escape: 'invalid escape sequence: write a literal backslash as two backslashes',
  slash: 'write / without a backslash',
  anchor: 'unknown anchor: a string that starts with * must be quoted',
  tag: 'unknown tag: a string that starts with ! must be quoted',
  twice: 'duplicate key',
  character: 'YAML does not allow this character',
  mark: 'save the file without a byte order mark',
  json_end: 'unexpected end of input: a closing quote or bracket is missing',
  json_comma: 'expected a comma or a closing bracket',
  json_name: 'expected a double-quoted key: add the quotes, or remove the trailing comma',
  json_colon: 'expected a colon after the key',
  json_line: 'a string cannot span lines: the closing quote is missing',
  json_rest: 'unexpected text after the end of the JSON value',
  json_value: 'expected a value: strings must be in double quotes',
}

/** Syntax checkers by Nacos content type. Other types are not checked. */
const CHECKERS: Readonly<Record<string, (text: string) => ContentSyntaxError | undefined>> = {
  json: checkJson,
  yaml: checkYaml,
  toml: checkToml,
  xml: checkXml,
  properties: checkProperties,
}

/** Returns the first syntax error, or undefined if there is none or the type has no checker. */
export function findSyntaxError(type: string, text: string): ContentSyntaxError | undefined {
  return CHECKERS[type]?.(text)
}

/** The byte order mark, which Notepad prepends to files. Most parsers reject it. */
const BOM = '\uFEFF'

function checkJson(text: string): ContentSyntaxError | undefined {
  if (text.startsWith(BOM)) return errorAt(text, 0, 'mark')
  const message = jsonError(text)
  if (message === undefined) return undefined
  // V8 does not always report a position, so binary-search for the longest valid JSON prefix.
  let good = 0
  let bad = text.length
  while (bad - good > 1) {
    const middle = (good + bad) >> 1
    if (isJsonPrefix(text.slice(0, middle))) good = middle
    else bad = middle
  }
  const reason = message
    .replace(/ in JSON at .*| is not valid JSON$/, '')
    .replace(/, (?:\.{3})?".*/s, '')
  const code = JSON_ERROR_CODES.find(([pattern]) => pattern.test(message))?.[1]
  return errorAt(text, isJsonPrefix(text) ? text.length : good, code ?? { reason })
}

/** Maps V8's JSON error messages to error codes. */
const JSON_ERROR_CODES: readonly (readonly [RegExp, SyntaxErrorCode])[] = [
  [/^Unexpected end|^Unterminated string/, 'json_end'],
  [/^Expected ',' or/, 'json_comma'],
  [/^Expected ':'/, 'json_colon'],
  [/property name/, 'json_name'],
  [/^Bad control character/, 'json_line'],
  [/^Bad escaped character/, 'escape'],
  [/after JSON/, 'json_rest'],
  [/^Unexpected token/, 'json_value'],
]

function jsonError(text: string): string | undefined {
  try {
    JSON.parse(text)
    return undefined
  } catch (error) {
    return errorMessage(error)
  }
}

function isJsonPrefix(text: string): boolean {
  const message = jsonError(text) ?? ''
  return /^$|end of JSON input/.test(message) || message.includes(`at position ${text.length} `)
}

/**
 * Returns the first syntax error in YAML text. Valid YAML 1.2 that SnakeYAML rejects also counts as
 * an error, because Spring parses configs with SnakeYAML.
 */
function checkYaml(text: string): ContentSyntaxError | undefined {
  const unprintableAt = text.search(UNPRINTABLE)
  if (unprintableAt >= 0) return errorAt(text, unprintableAt, 'character')
  let result = findYamlError(text)
  for (let parsed = 0; typeof result === 'string'; parsed += text.length) {
    result = findYamlError(result, parsed < REPARSED_MAX)
  }
  return result && errorAt(text, ...result)
}

/** Each value with unindented lines costs another parse. This limits their total characters. */
const REPARSED_MAX = 2 ** 21

/** Returns the first error, or an equivalent text of the same length to check instead. */
function findYamlError(
  text: string,
  mayJoin: boolean = true,
): LocatedSyntaxError | string | undefined {
  // The parser's own duplicate key check is quadratic, and `strict` only concerns style.
  const options = { uniqueKeys: false, strict: false, prettyErrors: false } as const
  for (const document of parseAllDocuments(text, { ...options, logLevel: 'silent' })) {
    const [error] = document.errors
    if (error !== undefined) {
      const joined = mayJoin ? joinContinuationLines(text, document, error.pos[0]) : undefined
      return joined ?? explainYamlError(text, document, error)
    }
    const problem = findNodeError(text, document)
    if (problem !== undefined) return problem
  }
  const tab = text.includes('\t') ? findStrayTab(text) : -1
  return tab < 0 ? undefined : [tab, 'tab']
}

/** Matches characters that YAML does not allow (YAML 1.2, chapter 5.1). */
const UNPRINTABLE = /[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u

/**
 * Finds errors that are visible only in the parsed nodes: unknown anchors, duplicate keys,
 * escaped slashes, and strings that are read as tags.
 */
function findNodeError(text: string, document: Document): LocatedSyntaxError | undefined {
  const anchors = new Set<string>()
  let problem: LocatedSyntaxError | undefined
  visit(document, (_key, node) => {
    if (!isNode(node)) return undefined
    const [start = 0, end = 0] = node.range ?? []
    if (isAlias(node) && !anchors.has(node.source)) {
      problem = [start, 'anchor']
    } else if (isMap(node)) {
      const duplicateAt = findDuplicateKey(node.items)
      if (duplicateAt !== undefined) problem = [duplicateAt, 'twice']
    } else if (isScalar(node) && isTagWithoutValue(node)) {
      problem = [Math.max(0, text.lastIndexOf(node.tag ?? '!', start)), 'tag']
    } else if (isScalar(node) && node.type === 'QUOTE_DOUBLE') {
      const at = findEscape(text.slice(start, end), '\\/')
      if (at >= 0) problem = [start + at, 'slash']
    }
    if (!isAlias(node) && node.anchor !== undefined) anchors.add(node.anchor)
    return problem === undefined ? undefined : visit.BREAK
  })
  return problem
}

/**
 * Returns true for `password: !Secret123`, which is an empty value with an application's own tag.
 * Such a tag before a value, as in `!Ref name`, is probably meant, and so is a standard tag.
 */
function isTagWithoutValue({ tag, type, source }: Scalar): boolean {
  return tag !== undefined && /^!./.test(tag) && type === 'PLAIN' && source === ''
}

/** The marker that the YAML lexer emits before an unquoted scalar. */
const PLAIN = '\u001F'
/** Other markers that the YAML lexer emits and that are not part of the source text. */
const MARKS = new Set(['\u0002', '\u0018'])

/**
 * Returns the offset of the first tab that is used as whitespace between YAML tokens, or −1 if
 * there is none. Tabs inside a scalar or directly after an unquoted scalar are allowed.
 */
function findStrayTab(text: string): number {
  let at = 0
  let isPlain = false
  let isNextPlain = false
  for (const token of new Lexer().lex(text)) {
    if (token === PLAIN) isNextPlain = true
    if (token === PLAIN || MARKS.has(token)) continue
    if (!isPlain && /^[ \t]*$/.test(token) && token.includes('\t')) return at + token.indexOf('\t')
    at += token.length
    isPlain = isNextPlain
    isNextPlain = false
  }
  return -1
}

/** Returns the offset of the first duplicate key, or undefined if there is none. */
function findDuplicateKey(items: readonly { readonly key: unknown }[]): number | undefined {
  const seen = new Set<unknown>()
  for (const { key } of items) {
    if (!isScalar(key) || key.value === '<<') continue
    if (seen.has(key.value)) return key.range?.[0] ?? 0
    seen.add(key.value)
  }
  return undefined
}

function checkToml(text: string): ContentSyntaxError | undefined {
  try {
    // Java integers have 64 bits.
    parseToml(text, { integersAsBigInt: true })
    return undefined
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    const [reason = ''] = error.message.replace('Invalid TOML document: ', '').split('\n')
    return { line: error.line, column: error.column, reason }
  }
}

function checkXml(text: string): ContentSyntaxError | undefined {
  // The parser ignores entity declarations in the DTD.
  const entities = text.includes('<!ENTITY') ? { resolveUndefinedEntity: () => '' } : {}
  try {
    parseXml(text, entities)
    return undefined
  } catch (error) {
    if (!(error instanceof XmlError)) throw error
    const [reason = ''] = error.message.split(/:| \(line |\n/)
    return { line: error.line, column: error.column, reason }
  }
}

/** Matches a comment, or a logical line including its continuation lines, in a properties file. */
const PROPERTY_LINE = /[ \t\f]*[#!][^\r\n]*|(?:\\(?:\r\n|[^])|[^\\\r\n])+/g

/**
 * Checks a properties file. Java accepts any text except an incomplete `\uXXXX`, and treats a byte
 * order mark as part of the first key.
 */
function checkProperties(text: string): ContentSyntaxError | undefined {
  if (text.startsWith(BOM)) return errorAt(text, 0, 'mark')
  for (const { 0: line, index } of text.matchAll(PROPERTY_LINE)) {
    if (/^[ \t\f]*[#!]/.test(line)) continue
    const at = findEscape(line, '\\u')
    if (at >= 0)
      return errorAt(text, index + at, {
        reason: 'four hexadecimal digits must follow \\u',
      })
  }
  return undefined
}

/**
 * Returns the offset of the escape `sequence` in `text`, or −1. If `sequence` is `\u`, only an
 * occurrence that lacks its four hex digits matches.
 */
function findEscape(text: string, sequence: string): number {
  for (const { 0: escape, index } of text.matchAll(/\\(?:u[\da-fA-F]{4}|[^])/g)) {
    if (escape === sequence) return index
  }
  return -1
}

function errorAt(text: string, at: number, cause: LocatedSyntaxError[1]): ContentSyntaxError {
  const before = text.slice(0, at)
  const position = { line: before.split('\n').length, column: at - before.lastIndexOf('\n') }
  return typeof cause === 'string'
    ? { ...position, reason: SYNTAX_MESSAGES[cause], code: cause }
    : { ...position, ...cause }
}
