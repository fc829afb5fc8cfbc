import type { CloseQueue } from '../close-queue.ts'
import type { Http2ConnectionHandler, Http2Options, Http2Peer } from '../transport.ts'
import { FloodGuard } from './flood-guard.ts'
import { applyHttp2Settings, applyWindowUpdate } from './control-frames.ts'
import { Http2FrameReader, type Http2FrameListener } from './frame-reader.ts'
import { Http2RequestReader } from './request-reader.ts'
import type { Http2WriteBuffer } from './write-buffer.ts'
import { Http2Sender, type FrameSink } from './sender.ts'
import {
  ACK,
  CONTINUATION,
  DATA,
  ENHANCE_YOUR_CALM,
  expectSize,
  Http2ConnectionError,
  rejectFrameIf,
  FRAME_SIZE_ERROR,
  GOAWAY,
  HEADERS,
  HEADERS_MAX,
  NO_ERROR,
  EMPTY_BUFFER,
  PING,
  PRIORITY,
  PROTOCOL_ERROR,
  PUSH_PROMISE,
  RST_STREAM,
  SETTINGS,
  WINDOW_MAX,
  WINDOW_UPDATE,
} from './protocol-constants.ts'

/** The socket of one HTTP/2 connection. */
export interface ConnectionSocket extends FrameSink {
  readonly address: string
  readonly port: number
  /** Bytes buffered in the socket because the client is not reading. */
  readonly unreadBytes: number
  /** Closes the socket after all written data is sent. */
  end(): void
  /** Lets the process exit while the socket is open. */
  unref(): void
}

/** State shared by all connections of one HTTP/2 server. */
export interface LeanContext {
  readonly options: Http2Options
  readonly outbox: Http2WriteBuffer
  readonly closeQueue: CloseQueue
}

/** The server side of one HTTP/2 connection (RFC 9113). */
export class LeanConnection implements Http2Peer, Http2FrameListener {
  isOpen = true
  readonly #socket: ConnectionSocket
  readonly #context: LeanContext
  readonly #floodGuard: FloodGuard
  readonly #sender: Http2Sender
  readonly #reader = new Http2FrameReader(this)
  #handler: Http2ConnectionHandler | undefined
  #requests: Http2RequestReader | undefined
  /** Callbacks of pings that are not yet acknowledged. */
  #pings: ((last: number) => void)[] | undefined
  #hasSentSettings = false

  constructor(socket: ConnectionSocket, context: LeanContext) {
    const { clock, unread } = context.options
    this.#socket = socket
    this.#context = context
    this.#floodGuard = new FloodGuard(() => clock.now())
    this.#sender = new Http2Sender(socket, context.outbox, this.#floodGuard, unread)
  }

  get address(): string {
    return this.#socket.address
  }

  get port(): number {
    return this.#socket.port
  }

  get sentBytes(): number {
    return this.#sender.sentBytes
  }

  get unreadBytes(): number {
    return this.#sender.unreadBytes + this.#socket.unreadBytes
  }

  /** Attaches the connection's handler. Must be called once, before any data is read. */
  serve(handler: Http2ConnectionHandler): void {
    this.#handler = handler
    this.#sender.handler = handler
    this.#requests = new Http2RequestReader(
      this.#context.options,
      handler,
      this.#sender,
      this.#floodGuard,
    )
  }

  /**
   * Processes received bytes and sends the resulting frames together. The caller may reuse the
   * buffer afterwards.
   */
  receive(bytes: Buffer): void {
    if (!this.isOpen) return
    const sender = this.#sender
    sender.isCorked = true
    try {
      this.#reader.read(bytes)
      this.#requests?.forceAck()
    } catch (error) {
      if (!(error instanceof Http2ConnectionError)) throw error
      this.#context.options.countRejection(error.code === ENHANCE_YOUR_CALM ? 'frames' : 'broken')
      this.#close(error.code)
    } finally {
      sender.isCorked = false
      sender.scheduleFlush()
    }
  }

  /** Resumes sending when the socket becomes writable. */
  drain(): void {
    this.#sender.sendWaiting()
    this.#sender.scheduleFlush()
  }

  /** Closes all streams and ends the socket. Idempotent. */
  end(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.#handler?.end()
    for (const stream of this.#sender.streams.values()) this.#sender.close(stream)
    this.#socket.end()
  }

  ping(onAck: (last: number) => void): void {
    if (!this.isOpen) return
    this.startSession()
    ;(this.#pings ??= []).push(onAck)
    this.#sender.put(PING, 0, 0, Buffer.alloc(8))
    this.#sender.scheduleFlush()
  }

  close(): void {
    this.#close(NO_ERROR)
  }

  closeLater(): void {
    if (this.isOpen) this.#context.closeQueue.add(() => this.close())
  }

  closeGracefully(): void {
    if (!this.isOpen || this.#requests === undefined) return
    this.#requests.isClosing = true
    this.#socket.unref()
    this.#sendGoaway(WINDOW_MAX, NO_ERROR)
    // Any call that the client began before the GOAWAY arrives before the ping's acknowledgement.
    this.ping((last) => {
      this.#sendGoaway(last, NO_ERROR)
      this.#sender.onClose = () => this.#closeIfDone()
      this.#closeIfDone()
    })
  }

  /** Sends the server's SETTINGS once. Go clients disconnect if any other frame comes first. */
  startSession(): void {
    if (this.#hasSentSettings) return
    this.#hasSentSettings = true
    const settings = Buffer.alloc(12)
    settings.writeUInt16BE(3, 0)
    settings.writeUInt32BE(this.#context.options.callsMax, 2)
    settings.writeUInt16BE(6, 6)
    settings.writeUInt32BE(HEADERS_MAX, 8)
    this.#sender.put(SETTINGS, 0, 0, settings)
  }

  onFrame(type: number, flags: number, id: number, payload: Buffer): void {
    const requests = this.#requests
    if (requests === undefined) return
    if (type === DATA) requests.onData(id, flags, payload)
    else if (type === HEADERS) requests.onHeaders(id, flags, payload)
    else if (type === CONTINUATION) requests.onContinuation(flags, payload)
    else if (type === PING && (flags & ACK) !== 0 && this.#pings?.length) {
      expectSize(payload.length === 8)
      this.#pings.shift()?.(requests.lastStreamId)
    } else {
      if (type === RST_STREAM) this.#floodGuard.chargeAbort()
      else this.#floodGuard.charge()
      this.#onControlFrame(type, flags, id, payload)
    }
  }

  #onControlFrame(type: number, flags: number, id: number, payload: Buffer): void {
    const { length } = payload
    const last = this.#requests?.lastStreamId ?? 0
    if (type === WINDOW_UPDATE) applyWindowUpdate(this.#sender, last, id, payload)
    else if (type === SETTINGS) {
      rejectFrameIf(id !== 0)
      const isAck = (flags & ACK) !== 0
      expectSize(isAck ? length === 0 : length % 6 === 0)
      if (isAck) return
      applyHttp2Settings(this.#sender, payload)
      this.#sender.put(SETTINGS, ACK, 0, EMPTY_BUFFER)
      this.#sender.sendWaiting()
    } else if (type === PING) {
      expectSize(length === 8)
      rejectFrameIf(id !== 0)
      if ((flags & ACK) === 0) this.#sender.put(PING, ACK, 0, payload)
    } else if (type === RST_STREAM) {
      expectSize(length === 4)
      rejectFrameIf(id === 0 || id > last)
      this.#onReset(id)
    } else if (type === PRIORITY) {
      rejectFrameIf(id === 0)
      if (length !== 5) this.#sender.fail(id, FRAME_SIZE_ERROR)
      else if ((payload.readUInt32BE(0) & WINDOW_MAX) === id) this.#sender.fail(id, PROTOCOL_ERROR)
    } else rejectFrameIf(type === PUSH_PROMISE || (type === GOAWAY && id !== 0))
  }

  #onReset(id: number): void {
    const stream = this.#sender.streams.get(id)
    if (stream === undefined) return
    this.#sender.close(stream)
    this.#handler?.onCancel()
  }

  #close(code: number): void {
    if (!this.isOpen) return
    this.#sendGoaway(this.#requests?.lastStreamId ?? 0, code)
    this.end()
  }

  #sendGoaway(last: number, code: number): void {
    this.startSession()
    const payload = Buffer.alloc(8)
    payload.writeUInt32BE(last, 0)
    payload.writeUInt32BE(code, 4)
    this.#sender.put(GOAWAY, 0, 0, payload)
    this.#context.outbox.flush()
  }

  #closeIfDone(): void {
    for (const stream of this.#sender.streams.values()) if (stream.isPending) return
    this.close()
  }
}
