import { expect, test } from 'vitest'
import { CairnError } from '../../src/kernel/errors.ts'
import { PIECES } from '../../test/fuzz/hostile/pieces.ts'
import { READERS } from '../../test/fuzz/hostile/readers.ts'

/**
 * Input lengths, shortest first, because a million characters at quadratic cost would take hours.
 */
const LENGTHS = [30_000, 1_000_000]

const TEXTS: readonly (readonly [piece: string, texts: readonly string[]])[] = PIECES.map(
  (piece) => [piece, LENGTHS.map((length) => `${piece.repeat(length / piece.length)}x`)],
)

/** Returns the thread CPU time of a call in ms, which excludes other processes. */
function cost(run: () => unknown): number {
  const before = process.threadCpuUsage()
  try {
    run()
  } catch (error) {
    expect(error).toBeInstanceOf(CairnError)
  }
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / 1_000
}

/**
 * Returns the minimum of several attempts, since one may include garbage collection or compilation.
 */
function leastCost(run: () => unknown, enough: number): number {
  let least = Number.POSITIVE_INFINITY
  for (let tries = 0; tries < 5 && least > enough; tries++) least = Math.min(least, cost(run))
  return least
}

/** Returns the time limit: 2 ms plus 1 ms per 10,000 characters, far below any quadratic cost. */
function allowed(length: number): number {
  return 2 + length / 10_000
}

test.each(READERS)('%s runs in linear time for any content', (_name, read) => {
  const tooSlow: string[] = []
  for (const [piece, texts] of TEXTS) {
    for (const text of texts) {
      const took = leastCost(() => read(text), allowed(text.length))
      if (took <= allowed(text.length)) continue
      tooSlow.push(`${text.length} characters of ${JSON.stringify(piece)}: ${took.toFixed(1)} ms`)
      break
    }
  }
  expect(tooSlow).toEqual([])
})
