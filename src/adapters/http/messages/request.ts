import { isAscii } from 'node:buffer'
import type { IncomingMessage } from 'node:http'
import { holdOpen, type HttpExchange } from './exchange.ts'
import { isMultipart, readMultipartFields, readMultipartParts } from './forms.ts'
import {
  parseParams,
  rejectEncoding,
  withMultipartFields,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { candidateCharsets, declaredCharset, utf16CharsetOf } from './charsets.ts'
import { decodeText } from '../../../kernel/charsets.ts'
import { UTF8_FORM } from '../../../core/nacos/percent-decode.ts'

/**
 * Matches the routes that store no text although they use POST or PUT. Go 1.x clients do not escape
 * `%` in heartbeats, and rejecting those would remove live instances.
 */
const STORES_NO_TEXT = /\/(?:beat|listener|login)$/

/** Returns true if the request may store its parameters, which must therefore not be garbled. */
function storesText({ method }: IncomingMessage, route: string): boolean {
  const isWrite = method === 'POST' || method === 'PUT' || method === 'PATCH'
  return isWrite && !STORES_NO_TEXT.test(route)
}

/** Merges the query and form parameters of a request. */
function paramsOf({ request, body, route }: HttpExchange): RequestParams {
  const { headers, url = '' } = request
  const parse = (form: string, encoding = UTF8_FORM): RequestParams =>
    parseParams(queryOf(url), form, encoding, storesText(request, route))
  if (!(body instanceof Buffer)) return parse(typeof body === 'string' ? body : '')
  if (isMultipart(headers['content-type'] ?? '')) {
    return withMultipartFields(parse(''), readMultipartFields(headers, body))
  }
  const utf16 = decodeUtf16(request, body)
  if (utf16 !== undefined) return parse(utf16)
  const charsets = candidateCharsets(headers, isAscii(body))
  return parse(body.toString('latin1'), { charsets, isBinary: true })
}

/** Decodes a body in UTF-16. Returns undefined if the body has another charset. */
function decodeUtf16({ headers }: IncomingMessage, body: Buffer): string | undefined {
  const charset = utf16CharsetOf(body, declaredCharset(headers['content-type'] ?? ''))
  if (charset === undefined) return undefined
  return decodeText(body, [charset])?.replace(/^\uFEFF/, '') ?? rejectEncoding('the request body')
}

/** Returns the path of a URL, without the query and with repeated slashes collapsed. */
export function urlPathOf(url: string): string {
  const end = url.indexOf('?')
  const path = end === -1 ? url : url.slice(0, end)
  // A request line may have a whole URL (RFC 9112 §3.2.2).
  return path.includes('//') ? path.replace(/^https?:\/\/[^/]*/i, '').replace(/\/{2,}/g, '/') : path
}

/**
 * Returns the query string. It is pure ASCII, because Node's parser rejects other raw bytes, as
 * Tomcat does.
 */
function queryOf(url: string): string {
  const start = url.indexOf('?')
  return start === -1 ? '' : url.slice(start + 1)
}

const NO_PARAMS: RequestParams = new Map()

/** What decides whether a write is too old to be carried out. */
export type RequestAge = Pick<ApiRequest, 'sentAfter' | 'isAbandoned' | 'arrivedAt'>
export const NEVER_STALE: RequestAge = {
  sentAfter: Infinity,
  isAbandoned: undefined,
  arrivedAt: Infinity,
}

/** An HTTP request as endpoint parsers see it: path, parameters, headers and body. */
export class ApiRequest {
  readonly #exchange: HttpExchange
  /**
   * Identifies the last server stall (a pause of the event loop) that ended before the client sent
   * this request. The value is the stall's sequence number, not a time.
   */
  readonly sentAfter: number
  /** Returns true if the client has given the request up. */
  readonly isAbandoned: (() => boolean) | undefined
  /** The monotonic time at which a write reached this host, to within a tick. */
  readonly arrivedAt: number
  #params: RequestParams

  constructor(
    exchange: HttpExchange,
    { sentAfter, isAbandoned, arrivedAt }: RequestAge = NEVER_STALE,
  ) {
    this.arrivedAt = arrivedAt
    this.isAbandoned = isAbandoned
    this.#exchange = exchange
    this.sentAfter = sentAfter
    this.#params = paramsOf(exchange)
  }

  /** The request path without the query. */
  get path(): string {
    return urlPathOf(this.#exchange.request.url ?? '')
  }

  get params(): RequestParams {
    return this.#params
  }

  /** The User-Agent header, or Client-Version for clients that omit User-Agent. */
  get agent(): string {
    return this.#exchange.request.headers['user-agent'] ?? this.header('client-version')
  }

  get address(): string {
    return this.#exchange.address
  }

  /** True once the connection has closed. Unlike `isAbandoned`, it gives the client no grace. */
  get hasLeft(): boolean {
    return this.#exchange.response.destroyed
  }

  get isSecure(): boolean {
    return this.#exchange.isSecure
  }

  /** Returns a request header, or an empty string if it is absent. */
  header(name: string): string {
    const value = this.#exchange.request.headers[name]
    return typeof value === 'string' ? value : ''
  }

  /**
   * Returns the request body as text, or an empty string for a multipart form. Throws
   * `invalid_argument` if the body is not valid in its charset.
   */
  text(): string {
    const { request, body } = this.#exchange
    if (!(body instanceof Buffer)) return typeof body === 'string' ? body : ''
    if (isMultipart(this.header('content-type'))) return ''
    return (
      decodeUtf16(request, body) ??
      decodeText(body, candidateCharsets(request.headers, false)) ??
      rejectEncoding('the request body')
    )
  }

  /** Returns the parts of a multipart form by name. */
  parts(): ReadonlyMap<string, Buffer> {
    const { body } = this.#exchange
    return readMultipartParts(
      this.header('content-type'),
      body instanceof Buffer ? body : Buffer.alloc(0),
    )
  }

  /**
   * Keeps the request open for a response that may take minutes, and releases its body and
   * parameters. Calls `onClose` after the response or when the client disconnects.
   */
  hold(onClose: () => void): void {
    holdOpen(this.#exchange, onClose)
    this.#params = NO_PARAMS
  }
}
