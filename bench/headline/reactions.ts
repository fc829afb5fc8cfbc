import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { findFreePort, run, sleep } from '../process.ts'
import { CAIRN, showProgress, type Comparison, type Contender } from './comparison.ts'
import { startBuild, startProgram } from './servers.ts'
import { Target } from './target.ts'

/** The instances that fail in each service. One more stays healthy, to prevent fail-open. */
const VICTIMS = 20
/** Faults and repairs are spread over this time, so that they meet every phase of each schedule. */
const SPREAD_MS = 10_000
const POLL_MS = 50
const WAIT_MAX_MS = 60_000
/** A restart takes nearly 5 s, because HAProxy does not notice one that takes less than 4 s. */
const RESTART_MS = { min: 4_750, max: 5_000 }

interface Fault {
  readonly name: string
  readonly type: 'tcp' | 'http'
  /** A restart is a crash that ends after `RESTART_MS`. The others last until all have noticed. */
  readonly kind: 'crash' | 'hang' | 'restart'
  /** Whether the instances leave the connection of a check open if it asks for that. */
  readonly keepsAlive: boolean
}

const FAULTS: readonly Fault[] = [
  { name: 'a crash, TCP check', type: 'tcp', kind: 'crash', keepsAlive: false },
  { name: 'a crash, HTTP check', type: 'http', kind: 'crash', keepsAlive: true },
  {
    name: 'a crash, HTTP check without keep-alive',
    type: 'http',
    kind: 'crash',
    keepsAlive: false,
  },
  { name: 'a restart within 5 s, HTTP check', type: 'http', kind: 'restart', keepsAlive: true },
  { name: 'a hang, HTTP check', type: 'http', kind: 'hang', keepsAlive: true },
]

/** The milliseconds that each checker has needed to follow a change, by the instance's address. */
type Delays = ReadonlyMap<Checker, ReadonlyMap<string, number>>

interface Service {
  readonly name: string
  readonly fault: Fault
  readonly targets: readonly Target[]
}

interface Checker extends Contender {
  /** Returns the addresses that get traffic. */
  readonly readHealthy: () => Promise<readonly string[]>
}

/**
 * Measures how long a broken instance keeps getting traffic, and how long a repaired one gets none.
 * All checkers watch the same faults with their default settings. A round is one service.
 */
export async function compareReactions(comparison: Comparison): Promise<void> {
  const { builds, folder, only, isTiny, rounds } = comparison.options
  const faults = FAULTS.filter(({ name }) => only.test(`Out or back after ${name}`))
  if (faults.length === 0) return
  await using stack = new AsyncDisposableStack()
  const port = await findFreePort()
  const services = faults.flatMap((fault, f) =>
    Array.from({ length: rounds }, (_, round): Service => {
      const ips = Array.from({ length: isTiny ? 3 : VICTIMS + 1 }, (__, i) => i + 1)
      const targets = ips.map((i) =>
        stack.use(new Target(`127.${2 + f}.${round}.${i}`, port, fault.keepsAlive)),
      )
      return { name: `s${f}-${round}`, fault, targets }
    }),
  )
  await Promise.all(services.flatMap(({ targets }) => targets.map((each) => each.repair())))
  const checkers: Checker[] = []
  for (const [name, command] of builds)
    checkers.push(await startCairn(name, command, folder, services))
  const haproxy = comparison.findPeer('HAProxy', 'haproxy')
  if (haproxy)
    checkers.push(
      ...(await comparison.start('HAProxy', () => startHaproxy(haproxy, folder, services))),
    )
  const consul = comparison.findPeer('Consul', 'consul')
  if (consul)
    checkers.push(
      ...(await comparison.start('Consul', () => startConsul(consul, folder, services))),
    )
  for (const { server } of checkers) stack.use(server)
  // Consul runs an instance's first check within its interval.
  await sleep(isTiny ? 0 : 1.5 * SPREAD_MS)

  const spreadMs = isTiny ? 0 : SPREAD_MS
  const lasting = services.filter(({ fault }) => fault.kind !== 'restart')
  showProgress('Breaking the instances')
  record(comparison, 'Out', lasting, await timeChanges(lasting, checkers, false, spreadMs))
  // Cairn must not take any of these faults for a restart.
  if (lasting.length > 0) await sleep(spreadMs)
  showProgress('Repairing the instances')
  record(comparison, 'Back', lasting, await timeChanges(lasting, checkers, true, spreadMs))
  const restarting = services.filter(({ fault }) => fault.kind === 'restart')
  if (restarting.length === 0) return
  showProgress('Restarting the instances')
  record(
    comparison,
    'Back',
    restarting,
    await timeRestarts(comparison, restarting, checkers, spreadMs),
  )
}

/** Records the mean of each round, and notes the mean of all faults. */
function record(
  comparison: Comparison,
  direction: 'Out' | 'Back',
  services: readonly Service[],
  delays: Delays,
): void {
  for (const [fault, rounds] of Map.groupBy(services, (service) => service.fault)) {
    const row = `${direction} after ${fault.name}`
    const secondsByChecker = new Map<string, readonly number[]>()
    for (const [{ server }, delayOf] of delays) {
      const seconds = rounds.map((service) => readSeconds(service, delayOf))
      for (const round of seconds.filter(({ length }) => length > 0))
        comparison.record(server, { row, value: mean(round), unit: ' s' })
      secondsByChecker.set(server.name, seconds.flat())
    }
    comparison.note(`${row}: ${describeMeans(secondsByChecker)}`)
  }
}

/** Leaves out a restart that the checker has not noticed. It must have noticed any other fault. */
function readSeconds({ fault, targets }: Service, delayOf: ReadonlyMap<string, number>): number[] {
  const all = targets.slice(1).map(({ ip }) => (delayOf.get(ip) ?? NaN) / 1_000)
  return fault.kind === 'restart' ? all.filter(Number.isFinite) : all
}

/** Describes each mean, as in `Cairn 0.12 s (100 faults)`, and compares Cairn's with HAProxy's. */
function describeMeans(secondsByChecker: ReadonlyMap<string, readonly number[]>): string {
  const means = Array.from(secondsByChecker, ([name, seconds]) =>
    seconds.length === 0
      ? `${name} noticed no fault`
      : `${name} ${mean(seconds).toFixed(2)} s (mean of ${seconds.length} faults)`,
  )
  const meanOf = (name: string): number => mean(secondsByChecker.get(name) ?? [])
  const ratio = meanOf(CAIRN) / meanOf('HAProxy')
  const comparison = Number.isFinite(ratio) ? ` Cairn ÷ HAProxy: ${ratio.toFixed(3)}.` : ''
  return `${means.join(', ')}.${comparison}`
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

/**
 * Restarts the victims. Returns the milliseconds from the opening of each port until a checker has
 * taken the instance back, if that checker has taken it out at all.
 */
async function timeRestarts(
  comparison: Comparison,
  services: readonly Service[],
  checkers: readonly Checker[],
  spreadMs: number,
): Promise<Delays> {
  const victims = services.flatMap(({ targets }) => targets.slice(1))
  const openedAt = new Map<string, number>()
  const restarts = victims.map(async (target) => {
    await sleep(Math.random() * spreadMs)
    target.crash()
    await sleep(RESTART_MS.min + Math.random() * (RESTART_MS.max - RESTART_MS.min))
    await target.repair()
    openedAt.set(target.ip, performance.now())
  })
  const deadline = performance.now() + WAIT_MAX_MS
  const watch = async (checker: Checker): Promise<[Checker, Map<string, number>]> => {
    const delays = new Map<string, number>()
    const out = new Set<string>()
    while (openedAt.size < victims.length || out.size > 0) {
      if (performance.now() > deadline) throw new Error('it kept a restarted instance out')
      await sleep(POLL_MS)
      const healthy = new Set(await checker.readHealthy())
      for (const { ip } of victims) {
        if (!healthy.has(ip)) out.add(ip)
        else if (out.delete(ip)) delays.set(ip, performance.now() - (openedAt.get(ip) ?? NaN))
      }
    }
    return [checker, delays]
  }
  const rows = services.map(({ fault }) => `Back after ${fault.name}`)
  const watches = checkers.map((each) =>
    comparison.attempt(each.server.name, rows, () => watch(each)),
  )
  const [delays] = await Promise.all([Promise.all(watches), ...restarts])
  return new Map(delays.filter((each) => each !== undefined))
}

/** Breaks or repairs the victims, and returns the milliseconds until each checker has followed. */
async function timeChanges(
  services: readonly Service[],
  checkers: readonly Checker[],
  isRepair: boolean,
  spreadMs: number,
): Promise<Delays> {
  const changedAt = new Map<string, number>()
  const changes = services.flatMap(({ fault, targets }) =>
    targets.slice(1).map(async (target) => {
      await sleep(Math.random() * spreadMs)
      if (isRepair) await target.repair()
      else if (fault.kind === 'hang') target.hang()
      else target.crash()
      changedAt.set(target.ip, performance.now())
    }),
  )
  const deadline = performance.now() + WAIT_MAX_MS
  const watch = async (checker: Checker): Promise<[Checker, Map<string, number>]> => {
    const delays = new Map<string, number>()
    for (; delays.size < changes.length && performance.now() < deadline; await sleep(POLL_MS)) {
      // A checker that never responds again lacks its delays, and so fails its rows.
      const addresses = await checker.readHealthy().catch(() => undefined)
      if (addresses === undefined) continue
      const healthy = new Set(addresses)
      for (const [ip, at] of changedAt) {
        if (healthy.has(ip) === isRepair) delays.getOrInsert(ip, performance.now() - at)
      }
    }
    return [checker, delays]
  }
  const [delays] = await Promise.all([Promise.all(checkers.map(watch)), ...changes])
  return new Map(delays)
}

async function startCairn(
  name: string,
  command: string,
  folder: string,
  services: readonly Service[],
): Promise<Checker> {
  const tables = services.map(({ name: service, fault, targets }) => {
    const instances = JSON.stringify(targets.map(({ ip, port }) => `${ip}:${port}`))
    return `[service.${service}]\ncheck.type = "${fault.type}"\ninstances = ${instances}\n`
  })
  const file = `${folder}/reactions.toml`
  writeFileSync(file, tables.join(''))
  const { server, httpPort, dnsPort } = await startBuild(name, command, { folder })
  await run([command, 'apply', file, '--wait', `--server=http://127.0.0.1:${httpPort}`])
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${dnsPort}`])
  const lookUp = (service: Service): Promise<string[]> =>
    resolver.resolve4(`_all.${service.name}.nacos`)
  return { server, readHealthy: async () => (await Promise.all(services.map(lookUp))).flat() }
}

async function startHaproxy(
  command: string,
  folder: string,
  services: readonly Service[],
): Promise<Checker> {
  const statsPort = await findFreePort()
  const backends = services.flatMap(({ name, fault, targets }) => [
    `backend ${name}${fault.type === 'http' ? '\n option httpchk GET /' : ''}`,
    ...targets.map(({ ip, port }) => ` server ${ip} ${ip}:${port} check`),
  ])
  const settings = [
    'global\n maxconn 100\n nbthread 1',
    'defaults\n timeout connect 5s\n timeout client 30s\n timeout server 30s',
    ...backends,
    `frontend stats\n mode http\n bind 127.0.0.1:${statsPort}\n stats uri /\n`,
  ]
  const file = `${folder}/reactions.cfg`
  writeFileSync(file, settings.join('\n'))
  const server = await startProgram('HAProxy', statsPort, [command, '-db', '-f', file])
  async function readHealthy(): Promise<readonly string[]> {
    const table = await (await fetch(`http://127.0.0.1:${statsPort}/;csv`)).text()
    const rows = table.split('\n').map((line) => line.split(','))
    // The columns 1 and 17 are `svname` and `status`.
    return rows.flatMap((cells) => (cells[17]?.startsWith('UP') ? (cells[1] ?? []) : []))
  }
  return { server, readHealthy }
}

/** A check of Consul has no default interval. Its manual's examples have 10 s. */
async function startConsul(
  command: string,
  folder: string,
  services: readonly Service[],
): Promise<Checker> {
  const [http, rpc, serf] = [await findFreePort(), await findFreePort(), await findFreePort()]
  const entries = services.flatMap(({ name, fault, targets }) =>
    targets.map(({ ip, port }) => {
      const target = fault.type === 'http' ? `http://${ip}:${port}/` : `${ip}:${port}`
      return { id: ip, name, address: ip, port, check: { interval: '10s', [fault.type]: target } }
    }),
  )
  const ports = { http, server: rpc, serf_lan: serf, serf_wan: -1, dns: -1, grpc: -1 }
  const file = `${folder}/consul.json`
  writeFileSync(file, JSON.stringify({ services: entries, ports, disable_update_check: true }))
  const words = [command, 'agent', '-dev', '-log-level=err', '-bind=127.0.0.1']
  const server = await startProgram('Consul', http, [...words, `-config-file=${file}`])
  async function readHealthy(): Promise<readonly string[]> {
    const text = await (await fetch(`http://127.0.0.1:${http}/v1/health/state/passing`)).text()
    return Array.from(text.matchAll(/"ServiceID": ?"([\d.]+)"/g), ([, ip = '']) => ip)
  }
  return { server, readHealthy }
}
