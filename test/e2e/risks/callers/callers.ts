/** The callers of a round, and the hosts that a real server gives each of them. */
import { createSocket } from 'node:dgram'
import { DnsClient, queryOverTcp } from '../../../support/dns-client.ts'
import { sendRequest } from '../../../support/send-request.ts'
import type { TestServer } from '../../../support/server.ts'
import { EXTRA_NAMES, type Layout, type Service } from './layout.ts'

const PART_PREFIXES = ['_c-north.', '_c-south.', '_http._tcp.', '_grpc._tcp.']

export interface Caller {
  readonly service: Service
  /** A `part` is the name of one cluster or protocol. */
  readonly kind: 'main name' | 'extra name' | 'unasked name' | 'part' | 'subscriber'
  /** The DNS name, or the cluster to which a subscriber has limited its list. */
  readonly name: string
}

export type Answers = ReadonlyMap<Caller, readonly string[]>

interface ListedInstance {
  readonly ip: string
  readonly healthy: boolean
  readonly enabled: boolean
  readonly weight: number
}

export class Callers implements Disposable {
  readonly all: readonly Caller[]
  readonly #server: TestServer
  readonly #layout: Layout
  readonly #dns: DnsClient
  /** Receives the pushes for the subscriber, and ignores them. */
  readonly #pushes = createSocket('udp4').bind(0, '127.0.0.1')

  constructor(server: TestServer, layout: Layout) {
    this.#server = server
    this.#layout = layout
    this.#dns = new DnsClient(server.dns)
    this.all = listCallers(layout)
  }

  async ask(): Promise<Answers> {
    const asking = this.all.map(async (it) => [it, (await this.#askFor(it)).toSorted()] as const)
    return new Map(await Promise.all(asking))
  }

  [Symbol.dispose](): void {
    this.#dns[Symbol.dispose]()
    this.#pushes.close()
  }

  #askFor({ kind, name }: Caller): Promise<readonly string[]> {
    if (kind === 'subscriber') return this.#subscribe(name)
    if (kind === 'unasked name') return this.#peek(name)
    if (name.includes('._tcp.')) return this.#lookUpSrv(name)
    return this.#dns.addresses(`_all.${name}`)
  }

  /** Subscribes as a Java 1.x client does, or renews that subscription. */
  async #subscribe(cluster: string): Promise<readonly string[]> {
    const client = `clientIP=127.0.0.1&udpPort=${this.#pushes.address().port}`
    const query = `serviceName=${this.#layout.nameOf('web')}&clusters=${cluster}&${client}`
    const headers = { 'user-agent': 'Nacos-Java-Client:v1.4.1' }
    const url = `${this.#server.url}/nacos/v1/ns/instance/list?${query}`
    const response = await sendRequest(url, { headers })
    const { hosts } = (await response.json()) as { hosts: readonly ListedInstance[] }
    return hosts.filter((it) => it.healthy && it.enabled && it.weight > 0).map(({ ip }) => ip)
  }

  /** Reads a name's answer from `_why`, which does not count as a lookup of that name. */
  async #peek(name: string): Promise<readonly string[]> {
    const { answers = [] } = await queryOverTcp(this.#server.dns, `_why.${name}`, 'TXT')
    return answers.flatMap((record) => {
      const [verdict, address = ''] = record.type === 'TXT' ? [record.data].flat().map(String) : []
      return verdict === 'in' ? address.replace(/:\d+$/, '') : []
    })
  }

  async #lookUpSrv(name: string): Promise<readonly string[]> {
    const { additionals = [] } = await this.#dns.query(name, 'SRV', undefined, 4_096)
    return additionals.flatMap((record) => (record.type === 'A' ? record.data : []))
  }
}

function listCallers(layout: Layout): readonly Caller[] {
  const { askedNames, subscribedCluster } = layout
  const of = (service: Service, kind: Caller['kind'], label: string, prefix = ''): Caller => {
    return { service, kind, name: `${prefix}${layout.nameOf(label)}.nacos` }
  }
  const partsOf = (service: Service, label: string): readonly Caller[] =>
    PART_PREFIXES.map((prefix) => of(service, 'part', label, prefix))
  const callers = [
    ...layout.services.map((service) => of(service, 'main name', service)),
    of('db', 'extra name', 'read'),
    ...Object.keys(EXTRA_NAMES).map((label) =>
      of('web', askedNames.includes(label) ? 'extra name' : 'unasked name', label),
    ),
    // An extra name of `web` has one instance, so its parts fare as it does.
    ...layout.services.flatMap((service) => partsOf(service, service)),
    ...partsOf('db', 'read'),
  ]
  if (subscribedCluster === undefined) return callers
  return [...callers, { service: 'web', kind: 'subscriber', name: subscribedCluster }]
}
