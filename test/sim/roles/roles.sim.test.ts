import { expect, test } from 'vitest'
import { IS_LONG, seedCount } from '../../support/long.ts'
import { runSeed } from './run.ts'

const SEEDS = Array.from({ length: 100 }, (_, i) => i + 1)
/** Further seeds run only until every row has been reached. */
const SEEDS_MIN = seedCount(SEEDS.length, 20)

/** The situations of the table in docs/reference/database-roles.md that the invariants count. */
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

test.runIf(IS_LONG)('the role rules hold in runs that reach every row', async () => {
  const reached = new Set<string>()
  for (const seed of SEEDS) {
    const { violation, samples } = await runSeed(seed)
    expect(violation, `seed ${seed}`).toBeUndefined()
    for (const row of Object.keys(samples)) reached.add(row)
    if (seed >= SEEDS_MIN && ROWS.every((row) => reached.has(row))) break
  }
  expect(ROWS.filter((row) => !reached.has(row))).toEqual([])
})

test('the role rules hold in a run that its seed determines', async () => {
  const { violation, digest } = await runSeed(4)
  expect(violation).toBeUndefined()
  expect((await runSeed(4)).digest).toBe(digest)
})
