import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { StallDetector } from '../../../engine/time/stall-detector.ts'
import type { FairScheduler } from '../../../kernel/fair-scheduler.ts'
import { AcceptBacklog } from './accept-backlog.ts'
import { type RequestAge, NEVER_STALE } from '../messages/request.ts'
import type { SharedBody } from '../../responses/shared-body.ts'
import { ResponseBudget } from './response-budget.ts'
import { HttpConnections, type HttpConnection, type HttpConnectionLimits } from './connections.ts'
import { hasBody } from '../messages/forms.ts'
import { SHORT_RESPONSE_BYTES } from '../messages/send.ts'
import { Pipeline } from './pipeline.ts'

/** Limits on HTTP connections and buffered data, across all listening addresses. */
export interface HttpAdmissionLimits extends HttpConnectionLimits {
  /** Maximum total size of request bodies that are still arriving. See `body-budget.ts`. */
  readonly bodiesBytesMax: number
  /** Maximum total size of responses that clients have not read yet. See `response-budget.ts`. */
  readonly answersBytesMax: number
  /** Maximum number of pipelined requests waiting on one connection. See `pipeline.ts`. */
  readonly pipelinedMax: number
}

/**
 * Fraction of the limit on buffered request bodies that clients without any permissions may use
 * together.
 */
const UNPRIVILEGED_SHARE = 0.25

const CAUSES = ['connections', 'client', 'bodies', 'answers', 'pipelined', 'late'] as const
type RejectionCause = (typeof CAUSES)[number]

/** Routes that receive heartbeats. The v3 route also handles registrations. */
export const HEARTBEAT_ROUTES: ReadonlySet<string> = new Set([
  '/nacos/v1/ns/instance/beat',
  '/nacos/v2/ns/instance/beat',
  '/nacos/v3/client/ns/instance',
])

/** What the kernel tells about the waits before this process reads a request. */
interface KernelWaits {
  /** Every client that connected before this monotonic time has been accepted. */
  readonly acceptedUntil: number
  readDataAgeMs(socket: Socket): number
}

const UNKNOWN_WAITS: KernelWaits = { acceptedUntil: -Infinity, readDataAgeMs: () => 0 }

/**
 * A request carries its own age, because a write can outlive its connection. In a WeakMap, the age
 * would keep the request and its response alive until the next full garbage collection.
 */
const AGE: unique symbol = Symbol('age')
type AgedRequest = IncomingMessage & { [AGE]?: RequestAge }

interface AdmissionStats {
  readonly connections: number
  readonly responseBytes: number
  readonly refused: Iterable<readonly [cause: string, count: number]>
}

/**
 * Admission control for HTTP. Limits connections, pipelined requests, request bodies and unread
 * responses for the whole process.
 */
export class HttpAdmission {
  readonly limits: HttpAdmissionLimits
  readonly #connections: HttpConnections
  readonly #pipeline: Pipeline
  readonly #scheduler: FairScheduler
  readonly #stalls: StallDetector
  readonly #backlog: AcceptBacklog
  readonly #responses: ResponseBudget
  readonly #rejections = new Map<RejectionCause, number>(CAUSES.map((cause) => [cause, 0]))
  readonly #kernel: KernelWaits
  #bodyBytes = 0
  /** Buffered request body bytes of clients without any permissions. Included in `#bodyBytes`. */
  #unprivilegedBytes = 0

  constructor(
    limits: HttpAdmissionLimits,
    scheduler: FairScheduler,
    stalls: StallDetector,
    kernel: KernelWaits = UNKNOWN_WAITS,
  ) {
    this.#kernel = kernel
    this.limits = limits
    this.#scheduler = scheduler
    this.#stalls = stalls
    this.#backlog = new AcceptBacklog(stalls, () => this.#connections.closeFenced())
    stalls.onStall(() => this.#connections.onStall(stalls.lastStall()))
    this.#connections = new HttpConnections(limits)
    this.#pipeline = new Pipeline(limits.pipelinedMax)
    this.#responses = new ResponseBudget(limits.answersBytesMax)
  }

  /**
   * Records a new TCP connection. Must be called immediately for every connection, even if `admit`
   * is never called. Returns the `madeAfter` value for `admit`, which identifies the latest server
   * event-loop stall that ended before the client connected.
   */
  accept(): number {
    return this.#backlog.accept()
  }

  /**
   * Starts tracking a connection and applies the connection limits. If `accept` was already called
   * for this connection, pass its result as `madeAfter`.
   */
  admit(socket: Socket, madeAfter: number = this.accept()): void {
    const queuedMs = Math.min(
      this.#backlog.waitedMs,
      this.#stalls.readAt - this.#kernel.acceptedUntil,
    )
    // Node hides a failed `accept`, so the backlog looks empty while descriptors are lacking.
    const waitedMs = Math.max(queuedMs, this.#kernel.readDataAgeMs(socket))
    const limit = this.#connections.add(socket, madeAfter, waitedMs)
    if (limit !== undefined) this.recordRejection(limit)
    const connection = this.#connections.find(socket)
    if (connection !== undefined) this.#pipeline.attach(connection)
  }

  /**
   * Calls `start` when the request may be read: immediately, or after the previous response on its
   * connection is sent. A request without a body also waits for the fair scheduler; see `schedule`.
   */
  admitRequest(
    request: AgedRequest,
    response: ServerResponse,
    route: string,
    start: () => void,
  ): void {
    const { socket } = request
    const connection = this.#connections.find(socket)
    // Tests send requests without a real connection.
    if (connection === undefined) return socket.destroyed ? undefined : start()
    const lastStall = this.#stalls.lastStall()
    this.#connections.markBusy(connection, response)
    if (!READ_METHODS.has(request.method ?? ''))
      request[AGE] = this.#watch(connection, response, lastStall)
    const key = schedulerKey(connection, request, route)
    if (response.socket === null) this.#queue(connection, key, response, start)
    else if (hasBody(request)) start()
    else
      this.#run(
        connection,
        key,
        isHeartbeat(request, route) ? start : unlessClosed(response, start),
      )
  }

  /** Returns what decides whether a request is stale. GET and HEAD requests never are. */
  ageOf(request: AgedRequest): RequestAge {
    return request[AGE] ?? NEVER_STALE
  }

  #watch(
    { freshAfter, backlogMs, socket }: HttpConnection,
    response: ServerResponse,
    lastStall: number,
  ): RequestAge {
    const hasLeft = (): boolean => !socket.readable && !response.writableEnded
    const mayHaveWaited = backlogMs > 0 || freshAfter < lastStall
    return {
      sentAfter: freshAfter,
      isAbandoned: this.#stalls.watchRequest(hasLeft, backlogMs),
      arrivedAt: this.#stalls.readAt - (mayHaveWaited ? this.#kernel.readDataAgeMs(socket) : 0),
    }
  }

  /**
   * Queues `work`, the handler of a fully received request, in the scheduler that shares processing
   * time fairly among clients.
   */
  schedule(
    request: IncomingMessage,
    response: ServerResponse,
    route: string,
    work: () => void,
  ): void {
    const connection = this.#connections.find(request.socket)
    if (connection === undefined) return work()
    const key = schedulerKey(connection, request, route)
    this.#run(connection, key, isHeartbeat(request, route) ? work : unlessClosed(response, work))
  }

  #run(connection: HttpConnection, key: string, work: () => void): void {
    if (connection.backlogMs === 0 || !this.#stalls.mayBeOverdue(connection.backlogMs)) {
      return this.#scheduler.run(key, work)
    }
    // The client may have left long ago, but Node reads the end of a stream one iteration later.
    setImmediate(() => setImmediate(() => this.#scheduler.run(key, work)))
  }

  #queue(
    connection: HttpConnection,
    key: string,
    response: ServerResponse,
    start: () => void,
  ): void {
    const work = unlessClosed(response, start)
    const schedule = (): void => this.#scheduler.enqueue(key, work)
    if (!this.#pipeline.enqueue(connection, response, schedule)) this.recordRejection('pipelined')
  }

  /** Returns true if reading from the socket is paused until its pipelined requests are handled. */
  isPaused(socket: Socket): boolean {
    return (this.#connections.find(socket)?.waiting ?? 0) > 0
  }

  /** Marks the connection as carrying heartbeats, so it is evicted last at the connection limit. */
  markHeartbeat({ socket }: IncomingMessage): void {
    const connection = this.#connections.find(socket)
    if (connection !== undefined) this.#connections.markHeartbeat(connection)
  }

  /**
   * Adds the size of a response to the total of unread response bytes until the client has read it.
   * Call before sending. Short responses are not counted.
   */
  trackResponse(
    { socket }: IncomingMessage,
    response: ServerResponse,
    body: string | SharedBody,
    onAbort?: (client: string, limit: 'memory' | 'timeout') => void,
  ): void {
    const counted = typeof body === 'string' ? body : body.bytes
    if (counted.length <= SHORT_RESPONSE_BYTES) return
    const connection = this.#connections.find(socket)
    if (connection === undefined) return
    this.#responses.track(connection.client, response, counted, (limit) => {
      if (limit === 'memory') this.recordRejection('answers')
      onAbort?.(connection.client, limit)
    })
  }

  recordRejection(cause: RejectionCause): void {
    this.#rejections.set(cause, (this.#rejections.get(cause) ?? 0) + 1)
  }

  /**
   * Reserves bytes of the request body budget. Returns false and reserves nothing if the budget
   * would be exceeded. Unprivileged clients get only a share, so they cannot lock out authorized
   * clients.
   */
  reserveBodyBytes(bytes: number, isUnprivileged: boolean = false): boolean {
    const { bodiesBytesMax } = this.limits
    if (this.#bodyBytes + bytes > bodiesBytesMax) return false
    const unprivileged = this.#unprivilegedBytes + (isUnprivileged ? bytes : 0)
    if (isUnprivileged && unprivileged > bodiesBytesMax * UNPRIVILEGED_SHARE) return false
    this.#unprivilegedBytes = unprivileged
    this.#bodyBytes += bytes
    return true
  }

  releaseBodyBytes(bytes: number, isUnprivileged: boolean = false): void {
    this.#bodyBytes -= bytes
    if (isUnprivileged) this.#unprivilegedBytes -= bytes
  }

  /** Bytes of the request body budget that are currently reserved. */
  get bodyBytes(): number {
    return this.#bodyBytes
  }

  stats(): AdmissionStats {
    return {
      connections: this.#connections.size,
      responseBytes: this.#responses.bytes,
      refused: this.#rejections,
    }
  }
}

const READ_METHODS = new Set(['GET', 'HEAD'])

/**
 * Returns the key of the fair scheduler queue for a request. Each client has one queue for instance
 * writes, such as heartbeats and registrations, and one for all other requests.
 */
function schedulerKey(
  { client, leaseKey }: HttpConnection,
  { method = '' }: IncomingMessage,
  route: string,
): string {
  return !READ_METHODS.has(method) && route.includes('/ns/instance') ? leaseKey : client
}

/** Returns true for a heartbeat, which proves life even if its client no longer waits. */
function isHeartbeat({ url = '' }: IncomingMessage, route: string): boolean {
  return HEARTBEAT_ROUTES.has(route) && (route.endsWith('/beat') || url.includes('heartBeat=true'))
}

function unlessClosed(response: ServerResponse, work: () => void): () => void {
  return () => {
    if (!response.destroyed) work()
  }
}
