import { beforeAll, describe, expect, test } from 'vitest'
import { sampleOf } from '../../support/long.ts'
import type { MutantResult } from '../mutants/run.ts'
import { readMutantResults } from '../mutants/results.ts'
import { WRITE_MUTANTS } from './write-mutants.ts'
import { runSeed } from './writes.ts'

const SEEDS = Array.from({ length: 60 }, (_, i) => i + 1)

test.each(sampleOf(SEEDS, 3))('writes are linearizable with seed %i', async (seed) => {
  const { violation, history } = await runSeed(seed)
  expect(violation).toBeUndefined()
  expect(history.map(({ result }) => result)).toContain('rejected')
})

describe('the linearizability checker finds the mutant:', () => {
  const mutants = sampleOf(WRITE_MUTANTS, 1)
  let verdicts: ReadonlyMap<string, MutantResult> = new Map()
  beforeAll(async () => {
    verdicts = await readMutantResults(mutants, '--writes')
  })

  test.each(mutants)('$name', ({ name }) => {
    const by: unknown = expect.stringContaining('not_linearizable')
    expect(verdicts.get(name)).toMatchObject({ kind: 'found', by })
  })
})
