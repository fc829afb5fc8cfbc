import {
  constants,
  createSecureServer,
  type Http2SecureServer,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type ServerHttp2Session,
} from 'node:http2'
import { responseMaxAge } from '../../core/dns/answer/max-age.ts'
import type { AnswerCounters } from './answer-counters.ts'
import { PROTOS } from '../../core/dns/counters.ts'
import { UNNAMED_CLIENT } from '../../core/dns/message/client.ts'
import { QueryHandler, type QueryHandlerDeps, type SingleQuery } from './query-handler.ts'
import { setClient } from './client-address.ts'
import { ConnectionLimits } from './connection-limits.ts'
import { DohBodies } from './doh-bodies.ts'
import { DohConnections, DOH_REQUESTS_MAX, type DohExchange } from './doh-connections.ts'
import { ReverseProxies, type ProxySettings } from '../proxy/reverse-proxies.ts'
import { listenOn } from './listen.ts'
import {
  disableTlsRenegotiation,
  serverTlsOptions,
  type TlsIdentity,
} from '../tls/server-options.ts'
import type { SocketKeeper } from './socket-keeper.ts'
import type { TcpSettings } from './worker-data.ts'

const PATH = '/dns-query'
const MEDIA_TYPE = 'application/dns-message'
/**
 * Maximum DoH query size in bytes, the same as for UDP. No legitimate query is longer, and the
 * limit bounds the memory of the 100 queries that a connection may queue.
 */
const DOH_BODY_BYTES_MAX = 4_096

/**
 * A classified DoH request: a message from the URL, a body still to be read, or a rejection with an
 * HTTP status.
 */
type DohRequest =
  | { readonly kind: 'message'; readonly message: Buffer }
  | { readonly kind: 'body' }
  | { readonly kind: 'refused'; readonly status: number }

const DOH = 3
const SWEEP_MS = 500
/** Memory limit of one HTTP/2 session, in MB. */
const SESSION_MEMORY_MB = 8
/**
 * Number of HTTP/2 stream resets after which a connection is closed. Limits reset floods: a single
 * packet can carry 1,000 resets.
 */
const STREAM_RESETS_MAX = 100

export interface DohDeps extends Omit<QueryHandlerDeps, 'proto'> {
  readonly settings: TcpSettings
  readonly proxies: ProxySettings
  readonly counters: AnswerCounters
  /** The responder's output buffer, large enough for any one message. */
  readonly output: Uint8Array
  readonly keeper?: SocketKeeper
}

/** The client and HTTP response to which a DNS answer is sent. */
interface Requester {
  /**
   * The remote address of the connection. For a trusted proxy, the client's address that it
   * reports, or else `UNNAMED_CLIENT`.
   */
  readonly client: string
  readonly response: Http2ServerResponse
  readonly exchange: DohExchange
}

/** DNS-over-HTTPS server (RFC 8484) at `/dns-query`. Serves HTTP/2, with HTTP/1.1 as a fallback. */
export class DohServer {
  readonly #deps: DohDeps
  readonly #handler: QueryHandler
  readonly #limits: ConnectionLimits
  readonly #connections: DohConnections
  readonly #servers = new Map<string, Http2SecureServer>()
  readonly #sweeper: NodeJS.Timeout
  readonly #bodies: DohBodies
  readonly #proxies: ReverseProxies
  #identity: TlsIdentity

  constructor(deps: DohDeps, identity: TlsIdentity) {
    this.#deps = deps
    this.#handler = new QueryHandler({ ...deps, proto: DOH })
    this.#identity = identity
    this.#proxies = new ReverseProxies(deps.proxies.networks, deps.proxies.clientHeader)
    this.#limits = new ConnectionLimits(PROTOS[DOH], deps.settings, deps.counters)
    this.#connections = new DohConnections(this.#limits)
    this.#bodies = new DohBodies(deps.settings.messageMs)
    this.#sweeper = setInterval(() => {
      this.#connections.sweep()
      this.#bodies.sweep()
    }, SWEEP_MS)
  }

  get addresses(): readonly string[] {
    return [...this.#servers.keys()]
  }

  /** Opens a listener and returns its port. Rejects with the system error. */
  async listen(address: string, port: number): Promise<number> {
    const server = createSecureServer({
      ...serverTlsOptions(this.#identity),
      allowHTTP1: true,
      handshakeTimeout: this.#deps.settings.messageMs,
      maxSessionMemory: SESSION_MEMORY_MB,
      settings: { maxConcurrentStreams: DOH_REQUESTS_MAX, enablePush: false },
    })
    server.prependListener('connection', (socket) => this.#connections.add(socket))
    server.on('secureConnection', disableTlsRenegotiation)
    server.on('tlsClientError', (_error, socket) => socket.destroy())
    server.on('session', limitStreamResets)
    server.on('request', (request, response) => this.#receive(request, response))
    const bound = await listenOn(server, address, port, this.#deps.keeper)
    server.on('error', () => this.#limits.countRefused())
    this.#servers.set(address, server)
    return bound
  }

  /** Stops accepting connections on an address. Open connections continue. */
  close(address: string): void {
    this.#servers.get(address)?.close()
    this.#servers.delete(address)
  }

  closeListeners(): void {
    for (const address of this.addresses) this.close(address)
  }

  stop(): void {
    clearInterval(this.#sweeper)
    this.closeListeners()
    this.#connections.destroyAll()
  }

  setIdentity(identity: TlsIdentity): void {
    this.#identity = identity
    for (const server of this.#servers.values()) server.setSecureContext(serverTlsOptions(identity))
  }

  #receive(request: Http2ServerRequest, response: Http2ServerResponse): void {
    // A client disconnect is not an error.
    request.on('error', () => undefined)
    response.on('error', () => undefined)
    const exchange = this.#connections.begin(request.socket)
    if (exchange === undefined) return abort(request)
    response.once('close', () => this.#connections.end(exchange))
    const client = this.#proxies.knownClientAddress(request) ?? UNNAMED_CLIENT
    const requester = { client, response, exchange }
    const parsed = parseDohRequest(request)
    if (parsed.kind === 'message') this.#begin(parsed.message, requester)
    else if (parsed.kind === 'refused') sendError(response, parsed.status)
    else this.#readBody(request, requester)
  }

  #begin(message: Uint8Array, requester: Requester): void {
    this.#connections.whenDrained(requester.exchange, () => {
      this.#handler.answer(this.#toQuery(message, requester))
    })
  }

  #toQuery(message: Uint8Array, { client: address, response, exchange }: Requester): SingleQuery {
    return {
      message,
      started: performance.now(),
      begin: (client) => {
        // The client may have disconnected while the query was forwarded.
        if (response.writableEnded || response.destroyed) return -1
        setClient(client, address)
        return 0
      },
      end: (length) => {
        // A zone transfer does not fit in one message, so it requires TCP or TLS.
        if (length <= 0) return sendError(response, length === 0 ? 400 : 501)
        this.#connections.send(exchange, length)
        this.#send(response, length)
      },
    }
  }

  #readBody(request: Http2ServerRequest, requester: Requester): void {
    const { client, response } = requester
    const body = this.#bodies.begin(client, () => {
      this.#limits.countTimeout()
      abort(request)
    })
    if (body === undefined) {
      sendError(response, 503)
      return
    }
    response.once('close', () => this.#bodies.end(body))
    const chunks: Buffer[] = []
    let size = 0
    request.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size <= DOH_BODY_BYTES_MAX) chunks.push(chunk)
      else if (!response.headersSent) sendError(response, 413)
    })
    request.on('end', () => {
      this.#bodies.end(body)
      if (response.headersSent) return
      this.#begin(Buffer.concat(chunks), requester)
    })
  }

  #send(response: Http2ServerResponse, length: number): void {
    const { responder, output } = this.#deps
    response.writeHead(200, {
      'content-type': 'application/dns-message',
      'content-length': length,
      'cache-control': `max-age=${responseMaxAge(responder.message.view, 0, responder.rcode)}`,
    })
    // Copy, because the output buffer is reused immediately.
    response.end(Buffer.from(output.subarray(0, length)))
  }
}

function limitStreamResets(session: ServerHttp2Session): void {
  let resets = 0
  session.on('error', () => session.destroy())
  session.on('stream', (stream) => {
    stream.once('aborted', () => {
      if (++resets === STREAM_RESETS_MAX) session.destroy()
    })
  })
}

function sendError(response: Http2ServerResponse, status: number): void {
  const allow = status === 405 ? { allow: 'GET, POST' } : {}
  response.writeHead(status, { 'content-length': 0, ...allow })
  response.end()
}

/** Aborts a request by cancelling its HTTP/2 stream or closing its HTTP/1.1 connection. */
function abort(request: Http2ServerRequest): void {
  if (request.httpVersionMajor === 2) request.stream.close(constants.NGHTTP2_CANCEL)
  else request.socket.destroy()
}

/** Validates and classifies a DoH request (RFC 8484 §4.1). */
function parseDohRequest({ method, url, headers }: Http2ServerRequest): DohRequest {
  const [path = '', search = ''] = splitOnce(url, '?')
  if (path !== PATH) return { kind: 'refused', status: 404 }
  if (method === 'GET') return parseQueryString(search)
  if (method !== 'POST') return { kind: 'refused', status: 405 }
  const [type = ''] = splitOnce(headers['content-type'] ?? '', ';')
  if (type.trim().toLowerCase() !== MEDIA_TYPE) return { kind: 'refused', status: 415 }
  const length = Number(headers['content-length'] ?? 0)
  return length > DOH_BODY_BYTES_MAX ? { kind: 'refused', status: 413 } : { kind: 'body' }
}

function parseQueryString(search: string): DohRequest {
  const text = new URLSearchParams(search).get('dns')
  // Require base64url without padding (RFC 8484 §6), because Node's decoder accepts anything.
  if (text === null || !/^[\w-]+$/.test(text)) return { kind: 'refused', status: 400 }
  const message = Buffer.from(text, 'base64url')
  if (message.length > DOH_BODY_BYTES_MAX) return { kind: 'refused', status: 413 }
  return { kind: 'message', message }
}

function splitOnce(text: string, separator: string): readonly string[] {
  const at = text.indexOf(separator)
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)]
}
