/**
 * Finds the risks of a service's split. They move traffic between versions while the name keeps
 * answering, so the comparison of answers in `compare-name.ts` cannot see them.
 */
import { withFinishedDrains } from '../routing/impact.ts'
import { isSameMetadata, type Instance } from '../registry/instance.ts'
import { isStaged } from '../registry/owners.ts'
import { formatSelector, remainingPercent, type Route } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { isCandidate, isHealthy, isInService } from '../routing/instance-status.ts'
import { hasZeroShare, partOf } from '../routing/route-plan.ts'
import { findCanaryParts } from '../routing/site-status.ts'
import { trafficOf } from '../routing/traffic.ts'

interface Share {
  /** `*` stands for the instances that no selector of the split names. */
  readonly selector: string
  readonly percent: number
}

/**
 * Returns the parts of a split that would have no healthy instance while the name stays up. A part
 * that has none now counts only if its share grows.
 */
export function findEmptyShares(before: RegistryService, after: RegistryService): readonly Share[] {
  if (serviceRoutingOf(after).route.split.length === 0) return []
  const [emptyBefore, emptyAfter = []] = [before, after].map(listEmptyShares)
  if (emptyBefore === undefined) return []
  return emptyAfter.filter(({ selector, percent }) =>
    emptyBefore.every((known) => known.selector !== selector || known.percent < percent),
  )
}

/** Returns undefined if the whole name has no healthy instance. */
function listEmptyShares(service: RegistryService): readonly Share[] | undefined {
  const { route } = serviceRoutingOf(service)
  const { chosen, plan } = trafficOf(withFinishedDrains(service), route, false)
  const healthy = chosen.filter((one) => isHealthy(plan.statusOf(one)))
  if (healthy.length === 0) return undefined
  const served = new Set(healthy.map((one) => partOf(one, plan)))
  return [...route.split, { selector: [], percent: remainingPercent(route.split) }]
    .filter(({ percent }, part) => percent > 0 && !served.has(part))
    .map(({ selector, percent }) => ({ selector: formatSelector(selector), percent }))
}

/** Returns true if a service's own name returns a healthy instance that is meant for everybody. */
export function hasStableVersion(service: RegistryService): boolean {
  const { route } = serviceRoutingOf(service)
  const { chosen, plan } = trafficOf(withFinishedDrains(service), route, false)
  const canaries = findCanaryParts(route)
  return chosen.some(
    (one) => one.healthy && !hasZeroShare(one, plan) && !canaries.includes(partOf(one, plan)),
  )
}

/**
 * Returns the selectors of the parts that have 0% and would get traffic, although nobody has given
 * them a share. That happens when a split is removed after a rollback, for example by reverting the
 * commit that added it, while the rejected version still runs.
 *
 * An unhealthy instance counts, because it may recover. These do not:
 *
 * - an instance that already answers, because no other part is healthy;
 * - an instance that the change adds, or that a release has only staged so far;
 * - an instance that gets another value for a key of the split, and so is no longer the version
 *   that had 0%. Any other label, such as a team's name, says nothing about its version;
 * - an instance whose part the new split or route names, because that gives it traffic on purpose.
 */
export function findLiftedZeroShares(
  before: RegistryService,
  after: RegistryService,
): readonly string[] {
  const [routeBefore, routeAfter] = [serviceRoutingOf(before).route, serviceRoutingOf(after).route]
  if (routeBefore.split.length === 0 || routeBefore.isByRole) return []
  const planBefore = trafficOf(withFinishedDrains(before), routeBefore, false).plan
  const answering = new Set(listRouted(before, routeBefore).map(({ key }) => key))
  const planAfter = trafficOf(withFinishedDrains(after), routeAfter, false).plan
  const versionKeys = listSplitKeys(routeBefore)
  const lifted = new Set<string>()
  for (const instance of listRouted(after, routeAfter)) {
    const former = before.instances.get(instance.key)
    if (former === undefined || isStaged(former)) continue
    if (versionKeys.some((key) => former.metadata.get(key) !== instance.metadata.get(key))) continue
    if (!hasZeroShare(former, planBefore) || answering.has(former.key)) continue
    // A remainder that keeps its 0% answers only as the last resort, which `empty_share` reports.
    if (routeAfter.split.length > 0 && hasZeroShare(instance, planAfter)) continue
    const part = routeBefore.split[partOf(former, planBefore)]
    const isOnPurpose =
      routeAfter.split[partOf(instance, planAfter)] !== undefined ||
      (part === undefined && keepsAnyPart(routeBefore, routeAfter)) ||
      routesByVersion(routeBefore, routeAfter)
    if (!isOnPurpose) lifted.add(formatSelector(part?.selector ?? []))
  }
  return [...lifted]
}

/**
 * Returns true if a change only takes instances out of service to which the split gives 0%, as
 * after a canary's rollback. That empties the extra name under which the canary was tried.
 */
export function retiresZeroShare(before: RegistryService, after: RegistryService): boolean {
  const { route } = serviceRoutingOf(before)
  const hasSamePolicy = isSameMetadata(before.settings.metadata, after.settings.metadata)
  if (route.split.length === 0 || !hasSamePolicy) return false
  const plan = trafficOf(withFinishedDrains(before), route, false).plan
  const answering = new Set(listRouted(before, route).map(({ key }) => key))
  const leaves = ({ key }: Instance): boolean => {
    const kept = after.instances.get(key)
    return kept === undefined || !isInService(kept)
  }
  const isRelabelled = ({ key, metadata }: Instance): boolean =>
    !isSameMetadata(metadata, after.instances.get(key)?.metadata ?? metadata)
  const serving = before.instances.list.filter(isInService)
  if (serving.some((instance) => !leaves(instance) && isRelabelled(instance))) return false
  const leaving = serving.filter(leaves)
  const isIdle = (it: Instance): boolean => hasZeroShare(it, plan) && !answering.has(it.key)
  return leaving.length > 0 && leaving.every(isIdle)
}

/** Returns the instances that the name returns, or would return if they were healthy. */
function listRouted(service: RegistryService, route: Route): readonly Instance[] {
  const { plan, routed } = trafficOf(withFinishedDrains(service), route, false)
  return routed.filter((instance) => isCandidate(plan.statusOf(instance)))
}

/**
 * Returns true if the new split names a part of the old one. A step from `version=v2:100` to
 * `version=v2:50` gives the remaining instances their share on purpose, without naming them.
 */
function keepsAnyPart(before: Route, after: Route): boolean {
  const kept = new Set(after.split.map(({ selector }) => formatSelector(selector)))
  return before.split.some(({ selector }) => kept.has(formatSelector(selector)))
}

/** Returns true if a new route takes over from the split, by selecting with one of its keys. */
function routesByVersion(before: Route, after: Route): boolean {
  const [formerStep = [], step = []] = [before.steps[0], after.steps[0]]
  const keys = new Set(listSplitKeys(before))
  return formatSelector(step) !== formatSelector(formerStep) && step.some(([key]) => keys.has(key))
}

/** Returns the metadata keys by which a split tells versions apart. */
function listSplitKeys({ split }: Route): readonly string[] {
  return split.flatMap(({ selector }) => selector.map(([key]) => key))
}
