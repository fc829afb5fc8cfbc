/** The test that judges races, on one server or on a cluster. */
import { expect } from 'vitest'
import { SEED } from '../../support/seed.ts'
import type { Cluster } from '../../support/test-cluster.ts'
import { judgeRaces } from './races.ts'
import { Site } from './site.ts'

const GIVEN_COUNT = process.env['TESTS_JUDGE_RACES']
/** The `cairn` command of the previous release, to judge it instead of this build. */
const COMMAND = process.env['TESTS_JUDGE_COMMAND']

export const RACES_TIMEOUT_MS: number = 600_000 + Number(GIVEN_COUNT ?? 0) * 5_000

export async function expectFairRaces(usualCount: number, cluster?: Cluster): Promise<void> {
  await using site = await Site.start({ cluster, command: COMMAND })
  const { faults, outcomes } = await judgeRaces(site, SEED, Number(GIVEN_COUNT ?? usualCount))
  if (GIVEN_COUNT !== undefined) process.stderr.write(`${JSON.stringify(outcomes)}\n`)
  expect(faults).toEqual([])
  expect(outcomes.made).toBeGreaterThan(0)
  expect(outcomes.refused).toBeGreaterThan(0)
}
