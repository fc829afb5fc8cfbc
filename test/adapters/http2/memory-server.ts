import type {
  StreamHandler,
  Http2ConnectionHandler,
  Http2Options,
  Http2RejectionCause,
  Http2Stream,
} from '../../../src/adapters/http2/transport.ts'
import { CloseQueue } from '../../../src/adapters/http2/close-queue.ts'
import {
  LeanConnection,
  type ConnectionSocket,
  type LeanContext,
} from '../../../src/adapters/http2/lean/connection.ts'
import { Http2WriteBuffer } from '../../../src/adapters/http2/lean/write-buffer.ts'
import { UnsentBytes } from '../../../src/adapters/responses/unsent-bytes.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { framesOf, type Frame } from './frames.ts'

/** An in-memory HTTP/2 server that exchanges raw bytes with its clients. */
export class MemoryServer {
  nowMs = 0
  readonly refused: Http2RejectionCause[] = []
  readonly unread: UnsentBytes = new UnsentBytes()
  readonly #shared: LeanContext

  constructor(callsMax: number = 100) {
    this.#shared = {
      closeQueue: new CloseQueue(),
      outbox: new Http2WriteBuffer((run) => run()),
      options: {
        callsMax,
        messageBytesMax: 100_000,
        handshakeMs: 1_000,
        unread: this.unread,
        clock: { now: () => millis(this.nowMs) },
        countRejection: (cause) => this.refused.push(cause),
        onConnection: () => undefined,
      },
    }
  }

  get options(): Http2Options {
    return this.#shared.options
  }

  /** Opens a connection. By default each call echoes its request body. */
  connect(
    serve: (stream: Http2Stream, path: string) => StreamHandler | undefined = echo,
  ): MemoryTransport {
    return new MemoryTransport(this.#shared, serve)
  }
}

function echo(stream: Http2Stream): StreamHandler {
  const parts: Buffer[] = []
  return {
    data: (bytes) => void parts.push(Buffer.from(bytes)),
    end: () => stream.respond(Buffer.concat(parts)),
    close: () => undefined,
  }
}

/** One client connection to a `MemoryServer`. */
export class MemoryTransport implements ConnectionSocket {
  readonly address = '10.0.0.1'
  readonly port = 1
  readonly unreadBytes = 0
  isBlocked = false
  isEnded = false
  /** Number of calls that the client cancelled. */
  takenBack = 0
  readonly connection: LeanConnection
  #sent: Buffer[] = []

  constructor(shared: LeanContext, serve: Http2ConnectionHandler['onStream']) {
    this.connection = new LeanConnection(this, shared)
    const takeBack = (): void => void this.takenBack++
    this.connection.serve({ onStream: serve, onCancel: takeBack, end: () => undefined })
  }

  /**
   * Sends bytes as the client. The buffer is overwritten afterwards, as a reused socket buffer
   * would be.
   */
  send(...parts: readonly Buffer[]): this {
    const bytes = Buffer.concat(parts)
    this.connection.receive(bytes)
    bytes.fill(0xff)
    return this
  }

  /** Returns and clears the bytes that the client has received. */
  receive(): Buffer {
    const bytes = Buffer.concat(this.#sent)
    this.#sent = []
    return bytes
  }

  frames(): readonly Frame[] {
    return framesOf(this.receive())
  }

  /** Receives the pending frames and formats each as its type and stream ID, such as `DATA 1`. */
  receiveSummary(): string {
    return this.frames()
      .map(({ type, id }) => `${type} ${id}`)
      .join(', ')
  }

  write(bytes: Buffer): void {
    this.#sent.push(Buffer.from(bytes))
  }

  writeFullFrames(header: Buffer, payloads: readonly Buffer[]): number {
    if (this.isBlocked) return 0
    for (const payload of payloads) this.write(Buffer.concat([header, payload]))
    return payloads.length
  }

  end(): void {
    this.isEnded = true
  }

  unref(): void {}
}
