import { millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'
import { TimeSlicer } from '../time/time-slicer.ts'

/** Iteration steps per event-loop tick, which take about 1 ms. */
const STEPS_PER_SLICE = 5_000
/**
 * Pause between batches of iteration steps. It leaves most of the event loop's time for other work,
 * regardless of how many iterators are queued.
 */
const PAUSE_MS = millis(10)

/**
 * Runs long iterators to completion in the background, one after another, pausing regularly so that
 * the event loop is not blocked.
 */
export class BackgroundIterator {
  readonly #queue = new Set<Iterator<unknown>>()
  readonly #slices: TimeSlicer

  constructor(clock: Pick<EngineClock, 'after'>) {
    this.#slices = new TimeSlicer(clock, () => this.#runSlice(), PAUSE_MS)
  }

  add(iterator: Iterator<unknown>): void {
    this.#queue.add(iterator)
    this.#slices.schedule()
  }

  /** Cancels an iteration that is no longer needed. */
  cancel(iterator: Iterator<unknown>): void {
    this.#queue.delete(iterator)
  }

  #runSlice(): boolean {
    let budget = STEPS_PER_SLICE
    for (const iterator of this.#queue) {
      while (budget > 0 && iterator.next().done !== true) budget--
      if (budget === 0) return true
      this.#queue.delete(iterator)
    }
    return false
  }
}
