// `benchmarks.ts [NAME…]` runs every benchmark at a tiny size, and fails unless each prints a
// figure. Needs root and a build in `dist`, which it makes.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { root } from '../../bench/process.ts'
import { UNSHARE } from '../support/network.ts'

interface TinyRun {
  /** The program, relative to `bench`, and its arguments. */
  readonly command: string
  /** Matches one of the last figures that the program prints. */
  readonly figure: RegExp
  /** True if the program's limits need its full size or an idle host. Its exit code is ignored. */
  readonly mayMissLimit?: boolean
}

const RUNS: readonly TinyRun[] = [
  {
    command:
      'headline.bench.ts --tiny --rounds 1 --seconds 1 --faults 1 --dist dist --baseline dist',
    figure: /Forwarded.* \d+ µs[^]*heartbeat.* \d+ µs[^]*HTTP checks.* \d+ MiB[^]*secondary.*\d%/,
  },
  {
    command:
      'headline.bench.ts --tiny --faults 1 --routes direct,dnsmasq,coredns --only requests:.Hang --dist dist',
    figure: /direct: Node +\| \d[^]*dnsmasq: Node +\| \d[^]*(CoreDNS: Node +\| \d|CoreDNS is left)/,
  },
  {
    command: 'dns.bench.ts --names 100 --mix a --flight spread --rounds 1 --seconds 1',
    figure: /\| cairn +\| \d+\.\d[^]*\| cairn-dgram +\| \d+\.\d/,
  },
  { command: 'answers.bench.ts', figure: /ALIAS to a service.*: [1-9]/ },
  { command: 'callers.bench.ts 1000', figure: /missing names \{"answered":[1-9]/ },
  { command: 'grpc.bench.ts 100', figure: /µs CPU per push.*\| [1-9]/ },
  { command: 'idle.bench.ts --runs 1 --seconds 11 --dist dist', figure: /RSS, MiB: [1-9]/ },
  { command: 'scale.bench.ts --instances 1000 --settle 1', figure: /RSS.* [1-9]/ },
  { command: 'apply.bench.ts dist/cairn', figure: /heartbeat during a release.*: [1-9]/ },
  { command: 'risks.bench.ts 200 dist/cairn', figure: /dead upstream server: [1-9]/ },
  { command: 'records.bench.ts 200 dist/cairn', figure: /CPU per change: [1-9]/ },
  { command: 'large-publish.bench.ts grpc 10', figure: /10 of 10 listeners/ },
  {
    command: 'overload.bench.ts --beats 50 --grpc 50 --checked 10 --seconds 6 --dist dist calm',
    figure: /heartbeats: 0 of [1-9]/,
  },
  {
    command: 'cluster.bench.ts --instances 500 --connections 20 --steps publish --cairn dist/cairn',
    figure: /[1-9]\d* publishes/,
  },
  {
    command: 'site.bench.ts --tenths 1 --seconds 2 --cairn dist/cairn',
    figure: /promoted database is in DNS after \d/,
  },
  {
    command: 'ageing.bench.ts --clients 100 --rounds 2 --dist dist',
    figure: /clock step of ten years, CPU ms: \d/,
    mayMissLimit: true,
  },
  {
    command: 'failover.bench.ts --rounds 1 --other-rounds 0 --cluster-rounds 0 redis',
    figure: /crash.*\| -?\d\.\d\d/,
  },
  { command: 'patroni.bench.ts --rounds 1', figure: /switchover.*\| \d+\.\d/ },
  { command: 'limits.bench.ts worst-case-query', figure: /Tests +[1-9]\d* passed/ },
  {
    command: 'hostile/run.ts --count 20 --size 100 --seed 1',
    figure: /of the budget: \d/,
    mayMissLimit: true,
  },
  { command: 'hostile/load.ts --connections 20 --beating 10 --seconds 2', figure: /p99: \d/i },
  { command: 'hostile/fairness.ts', figure: /[1-9]\d* registrations, p50 \d/ },
  { command: 'hostile/small-host.ts --seconds 2 --count 20', figure: /^[^:\n]+: [1-9]\d*, /m },
]

/**
 * Runs a benchmark in namespaces of its own. The shell stays process 1, because Node does not reap
 * orphans, and Patroni would wait forever for its stopped PostgreSQL.
 */
const ISOLATE = [...UNSHARE, 'sh', '-c', 'ip link set lo up && "$@"; exit $?', 'sh']

process.chdir(root)
// Under `npm run trials`, relative paths would start in the checkout instead of its clone.
delete process.env['INIT_CWD']
for (const file of readdirSync('bench').filter((name) => name.endsWith('.bench.ts'))) {
  const isListed = RUNS.some(({ command }) => command.startsWith(file))
  assert.ok(isListed, `add bench/${file} to ${import.meta.filename}`)
}
const names = process.argv.length > 2 ? process.argv.slice(2) : ['']
const runs = RUNS.filter(({ command }) => names.some((name) => command.startsWith(name)))
assert.ok(runs.length > 0, 'no benchmark has that name')
execFileSync(process.execPath, ['src/packaging/build.ts'])
for (const { command, figure, mayMissLimit = false } of runs) {
  const options = { encoding: 'utf8', timeout: 600_000, killSignal: 'SIGKILL' } as const
  const args = ['--pdeathsig=KILL', ...ISOLATE, process.execPath, ...`bench/${command}`.split(' ')]
  const { status, stdout, stderr } = spawnSync('setpriv', args, options)
  const hasPassed = (status === 0 || mayMissLimit) && figure.test(stripVTControlCharacters(stdout))
  console.log(`${hasPassed ? 'passed' : 'FAILED'}  ${command}`)
  if (hasPassed) continue
  console.log(stderr + stdout)
  process.exitCode = 1
}
