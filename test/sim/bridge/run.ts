import { parseArgs } from 'node:util'
import { pass } from '../../engine/bridged.ts'
import { SimRandom } from '../random.ts'
import { FEED_FAULTS, playFeed, type FeedFault } from './feed/scenario.ts'
import {
  findLateProviders,
  findWrites,
  findWrongConfigs,
  findWrongProviders,
} from './invariants.ts'
import { MigrationScenario } from './scenario.ts'
import { Site } from './site.ts'

/** A provider must be listed on both sides this long after the last step. */
const PROMPT_MS = 20_000
/** Time for leases, unconfirmed imports and repeated exports to end. */
const QUIET_MS = 200_000

interface BridgeRun {
  readonly steps: readonly string[]
  readonly violations: readonly string[]
}

/** Plays a migration, and then the faults that leave a connected bridge with old data. */
export async function runSeed(seed: number, only?: FeedFault): Promise<BridgeRun> {
  const migration = only === undefined ? await playMigration(new SimRandom(seed)) : undefined
  if (migration !== undefined && migration.violations.length > 0) return migration
  return playFeed(new SimRandom(seed).fork('feed'), only === undefined ? FEED_FAULTS : [only])
}

async function playMigration(random: SimRandom): Promise<BridgeRun> {
  const site = await Site.start()
  const scenario = new MigrationScenario(site, random.fork('scenario'))
  const steps: string[] = []
  const violations: string[] = []
  await scenario.begin()
  for (let left = random.between(3, 30); left > 0 && violations.length === 0; left--) {
    steps.push(`${site.clock.now()} ms: ${await scenario.step()}`)
    const pauseMs = random.pick([100, 1_000, 4_000, PROMPT_MS])
    await pass(site, pauseMs)
    if (pauseMs === PROMPT_MS && site.nacos.isReachable) {
      violations.push(...findLateProviders(site, scenario.providers))
    }
  }
  site.nacos.mend()
  await pass(site, QUIET_MS)
  violations.push(
    ...findWrongProviders(site, scenario.providers),
    ...(await findWrongConfigs(site)),
    ...(await findWrites(site)),
  )
  site.cairn.member[Symbol.dispose]()
  return { steps, violations }
}

/** Prints every violation, and the steps of the first seed that has one. */
async function main(): Promise<number> {
  const { values } = parseArgs({
    options: { seeds: { type: 'string', default: '1' }, only: { type: 'string' } },
  })
  const only = FEED_FAULTS.find((fault) => fault === values.only)
  if (only !== values.only) throw new Error(`--only takes ${FEED_FAULTS.join(' or ')}`)
  const [first = 1, last = first] = values.seeds.split('-').map(Number)
  let failed = 0
  for (let seed = first; seed <= last; seed++) {
    const { steps, violations } = await runSeed(seed, only)
    if (violations.length > 0 && ++failed === 1) console.error(steps.join('\n'))
    for (const violation of violations) console.error(`seed ${seed}: ${violation}`)
  }
  console.log(`${failed} of the seeds ${first} to ${last} violate an invariant`)
  return failed === 0 ? 0 : 1
}

if (import.meta.main) process.exitCode = await main()
