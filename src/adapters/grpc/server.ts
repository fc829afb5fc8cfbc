import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { millis } from '../../kernel/brand.ts'
import { SELF_TEST_SOURCE } from '../../kernel/self-test-source.ts'
import type { Certificate } from '../http2/certificate.ts'
import { createHttp2Transport } from '../http2/choose-engine.ts'
import type {
  StreamHandler,
  Http2ConnectionHandler,
  Http2Transport,
  Http2Peer,
  Http2Stream,
} from '../http2/transport.ts'
import { admitCall } from './call-budget.ts'
import { UnaryCallHandler } from './calls.ts'
import { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'
import type { GrpcDeps, GrpcLimits } from './dependencies.ts'
import { BidiStreamHandler } from './bidi-stream.ts'
import { drainGradually } from './gradual-drain.ts'
import { isLoopback } from '../../kernel/address.ts'
import { isLocalConnection } from '../tls/required-tls.ts'

/**
 * Size of the TCP accept queue. It is large because all clients connect at once after a restart.
 */
const BACKLOG = 4_096
const TICK_MS = millis(1_000)

/** The Nacos gRPC server. Each TCP connection is one client. */
export class GrpcServer {
  readonly #limits: GrpcLimits
  readonly #deps: Pick<
    GrpcDeps,
    | 'requireTls'
    | 'servesOnlyOwnHost'
    | 'plainClients'
    | 'naming'
    | 'connections'
    | 'clock'
    | 'queues'
  >
  readonly #clients: GrpcClients
  readonly #calls: UnaryCallHandler
  readonly #bidi: BidiStreamHandler
  readonly #http2: Http2Transport
  readonly #proxyProtocol: GrpcDeps['proxyProtocol']
  readonly #listeners: Server[] = []
  readonly #timer: Disposable

  constructor(deps: GrpcDeps) {
    this.#limits = deps.limits
    this.#deps = deps
    this.#proxyProtocol = deps.proxyProtocol
    this.#clients = new GrpcClients(deps)
    this.#calls = new UnaryCallHandler(deps, this.#clients)
    this.#bidi = new BidiStreamHandler(deps, this.#clients)
    const { requestsMax, messageBytesMax, setupMs } = deps.limits
    this.#http2 = createHttp2Transport(deps.engine, {
      callsMax: requestsMax + 1,
      messageBytesMax,
      handshakeMs: setupMs,
      unread: this.#clients.unread,
      clock: deps.clock,
      countRejection: (cause) => this.#clients.count(cause),
      onConnection: (peer) => this.#onConnection(peer),
    })
    this.#timer = deps.clock.every(TICK_MS, () => {
      if (this.#clients.tick()) this.#calls.tick()
    })
  }

  get clients(): GrpcClients {
    return this.#clients
  }

  /** Enables TLS on the same port. A replaced certificate applies to new connections. */
  setCertificate(certificate: Certificate): void {
    this.#http2.setCertificate(certificate)
  }

  /** Opens a listener and returns its port. Rejects with the system error. */
  async listen(host: string, port: number): Promise<number> {
    const listener = createServer({ noDelay: true }, (socket) => {
      if (socket.remoteAddress === SELF_TEST_SOURCE) {
        socket.destroy()
        return
      }
      socket.on('error', () => socket.destroy())
      if (this.#proxyProtocol === undefined) this.#accept(socket)
      else this.#proxyProtocol.accept(socket, () => this.#accept(socket))
    })
    // This also limits sockets that never complete the HTTP/2 handshake, which nothing else counts.
    listener.maxConnections = 2 * this.#limits.connectionsMax
    listener.listen({ host, port, ipv6Only: host.includes(':'), backlog: BACKLOG })
    await once(listener, 'listening')
    this.#listeners.push(listener)
    this.#deps.queues?.watch('grpc', listener)
    const bound = listener.address()
    return typeof bound === 'object' && bound !== null ? bound.port : port
  }

  /**
   * Stops accepting connections and tells connected clients to move to another server. If `peers`
   * has addresses of other members, moves the clients gradually and resolves when all have left.
   */
  async drain(peers: readonly string[]): Promise<void> {
    this.#close()
    this.#clients.keepInstances()
    if (peers.length === 0) this.#clients.redirect(this.#clients, '')
    else await this.moveClients(peers)
  }

  /** Moves the connected clients gradually to the members at the addresses in `peers`. */
  async moveClients(peers: readonly string[]): Promise<void> {
    const { connections, clock } = this.#deps
    const requestsOf = ({ id, watches }: GrpcConnection): number =>
      connections.serviceCountOf(id) + watches
    await drainGradually(this.#clients, peers, requestsOf, clock)
  }

  /**
   * Stops the server. Clients' instances are not deregistered, so they are restored after a
   * restart.
   */
  stop(): void {
    this.#close()
    this.#timer[Symbol.dispose]()
    this.#clients.stop()
  }

  /** Releases the bound ports. The server can listen again afterwards. */
  closeListeners(): void {
    for (const listener of this.#listeners.splice(0)) listener.close()
  }

  #close(): void {
    this.closeListeners()
    this.#proxyProtocol?.[Symbol.dispose]()
  }

  #accept(socket: Socket): void {
    // A client retries a connection indefinitely, but may repeat its registrations only once.
    const { isLoading } = this.#deps.naming
    if (isLoading) this.#clients.count('loading')
    const { remoteAddress = '' } = socket
    const isRefused = this.#deps.servesOnlyOwnHost?.() === true && !isLoopback(remoteAddress)
    if (!isLoading && !isRefused && this.#clients.admits(remoteAddress))
      this.#http2.accept(socket, () => this.#admitPlain(socket))
    else socket.destroy()
  }

  #admitPlain(socket: Socket): boolean {
    if (isLocalConnection(socket)) return true
    const { plainClients, requireTls = false } = this.#deps
    const client = { address: socket.remoteAddress ?? '', program: '', protocol: 'grpc' } as const
    if (requireTls) plainClients.recordRefusal(client)
    else socket.once('close', plainClients.recordConnection(client))
    return !requireTls
  }

  #onConnection(peer: Http2Peer): Http2ConnectionHandler | undefined {
    const connection = this.#clients.add(peer)
    if (connection === undefined) return undefined
    return {
      onStream: (stream, path) =>
        admitCall(this.#clients, connection, stream, () => this.#serve(connection, stream, path)),
      onCancel: () => this.#clients.onStreamReset(connection),
      end: () => this.#clients.remove(connection),
    }
  }

  #serve(connection: GrpcConnection, stream: Http2Stream, path: string): StreamHandler | undefined {
    if (path === '/Request/request') return this.#calls.serve(connection, stream)
    if (path === '/BiRequestStream/requestBiStream') return this.#bidi.serve(connection, stream)
    stream.sendError(UNIMPLEMENTED, 'unknown method')
    return undefined
  }
}

/** The gRPC status code UNIMPLEMENTED. */
const UNIMPLEMENTED = 12
