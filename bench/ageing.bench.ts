/**
 * Runs a year of clients and operators, and compares the sizes at its end with those at half time.
 * Usage: `bench/ageing.bench.ts [--members 3] [--clients 100000] [--rounds 26] [--dist DIR]`.
 * A round is two weeks. With fewer clients or rounds, bounded buffers still grow after half time.
 * Needs Linux and cc.
 */
import { cpSync, globSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { AgeingSite, DAY_MS } from '../test/ageing/ageing-site.ts'
import { eventually, makeDirectory, TestServer } from '../test/support/server.ts'
import { buildServer, readMemoryMib } from './built-server.ts'

const ROUND_MS = 14 * DAY_MS
/** Enough to fill the audit log before half time. */
const OPERATORS = 5
const STARTS = 3
const GROWTH_MAX = 0.1
const STEP_CPU_MAX_MS = 1_000
const MIB = 2 ** 20
/** On SIGUSR2, the server collects garbage and writes the size of its heap to a file. */
const PROBE = `
  import { writeFileSync } from 'node:fs'
  import { queryObjects } from 'node:v8'
  process.on('SIGUSR2', () => {
    queryObjects(class {})
    writeFileSync('heap', JSON.stringify(process.memoryUsage().heapUsed))
  })`

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '1' },
    clients: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '26' },
    dist: { type: 'string' },
  },
})

const ROUNDS = 2 * Math.ceil(Number(values.rounds) / 2)

using build = await buildServer(values.dist)
await using site = new AgeingSite()
const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(PROBE)}` }
await site.start(Number(values.members), { command: build.command, env })
const samples: Record<string, number>[] = []
for (let round = 1; round <= ROUNDS; round++) {
  await site.runRound(`round${round + 10}`, Math.ceil(Number(values.clients) / ROUNDS), OPERATORS)
  await site.jump(ROUND_MS)
  const sizes = { ...(await measureServer(site.serverAt(0))), ...(await measureEtcd()) }
  console.error(`round ${round}:`, ...Object.values(sizes).map((size) => size.toFixed(2)))
  if (round % (ROUNDS / 2) > 0) continue
  const starts: number[] = []
  for (let i = 0; i < STARTS; i++) starts.push(await measureStart())
  samples.push({ ...sizes, 'start, CPU ms': Math.min(...starts) })
}
const [half = {}, end = {}] = samples
for (const [name, value] of Object.entries(end)) {
  const growth = value / (half[name] ?? 0) - 1
  console.log(
    `${name}: ${half[name]?.toFixed(2)} -> ${value.toFixed(2)} (${(100 * growth).toFixed(1)}%)`,
  )
  if (!(growth <= GROWTH_MAX)) process.exitCode = 1
}
const cpuBeforeMs = readCpuMs(site.serverAt(0))
await site.jump(3_650 * DAY_MS)
const stepMs = readCpuMs(site.serverAt(0)) - cpuBeforeMs
console.log(`clock step of ten years, CPU ms: ${stepMs.toFixed(0)}`)
if (stepMs > STEP_CPU_MAX_MS) process.exitCode = 1

async function measureServer(server: TestServer): Promise<Record<string, number>> {
  const { folder, pid } = server
  server.signal('SIGUSR2')
  const heap = await eventually(() =>
    Number(JSON.parse(readFileSync(join(folder, 'heap'), 'utf8'))),
  )
  rmSync(join(folder, 'heap'))
  const files = globSync(join(folder, 'data/**'))
  return {
    'resident memory, MiB': readMemoryMib(pid, 'VmRSS'),
    'main heap, MiB': heap / MIB,
    'files, MiB': sizeOf(files) / MIB,
    'files without write-ahead logs, MiB':
      sizeOf(files.filter((path) => !path.endsWith('-wal'))) / MIB,
  }
}

/** Compacts first, as etcd would have done if its clock had moved too. */
async function measureEtcd(): Promise<Record<string, number>> {
  const url = site.cluster?.etcd.url
  if (url === undefined) return {}
  type Reply = { header: { revision: string }; count: string; dbSize: string }
  const call = async (path: string, body: object): Promise<Reply> => {
    const response = await fetch(`${url}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    })
    return (await response.json()) as Reply
  }
  const { header, count } = await call('kv/range', {
    key: 'AA==',
    range_end: 'AA==',
    count_only: true,
  })
  await call('kv/compaction', { revision: header.revision, physical: true })
  const { dbSize } = await call('maintenance/status', {})
  return { 'etcd keys': Number(count), 'etcd, MiB': Number(dbSize) / MIB }
}

/**
 * Returns the main thread's CPU time for a start. The measured server must keep its memory, so this
 * starts a copy of its data, or restarts another member.
 */
async function measureStart(): Promise<number> {
  const { cluster, options } = site
  const server = site.serverAt(2)
  if (cluster !== undefined) {
    await server.stop()
    const flags = [...cluster.flagsOf('c'), ...(options.flags ?? [])]
    site.servers[2] = await TestServer.start({ ...options, flags }, server.folder)
    const cpuMs = readCpuMs(site.serverAt(2))
    await site.jump(0)
    return cpuMs
  }
  const folder = makeDirectory()
  server.signal('SIGSTOP')
  cpSync(server.folder, folder, { recursive: true })
  server.signal('SIGCONT')
  await using copy = await TestServer.start(options, folder)
  return readCpuMs(copy)
}

function sizeOf(paths: readonly string[]): number {
  return paths.reduce(
    (sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0),
    0,
  )
}

function readCpuMs({ pid }: TestServer): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8')) / 1e6
}
