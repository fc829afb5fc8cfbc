import type { Http2Stream, StreamHandler } from '../http2/transport.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'

/**
 * Calls per connection, including the bidirectional stream, that are served even if
 * `grpc.arriving_max` is exhausted.
 */
const EXEMPT_CALLS_MAX = 101
/** An upper estimate of the memory of an open call without its message. */
const CALL_BYTES = 6 * 1_024
/** Memory per received byte. Buffers grow by doubling, and a character can take two bytes. */
const DATA_FACTOR = 2

/**
 * Starts a call with `serve`. Beyond a connection's exempt calls, a call and all its data count
 * against `grpc.arriving_max` until it closes, so a high `grpc.requests_max` gives a client no
 * further memory. A call that does not fit is refused as retriable.
 */
export function admitCall(
  clients: GrpcClients,
  connection: GrpcConnection,
  stream: Http2Stream,
  serve: () => StreamHandler | undefined,
): StreamHandler | undefined {
  const isExempt = connection.exemptCalls < EXEMPT_CALLS_MAX
  const call = new BudgetedCall(clients, connection, stream, isExempt)
  return call.start(serve) ? call : undefined
}

class BudgetedCall implements StreamHandler {
  readonly #clients: GrpcClients
  readonly #connection: GrpcConnection
  readonly #stream: Http2Stream
  readonly #isExempt: boolean
  /** Undefined for a rejected call, whose stream the client can still keep open. */
  #handler: StreamHandler | undefined
  #reservedBytes = 0

  constructor(
    clients: GrpcClients,
    connection: GrpcConnection,
    stream: Http2Stream,
    isExempt: boolean,
  ) {
    this.#clients = clients
    this.#connection = connection
    this.#stream = stream
    this.#isExempt = isExempt
  }

  /** Returns false if the stream was closed instead. */
  start(serve: () => StreamHandler | undefined): boolean {
    this.#count(1)
    if (this.#reserve(CALL_BYTES)) this.#handler = serve()
    if (!this.#stream.isClosed) return true
    this.close()
    return false
  }

  data(bytes: Buffer): void {
    if (this.#reserve(DATA_FACTOR * bytes.length)) this.#handler?.data(bytes)
  }

  end(): void {
    if (this.#isExempt || !this.#stream.isClosed) this.#handler?.end()
  }

  drain(): void {
    this.#handler?.drain?.()
  }

  close(): void {
    this.#count(-1)
    if (!this.#isExempt)
      this.#clients.reserveForCalls(this.#connection.client, -this.#reservedBytes)
    this.#handler?.close()
  }

  #count(change: number): void {
    const connection = this.#connection
    if (this.#isExempt) connection.exemptCalls += change
    else connection.extraCalls += change
    connection.extraCallsPeak = Math.max(connection.extraCallsPeak, connection.extraCalls)
  }

  /** Reserves memory for the call. If none is left, refuses the call and returns false. */
  #reserve(bytes: number): boolean {
    if (this.#isExempt) return true
    if (this.#stream.isClosed) return false
    if (!this.#clients.reserveForCalls(this.#connection.client, bytes)) {
      this.#clients.count('arriving')
      this.#stream.decline()
      return false
    }
    this.#reservedBytes += bytes
    return true
  }
}
