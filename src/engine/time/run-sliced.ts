import type { EngineClock } from '../ports.ts'
import { SLICE_MS, yieldToEventLoop } from './time-slicer.ts'

/** Reading the clock costs more than many a step. */
const STEPS_PER_READING = 16
const SORTED_AT_ONCE = 128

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

/** A merge sort for `runSliced`. The built-in sort of 100,000 names would block the thread. */
export function* sortInSteps<Item>(
  items: readonly Item[],
  isBefore: (a: Item, b: Item) => boolean,
): Generator<undefined, readonly Item[]> {
  if (items.length <= SORTED_AT_ONCE) return items.toSorted((a, b) => (isBefore(a, b) ? -1 : 1))
  const left = yield* sortInSteps(items.slice(0, items.length >> 1), isBefore)
  const right = yield* sortInSteps(items.slice(items.length >> 1), isBefore)
  const merged: Item[] = []
  let taken = 0
  for (const item of left) {
    for (let next; (next = right[taken]) !== undefined && isBefore(next, item); taken++) {
      merged.push(next)
    }
    if (merged.push(item) % SORTED_AT_ONCE === 0) yield undefined
  }
  yield undefined
  return merged.concat(right.slice(taken))
}

/** A `map` for `runSliced`, which takes one step for each item. */
export function* mapInSteps<Item, Result>(
  items: Iterable<Item>,
  convert: (item: Item) => Result,
): Generator<undefined, readonly Result[]> {
  const results: Result[] = []
  for (const item of items) {
    results.push(convert(item))
    yield undefined
  }
  return results
}
