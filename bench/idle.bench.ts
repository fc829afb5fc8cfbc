import { readdirSync, readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { TestServer } from '../test/support/server.ts'
import { buildServer, readMemoryMib } from './built-server.ts'
import { describeMachine, readCpu, sleep } from './process.ts'

/**
 * `src/launcher/node bench/idle.bench.ts [--runs 5] [--seconds 60] [--dist DIR]` measures the
 * memory, wake-ups and start time of an empty built server with one and with two DNS threads. The
 * servers start one after another and then idle at the same time. Prints medians and ranges.
 */
const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '60' },
    dist: { type: 'string' },
  },
})
/** Wake-ups and CPU time are counted over this period at the end. */
const WINDOW_SECONDS = 10
/** Restores the defaults that `TestServer` overrides. */
const DEFAULTS = ['--health.checks=true', '--dns.warm-up=15s']

type Figures = Readonly<Record<string, number>>

/** Returns how often the threads of a process have gone to sleep. */
function countWakeUps(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => {
    const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8')
    return sum + Number(/^voluntary_ctxt_switches:\s+(\d+)$/m.exec(status)?.[1])
  }, 0)
}

async function measure({ pid }: TestServer, startMs: number): Promise<Figures> {
  await sleep((Number(values.seconds) - WINDOW_SECONDS) * 1_000)
  const wakeUps = countWakeUps(pid)
  const cpu = readCpu(pid).run
  await sleep(WINDOW_SECONDS * 1_000)
  return {
    'RSS, MiB': readMemoryMib(pid, 'VmRSS'),
    'anonymous, MiB': readMemoryMib(pid, 'RssAnon'),
    'wake-ups per second': (countWakeUps(pid) - wakeUps) / WINDOW_SECONDS,
    'CPU, ms per second': (readCpu(pid).run - cpu) / 1e6 / WINDOW_SECONDS,
    'first start, ms': startMs,
  }
}

function report(runs: readonly Figures[]): void {
  for (const name of Object.keys(runs[0] ?? {})) {
    const sorted = runs.map((run) => run[name] ?? Number.NaN).toSorted((a, b) => a - b)
    const [median, min, max] = [sorted.length >> 1, 0, -1].map((i) => sorted.at(i)?.toFixed(1))
    console.log(`  ${name}: ${median} (${min} to ${max})`)
  }
}

using build = await buildServer(values.dist)
await using servers = new AsyncDisposableStack()
const results = new Map<number, Promise<Figures>[]>()
for (const workers of [1, 2]) {
  const runs: Promise<Figures>[] = []
  results.set(workers, runs)
  for (let i = 0; i < Number(values.runs); i++) {
    const flags = [...DEFAULTS, `--dns.workers=${workers}`]
    const startedAt = performance.now()
    const server = servers.use(await TestServer.start({ command: build.command, flags }))
    runs.push(measure(server, performance.now() - startedAt))
  }
}
console.log(`${describeMachine()}, ${values.runs} runs, ${values.seconds} s after the start`)
for (const [workers, runs] of results) {
  console.log(`DNS threads: ${workers}`)
  report(await Promise.all(runs))
}
