/**
 * Judges health checks by the requests that callers lose. Each seed draws a service and its
 * callers, gives the service a peak of load, and then lets instances hang.
 */
import { parseArgs } from 'node:util'
import { BUSY_MS } from '../../../src/core/health/overload.ts'
import { SimRandom } from '../random.ts'
import { CALLER_KINDS } from './callers.ts'
import { Site, type Requests, type SiteOptions } from './site.ts'

const WARM_UP_MS = 20_000
const PEAK = { load: 1.3, ms: 30_000 } as const
/** The time after the peak in which requests may still fail. */
const RECOVERY_MS = 60_000
const JUDGED_MS = 30_000
/** The share of the requests that may fail after the recovery. */
const FAILED_MAX = 0.01
/** The longest interval and three timeouts, with time for the callers to get the new list. */
const DETECTION_MS = 13_000
/** A load that a third of the instances can carry. */
const LOW_LOAD = 0.2

interface Scenario extends SiteOptions {
  /** The usual load, as a share of the capacity. */
  readonly load: number
}

function drawScenario(seed: number): Scenario {
  const random = new SimRandom(seed).fork('scenario')
  return {
    seed,
    // Every 38 seeds cover each size with each kind of caller.
    instances: 2 + (seed % 19),
    callers: CALLER_KINDS[seed % CALLER_KINDS.length] ?? 'dns',
    load: random.pick([0.7, 0.8, 0.85, 0.85]),
    // With slower requests, chance alone would sometimes build a queue of 3 s at an instance.
    requestMs: 50,
    queueMaxMs: random.pick([2_000, 5_000, 5_000]),
    idleInstances: random.pick([0, 0, 30]),
  }
}

function findLoss(when: string, { sent, failed }: Requests, shareMax: number): string | undefined {
  return failed <= sent * shareMax ? undefined : `${when}, ${failed} of ${sent} requests failed`
}

function playPeak(site: Site, { load }: Scenario): string | undefined {
  site.run(WARM_UP_MS, load)
  site.run(PEAK.ms, PEAK.load)
  site.run(RECOVERY_MS, load)
  return findLoss('a minute after the peak', site.run(JUDGED_MS, load), FAILED_MAX)
}

/** Lets two thirds of the instances hang for good. No caller may use them after `allowedMs`. */
function playHang(site: Site, allowedMs: number): string | undefined {
  const servers = [...site.servers.values()]
  for (const server of servers.slice(Math.ceil(servers.length / 3))) server.isHanging = true
  site.run(allowedMs, LOW_LOAD)
  return findLoss(`${allowedMs} ms after instances hung`, site.run(JUDGED_MS, LOW_LOAD), 0)
}

const PLAYS: readonly ((site: Site, scenario: Scenario) => string | undefined)[] = [
  playPeak,
  (site) => {
    site.run(WARM_UP_MS, LOW_LOAD)
    return playHang(site, DETECTION_MS)
  },
  (site) => {
    site.run(PEAK.ms, PEAK.load)
    site.run(10_000, LOW_LOAD)
    return playHang(site, BUSY_MS + DETECTION_MS)
  },
]

export async function runSeed(seed: number): Promise<{ readonly violation: string | undefined }> {
  const scenario = drawScenario(seed)
  for (const play of PLAYS) {
    using site = new Site(scenario)
    await site.start()
    const loss = play(site, scenario)
    if (loss !== undefined) return { violation: `${JSON.stringify(scenario)}\n${loss}` }
  }
  return { violation: undefined }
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
