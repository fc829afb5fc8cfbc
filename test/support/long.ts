/**
 * True if all cases run: with `TESTS=long` for the long suite, or `TESTS=all` for both suites.
 * `npm test` runs only a sample.
 */
export const IS_LONG: boolean = ['long', 'all'].includes(process.env['TESTS'] ?? '')

/** Returns the number of runs: `all` in a long run, otherwise `sample`. */
export function runCount(all: number, sample: number): number {
  return IS_LONG ? all : sample
}

/** Returns all items in a long run, otherwise the first `count`. */
export function sampleOf<T>(all: readonly T[], count: number): readonly T[] {
  return IS_LONG ? all : all.slice(0, count)
}

/**
 * Returns the size of a search, such as its number of seeds: `nightly` with `ALL_SEEDS=1`, otherwise
 * `usual`. The nightly workflow runs every test file that calls this function.
 */
export function seedCount(nightly: number, usual: number): number {
  return process.env['ALL_SEEDS'] === '1' ? nightly : usual
}
