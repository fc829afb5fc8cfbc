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
const CHUNKED = /\ntransfer-encoding:[^\n]*chunked/i
const LAST_CHUNK = '\n0\r\n\r\n'
const CONNECTION_CLOSE = /\nconnection:[^\n]*close/i
const SWITCHING_PROTOCOLS = 101
const STATUSES_WITHOUT_BODY: ReadonlySet<number> = new Set([204, 304])

export interface HttpRequest {
  readonly version: '1.0' | '1.1'
  readonly path: string
  readonly host: string
  /** Each header replaces a default or an earlier header of the same name. */
  readonly headers: readonly (readonly [name: string, value: string])[]
  /** True to ask the server to leave the connection open. */
  readonly keepsAlive?: boolean
}

export interface HttpResponse {
  readonly status: number
  /** The part of the body that has arrived, as Latin-1, without any decoding. */
  readonly body: string
  /** True if the whole body has arrived. Always false if only the connection's end can show it. */
  readonly isComplete: boolean
  /** True if the headers say that the connection can stay open after the body. */
  readonly staysOpen: boolean
}

/** What the headers of a response say about its end. */
interface Framing {
  /** The length of the body. Undefined if the body ends with the connection. */
  readonly length: number | 'chunked' | undefined
  readonly staysOpen: boolean
}

/** Formats the value of a `Host` header, which omits the scheme's default port. */
export function hostHeader(host: string, port: number, isTls: boolean): string {
  const name = isIPv6(host) ? `[${host}]` : host
  return port === (isTls ? 443 : 80) ? name : `${name}:${port}`
}

/**
 * Sends a GET request, and calls `onResponse` once the final response's headers are complete and
 * again whenever its body grows. Only the status line must be valid, so that the careless responses
 * of shell scripts pass as they do with curl. No second request follows, so this is safe.
 */
export function exchangeHttp(
  connection: ProbeConnection,
  request: HttpRequest,
  onResponse: (response: HttpResponse) => void,
): void {
  let text = ''
  let interim = 0
  /** The head of the final response, once `text` holds only its body. */
  let final: (Framing & { readonly status: number }) | undefined
  /** The length of the start of `text` in which the headers do not end. */
  let searched = 0
  const { socket } = connection
  // A script may close the connection without a blank line after its headers.
  const onEnd = (): void => {
    const status = statusOf(text)
    if (status === undefined || !isFinal(status)) return
    onResponse({ status, body: '', isComplete: false, staysOpen: false })
  }
  socket.once('end', onEnd)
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
      const head = text.slice(0, blankLine.lastIndex)
      text = text.slice(blankLine.lastIndex)
      searched = 0
      if (isFinal(status)) final = { status, ...readFraming(status, head) }
      else if (++interim > INTERIM_MAX) return connection.fail('no_http')
    }
    socket.off('end', onEnd)
    const { status, length, staysOpen } = final
    onResponse({ status, body: text, isComplete: hasWholeBody(text, length), staysOpen })
  })
  socket.write(encodeRequest(request), 'latin1')
}

function readFraming(status: number, head: string): Framing {
  const length = readLength(status, head)
  const isPersistent = head.startsWith('HTTP/1.1') && !CONNECTION_CLOSE.test(head)
  return { length, staysOpen: isPersistent && length !== undefined }
}

function readLength(status: number, head: string): Framing['length'] {
  if (STATUSES_WITHOUT_BODY.has(status)) return 0
  if (CHUNKED.test(head)) return 'chunked'
  const digits = CONTENT_LENGTH.exec(head)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

function hasWholeBody(body: string, length: Framing['length']): boolean {
  // An empty body has no line before its last chunk.
  if (length === 'chunked') return `\n${body.slice(-LAST_CHUNK.length)}`.endsWith(LAST_CHUNK)
  return length !== undefined && body.length >= length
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

function encodeRequest({ version, path, host, headers, keepsAlive }: HttpRequest): string {
  const all = [
    ['Host', host],
    ['User-Agent', 'cairn-check'],
    ['Accept', '*/*'],
    ['Connection', keepsAlive === true ? 'keep-alive' : 'close'],
    ...headers,
  ] as const
  const lines = new Map(all.map(([name, value]) => [name.toLowerCase(), `${name}: ${value}\r\n`]))
  return `GET ${path} HTTP/${version}\r\n${[...lines.values()].join('')}\r\n`
}
