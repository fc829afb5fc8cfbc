import { slicePage, type ResultPage, type PageQuery } from '../../core/config/search.ts'
import type {
  NamingClient,
  PublishedInstance,
  ClientSubscription,
} from '../../core/registry/clients.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { createServiceFinder, type RegistryService } from '../../core/registry/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { AdminAction, ReadService, ReadServices } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { ClientConnections } from './connections.ts'
import type { EngineClock } from '../ports.ts'
import { Publishers } from './publisher-index.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import { ScanQueue } from '../time/scan-queue.ts'

/** Filters for a service search. An empty string matches every name. */
export interface ServiceCriteria {
  /** A substring of the group name. */
  readonly group: string
  /** A substring of the service name. */
  readonly name: string
  /** Whether to match only services that have instances. */
  readonly isBusy: boolean
  readonly ignoresCase: boolean
}

interface CatalogDeps {
  readonly registry: Registry
  readonly connections: Pick<ClientConnections, 'clients'>
  readonly subscriptions: ServiceSubscriptions
  readonly clock: Pick<EngineClock, 'after'>
}

/** A client with its registrations and subscriptions. */
export interface ClientDetails {
  /** Undefined if the client has neither a connection nor a subscription. */
  readonly client: NamingClient | undefined
  readonly published: readonly PublishedInstance[]
  readonly subscribed: readonly ClientSubscription[]
}

/** Read-only queries that list and search services and clients. */
export class Catalog {
  readonly #registry: Registry
  readonly #connections: Pick<ClientConnections, 'clients'>
  readonly #subscriptions: ServiceSubscriptions
  readonly #publishers: Publishers
  readonly #scans: ScanQueue

  constructor({ registry, connections, subscriptions, clock }: CatalogDeps) {
    this.#registry = registry
    this.#connections = connections
    this.#subscriptions = subscriptions
    this.#publishers = new Publishers(registry)
    this.#scans = new ScanQueue(clock)
  }

  /**
   * Returns the number of services in each namespace that has any, whether or not it was explicitly
   * created.
   */
  serviceCounts(_grant: Grant<AdminAction>): ReadonlyMap<NamespaceId, number> {
    const entries = [...this.#registry.snapshot.namespaces]
    return new Map(entries.map(([id, { names }]) => [id, names.size]))
  }

  /** Returns one page of a namespace's matching services, sorted by name. */
  async services(
    grant: Grant<ReadServices>,
    criteria: ServiceCriteria,
    page: PageQuery,
  ): Promise<ResultPage<RegistryService>> {
    const { total, items } = await this.names(grant, criteria, page)
    const find = createServiceFinder(this.#registry.snapshot.namespaces.get(grant.action.namespace))
    return { total, items: items.map(find).filter((service) => service !== undefined) }
  }

  /** Returns one page of matching service names in the form `GROUP@@name`. */
  async names(
    { action: { namespace }, client }: Grant<ReadServices>,
    { isBusy, ignoresCase, ...filter }: ServiceCriteria,
    page: PageQuery,
  ): Promise<ResultPage<string>> {
    const entry = this.#registry.snapshot.namespaces.get(namespace)
    const names = entry?.names
    if (names === undefined) return { total: 0, items: [] }
    const fold = (text: string): string => (ignoresCase ? text.toLowerCase() : text)
    const group = fold(filter.group)
    const name = fold(filter.name)
    if (group === '' && name === '' && !isBusy) {
      const from = (page.pageNo - 1) * page.pageSize
      return { total: names.size, items: names.slice(from, from + page.pageSize) }
    }
    const find = createServiceFinder(entry)
    const matches = await this.#scans.filter(client, names.slice(0, names.size), (grouped) => {
      const text = fold(grouped)
      const at = text.indexOf('@@')
      if (text.lastIndexOf(name) < at + 2) return false
      if (group !== '' && !text.slice(0, at).includes(group)) return false
      return !isBusy || (find(grouped)?.instances.size ?? 0) > 0
    })
    return slicePage(matches, page)
  }

  /**
   * Returns up to `max` ids of clients that are connected, subscribed or have registered instances.
   */
  clients(_grant: Grant<AdminAction>, max: number): readonly string[] {
    const result: string[] = []
    const connected = this.#connections.clients
    const subscribed = this.#subscriptions.clients
    for (const ids of [connected.keys(), subscribed.keys(), this.#publishers.ids]) {
      // Skip ids already collected from the earlier sources.
      const seen = result.length === 0 ? undefined : new Set(result)
      for (const id of ids) {
        if (result.length === max) break
        if (seen?.has(id) !== true) result.push(id)
      }
    }
    return result
  }

  client(_grant: Grant<AdminAction>, id: string): ClientDetails {
    const subscribed = [...(this.#subscriptions.clients.get(id) ?? [])]
    const client = this.#connections.clients.get(id) ?? subscribed[0]?.client
    return { client, published: this.#publishers.publicationsOf(id), subscribed }
  }

  subscribers(grant: Grant<ReadService>): readonly NamingClient[] {
    return this.#subscriptions.clientsOf(grant)
  }
}
