// Asks every member for names, lists, the counter and its status, as consumers and operators do.
import { setTimeout as sleep } from 'node:timers/promises'
import type { OverviewResponse } from '../../src/api/overview.ts'
import type { ProblemCode } from '../../src/core/cluster/problem-codes.ts'
import { DnsClient, rcodeOf } from '../support/dns-client.ts'
import { applicationServices } from './applications.ts'
import { HttpClient } from './clients.ts'
import type { Answer, Run, Status } from './history.ts'
import * as site from './site.ts'
import { COUNTER_PATH } from './writers.ts'

const ROUND_MS = 500
const STATUS_MS = 2_000
const DNS_TIMEOUT_MS = 1_000
/** With many clients, each round asks for the next few of their services. */
const APPLICATIONS_PER_ROUND = 6
const STALL_MS = 1_000
const OUTAGES: ReadonlySet<string> = new Set<ProblemCode>(['no_quorum', 'data_lost', 'etcd_full'])
/** Lasting problems that name a member without admitting that its answers may be wrong. */
const HARMLESS: ReadonlySet<string> = new Set<ProblemCode>([
  'crash_loop',
  'disk_low',
  'forwarding_down',
  'upstream_down',
])

export async function observe(run: Run): Promise<void> {
  const observers = run.members.map((member) => new Observer(run, member))
  await Promise.all([recordStalls(run), ...observers.map((observer) => observer.work())])
}

async function recordStalls(run: Run): Promise<void> {
  while (!run.isOver) {
    const start = run.now()
    await sleep(100)
    if (run.now() - start > STALL_MS) run.history.stalls.push({ start, end: run.now() })
  }
}

class Observer {
  readonly #run: Run
  readonly #member: site.MemberName
  readonly #dns: DnsClient
  readonly #http = new HttpClient()

  constructor(run: Run, member: site.MemberName) {
    this.#run = run
    this.#member = member
    this.#dns = new DnsClient(53, site.MEMBERS[member])
  }

  async work(): Promise<void> {
    const applications = applicationServices(this.#run.history.schedule.clients)
    const count = Math.min(APPLICATIONS_PER_ROUND, applications.length)
    const nextApplications = (round: number): readonly string[] =>
      Array.from({ length: count }, (_, i) => {
        return applications[(round * count + i) % applications.length] ?? ''
      })
    const fixed = [...site.WEB_SERVICES, site.DATABASE_SERVICE, site.STATIC_SERVICE]
    await Promise.all([
      this.#repeat(ROUND_MS, async (round) => {
        const services = [...fixed, ...nextApplications(round)]
        await Promise.all(services.map((name) => this.#ask(name, round % 3 === 2 ? 'SRV' : 'A')))
      }),
      this.#repeat(2 * ROUND_MS, async (round) => {
        for (const name of nextApplications(round)) await this.#ask(name, 'list')
      }),
      this.#repeat(ROUND_MS, () => this.#readCounter()),
      this.#repeat(STATUS_MS, () => this.#readStatus()),
    ])
  }

  async #repeat(intervalMs: number, action: (round: number) => Promise<void>): Promise<void> {
    for (let round = 0; !this.#run.isOver; round++) {
      await Promise.all([action(round), sleep(intervalMs)])
    }
  }

  async #ask(service: string, via: Answer['via']): Promise<void> {
    const start = this.#run.now()
    const found = await (via === 'list' ? this.#list(service) : this.#resolve(service, via))
    const question = { member: this.#member, service, via, start, end: this.#run.now() }
    this.#run.history.answers.push({ ...question, addresses: undefined, ...found })
  }

  async #resolve(service: string, type: 'A' | 'SRV'): Promise<Partial<Answer>> {
    const response = await this.#dns
      .query(`${type === 'A' ? '_all.' : ''}${service}.nacos`, type, DNS_TIMEOUT_MS, 1_232)
      .catch(() => undefined)
    if (response === undefined || rcodeOf(response) === 'SERVFAIL') return {}
    const addresses = (response.answers ?? []).flatMap((record) => {
      if (record.type === 'A') return record.data
      // An SRV target looks like `10-1-0-7.nacos`.
      return record.type === 'SRV' ? record.data.target.split(/[-.]/, 4).join('.') : []
    })
    return { addresses }
  }

  async #list(service: string): Promise<Partial<Answer>> {
    type List = { readonly hosts: readonly { readonly ip: string; readonly healthy: boolean }[] }
    const list = await this.#get<List>(`/nacos/v1/ns/instance/list?serviceName=${service}`)
    if (list === undefined) return {}
    return {
      addresses: list.hosts.filter(({ healthy }) => healthy).map(({ ip }) => ip),
      unhealthy: list.hosts.filter(({ healthy }) => !healthy).map(({ ip }) => ip),
    }
  }

  async #readCounter(): Promise<void> {
    const time = this.#run.now()
    const { status, text, member } = await this.#http.send(this.#member, `GET ${COUNTER_PATH}`)
    const value = status === 200 ? Number(text) : 0
    if (status === 200 || status === 404)
      this.#run.history.counterReads.push({ member, time, value })
  }

  /** Reads the names and problems that `cairn status`, the console and the metrics show. */
  async #readStatus(): Promise<void> {
    const [ready, overview] = await Promise.all([
      this.#http.send(this.#member, 'GET /readyz'),
      this.#get<OverviewResponse>('/cairn/v1/overview'),
    ])
    const problems: Status['problems'] = [
      ...(overview?.needs ?? [])
        .filter(({ namespace }) => namespace !== null)
        .map(({ code, name }) => ({ code, subjects: [name ?? ''] })),
      ...(overview?.problems ?? [])
        .filter(({ code }) => !HARMLESS.has(code))
        .map(({ code, members, services = [] }) => ({
          code,
          subjects: OUTAGES.has(code)
            ? this.#run.members
            : [...members, ...services.map(({ name }) => name)],
        })),
    ]
    const isReady = ready.status === 200 && overview !== undefined
    const time = this.#run.now()
    this.#run.history.statuses.push({ member: this.#member, time, isReady, problems })
  }

  async #get<T>(path: string): Promise<T | undefined> {
    const { status, text } = await this.#http.send(this.#member, `GET ${path}`)
    return status === 200 ? (JSON.parse(text) as T) : undefined
  }
}
