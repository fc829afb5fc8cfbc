import { Resolver } from 'node:dns/promises'
import { Agent } from 'node:http'
import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { systemErrorCode } from '../../src/kernel/errors.ts'
import { subscribe } from '../../test/adapters/grpc/requests.ts'
import { RawGrpc } from '../hostile/raw-grpc.ts'
import { sleep } from '../process.ts'
import { send } from './site.ts'

/** Prometheus' default timeout. Like Prometheus, the observer keeps its connection. */
const SCRAPE_MS = 10_000

interface Push {
  readonly serviceInfo?: {
    readonly name: string
    readonly hosts: readonly { readonly ip: string; readonly healthy: boolean }[]
  }
}

/** Watches one server as its callers do, by DNS and by pushes, and as its monitoring does. */
export class Observer {
  /** When each address was first missing from a DNS answer. */
  readonly unresolved: Map<string, number> = new Map()
  /** When a push first omitted each address or called it unhealthy. */
  readonly unhealthy: Map<string, number> = new Map()
  /** When a push first omitted each address. */
  readonly removed: Map<string, number> = new Map()
  /** When a scrape first showed each problem. */
  readonly problems: Map<string, number> = new Map()
  readonly counts = { answers: 0, failedQueries: 0, scrapes: 0, failedScrapes: 0 }
  readonly #host: string
  readonly #services: ReadonlyMap<string, readonly string[]>

  /** `services` has the addresses that each service should have. */
  constructor(host: string, services: ReadonlyMap<string, readonly string[]>) {
    this.#host = host
    this.#services = services
  }

  async start(): Promise<void> {
    const connection = await RawGrpc.open(9848, '127.0.0.2', this.#host)
    connection.acknowledgesPushes = true
    connection.onClose = () => this.problems.set('subscriber_disconnected', performance.now())
    connection.onPush = (_type, body) => {
      const { name = '', hosts = [] } = (JSON.parse(body) as Push).serviceInfo ?? {}
      this.#compare(
        name,
        hosts.map(({ ip }) => ip),
        this.removed,
      )
      this.#compare(
        name,
        hosts.flatMap(({ ip, healthy }) => (healthy ? ip : [])),
        this.unhealthy,
      )
    }
    for (const name of this.#services.keys()) {
      const body = JSON.stringify(subscribe(name))
      await connection.call(encodeGrpcFrame('SubscribeServiceRequest', body), 1)
    }
    void this.#resolve()
    void this.#scrape()
  }

  #compare(service: string, found: readonly string[], missing: Map<string, number>): void {
    for (const ip of this.#services.get(service) ?? []) {
      if (!found.includes(ip)) missing.getOrInsert(ip, performance.now())
    }
  }

  async #resolve(): Promise<never> {
    const resolver = new Resolver({ timeout: 3_000, tries: 1 })
    resolver.setServers([this.#host])
    const query = async (name: string): Promise<void> => {
      const found = await resolver.resolve4(`${name}.nacos`).catch((error: unknown) => {
        return ['ENOTFOUND', 'ENODATA'].includes(systemErrorCode(error) ?? '') ? [] : undefined
      })
      this.counts[found ? 'answers' : 'failedQueries']++
      if (found !== undefined) this.#compare(name, found, this.unresolved)
    }
    for (;;) {
      for (const name of this.#services.keys()) {
        void query(name)
        await sleep(10)
      }
    }
  }

  async #scrape(): Promise<never> {
    const agent = new Agent({ keepAlive: true, localAddress: '127.0.0.3' })
    for (; ; await sleep(SCRAPE_MS)) {
      const text = await send(this.#host, 'GET /metrics', agent, SCRAPE_MS)
      this.counts[text ? 'scrapes' : 'failedScrapes']++
      for (const [, code = ''] of text?.matchAll(
        /^cairn_server_problems\{.*problem="(\w+)".* [1-9]/gm,
      ) ?? []) {
        this.problems.getOrInsert(code, performance.now())
      }
    }
  }
}
