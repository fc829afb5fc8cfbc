import type { Http2ConnectionHandler } from '../transport.ts'
import { evictOldest } from '../../../kernel/evict-oldest.ts'
import type { UnsentBytes } from '../../responses/unsent-bytes.ts'
import type { FloodGuard } from './flood-guard.ts'
import { RESPONSE_HEADERS } from './response-headers.ts'
import type { Http2WriteBuffer, WriteTarget } from './write-buffer.ts'
import type { LeanStream } from './stream.ts'
import { StreamTable } from './stream-table.ts'
import {
  DATA,
  END_HEADERS,
  END_STREAM,
  FRAME_MAX,
  HEADERS,
  EMPTY_BUFFER,
  RST_STREAM,
  INITIAL_WINDOW,
  WINDOW_UPDATE,
} from './protocol-constants.ts'

/** The sending side of a socket. */
export interface FrameSink extends WriteTarget {
  /** True if the client is not reading, so further writes are buffered in memory. */
  readonly isBlocked: boolean
  /**
   * Writes frames of `FRAME_MAX` bytes without copying them. Each gets `header`, which the caller
   * reuses afterwards. Returns the number of payloads that were taken, which may be 0.
   */
  writeFullFrames(header: Buffer, payloads: readonly Buffer[]): number
}

/** Maximum number of full frames in one system call. */
const FRAMES_PER_WRITE = 32
/** The header of a full DATA frame (RFC 9113 §4.1). The stream ID is set before each use. */
const FULL_FRAME_HEADER = Buffer.of(0, FRAME_MAX >> 8, FRAME_MAX & 255, DATA, 0, 0, 0, 0, 0)
const STREAM_ID_OFFSET = 5

/**
 * Sending a partial message of at least this many bytes allows the client more control frames, such
 * as PING, under the rate limit of `FloodGuard`. Smaller parts do not count, because a client could
 * force them by opening its flow-control window one byte at a time.
 */
const REFUND_BYTES_MIN = 1_024
/** Received bytes after which a WINDOW_UPDATE is sent, so that small calls need none. */
export const WINDOW_UPDATE_BYTES = 32_768
/**
 * Maximum number of recently reset stream IDs to remember, so that frames still in flight for those
 * streams are not treated as protocol errors.
 */
const RESETS_MAX = 100

/**
 * Sends the frames of one HTTP/2 connection, tracking its streams and flow-control windows (RFC
 * 9113 §5.2).
 */
export class Http2Sender {
  readonly streams: StreamTable = new StreamTable()
  /**
   * The connection-level flow-control window: the number of DATA bytes that the server may still
   * send.
   */
  window: number = INITIAL_WINDOW
  streamWindow: number = INITIAL_WINDOW
  /** Total size of the DATA payloads that were sent. */
  sentBytes = 0
  /** While true, flushing is deferred so that frames are sent together. */
  isCorked = false
  /** Called whenever a stream closes. */
  onClose: (() => void) | undefined
  handler: Pick<Http2ConnectionHandler, 'onCancel'> | undefined
  readonly #sink: FrameSink
  readonly #outbox: Http2WriteBuffer
  readonly #floodGuard: FloodGuard
  readonly #unsent: UnsentBytes
  #resets: Set<number> | undefined

  constructor(
    sink: FrameSink,
    outbox: Http2WriteBuffer,
    floodGuard: FloodGuard,
    unsent: UnsentBytes,
  ) {
    this.#sink = sink
    this.#outbox = outbox
    this.#floodGuard = floodGuard
    this.#unsent = unsent
  }

  /** The connection's share of the queued messages that clients have not accepted yet. */
  get unreadBytes(): number {
    let bytes = 0
    for (const { waiting = [] } of this.streams.values()) {
      for (const frame of waiting) bytes += this.#unsent.shareOf(frame)
    }
    return bytes
  }

  put(type: number, flags: number, id: number, payload: Buffer): void {
    this.#outbox.put(this.#sink, type, flags, id, payload)
  }

  putNumber(type: number, id: number, value: number): void {
    this.#outbox.putNumber(this.#sink, type, id, value)
  }

  /** True if frames for this connection are waiting to be flushed. */
  get hasOutput(): boolean {
    return this.#outbox.has(this.#sink)
  }

  scheduleFlush(): void {
    if (!this.isCorked) this.#outbox.scheduleFlush()
  }

  open(stream: LeanStream): void {
    if (stream.hasHeaders) return
    stream.hasHeaders = true
    this.put(HEADERS, END_HEADERS, stream.id, RESPONSE_HEADERS)
  }

  /** Sends a gRPC message. Returns false if all or part of it had to be queued. */
  send(stream: LeanStream, frame: Buffer): boolean {
    this.open(stream)
    if (stream.waiting === undefined && this.#sendParts(stream, frame)) return true
    this.#unsent.hold(frame)
    ;(stream.waiting ??= []).push(frame)
    return false
  }

  /** Sends the trailers, ending the server's half of the stream, once all queued data is sent. */
  finish(stream: LeanStream): void {
    if (stream.last === undefined || stream.waiting !== undefined || this.#sink.isBlocked) return
    this.put(HEADERS, END_HEADERS | END_STREAM, stream.id, stream.last)
    stream.isLocalEnded = true
    if (stream.isRemoteEnded) this.close(stream)
  }

  reset(id: number, code: number): void {
    this.putNumber(RST_STREAM, id, code)
    const stream = this.streams.get(id)
    if (stream?.isRemoteEnded !== true) this.#recordReset(id)
    if (stream !== undefined) this.close(stream)
  }

  /** Resets a stream because of a client error. For an open call, this counts as a cancellation. */
  fail(id: number, code: number): void {
    const isCall = this.streams.get(id) !== undefined
    this.reset(id, code)
    if (isCall) this.handler?.onCancel()
  }

  /**
   * Returns true if the server has reset the stream and the client may not have seen the reset yet.
   */
  wasReset(id: number): boolean {
    return this.#resets?.has(id) ?? false
  }

  credit(stream: LeanStream): void {
    if (stream.credit < WINDOW_UPDATE_BYTES || stream.isPaused || stream.isRemoteEnded) return
    this.putNumber(WINDOW_UPDATE, stream.id, stream.credit)
    stream.credit = 0
  }

  /** Sends queued data after the socket has drained or a window has grown. */
  sendWaiting(): void {
    for (const stream of this.streams.values()) {
      if (this.#sink.isBlocked) return
      this.sendWaitingOf(stream)
    }
  }

  sendWaitingOf(stream: LeanStream): void {
    const { waiting } = stream
    if (waiting !== undefined) {
      while (waiting.length > 0) {
        const [frame = EMPTY_BUFFER] = waiting
        if (!this.#sendParts(stream, frame)) return
        waiting.shift()
        this.#unsent.release(frame)
      }
      stream.waiting = undefined
      if (stream.last === undefined) stream.call?.drain?.()
    }
    if (!stream.isLocalEnded) this.finish(stream)
  }

  close(stream: LeanStream): void {
    if (stream.isClosed) return
    stream.isClosed = true
    this.streams.delete(stream.id)
    for (const frame of stream.waiting ?? []) this.#unsent.release(frame)
    stream.waiting = undefined
    stream.call?.close()
    this.onClose?.()
  }

  /**
   * Sends as much of a message as the windows and the socket allow. Returns true if all of it was
   * sent.
   */
  #sendParts(stream: LeanStream, frame: Buffer): boolean {
    while (stream.sent < frame.length) {
      if (this.#sendFullFrames(stream, frame)) continue
      const left = frame.length - stream.sent
      const length = Math.min(left, this.window, stream.window, FRAME_MAX)
      if (length <= 0 || this.#sink.isBlocked) return false
      const isWhole = length === frame.length
      this.put(
        DATA,
        0,
        stream.id,
        isWhole ? frame : frame.subarray(stream.sent, stream.sent + length),
      )
      if (length === left || length >= REFUND_BYTES_MIN) this.#floodGuard.refund()
      this.#recordSent(stream, length)
      this.#outbox.flushIfLong()
    }
    stream.sent = 0
    return true
  }

  /** Sends several full frames of a long message at once. Returns false if none was sent. */
  #sendFullFrames(stream: LeanStream, message: Buffer): boolean {
    const room = Math.min(message.length - stream.sent, this.window, stream.window)
    // The first frame shares a write with the headers before it.
    if (stream.sent === 0 || room < 2 * FRAME_MAX || this.#sink.isBlocked) return false
    // These frames bypass the write buffer, and must not overtake its contents.
    this.#outbox.flush()
    const length = Math.min(Math.floor(room / FRAME_MAX), FRAMES_PER_WRITE)
    const payloads = Array.from({ length }, (_, i) => {
      const start = stream.sent + i * FRAME_MAX
      return message.subarray(start, start + FRAME_MAX)
    })
    FULL_FRAME_HEADER.writeUInt32BE(stream.id, STREAM_ID_OFFSET)
    const taken = this.#sink.writeFullFrames(FULL_FRAME_HEADER, payloads)
    for (let i = 0; i < taken; i++) this.#floodGuard.refund()
    this.#recordSent(stream, taken * FRAME_MAX)
    return taken > 0
  }

  #recordSent(stream: LeanStream, length: number): void {
    stream.sent += length
    stream.window -= length
    this.window -= length
    this.sentBytes += length
  }

  #recordReset(id: number): void {
    const resets = (this.#resets ??= new Set())
    resets.add(id)
    evictOldest(resets, RESETS_MAX)
  }
}
