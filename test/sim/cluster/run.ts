import { parseArgs } from 'node:util'
import { ClusterInvariants, type CheckCounts } from './invariants.ts'
import type { ClusterSimulation } from './simulation.ts'
import { createClusterScenario, FaultInjector, FAULTS, type Fault } from './scenario.ts'

export interface Outcome {
  readonly seed: number
  readonly events: number
  readonly seconds: number
  readonly digest: string
  readonly violations: ReadonlyMap<string, string>
  readonly checked: ReadonlyMap<string, CheckCounts>
  readonly tail: readonly string[]
  readonly violation: string | undefined
}

const SLICE_MS = 5_000
const PROGRESS_SEEDS = 50

/** Runs one seed to its end: members, clients and faults, then a quiet phase. */
export async function runSeed(
  seed: number,
  only: readonly Fault[] = FAULTS,
  traced?: string,
): Promise<Outcome> {
  const story = createClusterScenario(seed, only)
  const { sim, quietAt, endsAt, wallErrorMs } = story
  if (traced !== undefined) trace(sim, traced)
  const promises = new ClusterInvariants(sim, quietAt, wallErrorMs < 1_000)
  new FaultInjector(story, promises, seed, only).start()
  promises.start()
  // Anything after a violation proves nothing.
  while (sim.clock.now() < endsAt && promises.violations.size === 0) {
    await sim.runUntil(Math.min(sim.clock.now() + SLICE_MS, endsAt))
  }
  if (promises.violations.size === 0) promises.finish()
  for (const host of sim.hosts.values()) host.kill(false)
  const { events, digest } = sim
  const { violations, checked } = promises
  const ending = { digest: digest.hex(), tail: digest.tail }
  const violation = violations.size === 0 ? undefined : [...violations.values()].join('; ')
  return { violation, seed, events, seconds: endsAt / 1_000, violations, checked, ...ending }
}

/** Prints all events, and the changes to one instance on each member. */
export function trace(sim: ClusterSimulation, ip: string): void {
  const say = (what: string): void => {
    console.log(`${(sim.clock.now() / 1_000).toFixed(2).padStart(8)} ${what}`)
  }
  sim.onTrace = say
  sim.onStart.push((host, member) => {
    member.registry.onAnyCommit((done) => {
      for (const change of done) {
        if (!('reason' in change)) continue
        const key = change.kind === 'instance_put' ? change.after.key : change.key
        if (!key.startsWith(`${ip}#`)) continue
        const isUp = change.kind === 'instance_put' ? change.after.healthy : 'gone'
        const replica = member.cluster?.distro.records.find(change.ref, key)
        const { at, by, stage, holder, decisions } = replica ?? {}
        const weight = change.kind === 'instance_put' ? `, weight ${change.after.weight}` : ''
        const version = `${at} ${by} ${stage} owned by ${holder?.member}${weight}`
        const decided = decisions === undefined ? '' : ` ${JSON.stringify(decisions)}`
        const origin = change.origin ?? 'local'
        const age = change.ageMs === undefined ? '' : `, ${Math.round(change.ageMs)} ms old`
        say(`   ${host.name} ${change.reason} ${origin} up ${isUp}${age}: ${version}${decided}`)
      }
    })
  })
}

/**
 * `--seed 42` runs one seed, `--seeds 1-10000` searches for violations, and `--only kill,cut`
 * limits the faults.
 */
async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string' },
      seeds: { type: 'string' },
      only: { type: 'string' },
      trace: { type: 'string' },
    },
  })
  const [first = 1, last = first] = (values.seeds ?? values.seed ?? '1').split('-').map(Number)
  const wanted = values.only?.split(',')
  const only = FAULTS.filter((fault) => wanted?.includes(fault) ?? true)
  const checked = new Map<string, CheckCounts>()
  const kinds = new Map<string, number>()
  let broken = 0
  let seconds = 0
  const began = process.cpuUsage()
  for (let seed = first; seed <= last; seed++) {
    const outcome = await runSeed(seed, only, values.trace)
    seconds += outcome.seconds
    for (const [what, { all, real }] of outcome.checked) {
      const sum = checked.get(what) ?? { all: 0, real: 0 }
      checked.set(what, { all: sum.all + all, real: sum.real + real })
    }
    for (const kind of outcome.violations.keys()) kinds.set(kind, (kinds.get(kind) ?? 0) + 1)
    if (seed % PROGRESS_SEEDS === 0 && seed < last) console.error(`reached seed ${seed}`)
    if (outcome.violations.size === 0) continue
    broken++
    console.log(`seed ${seed}\n  ${[...outcome.violations.values()].join('\n  ')}`)
  }
  const { user, system } = process.cpuUsage(began)
  const hours = Math.round(seconds / 3_600)
  console.log(`${last - first + 1} seeds, ${hours} simulated hours, ${broken} failed`)
  console.log(`${Math.round((user + system) / 1_000_000)} s of CPU time`, kinds)
  for (const [what, { all, real }] of checked) {
    console.log(
      `${what}: ${all} checks, ${Math.round((100 * real) / all)} % not exempted by a fault`,
    )
  }
  return broken > 0 ? 1 : 0
}

if (import.meta.main) process.exitCode = await main(process.argv.slice(2))
