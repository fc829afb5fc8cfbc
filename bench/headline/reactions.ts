import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { findFreePort, run, sleep } from '../process.ts'
import { showProgress, type Comparison, type Contender } from './comparison.ts'
import { startBuild, startProgram } from './servers.ts'

/** The instances that fail in each service. One more stays healthy, to prevent fail-open. */
const VICTIMS = 20
/** Faults and repairs are spread over this time, so that they meet every phase of each schedule. */
const SPREAD_MS = 10_000
const POLL_MS = 50
const WAIT_MAX_MS = 60_000
const RESPONSE = 'HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n'

const FAULTS = [
  { name: 'a crash, TCP check', type: 'tcp', hangs: false },
  { name: 'a crash, HTTP check', type: 'http', hangs: false },
  { name: 'a hang, HTTP check', type: 'http', hangs: true },
] as const

type Fault = (typeof FAULTS)[number]

interface Service {
  readonly name: string
  readonly fault: Fault
  readonly targets: readonly Target[]
}

interface Checker extends Contender {
  /** Returns the addresses that get traffic. */
  readonly readHealthy: () => Promise<readonly string[]>
}

/** An instance that can crash or hang. */
class Target {
  readonly ip: string
  readonly port: number
  #server: Server | undefined
  /** The unanswered requests of an instance that hangs. */
  #held: Socket[] | undefined

  constructor(ip: string, port: number) {
    this.ip = ip
    this.port = port
  }

  async repair(): Promise<void> {
    for (const socket of this.#held ?? []) socket.end(RESPONSE)
    this.#held = undefined
    if (this.#server !== undefined) return
    this.#server = createServer((socket) => {
      socket.on('error', () => socket.destroy())
      socket.once('data', () => (this.#held ? this.#held.push(socket) : socket.end(RESPONSE)))
    })
    await once(this.#server.listen(this.port, this.ip), 'listening')
  }

  break({ hangs }: Pick<Fault, 'hangs'>): void {
    if (hangs) this.#held = []
    else this[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.#server?.close()
    this.#server = undefined
  }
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
      const targets = ips.map((i) => stack.use(new Target(`127.${2 + f}.${round}.${i}`, port)))
      return { name: `s${f}-${round}`, fault, targets }
    }),
  )
  await Promise.all(services.flatMap(({ targets }) => targets.map((each) => each.repair())))
  const checkers: Checker[] = []
  for (const [name, command] of builds)
    checkers.push(await startCairn(name, command, folder, services))
  const haproxy = comparison.findPeer('HAProxy', 'haproxy')
  if (haproxy) checkers.push(await startHaproxy(haproxy, folder, services))
  const consul = comparison.findPeer('Consul', 'consul')
  if (consul) checkers.push(await startConsul(consul, folder, services))
  for (const { server } of checkers) stack.use(server)
  // Consul runs an instance's first check within its interval.
  await sleep(isTiny ? 0 : 1.5 * SPREAD_MS)

  for (const isRepair of [false, true]) {
    showProgress(isRepair ? 'Repairing the instances' : 'Breaking the instances')
    const delays = await timeChanges(services, checkers, isRepair, isTiny ? 0 : SPREAD_MS)
    for (const [{ server }, delayOf] of delays) {
      for (const { fault, targets } of services) {
        const all = targets.slice(1).map(({ ip }) => delayOf.get(ip) ?? NaN)
        const value = all.reduce((sum, ms) => sum + ms) / all.length / 1_000
        const row = `${isRepair ? 'Back' : 'Out'} after ${fault.name}`
        comparison.record(server, { row, value, unit: ' s' })
      }
    }
  }
}

/** Breaks or repairs the victims, and returns the milliseconds until each checker has followed. */
async function timeChanges(
  services: readonly Service[],
  checkers: readonly Checker[],
  isRepair: boolean,
  spreadMs: number,
): Promise<ReadonlyMap<Checker, ReadonlyMap<string, number>>> {
  const changedAt = new Map<string, number>()
  const changes = services.flatMap(({ fault, targets }) =>
    targets.slice(1).map(async (target) => {
      await sleep(Math.random() * spreadMs)
      if (isRepair) await target.repair()
      else target.break(fault)
      changedAt.set(target.ip, performance.now())
    }),
  )
  const deadline = performance.now() + WAIT_MAX_MS
  const watch = async (checker: Checker): Promise<[Checker, Map<string, number>]> => {
    const delays = new Map<string, number>()
    for (; delays.size < changes.length && performance.now() < deadline; await sleep(POLL_MS)) {
      const healthy = new Set(await checker.readHealthy())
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
