import { beforeAll, expect, test } from 'vitest'
import { IS_LONG, sampleOf } from '../../support/long.ts'
import { MUTANTS } from './list.ts'
import type { MutantResult } from './run.ts'
import { readMutantResults } from './results.ts'

const planted = sampleOf(MUTANTS, 1)
let verdicts: ReadonlyMap<string, MutantResult> = new Map()

beforeAll(async () => {
  verdicts = await readMutantResults(planted)
})

// Mutation testing shows that the simulator can detect real bugs.
test.each(planted)('the simulator detects: $name', ({ name, seed }) => {
  const verdict = verdicts.get(name)
  expect(verdict).toMatchObject({ kind: 'found' })
  if (verdict?.kind !== 'found' || verdict.seed === seed) return
  console.warn(
    `"${name}" is now detected by seed ${verdict.seed} instead of ${seed}: update list.ts`,
  )
})

test.runIf(IS_LONG)('the simulator passes without a mutation', () => {
  expect(verdicts.get('')).toEqual({ kind: 'missed' })
})
