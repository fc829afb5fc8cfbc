import { MESSAGE_BYTES_MAX } from '../../core/distro/messages.ts'
import { invalid } from '../../kernel/errors.ts'

/**
 * Frame types of the peer protocol. A frame header holds the type, the lane (priority class) and a
 * two-byte length.
 */
export const PEER_FRAME = {
  /** A fragment of a message; more fragments follow in the same lane. */
  part: 1,
  /** A whole message, or its last fragment. */
  end: 2,
  /**
   * A flow-control acknowledgement. It reports how many bytes of low-priority messages have
   * arrived, which lets the sender send more.
   */
  taken: 3,
  /** A keepalive. */
  ping: 4,
  /** The sender's version and HTTP port; see `member-info.ts`. */
  card: 5,
} as const

export type PeerFrameType = (typeof PEER_FRAME)[keyof typeof PEER_FRAME]

/**
 * Maximum message size in bytes for each lane, a priority class of messages between members.
 * Messages are assigned to lanes by size, so small messages never wait behind large ones.
 */
export const LANE_BYTES_MAX: readonly number[] = [16_384, 262_144, MESSAGE_BYTES_MAX]

const HEADER_SIZE = 4
/** Maximum payload of a peer frame, which is the size of one TLS record. */
export const PAYLOAD_MAX = 16_384

const NO_PAYLOAD = new Uint8Array(0)

export function encodePeerFrame(
  kind: PeerFrameType,
  lane: number,
  payload: Uint8Array = NO_PAYLOAD,
): Buffer {
  const frame = Buffer.allocUnsafe(HEADER_SIZE + payload.length)
  frame[0] = kind
  frame[1] = lane
  frame.writeUInt16BE(payload.length, 2)
  frame.set(payload, HEADER_SIZE)
  return frame
}

export function encodePeerAck(bytes: number): Buffer {
  const payload = Buffer.allocUnsafe(4)
  payload.writeUInt32BE(bytes)
  return encodePeerFrame(PEER_FRAME.taken, 0, payload)
}

export interface PeerFrameListener {
  onMessage(bytes: Uint8Array): void
  /**
   * Called with the payload size of each received fragment of a low-priority message, so that it
   * can be acknowledged.
   */
  onBulkBytes(bytes: number): void
  /** Called with the number of low-priority bytes that the peer has acknowledged. */
  onAck(bytes: number): void
  onInfo(bytes: Buffer): void
}

/**
 * Reassembles messages from the frames received from another member. Fragments of different
 * priority classes (lanes) may interleave, with at most one incomplete message per lane.
 */
export class PeerFrameReader {
  readonly #listener: PeerFrameListener
  readonly #fragments: Buffer[][] = LANE_BYTES_MAX.map(() => [])
  readonly #lengths: number[] = LANE_BYTES_MAX.map(() => 0)
  #partial: Buffer = Buffer.alloc(0)

  constructor(listener: PeerFrameListener) {
    this.#listener = listener
  }

  /**
   * Parses received bytes. Throws `invalid_argument` on a malformed frame, after which the
   * connection must be closed.
   */
  push(chunk: Buffer): void {
    const bytes = this.#partial.length === 0 ? chunk : Buffer.concat([this.#partial, chunk])
    let from = 0
    while (bytes.length - from >= HEADER_SIZE) {
      const length = bytes.readUInt16BE(from + 2)
      if (length > PAYLOAD_MAX) throw invalid('peer frame too large')
      const end = from + HEADER_SIZE + length
      if (end > bytes.length) break
      this.#onFrame(bytes[from] ?? 0, bytes[from + 1] ?? 0, bytes.subarray(from + HEADER_SIZE, end))
      from = end
    }
    // Copy, because a slice would keep the whole chunk in memory.
    this.#partial = from === bytes.length ? EMPTY : Buffer.from(bytes.subarray(from))
  }

  #onFrame(kind: number, lane: number, payload: Buffer): void {
    if (kind === PEER_FRAME.ping) return
    if (kind === PEER_FRAME.card) this.#listener.onInfo(payload)
    else if (kind === PEER_FRAME.taken && payload.length === 4) {
      this.#listener.onAck(payload.readUInt32BE())
    } else if (kind === PEER_FRAME.part || kind === PEER_FRAME.end) {
      this.#add(lane, payload, kind === PEER_FRAME.end)
    } else throw invalid(`unknown peer frame type: ${kind}`)
  }

  #add(lane: number, payload: Buffer, isLast: boolean): void {
    const fragments = this.#fragments[lane]
    const max = LANE_BYTES_MAX[lane]
    if (fragments === undefined || max === undefined)
      throw invalid(`unknown peer message priority: ${lane}`)
    const length = (this.#lengths[lane] ?? 0) + payload.length
    if (length > max) throw invalid('peer message too large')
    if (lane > 0) this.#listener.onBulkBytes(payload.length)
    if (!isLast) {
      if (payload.length < PAYLOAD_MAX) throw invalid('peer message fragment too short')
      // Copy, because `payload` is a slice of a larger read buffer.
      fragments.push(Buffer.from(payload))
      this.#lengths[lane] = length
      return
    }
    const message =
      fragments.length === 0 ? payload : Buffer.concat([...fragments, payload], length)
    fragments.length = 0
    this.#lengths[lane] = 0
    this.#listener.onMessage(message)
  }
}

const EMPTY = Buffer.alloc(0)
