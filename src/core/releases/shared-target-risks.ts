/**
 * Finds the names that would give more traffic to an instance whose check proves nothing about it.
 * If a release moves a program to another port, and both versions have one management port, the old
 * version would pass the trial of the new one.
 */
import { formatAddress } from '../../kernel/address.ts'
import { findTrafficShift, type NameLabel } from './traffic-shift.ts'
import { findSharedTargets, type SharedTarget } from '../health/shared-targets.ts'
import { hasSameRouting, isSameMetadata, type Instance } from '../registry/instance.ts'
import { canonicalHostOf } from '../registry/instances.ts'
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
  const shared = withoutBystanders(findSharedTargets(after, before), before, after)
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

/**
 * Omits the instances that gain only because another host gives up traffic. They already serve, so
 * refusing would merely keep an operator from removing that host.
 */
function withoutBystanders(
  shared: readonly SharedTarget[],
  before: RegistryService,
  after: RegistryService,
): readonly SharedTarget[] {
  if (shared.length === 0) return shared
  if (!isSameMetadata(before.settings.metadata, after.settings.metadata)) return shared
  const changed = [...listChanged(before, after), ...listChanged(after, before)]
  const hosts = new Set(changed.map(canonicalHostOf))
  return shared.filter(({ instance }) => hosts.has(canonicalHostOf(instance)))
}

/** Returns the instances of one version that the other version lacks or routes differently. */
function listChanged(version: RegistryService, other: RegistryService): readonly Instance[] {
  return version.instances.list.filter((instance) => {
    const twin = other.instances.get(instance.key)
    if (twin === undefined) return true
    return !hasSameRouting(instance, twin) || !isSameMetadata(instance.metadata, twin.metadata)
  })
}
