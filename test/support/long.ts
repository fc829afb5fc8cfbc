/** True under `npm run test:long`, which runs all cases. `npm test` runs only a sample. */
export const IS_LONG: boolean = process.env['TESTS'] === 'long'

/** Returns the number of runs: `all` in a long run, otherwise `sample`. */
export function runCount(all: number, sample: number): number {
  return IS_LONG ? all : sample
}

/** Returns all items in a long run, otherwise the first `count`. */
export function sampleOf<T>(all: readonly T[], count: number): readonly T[] {
  return IS_LONG ? all : all.slice(0, count)
}
