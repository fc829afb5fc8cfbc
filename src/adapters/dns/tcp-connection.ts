import type { Socket } from 'node:net'
import { TRANSFER } from '../../core/dns/answer/responder.ts'
import { DEFERRED, type SingleQuery } from './query-handler.ts'
import { setClient } from './client-address.ts'
import { MESSAGE_MAX, OUTPUT_BYTES, LENGTH_PREFIX, SLACK, type DnsTcpDeps } from './tcp-deps.ts'
import type { TransferConnection } from './transfer/transfer-proxy.ts'
import { TickBudget } from './tick-budget.ts'

/**
 * Maximum size in bytes of a query that is tried on the fast path. It is the combined size of a
 * header, a question with the longest name, and an OPT record. No ordinary query is longer.
 */
const FAST_QUERY_MAX = 282
/**
 * Total size of a connection's queries that wait for upstream servers, above which reading pauses.
 * This holds thousands of ordinary queries, so the forwarder displaces stuck lookups first.
 */
const WAITING_TOTAL_MAX = 128 * 1024
/**
 * Maximum size of a query that is held for forwarding. No legitimate query is this long; UDP has
 * the same limit.
 */
const WAITING_BYTES_MAX = 4_096
/** Unread response bytes above which reading from a client is paused. */
const UNREAD_BYTES_MAX = 256 * 1024

/** Limits the messages answered per event-loop tick across all TCP connections of this thread. */
const budget: TickBudget = new TickBudget()

/**
 * One DNS-over-TCP connection. Responses to all queries from one read are sent in one write (RFC
 * 7766).
 */
export class TcpConnection implements TransferConnection {
  readonly address: string
  readonly #socket: Socket
  readonly #deps: DnsTcpDeps
  /** Buffer for a partially received message, allocated on first use. */
  #pending: Uint8Array | undefined
  #pendingLength = 0
  /**
   * Input not yet parsed because the connection is paused. Bounded by one read, since reading then
   * stops.
   */
  #unparsed: Uint8Array | undefined
  /** True while reading is paused until the client has read its pending responses. */
  #isPaused = false
  #isDeferred = false
  /** True once all further input is ignored. */
  #isClosing = false
  #hasEnded = false
  /** Number of zone transfers that have not been fully sent. */
  #transfers = 0
  /** Number of zone transfer chunks written to the socket but not yet flushed. */
  #unflushed = 0
  #flushedAt = 0
  /** Total size of the queries waiting for upstream servers. */
  #waitingBytes = 0
  /** Number of responses written for the queries in the latest socket read. */
  #answers = 0
  /** Arrival time of the last complete message, from `performance.now()`. */
  lastMessageAt: number
  unfinishedSince: number | undefined

  constructor(socket: Socket, deps: DnsTcpDeps, now: number) {
    this.#socket = socket
    this.#deps = deps
    this.address = socket.remoteAddress ?? ''
    this.lastMessageAt = now
    socket.setNoDelay(true)
    socket.on('data', (chunk: Uint8Array) => this.#receive(chunk))
    socket.on('drain', () => this.#resume())
    // After a half-close, pending responses are still sent.
    socket.on('end', () => {
      this.#hasEnded = true
      this.#endWhenDone()
    })
    socket.on('error', () => socket.destroy())
    socket.on('close', () => {
      if (this.#transfers > 0) deps.transfers.cancel(this)
    })
  }

  destroy(): void {
    this.#socket.destroy()
  }

  /** Closes gracefully after flushing the responses already written. */
  end(): void {
    this.#socket.end()
  }

  /**
   * Returns whether the connection should be closed because a message arrives too slowly, a
   * transfer is not being read, or the client is idle with nothing pending.
   */
  isTimedOut(now: number, idleMs: number, messageMs: number): boolean {
    const since = this.unfinishedSince
    if (since !== undefined && now - since > messageMs) return true
    if (this.#unflushed > 0) return now - this.#flushedAt > idleMs
    const isWaiting = this.#waitingBytes > 0 || this.#transfers > 0
    return !isWaiting && now - this.lastMessageAt > idleMs
  }

  /**
   * Writes a zone transfer chunk. A client that keeps reading is not idle, however long the
   * transfer takes.
   */
  writeTransfer(bytes: Uint8Array, isLast: boolean, onFlushed: () => void): void {
    if (this.#socket.writableEnded) return
    if (this.#unflushed++ === 0) this.#flushedAt = performance.now()
    this.#socket.write(bytes, () => {
      this.#unflushed--
      this.#flushedAt = performance.now()
      this.lastMessageAt = this.#flushedAt
      onFlushed()
    })
    if (!isLast) return
    this.#transfers--
    if (this.#hasEnded) this.#endWhenDone()
  }

  abortTransfer(): void {
    this.#transfers--
    this.#socket.destroy()
  }

  #endWhenDone(): void {
    const isDone = this.#unparsed === undefined && this.#transfers === 0 && this.#waitingBytes === 0
    if (isDone) this.#socket.end()
  }

  #receive(chunk: Uint8Array): void {
    if (this.#isClosing) return
    if (this.#pendingLength === 0) this.#answerAll(chunk)
    else if (!this.#bufferIfIncomplete(chunk)) this.#answerAll(this.#joinPending(chunk))
  }

  /**
   * Buffers a chunk and returns true if the message is still incomplete. Each byte is copied once,
   * however the input is fragmented.
   */
  #bufferIfIncomplete(chunk: Uint8Array): boolean {
    const pending = this.#pending
    const length = this.#pendingLength + chunk.length
    if (pending === undefined || length > pending.length) return false
    pending.set(chunk, this.#pendingLength)
    if (length >= LENGTH_PREFIX) {
      const messageLength = ((pending[0] ?? 0) << 8) | (pending[1] ?? 0)
      if (messageLength < 12 || length >= LENGTH_PREFIX + messageLength) return false
    }
    this.#pendingLength = length
    return true
  }

  /** Returns the buffered partial message joined with a new chunk. */
  #joinPending(chunk: Uint8Array): Uint8Array {
    const joined = new Uint8Array(this.#pendingLength + chunk.length)
    if (this.#pending !== undefined) joined.set(this.#pending.subarray(0, this.#pendingLength))
    joined.set(chunk, this.#pendingLength)
    this.#pendingLength = 0
    return joined
  }

  /**
   * Answers all DNS messages in the bytes of one socket read. The client address is set and the
   * zone table's read guard is entered only once for all of them.
   */
  #answerAll(bytes: Uint8Array): void {
    const { reader, counters, proto, client, handler } = this.#deps
    const now = performance.now()
    this.#answers = 0
    setClient(client, this.address)
    handler.prepare(now)
    reader.enter()
    this.#answerEach(bytes, now)
    reader.leave()
    counters.countBatch(proto, this.#answers, (performance.now() - now) / 1_000)
  }

  #answerEach(bytes: Uint8Array, now: number): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    let at = 0
    let filled = 0
    while (at + LENGTH_PREFIX <= bytes.length) {
      const length = view.getUint16(at)
      if (length < 12) return this.#closeOnError(filled)
      if (at + LENGTH_PREFIX + length > bytes.length) break
      if (filled > OUTPUT_BYTES - MESSAGE_MAX - LENGTH_PREFIX) {
        this.#write(filled)
        filled = 0
        if (this.#isBackedUp) return this.#pause(bytes.subarray(at))
      }
      if (this.#waitingBytes >= WAITING_TOTAL_MAX) {
        if (filled > 0) this.#write(filled)
        return this.#pause(bytes.subarray(at))
      }
      if (!budget.tryAcquire()) {
        if (filled > 0) this.#write(filled)
        return this.#yield(bytes.subarray(at))
      }
      const result = this.#answer(view, at + LENGTH_PREFIX, length, filled, now)
      if (result === 0) return this.#closeOnError(filled)
      if (result === DEFERRED) this.#waitingBytes += length
      else if (result === TRANSFER)
        this.#startTransfer(bytes.slice(at + LENGTH_PREFIX, at + LENGTH_PREFIX + length))
      else {
        filled += LENGTH_PREFIX + result
        budget.spend(result)
      }
      at += LENGTH_PREFIX + length
      this.lastMessageAt = now
    }
    if (filled > 0) this.#write(filled)
    this.#bufferPartial(bytes.subarray(at), now, at > 0)
    if (this.#isBackedUp) this.#pause(undefined)
  }

  /** True if the client has too many unread response bytes. */
  get #isBackedUp(): boolean {
    return this.#socket.writableLength > UNREAD_BYTES_MAX
  }

  /**
   * Hands off a zone transfer request. The client may send other queries meanwhile (RFC 7766
   * §6.2.1.1).
   */
  #startTransfer(request: Uint8Array): void {
    this.#transfers++
    this.#deps.transfers.start(this, request)
  }

  /**
   * Answers one message. Returns the response length, 0 for no response, `TRANSFER` for a zone
   * transfer request, or `DEFERRED` if the query waits for an upstream or the main thread.
   */
  #answer(view: DataView, at: number, length: number, filled: number, now: number): number {
    const { handler, outputView } = this.#deps
    handler.countName(view, at, length)
    const fast = this.#answerFast(view, at, length, filled)
    if (fast > 0) return fast
    const result = handler.respond(view, at, length, filled + LENGTH_PREFIX)
    if (result > 0) {
      outputView.setUint16(filled, result)
      this.#answers++
    } else if (result === DEFERRED) {
      if (length > WAITING_BYTES_MAX && !handler.isUpdate) return 0
      const message = new Uint8Array(view.buffer, view.byteOffset + at, length).slice()
      handler.defer(this.#toDeferredQuery(message, now))
    }
    return result
  }

  /** Wraps a query that must wait for upstream servers. */
  #toDeferredQuery(message: Uint8Array, started: number): SingleQuery {
    return {
      message,
      started,
      begin: (client) => {
        if (!this.#socket.writable) return -1
        if (this.#isBackedUp) {
          this.#requeue(message)
          return -1
        }
        setClient(client, this.address)
        return LENGTH_PREFIX
      },
      end: (length) => this.#endWaiting(message, length),
    }
  }

  #endWaiting(message: Uint8Array, length: number): void {
    this.#waitingBytes -= message.length
    if (length > 0) {
      this.#deps.outputView.setUint16(0, length)
      this.#write(LENGTH_PREFIX + length)
    }
    this.lastMessageAt = performance.now()
    if (this.#isPaused && !this.#isBackedUp) this.#resume()
    if (this.#hasEnded) this.#endWhenDone()
  }

  /**
   * Puts a forwarded query back into the unparsed input, because the client is not reading its
   * responses. The query is processed again when the connection resumes, and is then usually
   * answered from the cache.
   */
  #requeue(message: Uint8Array): void {
    this.#waitingBytes -= message.length
    const held = [Uint8Array.of(message.length >> 8, message.length & 255), message]
    this.#pause(Buffer.concat(this.#unparsed === undefined ? held : [...held, this.#unparsed]))
  }

  /**
   * Tries to answer on the fast path, which copies the query to the output buffer and turns it into
   * the response in place. Returns the response length, or 0 if the query needs the full responder.
   */
  #answerFast(view: DataView, at: number, length: number, filled: number): number {
    const { fast, counters, output, outputView, proto } = this.#deps
    if (length > FAST_QUERY_MAX || counters.isNextLogged()) return 0
    const to = filled + LENGTH_PREFIX
    for (let i = 0; i < length; i++) output[to + i] = view.getUint8(at + i)
    const result = fast.respond(outputView, to, length, MESSAGE_MAX + SLACK)
    if (result === 0) return 0
    outputView.setUint16(filled, result)
    this.#answers++
    counters.countFast(fast.summary, proto, length, result)
    return result
  }

  /** Sends a copy of the output buffer, which is reused immediately. */
  #write(filled: number): void {
    this.#socket.write(this.#deps.output.slice(0, filled))
  }

  /**
   * Closes the connection after a framing error or a non-query message, since later input cannot be
   * trusted.
   */
  #closeOnError(filled: number): void {
    if (filled > 0) this.#write(filled)
    this.#isClosing = true
    this.#socket.end()
    this.#socket.destroySoon()
  }

  /**
   * Buffers the bytes of an incomplete message. `isNext` is true if these bytes begin a new message
   * after a complete one; the message timeout then restarts.
   */
  #bufferPartial(rest: Uint8Array, now: number, isNext: boolean): void {
    if (rest.length === 0 || isNext) this.unfinishedSince = undefined
    if (rest.length === 0) return
    this.unfinishedSince ??= now
    // The buffer cannot overflow, because anything longer would be a complete message.
    this.#pending ??= new Uint8Array(LENGTH_PREFIX + MESSAGE_MAX)
    this.#pending.set(rest)
    this.#pendingLength = rest.length
  }

  /**
   * Stops reading from the socket and keeps the unparsed input `rest` until the connection resumes.
   * Suspends the message timeout, because the server causes the delay.
   */
  #pause(rest: Uint8Array | undefined): void {
    this.#socket.pause()
    this.#isPaused = true
    this.#unparsed = rest
    this.unfinishedSince = undefined
  }

  /** Pauses until a later event-loop tick, so that other clients are served. */
  #yield(rest: Uint8Array): void {
    this.#pause(rest)
    if (this.#isDeferred) return
    this.#isDeferred = true
    budget.defer(() => {
      this.#isDeferred = false
      if (this.#socket.writable && !this.#isBackedUp) this.#resume()
    })
  }

  #resume(): void {
    if (!this.#isPaused) return
    const rest = this.#unparsed
    const now = performance.now()
    this.#isPaused = false
    this.#unparsed = undefined
    this.lastMessageAt = now
    if (this.#pendingLength > 0) this.unfinishedSince = now
    if (rest !== undefined) this.#answerAll(rest)
    // The responses just written may have filled the send buffer again.
    if (!this.#isPaused) this.#socket.resume()
    if (this.#hasEnded) this.#endWhenDone()
  }
}
