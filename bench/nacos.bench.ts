import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildServer } from './built-server.ts'
import { startMembers } from './cluster/members.ts'
import { formatTable, median, round } from './dns/report.ts'
import { LOADS, PacedClients, type Load } from './nacos/loads.ts'
import {
  BenchProcess,
  describeMachine,
  pinSelf,
  processTree,
  readCpu,
  readRss,
  SERVER_CORE,
  sleep,
} from './process.ts'

const USAGE = `CPU time and memory of the built server under 1,000 gRPC clients at a fixed rate, beside any
Nacos-compatible server. Each measurement starts a new server. Ports 8848 and 9848 must be free.

src/launcher/node bench/nacos.bench.ts [options]

  --peer COMMAND  A shell command that runs a server on 127.0.0.1 with both ports and without
                  authentication, in the foreground. It starts in an empty directory, so use
                  absolute paths. May be repeated; the table numbers the peers in this order.
  --cluster       Also measure three members of Cairn, without pinning (needs etcd).
  --dist DIR      Use this build instead of building the checkout.
  --only REGEXP   Run only the matching loads: ${Object.keys(LOADS).join(', ')}.
  --runs N        Number of runs. Medians are printed (3).
  --warm-up S     Seconds of load before the measurement (100). On one core, Nacos needs about
                  90 s to compile its code, and a shorter warm-up favours Cairn.
  --seconds S     Seconds of measurement (15).

A row's ratio is the CPU time of Cairn divided by that of the row's server.`

const READY_URL = 'http://127.0.0.1:8848/nacos/v1/ns/instance/list?serviceName=x'
/** r-nacos responds before it has elected itself leader. */
const SETTLE_MS = 3_000

interface Server {
  readonly host: string
  readonly cpuSeconds: number
  readonly rssMib: number
}

type Start = (directory: string, stack: AsyncDisposableStack) => Promise<readonly Server[]>

/** Means over the servers of a cluster. */
interface Measurement {
  readonly cpuPercent: number
  readonly rssMib: number
  readonly rate: number
  readonly failed: number
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

function standalone(name: string, command: readonly string[]): Start {
  return async (directory, stack) => {
    const { pid } = stack.use(
      await BenchProcess.start({
        name,
        cores: [SERVER_CORE],
        command: ['env', '-C', directory, ...command],
        isReady: async () => (await fetch(READY_URL)).ok,
        readyWithinMs: 180_000,
      }),
    )
    const server = {
      host: '127.0.0.1',
      get cpuSeconds() {
        return sum(processTree(pid).map((each) => readCpu(each).run)) / 1e9
      },
      get rssMib() {
        return (sum(processTree(pid).map(readRss)) * 1e6) / 2 ** 20
      },
    }
    return [server]
  }
}

async function measure(
  start: Start,
  load: Load,
  warmUpMs: number,
  measureMs: number,
): Promise<Measurement> {
  await using stack = new AsyncDisposableStack()
  const directory = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
  stack.defer(() => rmSync(directory, { recursive: true, force: true }))
  const servers = await start(directory, stack)
  await sleep(SETTLE_MS)
  const clients = stack.use(new PacedClients())
  await clients.start(
    servers.map(({ host }) => host),
    load,
  )
  await sleep(warmUpMs)
  const mean = (field: 'cpuSeconds' | 'rssMib'): number =>
    sum(servers.map((server) => server[field])) / servers.length
  const [cpuSeconds, began] = [mean('cpuSeconds'), performance.now()]
  clients.succeeded = clients.failed = 0
  await sleep(measureMs)
  const seconds = (performance.now() - began) / 1_000
  return {
    cpuPercent: (100 * (mean('cpuSeconds') - cpuSeconds)) / seconds,
    rssMib: mean('rssMib'),
    rate: clients.succeeded / seconds,
    failed: clients.failed,
  }
}

/** Returns one row for each server, with the ratio of the first server's CPU time to its own. */
function toRows(load: string, results: ReadonlyMap<string, readonly Measurement[]>) {
  const [own = []] = results.values()
  return [...results].map(([server, runs]) => {
    const ratios = runs.map(({ cpuPercent }, run) => (own[run]?.cpuPercent ?? NaN) / cpuPercent)
    return {
      load,
      server,
      'requests/s': round(median(runs.map(({ rate }) => rate)), 0),
      failed: String(sum(runs.map(({ failed }) => failed))),
      '% of a core': round(median(runs.map(({ cpuPercent }) => cpuPercent)), 1),
      "Cairn's ratio": round(median(ratios), 2),
      MiB: round(median(runs.map(({ rssMib }) => rssMib)), 0),
    }
  })
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      help: { type: 'boolean', default: false },
      peer: { type: 'string', multiple: true, default: [] },
      cluster: { type: 'boolean', default: false },
      dist: { type: 'string' },
      only: { type: 'string', default: '' },
      runs: { type: 'string', default: '3' },
      'warm-up': { type: 'string', default: '100' },
      seconds: { type: 'string', default: '15' },
    },
  })
  if (values.help) return console.log(USAGE)
  const loads = Object.entries(LOADS).filter(([name]) => new RegExp(values.only).test(name))
  if (loads.length === 0) throw new Error(`--only matches none of ${Object.keys(LOADS).join(', ')}`)
  for (const name of ['runs', 'warm-up', 'seconds'] as const) {
    if (!/^[1-9]\d*$/.test(values[name])) throw new Error(`--${name} must be a positive integer`)
  }
  using build = await buildServer(values.dist && resolve(values.dist))
  const starts = new Map([
    ['Cairn', standalone('Cairn', [build.command, '--server.data-dir=data'])],
  ])
  for (const [index, command] of values.peer.entries()) {
    starts.set(`peer ${index + 1}`, standalone(command, ['sh', '-c', `exec env ${command}`]))
  }
  if (values.cluster) {
    starts.set('each member', (directory, stack) => startMembers(build.command, directory, stack))
  }
  // The members would inherit this process's core.
  else await pinSelf()
  console.error(describeMachine())
  const [warmUpMs, measureMs] = [Number(values['warm-up']) * 1_000, Number(values.seconds) * 1_000]
  const rows = []
  for (const [name, load] of loads) {
    const results = new Map<string, Measurement[]>()
    for (let run = 0; run < Number(values.runs); run++) {
      for (const [server, start] of starts) {
        const measurement = await measure(start, load, warmUpMs, measureMs)
        results.getOrInsert(server, []).push(measurement)
        console.error(`${name}, ${server}: ${round(measurement.cpuPercent, 1)}%`)
      }
    }
    rows.push(...toRows(name, results))
  }
  console.log(formatTable(rows))
}

await main()
