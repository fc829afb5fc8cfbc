import { parseArgs } from 'node:util'
import { Violation } from '../invariants.ts'
import { SimRandom } from '../random.ts'
import { RoleInvariants } from './invariants.ts'
import { RoleScenario, type Faults } from './scenario.ts'
import { RoleSimulation } from './simulation.ts'

const SCENARIO_MS = 70_000
/** Time after the scenario in which all faults end and the members must recover. */
const RECOVERY_MS = 40_000
const SAMPLE_MS = 40
/** The faults by the last digit of the seed. */
const FAULTS: readonly Faults[] = [
  'none',
  'store',
  'all',
  'all',
  'all',
  'none',
  'store',
  'all',
  'all',
  'single',
]

export interface RoleRun {
  readonly violation: string | undefined
  readonly digest: string
  readonly samples: Readonly<Record<string, number>>
}

/** Plays one seed. Every fourth seed is a standalone server, and every seventh has a manager. */
export async function runSeed(seed: number): Promise<RoleRun> {
  const random = new SimRandom(seed)
  const sim = new RoleSimulation(seed % 4 === 0 ? 1 : 3, random.fork('world'), seed % 7 === 0)
  const invariants = new RoleInvariants(sim)
  new RoleScenario(sim, random.fork('scenario')).schedule(SCENARIO_MS, FAULTS[seed % 10] ?? 'all')
  let violation: string | undefined
  try {
    await sim.start()
    while (sim.clock.now() < SCENARIO_MS + RECOVERY_MS) {
      await sim.pass(SAMPLE_MS)
      invariants.check()
    }
  } catch (error) {
    if (!(error instanceof Violation)) throw error
    violation = [...sim.digest.tail, error.message].join('\n')
  }
  for (const host of sim.hosts) host.kill(false)
  return { violation, digest: sim.digest.hex(), samples: invariants.samples }
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: { seeds: { type: 'string', default: '1' } } })
  const [first = 1, last = first] = values.seeds.split('-').map(Number)
  for (let seed = first; seed <= last; seed++) {
    const { violation } = await runSeed(seed)
    if (violation === undefined) continue
    console.error(`seed ${seed}:\n${violation}`)
    return 1
  }
  console.log(`seeds ${first} to ${last} violate no invariant`)
  return 0
}

if (import.meta.main) process.exitCode = await main()
