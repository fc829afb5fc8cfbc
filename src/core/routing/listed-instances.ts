import { withoutClosed, type Instance } from '../registry/instance.ts'
import { DEFAULT_ROUTE, routingOf, SPLIT_KEY, type Route } from '../registry/routing.ts'
import { isReportedHealthy, type ListedInstance } from '../registry/select.ts'
import type { RegistryService } from '../registry/state.ts'
import { allRolesOf } from './imported-routes.ts'
import { INSTANCE_STATUS, isCandidate, isHealthy, hasDrain } from './instance-status.ts'
import { lacksRoles } from './route-plan.ts'
import { OWN_NAME, VERDICT_KEY, verdictOf, type SourceVerdict } from './source-verdict.ts'
import { trafficOf } from './traffic.ts'

/** The metadata key under which Nacos clients see an instance's role. A stored value is hidden. */
export const ROLE_KEY = 'cairn.role'

/** Returns an instance as Nacos clients see it: with its role, and unhealthy if superseded. */
export function listedInstance(service: RegistryService, instance: Instance): ListedInstance {
  const role = allRolesOf(service)?.get(instance.key)
  const stored = instance.metadata
  if (role === undefined && !stored.has(ROLE_KEY) && !stored.has(VERDICT_KEY)) return instance
  const metadata = new Map(stored)
  metadata.delete(ROLE_KEY)
  metadata.delete(VERDICT_KEY)
  if (role !== undefined) metadata.set(ROLE_KEY, role)
  const isBarred = role === 'superseded' || verdictOf(instance)?.isBarred === true
  return { ...instance, metadata, ...(isBarred && { healthy: false, isBarred }) }
}

/**
 * Returns a service's instances as Nacos clients see them, which omits the closed ones. A bridge
 * also gets the verdicts.
 */
export function listedInstances(
  service: RegistryService,
  isForBridge: boolean = false,
): readonly ListedInstance[] {
  const judge = isForBridge ? createJudge(service) : undefined
  return Array.from(withoutClosed(service.instances.list), (instance) => {
    const listed = listedInstance(service, instance)
    if (judge === undefined) return listed
    const verdict = JSON.stringify(judge(instance, listed))
    return { ...listed, metadata: new Map(listed.metadata).set(VERDICT_KEY, verdict) }
  })
}

/** Like `listedInstances`, for operators, who also see the closed instances. */
export function describedInstances(service: RegistryService): readonly ListedInstance[] {
  return service.instances.list.map((instance) => listedInstance(service, instance))
}

function createJudge(
  service: RegistryService,
): (instance: Instance, listed: ListedInstance) => SourceVerdict {
  const { route: own, names: extra } = routingOf(service.settings)
  const routes = [[OWN_NAME, own] as const, ...extra]
  const judges = routes.map(([label, route]) => ({ label, judge: judgeRoute(service, route) }))
  const byRole = routes.filter(([, route]) => route.isByRole).map(([label]) => label)
  const shared = {
    byRole: byRole.length === 0 ? undefined : byRole,
    lacksRoles: routes.some(([, route]) => lacksRoles(service, route)) || undefined,
    split: own.split.length === 0 ? undefined : service.settings.metadata.get(SPLIT_KEY),
  }
  const isRouted = own !== DEFAULT_ROUTE || extra.size > 0
  return (instance, listed) => {
    const names = judges.map(({ label, judge }) => [label, judge(instance)] as const)
    const isPlain = !isRouted && names.every(([, status]) => isHealthy(status))
    return {
      names: isPlain ? undefined : Object.fromEntries(names),
      ...shared,
      role: allRolesOf(service)?.get(instance.key),
      isDraining: hasDrain(instance) || undefined,
      isBarred: isReportedHealthy(listed, true) ? undefined : true,
      isUp: (instance.healthy && !listed.healthy) || undefined,
    }
  }
}

/**
 * Returns a function that yields the status with which a route excludes an instance. Standbys and
 * fail-open are left to the importer, which also needs them while its link is down.
 */
function judgeRoute(service: RegistryService, route: Route): (instance: Instance) => number {
  const { plan, chosen } = trafficOf(service, route, true)
  const mayReturnUnhealthy = !route.isByRole && chosen.length > 0
  return (instance) => {
    const exclusion = plan.excluded.get(instance)
    if (exclusion === INSTANCE_STATUS.STANDBY && !route.isByRole) return INSTANCE_STATUS.HEALTHY
    // The importer gets both entries of an address, and chooses between them itself.
    if (exclusion !== undefined && exclusion !== INSTANCE_STATUS.DUPLICATE) return exclusion
    const status = plan.statusOf(instance)
    const isEligible = isHealthy(status) || (mayReturnUnhealthy && isCandidate(status))
    return isEligible ? INSTANCE_STATUS.HEALTHY : status
  }
}
