import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
} from 'node:http2'
import {
  decodePayload,
  encodePayloadFrame,
  type GrpcPayload,
} from '../../core/nacos/grpc/payload.ts'
import { toError } from '../../kernel/errors.ts'
import { GrpcFrameDecoder } from '../../kernel/grpc-framing.ts'
import type { TlsOptions } from '../options.ts'
import { formatServer, type NacosServerAddress } from '../servers.ts'
import { toNodeTlsOptions } from '../tls.ts'
import { GrpcResponseError } from './response.ts'

/** Nacos serves gRPC on the HTTP port plus this offset. */
const PORT_OFFSET = 1_000
/** HTTP/2 flow-control window per stream, large enough for a config of several megabytes. */
const WINDOW_BYTES = 4 * 1_024 * 1_024
const MESSAGE_MAX = 64 * 1_024 * 1_024
/**
 * Maps gRPC statuses that concern the request to Nacos error codes. All other statuses indicate a
 * server or network failure.
 */
const ERROR_CODES: ReadonlyMap<string, number> = new Map([
  ['3', 400], // INVALID_ARGUMENT
  ['4', 504], // DEADLINE_EXCEEDED
  ['7', 403], // PERMISSION_DENIED
  ['8', 413], // RESOURCE_EXHAUSTED: a message above the limit of the server
  ['9', 400], // FAILED_PRECONDITION
  ['11', 400], // OUT_OF_RANGE
  ['16', 401], // UNAUTHENTICATED
])
const FRAME_OPTIONS = { messageBytesMax: MESSAGE_MAX, reserve: (): void => undefined }

export interface ChannelListener {
  /** Called for each message on the bidirectional stream. */
  onMessage(message: GrpcPayload): void
  /**
   * Called on GOAWAY: the server accepts no new requests, but the bidirectional stream stays open.
   */
  onGoaway(cause: Error): void
  /** Called once when the channel closes, for any reason. */
  onEnd(cause: Error): void
}

/** A gRPC channel over one HTTP/2 connection. It does not keep the process alive. */
export class GrpcChannel {
  readonly localAddress: string
  readonly #session: ClientHttp2Session
  readonly #authority: string
  readonly #listener: ChannelListener
  #stream: ClientHttp2Stream | undefined
  #cause: Error | undefined

  private constructor(session: ClientHttp2Session, authority: string, listener: ChannelListener) {
    this.#authority = authority
    this.#session = session
    this.#listener = listener
    this.localAddress = session.socket?.localAddress ?? ''
    // Never remove these listeners: an unhandled `error` event would crash the process.
    session.on('error', (error: Error) => this.#recordCause(error))
    session.on('goaway', () => {
      // An error created inside this listener would retain the session; see `#recordCause`.
      queueMicrotask(() => listener.onGoaway(new Error('the server sent GOAWAY')))
    })
    session.on('close', () => {
      listener.onEnd(this.#cause ?? new Error('the server closed the connection'))
    })
  }

  /**
   * Connects to the server's gRPC port. Rejects with the system error or the signal's abort reason.
   */
  static async open(
    server: NacosServerAddress,
    tls: TlsOptions | undefined,
    listener: ChannelListener,
    signal: AbortSignal,
  ): Promise<GrpcChannel> {
    const name = formatServer({ ...server, port: server.grpcPort ?? server.port + PORT_OFFSET })
    // Destroying a session does not interrupt a connection attempt that gets no response.
    const attempt = new AbortController()
    const socketOptions = { signal: attempt.signal }
    const abort = (): void => attempt.abort()
    const session = connect(`${tls === undefined ? 'http' : 'https'}://${name}`, {
      ...(tls !== undefined && toNodeTlsOptions(tls)),
      // Node passes this option on to the socket, although its types omit it.
      ...socketOptions,
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
      maxSessionMemory: (4 * MESSAGE_MAX) / 1e6,
    })
    session.unref()
    return new Promise((resolve, reject) => {
      let cause: Error | undefined
      session.on('error', (error: Error) => (cause ??= error))
      session.on('close', () => {
        signal.removeEventListener('abort', abort)
        reject(
          signal.aborted
            ? signal.reason
            : (cause ?? new Error('the connection closed during setup')),
        )
      })
      session.on('connect', (_session, socket) => {
        // This event can come after the end, and an exception here would end the process.
        if (session.destroyed) return
        signal.removeEventListener('abort', abort)
        // With a delay, each request would wait 40 ms for an acknowledgement.
        socket.setNoDelay(true)
        session.setLocalWindowSize(2 * WINDOW_BYTES)
        resolve(new GrpcChannel(session, name, listener))
      })
      signal.addEventListener('abort', abort)
      if (signal.aborted) abort()
    })
  }

  /** False once the HTTP/2 session is closed or destroyed. */
  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed
  }

  /** Makes a unary call. Rejects with the failure or the signal's abort reason. */
  request(
    type: string,
    body: object,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<GrpcPayload> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted()
      const stream = this.#openStream('/Request/request')
      let [response, failure]: [GrpcPayload | undefined, unknown] = [undefined, undefined]
      const abort = (): void => stream.close(constants.NGHTTP2_CANCEL)
      signal.addEventListener('abort', abort)
      const status = readStatus(stream)
      this.#read(stream, (message) => (response = message))
      stream.on('error', (error: Error) => (failure ??= error))
      stream.on('close', () => {
        signal.removeEventListener('abort', abort)
        if (response !== undefined) resolve(response)
        else if (signal.aborted) reject(signal.reason)
        else
          reject(status.error() ?? failure ?? this.#cause ?? new Error('no response was received'))
      })
      stream.end(encodePayloadFrame(Buffer, type, JSON.stringify(body), { headers }))
    })
  }

  /** Sends a message on the bidirectional stream, opening the stream on first use. */
  send(type: string, body: object): void {
    if (this.#stream === undefined) {
      if (!this.isOpen) return
      const stream = this.#openStream('/BiRequestStream/requestBiStream')
      this.#stream = stream
      this.#read(stream, (message) => this.#listener.onMessage(message))
      stream.on('error', (error: Error) => this.#recordCause(error))
      // The server cannot push without this stream.
      stream.on('close', () => this.close(new Error('the server closed the stream')))
    }
    const metadata = { clientIp: this.localAddress.replace(/^::ffff:/, '') }
    if (this.#stream.writable) {
      this.#stream.write(encodePayloadFrame(Buffer, type, JSON.stringify(body), metadata))
    }
  }

  close(cause: Error): void {
    this.#recordCause(cause)
    this.#session.destroy()
  }

  /**
   * Records why the channel failed, keeping only the first cause. Reading `cause.stack` prevents a
   * memory leak. Until its stack is read, an error references its call frames and through them the
   * HTTP/2 session. Node never frees a session that is reachable from its own listeners.
   */
  #recordCause(cause: Error): void {
    void cause.stack
    this.#cause ??= cause
  }

  #openStream(path: string): ClientHttp2Stream {
    return this.#session.request({
      ':method': 'POST',
      // Node's default omits the brackets of an IPv6 address.
      ':authority': this.#authority,
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    })
  }

  #read(stream: ClientHttp2Stream, onMessage: (message: GrpcPayload) => void): void {
    const frames = new GrpcFrameDecoder(FRAME_OPTIONS, (bytes) => onMessage(decodePayload(bytes)))
    stream.on('data', (chunk: Buffer) => {
      try {
        frames.push(chunk)
      } catch (error) {
        // The peer is not a Nacos server, or a proxy interfered.
        this.close(toError(error))
      }
    })
  }
}

/**
 * Percent-decodes only complete escapes, because servers may truncate a message or send a lone `%`.
 */
function percentDecode(text: string): string {
  return text.replaceAll(/(?:%[\da-f]{2})+/gi, (bytes) => {
    return Buffer.from(bytes.replaceAll('%', ''), 'hex').toString('utf8')
  })
}

/**
 * Watches the headers and trailers of a call. The returned `error()` gives the call's HTTP or gRPC
 * failure, if any.
 */
function readStatus(stream: ClientHttp2Stream): { readonly error: () => Error | undefined } {
  let failure: Error | undefined
  const read = (headers: IncomingHttpHeaders): void => {
    const { ':status': http, 'grpc-status': status, 'grpc-message': message } = headers
    if (http !== undefined && Number(http) !== 200)
      failure = new Error(`HTTP status ${String(http)}`)
    else if (status !== undefined && status !== '0') {
      const detail = percentDecode(String(message ?? ''))
      const errorCode = ERROR_CODES.get(String(status))
      const text = `gRPC status ${String(status)} ${detail}`.trimEnd()
      failure =
        errorCode === undefined
          ? new Error(text)
          : new GrpcResponseError('', errorCode, detail || text)
    }
  }
  stream.on('response', read)
  stream.on('trailers', read)
  return { error: () => failure }
}
