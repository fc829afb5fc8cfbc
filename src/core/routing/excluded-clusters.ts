/**
 * A Nacos client that sends its cluster filter gets the routing within that cluster. But current
 * Java and Go clients subscribe to the whole service, and filter the list themselves. If the
 * routing leaves their cluster out of that list, they have no instance. Cairn cannot see their
 * filter, so it only warns.
 */
import type { ClusterName } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import type { RegistryService } from '../registry/state.ts'
import { serviceRoutingOf } from './imported-routes.ts'
import { isInService } from './instance-status.ts'
import { followsRouting } from './routed-list.ts'
import { trafficOf } from './traffic.ts'

/** The number of clusters that a warning names. */
const NAMED_MAX = 5

export interface ExcludedCluster {
  readonly cluster: ClusterName
  /** True if a client that sends its filter gets no healthy instance either. */
  readonly isEmptyIfAsked: boolean
}

/**
 * Returns the clusters that have a working instance, but none in the list of the whole service.
 * Those of a route by role do not count, because a client must not write to a replica.
 */
export function findExcludedClusters(service: RegistryService): readonly ExcludedCluster[] {
  const { route } = serviceRoutingOf(service)
  if (route.isByRole || !followsRouting(service)) return []
  const listed = new Set(trafficOf(service, route, false).routed.map(({ cluster }) => cluster))
  return [...Map.groupBy(service.instances.list, ({ cluster }) => cluster)]
    .filter(([cluster, instances]) => !listed.has(cluster) && instances.some(works))
    .map(([cluster, instances]) => {
      const { chosen } = trafficOf(service, route, false, instances)
      return { cluster, isEmptyIfAsked: !chosen.some(works) }
    })
}

/** Returns true if a subscriber with this `User-Agent` may be cut off by one of `excluded`. */
export function mayBeCutOff(excluded: readonly ExcludedCluster[], agent: string): boolean {
  return excluded.some(({ isEmptyIfAsked }) => isEmptyIfAsked || filtersByItself(agent))
}

export function nameClusters(
  excluded: readonly Pick<ExcludedCluster, 'cluster'>[],
): readonly string[] {
  return excluded.slice(0, NAMED_MAX).map(({ cluster }) => cluster)
}

/**
 * Java does from 2.4 on, and Go from some release after 2.3.2. A client that states no version,
 * such as a repackaged one, may be among them.
 */
function filtersByItself(agent: string): boolean {
  const match = /^Nacos-(Java|Go)-Client(?::v?(\d{1,9})\.(\d{1,9}))?/.exec(agent)
  if (match === null) return false
  const [, language, major, minor] = match
  if (major === undefined || Number(major) > 2) return true
  return Number(major) === 2 && Number(minor) >= (language === 'Java' ? 4 : 3)
}

function works(instance: Instance): boolean {
  return instance.healthy && isInService(instance)
}
