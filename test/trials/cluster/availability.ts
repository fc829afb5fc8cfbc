// Tests that hosts do not notice the failure of a member. Booted Debian machines run three members,
// a PostgreSQL pair, two nginx hosts and two hosts that resolve through glibc.
// Usage: `availability.ts NEW.deb NEW-CLI.deb OLD.deb BASE [SCENARIO...]`.
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '../../../src/kernel/errors.ts'
import { makeImage } from './booted.ts'
import type { Sample } from './sample-client.ts'
import { HOSTS, logStep, NAMES, type Name } from './set-up.ts'
import {
  DATABASES,
  FLEET_SIZE,
  JAVA_ADDRESS,
  PG_UNIT,
  Site,
  WEB_HOSTS,
  type Database,
  type WebHost,
} from './site.ts'

/** The time after a fault from which lookups through the floating address must be normal. */
const MOVE_MS = 2_000
/** Half of the resolver's timeout, so a slower lookup has probably waited for that timeout. */
const NORMAL_MS = 500
/** The shortest fault. The other members declare a silent one dead after 10 s. */
const FAULT_MS = 12_000
const DNSMASQ_MS = 100
const FAILOVER_MS = 3_000
/**
 * What the manual allows when a host with etcd's leader falls silent: one other member may answer
 * SERVFAIL for role names for this long, within `ELECTION_MS` of the fault. The row is in
 * "In a cluster" of docs/reference/database-roles.md.
 */
const LEADER_GAP_MS = 1_000
const ELECTION_MS = 5_000
const BALANCE_MS = 300_000
const BALANCE_TOLERANCE = 0.2
/** The time for which a scenario waits for the lookups that are still running. */
const LAST_LOOKUP_MS = 2_000
/** The results that deny nothing: the client asks another server. */
const NO_ANSWER = new Set(['ETIMEOUT', 'ESERVFAIL', 'ECONNREFUSED'])

/** Starts a fault of a member, and returns the function that ends it. */
type Fault = (member: Name) => Promise<() => unknown>

const FAULTS = {
  async restart(member) {
    site.do(member, 'systemctl restart --no-block cairn')
    return () => site.waitFor(member, 'test -z "$(systemctl list-jobs --no-legend)"')
  },
  async kill(member) {
    await site.machines.powerOff(member)
    return () => site.machines.powerOn(member, HOSTS[member])
  },
  async freeze(member) {
    site.machines.signal(member, 'SIGSTOP')
    return () => site.machines.signal(member, 'SIGCONT')
  },
  async cut(member) {
    site.machines.setSwitchPort(member, 'nomaster')
    return () => site.machines.setSwitchPort(member, 'master br0')
  },
  async crash(member) {
    site.do(member, 'systemctl kill --kill-whom=main -s KILL cairn')
    return () => undefined
  },
  async partition(member) {
    const others = NAMES.filter((name) => name !== member)
    const blocks = new DisposableStack()
    blocks.use(site.block(member, others.map(addressOf)))
    for (const other of others) blocks.use(site.block(other, [HOSTS[member]]))
    return () => blocks.dispose()
  },
} as const satisfies Record<string, Fault>

/** The faults in which the others lose the member's etcd without notice. */
const SILENCING_FAULTS: ReadonlySet<keyof typeof FAULTS> = new Set([
  'kill',
  'freeze',
  'cut',
  'partition',
])

function addressOf(member: Name): string {
  return HOSTS[member]
}

function expect(isRight: boolean, message: string): void {
  console.log(`          ${isRight ? ' ' : '!'} ${message}`)
  if (!isRight) failures.push(`${step}: ${message}`)
}

/** Names the next step, and returns its start in Unix ms. */
function begin(name: string): number {
  step = name
  logStep(`${name} (at ${(Date.now() / 1_000).toFixed(1)}, load ${loadavg()[0]})`)
  return Date.now()
}

async function samplesSince(start: number): Promise<readonly Sample[]> {
  const end = Date.now()
  await sleep(LAST_LOOKUP_MS)
  const files = readdirSync(logs).filter((file) => file.endsWith('.samples'))
  return files
    .flatMap((file) => readFileSync(join(logs, file), 'utf8').split('\n').slice(0, -1))
    .map((line) => JSON.parse(line) as Sample)
    .filter(({ at }) => at >= start && at < end)
}

function isRight({ name, result }: Sample): boolean {
  const expected: Readonly<Record<string, readonly string[]>> = {
    'db.nacos': [DATABASES[primary]],
    'web.nacos': Object.values(WEB_HOSTS),
    'orders.G.nacos': [JAVA_ADDRESS],
    '_all.fleet.nacos': [`${FLEET_SIZE} addresses`],
    http: ['200'],
  }
  return expected[name]?.includes(result) === true
}

/** Expects samples, but none for which `isBad` holds. Reports those by kind and time. */
function expectNone(
  label: string,
  samples: readonly Sample[],
  start: number,
  isBad: (sample: Sample) => boolean = (sample) => !isRight(sample),
): void {
  const bad = samples.filter(isBad)
  const kinds = Map.groupBy(bad, ({ source, name, result }) => `${source} ${name} ${result}`)
  const details = [...kinds].slice(0, 8).map(([kind, list]) => {
    const times = [list.at(0), list.at(-1)].map((sample) => ((sample?.at ?? 0) - start) / 1_000)
    return `\n                ${list.length} × ${kind}, from ${times.join(' to ')} s`
  })
  const counts = `${bad.length} of ${samples.length}`
  expect(samples.length > 0 && bad.length === 0, `${label}: ${counts}${details.join('')}`)
}

function slowestOf(samples: readonly Sample[]): number {
  return samples.reduce((max, { ms }) => Math.max(max, ms), 0)
}

/** Checks both client hosts. The address may move at the `start` and at the `end` of a fault. */
function checkHosts(samples: readonly Sample[], start: number, end = Infinity): void {
  const requests = samples.filter(({ name }) => name === 'http')
  const lookups = Object.groupBy(samples, ({ source, name }) => (name === 'http' ? '' : source))
  const { floating = [], dnsmasq = [] } = lookups
  expectNone('failed requests', requests, start)
  expectNone('failed lookups', [...floating, ...dnsmasq], start)
  const slow = floating.filter(({ ms }) => ms > NORMAL_MS).map(({ at }) => at)
  // A lookup that was not yet slow when the fault ended may have been caught by the second move.
  const slowDuringFault = slow.filter((at) => at + NORMAL_MS < end)
  const afterStart = Math.max(0, ...slowDuringFault.map((at) => at - start))
  const afterEnd = Math.max(0, ...slow.map((at) => at - end))
  const moved = `normal ${afterStart} ms after the start and ${afterEnd} ms after the end`
  const isInTime = Math.max(afterStart, afterEnd) < MOVE_MS
  expect(isInTime, `floating address: ${moved}, slowest lookup ${slowestOf(floating)} ms`)
  expect(slowestOf(dnsmasq) <= DNSMASQ_MS, `dnsmasq: slowest lookup ${slowestOf(dnsmasq)} ms`)
}

/**
 * Returns the samples that the manual excuses after the loss of etcd's leader at `lostAt`: the
 * answers SERVFAIL for `db.nacos` from the first member that gave one, for less than a second.
 */
function findLeaderGap(others: readonly Sample[], lostAt: number): ReadonlySet<Sample> {
  const failed = others
    .filter(({ name, result }) => name === 'db.nacos' && result === 'ESERVFAIL')
    .filter(({ at }) => at < lostAt + ELECTION_MS)
  const [first] = failed.toSorted((a, b) => a.at - b.at)
  if (first === undefined) return new Set()
  return new Set(
    failed.filter(({ source, at }) => source === first.source && at - first.at < LEADER_GAP_MS),
  )
}

/**
 * Checks that the members answer correctly. Only `faulty` may decline to answer, and briefly one
 * other member if etcd lost its leader at `leaderLostAt`.
 */
function checkMembers(
  samples: readonly Sample[],
  start: number,
  faulty?: Name,
  leaderLostAt?: number,
): void {
  const direct = samples.filter(({ source }) => NAMES.some((name) => HOSTS[name] === source))
  const isOfFaulty = ({ source }: Sample): boolean =>
    faulty !== undefined && source === HOSTS[faulty]
  const others = direct.filter((sample) => !isOfFaulty(sample))
  const gap = leaderLostAt === undefined ? new Set() : findLeaderGap(others, leaderLostAt)
  if (gap.size > 0) expect(true, `${gap.size} × SERVFAIL from one member during the election`)
  expectNone('failed queries to members', direct, start, (sample) => {
    const isExcused = gap.has(sample) || (isOfFaulty(sample) && NO_ANSWER.has(sample.result))
    return !isRight(sample) && !isExcused
  })
}

/**
 * Restarts nginx and changes a config, while a member is down. A partitioned member still answers
 * the hosts and cannot learn of a drain, so nginx is then only drained.
 */
async function operateApplications(witness: Name, isPartitioned: boolean): Promise<void> {
  const [host, other] = (restarts++ % 2 === 0 ? ['web1', 'web2'] : ['web2', 'web1']) as [
    WebHost,
    WebHost,
  ]
  // The pause makes the restart long enough to fail requests that still reach the host.
  const restart = "sh -c 'systemctl stop nginx; sleep 0.5; systemctl start nginx'"
  const drain = 'systemctl stop cairn-register@nginx'
  site.do(host, `systemd-run -q --unit=restart ${isPartitioned ? drain : restart}`)
  const start = performance.now()
  const outcome = await site.changeConfig(other).catch(errorMessage)
  const seconds = (): string => ((performance.now() - start) / 1_000).toFixed(1)
  expect(outcome === undefined, outcome ?? `all clients had the config after ${seconds()} s`)
  await site.waitFor(host, '! systemctl is-active restart')
  const query = `dig +short @${HOSTS[witness]} _all.web.nacos`
  if (isPartitioned) {
    const answer = site.machines.operate(query).trim()
    expect(answer === WEB_HOSTS[other], `${witness} returns ${answer} while ${host} is drained`)
    site.do(host, 'systemctl start cairn-register@nginx')
  }
  while (site.machines.attempt(`${query} | grep -qx ${WEB_HOSTS[host]}`).status !== 0) {
    assert.ok(performance.now() - start < 120_000, `${host} has not returned to DNS`)
    await sleep(200)
  }
  expect(true, `${host} was back in DNS after ${seconds()} s`)
}

/** Injects a fault into `count` members in turn, preferring the one with the floating address. */
async function injectFault(kind: keyof typeof FAULTS, count: number): Promise<void> {
  const left = new Set(NAMES)
  while (left.size > NAMES.length - count) {
    const holder = [...left].find((name) => site.holdsAddress(name))
    const [member = 'a'] = holder === undefined ? left : [holder]
    left.delete(member)
    const isLeader = member === site.findEtcdLeader()
    const duties = [
      member === holder && ', has the address',
      member === ownerOfDb() && ', owns db',
      isLeader && ', leads etcd',
    ]
    if (kind === 'kill') site.saveJournal(member)
    const start = begin(`${kind} ${member}${duties.filter(Boolean).join('')}`)
    const end = await FAULTS[kind](member)
    const leaderLostAt = isLeader && SILENCING_FAULTS.has(kind) ? Date.now() : undefined
    let endedAt: number
    try {
      await operateApplications(member === 'a' ? 'b' : 'a', kind === 'partition')
      await sleep(Math.max(0, start + FAULT_MS - Date.now()))
    } finally {
      endedAt = Date.now()
      logStep(`the fault ends after ${(endedAt - start) / 1_000} s`)
      await Promise.resolve(end())
    }
    await site.waitUntilHealthy()
    const samples = await samplesSince(start)
    checkHosts(samples, start, endedAt)
    checkMembers(samples, start, member, leaderLostAt)
    disturbedAt = Date.now()
  }
}

function ownerOfDb(): Name {
  const owner = site.do('a', 'cairn cluster owner db')
  return NAMES.find((name) => owner.startsWith(`${HOSTS[name]}:`)) ?? assert.fail(owner)
}

async function hidePrimary(): Promise<void> {
  for (const member of NAMES) {
    const start = begin(`only ${member} cannot reach the primary`)
    {
      using _ = site.block(member, [DATABASES[primary]])
      await sleep(6_000)
    }
    await sleep(2_000)
    const samples = await samplesSince(start)
    checkHosts(samples, start)
    checkMembers(samples, start)
  }
}

/** Promotes the replica while a member is off. The primary stops, and the next time loses power. */
async function failOver(): Promise<void> {
  for (const losesPower of [false, true]) {
    const old = primary
    const member = ownerOfDb()
    site.saveJournal(member)
    const start = begin(`${old} ${losesPower ? 'loses power' : 'stops'} while ${member} is off`)
    const powerOn = await FAULTS.kill(member)
    await sleep(MOVE_MS)
    if (losesPower) await site.machines.powerOff(old)
    else site.do(old, `systemctl stop ${PG_UNIT}`)
    primary = old === 'db1' ? 'db2' : 'db1'
    const now = '(extract(epoch from clock_timestamp()) * 1000)::bigint'
    const promotedAt = Number(site.sql(primary, `SELECT pg_promote(), ${now}`).split('|')[1])
    await sleep(2 * FAILOVER_MS)
    const backAt = Date.now()
    await powerOn()
    if (losesPower) await site.machines.powerOn(old, DATABASES[old])
    await site.makeReplica(old, primary)
    await site.waitUntilHealthy()
    const all = await samplesSince(start)
    const samples = all.filter(({ name }) => name === 'db.nacos')
    const late = samples.filter((sample) => sample.source !== HOSTS[member] && !isRight(sample))
    const delay = Math.max(0, ...late.map(({ at }) => at - promotedAt))
    expect(delay < FAILOVER_MS, `db.nacos followed ${delay} ms after the promotion`)
    const since = all.filter(({ at }) => at >= Math.min(backAt, promotedAt + FAILOVER_MS))
    expectNone('failed on the client hosts afterwards', since, start, (sample) => {
      return !sample.source.startsWith('10.') && !isRight(sample)
    })
    checkMembers(since, start, member)
    disturbedAt = Date.now()
  }
}

/** Waits until each member has its share of the gRPC clients, since the last fault. */
async function balance(): Promise<void> {
  if (disturbedAt === 0) await injectFault('restart', 1)
  const start = begin('the connections return')
  for (;;) {
    const counts = NAMES.map((name) => site.grpcConnectionsOf(name))
    const share = counts.reduce((sum, count) => sum + count) / counts.length
    const isBalanced = counts.every((count) => Math.abs(count / share - 1) <= BALANCE_TOLERANCE)
    const elapsed = Date.now() - disturbedAt
    if (isBalanced || elapsed > BALANCE_MS) {
      expect(isBalanced, `${counts.join(', ')} connections after ${elapsed / 1_000} s`)
      break
    }
    await sleep(3_000)
  }
  await sleep(1_000)
  checkMembers(await samplesSince(start), start)
}

async function upgrade(): Promise<void> {
  const start = begin('rolling upgrade')
  for (const name of NAMES) {
    site.do(name, 'dpkg -i /new.deb; cairn cluster status --wait')
    logStep(`${name} is upgraded`)
  }
  await site.waitUntilHealthy()
  const samples = await samplesSince(start)
  const roles = samples.filter(({ name }) => name === 'db.nacos')
  const others = samples.filter(({ name }) => name !== 'db.nacos')
  expectNone(
    'wrong primary',
    roles,
    start,
    (sample) => /^\d/.test(sample.result) && !isRight(sample),
  )
  expectNone('lost instances and failed requests', others, start, (sample) => {
    return !isRight(sample) && !NO_ANSWER.has(sample.result)
  })
  const host = roles.filter(({ source }) => source === 'dnsmasq')
  expectNone('failed lookups of db.nacos with dnsmasq', host, start)
}

async function setUp(memberImage: string): Promise<void> {
  await site.bootMembers(memberImage)
  site.formWithTokens()
  logStep('the cluster runs')
  await site.addDatabases()
  await site.addWebHosts()
  await site.addClientHosts()
  await site.startApplications()
  site.startLookups('dnsmasq')
  await site.changeConfig('web1')
  await sleep(3_000)
  if (chosen.has('upgrade')) await upgrade()
  const start = begin('the members get the floating address')
  site.addFloatingAddress()
  await site.waitUntilHealthy()
  site.startLookups('floating')
  const samples = (await samplesSince(start)).filter(({ source }) => source === 'dnsmasq')
  expectNone('failed with dnsmasq', samples, start)
}

const SCENARIOS: Readonly<Record<string, () => Promise<void>>> = {
  upgrade: async () => undefined,
  cut: () => injectFault('cut', 3),
  kill: () => injectFault('kill', 3),
  failover: failOver,
  freeze: () => injectFault('freeze', 3),
  crash: () => injectFault('crash', 1),
  partition: () => injectFault('partition', 1),
  restart: () => injectFault('restart', 3),
  reach: hidePrimary,
  balance,
}

const [next = '', cli = '', oldPackage = '', base = '', ...names] = process.argv.slice(2)
assert.notEqual(base, '', 'usage: availability.ts NEW.deb NEW-CLI.deb OLD.deb BASE [SCENARIO...]')
const chosen = new Set(names.length > 0 ? names : Object.keys(SCENARIOS))
assert.ok(
  names.every((name) => name in SCENARIOS),
  `the scenarios are ${Object.keys(SCENARIOS).join(', ')}`,
)
const failures: string[] = []
let step = ''
let restarts = 0
let disturbedAt = 0
let primary: Database = 'db1'

using work = mkdtempDisposableSync(join(tmpdir(), 'cairn-availability-'))
const logs = mkdtempSync(join(tmpdir(), 'cairn-availability-logs-'))
const imageOf = (name: string, installed: string, unused: string): string => {
  const script = `systemctl -q disable nginx dnsmasq postgresql ${unused}`
  return makeImage(join(work.path, name), base, { installed, next }, script)
}
await using site = new Site(imageOf('host', cli, 'etcd'), logs)
await setUp(imageOf('member', chosen.has('upgrade') ? oldPackage : next, ''))
for (const name of chosen) await SCENARIOS[name]?.()
assert.deepEqual(failures, [])
logStep('all: nothing wrong')
