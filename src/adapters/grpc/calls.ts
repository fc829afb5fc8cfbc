import { CairnError } from '../../kernel/errors.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'
import { GrpcFrameDecoder, chargedBytes } from '../../kernel/grpc-framing.ts'
import type { StreamHandler, Http2Stream } from '../http2/transport.ts'
import type { GrpcDeps } from './dependencies.ts'
import { decodePayload, type GrpcPayload } from '../../core/nacos/grpc/payload.ts'
import { REQUEST_HEADERS } from './endpoint.ts'
import { encodeGrpcFrame, encodeSharedFrame } from './frame.ts'
import { GrpcDispatcher, type UnaryRequest, type Response } from './dispatcher.ts'

/** The gRPC status code INVALID_ARGUMENT. */
const INVALID_ARGUMENT = 3
const RESOURCE_EXHAUSTED = 8

const LEASE_REQUESTS = new Set([
  'HealthCheckRequest',
  'InstanceRequest',
  'BatchInstanceRequest',
  'PersistentInstanceRequest',
])

/** Serves unary gRPC calls, which have one request and one response. */
export class UnaryCallHandler {
  readonly #deps: GrpcDeps
  readonly #clients: GrpcClients
  readonly #requests: GrpcDispatcher
  /** Total characters of queued requests, by client. */
  readonly #queuedSize = new Map<string, number>()
  /** Deadlines of the calls whose request is still being received. */
  readonly #arriving: Deadlines<Http2Stream>
  readonly #unread: Deadlines<Http2Stream>
  /** The connections of the calls in `#unread`, with their `sentBytes` at the response. */
  readonly #readers = new WeakMap<Http2Stream, readonly [GrpcConnection, number]>()

  constructor(deps: GrpcDeps, clients: GrpcClients) {
    this.#deps = deps
    this.#clients = clients
    this.#requests = new GrpcDispatcher(deps)
    this.#arriving = new Deadlines(deps.limits.requestMs)
    this.#unread = new Deadlines(deps.limits.stuckMs)
  }

  serve(connection: GrpcConnection, stream: Http2Stream): StreamHandler {
    const sentAfter = connection.sentAfter(stream.id)
    let message: GrpcPayload | undefined
    const frames = new GrpcFrameDecoder(
      this.#clients.arriving,
      (bytes) => (message = decodePayload(bytes, REQUEST_HEADERS)),
    )
    this.#arriving.add(stream, this.#deps.clock.now())
    return {
      data: (bytes) => {
        try {
          frames.push(bytes)
        } catch (error) {
          this.#fail(connection, stream, error)
        }
      },
      end: () => {
        this.#arriving.delete(stream)
        if (message === undefined)
          stream.sendError(INVALID_ARGUMENT, 'the gRPC request contains no message')
        else {
          const { type, headers, clientIp, body, isGarbled = false } = message
          const request = { type, headers, clientIp, body, isGarbled, sentAfter }
          this.#queue(
            connection,
            stream,
            DURABLE_REQUESTS.has(type) ? this.#watch(request, stream) : request,
          )
        }
      },
      close: () => {
        this.#arriving.delete(stream)
        this.#unread.delete(stream)
        frames.end()
      },
    }
  }

  /** Cancels calls that are past their deadline. Called every second. */
  tick(): void {
    const now = this.#deps.clock.now()
    for (const stream of this.#arriving.takeExpired(now)) this.#cancel(stream, 'arriving')
    for (const stream of this.#unread.takeExpired(now)) this.#expireUnread(stream)
  }

  #watch(request: UnaryRequest, stream: Http2Stream): UnaryRequest {
    return { ...request, isAbandoned: this.#deps.stalls.watchRequest(() => stream.isClosed) }
  }

  #cancel(stream: Http2Stream, cause: 'arriving' | 'stuck'): void {
    this.#clients.count(cause)
    stream.cancel()
  }

  /** Disconnects a client that has read nothing since the response. A slow one loses the call. */
  #expireUnread(stream: Http2Stream): void {
    const [connection, sentBytes] = this.#readers.get(stream) ?? []
    if (connection === undefined || connection.sentBytes !== sentBytes)
      this.#cancel(stream, 'stuck')
    else this.#clients.close(connection, 'stuck')
  }

  /**
   * Handles a receive error. A client that exceeds a limit gets an error status; malformed bytes
   * close the connection.
   */
  #fail(connection: GrpcConnection, stream: Http2Stream, error: unknown): void {
    if (!(error instanceof CairnError)) throw error
    if (error.code === 'invalid_argument') this.#clients.close(connection, 'broken')
    else {
      this.#clients.count(error.code === 'too_large' ? 'message' : 'arriving')
      stream.sendError(RESOURCE_EXHAUSTED, error.message)
    }
  }

  /**
   * Queues a request with the scheduler that shares time fairly among clients. Until the request
   * runs, its size counts against `grpc.arriving_max`.
   */
  #queue(connection: GrpcConnection, stream: Http2Stream, message: UnaryRequest): void {
    const queuedAt = this.#deps.clock.now()
    const isFresh = this.#clients.recordArrival(connection, message.sentAfter, queuedAt)
    connection.hasStaleRequest = !isFresh
    if (isFresh) connection.freshRequestAt = queuedAt
    if (message.type === 'HealthCheckRequest' && connection.maySkipQueue(queuedAt)) {
      return this.#handle(connection, stream, message, queuedAt)
    }
    const { client } = connection
    const { length } = message.body
    const bytes = chargedBytes(message.body)
    try {
      this.#checkQueuedSize(client, length)
      this.#clients.arriving.reserve(bytes)
    } catch (error) {
      this.#fail(connection, stream, error)
      return
    }
    const queueKey = LEASE_REQUESTS.has(message.type) ? connection.leaseQueue : client
    let hasRun = false
    /** Stays false if the scheduler runs the request at once, as it usually does. */
    let isCounted = false
    connection.enterQueue(queuedAt)
    this.#deps.scheduler.run(queueKey, () => {
      hasRun = true
      const now = this.#deps.clock.now()
      if (isCounted) this.#addQueuedSize(client, -length)
      connection.leaveQueue(queuedAt, now, stream.isClosed)
      this.#clients.arriving.reserve(-bytes)
      // Skip a cancelled call, which could undo changes that the client has made since.
      if (!stream.isClosed) this.#handle(connection, stream, message, now)
    })
    if (hasRun) return
    isCounted = true
    this.#addQueuedSize(client, length)
  }

  /**
   * Throws `overloaded` if `length` more characters would make a client's queued requests exceed a
   * quarter of the `grpc.arriving_max` setting, unless the client has no queued request. Short
   * requests count too, although the limit exempts them while they are being received.
   */
  #checkQueuedSize(client: string, length: number): void {
    const queued = this.#queuedSize.size === 0 ? 0 : (this.#queuedSize.get(client) ?? 0)
    if (queued === 0 || queued + length <= this.#deps.limits.arrivingBytesMax / 4) return
    throw new CairnError(
      'overloaded',
      'too many requests from this client are queued (grpc.arriving_max)',
    )
  }

  #addQueuedSize(client: string, length: number): void {
    const queued = (this.#queuedSize.get(client) ?? 0) + length
    if (queued > 0) this.#queuedSize.set(client, queued)
    else this.#queuedSize.delete(client)
  }

  #handle(
    connection: GrpcConnection,
    stream: Http2Stream,
    message: UnaryRequest,
    startedAt: number,
  ): void {
    if (connection.isReleased) return
    this.#clients.recordActivity(connection, message.sentAfter)
    const result = this.#requests.dispatch(message, connection)
    const send = (response: Response): void => {
      this.#send(connection, stream, response)
      const seconds = (this.#deps.clock.now() - startedAt) / 1_000
      this.#deps.observe(this.#requests.labelOf(message.type), codeOf(response), seconds)
    }
    if (result instanceof Promise) void result.then(send)
    else send(result)
  }

  #send(connection: GrpcConnection, stream: Http2Stream, { type, body }: Response): void {
    if (stream.isClosed) return
    if (typeof body === 'string') stream.respond(encodeGrpcFrame(type, body))
    else stream.respond(...encodeSharedFrame(type, body))
    if (!stream.isClosed) {
      this.#unread.add(stream, this.#deps.clock.now())
      this.#readers.set(stream, [connection, connection.sentBytes])
    }
    this.#clients.enforceLimits()
  }
}

/** The requests that wait for the store. The grants of others may outlive their streams. */
const DURABLE_REQUESTS: ReadonlySet<string> = new Set([
  'ConfigPublishRequest',
  'ConfigRemoveRequest',
  'PersistentInstanceRequest',
])

/** The prefix of every successful response body. */
const SUCCESS_PREFIX = '{"resultCode":200,"errorCode":0'

/**
 * Extracts the Nacos error code from a response body. This server always writes `resultCode` and
 * `errorCode` first, so the JSON need not be parsed.
 */
function codeOf({ body }: Response): number {
  if (typeof body !== 'string' || body.startsWith(SUCCESS_PREFIX)) return 0
  return Number(/^\{"resultCode":\d+,"errorCode":(\d+)/.exec(body)?.[1] ?? 0)
}

/**
 * Tracks items that share one timeout, so that a single scan finds the expired ones without timers.
 */
class Deadlines<T> {
  readonly #timeoutMs: number
  /** Expiry time by item, in insertion order. */
  readonly #until = new Map<T, number>()
  /** The newest item is usually deleted before the next is added, so it stays out of the map. */
  #newest: T | undefined
  #newestUntil = 0

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  add(item: T, now: number): void {
    this.#storeNewest()
    this.#newest = item
    this.#newestUntil = now + this.#timeoutMs
  }

  delete(item: T): void {
    if (item === this.#newest) this.#newest = undefined
    else if (this.#until.size > 0) this.#until.delete(item)
  }

  #storeNewest(): void {
    if (this.#newest !== undefined) this.#until.set(this.#newest, this.#newestUntil)
    this.#newest = undefined
  }

  /** Removes and returns the expired items. */
  takeExpired(now: number): readonly T[] {
    this.#storeNewest()
    const expired: T[] = []
    for (const [item, until] of this.#until) {
      if (until > now) break
      expired.push(item)
    }
    for (const item of expired) this.#until.delete(item)
    return expired
  }
}
