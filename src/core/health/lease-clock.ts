import { millis, type Millis } from '../../kernel/brand.ts'
import { Periods } from './periods.ts'

/**
 * The clock that measures heartbeat timeouts. It follows monotonic time, but pauses during process
 * stalls (blocked event loop, SIGSTOP, suspended host), when heartbeats wait unread in sockets.
 */
export class LeaseClock {
  /** A longer gap than this between two clock readings counts as a stall. */
  readonly #gapMax: Millis
  #lastNow: Millis
  #creditedMs = 0
  #frozenMs = 0
  readonly #skipped = new Periods()

  constructor(now: Millis, gapMax: Millis) {
    this.#lastNow = now
    this.#gapMax = gapMax
  }

  /** Returns the lease time at monotonic time `now`. Never runs backwards. */
  at(now: Millis): Millis {
    const gap = now - this.#lastNow
    if (gap > this.#gapMax) {
      this.#creditedMs += gap - this.#gapMax
      this.#skipped.add(this.#lastNow + this.#gapMax, now)
    }
    if (gap > 0) this.#lastNow = now
    return this.#leaseTime()
  }

  /**
   * Keeps the lease clock paused up to monotonic time `now`, and returns its unchanged time. Used
   * during periods in which no instance may expire.
   */
  hold(now: Millis): Millis {
    const gap = now - this.#lastNow
    if (gap > 0) {
      this.#frozenMs += gap
      this.#skipped.add(this.#lastNow, now)
      this.#lastNow = now
    }
    return this.#leaseTime()
  }

  /** Returns the lease time that passed between a monotonic time and the last reading. */
  countedMsSince(time: number): number {
    return Math.max(0, this.#lastNow - time - this.#skipped.msSince(time))
  }

  /**
   * Advances the lease clock by up to `ms` of the time that it skipped during process stalls. Used
   * when clients turn out to have sent no heartbeats during a stall.
   */
  countStall(now: Millis, ms: number): void {
    this.at(now)
    this.#creditedMs -= Math.min(ms, this.#creditedMs)
    this.#skipped.clear()
  }

  /** Total time since startup that the clock has skipped because of process stalls. */
  get creditedMs(): Millis {
    return millis(this.#creditedMs)
  }

  #leaseTime(): Millis {
    return millis(this.#lastNow - this.#creditedMs - this.#frozenMs)
  }
}
