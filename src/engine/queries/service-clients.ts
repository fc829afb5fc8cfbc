import { parseClusters } from '../../core/nacos/parse-service.ts'
import {
  parseClusterName,
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
  type ClusterName,
} from '../../core/registry/ids.ts'
import { asStrings, objectsIn } from '../../kernel/json.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ReadService } from '../auth/actions.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import { mergeClientLists, LISTED_MAX, type ClientList } from './client-lists.ts'

const TOPIC = 'service-clients'
const TEXT_LENGTH_MAX = 60
const FILTER_LENGTH_MAX = 200

/** A client that subscribes to a service. */
export interface ServiceClient {
  readonly ip: string
  readonly port: number
  /** The address that a gRPC client reports as its own, if that is not `ip`. */
  readonly reportedIp?: string | undefined
  /** The application name that the client reported. */
  readonly app: string
  readonly agent: string
  /**
   * Wall-clock time of subscription, in seconds. Undefined if the cluster member that serves the
   * client does not report it.
   */
  readonly since: number | undefined
  /** The clusters for which the client has asked. Absent without a filter, and from 0.12.0. */
  readonly clusters?: readonly ClusterName[] | undefined
}

interface Deps {
  readonly subscriptions: Pick<ServiceSubscriptions, 'subscribersOf'>
  /** Sends queries to the other members. Undefined in standalone mode. */
  readonly queries: ClusterQueries | undefined
}

/** Lists the subscribers of a service across all members. */
export class ServiceClientQueries {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, (query) => JSON.stringify(this.#localClients(parseRef(query))))
  }

  /** Lists each client once. */
  async list({ action }: Grant<ReadService>): Promise<ClientList<ServiceClient>> {
    const { clients, isWhole } = await this.listOf(action.service)
    return { clients: distinct(clients, ({ ip, port }) => `${ip} ${port}`), isWhole }
  }

  /** Lists a client once for each filter. Whoever calls it checks who may read the service. */
  async listOf(ref: ServiceRef): Promise<ClientList<ServiceClient>> {
    const query = JSON.stringify([ref.namespace, ref.group, ref.name])
    const others = await this.#deps.queries?.query(TOPIC, query)
    const { clients: all, isWhole } = mergeClientLists(
      this.#localClients(ref),
      others,
      parseClients,
    )
    // Deduplicate clients that poll several members.
    const clients = distinct(
      all,
      ({ ip, port, clusters = [] }) => `${ip} ${port} ${clusters.join()}`,
    )
    return { clients, isWhole }
  }

  #localClients(ref: ServiceRef): readonly ServiceClient[] {
    const subscribers = this.#deps.subscriptions.subscribersOf(ref).slice(0, LISTED_MAX)
    return subscribers.map(
      ({ client: { ip, port, reportedIp, app, agent }, since, clustersText }) => {
        const clusters = readFilter(clustersText)
        return { ip, port, reportedIp, app: shorten(app), agent: shorten(agent), since, clusters }
      },
    )
  }
}

function distinct(
  clients: readonly ServiceClient[],
  keyOf: (client: ServiceClient) => string,
): readonly ServiceClient[] {
  return [...new Map(clients.map((client) => [keyOf(client), client])).values()]
}

/** A longer filter counts as none, which bounds the replies of the members. */
function readFilter(text: string = ''): readonly ClusterName[] | undefined {
  return text === '' || text.length > FILTER_LENGTH_MAX ? undefined : [...parseClusters(text)]
}

function shorten(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX)
}

function parseRef(query: string): ServiceRef {
  const json: unknown = JSON.parse(query)
  const [namespace, group, name] = Array.isArray(json) ? json.map(String) : []
  return {
    namespace: parseNamespaceId(namespace ?? ''),
    group: parseGroupName(group ?? ''),
    name: parseServiceName(name ?? ''),
  }
}

/** Parses the client list in a peer's reply. */
function parseClients(text: string): readonly ServiceClient[] {
  return objectsIn(JSON.parse(text)).map(
    ({ ip, port, reportedIp, app, agent, since, clusters }) => ({
      ip: String(ip),
      port: Number(port),
      reportedIp: typeof reportedIp === 'string' ? reportedIp : undefined,
      app: String(app),
      agent: String(agent),
      since: typeof since === 'number' ? since : undefined,
      clusters: Array.isArray(clusters)
        ? asStrings(clusters).map((it) => parseClusterName(it))
        : undefined,
    }),
  )
}
