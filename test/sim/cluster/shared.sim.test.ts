import { beforeAll, describe, expect, test } from 'vitest'
import { sampleOf } from '../../support/long.ts'
import { readMutantResults } from '../mutants/results.ts'
import type { MutantResult } from '../mutants/run.ts'
import { SHARED_MUTANTS } from './shared-mutants.ts'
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

describe('the simulation of shared addresses finds the mutant:', () => {
  const mutants = sampleOf(SHARED_MUTANTS, 1)
  let verdicts: ReadonlyMap<string, MutantResult> = new Map()
  beforeAll(async () => {
    verdicts = await readMutantResults(mutants, '--shared')
  })

  test.each(mutants)('$name', ({ name }) => {
    expect(verdicts.get(name)).toMatchObject({ kind: 'found' })
  })
})
