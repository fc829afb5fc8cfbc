/**
 * Decides who gets traffic. DNS, the lists of Nacos clients, a bridge's export, the guard and the
 * status all read the result of `trafficOf`, so that they cannot disagree.
 *
 * 1. Each instance has a status, which follows from its health and from what an operator or its
 *    client has decided (`instance-status.ts`).
 * 2. The name's route, the standbys and the split exclude some instances (`route-plan.ts`).
 * 3. The instances of other data centres answer only if they are better than the local ones.
 * 4. Of the rest, the healthy ones answer. If too few are healthy, the unhealthy ones do too
 *    (`candidates.ts`).
 * 5. The split and the weights give each of them its share (`withShares`).
 */
import type { Instance } from '../registry/instance.ts'
import { DEFAULT_ROUTE, type Route } from '../registry/routing.ts'
import { onSide, selectLocality, type FailoverSide } from '../registry/select.ts'
import type { RegistryService } from '../registry/state.ts'
import { chooseCandidates, type Candidates } from './candidates.ts'
import { instanceStatusOf, statusRank } from './instance-status.ts'
import {
  applySplit,
  lacksRoles,
  planServiceRoute,
  routedInstances,
  type RoutePlan,
} from './route-plan.ts'

/** What a caller of one name gets. `chosen` has the instances that get its requests. */
export interface Traffic extends Candidates {
  /** Says why the routing excludes an instance. */
  readonly plan: RoutePlan<Instance>
  /** The instances that the routing leaves, whatever their status. */
  readonly routed: readonly Instance[]
  /** Whether the local instances answer, or those of other data centres. */
  readonly side: FailoverSide
}

/**
 * Returns the traffic of the name that has this route. `failOpen` is the server's setting.
 *
 * If the caller has asked for some clusters, `asked` has their instances, in the service's order.
 * It then gets the routing within them, so a route that prefers another cluster does not cut it
 * off. A route by role still applies to the whole service first. Otherwise a cluster without the
 * primary would answer a writer with its replica.
 */
export function trafficOf(
  service: RegistryService,
  route: Route,
  failOpen: boolean,
  asked: readonly Instance[] = service.instances.list,
): Traffic {
  const plan = planServiceRoute(
    service,
    route,
    failOpen,
    route.isByRole ? service.instances.list : asked,
  )
  const routed = lacksRoles(service, route) ? [] : routedInstances(asked, plan)
  return choose(plan, routed, sideOf(routed))
}

/**
 * Returns false if asking for a cluster gives a caller the same as `trafficAtSite`, so that DNS
 * need not compile both.
 */
export function routesWithinClusters({ plan: { route, excluded } }: Traffic): boolean {
  return !route.isByRole && (route.steps !== DEFAULT_ROUTE.steps || excluded.size > 0)
}

/**
 * Returns what the clients of a site get from their own cluster, whose instances are `local`. They
 * have not asked for that cluster, so the routing of the whole service holds for them.
 */
export function trafficAtSite(whole: Traffic, local: readonly Instance[]): Traffic {
  const routed = whole.routed.length === 0 ? [] : routedInstances(local, whole.plan)
  return choose(whole.plan, routed, sideOf(routed))
}

/** Returns the traffic of a caller that chooses among all data centres itself, as with `_all.`. */
export function trafficOnBothSides({ plan, routed }: Traffic): Traffic {
  return choose(plan, routed, 'any')
}

/** Returns the instances that get traffic, with weights that are proportional to their shares. */
export function withShares({ chosen, plan }: Traffic): readonly Instance[] {
  return applySplit(chosen, plan)
}

function choose(
  plan: RoutePlan<Instance>,
  routed: readonly Instance[],
  side: FailoverSide,
): Traffic {
  const { chosen, healthy, total, capacity, isProtected, includesClosed } = chooseCandidates(
    onSide(routed, side),
    plan.protectThreshold,
    plan.failOpen,
  )
  return { plan, routed, side, chosen, healthy, total, capacity, isProtected, includesClosed }
}

function sideOf(instances: readonly Instance[]): FailoverSide {
  return selectLocality(instances, (instance) => statusRank(instanceStatusOf(instance)))
}
