import { expect, test } from 'vitest'
import { sampleOf, seedCount } from '../../support/long.ts'
import { runSeed } from './writes.ts'

const SEEDS = Array.from({ length: seedCount(60, 20) }, (_, i) => i + 1)

test.each(sampleOf(SEEDS, 1))('writes are linearizable with seed %i', async (seed) => {
  const { violation, history } = await runSeed(seed)
  expect(violation).toBeUndefined()
  expect(history.map(({ result }) => result)).toContain('rejected')
})
