import { expect, test } from 'vitest'
import { runCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { playRounds } from './round.ts'
import { StandaloneSite } from './standalone-site.ts'

const STEPS = Number(process.env['TESTS_JUDGE_STEPS'] ?? runCount(300, 50))
/** The `cairn` command of the previous release, to judge it instead of this build. */
const COMMAND = process.env['TESTS_JUDGE_COMMAND']

test(
  'after any chain of decisions and restarts, every output agrees on who gets traffic',
  { timeout: 180_000 + STEPS * 1_000 },
  async () => {
    await using site = await StandaloneSite.start(COMMAND)
    const faults = await playRounds(site, SEED, STEPS)
    expect(faults.length, faults.join('\n\n')).toBe(0)
  },
)
