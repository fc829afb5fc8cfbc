import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { createServer, type Server as TlsServer } from 'node:tls'
import { ConnectionsByClient } from '../../kernel/connections-by-client.ts'
import { clientNetworkOf } from '../../kernel/ip.ts'
import { detectTls } from '../tls/tls-sniffer.ts'
import {
  disableTlsRenegotiation,
  serverTlsOptions,
  type TlsIdentity,
} from '../tls/server-options.ts'

/** Time allowed for a new connection to finish the TLS handshake or start sending plain HTTP. */
const SETUP_MS = 10_000

/** A connection that has not sent any data yet or has not finished its TLS handshake. */
interface PendingConnection {
  readonly client: string
  readonly usedAt: number
  readonly socket: Socket
  /**
   * Identifies the latest server event-loop stall that ended before the client connected. Used to
   * detect stale requests. The value comes from `TlsListenerOptions.accept`.
   */
  readonly madeAfter: number
}

export interface TlsListenerOptions {
  readonly identity: TlsIdentity
  /**
   * Maximum number of connections that have not yet sent data or finished the TLS handshake. At
   * this limit, a new connection closes the oldest one of the client that has the most of them.
   */
  readonly setupMax: number
  /**
   * Called as soon as a TCP connection is accepted, even if it never sends data. Returns a number
   * that identifies the latest server event-loop stall before the connection. That number is passed
   * to the HTTP server's `connection` listeners with the socket.
   */
  readonly accept: () => number
}

/** Hands a connection to the HTTP server. */
type HandOver = (socket: Socket, madeAfter: number) => void

/** Lets an HTTP server accept both TLS and plain connections on the same port. */
export class TlsListener implements Disposable {
  readonly #tls: TlsServer
  readonly #options: TlsListenerOptions
  readonly #pending = new ConnectionsByClient<PendingConnection>()
  readonly #bySocket = new Map<Socket | undefined, PendingConnection>()
  #accepted = 0
  #isClosed = false

  constructor(server: Server, options: TlsListenerOptions) {
    this.#options = options
    this.#tls = createServer({ ...serverTlsOptions(options.identity), handshakeTimeout: SETUP_MS })
    // The server's own listeners count each connection and read HTTP from it.
    const listeners = server.listeners('connection')
    const handOver: HandOver = (socket, madeAfter) => {
      for (const listener of listeners) Reflect.apply(listener, server, [socket, madeAfter])
    }
    server.removeAllListeners('connection')
    server.on('connection', (socket: Socket, madeAfter: number = options.accept()) => {
      this.#accept(socket, madeAfter, handOver)
    })
    this.#tls.on('tlsClientError', (_error, socket) => socket.destroy())
    this.#tls.on('secureConnection', (socket) => {
      disableTlsRenegotiation(socket)
      const { _parent: tcpSocket }: TlsSocketInternals = socket
      const pending = this.#bySocket.get(tcpSocket)
      this.#remove(pending)
      // The connection was evicted in favour of a newer one.
      if (pending === undefined) socket.destroy()
      else handOver(socket, pending.madeAfter)
    })
  }

  /** Sets the certificate for new connections. */
  setCertificate(identity: TlsIdentity): void {
    this.#tls.setSecureContext(serverTlsOptions(identity))
  }

  /** Closes the connections that are still in setup, so that shutdown does not wait for them. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const { socket } of this.#bySocket.values()) socket.destroy()
  }

  #accept(socket: Socket, madeAfter: number, handOver: HandOver): void {
    if (this.#isClosed) {
      socket.destroy()
      return
    }
    if (this.#pending.size >= this.#options.setupMax) {
      const oldest = this.#pending.longestIdle()
      this.#remove(oldest)
      oldest?.socket.destroy()
    }
    const client = clientNetworkOf(socket.remoteAddress ?? '')
    const pending = { client, usedAt: ++this.#accepted, socket, madeAfter }
    this.#pending.add(pending)
    this.#bySocket.set(socket, pending)
    socket.once('close', () => this.#remove(pending))
    socket.on('error', () => socket.destroy())
    detectTls(socket, SETUP_MS, (isTls) => {
      if (isTls) {
        this.#tls.emit('connection', socket)
        return
      }
      this.#remove(pending)
      handOver(socket, madeAfter)
    })
  }

  #remove(pending: PendingConnection | undefined): void {
    if (pending === undefined) return
    this.#pending.delete(pending)
    this.#bySocket.delete(pending.socket)
  }
}

/**
 * A TLS socket with Node's internal link to the TCP socket that it wraps. The peer's address and
 * port cannot serve as the link, because a proxy may report the same pair for several connections.
 */
interface TlsSocketInternals extends Pick<Socket, 'bytesRead'> {
  readonly _parent?: Socket
}
