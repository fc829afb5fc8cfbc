import { beforeAll, describe, expect, test } from 'vitest'
import { IS_LONG, sampleOf } from '../../support/long.ts'
import type { MutantResult } from '../mutants/run.ts'
import { readMutantResults } from '../mutants/results.ts'
import { ETCD_MUTANTS } from './mutants.ts'
import { runSeed } from './run.ts'

const SEEDS = Array.from({ length: 60 }, (_, i) => i + 1)
const planted = sampleOf(ETCD_MUTANTS, 2)

describe('members on an etcd that loses events', () => {
  test('converge with etcd and report each write outcome correctly', async () => {
    let losses = 0
    for (const seed of sampleOf(SEEDS, 10)) {
      const outcome = await runSeed(seed)
      expect(outcome).toMatchObject({ seed, violation: undefined })
      losses += outcome.losses
    }
    expect(losses).toBeGreaterThan(0)
  })
})

describe('the etcd simulation detects:', () => {
  let verdicts: ReadonlyMap<string, MutantResult> = new Map()
  beforeAll(async () => {
    verdicts = await readMutantResults(planted, '--etcd')
  })

  test.each(planted)('$name', ({ name, seed }) => {
    expect(verdicts.get(name)).toMatchObject({ kind: 'found', seed })
  })

  test.runIf(IS_LONG)('nothing without a mutation', () => {
    expect(verdicts.get('')).toEqual({ kind: 'missed' })
  })
})
