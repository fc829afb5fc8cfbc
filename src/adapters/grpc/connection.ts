import type { NamingClient } from '../../core/registry/clients.ts'
import { connectionId, type ConnectionId } from '../../core/registry/ids.ts'
import type { ConnectionSetup } from '../../core/nacos/grpc/setup.ts'
import { leaseQueueKey } from '../../kernel/fair-scheduler.ts'
import { intern } from '../../kernel/intern.ts'
import { clientNetworkOf } from '../../kernel/ip.ts'
import { ANONYMOUS } from '../../core/auth/ids.ts'
import type { ConnectionIdentity } from '../../engine/auth/authenticator.ts'
import type { Grant } from '../../engine/auth/authorizer.ts'
import type { Action } from '../../engine/auth/actions.ts'
import type { PushCallback } from '../../engine/push-delivery.ts'
import type { Http2Peer, Http2Stream } from '../http2/transport.ts'
import type { UnsentBytes } from '../responses/unsent-bytes.ts'
import { PushStream, type Push } from './push.ts'

const GRANTS_MAX = 10
/** A request that is queued for this long may miss the 3 s after which clients change servers. */
const DELAYED_MS = 1_000

/** Usage counters shared by all gRPC connections. */
export interface GrpcTotals {
  readonly unread: UnsentBytes
  watches: number
}

/** One gRPC client's TCP connection, which Nacos treats as the client's identity. */
export class GrpcConnection {
  readonly id: ConnectionId
  readonly address: string
  readonly #port: number
  /** The client's key for per-host limits: its IPv4 address or IPv6 network. */
  readonly client: string
  /** The scheduler's key for the requests that keep the client's instances alive. */
  readonly leaseQueue: string
  readonly since: number
  /** The setup information that the client reported. Undefined until the setup request arrives. */
  setup: ConnectionSetup | undefined
  /** Time of the last activity on the connection. */
  lastSeenAt: number
  /** Time of the last request, except those that may have waited in a stall. */
  freshRequestAt: number
  /** True if the last request may have waited in a stall. */
  hasStaleRequest = false
  /** True if the server has closed the connection because a probe went unanswered. */
  hasTimedOut = false
  /** True while a liveness probe to the client is unanswered. */
  isProbed = false
  probedAt = 0
  /** True while the bidirectional stream, and any answer to a probe, waits for the scheduler. */
  isStreamPaused = false
  /** Time at which the client was last asked for a sign of life. */
  pingedAt = 0
  /** Time at which either side closed the connection. */
  closedAt = 0
  /** Time at which the client was last asked to connect to another server. */
  redirectedAt: number | undefined
  /**
   * Time at which a request last left the queue so late that the client may have given up.
   * Undefined once the client has shown that it stays.
   */
  #delayedAt: number | undefined
  #queuedRequests = 0
  #skippedQueueAt = -Infinity
  /** Time since which the queue has always held a request of this connection. */
  #queuedSince = 0
  /**
   * True once the closed connection has been cleaned up. Its remaining requests are then ignored,
   * so that they cannot register anything.
   */
  isReleased = false
  /**
   * True once any request was authorized, so the connection may hold registrations or
   * subscriptions.
   */
  isAdmitted = false
  /**
   * The account with which the client last authenticated, initially anonymous. The object is
   * shared, so existing subscriptions continue under the account of a later request.
   */
  readonly identity: ConnectionIdentity = { account: ANONYMOUS }
  /** Time of the first request that was denied for lack of permission. */
  deniedAt: number | undefined
  /**
   * Result of the last ping that the client answered after a server event-loop stall. `after`
   * identifies the stall. Requests whose HTTP/2 stream ID is greater than `request` were sent after
   * that stall.
   */
  #confirmed = { after: 0, request: 0 }
  #isPinging = false
  /** Number of streams that the client has reset in the current second. */
  resets = 0
  /** Numbers of open calls that are exempt from `grpc.arriving_max`, and that count against it. */
  exemptCalls = 0
  extraCalls = 0
  /** The highest value of `extraCalls` in the current second. */
  extraCallsPeak = 0
  readonly #peer: Http2Peer
  readonly #shared: GrpcTotals
  #pushes: PushStream | undefined
  #clientInfo: NamingClient | undefined
  readonly #watches = new Map<string, Disposable>()
  readonly #grants = new Map<string, Grant<Action>>()

  constructor(peer: Http2Peer, shared: GrpcTotals, now: number, wall: number) {
    const { address, port } = peer
    this.#peer = peer
    this.#shared = shared
    this.address = address.replace(/^::ffff:/, '')
    this.#port = port
    this.client = intern(clientNetworkOf(address))
    this.leaseQueue = intern(leaseQueueKey(this.client))
    this.id = connectionId(`${Math.trunc(wall)}_${this.address}_${port}`)
    this.since = now
    this.freshRequestAt = now
    this.lastSeenAt = now
  }

  /** The client's identity as shown to operators. */
  get clientInfo(): NamingClient {
    const { version: agent = '', app = '', address } = this.setup ?? {}
    this.#clientInfo ??= {
      id: this.id,
      ip: this.address,
      port: this.#port,
      agent,
      app,
      reportedIp: address === this.address ? undefined : address,
    }
    return this.#clientInfo
  }

  get isOpen(): boolean {
    return this.#peer.isOpen
  }

  get sentBytes(): number {
    return this.#peer.sentBytes
  }

  get unreadBytes(): number {
    return this.#peer.unreadBytes
  }

  get pushes(): PushStream | undefined {
    return this.#pushes
  }

  /** Attaches the bidirectional stream. Returns false if the connection already has one. */
  attachStream(stream: Http2Stream): boolean {
    if (this.#pushes !== undefined) return false
    this.#pushes = new PushStream(stream)
    return true
  }

  /** True if the client of this closed connection may have left because it waited too long. */
  get wasDelayed(): boolean {
    const isWaiting = this.#queuedRequests > 0 && this.closedAt - this.#queuedSince >= DELAYED_MS
    return isWaiting || this.#delayedAt !== undefined
  }

  /**
   * Returns true if a health check may be answered at once. Its timeout would make an idle client
   * reconnect and repeat all its requests, which adds to an overload. A client whose other requests
   * are delayed gets no such answer, so that it can still move to another member.
   */
  maySkipQueue(now: number): boolean {
    const isIdle = this.#queuedRequests === 0 && this.#delayedAt === undefined
    if (!isIdle || now - this.#skippedQueueAt < DELAYED_MS) return false
    this.#skippedQueueAt = now
    return true
  }

  enterQueue(now: number): void {
    if (this.#queuedRequests++ === 0) this.#queuedSince = now
  }

  /**
   * Records that a request leaves the queue. A client that has given up sends only a health check,
   * and stays if that check passes. A later request that is served in time thus ends the doubt.
   */
  leaveQueue(queuedAt: number, now: number, isCancelled: boolean): void {
    this.#queuedRequests--
    const isLater = queuedAt > (this.#delayedAt ?? Infinity)
    if (now - queuedAt >= DELAYED_MS) this.#delayedAt = now
    else if (isLater && !isCancelled) this.#delayedAt = undefined
  }

  /**
   * Identifies the latest server event-loop stall that is known to have ended before the client
   * sent a request, or returns 0 if none is known. `request` is the request's HTTP/2 stream ID. The
   * result is used to detect stale requests.
   */
  sentAfter(request: number): number {
    return request > this.#confirmed.request ? this.#confirmed.after : 0
  }

  /**
   * Pings the client after the server's event loop has stalled; `pause` identifies the stall.
   * Requests that arrive after the ping reply are known to have been sent after the stall, so they
   * are not stale.
   */
  pingAfterStall(pause: number): void {
    if (this.#isPinging || !this.isOpen) return
    this.#isPinging = true
    this.#peer.ping((request) => {
      this.#isPinging = false
      this.#confirmed = { after: pause, request }
    })
  }

  push(push: Push, now: number, end: PushCallback): void {
    this.#pushes?.push(push, now, end)
  }

  getWatch(name: string): Disposable | undefined {
    return this.#watches.get(name)
  }

  /**
   * Stores a subscription under `name` until the connection closes, and disposes the previous
   * subscription of that name. Passing undefined only removes the previous subscription.
   */
  setWatch(name: string, watch: Disposable | undefined): void {
    const existing = this.getWatch(name)
    if (existing === watch) return
    const before = this.#watches.size
    existing?.[Symbol.dispose]()
    if (watch === undefined) this.#watches.delete(name)
    else this.#watches.set(name, watch)
    this.#shared.watches += this.#watches.size - before
  }

  /**
   * Remembers the grant (the result of a permission check) that allowed the client to subscribe or
   * register.
   */
  retainGrant(grant: Grant<Action>): void {
    const { kind } = grant
    if (this.#grants.size < GRANTS_MAX || this.#grants.has(kind)) this.#grants.set(kind, grant)
  }

  /**
   * The permission check results (grants) that allowed this client to subscribe or register. Holds
   * the latest grant for each account and namespace, up to `GRANTS_MAX` in total.
   */
  get grants(): Iterable<Grant<Action>> {
    return this.#grants.values()
  }

  /** Number of services, configs and patterns that the client watches. */
  get watches(): number {
    return this.#watches.size
  }

  /**
   * Closes the TCP connection, which makes the client reconnect. Ending only the gRPC stream is not
   * enough, because the Python client ignores that.
   */
  close(): void {
    this.#peer.close()
  }

  /**
   * Closes the connection later rather than immediately. Used when the client has already ended its
   * side.
   */
  leave(): void {
    this.#peer.closeLater()
  }

  /** Closes the connection gracefully because the server is stopping. */
  retire(): void {
    this.#peer.closeGracefully()
  }

  /** Releases the connection's watches and grants after either side has closed it. */
  release(): void {
    this.isReleased = true
    for (const watch of this.#watches.values()) watch[Symbol.dispose]()
    this.#shared.watches -= this.#watches.size
    this.#watches.clear()
    this.#grants.clear()
  }
}
