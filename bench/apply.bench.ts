import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

import { formatTable, round, type Row } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import { cpuSince, describeMachine, readCpu, root } from './process.ts'

// `node bench/apply.bench.ts [SERVICES...]`: time of `cairn apply` on a terminal, with one file and
// five instances per service, on an empty server and again without differences. Exits 1 if a target
// is missed. Needs `script` from util-linux for the terminal.
// `node bench/apply.bench.ts large`: server CPU time for one service of 1,000 and 10,000 instances.

const INSTANCES = 5
const [TARGET_SERVICES, TARGET_SECONDS] = [1_000, 10]
/** How much the time per service may grow from one size to the next. */
const GROWTH_MAX = 1.5

interface Cost {
  readonly seconds: number
  readonly clientCpu: number
  readonly serverCpu: number
}

function writeFiles(directory: string, count: number): void {
  for (let n = 0; n < count; n++) {
    const hosts = Array.from(
      { length: INSTANCES },
      (_, i) => `"127.${i + 1}.${n >> 8}.${n & 255}:1"`,
    )
    const check = 'check = { type = "http", path = "/healthz" }'
    const table = `[service.s${n}]\ninstances = [${hosts.join(', ')}]\n${check}\nttl = "5s"\n`
    writeFileSync(join(directory, `${n}.toml`), table)
  }
}

/** Runs the command under `script`. The shell's `times` prints the CPU time of its children. */
async function apply(directory: string, url: string, pid: number, summary: string): Promise<Cost> {
  const command = `./cairn apply '${directory}' --owner bench --prune --server ${url}; times`
  const [started, before] = [performance.now(), readCpu(pid)]
  const child = spawn('script', ['-qec', command, '/dev/null'], {
    cwd: root,
    env: { ...process.env, SHELL: '/bin/sh' },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')])
  const seconds = (performance.now() - started) / 1_000
  if (!output.includes(summary)) throw new Error(`expected "${summary}": ${output.slice(-500)}`)
  if (!output.includes('applying [')) throw new Error('there was no progress bar')
  const times = [...output.slice(-200).matchAll(/(\d+)m([\d.]+)s/g)].slice(-2)
  const clientCpu = times.reduce((sum, [, m, s]) => sum + Number(m) * 60 + Number(s), 0)
  return { seconds, clientCpu, serverCpu: cpuSince(pid, before).run / 1e9 }
}

async function measure(count: number): Promise<readonly [first: Cost, second: Cost]> {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-apply-'))
  try {
    writeFiles(directory, count)
    const cairn = await startCairn()
    await using server = cairn.subject
    const url = `http://127.0.0.1:${cairn.httpPort}`
    const first = await apply(directory, url, server.pid, `${count * (INSTANCES + 2)} changed`)
    return [first, await apply(directory, url, server.pid, 'no changes')]
  } finally {
    rmSync(directory, { recursive: true })
  }
}

function formatCost(services: number, run: string, cost: Cost): Row {
  return {
    services: String(services),
    instances: String(services * INSTANCES),
    run,
    seconds: round(cost.seconds, 2),
    'client CPU s': round(cost.clientCpu, 2),
    'server CPU s': round(cost.serverCpu, 2),
  }
}

async function measureLarge(): Promise<void> {
  const cairn = await startCairn()
  await using server = cairn.subject
  const cpuFor = async (name: string, length: number): Promise<number> => {
    const instances = Array.from({ length }, (_, n) => `127.9.${n >> 8}.${n & 255}:1`)
    const definition = JSON.stringify({ instances, check: { type: 'none' } })
    const url = `http://127.0.0.1:${cairn.httpPort}/cairn/v1/service/definition?serviceName=${name}`
    const before = readCpu(server.pid)
    const response = await fetch(url, { method: 'PUT', body: new URLSearchParams({ definition }) })
    const reply = await response.text()
    if (!response.ok) throw new Error(reply)
    return cpuSince(server.pid, before).run / 1e9
  }
  await cpuFor('warm-up', 1_000)
  const [small, large] = [await cpuFor('small', 1_000), await cpuFor('large', 10_000)]
  const seconds = { '1,000: CPU s': round(small, 2), '10,000: CPU s': round(large, 2) }
  console.log(formatTable([{ ...seconds, ratio: round(large / small, 1) }]))
  if (large / small > 10 * GROWTH_MAX) process.exitCode = 1
}

async function main(): Promise<void> {
  if (process.argv[2] === 'large') return measureLarge()
  const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100, 1_000, 10_000]
  console.error(describeMachine())
  const rows: Row[] = []
  let previous = Infinity
  for (const count of sizes) {
    const [first, second] = await measure(count)
    rows.push(formatCost(count, 'first', first), formatCost(count, 'second', second))
    const isSlow = count <= TARGET_SERVICES && first.seconds > TARGET_SECONDS
    if (isSlow || first.seconds / count > previous * GROWTH_MAX) process.exitCode = 1
    previous = first.seconds / count
  }
  console.log(formatTable(rows))
}

await main()
