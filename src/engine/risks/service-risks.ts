/** Finds the risks of a service's change that the answers of its whole names do not show. */
import type { RegistryService } from '../../core/registry/state.ts'
import { findGainersWithSharedTargets } from '../../core/releases/shared-target-risks.ts'
import type { NameView } from '../../core/risks/name-view.ts'
import { findLostParts } from '../../core/risks/part-risks.ts'
import { findNamesWithReplicas } from '../../core/risks/replica-risks.ts'
import type { Risk } from '../../core/risks/risk.ts'
import { compareServices } from '../../core/risks/service-impact.ts'
import type { ServiceChange } from '../../core/risks/service-view.ts'
import { findEmptyShares, findLiftedZeroShares } from '../../core/risks/share-risks.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'
import { isInService } from '../../core/routing/instance-status.ts'
import { countInTraffic, findShortfall } from '../../core/routing/min-healthy.ts'
import type { EngineClock } from '../ports.ts'
import type { Rules } from '../rules/rules.ts'
import type { LocalNames } from './local-names.ts'

interface Deps {
  readonly localNames: Pick<LocalNames, 'nameOf' | 'hashNameOf'>
  readonly rules: Pick<Rules, 'listRemembered'>
  readonly clock: Pick<EngineClock, 'wall'>
  readonly answers: AnswerPolicy
}

/** `view` has the names as they are before the change. */
export function findServiceRisks(
  { localNames, rules, clock, answers }: Deps,
  view: NameView,
  { ref, after }: ServiceChange,
): readonly Risk[] {
  const before = view.services.find(ref)
  if (before === undefined || before === after) return []
  const name = localNames.nameOf(ref)
  if (after === undefined) {
    // Subscribers lose a deleted service even if another service takes over its DNS name.
    const holder = view.lookup(name)
    const hasName = holder.kind === 'service' && holder.service === before
    return [{ kind: 'has_subscribers', name: hasName ? name : localNames.hashNameOf(ref) }]
  }
  const context = { now: clock.wall(), policy: answers }
  const onCanary = compareServices(before, after, context).sitesAtRisk.filter(
    ({ reason }) => reason === 'site_on_canary',
  )
  const shortfall = findShortfall(after, () => rules.listRemembered(ref))
  // A service that is below its minimum already must stay open to repairs.
  const fallsShort = shortfall !== undefined && shortfall.healthy < countInTraffic(before)
  const versions = { before, after, failOpen: answers.failOpen ?? true }
  return [
    ...(fallsShort ? [{ kind: 'below_min_healthy', name, ...shortfall } as const] : []),
    ...(removesPrimary(before, after) ? [{ kind: 'primary_removed', name } as const] : []),
    ...findNamesWithReplicas(before, after).map((label): Risk => {
      return { kind: 'writes_to_replica', name: localNames.nameOf(ref, label) }
    }),
    ...findGainersWithSharedTargets(before, after).map(({ label, instance, checkTarget }): Risk => {
      const labelled = localNames.nameOf(ref, label)
      return { kind: 'check_target_shared', name: labelled, instance, checkTarget }
    }),
    ...findEmptyShares(before, after).map(({ selector, percent }): Risk => {
      return { kind: 'empty_share', name, selector, percent }
    }),
    ...findLiftedZeroShares(before, after).map((selector): Risk => {
      return { kind: 'zero_share_lifted', name, selector }
    }),
    ...onCanary.map(({ name: label, site }): Risk => {
      return { kind: 'site_on_canary', name: localNames.nameOf(ref, label), site }
    }),
    ...findLostParts(versions).map(({ label, prefix }): Risk => {
      return { kind: 'part_unserved', name: `${prefix}.${localNames.nameOf(ref, label)}` }
    }),
  ]
}

/**
 * Returns true if a change removes the address of a primary that is in service. The name need not
 * lose its last instance by that, because its route may fall back to the replicas.
 */
function removesPrimary(before: RegistryService, after: RegistryService): boolean {
  return before.instances.list.some(
    (instance) =>
      before.roles?.get(instance.key) === 'primary' &&
      isInService(instance) &&
      after.instances.atAddress(instance).length === 0,
  )
}
