import { ENHANCE_YOUR_CALM, Http2ConnectionError } from './protocol-constants.ts'

/**
 * Burst limit for frames that carry no useful data. The allowance refills at `REFILL_PER_SECOND`.
 */
const BURST_MAX = 1_000
const REFILL_PER_SECOND = 100
/**
 * Each gRPC message sent or received allows the client this many more overhead frames, such as PING
 * or WINDOW_UPDATE. Python clients send up to five per message.
 */
const FRAMES_PER_MESSAGE = 8
/**
 * Frames that a call may waste when either side gives it up: a message prefix, the message,
 * END_STREAM and RST_STREAM.
 */
const FRAMES_PER_CALL = 4

/**
 * Rate-limits HTTP/2 frames that cost work but carry no useful data, such as pings and empty DATA
 * frames.
 */
export class FloodGuard {
  readonly #now: () => number
  #debt = 0
  #since = 0
  #abortFrames = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Counts one overhead frame. Throws ENHANCE_YOUR_CALM if the limit is exceeded. */
  charge(): void {
    if (this.#debt === 0) this.#since = this.#now()
    if (++this.#debt <= BURST_MAX) return
    const now = this.#now()
    this.refund(((now - this.#since) / 1_000) * REFILL_PER_SECOND)
    this.#since = now
    if (this.#debt > BURST_MAX)
      throw new Http2ConnectionError(ENHANCE_YOUR_CALM, 'too many unproductive frames')
  }

  /** Allows the frames of one more aborted call, and of at most `callsMax` calls in total. */
  allowAbort(callsMax: number): void {
    this.#abortFrames = Math.min(this.#abortFrames + FRAMES_PER_CALL, callsMax * FRAMES_PER_CALL)
  }

  /** Counts a RST_STREAM, or DATA for a closed stream, unless `allowAbort` has allowed it. */
  chargeAbort(): void {
    if (this.#abortFrames > 0) this.#abortFrames--
    else this.charge()
  }

  refund(frames: number = FRAMES_PER_MESSAGE): void {
    this.#debt = Math.max(0, this.#debt - frames)
  }
}
