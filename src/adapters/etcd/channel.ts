import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
  type SecureClientSessionOptions,
} from 'node:http2'
import { TLSSocket } from 'node:tls'
import type { CertificateValidity } from '../../core/cluster/raft-status.ts'
import { CairnError } from '../../kernel/errors.ts'
import {
  GRPC_FRAME_HEADER_BYTES,
  GrpcFrameDecoder,
  type ReceiveBudget,
} from '../../kernel/grpc-framing.ts'
import { parseEtcdStatus, etcdTimeoutError, notEtcdError } from './errors.ts'

/**
 * The CA certificate, client certificate and client key for TLS connections to etcd, in PEM.
 * Provide all or none.
 */
export interface EtcdTls {
  readonly ca?: string | undefined
  readonly cert?: string | undefined
  readonly key?: string | undefined
}

export interface EtcdCallOptions {
  readonly token: string
  readonly deadlineMs: number
  /** If true, the etcd member responds from its own state, even without a leader. */
  readonly isLocal?: boolean
}

/** Callbacks for each message of a watch and for its end. */
interface WatchCallbacks {
  readonly onMessage: (message: Uint8Array) => void
  readonly onEnd: (error: CairnError) => void
}

/** Controls a running etcd watch. While it is paused, events stay buffered in etcd. */
export interface WatchHandle {
  pause(): void
  resume(): void
  close(): void
}

/** Size limit for gRPC messages from etcd, high enough for a response with 1,000 large values. */
const FRAME_LIMITS: ReceiveBudget = { messageBytesMax: 2 ** 30, reserve: () => undefined }
/**
 * HTTP/2 flow-control window per stream and per connection. The default 64 KiB would slow down
 * loading.
 */
const WINDOW_BYTES = 8 * 2 ** 20

/** One HTTP/2 connection to one etcd member. */
export class EtcdChannel implements Disposable {
  readonly url: string
  /** The certificate that etcd presented. Undefined without TLS. */
  readonly certificate: CertificateValidity | undefined
  readonly #session: ClientHttp2Session
  readonly #authority: string
  /** The unary calls that have not ended. */
  readonly #calls = new Set<Promise<Buffer>>()

  private constructor(url: string, session: ClientHttp2Session, certificate?: CertificateValidity) {
    this.url = url
    this.#authority = new URL(url).host
    this.certificate = certificate
    this.#session = session
  }

  /** Connects to an etcd member. Rejects with `unavailable`. */
  static async open(url: string, tls: EtcdTls, deadlineMs: number): Promise<EtcdChannel> {
    const abandon = new AbortController()
    const options: SecureClientSessionOptions & { readonly signal: AbortSignal } = {
      ...tls,
      signal: abandon.signal,
      minVersion: 'TLSv1.2',
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const session = connect(url, options)
    let certificate: CertificateValidity | undefined
    const fail = (reason: string, cause?: Error): void => {
      reject(new CairnError('unavailable', `etcd at ${url} is unreachable: ${reason}`, { cause }))
    }
    session.once('connect', (_session, socket) => {
      // The connection may complete just after the deadline.
      if (session.destroyed) return
      // Otherwise each call waits 40 ms for a delayed ACK.
      socket.setNoDelay(true)
      session.setLocalWindowSize(WINDOW_BYTES)
      if (socket instanceof TLSSocket) certificate = validityOf(socket)
      resolve()
    })
    session.on('error', (error) => fail(error.message, error))
    session.once('close', () => fail('the connection was closed'))
    const timer = setTimeout(() => {
      fail('the connection timed out')
      // `destroy` alone leaves a socket that connects to a powered-off host open for minutes,
      // which keeps a command from exiting.
      abandon.abort()
      session.destroy()
    }, deadlineMs)
    try {
      await promise
      return new EtcdChannel(url, session, certificate)
    } finally {
      clearTimeout(timer)
    }
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed
  }

  onClose(run: () => void): void {
    this.#session.once('close', run)
  }

  /**
   * Makes a unary gRPC call. If the call fails and it is unknown whether etcd applied the request,
   * rejects with `timeout`.
   */
  async call(path: string, request: Uint8Array, options: EtcdCallOptions): Promise<Buffer> {
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
    let response: Buffer = Buffer.alloc(0)
    const stream = this.#open(
      path,
      options,
      (message) => (response = Buffer.from(message)),
      (error) => {
        clearTimeout(timer)
        if (error === undefined) resolve(response)
        else reject(error)
      },
    )
    const timer = setTimeout(() => {
      reject(etcdTimeoutError(this.url))
      stream?.close(constants.NGHTTP2_CANCEL)
    }, options.deadlineMs)
    stream?.end(frameOf(request))
    this.#calls.add(promise)
    return promise.finally(() => this.#calls.delete(promise))
  }

  /** Starts a streaming gRPC call with one request. `onEnd` is called once. */
  watch(
    path: string,
    request: Uint8Array,
    token: string,
    { onMessage, onEnd }: WatchCallbacks,
  ): WatchHandle {
    const stream = this.#open(path, { token, deadlineMs: 0 }, onMessage, (error) => {
      onEnd(error ?? etcdTimeoutError(this.url))
    })
    stream?.write(frameOf(request))
    return {
      pause: () => stream?.pause(),
      resume: () => stream?.resume(),
      close: () => stream?.close(constants.NGHTTP2_CANCEL),
    }
  }

  /** Closes the connection once the unary calls that are running now have ended. */
  closeAfterCalls(): void {
    void Promise.allSettled(this.#calls).then(() => this[Symbol.dispose]())
  }

  [Symbol.dispose](): void {
    this.#session.destroy()
  }

  /** Opens a gRPC stream. `onEnd` receives an error, or undefined if the status was OK. */
  #open(
    path: string,
    { token, deadlineMs, isLocal = false }: EtcdCallOptions,
    onMessage: (message: Uint8Array) => void,
    onEnd: (error: CairnError | undefined) => void,
  ): ClientHttp2Stream | undefined {
    if (!this.isOpen) {
      const error = new CairnError('unavailable', `etcd at ${this.url} closed the connection`)
      queueMicrotask(() => onEnd(error))
      return undefined
    }
    const stream = this.#session.request({
      ':method': 'POST',
      // Node's default omits the brackets of an IPv6 address.
      ':authority': this.#authority,
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      // Fail immediately if etcd has no leader, instead of waiting for one.
      ...(!isLocal && { hasleader: 'true' }),
      ...(token !== '' && { token }),
      ...(deadlineMs > 0 && { 'grpc-timeout': `${deadlineMs}m` }),
    })
    const frames = new GrpcFrameDecoder(FRAME_LIMITS, onMessage)
    let outcome: CairnError | undefined | 'unknown' = 'unknown'
    const readStatus = (headers: IncomingHttpHeaders): void => {
      const status = headers['grpc-status']
      if (status !== undefined) outcome = parseEtcdStatus(this.url, headers)
    }
    stream.on('response', readStatus)
    stream.on('trailers', readStatus)
    stream.on('data', (chunk: Buffer) => {
      try {
        frames.push(chunk)
      } catch (error) {
        // The peer is a proxy or not etcd. Throwing from this handler would crash the server.
        if (!(error instanceof CairnError)) throw error
        outcome = notEtcdError(this.url, error)
        stream.removeAllListeners('trailers').close(constants.NGHTTP2_CANCEL)
      }
    })
    stream.on('error', () => undefined)
    stream.once('close', () => onEnd(outcome === 'unknown' ? etcdTimeoutError(this.url) : outcome))
    return stream
  }
}

function validityOf(socket: TLSSocket): CertificateValidity {
  const { valid_from: from, valid_to: to } = socket.getPeerCertificate()
  return { startsAt: Date.parse(from), endsAt: Date.parse(to) }
}

function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(GRPC_FRAME_HEADER_BYTES + message.length)
  frame[0] = 0
  frame.writeUInt32BE(message.length, 1)
  frame.set(message, GRPC_FRAME_HEADER_BYTES)
  return frame
}
