import { millis, type Millis } from '../../kernel/brand.ts'
import type { EnginePorts } from '../ports.ts'

/**
 * The speed of the timestamps while they wait for the wall clock. They still advance by 2 ms in the
 * 20 ms by which a push follows a change.
 */
const SLOW_RATE = 0.1
/** A smaller lead is within the difference that the clocks of members may have. */
const WARNING_MS = 5_000

/**
 * The clock for `lastRefTime` in instance lists. Java clients ignore a list that is older than the
 * one they hold, and Go clients any that is not newer. The timestamps therefore follow the wall
 * clock forwards at once, and after a step back run slowly until it has caught up.
 */
export class ListClock {
  readonly #ports: Pick<EnginePorts, 'clock' | 'telemetry'>
  #time = Number.NEGATIVE_INFINITY
  /** The monotonic time of `#time`. */
  #readAt = 0
  #hasWarned = false

  constructor(ports: Pick<EnginePorts, 'clock' | 'telemetry'>) {
    this.#ports = ports
  }

  now(): Millis {
    const { clock, telemetry } = this.#ports
    const wall = clock.wall()
    const monotonic = clock.now()
    this.#time = Math.max(wall, this.#time + SLOW_RATE * (monotonic - this.#readAt))
    this.#readAt = monotonic
    const leadMs = this.#time - wall
    if (leadMs > WARNING_MS && !this.#hasWarned) {
      telemetry.event('warn', 'clock_set_back', { seconds: Math.round(leadMs / 1_000) })
    }
    this.#hasWarned = leadMs > WARNING_MS
    return millis(Math.floor(this.#time))
  }
}
