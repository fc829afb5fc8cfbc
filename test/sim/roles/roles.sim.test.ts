import { beforeAll, describe, expect, test } from 'vitest'
import { IS_LONG, sampleOf } from '../../support/long.ts'
import { readMutantResults } from '../mutants/results.ts'
import type { MutantResult } from '../mutants/run.ts'
import { ROLE_MUTANTS } from './mutants.ts'
import { runSeed } from './run.ts'

/** Together, these seeds reach every row. */
const SHORT_SEEDS = [1, 5, 6, 7, 19, 60]
const SEEDS = IS_LONG ? Array.from({ length: 100 }, (_, i) => i + 1) : SHORT_SEEDS

/** The situations of the table in docs/services/database-roles.md, as the invariants count them. */
const ROWS = [
  'primary',
  'replica',
  'superseded',
  'unknown',
  'contested',
  'rival down',
  'rival down before the contest is stored',
  'named',
  'restored',
  'restored another primary',
  'kept',
  'login rule expired',
  'leader',
  'no role: no_lock',
  'no role: no_quorum',
  'no role: pooler_only',
  'replica current',
  'replica behind',
  'replica disconnected',
  'lag without a primary',
  'outdated record',
  'another member down',
  'a member cut off from a database',
]

test('the role rules hold, in runs that reach every row of their table', async () => {
  const reached = new Set<string>()
  for (const seed of SEEDS) {
    const { violation, samples } = await runSeed(seed)
    expect(violation, `seed ${seed}`).toBeUndefined()
    for (const row of Object.keys(samples)) reached.add(row)
  }
  expect(ROWS.filter((row) => !reached.has(row))).toEqual([])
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
