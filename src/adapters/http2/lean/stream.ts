import type { StreamHandler, Http2Stream } from '../transport.ts'
import { encodeErrorHeaders, TRAILERS } from './response-headers.ts'
import { CANCEL, REFUSED_STREAM } from './protocol-constants.ts'

/** The connection-level send operations that a stream uses. */
interface StreamSender {
  readonly streamWindow: number
  open(stream: LeanStream): void
  send(stream: LeanStream, frame: Buffer): boolean
  finish(stream: LeanStream): void
  credit(stream: LeanStream): void
  reset(id: number, code: number): void
  scheduleFlush(): void
}

/**
 * The state of one HTTP/2 stream, which carries one gRPC call, in Cairn's own HTTP/2 server.
 * Discarded once both sides have ended the stream.
 */
export class LeanStream implements Http2Stream {
  readonly id: number
  call: StreamHandler | undefined
  isClosed = false
  /**
   * True once the client has sent END_STREAM. (`isLocalEnded` is the counterpart for the server's
   * END_STREAM.)
   */
  isRemoteEnded = false
  isLocalEnded = false
  hasHeaders = false
  isPaused = false
  /** The stream's send window, in bytes. */
  window: number
  /**
   * Total bytes of request data received. The next field, `credit`, counts only the bytes received
   * since the server last sent a WINDOW_UPDATE for this stream.
   */
  received = 0
  credit = 0
  /** The request's `content-length`, or -1 if the header is absent. */
  announced: number
  /**
   * gRPC messages queued for the client. The first may be partly sent; the next field, `sent`, is
   * the byte offset at which to continue.
   */
  waiting: Buffer[] | undefined
  sent = 0
  /** The final header block, which is sent after all queued data. */
  last: Buffer | undefined
  readonly #sender: StreamSender

  constructor(sender: StreamSender, id: number, contentLength: number) {
    this.#sender = sender
    this.id = id
    this.window = sender.streamWindow
    this.announced = contentLength
  }

  /**
   * True if the server has not sent the response headers yet, or has finished the response but
   * still has part of it queued.
   */
  get isPending(): boolean {
    return !this.hasHeaders || (this.last !== undefined && !this.isLocalEnded)
  }

  sendHeaders(): void {
    this.#sender.open(this)
    this.#sender.scheduleFlush()
  }

  write(frame: Buffer): boolean {
    if (this.isClosed || this.last !== undefined) return true
    const isSent = this.#sender.send(this, frame)
    this.#sender.scheduleFlush()
    return isSent
  }

  end(): void {
    this.#finish(TRAILERS)
  }

  respond(...pieces: readonly Buffer[]): void {
    if (this.isClosed || this.last !== undefined) return
    for (const piece of pieces) this.#sender.send(this, piece)
    this.#finish(TRAILERS)
  }

  sendError(status: number, message: string): void {
    if (!this.hasHeaders) this.#finish(encodeErrorHeaders(status, message))
  }

  cancel(): void {
    this.#reset(CANCEL)
  }

  decline(): void {
    this.#reset(REFUSED_STREAM)
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
    if (this.isClosed) return
    this.#sender.credit(this)
    this.#sender.scheduleFlush()
  }

  #finish(trailers: Buffer): void {
    if (this.isClosed || this.last !== undefined) return
    this.hasHeaders = true
    this.last = trailers
    this.#sender.finish(this)
    this.#sender.scheduleFlush()
  }

  #reset(code: number): void {
    if (this.isClosed) return
    this.#sender.reset(this.id, code)
    this.#sender.scheduleFlush()
  }
}
