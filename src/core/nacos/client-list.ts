import { isUnheard } from '../registry/instance.ts'
import {
  inClusters,
  isProtected,
  isReportedHealthy,
  type ListedInstance,
} from '../registry/select.ts'
import { groupedName, type RegistryService } from '../registry/state.ts'
import { withoutDuplicates } from '../routing/duplicates.ts'
import { listedInstances } from '../routing/listed-instances.ts'
import {
  followsRouting,
  hasSplit,
  isDrainedFromClients,
  isOfferedToClients,
  listRouted,
  preferredInstances,
  type ClientList,
} from '../routing/routed-list.ts'
import { hostJson } from './encode-instance.ts'
import { memoizeHosts } from './list-cache.ts'
import type { InstanceListQuery } from './parse-service.ts'

/** The API over which a client reads a list. `v2` also stands for later HTTP versions. */
type ListApi = 'v1' | 'v2' | 'grpc'

/**
 * Ends the `serviceName` of an entry with a computed weight, so that a Java 1.x provider does not
 * recognize the entry as its own. Whenever the weight changed, `HostReactor.updateBeatInfo` would
 * restart the heartbeat timer, and keep that weight for the next registration. Java's `split("@@")`
 * drops the empty last part, so `NamingUtils` still yields the group and the name.
 */
const COMPUTED_MARK = '@@'

/** A bridge copies instances, so its list is never routed. */
function isRouted(service: RegistryService, query: InstanceListQuery): boolean {
  return query.isForBridge !== true && followsRouting(service)
}

/** Returns true if a list has computed weights that the client would copy into its heartbeats. */
function needsMarks(service: RegistryService, query: InstanceListQuery): boolean {
  return query.rebuildsHeartbeats === true && hasSplit(service) && isRouted(service, query)
}

/** Returns a part of cache keys, which differs for callers whose lists of a service may differ. */
export function listVariantOf(service: RegistryService, query: InstanceListQuery): string {
  if (query.isForBridge === true) return 'b'
  if (needsMarks(service, query)) return 'm'
  if (isRouted(service, query)) return query.isForScript === true ? 'S' : 'C'
  return query.isForScript === true ? 's' : 'c'
}

/**
 * Encodes the instances that a client gets. If the protect threshold is reached, they are
 * reported as healthy.
 */
export function encodeClientHosts(
  service: RegistryService,
  query: InstanceListQuery,
  api: ListApi,
): { readonly hosts: readonly string[]; readonly isProtectedNow: boolean } {
  const { instances, isProtectedNow } = isRouted(service, query)
    ? selectRouted(service, query)
    : selectRegistered(service, query, api)
  const listed = query.healthyOnly
    ? instances.filter((each) => isReportedHealthy(each, isProtectedNow))
    : instances
  const grouped = groupedName(service.ref)
  const isMarked = needsMarks(service, query)
  const encodePlain = memoizeHosts(service, (each) => hostJson(each, grouped, each.healthy))
  const hosts = listed.map((each) => {
    const isHealthy = isReportedHealthy(each, isProtectedNow)
    if (isMarked && each.kind === 'ephemeral')
      return hostJson(each, grouped, isHealthy, grouped + COMPUTED_MARK)
    return isHealthy === each.healthy ? encodePlain(each) : hostJson(each, grouped, isHealthy)
  })
  return { hosts, isProtectedNow }
}

/** Returns the instances to which a subscriber with this filter sends requests. */
export function listUsableInstances(
  service: RegistryService,
  clusters: InstanceListQuery['clusters'],
  failOpen: boolean,
): readonly ListedInstance[] {
  const query = { ref: service.ref, clusters, clustersText: '', healthyOnly: false, failOpen }
  const { instances, isProtectedNow } = isRouted(service, query)
    ? selectRouted(service, query)
    : selectRegistered(service, query, 'grpc')
  return instances.filter(
    (each) =>
      isOfferedToClients(each) && each.weight > 0 && isReportedHealthy(each, isProtectedNow),
  )
}

/**
 * Selects instances as Nacos does. Nacos 1.x counts disabled instances towards the ratio and
 * protects every service, while later versions protect only a service that was created or updated
 * explicitly. The default threshold of 0 never applies to healthy-only queries, as of gateways.
 *
 * Nacos has no drains. If they leave no instance, a client library gets the drained ones as
 * disabled, for the reason that `selectRouted` gives.
 */
function selectRegistered(
  service: RegistryService,
  { clusters, healthyOnly, isForBridge, isForScript }: InstanceListQuery,
  api: ListApi,
): ClientList {
  const entries = listedInstances(service, isForBridge)
  const unique = isForBridge === true ? entries : withoutDuplicates(entries)
  const all = preferredInstances(inClusters(unique, clusters))
  const offered = all.filter(isOfferedToClients)
  if (offered.length === 0 && isForBridge !== true && isForScript !== true) {
    const drained = all.filter(isDrainedFromClients)
    if (drained.length > 0) return { instances: drained.map(asDisabled), isProtectedNow: false }
  }
  const counted = api === 'v1' ? all : offered
  const healthy = counted.reduce((count, instance) => count + (instance.healthy ? 1 : 0), 0)
  const { protectThreshold } = service.settings
  const hasThreshold = healthyOnly ? protectThreshold > 0 : api === 'v1' || service.declared
  const isProtectedNow = hasThreshold && isProtected(healthy, counted.length, protectThreshold)
  const mayOmit = api === 'grpc' && isForBridge !== true && !isProtectedNow
  const instances = mayOmit && healthy < counted.length ? withoutUnheard(offered) : offered
  return { instances, isProtectedNow }
}

/**
 * Omits the instances of silent connections, because some frameworks ignore `healthy`. A cluster
 * without a usable instance keeps them, since clients may filter by cluster themselves.
 */
function withoutUnheard(instances: readonly ListedInstance[]): readonly ListedInstance[] {
  if (!instances.some(isUnheard)) return instances
  const usable = instances.filter(({ healthy, weight }) => healthy && weight > 0)
  const served = new Set(usable.map(({ cluster }) => cluster))
  return instances.filter((instance) => !isUnheard(instance) || !served.has(instance.cluster))
}

/**
 * Selects instances as DNS does. If none is left, returns the excluded instances as unhealthy, or
 * else the disabled instances: the Go and Python SDKs would ignore an empty list, and keep a list
 * that may have a superseded primary or a drained host. A script never gets disabled instances.
 */
function selectRouted(
  service: RegistryService,
  { clusters, healthyOnly, isForScript = false, failOpen = true }: InstanceListQuery,
): ClientList {
  const { instances, isProtectedNow } = listRouted(service, failOpen, clusters)
  const mayProtect = !healthyOnly || service.settings.protectThreshold > 0
  if (instances.length > 0) return { instances, isProtectedNow: isProtectedNow && mayProtect }
  const all = inClusters(withoutDuplicates(listedInstances(service)), clusters)
  const offered = all.filter(isOfferedToClients)
  const excluded =
    offered.length > 0 || isForScript
      ? Array.from(offered, (instance) => ({ ...instance, healthy: false }))
      : all.map(asDisabled)
  return { instances: excluded, isProtectedNow: false }
}

/** Omits a drain's marks, which a provider that subscribes to itself would copy and register. */
function asDisabled(instance: ListedInstance): ListedInstance {
  return { ...instance, enabled: false, healthy: false }
}
