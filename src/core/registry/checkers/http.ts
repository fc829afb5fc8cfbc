import { requireNumber, readPairs } from '../../../kernel/json.ts'
import type { CheckerKind } from './checker-type.ts'
import type { HttpChecker } from './checker.ts'

export const HTTP_CHECKER: CheckerKind<HttpChecker> = {
  template: { path: '', headers: '', expectedResponseCode: 200 },
  parse(input) {
    const expected = input.integer('expectedResponseCode', 200)
    const path = input.text('path')
    const headers = parseHeaders(input.text('headers'))
    const isStatus = expected >= 100 && expected <= 599
    if (!isStatus || !/^(?:\/[!-~]*)?$/.test(path) || headers === undefined) return undefined
    return { type: 'HTTP', path, headers, expected }
  },
  toJson({ type, path, headers, expected }) {
    const pairs = headers.map((header) => header.join(':'))
    return { type, path, headers: pairs.join('|'), expectedResponseCode: expected }
  },
  load({ path, headers, expected }) {
    const request = { path: String(path), headers: readPairs(headers) }
    return { type: 'HTTP', ...request, expected: requireNumber(expected) }
  },
  timeoutMs: 500,
  port: 'cluster',
}

/**
 * Parses `name:value|name:value`. Returns undefined for characters that RFC 9110 §5.5 does not
 * allow.
 */
function parseHeaders(text: string): HttpChecker['headers'] | undefined {
  const headers: (readonly [string, string])[] = []
  for (const piece of text.split('|')) {
    if (piece === '') continue
    const match = /^([\w!#$%&'*+.^`~-]+):([\t -~]*)$/.exec(piece.trim())
    if (match === null) return undefined
    headers.push([match[1] ?? '', (match[2] ?? '').trim()])
  }
  return headers
}
