import { expect, test } from 'vitest'
import { sampleOf } from '../../support/long.ts'
import { runSeed } from './run.ts'

const SEEDS = Array.from({ length: 100 }, (_, i) => i + 1)

test.each(sampleOf(SEEDS, 4))('pushes are shared, ordered and never missed: %i', async (seed) => {
  expect((await runSeed(seed)).violation).toBeUndefined()
})
