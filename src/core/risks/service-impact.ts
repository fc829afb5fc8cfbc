/**
 * Compares two versions of one service, without the aliases and host names that lead to it. That is
 * cheap enough to do for each service in a list.
 */
import { isPublishableHost } from '../dns/compile/address.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import type { AnswerPolicy } from '../routing/answer-policy.ts'
import { disable, withFinishedDrains } from '../routing/impact.ts'
import { deriveStatuses, isUp } from '../routing/name-status.ts'
import type { NameStatus, SiteFault } from '../routing/status-reasons.ts'
import { listHealthyAnswer, listLabels } from './service-view.ts'

/** The label of an extra name, or undefined for the service's own name. */
type Label = string | undefined

export interface Impact<Name> {
  /** The names that have a healthy instance, and would have none. */
  readonly namesAtRisk: readonly Name[]
  /** The names whose lookups would go to a part of the split that has 0%. */
  readonly namesOnZeroShare: readonly Name[]
  /** The faults that sites would newly have. */
  readonly sitesAtRisk: readonly (SiteFault & { readonly name: Name })[]
}

export interface ImpactContext {
  readonly now: number
  readonly policy: AnswerPolicy
}

/** Returns the labels of the names that a change would harm. Begun drains count as finished. */
export function compareServices(
  before: RegistryService,
  after: RegistryService,
  context: ImpactContext,
): Impact<Label> {
  // A site is judged only while it has an instance.
  const removed = before.instances.list.filter(({ key }) => after.instances.get(key) === undefined)
  const instances = Instances.of([...after.instances.list, ...removed.map(disable)])
  const statusesBefore = listStatusesUp(before, context)
  const statusesAfter = listStatusesUp({ ...after, instances }, context)
  const labels = [...statusesBefore.keys()]
  return {
    namesAtRisk: listLabels(before).filter((it) => isNameUp(before, it) && !isNameUp(after, it)),
    namesOnZeroShare: labels.filter(
      (label) =>
        isOnZeroShare(statusesAfter.get(label)) && !isOnZeroShare(statusesBefore.get(label)),
    ),
    sitesAtRisk: labels.flatMap((name) => {
      const faults = statusesBefore.get(name)?.sites ?? []
      const known = new Map(faults.map(({ site, reason }) => [site, reason]))
      return (statusesAfter.get(name)?.sites ?? [])
        .filter(({ site, reason }) => known.get(site) !== reason)
        .map(({ site, reason }) => ({ name, site, reason }))
    }),
  }
}

/** Returns true if a service has the name, and the name has a healthy instance. */
export function isNameUp(service: RegistryService, label: Label): boolean {
  return listLabels(service).includes(label) && listHealthyAnswer(service, label).length > 0
}

function listStatusesUp(
  service: RegistryService,
  { now, policy }: ImpactContext,
): ReadonlyMap<Label, NameStatus> {
  const context = { now, policy, isPublishable: isPublishableHost }
  const statuses = deriveStatuses(withFinishedDrains(service), context)
  return new Map(statuses.filter(isUp).map((status) => [status.extraName, status]))
}

function isOnZeroShare(status: NameStatus | undefined): boolean {
  return status?.reasons.includes('zero_share') === true
}
