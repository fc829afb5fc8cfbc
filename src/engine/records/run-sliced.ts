import type { EngineClock } from '../ports.ts'
import { yieldToEventLoop } from '../time/time-slicer.ts'

const SLICE_MS = 4
/** Reading the clock costs more than many a step. */
const STEPS_PER_READING = 16

/** Runs a generator to its end, and lets other work run every few milliseconds. */
export async function runSliced<Result>(
  clock: Pick<EngineClock, 'now' | 'after'>,
  steps: Generator<undefined, Result>,
): Promise<Result> {
  let started = clock.now()
  for (let count = 1; ; count++) {
    const step = steps.next()
    if (step.done === true) return step.value
    if (count % STEPS_PER_READING !== 0 || clock.now() - started < SLICE_MS) continue
    await yieldToEventLoop(clock)
    started = clock.now()
  }
}
