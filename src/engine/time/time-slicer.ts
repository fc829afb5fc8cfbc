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

/** How long a task may keep the event loop before other work gets a turn. */
export const SLICE_MS = 4

/**
 * Returns a function to await between the steps of a long task whose steps differ much in length.
 * It lets other work run if the task has had its slice of time.
 */
export function createPacer(clock: Pick<EngineClock, 'now' | 'after'>): () => Promise<void> {
  let resumedAt = clock.now()
  return async () => {
    if (Math.abs(clock.now() - resumedAt) < SLICE_MS) return
    await yieldToEventLoop(clock)
    resumedAt = clock.now()
  }
}
