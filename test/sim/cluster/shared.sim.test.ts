import { expect, test } from 'vitest'
import { sampleOf } from '../../support/long.ts'
import { runSeed } from './shared.ts'

const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1)

test.each(sampleOf(SEEDS, 1))(
  'shared addresses agree with the model with seed %i',
  async (seed) => {
    const { violation, counts } = await runSeed(seed)
    expect(violation).toBeUndefined()
    expect(counts.handovers).toBeGreaterThan(0)
  },
)
