import type { Socket } from 'node:net'
import type { EngineClock } from '../../engine/ports.ts'
import type { Certificate } from './certificate.ts'
import type { UnsentBytes } from '../responses/unsent-bytes.ts'

/** An HTTP/2 stream that a client has opened, carrying one gRPC call. */
export interface Http2Stream {
  /** The HTTP/2 stream ID. Later calls have higher IDs. */
  readonly id: number
  /** True once either side has closed the stream. */
  readonly isClosed: boolean
  /** Sends the response headers, before any message is available. */
  sendHeaders(): void
  /**
   * Sends one gRPC message. Returns false under backpressure; `StreamHandler.drain` is then called
   * once all buffered data has been sent.
   */
  write(frame: Buffer): boolean
  /** Ends the server's half of the stream. */
  end(): void
  /** Sends the only response message of a unary call, in pieces, and ends the stream. */
  respond(...pieces: readonly Buffer[]): void
  /**
   * Fails the call with a gRPC status code and error text, without a response body. Further request
   * data is discarded. If that data exceeds `Http2Options.messageBytesMax`, the stream is
   * cancelled.
   */
  sendError(status: number, message: string): void
  /** Resets the stream with CANCEL, ending both halves. */
  cancel(): void
  /**
   * Resets the stream with REFUSED_STREAM, which means that nothing was processed and the client
   * may retry.
   */
  decline(): void
  /**
   * Stops reading. Until `resume`, the client can send only as much as its flow-control window
   * allows.
   */
  pause(): void
  resume(): void
}

/** The server's callbacks for one gRPC call. */
export interface StreamHandler {
  /** Receives request data. The buffer is reused after this call returns. */
  data(bytes: Buffer): void
  /** Called when the client has finished sending. Not called after an error response. */
  end(): void
  /** Called when either side has closed the stream. */
  close(): void
  /** Called when all buffered response data has been sent. */
  drain?(): void
}

/** One client's HTTP/2 connection. */
export interface Http2Peer {
  readonly address: string
  readonly port: number
  readonly isOpen: boolean
  /** Bytes that the client has not read yet. A shared buffer is divided among its holders. */
  readonly unreadBytes: number
  /** A byte count that grows while the client reads. */
  readonly sentBytes: number
  /**
   * Sends a PING and calls `onAck` when the client acknowledges it. `onAck` receives the ID of the
   * last stream that the client had opened by then.
   */
  ping(onAck: (lastStreamId: number) => void): void
  close(): void
  /**
   * Queues the connection for closing in a later event-loop iteration, so that closing thousands of
   * connections at once does not block the server.
   */
  closeLater(): void
  /**
   * Closes the connection gracefully, so that the client can tell which calls it may retry
   * elsewhere.
   */
  closeGracefully(): void
}

/** The server's callbacks for one HTTP/2 connection. */
export interface Http2ConnectionHandler {
  /** Handles a new stream. Returns undefined if the call was rejected. */
  onStream(stream: Http2Stream, path: string): StreamHandler | undefined
  /** Called when the client cancels a call. */
  onCancel(): void
  /** Called, possibly more than once, when either side has ended the connection. */
  end(): void
}

/**
 * Why the transport rejected a client: `broken` for invalid frames, `frames` for a flood of useless
 * frames, `requests` for a call above the concurrency limit.
 */
export type Http2RejectionCause = 'broken' | 'frames' | 'requests'

export interface Http2Options {
  /** Maximum number of concurrent calls per connection. */
  readonly callsMax: number
  /** Maximum number of bytes to discard from a rejected call before cancelling it. */
  readonly messageBytesMax: number
  /** Time allowed for a client to send its first byte, and to complete the TLS handshake. */
  readonly handshakeMs: number
  readonly unread: UnsentBytes
  readonly clock: Pick<EngineClock, 'now'>
  countRejection(cause: Http2RejectionCause): void
  /** Handles a new connection. Returns undefined if the connection was closed instead. */
  onConnection(peer: Http2Peer): Http2ConnectionHandler | undefined
}

/**
 * Serves gRPC calls over HTTP/2 on accepted sockets. Implemented by `LeanHttp2` (Cairn's own) and
 * `NodeHttp2` (`node:http2`).
 */
export interface Http2Transport {
  /** Takes over a newly accepted socket. `admitPlain` decides on plain text if TLS is offered. */
  accept(socket: Socket, admitPlain?: () => boolean): void
  /** Enables TLS on the same port. A replacement certificate applies to new connections only. */
  setCertificate(certificate: Certificate): void
}
