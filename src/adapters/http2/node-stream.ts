import type * as http2 from 'node:http2'
import type { StreamHandler, Http2Options, Http2Stream } from './transport.ts'

/** Loads `node:http2` on first use, so that it takes no memory with the default engine. */
export function loadHttp2(): typeof http2 {
  return process.getBuiltinModule('node:http2')
}

const HEADERS: http2.OutgoingHttpHeaders = { ':status': 200, 'content-type': 'application/grpc' }

/** A gRPC call's stream, implemented on `node:http2`. */
export class NodeStream implements Http2Stream {
  readonly id: number
  readonly #stream: http2.ServerHttp2Stream
  readonly #peer: { readonly unreadFrames: Buffer[] }
  readonly #options: Pick<Http2Options, 'unread' | 'messageBytesMax'>

  constructor(
    stream: http2.ServerHttp2Stream,
    peer: { readonly unreadFrames: Buffer[] },
    options: Pick<Http2Options, 'unread' | 'messageBytesMax'>,
  ) {
    this.id = stream.id ?? 0
    this.#stream = stream
    this.#peer = peer
    this.#options = options
  }

  attach(call: StreamHandler): void {
    const stream = this.#stream
    stream.on('data', (bytes: Buffer) => {
      if (!this.#isRejected) call.data(bytes)
    })
    stream.on('end', () => {
      if (!this.#isRejected) call.end()
    })
    stream.on('drain', () => call.drain?.())
    stream.once('close', () => call.close())
  }

  #isRejected = false

  /**
   * True once the stream is closed or destroyed. Reads the stream's state directly, because Node
   * emits `close` late and a client can open and cancel a call in one packet.
   */
  get isClosed(): boolean {
    return this.#stream.destroyed || this.#stream.closed
  }

  sendHeaders(): void {
    this.#stream.respond(HEADERS)
  }

  write(frame: Buffer): boolean {
    if (this.#stream.destroyed) return true
    this.#hold(frame)
    return this.#stream.write(frame, () => this.#release(frame))
  }

  end(): void {
    this.#stream.end()
  }

  respond(...pieces: readonly Buffer[]): void {
    const stream = this.#stream
    stream.respond(HEADERS, { waitForTrailers: true })
    stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }))
    for (const piece of pieces) {
      this.#hold(piece)
      stream.once('close', () => this.#release(piece))
      stream.write(piece)
    }
    stream.end()
  }

  sendError(status: number, message: string): void {
    const stream = this.#stream
    if (stream.destroyed || stream.headersSent) return
    const trailers = { 'grpc-status': status, 'grpc-message': encodeURIComponent(message) }
    stream.respond({ ...HEADERS, ...trailers }, { endStream: true })
    // Closing the stream immediately would discard the response.
    let remaining = this.#options.messageBytesMax
    this.#isRejected = true
    stream.on('data', (bytes: Buffer) => {
      remaining -= bytes.length
      if (remaining < 0) this.cancel()
    })
  }

  cancel(): void {
    this.#stream.close(loadHttp2().constants.NGHTTP2_CANCEL)
  }

  decline(): void {
    // Node would report the refusal like a cancellation by the client.
    this.#stream.removeAllListeners('aborted')
    this.#stream.close(loadHttp2().constants.NGHTTP2_REFUSED_STREAM)
  }

  pause(): void {
    this.#stream.pause()
  }

  resume(): void {
    this.#stream.resume()
  }

  #hold(frame: Buffer): void {
    this.#options.unread.hold(frame)
    this.#peer.unreadFrames.push(frame)
  }

  #release(frame: Buffer): void {
    const { unreadFrames } = this.#peer
    const index = unreadFrames.indexOf(frame)
    // Closing a connection releases all its frames.
    if (index < 0) return
    unreadFrames.splice(index, 1)
    this.#options.unread.release(frame)
  }
}
