import { expect, test } from 'vitest'
import { runCount, seedCount } from '../../support/long.ts'
import { runSeed } from './run.ts'

test('a bridge follows a random migration, and notices when it is no longer fed', async () => {
  for (let seed = 1; seed <= runCount(seedCount(60, 20), 2); seed++) {
    const { steps, violations } = await runSeed(seed)
    expect(violations, `seed ${seed}\n${steps.join('\n')}`).toEqual([])
  }
})
