import { describe, expect, test } from 'vitest'
import { sampleOf } from '../../support/long.ts'
import { runSeed } from './run.ts'

const SEEDS = Array.from({ length: 60 }, (_, i) => i + 1)

describe('members on an etcd that loses events', () => {
  test('converge with etcd and report each write outcome correctly', async () => {
    let losses = 0
    for (const seed of sampleOf(SEEDS, 2)) {
      const outcome = await runSeed(seed)
      expect(outcome).toMatchObject({ seed, violation: undefined })
      losses += outcome.losses
    }
    expect(losses).toBeGreaterThan(0)
  })
})
