/**
 * Decides which of an operator's decisions the Nacos clients of a service follow, and lists the
 * instances that routing leaves them.
 */
import { coversNacos, drainsOf } from '../registry/rules/apply-rules.ts'
import type { ClusterName, InstanceKey } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import { POLICY_KEYS, readPolicy } from '../registry/policy-keys.ts'
import { DEFAULT_ROUTE } from '../registry/routing.ts'
import { onSide, selectLocality, inClusters, type ListedInstance } from '../registry/select.ts'
import type { RegistryService, ServiceSettings } from '../registry/state.ts'
import { serviceRoutingOf, withheldStatusOf } from './imported-routes.ts'
import { INSTANCE_STATUS, hasDrain, isDisabled, isLeaving } from './instance-status.ts'
import { listedInstance } from './listed-instances.ts'
import { withSplitWeights } from './split-weights.ts'
import { trafficOf, withShares } from './traffic.ts'

/** The instances that a Nacos client gets. */
export interface ClientList {
  readonly instances: readonly ListedInstance[]
  /** True if unhealthy instances are reported as healthy, because too few are healthy. */
  readonly isProtectedNow: boolean
}

/** Returns a service's `nacos_routing`, or undefined if it has the default. */
export function nacosRoutingOf({
  metadata,
}: Pick<ServiceSettings, 'metadata'>): boolean | undefined {
  return readPolicy(metadata, POLICY_KEYS.nacos_routing)
}

/**
 * Returns true if a service's Nacos clients get a routed list. By default they do if there is
 * anything to follow, so that every other service keeps exactly the lists that Nacos would give.
 */
export function followsRouting(service: RegistryService): boolean {
  return nacosRoutingOf(service.settings) ?? hasRouting(service)
}

/**
 * Returns true if a service has a route, a split or a standby, here or where it is imported from.
 */
export function hasRouting(service: RegistryService): boolean {
  const { instances } = service
  if (instances.hasStandby || serviceRoutingOf(service).route !== DEFAULT_ROUTE) return true
  const isExcludedAtSource = (instance: Instance): boolean =>
    (withheldStatusOf(service, instance) ?? 0) >= INSTANCE_STATUS.NOT_SELECTED
  return instances.hasImports && instances.list.some(isExcludedAtSource)
}

/** Returns true if the weights of a service's routed list are computed. */
export function hasSplit(service: RegistryService): boolean {
  return serviceRoutingOf(service).route.split.length > 0
}

/** Returns true if an operator has drained an instance from Nacos clients, or drained its host. */
export function isDrainedFromClients(instance: Instance): boolean {
  return drainsOf(instance).some(coversNacos)
}

/**
 * Returns true unless an instance is disabled, or drained from Nacos clients. Such a drain disables
 * every instance but an imported one, whose `enabled` belongs to its own registry.
 */
export function isOfferedToClients(instance: Instance): boolean {
  if (isDisabled(instance)) return false
  return instance.copiedFrom === undefined || !isDrainedFromClients(instance)
}

/** Returns true if an instance is disabled, or has a drain that the Nacos clients follow. */
export function isHiddenFromClients(service: RegistryService, key: InstanceKey): boolean {
  const instance = service.instances.get(key)
  if (instance === undefined) return false
  if (!isOfferedToClients(instance)) return true
  return hasDrain(instance) && !isLeaving(instance) && nacosRoutingOf(service.settings) === true
}

/**
 * Returns the local instances, or those in other data centres if they offer better availability
 * (for example, when no local instance is healthy). The server chooses because clients are unaware
 * of data centres. A drain that covers only DNS does not count, as the list is not routed.
 */
export function preferredInstances(instances: readonly Instance[]): readonly Instance[] {
  const side = selectLocality(instances, (instance) => {
    if (isDisabled(instance) || !(instance.weight > 0)) return 2
    return instance.healthy ? 0 : 1
  })
  return onSide(instances, side)
}

/**
 * Lists the instances that a service's own DNS name may return, with the shares of a split as
 * weights. `failOpen` is the server's setting, and `clusters` is the client's filter.
 */
export function listRouted(
  registered: RegistryService,
  failOpen: boolean,
  clusters: ReadonlySet<ClusterName>,
): ClientList {
  const service = withClientsDrains(registered)
  const { route } = serviceRoutingOf(service)
  const traffic = trafficOf(service, route, failOpen, inClusters(service.instances.list, clusters))
  const { chosen, isProtected } = traffic
  const weighted = route.split.length === 0 ? chosen : withSplitWeights(chosen, withShares(traffic))
  const instances = weighted.map((instance) => listedInstance(service, instance))
  return { instances, isProtectedNow: isProtected }
}

/**
 * Returns a service with the drains that its Nacos clients follow. A drain that covers only DNS
 * is among them only under an explicit `nacos_routing = true`.
 */
function withClientsDrains(service: RegistryService): RegistryService {
  const followsDnsDrains = nacosRoutingOf(service.settings) === true
  const { list } = service.instances
  if (!list.some((instance) => hasDrain(instance) && !isDisabled(instance))) return service
  const seen = Array.from(list, (instance): Instance => {
    if (!isOfferedToClients(instance)) return { ...instance, enabled: false }
    return followsDnsDrains ? instance : { ...instance, drain: undefined }
  })
  return { ...service, instances: Instances.of(seen) }
}

/**
 * Returns true if a weight is the one that a split has computed for an instance. A client that
 * sends such a weight has taken it from its list, and does not mean to change the instance's own.
 */
export function isSplitWeight(service: RegistryService, own: Instance, weight: number): boolean {
  if (weight === own.weight || !hasSplit(service)) return false
  if (nacosRoutingOf(service.settings) === false) return false
  // A provider subscribes to the whole service, or to its own cluster.
  return [[], [own.cluster]].some((clusters) => {
    const { instances } = listRouted(service, true, new Set(clusters))
    return instances.find(({ key }) => key === own.key)?.weight === weight
  })
}
