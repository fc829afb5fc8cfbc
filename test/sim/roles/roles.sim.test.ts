import { beforeAll, describe, expect, test } from 'vitest'
import { sampleOf } from '../../support/long.ts'
import { readMutantResults } from '../mutants/results.ts'
import type { MutantResult } from '../mutants/run.ts'
import { ROLE_MUTANTS } from './mutants.ts'
import { runSeed } from './run.ts'

const SEEDS = Array.from({ length: 100 }, (_, i) => i + 1)

test('the role rules hold, in runs that reach every kind of answer', async () => {
  const kinds = new Set<string>()
  for (const seed of sampleOf(SEEDS, 5)) {
    const { violation, samples } = await runSeed(seed)
    expect(violation, `seed ${seed}`).toBeUndefined()
    for (const kind of Object.keys(samples)) kinds.add(kind)
  }
  expect(kinds).toEqual(new Set(['primary', 'replica', 'superseded', 'contested', 'unknown']))
})

test('a seed determines the whole run', async () => {
  expect((await runSeed(4)).digest).toBe((await runSeed(4)).digest)
})

describe('the role simulation detects:', () => {
  const mutants = sampleOf(ROLE_MUTANTS, 2)
  let verdicts: ReadonlyMap<string, MutantResult> = new Map()
  beforeAll(async () => {
    verdicts = await readMutantResults(mutants, '--roles')
  })

  test.each(mutants)('$name', ({ name }) => {
    // A violation starts with its time. An exception does not count as detection.
    const by: unknown = expect.stringMatching(/^\d/)
    expect(verdicts.get(name)).toMatchObject({ kind: 'found', by })
  })
})
