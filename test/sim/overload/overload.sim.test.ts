import { expect, test } from 'vitest'
import { sampleOf, seedCount } from '../../support/long.ts'
import { runSeed } from './run.ts'

const SEEDS = Array.from({ length: seedCount(38, 12) }, (_, i) => i + 1)

test.each(sampleOf(SEEDS, 2))('a peak of load ends, and hung instances leave: %i', async (seed) => {
  expect((await runSeed(seed)).violation).toBeUndefined()
})
