import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { errorMessage } from '../src/kernel/errors.ts'
import { buildServer } from './built-server.ts'
import { compareChecks } from './headline/checks.ts'
import { BASELINE, CAIRN, Comparison, showProgress } from './headline/comparison.ts'
import { compareDns } from './headline/dns.ts'
import { compareLostRequests } from './headline/lost-requests.ts'
import { FAULTS_MAX, ROUTES, type Route } from './headline/lost-requests/plan.ts'
import { compareReactions } from './headline/reactions.ts'
import { compareRegistries } from './headline/registry.ts'
import { describeMachine, pinSelf } from './process.ts'
import { compareRecords } from './headline/records.ts'

const USAGE = `Usage: npm run bench -- [OPTION...]
Measures the headline figures of docs/performance.md, and prints them as Markdown tables.
Compares with the peers that are installed: knotd, named, unbound, coredns, haproxy and consul.
The lost requests need root, and use the languages that are installed: Python, Node, Go and Java.

  --baseline DIR   also measures the build in DIR, such as another checkout's dist
  --nacos COMMAND  also measures Nacos. The shell command starts in an empty directory, stays in
                   the foreground, and serves 127.0.0.1:8848 and 9848 without authentication.
  --dist DIR       measures this build instead of building the checkout
  --only REGEXP    measures only the rows that match, such as 'heartbeat|SRV' or 'lost requests'
  --rounds 5       how often each server takes its turn in each row
  --seconds 2      the length of a turn
  --rules N        drains N hosts without instances before Cairn's DNS answers and Nacos clients
                   are measured. The baseline gets no drains.
  --faults 12      the number of faults in each row of the lost requests
  --routes direct  how the lookups of those requests reach a server, as a list with commas: direct,
                   dnsmasq (on the callers' host) and coredns (by the README's recipe)
  --tiny           uses small loads and no warm-up, to test the benchmark itself`

const PARTS = {
  'DNS answers': compareDns,
  'Nacos clients': compareRegistries,
  'Health checks': compareChecks,
  'Reaction times': compareReactions,
  'Lost requests': compareLostRequests,
  'Stored records': compareRecords,
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}

function parseCount(text: string): number {
  return /^[1-9]\d*$/.test(text) ? Number(text) : refuse(`not a positive integer: ${text}`)
}

function parseRoute(text: string): Route {
  return ROUTES.find((route) => route === text) ?? refuse(`not a route: ${text}`)
}

function findBuild(directory: string): string {
  const path = resolve(process.env['INIT_CWD'] ?? '.', directory)
  if (!existsSync(path)) refuse(`${path} does not exist`)
  const build = [join(path, 'dist'), path].find((each) => existsSync(join(each, 'main.js')))
  return build ?? refuse(`${path} has no build: run "npm run build" in that checkout`)
}

function parseOptions() {
  try {
    return parseArgs({
      options: {
        baseline: { type: 'string' },
        nacos: { type: 'string' },
        dist: { type: 'string' },
        only: { type: 'string', default: '' },
        rounds: { type: 'string', default: '5' },
        seconds: { type: 'string', default: '2' },
        rules: { type: 'string' },
        faults: { type: 'string', default: '12' },
        routes: { type: 'string', default: 'direct' },
        tiny: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }).values
  } catch (error) {
    return refuse(`${errorMessage(error)}\n\n${USAGE}`)
  }
}

const values = parseOptions()
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}
if (process.platform !== 'linux' || availableParallelism() < 2)
  refuse('the benchmark needs Linux and two cores')
const options = {
  nacos: values.nacos,
  only: new RegExp(values.only, 'i'),
  rounds: parseCount(values.rounds),
  seconds: parseCount(values.seconds),
  rules: values.rules === undefined ? 0 : parseCount(values.rules),
  faults: parseCount(values.faults),
  routes: [...new Set(values.routes.split(',').map(parseRoute))],
  isTiny: values.tiny,
}
if (options.faults > FAULTS_MAX) refuse(`--faults may be at most ${FAULTS_MAX}`)
const baseline = values.baseline && findBuild(values.baseline)
showProgress('Preparing the build')
using build = await buildServer(values.dist && findBuild(values.dist))
const builds = new Map([[CAIRN, build.command]])
if (baseline) builds.set(BASELINE, join(baseline, 'cairn'))
const folder = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
await pinSelf()

const sections: string[] = []
for (const [title, compare] of Object.entries(PARTS)) {
  const comparison = new Comparison({ ...options, builds, folder })
  // One failed part must not cost the results of the others.
  await compare(comparison).catch((error: unknown) => {
    console.error(error)
    comparison.note('This part failed, so its table is incomplete. See the error above.')
    process.exitCode = 1
  })
  if (comparison.hasFailedBuild) process.exitCode = 1
  if (!comparison.isEmpty) sections.push(`## ${title}\n\n${comparison.format()}`)
}
if (sections.length === 0) refuse(`no row matches ${values.only}`)
showProgress('Finished')
const method = options.isTiny
  ? 'The figures of --tiny mean nothing'
  : `Medians and ranges of ${options.rounds} rounds of ${options.seconds} s`
console.log([`${describeMachine()}. ${method}.`, ...sections].join('\n\n'))
// A part that failed may have left a server running, which is killed on exit.
setImmediate(() => process.exit())
