import { CairnError } from './errors.ts'

/** Size of a gRPC frame header in bytes: a compression flag and the message length. */
export const GRPC_FRAME_HEADER_BYTES = 5

/** Memory budget for partially received gRPC messages, shared by all streams. */
export interface ReceiveBudget {
  readonly messageBytesMax: number
  /** Name of the setting that defines `messageBytesMax`, for the error message. */
  readonly limit?: string
  /**
   * Reserves bytes from the budget, or releases them if negative. Throws `overloaded` if the budget
   * is exhausted.
   */
  reserve(bytes: number): void
}

/**
 * Number of buffered bytes per message that do not count against the `ReceiveBudget`. Small
 * messages, such as heartbeats and acks, thus still arrive when the budget is exhausted.
 */
const FREE_BYTES = 16 * 1_024
const EMPTY = new Uint8Array(0)

/**
 * Splits a gRPC byte stream into messages. Memory grows with the bytes received, not with the
 * length that a client declares.
 */
export class GrpcFrameDecoder {
  readonly #budget: ReceiveBudget
  readonly #onMessage: (message: Uint8Array) => void
  #bytes: Uint8Array = EMPTY
  #length = 0

  constructor(budget: ReceiveBudget, onMessage: (message: Uint8Array) => void) {
    this.#budget = budget
    this.#onMessage = onMessage
  }

  /**
   * Decodes a chunk of the stream. Throws `too_large`, `overloaded` or `invalid_argument`, after
   * which the stream is unusable.
   */
  push(chunk: Uint8Array): void {
    let bytes = chunk
    if (this.#length > 0) {
      this.#append(chunk)
      bytes = this.#bytes.subarray(0, this.#length)
    }
    const rest = this.#emitMessages(bytes)
    if (rest === this.#length) return
    this.end()
    if (rest > 0) this.#append(bytes.subarray(bytes.length - rest))
  }

  /** Discards buffered bytes and releases their budget. */
  end(): void {
    if (this.#bytes === EMPTY) return
    this.#resize(EMPTY)
    this.#length = 0
  }

  /** Emits all complete messages and returns the number of bytes left over. */
  #emitMessages(bytes: Uint8Array): number {
    let from = 0
    while (bytes.length - from >= GRPC_FRAME_HEADER_BYTES) {
      const end = from + GRPC_FRAME_HEADER_BYTES + this.#lengthAt(bytes, from)
      if (end > bytes.length) break
      this.#onMessage(bytes.subarray(from + GRPC_FRAME_HEADER_BYTES, end))
      from = end
    }
    return bytes.length - from
  }

  #lengthAt(bytes: Uint8Array, from: number): number {
    if (bytes[from] !== 0) {
      throw new CairnError('invalid_argument', 'compressed messages are not supported')
    }
    let length = 0
    for (let at = from + 1; at < from + GRPC_FRAME_HEADER_BYTES; at++)
      length = length * 256 + (bytes[at] ?? 0)
    const { messageBytesMax, limit } = this.#budget
    if (length <= messageBytesMax) return length
    const setting = limit === undefined ? '' : ` (${limit})`
    throw new CairnError('too_large', `the message exceeds ${messageBytesMax} bytes${setting}`)
  }

  #append(chunk: Uint8Array): void {
    const length = this.#length + chunk.length
    if (length > this.#bytes.length) {
      this.#resize(new Uint8Array(Math.max(2 * this.#bytes.length, length)))
    }
    this.#bytes.set(chunk, this.#length)
    this.#length = length
  }

  #resize(to: Uint8Array): void {
    const delta = chargedBytes(to) - chargedBytes(this.#bytes)
    if (delta !== 0) this.#budget.reserve(delta)
    to.set(this.#bytes.subarray(0, Math.min(this.#length, to.length)))
    this.#bytes = to
  }
}

/** Returns how many bytes of a buffer count against the receive budget. */
export function chargedBytes({ length }: { readonly length: number }): number {
  return Math.max(0, length - FREE_BYTES)
}
