import type { Instance, Metadata } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import { deriveStatuses, isUp, type StatusContext } from './name-status.ts'
import { SPLIT_KEY } from '../registry/routing.ts'
import { decideSplit, type CanaryDecision } from './canary.ts'
import type { NameStatus, SiteFault } from './status-reasons.ts'

/** A change that an operator intends. A drain or a removal has the effect of disabling. */
export interface IntendedChange {
  readonly edit: (instance: Instance) => Instance
  /** The new metadata of the service. */
  readonly metadata?: Metadata | undefined
  /** The end of a canary, which takes the place of `metadata`. */
  readonly canary?: CanaryDecision | undefined
}

export interface Impact<Name> {
  /** The names that have a healthy instance, and would have none. */
  readonly namesAtRisk: readonly Name[]
  /** The names whose lookups would go to a part of the split that has 0%. */
  readonly namesOnZeroShare: readonly Name[]
  /** The faults that sites would newly have. */
  readonly sitesAtRisk: readonly (SiteFault & { readonly name: Name })[]
}

/**
 * Returns the labels of the names that a change would harm.
 * The service's own name has the label undefined. A drain that has begun counts as finished.
 */
export function findNamesAtRisk(
  service: RegistryService,
  change: IntendedChange,
  context: StatusContext,
): Impact<string | undefined> {
  /** Maps each name that has a healthy instance to its status. */
  const namesUp = (
    list: readonly Instance[],
    settings = service.settings,
  ): ReadonlyMap<string | undefined, NameStatus> => {
    const instances = Instances.of(
      list.map((one) => (one.drain ? { ...one, enabled: false } : one)),
    )
    const statuses = deriveStatuses({ ...service, settings, instances }, context)
    return new Map(statuses.filter(isUp).map((name) => [name.extraName, name]))
  }
  const { list } = service.instances
  const metadata = change.canary ? metadataAfter(service, change.canary) : change.metadata
  const after = namesUp(list.map(change.edit), metadata && { ...service.settings, metadata })
  const before = namesUp(list)
  const names = [...before.keys()]
  return {
    namesAtRisk: names.filter((name) => !after.has(name)),
    namesOnZeroShare: names.filter(
      (name) => isOnZeroShare(after.get(name)) && !isOnZeroShare(before.get(name)),
    ),
    sitesAtRisk: names.flatMap((name) => {
      const known = new Map(before.get(name)?.sites?.map(({ site, reason }) => [site, reason]))
      return (after.get(name)?.sites ?? [])
        .filter(({ site, reason }) => known.get(site) !== reason)
        .map(({ site, reason }) => ({ name, site, reason }))
    }),
  }
}

function isOnZeroShare(name: NameStatus | undefined): boolean {
  return name?.reasons.includes('zero_share') === true
}

function metadataAfter({ settings, instances }: RegistryService, canary: CanaryDecision): Metadata {
  const split = decideSplit(settings, instances.list, canary)
  const metadata = new Map(settings.metadata)
  if (split === undefined) metadata.delete(SPLIT_KEY)
  else metadata.set(SPLIT_KEY, split)
  return metadata
}

/** Returns a service as it will be when the drains that have begun are finished. */
export function withFinishedDrains(service: RegistryService): RegistryService {
  const { list } = service.instances
  if (list.every(({ drain }) => drain === undefined)) return service
  const instances = Instances.of(list.map((one) => (one.drain ? { ...one, enabled: false } : one)))
  return { ...service, instances }
}
