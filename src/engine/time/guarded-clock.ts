import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'

/** The state that a `GuardedClock` persists across restarts. This is a stored format. */
export interface GuardedClockState {
  /** The last trusted time, in milliseconds since 1970. */
  readonly time: number
  /** How long the server has run with a wall clock that it does not trust yet. */
  readonly unconfirmedMs: number
}

/**
 * If the wall clock jumps forward by more than this, across a restart or at run time, it is not
 * trusted.
 */
const MAX_JUMP_MS = 86_400_000
/**
 * How long the server must run after a large forward jump of the wall clock before the new time is
 * trusted.
 */
const CONFIRMATION_MS = 86_400_000

/**
 * A clock for data expiry that follows the wall clock but ignores forward jumps of more than a day.
 * After such a jump, it counts on from the last trusted time using the monotonic clock, until the
 * wall clock is corrected or the server has run for another day. A long downtime looks like a jump,
 * so it delays expiry by at most a day.
 */
export class GuardedClock implements ExpiryClock {
  readonly #clock: Pick<EngineClock, 'now' | 'wall'>
  readonly #onJump: (aheadMs: number) => void
  #state: GuardedClockState
  /** The monotonic time of `#state`. */
  #updatedAt: number
  #isJumpReported = false

  constructor(
    clock: Pick<EngineClock, 'now' | 'wall'>,
    state: GuardedClockState,
    onJump: (aheadMs: number) => void,
  ) {
    this.#clock = clock
    this.#state = state
    this.#onJump = onJump
    this.#updatedAt = clock.now()
  }

  now(createdAt = 0): Millis {
    const { time, unconfirmedMs } = this.update()
    // Data that was written after the jump has its deadline on the new wall clock.
    const isAfterJump = createdAt > time - unconfirmedMs + MAX_JUMP_MS
    return isAfterJump ? this.#clock.wall() : millis(Math.floor(time))
  }

  /**
   * Advances this clock, checks the wall clock for a forward jump, and returns the state to
   * persist.
   */
  update(): GuardedClockState {
    const wall = this.#clock.wall()
    const monotonic = this.#clock.now()
    const elapsed = monotonic - this.#updatedAt
    this.#updatedAt = monotonic
    const time = this.#state.time + elapsed
    const unconfirmedMs = this.#state.unconfirmedMs + elapsed
    const isTrusted = wall - time <= MAX_JUMP_MS || unconfirmedMs >= CONFIRMATION_MS
    this.#state = isTrusted ? { time: wall, unconfirmedMs: 0 } : { time, unconfirmedMs }
    if (!isTrusted && !this.#isJumpReported) this.#onJump(wall - time)
    this.#isJumpReported = !isTrusted
    return this.#state
  }
}
