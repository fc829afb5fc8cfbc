import { hashLabel } from '../../core/dns/labels.ts'
import { isDisabledByDrain } from '../../core/registry/rules/apply-rules.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import {
  createServiceFinder,
  emptyService,
  groupedName,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import {
  SEVERITIES,
  severityOf,
  worstStatusOf,
  type ServiceStatuses,
} from '../../core/routing/name-status.ts'
import type { DatedStatus } from '../../core/routing/status-record.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { BrowseServices, ListNamespaces } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { EngineClock, ZonePublisher } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { instanceStateOf } from '../name-status/instance-state.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { countStates, type InstanceStateCounts } from './service-counts.ts'
import { runningCanaryOf, type RunningCanary } from '../../core/routing/canary.ts'
import type { Instance, Metadata } from '../../core/registry/instance.ts'
import { visitServices } from '../registry/visit-services.ts'
import { createVisibilityFilter } from './visibility.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'

/** Number of service rows built per event-loop tick. */
const ROWS_PER_TICK = 500

/** A state by which the service list can be filtered. */
type ServiceStateFilter = 'trouble' | 'unhealthy' | 'draining' | 'off' | 'empty'

export interface ServiceListQuery {
  readonly search: string
  /** Substring that the group name must contain. */
  readonly group: string
  readonly state: ServiceStateFilter | undefined
  /** If not empty, selects the services that this owner has applied. */
  readonly owner?: string
  readonly isSelected?: ((service: RegistryService) => boolean) | undefined
  /** Number of matching services to skip, for pagination. */
  readonly skip?: number
  readonly limit: number
}

interface ServiceSearchQuery {
  readonly search: string
  readonly except: NamespaceId | undefined
  readonly limit: number
}

/** One row of the service list. */
export interface ServiceListRow extends InstanceStateCounts {
  readonly ref: ServiceRef
  /** The service's DNS name, without the zone. */
  readonly dns: string
  /** Number of the service's subscribers on this member. */
  readonly clients: number
  /** The parts of the split, while they are a running canary. */
  readonly canary: RunningCanary | undefined
  readonly statuses: ServiceStatuses<DatedStatus>
}

export interface ServiceList {
  /** Total number of matching services. */
  readonly count: number
  /** One page of the matching services, degraded ones first. */
  readonly services: readonly ServiceListRow[]
}

interface Deps {
  readonly registry: Registry
  readonly namespaces: Pick<Namespaces, 'aliases'>
  readonly zones: Pick<ZonePublisher, 'hasNames'>
  readonly subscriptions: ServiceSubscriptions
  readonly nameStatuses: Pick<NameStatuses, 'statusesOf' | 'vanished'>
  readonly clock: Pick<EngineClock, 'after' | 'wall'>
}

/**
 * Lists the services of a namespace, those with problems first. A service that has left the
 * registry is listed while it is down.
 */
export class ServiceQueries {
  readonly #deps: Deps
  readonly #scans: ScanQueue
  /** The wall-clock time at which each service last lost an instance. */
  readonly #removedAt = new WeakMap<ServiceRef, number>()

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
    deps.registry.onCommit((changes) => {
      for (const { kind, ref } of changes) {
        if (kind === 'instance_removed') this.#removedAt.set(ref, deps.clock.wall())
      }
    })
  }

  list(grant: Grant<BrowseServices>, query: ServiceListQuery): Promise<ServiceList> {
    return this.#scans.enqueue(grant.client, async () => {
      const matches = await this.#find(grant, grant.action.namespace, query)
      const { skip = 0 } = query
      const services: ServiceListRow[] = []
      for (const service of matches.slice(skip, skip + query.limit)) {
        services.push(this.describe(service))
        if (services.length % ROWS_PER_TICK === 0) await this.#scans.pause()
      }
      return { count: matches.length, services }
    })
  }

  /** Returns a function that finds a service by its grouped name, if the caller may read it. */
  createFinder(grant: Grant<BrowseServices>): (name: string) => RegistryService | undefined {
    const { namespace } = grant.action
    const find = createServiceFinder(this.#deps.registry.snapshot.namespaces.get(namespace))
    const isVisible = createVisibilityFilter(grant, namespace)
    return (name) => {
      const service = find(name)
      return service && isVisible?.(service.ref) !== false ? service : undefined
    }
  }

  /** Returns the first services that match a search text, from all namespaces but `except`. */
  search(
    grant: Grant<ListNamespaces>,
    { search, except, limit }: ServiceSearchQuery,
  ): Promise<readonly ServiceRef[]> {
    return this.#scans.enqueue(grant.client, async () => {
      const matches = createServiceMatcher(search, this)
      const found: ServiceRef[] = []
      for (const [id, namespace] of this.#deps.registry.snapshot.namespaces) {
        if (found.length >= limit) break
        const mayRead = grant.maySome({ verb: 'read', subject: 'naming', namespace: id })
        if (id === except || !mayRead) continue
        const isVisible = createVisibilityFilter(grant, id)
        await visitServices(this.#scans, namespace, isVisible, (service) => {
          if (found.length < limit && matches(service)) found.push(service.ref)
        })
      }
      return found
    })
  }

  /** Returns the regular DNS name of a service or an extra name, without the zone. */
  nameOf(ref: ServiceRef): string {
    return this.#deps.namespaces.aliases.nameOf(ref)
  }

  /** Builds the row that represents a service in the service list and in other views. */
  describe(service: RegistryService): ServiceListRow {
    const { zones, subscriptions, nameStatuses } = this.#deps
    const { ref } = service
    const dns = zones.hasNames(ref) ? this.nameOf(ref) : hashLabel(ref)
    const statuses = nameStatuses.statusesOf(ref)
    const canary = runningCanaryOf(service.settings)
    const counts = countStates(service)
    const changedAt = Math.max(counts.changedAt ?? 0, this.#removedAt.get(ref) ?? 0) || undefined
    return {
      ref,
      dns,
      clients: subscriptions.countOf(ref),
      canary,
      statuses,
      ...counts,
      changedAt,
    }
  }

  async #find(
    grant: Grant<BrowseServices>,
    id: NamespaceId,
    { search, group, state, owner = '', isSelected }: ServiceListQuery,
  ): Promise<readonly RegistryService[]> {
    const { registry, nameStatuses } = this.#deps
    const namespace = registry.snapshot.namespaces.get(id)
    const matches = createServiceMatcher(search, this)
    const isVisible = createVisibilityFilter(grant, id)
    /** Services grouped by severity, each group sorted by name. */
    const ranks = SEVERITIES.map((): RegistryService[] => [])
    const visit = (service: RegistryService): void => {
      if (!service.ref.group.includes(group) || !matches(service)) return
      if (owner !== '' && !service.settings.owners?.some(({ name }) => name === owner)) return
      if (isSelected?.(service) === false) return
      const severity = severityOf(worstStatusOf(nameStatuses.statusesOf(service.ref)))
      const isListed = state === 'trouble' ? severity !== 'ok' : hasInstanceIn(service, state)
      if (isListed) ranks[SEVERITIES.indexOf(severity)]?.push(service)
    }
    // A service that has left the registry has no lookups to select by.
    for (const ref of isSelected ? [] : nameStatuses.vanished().values()) {
      if (ref.namespace === id && isVisible?.(ref) !== false) visit(emptyService(ref))
    }
    await visitServices(this.#scans, namespace, isVisible, visit)
    return ranks.flat()
  }
}

function hasInstanceIn(
  { instances }: RegistryService,
  state: Exclude<ServiceStateFilter, 'trouble'> | undefined,
): boolean {
  if (state === undefined) return true
  if (state === 'empty') return instances.size === 0
  if (state === 'draining' && instances.list.some(isDisabledByDrain)) return true
  return instances.list.some((instance) => instanceStateOf(instance) === state)
}

/**
 * Builds a service predicate from search text. A service matches if the text is part of its name,
 * its DNS name or an instance's address. Text of the form `key=value` also matches service or
 * instance metadata whose value starts with `value`.
 */
function createServiceMatcher(
  text: string,
  views: ServiceQueries,
): (service: RegistryService) => boolean {
  const needle = text.trim().toLowerCase()
  if (needle === '') return () => true
  const equals = text.indexOf('=')
  const key = text.slice(0, equals).trim()
  const value = text.slice(equals + 1).trim()
  const hasPair = (metadata: Metadata): boolean =>
    equals > 0 && metadata.get(key)?.startsWith(value) === true
  // Require a separator, or a short text would match every address.
  const matchesAddress = /[.:-]/.test(needle) ? createAddressMatcher(needle) : undefined
  return (service) => {
    const { ref, settings, instances } = service
    if (groupedName(ref).toLowerCase().includes(needle)) return true
    if (needle.includes('.') && views.nameOf(ref).includes(needle)) return true
    if (hasPair(settings.metadata)) return true
    if (matchesAddress === undefined && equals <= 0) return false
    return instances.list.some(
      (instance) => matchesAddress?.(instance) === true || hasPair(instance.metadata),
    )
  }
}

/**
 * Builds an instance predicate from a partial address such as `10.0.0.7`, `10.0.0.7:80` or `db-1`.
 */
function createAddressMatcher(needle: string): (instance: Instance) => boolean {
  const colon = needle.lastIndexOf(':')
  const host = canonicalHost(needle.slice(0, colon))
  const port = needle.slice(colon + 1)
  const whole = canonicalHost(needle)
  return (instance) => {
    const ip = canonicalHostOf(instance)
    if (ip.includes(whole) || instance.ip.includes(needle)) return true
    return colon > 0 && ip.endsWith(host) && String(instance.port).startsWith(port)
  }
}
