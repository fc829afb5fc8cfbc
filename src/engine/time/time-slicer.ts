import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'

/**
 * Runs a long task in small slices, one per event-loop tick, so that other work can run in between.
 */
export class TimeSlicer {
  readonly #clock: Pick<EngineClock, 'after'>
  readonly #work: () => boolean
  readonly #pauseMs: Millis
  #isScheduled = false

  /** `work` performs one slice and returns true if more remains. */
  constructor(clock: Pick<EngineClock, 'after'>, work: () => boolean, pauseMs: Millis = millis(0)) {
    this.#clock = clock
    this.#work = work
    this.#pauseMs = pauseMs
  }

  get isScheduled(): boolean {
    return this.#isScheduled
  }

  /** Schedules slices, starting in a later tick, until no work remains. */
  schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#clock.after(this.#pauseMs, () => {
      this.#isScheduled = false
      if (this.#work()) this.schedule()
    })
  }
}

/** Resolves in the next iteration of the event loop. */
export function yieldToEventLoop(clock: Pick<EngineClock, 'after'>): Promise<void> {
  return new Promise((resolve) => clock.after(millis(0), resolve))
}
