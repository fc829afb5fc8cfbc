import type { Instance } from '../../registry/instance.ts'
import type { RouteSummary } from '../../registry/route-summary.ts'
import type { RegistryService } from '../../registry/state.ts'
import { isPublishableHost } from './address.ts'
import { applySplit, summarizeRoute, type RoutePlan } from '../../routing/route-plan.ts'
import { routeOf } from './service-block.ts'
import { trafficOf } from '../../routing/traffic.ts'

/**
 * How DNS answers are distributed among a service's instances, for display. Computed with the same
 * rules that select instances for real answers.
 */
export interface TrafficShares {
  /** True if unhealthy instances are returned too, because too few are healthy. */
  readonly isProtected: boolean
  /** True if the protect threshold is the reason for that, rather than failing open. */
  readonly isAtThreshold: boolean
  readonly plan: RoutePlan<Instance>
  readonly route: RouteSummary | undefined
  /** Returns an instance's fraction of DNS answers, 0 … 1, ignoring client locality. */
  shareOf(instance: Instance): number
}

/** Computes the shares for a service's own name, or for its extra name `name`. */
export function computeTrafficShares(
  service: RegistryService,
  failOpen: boolean,
  name?: string,
): TrafficShares {
  const { plan, chosen, isProtected, includesClosed } = trafficOf(
    service,
    routeOf(service, name),
    failOpen,
  )
  const returned = applySplit(
    chosen.filter(({ ip }) => isPublishableHost(ip)),
    plan,
  )
  const weights = new Map(returned.map(({ key, weight }) => [key, weight]))
  const sum = returned.reduce((total, { weight }) => total + weight, 0)
  return {
    isProtected,
    isAtThreshold: isProtected && !includesClosed,
    plan,
    route: summarizeRoute(plan, chosen, name),
    shareOf: ({ key }) => (sum === 0 ? 0 : (weights.get(key) ?? 0) / sum),
  }
}
