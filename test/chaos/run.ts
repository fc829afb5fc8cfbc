import { spawnSync } from 'node:child_process'
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { SimRandom } from '../sim/random.ts'
import { hasProgram } from '../support/databases/process.ts'
import { formCluster } from '../support/members.ts'
import { enterNamespaces, Network } from '../support/network.ts'
import { runApplications } from './applications.ts'
import { CheckedHosts, runDrains } from './checked-hosts.ts'
import { enableAuthentication } from './clients.ts'
import { unsettledPeriods } from './disturbances.ts'
import { FaultInjector } from './faults.ts'
import { emptyHistory, type History, type Run } from './history.ts'
import { Host, LIBFAKETIME, recordOverloads } from './host.ts'
import { judge } from './judges.ts'
import { startNameServers } from './name-servers.ts'
import { observe } from './observers.ts'
import { buildCheckout, buildPreviousRelease } from './programs.ts'
import { coverageOf, describeRun, formatCoverage, formatReport } from './report.ts'
import { startSecondary } from './rescue.ts'
import { drawKinds, drawSchedule, FAULT_KINDS, faultKinds, scheduleCalls } from './schedule.ts'
import type { FaultKind, Schedule } from './schedule.ts'
import {
  addressOf,
  CLIENT_ADDRESS,
  drawSite,
  membersOf,
  OLD_MEMBER,
  serversOf,
  uses,
} from './site.ts'
import { CALL_FAILURES, formatCall } from './system-calls.ts'
import { Writers } from './writers.ts'

const USAGE = `Usage: npm run chaos -- [OPTIONS]     (as root; see test/chaos/README.md)

  --seed N        default: random
  --minutes N     the time in which faults occur, without the recovery; default 10
  --runs N        run N seeds in turn, from --seed on, and summarize them
  --site LIST     what the site must have, such as three,long,names,no-auth; the rest is drawn
  --faults LIST   none, all, or some kinds; default: drawn
  --calls LIST    only fail system calls, in turn: all, or pairs such as socket:EMFILE
  --starved       keep all members short of CPU time during the whole run
  --clients N     the number of addresses that clients register; default 40
  --replay FILE   run the schedule.json of an earlier run
  --judge FILE    only judge the history.json of an earlier run
  --summary DIR   only judge the runs below DIR, and show what they have covered
  --out DIR       a new directory for the logs, which is kept also without a finding

Exits with 1 after a finding, and with 2 if it could not run.`
/** How long a run continues once its members must have recovered from the last fault. */
const SETTLED_MS = 12_000
const EXTENSIONS_MAX = 3

function readOptions() {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const texts = {
    seed: text,
    minutes: text,
    runs: text,
    site: text,
    faults: text,
    calls: text,
    clients: text,
  }
  const paths = { replay: text, judge: text, summary: text, out: text }
  const options = { ...texts, ...paths, starved: flag, help: flag }
  return parseArgs({ options }).values
}

function readSchedule(options: ReturnType<typeof readOptions>): Schedule {
  if (options.replay !== undefined) return readReplay(options.replay)
  const seed = Number(options.seed ?? Math.floor(Math.random() * 1e9))
  const minutes = Number(options.minutes ?? 10)
  const clients = Number(options.clients ?? 40)
  if (!Number.isInteger(seed)) throw new Error('--seed needs an integer')
  if (!(minutes > 0 && clients > 0)) throw new Error('--minutes and --clients must be positive')
  const site = drawSite(seed, options.site?.split(','))
  const common = { seed, minutes, clients, site, isStarved: options.starved }
  const { calls, faults } = options
  if (calls !== undefined) return scheduleCalls(common, select(calls, CALL_FAILURES, formatCall))
  const kinds =
    faults === undefined ? drawKinds(seed, site) : select(faults, faultKinds(site), String)
  return drawSchedule(common, kinds)
}

/** Reads a schedule. A misspelled fault would do nothing, and the run would pass. */
function readReplay(path: string): Schedule {
  const schedule = readRecord(path, 'schedule') as Schedule
  for (const { kind } of schedule.faults) select(kind, FAULT_KINDS, String)
  return schedule
}

/** Returns the items that a comma-separated list names. The list may also be `all` or `none`. */
function select<T>(list: string, items: readonly T[], nameOf: (item: T) => string): readonly T[] {
  if (list === 'all') return items
  const wanted = list === 'none' ? [] : list.split(',')
  const known = items.map(nameOf)
  const unknown = wanted.find((name) => !known.includes(name))
  if (unknown === undefined) return items.filter((item) => wanted.includes(nameOf(item)))
  const isOfOtherSite = FAULT_KINDS.some((kind) => kind === unknown)
  const problem = isOfOtherSite ? 'needs another --site' : 'is unknown'
  throw new Error(`"${unknown}" ${problem}; choose from ${known.join()}`)
}

function checkRequirements(schedule: Schedule): void {
  if (process.getuid?.() !== 0) throw new Error('network namespaces need root')
  const isMissing = {
    iproute2: !hasProgram('ip'),
    nftables: !hasProgram('nft'),
    'redis-server': !hasProgram('redis-server'),
    'etcd-server': schedule.site.layout !== 'one' && !hasProgram('etcd'),
    keepalived: uses(schedule.site, 'floating') && !hasProgram('keepalived'),
    strace: (has(schedule, 'slow-disk') || has(schedule, 'call')) && !hasProgram('strace'),
    knot: has(schedule, 'rescue') && !hasProgram('knotd'),
    'etcd-client': has(schedule, 'rescue') && !hasProgram('etcdctl'),
    libfaketime: has(schedule, 'clock') && LIBFAKETIME === undefined,
  }
  const missing = Object.entries(isMissing).flatMap(([name, is]) => (is ? [name] : []))
  if (missing.length > 0) throw new Error(`first run: apt-get install ${missing.join(' ')}`)
}

/** Creates the run's directory, and returns the environment that refers to it. */
function prepare(out: string | undefined): NodeJS.ProcessEnv {
  const temporary = join(createDirectory(out), 'tmp')
  mkdirSync(temporary)
  const main = process.env['CAIRN_MAIN']
  const program = main === undefined ? join(temporary, 'program/main.js') : pathOf(main)
  return { TMPDIR: temporary, CAIRN_MAIN: program }
}

function createDirectory(out: string | undefined): string {
  if (out === undefined) return mkdtempSync(join(tmpdir(), 'cairn-chaos-'))
  if (mkdirSync(pathOf(out), { recursive: true }) === undefined)
    throw new Error(`${out} exists, and --out needs a new directory`)
  return pathOf(out)
}

/** Deletes the temporary files. The logs stay after a finding or an error, and with `--out`. */
function cleanUp(directory: string, code: number, isKept: boolean): void {
  const hasLogsToKeep = isKept || code === 1 || code === 2
  rmSync(hasLogsToKeep ? tmpdir() : directory, { recursive: true, force: true, maxRetries: 5 })
}

/**
 * This process also plays the checked hosts, which fail their checks if it waits for a core. Its
 * children keep the usual priority. A host that forbids the change can still run the test.
 */
function raiseOwnPriority(): void {
  const { pid } = process
  spawnSync('sh', ['-c', `chrt --reset-on-fork --other -p 0 ${pid} && renice -n -15 -p ${pid}`])
}

async function play(schedule: Schedule, directory: string): Promise<History> {
  const { site } = schedule
  const previous = uses(site, 'previous') ? await buildPreviousRelease() : undefined
  let origin = performance.now()
  const run: Run = {
    history: emptyHistory(schedule),
    site,
    members: serversOf(site),
    activeFaults: new Set(),
    now: () => Math.round(performance.now() - origin),
    isOver: false,
  }
  const network = new Network(addressOf(site, CLIENT_ADDRESS))
  await startNameServers(run, network)
  const hosts = membersOf(site).map(
    (name) =>
      new Host(
        name,
        run,
        network,
        join(directory, name),
        name === OLD_MEMBER ? previous : undefined,
      ),
  )
  // A directory cannot be deleted while a disk is mounted in it.
  for (const host of hosts) process.prependOnceListener('exit', () => host.destroy())
  await formCluster(hosts.map(({ member }) => member))
  if (uses(site, 'auth') && hosts[0] !== undefined) await enableAuthentication(run, hosts[0].member)
  if (has(schedule, 'rescue')) await startSecondary(run, network)
  const checked = await CheckedHosts.start(run, network)
  origin = performance.now()
  const startedAt = new Date()
  console.log(`Time 0 is ${startedAt.toISOString()} in the members' logs.`)
  const random = new SimRandom(schedule.seed)
  const injector = new FaultInjector(run, hosts, checked)
  const injectFaults = async (): Promise<void> => {
    await Promise.all([injector.injectAll(), sleep(schedule.minutes * 60_000)])
    // A late stall or crash extends the run, because `alarm` judges only settled statuses.
    for (let i = 0; i < EXTENSIONS_MAX; i++) {
      const settledAt = Math.max(...unsettledPeriods(run.history).map(({ end }) => end))
      await sleep(Math.max(0, settledAt + SETTLED_MS - run.now()))
    }
    run.isOver = true
  }
  await Promise.all([
    injectFaults(),
    new Writers(run, random.fork('writers')).work(),
    uses(site, 'applications') && runApplications(run, random.fork('applications')),
    uses(site, 'drains') && runDrains(run, random.fork('drains')),
    observe(run),
    recordOverloads(run, hosts),
  ])
  for (const host of hosts) {
    host.destroy()
    for (const death of host.readThreadDeaths()) {
      const message = `a thread of ${host.name} died: ${death.message.split('\n')[0]}`
      run.history.failures.push({ time: Date.parse(death.time) - startedAt.getTime(), message })
    }
  }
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

/** Prints the verdicts and coverage of the runs below a directory, and returns the exit code. */
function summarize(directory: string): number {
  const files = globSync('**/history.json', { cwd: directory }).toSorted()
  if (files.length === 0) throw new Error(`${directory} has no history.json`)
  let code = 0
  const runs = files.map((file) => {
    const history = readRecord(join(directory, file), 'history') as History
    const findings = judge(history)
    if (findings.length > 0) code = 1
    if (findings.length > 0) console.log(`Findings in ${join(directory, file)}`)
    return coverageOf(history, findings)
  })
  console.log(formatCoverage(runs))
  return code
}

/** Runs this program once for each seed, and returns the highest exit code. */
function runSeeds(first: number, count: number, out: string | undefined): number {
  const directory = createDirectory(out)
  let code = 0
  for (let seed = first; seed < first + count; seed++) {
    const own = ['--runs=1', `--seed=${seed}`, `--out=${join(directory, `${seed}`)}`]
    const args = [...process.execArgv, ...process.argv.slice(1), ...own]
    code = Math.max(code, spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 2)
  }
  console.log(`\nThe runs are in ${directory}`)
  return Math.max(code, summarize(directory))
}

async function main(): Promise<number> {
  const options = readOptions()
  if (options.help) {
    console.log(USAGE)
    return 0
  }
  if (options.judge !== undefined) return report(readRecord(options.judge, 'history') as History)
  if (options.summary !== undefined) return summarize(pathOf(options.summary))
  const schedule = readSchedule(options)
  const runs = Number(options.runs ?? 1)
  if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs needs a positive integer')
  if (runs > 1) return runSeeds(schedule.seed, runs, options.out)
  // The program restarts in the namespaces, and must draw the same site again.
  process.argv.push(`--seed=${schedule.seed}`)
  checkRequirements(schedule)
  enterNamespaces(() => prepare(options.out))
  const directory = resolve(tmpdir(), '..')
  process.once('exit', (code) => cleanUp(directory, code, options.out !== undefined))
  const scheduleFile = join(directory, 'schedule.json')
  writeFileSync(scheduleFile, JSON.stringify(schedule, undefined, 2))
  console.log(`${describeRun(schedule)}, ${schedule.faults.length} faults, logs in ${directory}`)
  await buildCheckout()
  raiseOwnPriority()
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

// Every program of every member is killed on exit.
process.setMaxListeners(0)
process.on('uncaughtException', (error) => {
  // Ctrl-C also ends the command that the run is waiting for.
  if ('signal' in error && error.signal === 'SIGINT') process.exit(130)
  console.error(process.pid === 1 ? error : `chaos: ${error.message}`)
  process.exit(2)
})
process.exit(await main())
