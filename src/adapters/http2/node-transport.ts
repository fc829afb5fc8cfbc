import type { Http2SecureServer, Http2Server, ServerHttp2Session, ServerOptions } from 'node:http2'
import type { Socket } from 'node:net'
import { detectTls } from '../tls/tls-sniffer.ts'
import { secureOptions, type Certificate } from './certificate.ts'
import { CloseQueue } from './close-queue.ts'
import { loadHttp2, NodeStream } from './node-stream.ts'
import type { Http2Transport, Http2Options, Http2Peer } from './transport.ts'

/** Memory limit of one HTTP/2 session, in MB. Above it, the session accepts no new streams. */
const SESSION_MEMORY_MB = 32
/** The sustained rate of stream resets. A client may cancel all its open calls in addition. */
const RESETS_PER_SECOND = 1_000

/**
 * The HTTP/2 transport built on `node:http2`. It is the fallback for Cairn's own HTTP/2
 * implementation, `LeanHttp2`.
 */
export class NodeHttp2 implements Http2Transport {
  readonly #options: Http2Options
  readonly #serverOptions: ServerOptions
  readonly #plain: Http2Server
  #secure: Http2SecureServer | undefined
  readonly #closeQueue = new CloseQueue()

  constructor(options: Http2Options) {
    this.#options = options
    this.#serverOptions = {
      maxSessionMemory: SESSION_MEMORY_MB,
      streamResetBurst: RESETS_PER_SECOND + options.callsMax,
      // Node ignores the burst unless the rate is set too.
      streamResetRate: RESETS_PER_SECOND,
      settings: { maxConcurrentStreams: options.callsMax, enablePush: false },
    }
    this.#plain = loadHttp2().createServer(this.#serverOptions)
    this.#plain.on('session', (session) => this.#onSession(session))
  }

  setCertificate(certificate: Certificate): void {
    const identity = secureOptions(certificate)
    if (this.#secure !== undefined) return this.#secure.setSecureContext(identity)
    const { handshakeMs: handshakeTimeout } = this.#options
    this.#secure = loadHttp2().createSecureServer({
      ...this.#serverOptions,
      ...identity,
      handshakeTimeout,
    })
    this.#secure.on('tlsClientError', (_error, socket) => socket.destroy())
    this.#secure.on('session', (session) => this.#onSession(session))
  }

  accept(socket: Socket, admitPlain?: () => boolean): void {
    const secure = this.#secure
    if (secure === undefined) return this.#servePlain(socket)
    detectTls(socket, this.#options.handshakeMs, (isTls) => {
      if (isTls) secure.emit('connection', socket)
      else if (admitPlain?.() === false) socket.destroy()
      else this.#servePlain(socket)
    })
  }

  #servePlain(socket: Socket): void {
    this.#plain.once('session', (session) => {
      // In the next tick, Node passes the socket's buffered data to the session. That throws an
      // uncaught error if the session was rejected, so discard the data.
      if (session.destroyed) socket.read()
    })
    this.#plain.emit('connection', socket)
  }

  #onSession(session: ServerHttp2Session): void {
    session.on('error', () => session.destroy())
    const peer = new NodePeer(session, this.#closeQueue, this.#options.unread)
    const handler = this.#options.onConnection(peer)
    if (handler === undefined) return
    this.#closeQueue.watch(session, () => handler.end())
    session.on('stream', (stream, headers) => {
      stream.on('error', () => stream.destroy())
      stream.once('aborted', () => handler.onCancel())
      if (stream.destroyed || stream.closed) return
      const nodeStream = new NodeStream(stream, peer, this.#options)
      const call = handler.onStream(nodeStream, String(headers[':path']))
      if (call !== undefined) nodeStream.attach(call)
    })
  }
}

class NodePeer implements Http2Peer {
  readonly address: string
  readonly port: number
  readonly unreadFrames: Buffer[] = []
  readonly #unsent: Http2Options['unread']
  readonly #session: ServerHttp2Session
  readonly #closeQueue: CloseQueue

  constructor(session: ServerHttp2Session, closeQueue: CloseQueue, unsent: Http2Options['unread']) {
    const { remoteAddress = '', remotePort = 0 } = session.socket
    this.address = remoteAddress
    this.port = remotePort
    this.#session = session
    this.#closeQueue = closeQueue
    this.#unsent = unsent
  }

  get sentBytes(): number {
    return this.isOpen ? this.#session.socket.bytesWritten : 0
  }

  get unreadBytes(): number {
    return this.unreadFrames.reduce((sum, frame) => sum + this.#unsent.shareOf(frame), 0)
  }

  get isOpen(): boolean {
    return !this.#session.destroyed
  }

  ping(onAck: (lastStreamId: number) => void): void {
    this.#session.ping((error) => {
      if (error === null) onAck(this.#session.state.lastProcStreamID ?? 0)
    })
  }

  close(): void {
    this.#session.destroy()
    for (const frame of this.unreadFrames.splice(0)) this.#unsent.release(frame)
  }

  closeLater(): void {
    this.#closeQueue.add(() => this.close())
  }

  closeGracefully(): void {
    this.close()
  }
}
