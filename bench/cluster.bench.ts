import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildServer } from './built-server.ts'
import {
  FleetClient,
  INSTANCES_PER_SERVICE,
  serviceName,
  type FleetCounts,
} from './cluster/fleet.ts'
import { startMembers, type BenchMember } from './cluster/members.ts'
import { describeMachine, sleep } from './process.ts'

const STEPS = ['idle', 'kill', 'freeze', 'restart', 'balance', 'publish'] as const
const USAGE = `Usage: unshare -rn sh -c 'ip link set lo up; src/launcher/node bench/cluster.bench.ts [OPTIONS]'

Runs three members with etcd on 127.0.0.11 to 13, under gRPC clients that behave like the Java
client. Reads 20 lists per second from each member. Fails if a list lacks a healthy instance, or if
a member does not have its share of the connections ± 20% five minutes after the restarts.

  --instances N     default 100000
  --connections N   default 600, at least ${INSTANCES_PER_SERVICE}
  --steps LIST      the steps after the registration; default ${STEPS.join()}
  --cairn PATH      the \`cairn\` command of another checkout or build; default: build this one
  --from PATH       start with this \`cairn\` command, so that the restarts are an upgrade
  --keep            keep the members' logs and data
`
const LIST_INTERVAL_MS = 50
const BALANCE_WITHIN_MS = 300_000
const REGISTER_WITHIN_MS = 600_000
const PUBLISHERS = 32
const PUBLISH_MS = 10_000

const { values: options } = parseArgs({
  options: {
    instances: { type: 'string', default: '100000' },
    connections: { type: 'string', default: '600' },
    steps: { type: 'string', default: STEPS.join() },
    cairn: { type: 'string' },
    from: { type: 'string' },
    keep: { type: 'boolean' },
    help: { type: 'boolean' },
  },
})
const steps = options.steps.split(',').filter(Boolean)
const services = Math.ceil(Number(options.instances) / INSTANCES_PER_SERVICE)
const instances = services * INSTANCES_PER_SERVICE
const connections = Number(options.connections)

interface Counts extends FleetCounts {
  lists: number
  short: number
  empty: number
  failed: number
}

const ZERO: Counts = {
  connects: 0,
  redirects: 0,
  refusals: 0,
  slowestMs: 0,
  lists: 0,
  short: 0,
  empty: 0,
  failed: 0,
}

const perMember = (values: readonly number[], digits = 0): string =>
  values.map((value) => value.toFixed(digits)).join('/')
const secondsSince = (startedAt: number): string =>
  ((performance.now() - startedAt) / 1_000).toFixed(1)

const isComplete = async (member: BenchMember): Promise<boolean> =>
  !member.isUp || (await member.metric(/^cairn_instances\{(?!.*(false|unhealthy))/)) === instances

class ClusterBench {
  hasFailed = false
  readonly #members: readonly BenchMember[]
  readonly #program: string
  readonly #counts: Counts = { ...ZERO }
  readonly #clients: readonly FleetClient[]
  #restartedAt = performance.now()

  constructor(members: readonly BenchMember[], program: string) {
    this.#members = members
    this.#program = program
    const hosts = members.map(({ host }) => host)
    this.#clients = Array.from({ length: connections }, (_, client) => {
      const length = Math.ceil((instances - client) / connections)
      const own = Array.from({ length }, (_slot, nth) => client + nth * connections)
      return new FleetClient(client, hosts, own, this.#counts)
    })
  }

  async run(): Promise<void> {
    const [, second] = this.#members
    if (second === undefined) return
    await this.#step(`register ${instances} instances over ${connections} connections`, () => {
      for (const client of this.#clients) void client.run()
      return this.#awaitRegistered()
    })
    for (const member of this.#members) void this.#readLists(member)
    if (steps.includes('idle')) await this.#step('idle', () => sleep(30_000).then(() => ''))
    if (steps.includes('kill')) {
      await this.#step('kill b', () => second.stop('SIGKILL').then(() => this.#awaitRegistered()))
      await this.#step('start b', async () => {
        const seconds = await second.start(this.#program)
        this.#restartedAt = performance.now()
        return `ready after ${seconds.toFixed(1)} s; ${await this.#awaitRegistered()}`
      })
    }
    if (steps.includes('freeze')) {
      await this.#step('freeze a for 30 s', async () => {
        await this.#members[0]?.freeze(30_000)
        return this.#awaitRegistered()
      })
    }
    if (steps.includes('restart')) {
      await this.#step('restart each as soon as the last is ready', () => this.#restartAll())
    }
    if (steps.includes('balance')) await this.#step('balance', () => this.#awaitBalance())
    if (steps.includes('publish')) {
      await this.#step(`publish over ${PUBLISHERS} connections`, () => publish(second))
    }
  }

  async #step(name: string, work: () => Promise<string>): Promise<void> {
    const members = this.#members
    Object.assign(this.#counts, ZERO)
    const before = members.map(({ cpuSeconds }) => cpuSeconds)
    const startedAt = performance.now()
    const note = await work()
    const cpu = members.map(({ cpuSeconds }, index) => cpuSeconds - (before[index] ?? 0))
    const { connects, redirects, refusals, slowestMs, lists, short, empty, failed } = this.#counts
    this.hasFailed ||= short + empty > 0 || (lists > 0 && failed === lists)
    const lines = [
      `${name}: ${secondsSince(startedAt)} s${note && `; ${note}`}`,
      `CPU ${perMember(cpu, 1)} s; RSS ${perMember(members.map(({ rssMib }) => rssMib))} MiB, peak ${perMember(members.map(({ peakMib }) => peakMib))}; connections ${perMember(await this.#connections())}`,
      `${connects} connects, ${redirects} redirects, ${refusals} refusals, slowest registration ${Math.round(slowestMs)} ms`,
      `${lists} lists: ${short} short, ${empty} empty, ${failed} failed; expiries logged so far ${perMember(members.map((member) => member.countLogged('instance_expired')))}`,
    ]
    console.log(lines.join('\n  '))
  }

  #connections(): Promise<readonly number[]> {
    return Promise.all(this.#members.map((member) => member.metric(/^cairn_grpc_connections\b/)))
  }

  /** Waits until all clients have registered, and every running member has all instances. */
  async #awaitRegistered(): Promise<string> {
    const startedAt = performance.now()
    do {
      if (performance.now() - startedAt > REGISTER_WITHIN_MS)
        throw new Error('instances are missing')
      await sleep(500)
    } while (
      !this.#clients.every(({ isRegistered }) => isRegistered) ||
      (await Promise.all(this.#members.map(isComplete))).includes(false)
    )
    return `all registered after ${secondsSince(startedAt)} s`
  }

  async #restartAll(): Promise<string> {
    const [stops, starts]: [number[], number[]] = [[], []]
    for (const member of this.#members) {
      stops.push(await member.stop('SIGTERM'))
      starts.push(await member.start(this.#program))
    }
    this.#restartedAt = performance.now()
    const times = `stopped after ${perMember(stops, 1)} s; ready after ${perMember(starts, 1)} s`
    return `${times}; ${await this.#awaitRegistered()}`
  }

  async #awaitBalance(): Promise<string> {
    const share = connections / this.#members.length
    while (performance.now() - this.#restartedAt < BALANCE_WITHIN_MS) {
      if ((await this.#connections()).every((count) => Math.abs(count - share) <= 0.2 * share)) {
        const note = `within 20% ${secondsSince(this.#restartedAt)} s after the last start`
        await this.#awaitQuiet()
        return note
      }
      await sleep(2_000)
    }
    this.hasFailed = true
    return 'NOT BALANCED'
  }

  /** Waits until no client has been redirected for three rounds of rebalancing. */
  async #awaitQuiet(): Promise<void> {
    for (let seen = -1; seen !== this.#counts.redirects; await sleep(15_000)) {
      if (performance.now() - this.#restartedAt > 2 * BALANCE_WITHIN_MS)
        throw new Error('clients keep moving')
      seen = this.#counts.redirects
    }
  }

  async #readLists(member: BenchMember): Promise<void> {
    for (; ; await sleep(LIST_INTERVAL_MS)) {
      if (!member.isUp) continue
      const service = serviceName(Math.floor(Math.random() * services))
      const found = await member
        .request(`/nacos/v1/ns/instance/list?serviceName=${service}&healthyOnly=true`)
        .then((response) => response.json() as Promise<{ readonly hosts?: readonly unknown[] }>)
        .then(
          ({ hosts }) => hosts?.length,
          () => undefined,
        )
      if (found === undefined && !member.isUp) continue
      this.#counts.lists++
      if (found === undefined) this.#counts.failed++
      else if (found === 0) this.#counts.empty++
      else if (found < INSTANCES_PER_SERVICE) this.#counts.short++
    }
  }
}

async function publish(member: BenchMember): Promise<string> {
  const startedAt = performance.now()
  const latencies: number[] = []
  let sent = 0
  let failed = 0
  const publisher = async (): Promise<void> => {
    for (let at = startedAt; at - startedAt < PUBLISH_MS; at = performance.now()) {
      const body = new URLSearchParams({
        dataId: `d${++sent % 500}`,
        group: 'G',
        content: `hello ${sent}`,
      })
      const text = await member.request('/nacos/v1/cs/configs', { method: 'POST', body }).then(
        (response) => response.text(),
        () => '',
      )
      if (text === 'true') latencies.push(performance.now() - at)
      else failed++
    }
  }
  await Promise.all(Array.from({ length: PUBLISHERS }, publisher))
  const perSecond = Math.round((1_000 * latencies.length) / (performance.now() - startedAt))
  const p99 = latencies.toSorted((a, b) => a - b)[Math.floor(0.99 * latencies.length)] ?? NaN
  return `${perSecond} publishes per second, p99 ${Math.round(p99)} ms, ${failed} failed`
}

async function main(): Promise<number> {
  // A connection's second registration in a service would replace its first.
  const isValid =
    instances > 0 &&
    connections >= INSTANCES_PER_SERVICE &&
    steps.every((step) => STEPS.some((known) => known === step))
  if (options.help === true || !isValid) {
    console.log(USAGE)
    return isValid ? 0 : 2
  }
  await using stack = new AsyncDisposableStack()
  const program = resolve(options.cairn ?? stack.use(await buildServer(undefined)).command)
  const directory = mkdtempSync(join(tmpdir(), 'cairn-cluster-'))
  if (options.keep !== true) stack.defer(() => rmSync(directory, { recursive: true }))
  console.log(`${describeMachine()}; ${program}; data in ${directory}`)
  const members = await startMembers(resolve(options.from ?? program), directory, stack)
  const bench = new ClusterBench(members, program)
  await bench.run()
  return bench.hasFailed ? 1 : 0
}

process.exit(await main())
