/** Tells `apply --wait` which of a service's instances and names have to come up. */
import type { Instance } from '../registry/instance.ts'
import type { Route, Selector } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { listLabels } from '../risks/service-view.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { hasZeroShare } from '../routing/route-plan.ts'
import { trafficOf } from '../routing/traffic.ts'
import { planAnswer, withHealthy, type NameLabel } from './traffic-shift.ts'

export interface Additions {
  /** The added instances that a name would return if they were healthy. */
  readonly inTraffic: readonly Instance[]
  /** The added instances that only the extra name of a share of 0% would return. */
  readonly onTrial: readonly Instance[]
}

/** Sorts the instances that a change adds. A standby, for example, is in neither list. */
export function sortAdditions(
  before: RegistryService | undefined,
  after: RegistryService,
): Additions {
  const added = after.instances.list.filter(({ key }) => before?.instances.get(key) === undefined)
  if (added.length === 0) return { inTraffic: [], onTrial: [] }
  const working = withHealthy(withFinishedDrains(after), 'all')
  const listReturnedBy = (labels: readonly NameLabel[]): ReadonlySet<Instance> => {
    const answers = labels.map((label) => planAnswer(working, label))
    return new Set(added.filter(({ key }) => answers.some(({ places }) => places.has(key))))
  }
  const idle: readonly NameLabel[] = listZeroShareNames(after)
  const inTraffic = listReturnedBy(listLabels(after).filter((label) => !idle.includes(label)))
  return { inTraffic: [...inTraffic], onTrial: [...listReturnedBy(idle).difference(inTraffic)] }
}

/**
 * Lists the extra names under which a version with a share of 0% can be tried, such as a canary
 * that has been prepared or rolled back. That version need not be running.
 */
export function listZeroShareNames(service: RegistryService): readonly string[] {
  const { route, names } = serviceRoutingOf(service)
  if (route.split.length === 0 || names.size === 0) return []
  const working = withHealthy(service, 'all')
  const { plan } = trafficOf(working, route, false)
  const isForZeroShare = (extra: Route): boolean => {
    const { routed } = trafficOf(working, extra, false)
    if (routed.length > 0) return routed.every((instance) => hasZeroShare(instance, plan))
    return extra.steps.every((step) => selectsZeroShare(step, route))
  }
  return [...names].flatMap(([label, extra]) => (isForZeroShare(extra) ? label : []))
}

/** Returns true if a selector has all conditions of a part that the split names with 0%. */
function selectsZeroShare(step: Selector, { split }: Route): boolean {
  const conditions = new Set(step.map((pair) => pair.join('=')))
  return split.some(
    ({ selector, percent }) =>
      percent === 0 && selector.length > 0 && selector.every((it) => conditions.has(it.join('='))),
  )
}
