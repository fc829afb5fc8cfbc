// Asks every member for names, lists, the counter and its status, as consumers and operators do.
import { setTimeout as sleep } from 'node:timers/promises'
import type { OverviewResponse } from '../../src/api/overview.ts'
import type { ProblemCode } from '../../src/core/problems/problem-codes.ts'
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
/** Long enough for Cairn to try a second upstream server. */
const FORWARD_TIMEOUT_MS = 2_500
const DEAD_NAMES_PER_ROUND = 10
const STALL_MS = 1_000
const OUTAGES: ReadonlySet<string> = new Set<ProblemCode>([
  'no_quorum',
  'data_lost',
  'etcd_full',
  'writes_stalled',
])
/** Lasting problems that name a member without admitting that its answers may be wrong. */
const HARMLESS: ReadonlySet<string> = new Set<ProblemCode>([
  'conntrack_nearly_full',
  'crash_loop',
  'disk_low',
  'forwarding_down',
  'forwarding_failing',
  'member_unfit',
  'upstream_down',
  'versions_differ',
])

export async function observe(run: Run): Promise<void> {
  const observers = run.members.map((member) => new Observer(run, member))
  const tasks = [recordStalls(run), ...observers.map((observer) => observer.work())]
  if (site.uses(run.site, 'floating'))
    tasks.push(new Observer(run, 'a', site.FLOATING_ADDRESS).watchFloatingAddress())
  await Promise.all(tasks)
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
  readonly #http: HttpClient

  constructor(run: Run, member: site.MemberName, host: string = site.MEMBERS[member]) {
    this.#run = run
    this.#member = member
    this.#dns = new DnsClient(53, site.addressOf(run.site, host))
    this.#http = new HttpClient(run)
  }

  async watchFloatingAddress(): Promise<void> {
    const resolve = (): Promise<Partial<Answer>> => this.#resolve(site.WEB_SERVICES[0] ?? '', 'SRV')
    await this.#repeat(ROUND_MS, () => this.#record(site.FLOATING_ADDRESS, 'SRV', resolve))
  }

  async work(): Promise<void> {
    const { clients } = this.#run.history.schedule
    const applications = site.uses(this.#run.site, 'applications')
      ? applicationServices(clients)
      : []
    const domains = site.uses(this.#run.site, 'forwarding') ? Object.keys(site.UPSTREAMS) : []
    const count = Math.min(APPLICATIONS_PER_ROUND, applications.length)
    const nextApplications = (round: number): readonly string[] =>
      Array.from({ length: count }, (_, i) => {
        return applications[(round * count + i) % applications.length] ?? ''
      })
    const fixed = [...site.CHECKED_SERVICES, site.STATIC_SERVICE, site.UNKNOWN_SERVICE]
    await Promise.all([
      this.#repeat(ROUND_MS, async (round) => {
        const services = [...fixed, ...nextApplications(round)]
        await Promise.all(services.map((name) => this.#ask(name, round % 3 === 2 ? 'SRV' : 'A')))
      }),
      this.#repeat(2 * ROUND_MS, async (round) => {
        for (const name of nextApplications(round)) await this.#ask(name, 'list')
      }),
      ...domains.map((domain) =>
        this.#repeat(ROUND_MS, (round) =>
          this.#record(domain, 'A', () => this.#forward(`n${round}.${domain}`)),
        ),
      ),
      this.#repeat(ROUND_MS, (round) => this.#askDeadDomain(round)),
      this.#repeat(ROUND_MS, () => this.#readCounter()),
      this.#repeat(STATUS_MS, () => this.#readStatus()),
    ])
  }

  async #repeat(intervalMs: number, action: (round: number) => unknown): Promise<void> {
    for (let round = 0; !this.#run.isOver; round++) {
      await Promise.all([action(round), sleep(intervalMs)])
    }
  }

  #ask(service: string, wanted: Answer['via']): Promise<void> {
    // An address query returns only one of several host names.
    const hasNames = site.uses(this.#run.site, 'names') && site.WEB_SERVICES.includes(service)
    const via = hasNames ? 'SRV' : wanted
    return this.#record(service, via, () =>
      via === 'list' ? this.#list(service) : this.#resolve(service, via),
    )
  }

  async #record(
    service: string,
    via: Answer['via'],
    ask: () => Promise<Partial<Answer>>,
  ): Promise<void> {
    const start = this.#run.now()
    const found = await ask()
    const question = { member: this.#member, service, via, start, end: this.#run.now() }
    this.#run.history.answers.push({ ...question, addresses: undefined, ...found })
  }

  async #resolve(service: string, via: 'A' | 'SRV'): Promise<Partial<Answer>> {
    const isIpv6 = site.uses(this.#run.site, 'ipv6') && site.CHECKED_SERVICES.includes(service)
    const type = via === 'A' && isIpv6 ? 'AAAA' : via
    const response = await this.#dns
      .query(`${via === 'A' ? '_all.' : ''}${service}.nacos`, type, DNS_TIMEOUT_MS, 1_232)
      .catch(() => undefined)
    if (response === undefined || rcodeOf(response) === 'SERVFAIL') return {}
    const hosts = (response.answers ?? []).flatMap((record) => {
      if (record.type === 'A' || record.type === 'AAAA') return record.data
      return record.type === 'SRV' ? record.data.target : []
    })
    return { addresses: hosts.map(site.identifyHost) }
  }

  /** Asks for an outside name. No fault excuses a wrong address or a denial. */
  async #forward(name: string): Promise<Partial<Answer>> {
    const response = await this.#dns.query(name, 'A', FORWARD_TIMEOUT_MS).catch(() => undefined)
    if (response === undefined || rcodeOf(response) === 'SERVFAIL') return {}
    const [record] = response.answers ?? []
    if (record?.type === 'A' && record.data === site.OUTSIDE_ADDRESS)
      return { addresses: [site.OUTSIDE_ADDRESS] }
    const message = `${this.#member} gave a wrong answer for ${name}: ${rcodeOf(response)}`
    this.#run.history.failures.push({ time: this.#run.now(), message })
    return {}
  }

  #askDeadDomain(round: number): void {
    if (![...this.#run.activeFaults].some(({ kind }) => kind === 'dead-domain')) return
    for (let i = 0; i < DEAD_NAMES_PER_ROUND; i++)
      void this.#forward(`n${round}-${i}.${site.DEAD_DOMAIN}`)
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
      ...(overview?.problems ?? []).map(({ code, message, members, services = [] }) => {
        const named = HARMLESS.has(code) ? [] : [...members, ...services.map(({ name }) => name)]
        return { code, message, subjects: OUTAGES.has(code) ? this.#run.members : named }
      }),
    ]
    const hasFailed = overview === undefined
    const isReady = ready.status === 200 && !hasFailed
    const time = this.#run.now()
    this.#run.history.statuses.push({ member: this.#member, time, isReady, hasFailed, problems })
  }

  async #get<T>(path: string): Promise<T | undefined> {
    const { status, text } = await this.#http.send(this.#member, `GET ${path}`)
    return status === 200 ? (JSON.parse(text) as T) : undefined
  }
}
