import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { clientNetworkOf } from '../../../kernel/ip.ts'
import { ConnectionsByClient } from '../../../kernel/connections-by-client.ts'
import { leaseQueueKey } from '../../../kernel/fair-scheduler.ts'
import { ProxyNetworks } from '../../proxy/proxy-networks.ts'

export interface HttpConnectionLimits {
  readonly connectionsMax: number
  readonly connectionsPerClientMax: number
  /** Reverse proxies, which carry many clients and are exempt from the per-client limit. */
  readonly proxies?: readonly { readonly text: string }[]
}

/**
 * Maximum fraction of the connection limit that heartbeat connections may occupy with priority.
 * Such connections are closed last when the limit is reached.
 */
const HEARTBEAT_SHARE = 0.5

/**
 * Added to the last-use counter (`usedAt`) of a connection with a request in progress. It exceeds
 * any real counter value, so idle connections always sort as older and are evicted first.
 */
const BUSY_OFFSET = 2 ** 52

export interface HttpConnection {
  /** The IPv4 address or IPv6 network that counts as one client. */
  readonly client: string
  /**
   * Key of this client's queue for heartbeats and registrations in the fair scheduler. Its other
   * requests use a separate queue.
   */
  readonly leaseKey: string
  readonly socket: Socket
  usedAt: number
  /**
   * Number of requests on this connection whose response has not finished. This includes long
   * polls, which can last for minutes.
   */
  inFlight: number
  hasHeartbeat: boolean
  /** Number of pipelined requests waiting for an earlier response. */
  waiting: number
  /** True once the client has sent a request without waiting for the previous response. */
  isPipelined: boolean
  /** The response to the latest request, until it has been sent. */
  response: ServerResponse | undefined
  /** The latest stall that is known to have ended before the end of `response`. */
  respondsAfter: number
  /**
   * The latest stall that is known to have ended before the client sends its next request, because
   * the connection was opened or its last response was sent after that stall.
   */
  freshAfter: number
  /** How long the client may have waited to be accepted. 0 once it has had a response. */
  backlogMs: number
}

/**
 * Tracks open HTTP connections. A new connection is never rejected; at a limit, the longest-idle
 * connection of the client with the most connections is closed instead.
 */
export class HttpConnections {
  readonly #limits: HttpConnectionLimits
  readonly #proxies: ProxyNetworks
  readonly #bySocket = new Map<Socket, HttpConnection>()
  readonly #heartbeating = new ConnectionsByClient<HttpConnection>()
  readonly #others = new ConnectionsByClient<HttpConnection>()
  #uses = 0
  #lastStall = 0

  constructor(limits: HttpConnectionLimits) {
    this.#limits = limits
    this.#proxies = new ProxyNetworks(limits.proxies?.map(({ text }) => text) ?? [])
  }

  get size(): number {
    return this.#bySocket.size
  }

  /** Returns the tracked connection for a socket, or undefined once it is closed. */
  find(socket: Socket): HttpConnection | undefined {
    return this.#bySocket.get(socket)
  }

  /**
   * Adds a connection. If the total or per-client connection limit is reached, closes another
   * connection and returns the name of that limit. `madeAfter` identifies the last server process
   * stall that ended before the client sent any data.
   */
  add(socket: Socket, madeAfter: number, backlogMs = 0): 'connections' | 'client' | undefined {
    const client = clientNetworkOf(socket.remoteAddress ?? '')
    const reached = this.#limitReached(client, socket)
    if (reached !== undefined) this.#closeIdle(reached === 'client' ? client : undefined)
    // Counts as busy because its first request is on the way.
    const usedAt = ++this.#uses + BUSY_OFFSET
    const connection: HttpConnection = {
      client,
      leaseKey: leaseQueueKey(client),
      socket,
      usedAt,
      inFlight: 0,
      hasHeartbeat: false,
      waiting: 0,
      isPipelined: false,
      response: undefined,
      respondsAfter: madeAfter,
      freshAfter: madeAfter,
      backlogMs,
    }
    this.#bySocket.set(socket, connection)
    this.#others.add(connection)
    socket.once('close', () => this.#remove(connection))
    return reached
  }

  /** Marks the connection as busy until the response has ended. */
  markBusy(connection: HttpConnection, response: ServerResponse): void {
    if (connection.inFlight++ > 0) connection.isPipelined = true
    connection.response = response
    connection.respondsAfter = this.#lastStall
    this.#touch(connection)
    // A response emits `close` only once.
    response.on('close', () => {
      connection.inFlight--
      this.#touch(connection)
      connection.response = undefined
      connection.backlogMs = 0
      if (!connection.isPipelined) connection.freshAfter = connection.respondsAfter
    })
  }

  /** Records the end of the stall with that number. Unfinished responses will be sent after it. */
  onStall(stall: number): void {
    this.#lastStall = stall
    for (const connection of this.#bySocket.values()) {
      if (connection.response?.writableEnded === false) connection.respondsAfter = stall
    }
  }

  /** Closes the idle connections whose next write would be refused, so that no pool keeps them. */
  closeFenced(): void {
    for (const { usedAt, freshAfter, socket } of this.#bySocket.values()) {
      if (usedAt < BUSY_OFFSET && freshAfter < this.#lastStall) socket.destroy()
    }
  }

  /**
   * Marks the connection as carrying heartbeats, so that it is among the last to be closed at a
   * connection limit. At most `HEARTBEAT_SHARE` of the limit may be marked. Beyond that, the
   * longest-idle connection of the client with the most marked connections is unmarked.
   */
  markHeartbeat(connection: HttpConnection): void {
    if (connection.hasHeartbeat || !this.#others.delete(connection)) return
    connection.hasHeartbeat = true
    this.#heartbeating.add(connection)
    if (this.#heartbeating.size <= this.#limits.connectionsMax * HEARTBEAT_SHARE) return
    const last = this.#heartbeating.longestIdle()
    if (last === undefined) return
    this.#heartbeating.delete(last)
    last.hasHeartbeat = false
    this.#others.add(last)
  }

  #touch(connection: HttpConnection): void {
    connection.usedAt = ++this.#uses + (connection.inFlight > 0 ? BUSY_OFFSET : 0)
  }

  #limitReached(client: string, socket: Socket): 'connections' | 'client' | undefined {
    const { connectionsMax, connectionsPerClientMax } = this.#limits
    const clientCount = this.#others.countOf(client) + this.#heartbeating.countOf(client)
    if (clientCount >= connectionsPerClientMax && !this.#proxies.has(socket.remoteAddress ?? ''))
      return 'client'
    return this.size >= connectionsMax ? 'connections' : undefined
  }

  #closeIdle(client: string | undefined): void {
    const idle = this.#others.longestIdle(client) ?? this.#heartbeating.longestIdle(client)
    if (idle === undefined) return
    this.#remove(idle)
    idle.socket.destroy()
  }

  #remove(connection: HttpConnection): void {
    this.#bySocket.delete(connection.socket)
    if (!this.#others.delete(connection)) this.#heartbeating.delete(connection)
  }
}
