import {
  ACK,
  CONTINUATION,
  FRAME_MAX,
  FRAME_SIZE_ERROR,
  Http2ConnectionError,
  rejectFrameIf,
  FRAME_HEADER_SIZE,
  HEADERS,
  END_HEADERS,
  EMPTY_BUFFER,
  PROTOCOL_ERROR,
  SETTINGS,
  WINDOW_MAX,
} from './protocol-constants.ts'

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')

/** Receives the HTTP/2 frames that a client sends. */
export interface Http2FrameListener {
  /** False once the listener accepts no more frames. */
  readonly isOpen: boolean
  /** Called when the client's connection preface has arrived. */
  startSession(): void
  /** Receives one frame. The payload buffer is reused after this call returns. */
  onFrame(type: number, flags: number, id: number, payload: Buffer): void
}

/**
 * Splits incoming bytes into HTTP/2 frames and validates their order (RFC 9113 §3.4, §4.1 and
 * §6.10).
 */
export class Http2FrameReader {
  readonly #listener: Http2FrameListener
  /** The start of a frame that has not fully arrived. */
  #partial: Buffer = EMPTY_BUFFER
  #hasPreface = false
  #hasSettings = false
  /**
   * ID of the stream whose header block is incomplete, or 0. Only its CONTINUATION frames may
   * follow.
   */
  #continuationId = 0

  constructor(listener: Http2FrameListener) {
    this.#listener = listener
  }

  /**
   * Parses received bytes, which the caller may reuse afterwards. Throws `Http2ConnectionError` on
   * a protocol violation.
   */
  read(input: Buffer): void {
    const bytes = this.#partial.length === 0 ? input : join(this.#partial, input)
    let at = this.#hasPreface ? 0 : this.#readPreface(bytes)
    while (this.#hasPreface && bytes.length - at >= FRAME_HEADER_SIZE && this.#listener.isOpen) {
      const length = bytes.readUIntBE(at, 3)
      if (length > FRAME_MAX) throw new Http2ConnectionError(FRAME_SIZE_ERROR, 'frame too large')
      const from = at + FRAME_HEADER_SIZE
      if (from + length > bytes.length) break
      const [type = 0, flags = 0] = [bytes[at + 3], bytes[at + 4]]
      const id = bytes.readUInt32BE(at + 5) & WINDOW_MAX
      at = from + length
      this.#check(type, flags, id)
      this.#listener.onFrame(type, flags, id, bytes.subarray(from, at))
    }
    if (at === bytes.length) this.#partial = EMPTY_BUFFER
    // A joined buffer is already a private copy.
    else
      this.#partial = at === 0 && bytes !== input ? bytes : join(EMPTY_BUFFER, bytes.subarray(at))
  }

  #readPreface(bytes: Buffer): number {
    const length = Math.min(PREFACE.length, bytes.length)
    if (bytes.compare(PREFACE, 0, length, 0, length) !== 0) {
      throw new Http2ConnectionError(PROTOCOL_ERROR, 'invalid HTTP/2 connection preface')
    }
    if (length < PREFACE.length) return 0
    this.#hasPreface = true
    this.#listener.startSession()
    return length
  }

  #check(type: number, flags: number, id: number): void {
    if (!this.#hasSettings) {
      rejectFrameIf(type !== SETTINGS || (flags & ACK) !== 0)
      this.#hasSettings = true
    }
    const isContinuation = type === CONTINUATION
    rejectFrameIf(
      this.#continuationId === 0 ? isContinuation : !isContinuation || id !== this.#continuationId,
    )
    if (isContinuation || type === HEADERS)
      this.#continuationId = (flags & END_HEADERS) === 0 ? id : 0
  }
}

/**
 * Concatenates outside Node's buffer pool, so that a frame that a client never completes does not
 * pin pooled memory.
 */
function join(rest: Buffer, more: Buffer): Buffer {
  const bytes = Buffer.allocUnsafeSlow(rest.length + more.length)
  bytes.set(rest)
  bytes.set(more, rest.length)
  return bytes
}
