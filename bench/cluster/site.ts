import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startListener } from './listener.ts'
import { BenchProcess, run, sleep, until } from '../process.ts'
import { FleetClient, instanceAddress, INSTANCES_PER_SERVICE, serviceName } from './fleet.ts'
import type { BenchMember } from './members.ts'

/** The size of a tenth of the site, which also has one database pair. */
const TENTH = { clients: 100, checkedServices: 100, queriesPerMember: 100 }
const INSTANCES_PER_CLIENT = 20
const DNS_PORT = 5300
const CLIENT_DOWN_MS = 5_000
/** The default check has a random interval, so one host's time says little. */
const SILENT_HOSTS = 20

const range = (length: number): number[] => Array.from({ length }, (_, index) => index)
const checkedAddress = (index: number): string => `127.50.${index >> 8}.${index & 255}`
const pairOf = (index: number): readonly [string, string] => [
  `127.60.${index}.1`,
  `127.60.${index}.2`,
]
const redis = (host: string, ...command: readonly string[]): Promise<string> =>
  run(['redis-cli', '-h', host, ...command])

/** The applications, hosts and databases around a cluster, all on loopback addresses. */
export class Site {
  readonly #members: readonly BenchMember[]
  readonly #tenths: number
  readonly #directory: string
  readonly #clients: readonly FleetClient[]
  #deployments = 0

  constructor(members: readonly BenchMember[], tenths: number, directory: string) {
    this.#members = members
    this.#tenths = tenths
    this.#directory = directory
    const hosts = members.map(({ host }) => host)
    const counts = { connects: 0, redirects: 0, refusals: 0, slowestMs: 0 }
    const count = TENTH.clients * tenths
    this.#clients = range(count).map((client) => {
      const own = range(INSTANCES_PER_CLIENT).map((nth) => client + nth * count)
      return new FleetClient(client, hosts, own, counts)
    })
  }

  /** Registers everything, and waits until all of it is healthy on every member. */
  async start(stack: AsyncDisposableStack): Promise<void> {
    const { port } = stack.use(await startListener())
    const checked = range(TENTH.checkedServices * this.#tenths)
    const left = checked.values()
    const declareChecked = async (member: BenchMember): Promise<void> => {
      for (const service of left) {
        const first = service * INSTANCES_PER_SERVICE
        await member.declare(`web-${service}`, {
          instances: range(INSTANCES_PER_SERVICE).map(
            (n) => `${checkedAddress(first + n)}:${port}`,
          ),
          check: { type: service % 2 === 0 ? 'tcp' : 'http' },
        })
      }
    }
    await Promise.all(this.#members.flatMap((member) => range(8).map(() => declareChecked(member))))
    for (const pair of range(this.#tenths)) await this.#startDatabase(pair, stack)
    for (const client of this.#clients) void client.run()

    const registered = this.#clients.length * INSTANCES_PER_CLIENT
    const total = registered + checked.length * INSTANCES_PER_SERVICE + 2 * this.#tenths
    for (const member of this.#members) {
      await until(async () => {
        await sleep(500)
        return (await member.metric(/^cairn_instances\{(?!.*(false|unhealthy))/)) === total
      }, 300)
    }
    const names = [
      ...range(registered / INSTANCES_PER_SERVICE).map(serviceName),
      ...checked.map((service) => `web-${service}`),
    ]
    writeFileSync(this.#queryFile, names.map((name) => `${name}.nacos A\n`).join(''))
  }

  /** Deploys, publishes and resolves for a while. Returns a summary of the DNS traffic. */
  async work(seconds: number): Promise<string> {
    const deployments = setInterval(() => void this.#deploy(), 10_000 / this.#tenths)
    const rate = TENTH.queriesPerMember * this.#tenths
    const flags = ['-p', DNS_PORT, '-d', this.#queryFile, '-Q', rate, '-l', seconds].map(String)
    const reports = await Promise.all(
      this.#members.map(({ host }) => run(['dnsperf', '-s', host, ...flags], (seconds + 30) * 1e3)),
    )
    clearInterval(deployments)
    const sum = (pattern: RegExp): number =>
      reports.reduce((total, report) => total + Number(pattern.exec(report)?.[1]), 0)
    return `${sum(/NOERROR (\d+)/)} of ${sum(/Queries sent:\s+(\d+)/)} DNS queries were answered`
  }

  /** Kills the client that no deployment restarts. Returns the seconds until it has left DNS. */
  killClient(): Promise<number> {
    const address = instanceAddress(0)
    const isGone = (addresses: readonly string[]): boolean => !addresses.includes(address)
    return this.#timeChange(serviceName(0), isGone, async () => {
      void this.#clients[0]?.restart(60_000)
    })
  }

  /** Drops all packets to some checked hosts. Returns the seconds until each has left DNS. */
  silenceHosts(): Promise<readonly number[]> {
    const hosts = range(SILENT_HOSTS).map((nth) => checkedAddress(nth * INSTANCES_PER_SERVICE + 1))
    const drop = `add table inet site; add chain inet site i { type filter hook input priority 0; };
      add rule inet site i ip daddr { ${hosts.join()} } drop`
    let dropped: Promise<string> | undefined
    const silence = (): Promise<string> => (dropped ??= run(['nft', drop]))
    return Promise.all(
      hosts.map((host, service) =>
        this.#timeChange(`web-${service}`, (addresses) => !addresses.includes(host), silence),
      ),
    )
  }

  /** Stops a primary and promotes its replica. Returns the seconds until DNS has followed. */
  failOver(): Promise<number> {
    const [primary, replica] = pairOf(0)
    const promote = async (): Promise<void> => {
      await redis(primary, 'shutdown', 'nosave')
      await redis(replica, 'replicaof', 'no', 'one')
    }
    return this.#timeChange('db-0', (addresses) => addresses.join() === replica, promote)
  }

  get #queryFile(): string {
    return join(this.#directory, 'queries')
  }

  async #startDatabase(pair: number, stack: AsyncDisposableStack): Promise<void> {
    const [primary, replica] = pairOf(pair)
    for (const host of [primary, replica]) {
      const files = ['--dir', this.#directory, '--dbfilename', `${host}.rdb`]
      const command = ['redis-server', '--bind', host, '--protected-mode', 'no', ...files]
      const isReady = async (): Promise<boolean> => (await redis(host, 'ping')).includes('PONG')
      stack.use(await BenchProcess.start({ name: 'redis', command, isReady }))
    }
    await redis(replica, 'replicaof', primary, '6379')
    await this.#members[0]?.declare(`db-${pair}`, {
      instances: [`${primary}:6379`, `${replica}:6379`],
      check: { type: 'redis' },
      route: 'role=primary',
    })
  }

  async #deploy(): Promise<void> {
    const turn = this.#deployments++
    // Neighbours share their services, so consecutive deployments take clients that are far apart.
    void this.#clients[1 + ((turn * 7) % (this.#clients.length - 1))]?.restart(CLIENT_DOWN_MS)
    const body = new URLSearchParams({ dataId: `d${turn % 50}`, group: 'G', content: `v=${turn}` })
    const member = this.#members[turn % this.#members.length]
    const response = await member?.request('/nacos/v1/cs/configs', { method: 'POST', body })
    const text = await response?.text()
    if (text !== 'true') console.log(`a publish failed: ${text}`)
  }

  /** Returns the seconds from the end of `cause` until every member's answer has changed. */
  async #timeChange(
    service: string,
    hasChanged: (addresses: readonly string[]) => boolean,
    cause: () => Promise<unknown>,
  ): Promise<number> {
    const resolvers = this.#members.map(({ host }) => {
      const resolver = new Resolver()
      resolver.setServers([`${host}:${DNS_PORT}`])
      return resolver
    })
    const isEverywhere = async (isExpected: boolean): Promise<boolean> => {
      const lookups = resolvers.map((resolver) => resolver.resolve4(`_all.${service}.nacos`))
      const answers = await Promise.all(lookups).catch(() => undefined)
      return answers?.every((addresses) => hasChanged(addresses) === isExpected) === true
    }
    await until(() => isEverywhere(false))
    await cause()
    return until(() => isEverywhere(true))
  }
}
