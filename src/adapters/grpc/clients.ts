import { IDLE_MS } from '../../core/health/heartbeat-sources.ts'
import type { ConnectionId } from '../../core/registry/ids.ts'
import type { LongLivedGrant } from '../../engine/auth/authorizer.ts'
import type { DisconnectReason } from '../../engine/naming/connections.ts'
import { CairnError } from '../../kernel/errors.ts'
import { clientNetworkOf } from '../../kernel/ip.ts'
import { BanList } from './ban-list.ts'
import { GrpcConnection, type GrpcTotals } from './connection.ts'
import type { ReceiveBudget } from '../../kernel/grpc-framing.ts'
import type { Http2Peer } from '../http2/transport.ts'
import { UnsentBytes } from '../responses/unsent-bytes.ts'
import type { GrpcDeps } from './dependencies.ts'
import { encodeGrpcFrame } from './frame.ts'
import { nextPushId } from './push.ts'

/** Reasons for which the server closes a gRPC connection or rejects a request. */
const CAUSES = [
  'connections',
  'client',
  'message',
  'arriving',
  'unread',
  'watches',
  'broken',
  'resets',
  'frames',
  'requests',
  'setup',
  'silent',
  'stuck',
  'no_right',
  'loading',
] as const

/**
 * Maximum HTTP/2 stream resets per connection per second. Each reset costs Node about 50 µs of CPU
 * time. A client may also give up one whole burst of concurrent calls per second.
 */
const RESETS_MAX = 200
/** Memory for a burst of 1,000 short calls. */
const BURST_BYTES = 8 * 2 ** 20
/** Maximum number of closed connections that are cleaned up in one registry commit. */
const CLEANUP_BATCH = 10
/** No further connection joins a commit once the commit affects this many services. */
const CLEANUP_SERVICES = 500

/**
 * Time after which a connection is closed if all its requests were denied. Closing makes the client
 * reconnect and subscribe again. The Go client subscribes only once per connection, so it would
 * otherwise not recover after its permission or password is fixed.
 */
const DENIED_TIMEOUT_MS = 60_000
/** Maximum connections closed per second because all their requests were denied. */
const DENIED_CLOSES_MAX = 50

/**
 * A client that disconnects this soon after a redirection is changing servers. It keeps the old
 * connection until another member accepts it, which takes long if all are overloaded.
 */
const MOVE_MS = 120_000

type Cause = (typeof CAUSES)[number]

/** Tracks the open gRPC connections and closes those that misbehave, exceed limits or are dead. */
export class GrpcClients {
  readonly #shared: GrpcTotals = { unread: new UnsentBytes(), watches: 0 }
  readonly arriving: ReceiveBudget
  readonly #banned = new BanList()
  readonly #deps: GrpcDeps
  readonly #open = new Set<GrpcConnection>()
  readonly #byClient = new Map<string, number>()
  /** When each client with an open connection last connected. */
  readonly #connectedAt = new Map<string, number>()
  /** Closed connections awaiting cleanup, by client. */
  readonly #closed = new Map<string, GrpcConnection[]>()
  #closedCount = 0
  readonly #refused = new Map<Cause, number>(CAUSES.map((cause) => [cause, 0]))
  #arrivingBytes = 0
  /** The part of `#arrivingBytes` that is reserved for open calls, by client. */
  readonly #callBytes = new Map<string, number>()
  #isStopping = false
  #lastPause = 0
  /** True while the requests that clients sent during a process stall are being read. */
  #isCatchingUp = false

  constructor(deps: GrpcDeps) {
    this.#deps = deps
    deps.stalls.onStall(() => this.#pingAll())
    deps.credentialClients.track(this.#open)
    deps.access.trackLongLivedGrants(() => this.#activeGrants())
    const { messageBytesMax } = deps.limits
    this.arriving = {
      messageBytesMax,
      limit: 'grpc.message_max',
      reserve: (bytes) => this.#reserveIncoming(bytes),
    }
  }

  get unread(): UnsentBytes {
    return this.#shared.unread
  }

  /** Number of connections, including closed ones that await cleanup. */
  get size(): number {
    return this.#open.size + this.#closedCount
  }

  get refused(): ReadonlyMap<Cause, number> {
    return this.#refused
  }

  *[Symbol.iterator](): Iterator<GrpcConnection> {
    yield* this.#open
  }

  *#activeGrants(): Iterable<LongLivedGrant> {
    for (const { grants, clientInfo } of this.#open) {
      for (const grant of grants) yield { grant, program: clientInfo.agent }
    }
  }

  /**
   * Returns whether an address may connect. A banned client is disconnected before anything is
   * read.
   */
  admits(address: string): boolean {
    if (!this.#banned.has(clientNetworkOf(address), this.#deps.clock.now())) return true
    this.count('resets')
    return false
  }

  /**
   * Counts an HTTP/2 stream reset. Above `RESETS_MAX` resets per second, closes the connection and
   * temporarily bans the client, because one packet can carry 2,000 resets.
   */
  onStreamReset(connection: GrpcConnection): void {
    // Well-behaved clients cancel many requests while this process is stalled.
    if (this.#isCatchingUp || this.#deps.stalls.lastStall() > this.#lastPause) return
    if (++connection.resets <= RESETS_MAX + connection.extraCallsPeak || !connection.isOpen) return
    this.#banned.add(connection.client, this.#deps.clock.now())
    this.close(connection, 'resets')
  }

  /**
   * Registers a new connection. If a connection limit is reached, closes it and returns undefined.
   */
  add(peer: Http2Peer): GrpcConnection | undefined {
    const { clock, limits, stalls } = this.#deps
    const connection = new GrpcConnection(peer, this.#shared, clock.now(), clock.wall())
    const clientCount = this.#byClient.get(connection.client) ?? 0
    const isOverClientLimit = clientCount >= limits.connectionsPerClientMax
    if (isOverClientLimit || this.#open.size >= limits.connectionsMax) {
      this.close(connection, isOverClientLimit ? 'client' : 'connections')
      return undefined
    }
    this.#open.add(connection)
    this.#byClient.set(connection.client, clientCount + 1)
    this.#connectedAt.set(connection.client, connection.since)
    // The connection may have been made while this process was stalled. A client answers the
    // ping before its first write, because it waits for the response to its server check.
    if (stalls.lastStall() > 0) connection.pingAfterStall(stalls.lastStall())
    return connection
  }

  /**
   * Records that a client is alive, as soon as its data is read, however long that data then waits.
   * `sentAfter` identifies the latest stall that is known to have ended before the data was sent.
   * Returns false if the data may predate a later stall. The client is then pinged instead.
   */
  recordArrival(connection: GrpcConnection, sentAfter: number, now: number): boolean {
    const { stalls } = this.#deps
    // If old data ends a probe, the next tick starts another.
    connection.isProbed = false
    if (sentAfter < stalls.lastStall()) {
      connection.pingAfterStall(stalls.lastStall())
      return false
    }
    connection.lastSeenAt = now
    return true
  }

  /** Tells the engine of a client's data, which can take long enough to need the scheduler. */
  recordActivity({ id }: GrpcConnection, sentAfter: number): void {
    const { connections, stalls } = this.#deps
    if (sentAfter >= stalls.lastStall()) connections.recordActivity(id)
  }

  close(connection: GrpcConnection, cause: Cause): void {
    if (!connection.isOpen) return
    this.count(cause)
    const isStuck = cause === 'stuck' || (cause === 'silent' && connection.unreadBytes > 0)
    if (cause === 'unread' || isStuck)
      this.#deps.onUnread?.(connection.address, cause === 'unread' ? 'memory' : 'timeout')
    connection.hasTimedOut = cause === 'silent'
    connection.close()
  }

  /** Handles a connection that the client has ended. */
  onClientEnd(connection: GrpcConnection): void {
    this.remove(connection)
    connection.leave()
  }

  /** Unregisters a connection closed by either side and schedules its cleanup. Idempotent. */
  remove(connection: GrpcConnection): void {
    if (!this.#open.delete(connection)) return
    const left = (this.#byClient.get(connection.client) ?? 1) - 1
    if (left === 0) {
      this.#byClient.delete(connection.client)
      this.#connectedAt.delete(connection.client)
    } else this.#byClient.set(connection.client, left)
    connection.closedAt = this.#deps.clock.now()
    this.#closedCount++
    const closed = this.#closed.get(connection.client) ?? []
    if (closed.push(connection) > 1) return
    this.#closed.set(connection.client, closed)
    this.#scheduleCleanup(connection.client)
  }

  /**
   * Reserves memory for a client's open calls, or releases it if `bytes` is negative. Returns false
   * if the bytes do not fit. A client gets a quarter of `grpc.arriving_max`, or up to half on a
   * server so small that a burst needs more.
   */
  reserveForCalls(client: string, bytes: number): boolean {
    const { arrivingBytesMax } = this.#deps.limits
    const clientMax = Math.max(arrivingBytesMax / 4, Math.min(BURST_BYTES, arrivingBytesMax / 2))
    const reserved = (this.#callBytes.get(client) ?? 0) + bytes
    if (bytes > 0 && (reserved > clientMax || this.#arrivingBytes + bytes > arrivingBytesMax))
      return false
    this.#arrivingBytes += bytes
    if (reserved > 0) this.#callBytes.set(client, reserved)
    else this.#callBytes.delete(client)
    return true
  }

  count(cause: Cause): void {
    this.#refused.set(cause, (this.#refused.get(cause) ?? 0) + 1)
  }

  /**
   * Closes dead connections and retries unacknowledged pushes. Called every second. The first call
   * after a process stall does nothing and returns false.
   */
  tick(): boolean {
    const pause = this.#deps.stalls.lastStall()
    this.#isCatchingUp = pause > this.#lastPause
    this.#lastPause = pause
    if (this.#isCatchingUp) return false
    const now = this.#deps.clock.now()
    let deniedCount = 0
    for (const connection of this.#open) {
      connection.resets = 0
      connection.extraCallsPeak = connection.extraCalls
      connection.pushes?.tick(now)
      let cause = this.#closeCauseOf(connection, now)
      if (cause === undefined && isLongDenied(connection, now) && deniedCount < DENIED_CLOSES_MAX) {
        deniedCount++
        cause = 'no_right'
      }
      if (cause !== undefined) this.close(connection, cause)
      else if (this.#needsProbe(connection, now)) this.#probe(connection, now)
      else if (this.#needsPing(connection, now)) this.#ping(connection, now)
    }
    this.enforceLimits()
    return true
  }

  /**
   * Enforces the server-wide limits on unread response bytes and on watches. For each exceeded
   * limit, closes the connections that use the most.
   */
  enforceLimits(): void {
    const { unreadBytesMax, watchesMax } = this.#deps.limits
    if (this.unread.bytes > unreadBytesMax) {
      // One config must reach its listeners even if it fills the limit by itself.
      this.#shrinkUnreadTo(unreadBytesMax + this.unread.largestBytes)
    }
    if (this.#shared.watches > watchesMax) this.#closeLargestWatcher()
  }

  /** Keeps the instances of connections that end from now on, because the server is stopping. */
  keepInstances(): void {
    this.#isStopping = true
  }

  /**
   * Sends a ConnectResetRequest that redirects clients to `to`, or to any other server if `to` is
   * empty.
   */
  redirect(batch: Iterable<GrpcConnection>, to: string): void {
    const now = this.#deps.clock.now()
    const [, serverIp = '', serverPort = ''] = /^(.+):(\d+)$/.exec(to) ?? []
    const target = to === '' ? {} : { serverIp, serverPort }
    const body = { headers: {}, requestId: nextPushId(), module: 'internal', ...target }
    const frame = encodeGrpcFrame('ConnectResetRequest', JSON.stringify(body))
    for (const connection of batch) {
      connection.redirectedAt = now
      if (connection.setup !== undefined) connection.pushes?.write(frame, now)
    }
  }

  stop(): void {
    this.#isStopping = true
    for (const connection of this.#open) connection.retire()
  }

  /**
   * Pings all clients after the server's event loop has stalled. Until a client replies, its
   * requests may date from before the stall and can be rejected as stale.
   */
  #pingAll(): void {
    const { stalls, scheduler } = this.#deps
    for (const other of this.#open) {
      // Restart the client's liveness probe with a full timeout.
      other.isProbed = false
      scheduler.enqueue(other.client, () => other.pingAfterStall(stalls.lastStall()))
    }
  }

  #reserveIncoming(bytes: number): void {
    const { arrivingBytesMax } = this.#deps.limits
    if (bytes > 0 && this.#arrivingBytes + bytes > arrivingBytesMax) {
      const limit = `${arrivingBytesMax} bytes (grpc.arriving_max)`
      throw new CairnError('overloaded', `incoming messages exceed the limit of ${limit}`)
    }
    this.#arrivingBytes += bytes
  }

  #closeCauseOf(connection: GrpcConnection, now: number): Cause | undefined {
    const { setupMs, detectionMs, stuckMs } = this.#deps.limits
    if (connection.setup === undefined) {
      return now - connection.since > setupMs ? 'setup' : undefined
    }
    if ((connection.pushes?.stuckFor(now) ?? 0) > stuckMs) return 'stuck'
    const isDead = connection.isProbed && now - connection.probedAt > detectionMs
    return isDead && !connection.isStreamPaused ? 'silent' : undefined
  }

  #needsProbe({ setup, isProbed, lastSeenAt }: GrpcConnection, now: number): boolean {
    return setup !== undefined && !isProbed && now - lastSeenAt >= this.#deps.limits.silentMs
  }

  /**
   * Returns true for a quiet client with a waiting registration, which can be listed only while the
   * client is known to be alive. Unlike a probe, an unanswered ping does not close the connection.
   */
  #needsPing({ id, lastSeenAt, pingedAt }: GrpcConnection, now: number): boolean {
    const isDue = now - lastSeenAt >= IDLE_MS && pingedAt <= lastSeenAt
    return isDue && this.#deps.connections.hasWaiting(id)
  }

  #probe(connection: GrpcConnection, now: number): void {
    connection.isProbed = true
    connection.probedAt = now
    this.#ping(connection, now)
  }

  #ping(connection: GrpcConnection, now: number): void {
    const id = nextPushId()
    const body = `{"headers":{},"requestId":"${id}","module":"internal"}`
    connection.pingedAt = now
    connection.pushes?.write(encodeGrpcFrame('ClientDetectionRequest', body), now)
  }

  /**
   * Closes connections, largest share first, until the unread data of the others fits. A shared
   * buffer is freed only with its last holder.
   */
  #shrinkUnreadTo(bytes: number): void {
    if (this.unread.bytes <= bytes) return
    const readers = Array.from(this.#open, (connection) => ({
      connection,
      share: connection.unreadBytes,
    })).filter(({ connection, share }) => connection.isOpen && share > 0)
    let total = readers.reduce((sum, { share }) => sum + share, 0)
    for (const { connection } of readers.toSorted((a, b) => b.share - a.share)) {
      if (total <= bytes) return
      const before = this.unread.bytes
      this.close(connection, 'unread')
      // A closing socket frees its queue later, which is no reason to close further connections.
      total -= before - this.unread.bytes + connection.unreadBytes
    }
  }

  #closeLargestWatcher(): void {
    let largest: GrpcConnection | undefined
    let most = 0
    for (const other of this.#open) {
      const size = other.isOpen ? other.watches : 0
      if (size > most) [largest, most] = [other, size]
    }
    if (largest !== undefined) this.close(largest, 'watches')
  }

  #scheduleCleanup(client: string): void {
    this.#deps.scheduler.enqueue(client, () => this.#cleanUpBatch(client))
  }

  /**
   * Cleans up one batch of a client's closed connections. A network failure can close thousands at
   * once.
   */
  #cleanUpBatch(client: string): void {
    const closed = this.#closed.get(client) ?? []
    const batch: GrpcConnection[] = []
    for (let services = 0; batch.length < CLEANUP_BATCH && services < CLEANUP_SERVICES;) {
      const connection = closed.pop()
      if (connection === undefined) break
      batch.unshift(connection)
      services += this.#deps.connections.serviceCountOf(connection.id)
    }
    for (const connection of batch) connection.release()
    // On shutdown, keep the registrations: they are restored after a restart, and the clients
    // reconnect.
    if (!this.#isStopping)
      this.#deps.connections.closeAll(batch.map((other) => this.#lossOf(other)))
    this.#closedCount -= batch.length
    if (closed.length > 0) this.#scheduleCleanup(client)
    else this.#closed.delete(client)
  }

  #lossOf(connection: GrpcConnection): readonly [ConnectionId, DisconnectReason] {
    const { id, closedAt, lastSeenAt, redirectedAt = -Infinity } = connection
    const mayHaveWaited = connection.wasDelayed || this.#hasGivenUp(connection)
    if (mayHaveWaited && !connection.hasTimedOut) return [id, 'moved']
    if (closedAt - lastSeenAt > this.#deps.limits.silentMs) return [id, 'unheard']
    return [id, closedAt - redirectedAt < MOVE_MS ? 'moved' : 'disconnected']
  }

  /**
   * Returns true if a client may have given its connection up during a stall, rather than ended.
   * Such a client has a new connection, which may still be in the accept queue.
   */
  #hasGivenUp({ client, freshRequestAt, hasStaleRequest }: GrpcConnection): boolean {
    if (!hasStaleRequest) return false
    const hasReconnected = (this.#connectedAt.get(client) ?? -Infinity) > freshRequestAt
    return hasReconnected || this.#deps.queues?.hasConnectingClients === true
  }
}

/**
 * Returns true if no request on a connection has been authorized and the first denial is older than
 * `DENIED_TIMEOUT_MS`. Closing such a connection loses no registrations or subscriptions.
 */
function isLongDenied({ isAdmitted, deniedAt = Infinity }: GrpcConnection, now: number): boolean {
  return !isAdmitted && now - deniedAt > DENIED_TIMEOUT_MS
}
