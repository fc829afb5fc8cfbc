import { createServer, type Server, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { PROTOS } from '../../core/dns/counters.ts'
import { SELF_TEST_SOURCE } from '../../kernel/self-test-source.ts'
import { ConnectionLimits } from './connection-limits.ts'
import { listenOn } from './listen.ts'
import { TcpConnection } from './tcp-connection.ts'
import type { DnsTcpDeps } from './tcp-deps.ts'

const SWEEP_MS = 500
/** Time that a new connection gets to send its first query when the server stops. */
const FIRST_QUERY_MS = 200

/**
 * Listener callbacks: `admit` for every new connection, and `serve` once it is ready for messages.
 */
export interface ConnectionHandlers {
  admit(socket: Socket): void
  serve(socket: Socket): void
}

/**
 * One worker's DNS-over-TCP server (RFC 7766), also the base for TLS. Owns the listeners and
 * enforces connection limits and timeouts.
 */
export class DnsTcpServer {
  readonly #deps: DnsTcpDeps
  readonly #limits: ConnectionLimits
  readonly #servers = new Map<string, Server>()
  readonly #connections = new Set<TcpConnection>()
  readonly #sweeper: NodeJS.Timeout
  #acceptedAt = Number.NEGATIVE_INFINITY

  constructor(deps: DnsTcpDeps) {
    this.#deps = deps
    this.#limits = new ConnectionLimits(PROTOS[deps.proto], deps.settings, deps.counters)
    this.#sweeper = setInterval(() => this.#sweep(), SWEEP_MS)
  }

  /** Opens a listener and returns its port. Rejects with the system error. */
  async listen(address: string, port: number): Promise<number> {
    const server = this.open({
      admit: (socket) => {
        this.#acceptedAt = performance.now()
        this.#limits.admit(socket)
      },
      serve: (socket) => this.#serve(socket),
    })
    const bound = await listenOn(server, address, port, this.#deps.keeper)
    server.on('error', () => this.#limits.countRefused())
    this.#servers.set(address, server)
    return bound
  }

  get addresses(): readonly string[] {
    return [...this.#servers.keys()]
  }

  /** Stops accepting connections on an address. Open connections continue. */
  close(address: string): void {
    this.#servers.get(address)?.close()
    this.#servers.delete(address)
  }

  /** Closes all listeners, then waits briefly for the queries of connections that are new. */
  async drain(): Promise<void> {
    for (const address of this.addresses) this.close(address)
    const remainingMs = this.#acceptedAt + FIRST_QUERY_MS - performance.now()
    if (remainingMs > 0) await setTimeout(remainingMs)
  }

  /** Closes all listeners immediately, and all connections after their responses are flushed. */
  stop(): void {
    clearInterval(this.#sweeper)
    for (const address of this.addresses) this.close(address)
    for (const connection of this.#connections) connection.end()
  }

  protected open(handlers: ConnectionHandlers): Server {
    return createServer({ allowHalfOpen: true }, (socket) => {
      if (socket.remoteAddress === SELF_TEST_SOURCE) {
        socket.destroy()
        return
      }
      handlers.admit(socket)
      handlers.serve(socket)
    })
  }

  #serve(socket: Socket): void {
    const connection = new TcpConnection(socket, this.#deps, performance.now())
    this.#connections.add(connection)
    socket.once('close', () => this.#connections.delete(connection))
  }

  #sweep(): void {
    this.#limits.updateActivity()
    const { idleMs, messageMs } = this.#limits
    const now = performance.now()
    for (const connection of this.#connections) {
      if (!connection.isTimedOut(now, idleMs, messageMs)) continue
      this.#limits.countTimeout()
      connection.destroy()
    }
  }
}
