import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SimRandom } from '../sim/random.ts'
import { Redis } from '../support/databases/redis.ts'
import { eventually } from '../support/eventually.ts'
import { withBrackets, type Network } from '../support/network.ts'
import { HttpClient } from './clients.ts'
import type { Run } from './history.ts'
import * as site from './site.ts'

const WEB_PORT = 8_080
const REDIS_PORT = 6_379
/** The share of the check's timeout that a slow host takes. */
const SLOWNESS = 0.5

/** The web hosts and the database pair that the members check. */
export class CheckedHosts {
  readonly #run: Run
  #pair: readonly [primary: Redis, replica: Redis]

  private constructor(run: Run, primary: Redis, replica: Redis) {
    this.#run = run
    this.#pair = [primary, replica]
    run.history.primaries.push({ address: site.identifyHost(primary.host), start: 0 })
  }

  /** Starts the hosts and defines all services. */
  static async start(run: Run, network: Network): Promise<CheckedHosts> {
    for (const host of site.CHECKED_HOSTS) network.addOwnAddress(site.addressOf(run.site, host))
    const redisAt = (host: string) => ({ host: site.addressOf(run.site, host), port: REDIS_PORT })
    const primary = await Redis.start(redisAt(site.DATABASE_HOSTS[0]))
    const replica = await primary.startReplica(redisAt(site.DATABASE_HOSTS[1]))
    const delayMs = SLOWNESS * site.timingOf(run.site, 'web').timeoutMs
    const web = createServer(({ socket }, response) => {
      const host = site.identifyHost(socket.localAddress ?? '')
      const faults = [...run.activeFaults]
      const fails = faults.some((each) => each.kind === 'hosts-fail' && each.hosts.includes(host))
      const respond = (): void => void response.writeHead(fails ? 503 : 200).end()
      if (faults.some(({ kind }) => kind === 'hosts-slow')) setTimeout(respond, delayMs)
      else respond()
    })
    await once(web.listen(WEB_PORT, site.uses(run.site, 'ipv6') ? '::' : '0.0.0.0'), 'listening')
    await defineServices(run)
    return new CheckedHosts(run, primary, replica)
  }

  /** Lets the primary delay its responses for as long as `isActive` returns true. */
  async slowDatabaseDown(isActive: () => boolean): Promise<void> {
    const delayMs = SLOWNESS * site.timingOf(this.#run.site, 'database').timeoutMs
    while (isActive()) {
      await this.#pair[0].run('CLIENT', 'PAUSE', `${delayMs}`)
      // A check must be able to finish between two pauses.
      await sleep(delayMs + 500)
    }
  }

  /** Kills the primary and promotes the replica. After `outage`, the old primary follows it. */
  async failOver(outage: Promise<void>): Promise<void> {
    const [primary, replica] = this.#pair
    const { primaries } = this.#run.history
    for (const term of primaries) term.end ??= this.#run.now()
    await primary.kill()
    primaries.push({ address: site.identifyHost(replica.host), start: this.#run.now() })
    await replica.promote()
    this.#pair = [replica, primary]
    await outage
    await primary.start('--replicaof', replica.host, `${REDIS_PORT}`)
  }
}

/** Acts as an operator who drains one web host at a time, for one service or as a whole. */
export async function runDrains(run: Run, random: SimRandom): Promise<void> {
  const client = new HttpClient(run)
  const idle = async (): Promise<number> => {
    const until = run.now() + random.between(5_000, 30_000)
    while (!run.isOver && run.now() < until) await sleep(500)
    return run.now()
  }
  for (let start = await idle(); !run.isOver; start = await idle()) {
    const service = random.pick(site.WEB_SERVICES)
    const address = random.pick(site.WEB_HOSTS)
    const isWhole = random.pick([false, true])
    const ip = registeredHost(run, address)
    const route = isWhole
      ? `hosts/drain?ip=${ip}&keep=true`
      : `instance/drain?serviceName=${service}&ip=${ip}&port=${WEB_PORT}`
    const send = async (method: string): Promise<number> => {
      for (; !run.isOver; await sleep(500)) {
        const line = `${method} /cairn/v1/${route}&acceptAll=true`
        const { status, text } = await client.send(random.pick(run.members), line)
        // A host's drain reports the parts that have failed with status 200.
        if (status === 200 && !/"(?:error|mayBeKept)"/.test(text)) break
      }
      return run.now()
    }
    const certain = { start: await send('POST'), end: await idle() }
    const end = await send('DELETE')
    for (const name of isWhole ? site.WEB_SERVICES : [service]) {
      run.history.drains.push({ service: name, address, start, certain, end })
    }
  }
}

function registeredHost(run: Run, host: string): string {
  return site.uses(run.site, 'names') ? site.hostNameOf(host) : site.addressOf(run.site, host)
}

function formatTiming({ intervalMs, timeoutMs }: Partial<site.CheckTiming>): object {
  return { interval: intervalMs && `${intervalMs}ms`, timeout: timeoutMs && `${timeoutMs}ms` }
}

async function defineServices(run: Run): Promise<void> {
  const timings = site.TIMINGS[run.site.timing]
  const webAddress = (host: string): string =>
    `${withBrackets(registeredHost(run, host))}:${WEB_PORT}`
  const web = {
    instances: [
      ...site.WEB_HOSTS.map(webAddress),
      { address: webAddress(site.STANDBY), standby: true },
    ],
    check: { type: 'http', ...formatTiming(timings.web) },
  }
  const definitions = {
    ...Object.fromEntries(site.WEB_SERVICES.map((name) => [name, web])),
    [site.DATABASE_SERVICE]: {
      instances: site.DATABASE_HOSTS.map(
        (host) => `${withBrackets(site.addressOf(run.site, host))}:${REDIS_PORT}`,
      ),
      check: { type: 'redis', ...formatTiming(timings.database) },
      route: 'role=primary',
    },
    [site.STATIC_SERVICE]: { check: { type: 'none' } },
    [site.REGISTER_SERVICE]: { check: { type: 'none' } },
  }
  const client = new HttpClient(run)
  for (const [serviceName, definition] of Object.entries(definitions)) {
    const query = new URLSearchParams({ serviceName, definition: JSON.stringify(definition) })
    await eventually(async () => {
      const reply = await client.send('a', `PUT /cairn/v1/service/definition?${query.toString()}`)
      if (reply.status !== 200) throw new Error(`cannot define ${serviceName}: ${reply.text}`)
    })
  }
}
