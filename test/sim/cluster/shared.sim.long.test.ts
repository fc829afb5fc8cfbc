import { expect, test } from 'vitest'
import { seedCount } from '../../support/long.ts'
import { runSeed } from './shared.ts'

const SEEDS = Array.from({ length: seedCount(20, 8) }, (_, i) => i + 1)

test.each(SEEDS)('shared addresses agree with the model with seed %i', async (seed) => {
  const { violation, counts } = await runSeed(seed)
  expect(violation).toBeUndefined()
  expect(counts.handovers).toBeGreaterThan(0)
})
