import type { Http2ConnectionHandler, Http2Options } from '../transport.ts'
import type { FloodGuard } from './flood-guard.ts'
import { HpackDecoder } from './hpack-decoder.ts'
import { WINDOW_UPDATE_BYTES, type Http2Sender } from './sender.ts'
import { LeanStream } from './stream.ts'
import {
  CANCEL,
  END_HEADERS,
  END_STREAM,
  ENHANCE_YOUR_CALM,
  Http2ConnectionError,
  FLOW_CONTROL_ERROR,
  rejectFrameIf,
  HAS_PRIORITY,
  HEADERS_MAX,
  PADDED,
  PROTOCOL_ERROR,
  REFUSED_STREAM,
  STREAM_CLOSED,
  INITIAL_WINDOW,
  WINDOW_MAX,
  WINDOW_UPDATE,
} from './protocol-constants.ts'

/**
 * A DATA or CONTINUATION frame with a smaller payload than this counts against the client's rate
 * limit for useless frames (`FloodGuard`).
 */
const USEFUL_BYTES_MIN = 32
/**
 * A received DATA frame with at least this many payload bytes counts as useful traffic. It allows
 * the client more control frames, such as PING, under the rate limit of `FloodGuard`.
 */
const REFUND_BYTES_MIN = 1_024

/** An HTTP/2 header block, which either opens a stream or ends it with trailers. */
interface HeaderBlock {
  readonly id: number
  readonly isEnd: boolean
  /**
   * False if the frame's priority field names the stream as its own dependency, which is a protocol
   * error. The server otherwise ignores priorities.
   */
  readonly isPriorityValid: boolean
  readonly bytes: Buffer
}

/**
 * Processes the HEADERS, CONTINUATION and DATA frames of one connection and turns them into calls.
 */
export class Http2RequestReader {
  /** The highest stream ID that the client has opened. */
  lastStreamId = 0
  /** True during a graceful close, when new calls are refused. */
  isClosing = false
  readonly #options: Http2Options
  readonly #handler: Http2ConnectionHandler
  readonly #sender: Http2Sender
  readonly #floodGuard: FloodGuard
  readonly #headers = new HpackDecoder()
  /** A header block that is still waiting for CONTINUATION frames. */
  #block: HeaderBlock | undefined
  /** Bytes received since the last connection-level WINDOW_UPDATE. */
  #received = 0
  /**
   * The newest stream that the client opened, without END_STREAM, in the bytes currently being
   * processed. `forceAck` reads and clears it.
   */
  #lastOpened: LeanStream | undefined

  constructor(
    options: Http2Options,
    handler: Http2ConnectionHandler,
    sender: Http2Sender,
    floodGuard: FloodGuard,
  ) {
    this.#options = options
    this.#handler = handler
    this.#sender = sender
    this.#floodGuard = floodGuard
  }

  onHeaders(id: number, flags: number, payload: Buffer): void {
    rejectFrameIf(id % 2 === 0)
    const hasPriority = (flags & HAS_PRIORITY) !== 0
    const from = (flags & PADDED) === 0 ? 0 : 1
    const to = payload.length - (from === 0 ? 0 : (payload[0] ?? 0))
    const begin = from + (hasPriority ? 5 : 0)
    rejectFrameIf(begin > to)
    const isPriorityValid = !hasPriority || (payload.readUInt32BE(from) & WINDOW_MAX) !== id
    const bytes = to - begin === payload.length ? payload : payload.subarray(begin, to)
    const block = { id, isEnd: (flags & END_STREAM) !== 0, isPriorityValid, bytes }
    if ((flags & END_HEADERS) !== 0) this.#onHeaderBlock(block)
    else this.#block = { ...block, bytes: Buffer.from(bytes) }
  }

  /**
   * Appends a CONTINUATION frame. The frame reader has already checked that it belongs to the
   * pending block.
   */
  onContinuation(flags: number, fragment: Buffer): void {
    if (this.#block === undefined) return
    if (fragment.length < USEFUL_BYTES_MIN) this.#floodGuard.charge()
    const bytes = Buffer.concat([this.#block.bytes, fragment])
    if (bytes.length > HEADERS_MAX)
      throw new Http2ConnectionError(ENHANCE_YOUR_CALM, 'too many headers')
    const block = { ...this.#block, bytes }
    const isComplete = (flags & END_HEADERS) !== 0
    this.#block = isComplete ? undefined : block
    if (isComplete) this.#onHeaderBlock(block)
  }

  onData(id: number, flags: number, payload: Buffer): void {
    rejectFrameIf(id === 0 || id > this.lastStreamId)
    const from = (flags & PADDED) === 0 ? 0 : 1
    const to = payload.length - (from === 0 ? 0 : (payload[0] ?? 0))
    rejectFrameIf(from > to)
    this.#received += payload.length
    if (this.#received >= WINDOW_UPDATE_BYTES) this.#sendWindowUpdate()
    const isEnd = (flags & END_STREAM) !== 0
    if (to - from >= REFUND_BYTES_MIN) this.#floodGuard.refund()
    const stream = this.#sender.streams.get(id)
    if (stream === undefined || stream.isRemoteEnded) {
      this.#floodGuard.chargeAbort()
      if (!this.#sender.wasReset(id)) this.#sender.fail(id, STREAM_CLOSED)
      return
    }
    if (to - from < USEFUL_BYTES_MIN && !isEnd) this.#floodGuard.charge()
    stream.credit += payload.length
    stream.received += to - from
    if (stream.credit > INITIAL_WINDOW) this.#sender.fail(id, FLOW_CONTROL_ERROR)
    else if (stream.last === undefined) {
      if (to > from) stream.call?.data(from === 0 ? payload : payload.subarray(from, to))
    } else if (stream.received > this.#options.messageBytesMax) this.#sender.reset(id, CANCEL)
    if (stream.isClosed) return
    if (isEnd) this.#onEndStream(stream)
    else this.#sender.credit(stream)
  }

  /**
   * Forces a TCP acknowledgement by sending a WINDOW_UPDATE when a request's headers arrived
   * without data. Clients without TCP_NODELAY, such as the Rust client, hold back the data until
   * the headers are acknowledged, and the kernel would delay that by 40 ms.
   */
  forceAck(): void {
    const stream = this.#lastOpened
    this.#lastOpened = undefined
    if (stream === undefined || stream.isRemoteEnded || stream.received > 0) return
    if (this.#received > 0 && !this.#sender.hasOutput) this.#sendWindowUpdate()
  }

  #onHeaderBlock({ id, isEnd, isPriorityValid, bytes }: HeaderBlock): void {
    const sender = this.#sender
    const isNew = id > this.lastStreamId
    const stream = isNew ? undefined : sender.streams.get(id)
    this.#headers.read(bytes, !isNew)
    const isValid = isPriorityValid && this.#headers.isValid
    if (isNew) {
      this.lastStreamId = id
      if (isValid) this.#openStream(id, isEnd)
      else this.#rejectStream(id, PROTOCOL_ERROR)
    } else if (stream === undefined && sender.wasReset(id)) this.#floodGuard.charge()
    else if (stream === undefined || stream.isRemoteEnded) {
      throw new Http2ConnectionError(STREAM_CLOSED, 'frame on a closed stream')
    } else if (isEnd && isValid) this.#onEndStream(stream)
    else sender.fail(id, PROTOCOL_ERROR)
  }

  #openStream(id: number, isEnd: boolean): void {
    const { streams } = this.#sender
    if (streams.size >= this.#options.callsMax || this.isClosing) {
      if (!this.isClosing) this.#options.countRejection('requests')
      this.#rejectStream(id, REFUSED_STREAM)
      return
    }
    const { path, contentLength } = this.#headers
    const stream = new LeanStream(this.#sender, id, contentLength)
    streams.add(stream)
    this.#floodGuard.allowAbort(this.#options.callsMax)
    stream.call = this.#handler.onStream(stream, path)
    if (isEnd) this.#onEndStream(stream)
    else this.#lastOpened = stream
  }

  #rejectStream(id: number, code: number): void {
    this.#floodGuard.charge()
    this.#sender.reset(id, code)
  }

  /** Handles END_STREAM from the client. */
  #onEndStream(stream: LeanStream): void {
    if (stream.isClosed) return
    if (stream.announced >= 0 && stream.announced !== stream.received) {
      this.#sender.fail(stream.id, PROTOCOL_ERROR)
      return
    }
    if (stream.received === 0) this.#floodGuard.charge()
    else this.#floodGuard.refund()
    stream.isRemoteEnded = true
    if (stream.isLocalEnded) this.#sender.close(stream)
    else if (stream.last === undefined) stream.call?.end()
  }

  #sendWindowUpdate(): void {
    this.#sender.putNumber(WINDOW_UPDATE, 0, this.#received)
    this.#received = 0
  }
}
