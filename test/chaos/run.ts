import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs, promisify } from 'node:util'
import { SimRandom } from '../sim/random.ts'
import { hasProgram } from '../support/databases/process.ts'
import { formCluster } from '../support/members.ts'
import { enterNamespaces, Network } from '../support/network.ts'
import { MAIN } from '../support/server.ts'
import { runApplications } from './applications.ts'
import { CheckedHosts } from './checked-hosts.ts'
import { FaultInjector, Host, LIBFAKETIME } from './faults.ts'
import { emptyHistory, type History, type Run } from './history.ts'
import { judge } from './judges.ts'
import { observe } from './observers.ts'
import { formatReport } from './report.ts'
import { drawSchedule, faultKinds, type FaultKind, type Schedule } from './schedule.ts'
import { memberNames } from './site.ts'
import { Writers } from './writers.ts'

const USAGE = `Usage: npm run chaos -- [OPTIONS]     (as root; see test/chaos/README.md)

  --seed N        default: random
  --minutes N     default 10
  --standalone    one server instead of three members
  --faults LIST   none, or some of ${faultKinds(false).join()}
  --starved       keep all members short of CPU time during the whole run
  --clients N     the number of addresses that clients register; default 40
  --replay FILE   run the schedule.json of an earlier run
  --judge FILE    only judge the history.json of an earlier run
  --out DIR       a new directory for the logs, which is kept also without a finding

Exits with 1 after a finding, and with 2 if it could not run.`
const BUILD = fileURLToPath(new URL('../../src/packaging/build.ts', import.meta.url))
/** The time without faults at the end, in which late writes arrive and the members recover. */
const FINAL_CALM_MS = 45_000

function readOptions() {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const texts = { seed: text, minutes: text, faults: text, clients: text }
  const paths = { replay: text, judge: text, out: text }
  const options = { ...texts, ...paths, standalone: flag, starved: flag, help: flag }
  return parseArgs({ options }).values
}

function readSchedule(options: ReturnType<typeof readOptions>): Schedule {
  if (options.replay !== undefined) return readRecord(options.replay, 'schedule') as Schedule
  const seed = Number(options.seed ?? Math.floor(Math.random() * 1e9))
  const [minutes, clients] = [Number(options.minutes ?? 10), Number(options.clients ?? 40)]
  if (!Number.isInteger(seed)) throw new Error('--seed needs an integer')
  if (!(minutes > 0 && clients > 0)) throw new Error('--minutes and --clients must be positive')
  const all = faultKinds(options.standalone)
  const kinds =
    options.faults === 'none' ? [] : ((options.faults?.split(',') ?? all) as FaultKind[])
  const unknown = kinds.find((kind) => !all.includes(kind))
  if (unknown !== undefined) throw new Error(`no fault "${unknown}"; choose from ${all.join()}`)
  const layout = { isStandalone: options.standalone, isStarved: options.starved }
  return drawSchedule({ seed, minutes, clients, ...layout }, [...new Set(kinds)])
}

function checkRequirements(schedule: Schedule): void {
  if (process.getuid?.() !== 0) throw new Error('network namespaces need root')
  const isMissing = {
    iproute2: !hasProgram('ip'),
    nftables: !hasProgram('nft'),
    'redis-server': !hasProgram('redis-server'),
    'etcd-server': !schedule.isStandalone && !hasProgram('etcd'),
    strace: has(schedule, 'slow-disk') && !hasProgram('strace'),
    libfaketime: has(schedule, 'clock') && LIBFAKETIME === undefined,
  }
  const missing = Object.entries(isMissing).flatMap(([name, is]) => (is ? [name] : []))
  if (missing.length > 0) throw new Error(`first run: apt-get install ${missing.join(' ')}`)
}

/** Creates the run's directory, and returns the environment that refers to it. */
function prepare(out: string | undefined): NodeJS.ProcessEnv {
  const directory = out === undefined ? mkdtempSync(join(tmpdir(), 'cairn-chaos-')) : pathOf(out)
  if (out !== undefined) mkdirSync(directory)
  const temporary = join(directory, 'tmp')
  mkdirSync(temporary)
  const main = process.env['CAIRN_MAIN']
  const program = main === undefined ? join(temporary, 'program/main.js') : pathOf(main)
  return { TMPDIR: temporary, CAIRN_MAIN: program }
}

/** Builds Cairn, unless CAIRN_MAIN names a program. Later edits then do not affect the run. */
async function build(): Promise<void> {
  const program = join(tmpdir(), 'program')
  if (dirname(MAIN) === program) await promisify(execFile)(process.execPath, [BUILD, program])
}

/** Deletes the temporary files. The logs stay after a finding or an error, and with `--out`. */
function cleanUp(directory: string, code: number, isKept: boolean): void {
  const hasLogsToKeep = isKept || code === 1 || code === 2
  rmSync(hasLogsToKeep ? tmpdir() : directory, { recursive: true, force: true, maxRetries: 5 })
}

async function play(schedule: Schedule, directory: string): Promise<History> {
  let origin = performance.now()
  const run: Run = {
    history: emptyHistory(schedule),
    members: memberNames(schedule.isStandalone),
    now: () => Math.round(performance.now() - origin),
    isOver: false,
  }
  const network = new Network()
  const hosts = run.members.map(
    (name) => new Host(name, network, join(directory, name), has(schedule, 'clock')),
  )
  // A directory cannot be deleted while a disk is mounted in it.
  for (const host of hosts) process.prependOnceListener('exit', () => host.destroy())
  await formCluster(hosts.map(({ member }) => member))
  const checked = await CheckedHosts.start(run, network)
  origin = performance.now()
  console.log(`Time 0 is ${new Date().toISOString()} in the members' logs.`)
  const random = new SimRandom(schedule.seed)
  const injector = new FaultInjector(run, hosts, checked)
  const injectFaults = async (): Promise<void> => {
    await Promise.all([injector.injectAll(), sleep(schedule.minutes * 60_000)])
    if (schedule.faults.length > 0) await sleep(FINAL_CALM_MS)
    run.isOver = true
  }
  await Promise.all([
    injectFaults(),
    new Writers(run, random.fork('writers')).work(),
    runApplications(run, random.fork('applications')),
    observe(run),
  ])
  for (const host of hosts) host.destroy()
  return run.history
}

/** Prints the findings, and returns the exit code. */
function report(history: History, directory?: string): number {
  const findings = judge(history)
  const text = formatReport(history, findings)
  console.log(text)
  if (directory !== undefined) writeFileSync(join(directory, 'report.txt'), `${text}\n`)
  return findings.length > 0 ? 1 : 0
}

async function main(): Promise<number> {
  const options = readOptions()
  if (options.help) {
    console.log(USAGE)
    return 0
  }
  if (options.judge !== undefined) return report(readRecord(options.judge, 'history') as History)
  const schedule = readSchedule(options)
  checkRequirements(schedule)
  enterNamespaces(() => prepare(options.out))
  const directory = resolve(tmpdir(), '..')
  process.once('exit', (code) => cleanUp(directory, code, options.out !== undefined))
  const scheduleFile = join(directory, 'schedule.json')
  writeFileSync(scheduleFile, JSON.stringify(schedule, undefined, 2))
  console.log(`Seed ${schedule.seed}, ${schedule.faults.length} faults, logs in ${directory}`)
  await build()
  const history = await play(schedule, directory)
  writeFileSync(join(directory, 'history.json'), JSON.stringify(history))
  const code = report(history, directory)
  if (code !== 0) console.log(`Replay: npm run chaos -- --replay ${scheduleFile}`)
  return code
}

function has({ faults }: Schedule, kind: FaultKind): boolean {
  return faults.some((fault) => fault.kind === kind)
}

/** npm runs scripts in the project's root, so paths are resolved from the caller's directory. */
function pathOf(path: string): string {
  return resolve(process.env['INIT_CWD'] ?? '.', path)
}

/** Reads one of the two files that a run records. */
function readRecord(path: string, name: 'schedule' | 'history'): unknown {
  const text = statSync(pathOf(path)).isFile() ? readFileSync(pathOf(path), 'utf8') : '{}'
  const record = JSON.parse(text) as Partial<Schedule & History>
  if ((name === 'schedule' ? record.seed : record.schedule) !== undefined) return record
  throw new Error(`${path} is not the ${name}.json of a run`)
}

process.on('uncaughtException', (error) => {
  // Ctrl-C also ends the command that the run is waiting for.
  if ('signal' in error && error.signal === 'SIGINT') process.exit(130)
  console.error(process.pid === 1 ? error : `chaos: ${error.message}`)
  process.exit(2)
})
process.exit(await main())
