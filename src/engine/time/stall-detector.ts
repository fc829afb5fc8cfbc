import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'
import { REQUEST_WAIT_MAX_MS } from '../../core/cluster/timing.ts'

const TICK_MS = millis(250)
/**
 * After a process stall, TCP may keep retransmitting old requests for about as long as the stall
 * lasted. That period is estimated as the stall's length, capped at `RESENT_MAX_MS`, plus
 * `RESENT_MIN_MS`.
 */
const [RESENT_MIN_MS, RESENT_MAX_MS] = [1_000, 120_000]

/** Called with the monotonic ms for which the process was stalled. */
type StallListener = (stalledMs: number) => void

/**
 * Detects process stalls: a stopped process, a frozen host or a long event-loop tick. Writes sent
 * before or during a stall are rejected as `late`, because by the time they are read, the client
 * may have given up and written to another server. To recognize them, stalls are numbered from 1,
 * and each request is tagged with the number of the last stall that ended before it was sent.
 */
export class StallDetector {
  readonly #clock: Pick<EngineClock, 'now' | 'wall' | 'every'>
  readonly #listeners: StallListener[] = []
  #last = 0
  /** Until this time, requests sent before the last stall may still arrive. */
  #settledAt = Number.NEGATIVE_INFINITY
  #tickedAt: number
  /**
   * Time of the timer tick before the last one. All network data that had arrived by this time has
   * been read.
   */
  #readAt: number
  /**
   * Offset of the wall clock from the monotonic clock. It jumps when a frozen host's clock is
   * corrected.
   */
  #wallOffsetMs: number

  constructor(clock: Pick<EngineClock, 'now' | 'wall' | 'every'>) {
    this.#clock = clock
    this.#tickedAt = this.#readAt = clock.now()
    this.#wallOffsetMs = clock.wall() - this.#tickedAt
  }

  start(): Disposable {
    return this.#clock.every(TICK_MS, () => {
      const now = this.#check()
      this.#readAt = this.#tickedAt
      this.#tickedAt = now
      this.#wallOffsetMs = this.#clock.wall() - now
    })
  }

  /** Adds a listener that is called at the end of each stall, before any other work. */
  onStall(listener: StallListener): void {
    this.#listeners.push(listener)
  }

  /** Tells the listeners of a stall that has just ended. Call it before handling an event. */
  detect(): void {
    this.#check()
  }

  /**
   * Checks for a new process stall and returns the number of stalls since startup, which also
   * identifies the latest stall.
   */
  lastStall(): number {
    this.#check()
    return this.#last
  }

  /** The length of a stall that the listeners have yet to learn of. Reading it has no effect. */
  get unrecordedStallMs(): number | undefined {
    const now = this.#clock.now()
    return this.#pausedMs(now) > REQUEST_WAIT_MAX_MS ? now - this.#tickedAt : undefined
  }

  /** True while requests sent before the last stall may still arrive. */
  get isSettling(): boolean {
    return this.#check() < this.#settledAt
  }

  /**
   * Returns the number of the last process stall that certainly ended before a just-received
   * request was sent. Normally this is the latest stall. While requests from before that stall may
   * still arrive, it returns `proven`, the number already established for the request's connection.
   */
  sentAfter(proven: number): number {
    const now = this.#check()
    return now < this.#settledAt ? proven : this.#last
  }

  /**
   * Records a process stall of unknown length that was detected by other means than the local
   * clocks.
   */
  reportStall(): void {
    this.#end(this.#clock.now(), RESENT_MAX_MS)
  }

  #check(): Millis {
    const now = this.#clock.now()
    const pausedMs = this.#pausedMs(now)
    if (pausedMs > REQUEST_WAIT_MAX_MS) this.#end(now, pausedMs)
    return now
  }

  #pausedMs(now: Millis): number {
    return Math.max(now - this.#readAt, this.#clock.wall() - now - this.#wallOffsetMs)
  }

  #end(now: Millis, pausedMs: number): void {
    const stalledMs = now - this.#tickedAt
    this.#last++
    this.#settledAt = now + Math.min(pausedMs, RESENT_MAX_MS) + RESENT_MIN_MS
    this.#tickedAt = this.#readAt = now
    this.#wallOffsetMs = this.#clock.wall() - now
    for (const listener of this.#listeners) listener(stalledMs)
  }
}

/** The console retries on the exact words after the colon, here and in `expiredRequestError`. */
export function stalledRequestError(): CairnError {
  const cause = 'this server was paused, so the request may be outdated'
  return new CairnError('late', `${cause}: nothing was changed, send it again`)
}

export function expiredRequestError(): CairnError {
  const cause = 'the request was queued for too long and could overwrite newer changes'
  return new CairnError('late', `${cause}: nothing was changed, send it again`)
}
