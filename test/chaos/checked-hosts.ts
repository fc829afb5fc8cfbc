import { once } from 'node:events'
import { createServer } from 'node:http'
import { Redis } from '../support/databases/redis.ts'
import { eventually } from '../support/eventually.ts'
import type { Network } from '../support/network.ts'
import { HttpClient } from './clients.ts'
import type { Run } from './history.ts'
import * as site from './site.ts'

const WEB_PORT = 8_080
const REDIS_PORT = 6_379

/** The web hosts and the database pair that the members check. */
export class CheckedHosts {
  /** The web hosts that respond with 503. */
  failing: readonly string[] = []
  readonly #run: Run
  #pair: readonly [primary: Redis, replica: Redis]

  private constructor(run: Run, primary: Redis, replica: Redis) {
    this.#run = run
    this.#pair = [primary, replica]
    run.history.primaries.push({ address: primary.host, start: 0 })
  }

  /** Starts the hosts and defines all services. */
  static async start(run: Run, network: Network): Promise<CheckedHosts> {
    const addresses = [...site.WEB_HOSTS, site.STANDBY, ...site.DATABASE_HOSTS]
    for (const address of addresses) network.addOwnAddress(address)
    const primary = await Redis.start({ host: site.DATABASE_HOSTS[0], port: REDIS_PORT })
    const replica = await primary.startReplica({ host: site.DATABASE_HOSTS[1], port: REDIS_PORT })
    const hosts = new CheckedHosts(run, primary, replica)
    const web = createServer(({ socket }, response) => {
      response.writeHead(hosts.failing.includes(socket.localAddress ?? '') ? 503 : 200).end()
    })
    await once(web.listen(WEB_PORT, '0.0.0.0'), 'listening')
    await defineServices()
    return hosts
  }

  /** Kills the primary and promotes the replica. After `outage`, the old primary follows it. */
  async failOver(outage: Promise<void>): Promise<void> {
    const [primary, replica] = this.#pair
    const { primaries } = this.#run.history
    for (const term of primaries) term.end ??= this.#run.now()
    await primary.kill()
    primaries.push({ address: replica.host, start: this.#run.now() })
    await replica.promote()
    this.#pair = [replica, primary]
    await outage
    await primary.start('--replicaof', replica.host, `${REDIS_PORT}`)
  }
}

async function defineServices(): Promise<void> {
  const web = {
    instances: [
      ...site.WEB_HOSTS.map((host) => `${host}:${WEB_PORT}`),
      { address: `${site.STANDBY}:${WEB_PORT}`, standby: true },
    ],
    check: { type: 'http', interval: '1s', timeout: '900ms' },
  }
  const definitions = {
    ...Object.fromEntries(site.WEB_SERVICES.map((name) => [name, web])),
    [site.DATABASE_SERVICE]: {
      instances: site.DATABASE_HOSTS.map((host) => `${host}:${REDIS_PORT}`),
      check: { type: 'redis' },
      route: 'role=primary',
    },
    [site.STATIC_SERVICE]: { check: { type: 'none' } },
    [site.REGISTER_SERVICE]: { check: { type: 'none' } },
  }
  const client = new HttpClient()
  for (const [serviceName, definition] of Object.entries(definitions)) {
    const query = new URLSearchParams({ serviceName, definition: JSON.stringify(definition) })
    await eventually(async () => {
      const reply = await client.send('a', `PUT /cairn/v1/service/definition?${query.toString()}`)
      if (reply.status !== 200) throw new Error(`cannot define ${serviceName}: ${reply.text}`)
    })
  }
}
