import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { describeMachine, root } from './process.ts'
import { Fleet } from './scale/fleet.ts'
import { ProbedServer, type ServerPlan } from './scale/server.ts'
import { QUIET_SECONDS, settle } from './settled-memory.ts'

const USAGE = `Memory and restart of the built server with many instances. Run \`npm run build\` first.

node bench/scale.bench.ts [options] [STEP...]

Steps, all by default:
  fill        Register the instances in an empty server: heap per instance, RSS, CPU time.
  restart     Start from the saved instances: time until ready, longest event-loop stall.
  reregister  After the restart, register every instance again: slowest response.

  --instances N   Number of instances, five per service (100000).
  --runs N        Number of runs. The median of each figure is printed (1).
  --data DIR      Keep the filled data directory in DIR. Without the step \`fill\`, reuse it.
  --program PATH  The command of another build (dist/cairn).
  --settle N      RSS has settled when it has not fallen for N seconds (${QUIET_SECONDS}).`

const STEPS: readonly string[] = ['fill', 'restart', 'reregister']

type Figures = Record<string, number>

/** Registers every instance and checks that the server accepted each registration. */
async function registerAll(server: ProbedServer, fleet: Fleet, count: number): Promise<Figures> {
  const changesBefore = await server.metric('cairn_registry_changes_total')
  await server.stalls()
  const started = performance.now()
  const cpuBefore = server.cpuSeconds
  const slowestMs = await fleet.register(count)
  const seconds = (performance.now() - started) / 1_000
  const cpu = server.cpuSeconds - cpuBefore
  const { stallMs, stallCpuMs, collectionMs } = await server.stalls()
  const changes = (await server.metric('cairn_registry_changes_total')) - changesBefore
  return {
    seconds,
    'CPU per registration, µs': (cpu * 1e6) / count,
    'slowest response, ms': slowestMs,
    'longest stall, ms': stallMs,
    'longest stall in CPU time, ms': stallCpuMs,
    'longest garbage collection, ms': collectionMs,
    'rejected registrations': Math.max(0, count - changes),
  }
}

async function fill(plan: ServerPlan, quietSeconds: number): Promise<Figures> {
  const server = await ProbedServer.start(plan)
  // The server stops first, so that it saves the instances as healthy.
  await using cleanup = new AsyncDisposableStack()
  await using _ = server
  await server.ready()
  const fleet = cleanup.use(await Fleet.connect(server.grpcPort))
  const emptyBytes = await server.liveHeapBytes()
  const figures = await registerAll(server, fleet, plan.instances)
  figures['RSS at the end, MiB'] = server.rssMib
  figures['RSS after settling, MiB'] = await settle(() => server.rssMib, quietSeconds)
  figures['longest stall while settling, ms'] = (await server.stalls()).stallMs
  figures['live heap per instance, B'] =
    ((await server.liveHeapBytes()) - emptyBytes) / plan.instances
  return named('fill', figures)
}

async function restart(plan: ServerPlan, reregisters: boolean): Promise<Figures> {
  const server = await ProbedServer.start(plan)
  await using cleanup = new AsyncDisposableStack()
  await using _ = server
  const readySeconds = await server.ready()
  const { cpuSeconds, rssMib } = server
  const { stallMs, stallCpuMs, collectionMs } = await server.stalls()
  const loaded = await server.metric('cairn_instances')
  if (loaded !== plan.instances) throw new Error(`${loaded} of ${plan.instances} were restored`)
  const figures = named('restart', {
    'seconds until the first response': server.liveSeconds,
    'seconds until ready': readySeconds,
    'CPU seconds': cpuSeconds,
    'longest stall, ms': stallMs,
    'longest stall in CPU time, ms': stallCpuMs,
    'longest garbage collection, ms': collectionMs,
    'RSS, MiB': rssMib,
  })
  if (!reregisters) return figures
  const fleet = cleanup.use(await Fleet.connect(server.grpcPort))
  const again = await registerAll(server, fleet, plan.instances)
  return { ...figures, ...named('reregister', { ...again, 'RSS at the end, MiB': server.rssMib }) }
}

function named(step: string, figures: Figures): Figures {
  return Object.fromEntries(Object.entries(figures).map(([name, n]) => [`${step}: ${name}`, n]))
}

function format(value: number): string {
  return value.toFixed(value < 100 && !Number.isInteger(value) ? 1 : 0)
}

function print(runs: readonly Figures[]): void {
  for (const name of Object.keys(runs[0] ?? {})) {
    const values = runs.map((figures) => figures[name] ?? 0).toSorted((a, b) => a - b)
    const middle = (values.length - 1) / 2
    const median = ((values[Math.floor(middle)] ?? 0) + (values[Math.ceil(middle)] ?? 0)) / 2
    const all = runs.length > 1 ? `  (${values.map(format).join(', ')})` : ''
    console.log(`${name.padEnd(48)}${format(median).padStart(8)}${all}`)
  }
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      instances: { type: 'string', default: '100000' },
      runs: { type: 'string', default: '1' },
      data: { type: 'string' },
      program: { type: 'string', default: join(root, 'dist/cairn') },
      settle: { type: 'string', default: String(QUIET_SECONDS) },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help || positionals.some((step) => !STEPS.includes(step))) return console.log(USAGE)
  const steps = new Set(positionals.length === 0 ? STEPS : positionals)
  const directory = mkdtempSync(join(tmpdir(), 'cairn-scale-'))
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
  const plan = { program: resolve(values.program), directory, instances: Number(values.instances) }
  const data = join(directory, 'data')
  const saved = join(values.data ?? directory, `filled-${plan.instances}`)
  if (!steps.has('fill') && !existsSync(saved)) throw new Error(`${saved} is missing: run \`fill\``)
  console.error(`${describeMachine()}, ${plan.instances} instances`)
  const runs: Figures[] = []
  for (let run = 0; run < Number(values.runs); run++) {
    const figures: Figures = {}
    if (steps.has('fill')) {
      rmSync(data, { recursive: true, force: true })
      Object.assign(figures, await fill(plan, Number(values.settle)))
      replaceDirectory(saved, data)
    }
    if (steps.has('restart') || steps.has('reregister')) {
      replaceDirectory(data, saved)
      Object.assign(figures, await restart(plan, steps.has('reregister')))
    }
    runs.push(figures)
  }
  print(runs)
}

function replaceDirectory(target: string, source: string): void {
  rmSync(target, { recursive: true, force: true })
  mkdirSync(target, { recursive: true, mode: 0o700 })
  cpSync(source, target, { recursive: true })
}

await main()
