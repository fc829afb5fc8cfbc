import type { SimClock } from '../sim/clock.ts'

const SETTLED = Symbol('settled')

/**
 * Returns a function that advances the simulated clock, event by event, until a promise settles.
 */
export function clockDriver(clock: SimClock): <T>(promise: Promise<T>) => Promise<T> {
  return async (promise) => {
    const settled = promise.then(
      () => SETTLED,
      () => SETTLED,
    )
    while ((await Promise.race([settled, tick()])) !== SETTLED) clock.step(clock.now() + 1)
    return promise
  }
}

/** Resolves after all pending microtasks have run. */
function tick(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
