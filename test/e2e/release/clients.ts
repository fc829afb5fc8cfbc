/** The clients of a released service: one that uses DNS, and one that subscribes as Nacos' do. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Nacos, type Instance } from '../../../src/client/index.ts'
import { DnsClient, queryOverTcp, rcodeOf } from '../../support/dns-client.ts'
import { eventually } from '../../support/server.ts'
import type { Site } from '../risks/site.ts'
import type { Backends } from './backends.ts'
import type { Release } from './draw-release.ts'
import { listNames, serviceOf } from './service-file.ts'

const LOOKUP_PAUSE_MS = 40
/** A large switch takes several writes, and the states between them last only milliseconds. */
const LARGE_LOOKUP_PAUSE_MS = 8

/** Where a client would have sent a request. */
export interface Choice {
  readonly client: 'DNS' | 'Nacos'
  /** Undefined if the client had no address. */
  readonly host: string | undefined
  readonly wasRunning: boolean
}

export class Clients implements AsyncDisposable {
  /** Each distinct choice since `start`. */
  readonly #choices = new Map<string, Choice>()
  readonly #site: Site
  readonly #release: Release
  readonly #backends: Backends
  readonly #nacos: Nacos
  readonly #end = new AbortController()
  readonly #loops: Promise<void>[] = []
  #onChoice: ((choice: Choice) => void) | undefined
  #list: readonly Instance[] | undefined

  constructor(site: Site, release: Release, backends: Backends) {
    this.#site = site
    this.#release = release
    this.#backends = backends
    // The subscriber is at another member than the command, if there is one.
    const { url } = site.server(site.pickMember(release.members[0] + 1))
    this.#nacos = new Nacos(url, { timeout: 60_000, log: () => undefined })
    this.#loops.push(this.#subscribe())
  }

  get choices(): readonly Choice[] {
    return [...this.#choices.values()]
  }

  /** The instances that the subscriber has now. */
  get list(): readonly Instance[] {
    return this.#list ?? []
  }

  /** Begins to record choices. */
  async start(onChoice: (choice: Choice) => void): Promise<void> {
    await eventually(() => {
      if (this.#list === undefined) throw new Error('the subscriber got no list')
    })
    this.#onChoice = onChoice
    this.#loops.push(...this.#site.servers.map(({ dns }) => this.#lookUp(dns)))
  }

  /** Returns the sorted addresses of each name on each member. */
  async listAnswers(): Promise<readonly (readonly string[])[]> {
    const questions = this.#site.servers.flatMap(({ dns }) =>
      listNames(this.#release).map((name) => queryOverTcp(dns, `_all.${name}`, 'A')),
    )
    return (await Promise.all(questions)).map(({ answers = [] }) =>
      answers.flatMap((record) => (record.type === 'A' ? record.data : [])).toSorted(),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort()
    await this.#nacos.close()
    await Promise.all(this.#loops)
  }

  async #subscribe(): Promise<void> {
    for await (const list of this.#nacos.watch(serviceOf(this.#release))) {
      this.#list = list
      const usable = list.filter(isUsable).map(({ ip }) => ip)
      this.#record('Nacos', usable)
    }
  }

  async #lookUp(port: number): Promise<void> {
    const { features, disturbance } = this.#release
    const pauseMs = features.has('large') ? LARGE_LOOKUP_PAUSE_MS : LOOKUP_PAUSE_MS
    using dns = new DnsClient(port)
    while (!this.#end.signal.aborted) {
      for (const name of listNames(this.#release)) {
        // While a server is down or starts, a resolver asks the next one.
        const mayBeDown = disturbance === 'server killed'
        const response = await dns.query(name, 'A', 1_000).catch(() => undefined)
        if (response === undefined || (mayBeDown && rcodeOf(response) === 'SERVFAIL')) continue
        const { answers = [] } = response
        const hosts = answers.flatMap((record) => (record.type === 'A' ? record.data : []))
        this.#record('DNS', hosts)
      }
      await sleep(pauseMs * this.#site.servers.length)
    }
  }

  #record(client: Choice['client'], hosts: readonly string[]): void {
    if (this.#onChoice === undefined) return
    for (const host of hosts.length > 0 ? hosts : [undefined]) {
      const wasRunning = host !== undefined && this.#backends.isRunning(host)
      this.#choices.set(`${client} ${host} ${wasRunning}`, { client, host, wasRunning })
      this.#onChoice({ client, host, wasRunning })
    }
  }
}

export function isUsable({ healthy, enabled, weight }: Instance): boolean {
  return healthy && enabled && weight > 0
}
