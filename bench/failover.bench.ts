// Fails over PostgreSQL, MariaDB and Redis with Sentinel while a client resolves the primary's name
// through glibc and writes every 100 ms. Counts the writes that reach a replica and the answers
// with two addresses, and measures the time from the promotion to DNS. Requires root.

import { loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import {
  canRunLab,
  DATABASES,
  runLab,
  type LabPlan,
  type StepName,
  type StepResult,
} from '../test/support/failover/lab.ts'
import { formatTable, median, round, type Row } from './dns/report.ts'
import { describeMachine } from './process.ts'

const USAGE = `Usage: node bench/failover.bench.ts [OPTIONS] [${DATABASES.join('|')} ...]

  --rounds N           crashes of the primary per database (default: 20)
  --other-rounds N     host losses and switchovers of each kind (default: 5)
  --cluster-rounds N   crashes that also kill the owning member of three (default: 3)

Exits with 1 if a result misses its target.`

interface Scenario {
  readonly label: string
  /** Whether writes must reach a replica, or must not. Undefined if either may happen. */
  readonly reachesReplica?: boolean
  readonly delayMaxMs?: number
}

const SCENARIOS: ReadonlyMap<StepName, Scenario> = new Map([
  ['control', { label: 'control: no role route', reachesReplica: true }],
  ['crash', { label: 'crash', reachesReplica: false, delayMaxMs: 3_000 }],
  ['hostLoss', { label: 'host loss', reachesReplica: false, delayMaxMs: 3_000 }],
  ['switchover', { label: 'switchover', reachesReplica: false, delayMaxMs: 3_000 }],
  ['switchoverWithoutDrain', { label: 'switchover, no drain', delayMaxMs: 3_000 }],
  ['crashWithOwner', { label: 'cluster: crash', reachesReplica: false, delayMaxMs: 3_000 }],
])

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: 'string', default: '20' },
      'other-rounds': { type: 'string', default: '5' },
      'cluster-rounds': { type: 'string', default: '3' },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) return console.log(USAGE)
  const databases = DATABASES.filter(
    (name) => positionals.length === 0 || positionals.includes(name),
  )
  if (databases.length < positionals.length) throw new Error(USAGE)
  const missing = databases.filter((name) => !canRunLab(name))
  if (missing.length > 0) throw new Error(`no root or not installed: ${missing.join(', ')}`)

  const steps: readonly StepName[] = [
    'control',
    ...repeat(values.rounds, 'crash', 'rejoin'),
    ...repeat(values['other-rounds'], 'hostLoss', 'rejoin'),
    ...repeat(values['other-rounds'], 'switchover', 'switchoverWithoutDrain'),
  ]
  const clusterSteps = repeat(values['cluster-rounds'], 'crashWithOwner', 'rejoin')
  console.log(`${describeMachine()}, load average ${round(loadavg()[0] ?? 0, 1)}`)
  const standalone = databases.map((database) => measure({ database, isCluster: false, steps }))
  report((await Promise.all(standalone)).flat())
  if (clusterSteps.length === 0) return
  const rows: Row[] = []
  // Clusters run one at a time, because each has six server processes.
  for (const database of databases) {
    rows.push(...(await measure({ database, isCluster: true, steps: clusterSteps })))
  }
  report(rows)
}

function report(rows: readonly Row[]): void {
  console.log(formatTable(rows))
  if (rows.some(({ target }) => target !== 'met')) process.exitCode = 1
}

function repeat(count: string, ...steps: readonly StepName[]): readonly StepName[] {
  if (!/^\d+$/.test(count)) throw new Error(USAGE)
  return Array.from({ length: Number(count) }, () => steps).flat()
}

async function measure(plan: LabPlan): Promise<readonly Row[]> {
  const startedAt = performance.now()
  const results = await runLab(plan)
  const lab = `${plan.database}${plan.isCluster ? ' with a cluster' : ''}`
  const seconds = round((performance.now() - startedAt) / 1_000, 0)
  console.log(`${lab}: ${seconds} s, load average ${round(loadavg()[0] ?? 0, 1)}`)
  return [...SCENARIOS].flatMap(([name, scenario]) => {
    // A round includes the return of the old primary as a replica.
    const own = results.filter(
      ({ step }, index) => (step === 'rejoin' ? results[index - 1]?.step : step) === name,
    )
    return own.length === 0 ? [] : [{ database: plan.database, ...summarize(scenario, own) }]
  })
}

function summarize(scenario: Scenario, results: readonly StepResult[]): Row {
  const total = (key: 'attempts' | 'written' | 'reachedReplica' | 'ambiguousAnswers'): number =>
    results.reduce((sum, result) => sum + result[key], 0)
  const delays = results.flatMap(({ delayMs }) => delayMs ?? [])
  const hasReachedReplica = total('reachedReplica') > 0
  const { reachesReplica = hasReachedReplica, delayMaxMs = 0 } = scenario
  const isMet =
    hasReachedReplica === reachesReplica &&
    total('ambiguousAnswers') > 0 === (scenario.reachesReplica === true) &&
    delays.every((delay) => delay <= delayMaxMs)
  return {
    scenario: scenario.label,
    rounds: `${Math.max(delays.length, 1)}`,
    attempts: `${total('attempts')}`,
    written: `${total('written')}`,
    'to a replica': `${total('reachedReplica')}`,
    'two addresses': `${total('ambiguousAnswers')}`,
    'min s': round(Math.min(...delays) / 1_000, 2),
    'median s': round(median(delays) / 1_000, 2),
    'max s': round(Math.max(...delays) / 1_000, 2),
    target: isMet ? 'met' : 'MISSED',
  }
}

await main()
