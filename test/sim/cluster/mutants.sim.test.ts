import { beforeAll, expect, test } from 'vitest'
import { IS_LONG, sampleOf } from '../../support/long.ts'
import type { MutantResult } from '../mutants/run.ts'
import { readMutantResults } from '../mutants/results.ts'
import { CLUSTER_MUTANTS } from './mutants.ts'

const planted = sampleOf(CLUSTER_MUTANTS, 1)
let verdicts: ReadonlyMap<string, MutantResult> = new Map()

beforeAll(async () => {
  verdicts = await readMutantResults(planted, '--cluster')
})

test.each(planted)('the cluster simulation detects: $name', ({ name, seed }) => {
  const verdict = verdicts.get(name)
  expect(verdict).toMatchObject({ kind: 'found' })
  if (verdict?.kind !== 'found' || verdict.seed === seed) return
  // Searching for another seed is slow.
  console.warn(
    `"${name}" is now detected by seed ${verdict.seed} instead of ${seed}: update mutants.ts`,
  )
})

test.runIf(IS_LONG)('the cluster simulation passes without a mutation', () => {
  expect(verdicts.get('')).toEqual({ kind: 'missed' })
})
