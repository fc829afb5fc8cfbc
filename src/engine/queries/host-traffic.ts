import type { HostTrafficJson, HostTrafficResponse } from '../../api/hosts.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { millis } from '../../kernel/brand.ts'
import {
  asObject,
  asObjects,
  asString,
  asStrings,
  parseJson,
  type Unvalidated,
} from '../../kernel/json.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock, ZonePublisher } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import type { Registry } from '../registry/registry.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { visitServices } from '../registry/visit-services.ts'
import { isHiddenFromClients, isOfferedToClients } from '../../core/routing/routed-list.ts'
import { isDisabled, isTakenOut } from '../../core/routing/instance-status.ts'

const TOPIC = 'host-traffic'
/** Each member scans its registry before it replies. */
const REPLY_TIMEOUT_MS = millis(2_000)
const ROWS_MAX = 10_000
/** The most subscribers that are named for one instance. */
const SUBSCRIBERS_MAX = 10

interface Deps {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly subscriptions: Pick<ServiceSubscriptions, 'listUnconfirmed'>
  readonly zones: Pick<ZonePublisher, 'whenPublished'>
  readonly clock: Pick<EngineClock, 'after'>
  readonly queries: ClusterQueries | undefined
}

/** Asks every member which instances of a host it still serves, which confirms a drain. */
export class HostTraffic {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
    const { queries } = deps
    queries?.handle(TOPIC, async (host, from) => {
      const reply = await this.#scan(from, host).then(
        (rows) => ({ rows }),
        () => ({ failed: [queries.self] }),
      )
      return JSON.stringify(reply)
    })
  }

  async read(grant: Grant<ListNamespaces>, spelling: string): Promise<HostTrafficResponse> {
    const host = canonicalHost(spelling)
    const local = await this.#scan(grant.client, host)
    const { answers = [], silent = [] } =
      (await this.#deps.queries?.query(TOPIC, host, { timeoutMs: REPLY_TIMEOUT_MS })) ?? {}
    const replies = answers.map((text) => asObject(parseJson(text)))
    const remote = replies.flatMap(({ rows }) => asObjects<HostTrafficJson>(rows)).map(readRow)
    return {
      instances: [...local, ...remote].filter(({ namespace, group, name }) =>
        grant.may({ verb: 'read', subject: 'naming', namespace, group, name }),
      ),
      missedMembers: [...silent, ...replies.flatMap(({ failed }) => asStrings(failed))],
    }
  }

  async #scan(client: string, host: string): Promise<readonly HostTrafficJson[]> {
    const rows = await this.#scanRegistry(client, host)
    // A drain counts only once it is in DNS, which lags behind the registry for a large service.
    await this.#deps.zones.whenPublished?.('all')
    return rows
  }

  #scanRegistry(client: string, host: string): Promise<readonly HostTrafficJson[]> {
    return this.#scans.enqueue(client, async () => {
      const rows: HostTrafficJson[] = []
      for (const [, namespace] of this.#deps.registry.snapshot.namespaces) {
        await visitServices(this.#scans, namespace, undefined, (service) => {
          rows.push(...this.#rowsOf(service, host).take(ROWS_MAX - rows.length))
        })
      }
      return rows
    })
  }

  *#rowsOf(service: RegistryService, host: string): Generator<HostTrafficJson> {
    const { ref, instances } = service
    const { subscriptions, queries } = this.#deps
    for (const instance of instances.list) {
      if (canonicalHostOf(instance) !== host) continue
      const { key, ip, port, cluster, kind } = instance
      const isHidden = isHiddenFromClients(service, key)
      const clients = isHidden ? subscriptions.listUnconfirmed(ref, key, SUBSCRIBERS_MAX) : []
      if (isDisabled(instance) && clients.length === 0) continue
      const { namespace, group, name } = ref
      yield {
        member: queries?.self ?? '',
        namespace,
        group,
        name,
        ip,
        port,
        cluster,
        isEphemeral: kind === 'ephemeral',
        isInDns: !isTakenOut(instance),
        isInNacos: isOfferedToClients(instance),
        subscribers: clients.map((client) => formatAddress(client.ip, client.port)),
      }
    }
  }
}

function readRow(row: Unvalidated<HostTrafficJson>): HostTrafficJson {
  return {
    member: asString(row.member),
    namespace: asString(row.namespace),
    group: asString(row.group),
    name: asString(row.name),
    ip: asString(row.ip),
    port: Number(row.port),
    cluster: asString(row.cluster),
    isEphemeral: row.isEphemeral === true,
    isInDns: row.isInDns === true,
    isInNacos: row.isInNacos === true,
    subscribers: asStrings(row.subscribers),
  }
}
