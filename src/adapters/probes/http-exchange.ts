import { isIPv6 } from 'node:net'
import type { ProbeConnection } from './connection.ts'

/** Maximum bytes read during a check. It is also the limit of curl for the headers. */
const RESPONSE_BYTES_MAX = 307_200
/** Maximum number of interim responses, such as `103 Early Hints`. */
const INTERIM_MAX = 10
const STATUS_LINE = /^[\r\n]{0,4}HTTP\/\d(?:\.\d)? +([1-9]\d\d)\s/
/** A status line that has not matched within this many characters never will. */
const STATUS_LENGTH_MAX = 32
const CONTENT_LENGTH = /\ncontent-length: *(\d+)/i
const SWITCHING_PROTOCOLS = 101

export interface HttpRequest {
  readonly version: '1.0' | '1.1'
  readonly path: string
  readonly host: string
  /** Each header replaces a default or an earlier header of the same name. */
  readonly headers: readonly (readonly [name: string, value: string])[]
}

export interface HttpResponse {
  readonly status: number
  /** The part of the body that has arrived, as Latin-1, without any decoding. */
  readonly body: string
  /** True if a `Content-Length` header shows that the whole body has arrived. */
  readonly isComplete: boolean
}

/** Formats the value of a `Host` header, which omits the scheme's default port. */
export function hostHeader(host: string, port: number, isTls: boolean): string {
  const name = isIPv6(host) ? `[${host}]` : host
  return port === (isTls ? 443 : 80) ? name : `${name}:${port}`
}

/**
 * Sends a GET request, and calls `onResponse` once the final response's headers are complete and
 * again whenever its body grows. Only the status line must be valid, so that the careless responses
 * of shell scripts pass as they do with curl. The connection is never reused, so this is safe.
 */
export function exchangeHttp(
  connection: ProbeConnection,
  request: HttpRequest,
  onResponse: (response: HttpResponse) => void,
): void {
  let text = ''
  let interim = 0
  /** The status of the final response, once `text` holds only its body. */
  let final: number | undefined
  /** The length of the start of `text` in which the headers do not end. */
  let searched = 0
  let bodyLength = Number.NaN
  connection.read(RESPONSE_BYTES_MAX, (chunk) => {
    text += chunk.toString('latin1')
    while (final === undefined) {
      const status = statusOf(text)
      if (status === undefined)
        return mayBecomeStatus(text) ? undefined : connection.fail('no_http')
      const blankLine = /\n\r?\n/g
      blankLine.lastIndex = Math.max(searched, 'HTTP/'.length)
      searched = text.length - 2
      if (!blankLine.test(text)) return
      bodyLength = Number(CONTENT_LENGTH.exec(text.slice(0, blankLine.lastIndex))?.[1])
      text = text.slice(blankLine.lastIndex)
      searched = 0
      if (isFinal(status)) final = status
      else if (++interim > INTERIM_MAX) return connection.fail('no_http')
    }
    onResponse({ status: final, body: text, isComplete: text.length >= bodyLength })
  })
  // A script may close the connection without a blank line after its headers.
  connection.socket.once('end', () => {
    const status = final === undefined ? statusOf(text) : undefined
    if (status !== undefined && isFinal(status)) onResponse({ status, body: '', isComplete: false })
  })
  connection.socket.write(encodeRequest(request), 'latin1')
}

function statusOf(text: string): number | undefined {
  const status = STATUS_LINE.exec(text.slice(0, STATUS_LENGTH_MAX))?.[1]
  return status === undefined ? undefined : Number(status)
}

function mayBecomeStatus(text: string): boolean {
  const start = text.trimStart()
  const isCut = text.length < STATUS_LENGTH_MAX && !start.includes('\n')
  return isCut && 'HTTP/'.startsWith(start.slice(0, 'HTTP/'.length))
}

function isFinal(status: number): boolean {
  return status >= 200 || status === SWITCHING_PROTOCOLS
}

function encodeRequest({ version, path, host, headers }: HttpRequest): string {
  const all = [
    ['Host', host],
    ['User-Agent', 'cairn-check'],
    ['Accept', '*/*'],
    ['Connection', 'close'],
    ...headers,
  ] as const
  const lines = new Map(all.map(([name, value]) => [name.toLowerCase(), `${name}: ${value}\r\n`]))
  return `GET ${path} HTTP/${version}\r\n${[...lines.values()].join('')}\r\n`
}
