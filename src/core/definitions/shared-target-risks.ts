/**
 * Finds the names that would give more traffic to an instance whose check proves nothing about it.
 * If a release moves a program to another port, and both versions have one management port, the old
 * version would pass the trial of the new one.
 */
import { formatAddress } from '../../kernel/address.ts'
import { findTrafficShift, type NameLabel } from './traffic-shift.ts'
import { findSharedTargets } from '../health/shared-targets.ts'
import type { RegistryService } from '../registry/state.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { listLabels } from '../risks/service-view.ts'

export interface SharedTargetRisk {
  readonly label: NameLabel
  /** The address of the first such instance. */
  readonly instance: string
  readonly checkTarget: string
}

export function findGainersWithSharedTargets(
  before: RegistryService,
  after: RegistryService,
): readonly SharedTargetRisk[] {
  const shared = findSharedTargets(after, before)
  if (shared.length === 0) return []
  const added = after.instances.list.filter(({ key }) => before.instances.get(key) === undefined)
  const versions = {
    before: withFinishedDrains(before),
    after: withFinishedDrains(after),
    newKeys: new Set(added.map(({ key }) => key)),
  }
  return listLabels(after).flatMap((label) => {
    const gainers = findTrafficShift(versions, label).groups.flatMap((group) => group.gainers)
    const keys = new Set(gainers.map(({ key }) => key))
    const first = shared.find(({ instance }) => keys.has(instance.key))
    if (first === undefined) return []
    const { ip, port } = first.instance
    return { label, instance: formatAddress(ip, port), checkTarget: first.target }
  })
}
