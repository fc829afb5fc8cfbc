import { uptime } from 'node:os'
import { assert } from '../../kernel/assert.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../../engine/ports.ts'

/** Periodic timers start at multiples of this time, so that several share one wake-up. */
const GRID_MS = 100

/** Longest delay of a Node timer (signed 32-bit ms). Longer waits chain several timers. */
const TIMER_MAX_MS = 2 ** 31 - 1

/** A wall-clock jump of this size may mean that the host was suspended. */
const JUMP_MS = 500
/**
 * Shortest host suspension (system sleep) that is added to the clock. Suspensions are measured from
 * the host's uptime, which has a resolution of only 10 ms.
 */
const SLEEP_MIN_MS = 1_000

/** The host's clock: monotonic time for timers, wall-clock time for display. */
export class SystemClock implements EngineClock {
  readonly #uptimeMs: () => number
  /** The host's uptime when Node's monotonic clock was at 0. */
  readonly #uptimeAtStartMs: number
  /** Total time that the host was suspended, during which Node's monotonic clock stops. */
  #sleptMs = 0
  /** The wall-clock time when Node's monotonic clock was at 0. */
  #wallMs = 0

  constructor(uptimeMs: () => number = () => uptime() * 1_000) {
    this.#uptimeMs = uptimeMs
    this.#uptimeAtStartMs = uptimeMs() - performance.now()
  }

  now(): Millis {
    const awakeMs = performance.now()
    const wallMs = Date.now() - awakeMs
    if (Math.abs(wallMs - this.#wallMs) >= JUMP_MS) {
      this.#wallMs = wallMs
      const sleptMs = this.#uptimeMs() - this.#uptimeAtStartMs - awakeMs
      if (sleptMs - this.#sleptMs >= SLEEP_MIN_MS) this.#sleptMs = sleptMs
    }
    return millis(awakeMs + this.#sleptMs)
  }

  wall(): Millis {
    return millis(Date.now())
  }

  /**
   * Runs a callback once after a delay. Unlike a Node timer, which may fire up to 1 ms early, it
   * never runs early. With a zero delay it runs on the next event-loop tick, because a timer would
   * wait 1 ms.
   */
  after(delayMs: Millis, run: () => void): Disposable {
    assert(Number.isFinite(delayMs), 'the delay must be finite')
    if (delayMs <= 0) {
      const next = setImmediate(run)
      return { [Symbol.dispose]: () => clearImmediate(next) }
    }
    return new Alarm(this, this.now() + delayMs, () => {
      run()
      return undefined
    })
  }

  /**
   * Runs a callback every `periodMs`. Runs are scheduled from the start time, so the schedule does
   * not drift. If the process stalls for several periods, the callback runs once and the other
   * missed runs are skipped.
   */
  every(periodMs: Millis, run: () => void): Disposable {
    assert(Number.isFinite(periodMs) && periodMs > 0, 'the period must be positive')
    const start = periodMs < GRID_MS ? this.now() : Math.ceil(this.now() / GRID_MS) * GRID_MS
    return new Alarm(this, start + periodMs, () => {
      run()
      const periodsElapsed = Math.floor((this.now() - start) / periodMs)
      return start + (periodsElapsed + 1) * periodMs
    })
  }
}

/**
 * A timer that never fires before its deadline: if the underlying Node timer fires too soon, it is
 * set again. The callback may return a new deadline to run again.
 */
class Alarm implements Disposable {
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #onDue: () => number | undefined
  #dueMs: number
  #timer: NodeJS.Timeout
  #isDisposed = false

  constructor(clock: Pick<EngineClock, 'now'>, dueMs: number, onDue: () => number | undefined) {
    this.#clock = clock
    this.#onDue = onDue
    this.#dueMs = dueMs
    this.#timer = this.#arm()
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    clearTimeout(this.#timer)
  }

  #arm(): NodeJS.Timeout {
    const waitMs = Math.ceil(this.#dueMs - this.#clock.now())
    return setTimeout(() => this.#check(), Math.min(Math.max(waitMs, 1), TIMER_MAX_MS))
  }

  #check(): void {
    if (this.#clock.now() >= this.#dueMs) {
      const next = this.#onDue()
      // The callback may have disposed of this timer.
      if (next === undefined || this.#isDisposed) return
      this.#dueMs = next
    }
    this.#timer = this.#arm()
  }
}
