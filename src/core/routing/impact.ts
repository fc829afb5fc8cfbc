import type { Instance, Metadata } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService, ServiceSettings } from '../registry/state.ts'
import { deriveStatuses, isUp, type StatusContext } from './name-status.ts'
import { SPLIT_KEY } from '../registry/routing.ts'
import { decideSplit, type CanaryDecision } from './canary.ts'
import type { NameStatus, SiteFault } from './status-reasons.ts'
import { hasRoleCheck } from '../registry/clusters.ts'
import { withoutDrains } from '../registry/drain-marks.ts'
import { removeDrain } from '../registry/drain-reasons.ts'

/** A change that an operator intends. A drain or a removal has the effect of disabling. */
export interface IntendedChange {
  readonly edit: (instance: Instance) => Instance
  /** The new metadata of the service. */
  readonly metadata?: Metadata | undefined
  /** The end of a canary, which takes the place of `metadata`. */
  readonly canary?: CanaryDecision | undefined
  /** The instances to add, unless the service has their keys. */
  readonly added?: readonly Instance[] | undefined
  readonly editChecks?: ((settings: ServiceSettings) => ServiceSettings) | undefined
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
  return compareServices(service, applyIntent(service, change), context)
}

/** Returns a service as a change would leave it. */
export function applyIntent(service: RegistryService, change: IntendedChange): RegistryService {
  const { edit, canary, added = [], editChecks } = change
  const metadata = canary ? metadataAfter(service, canary) : change.metadata
  const routed = metadata ? { ...service.settings, metadata } : service.settings
  const instances = Instances.of([...added, ...service.instances.list.map(edit)])
  return withoutUncheckedRoles(
    { ...service, settings: editChecks?.(routed) ?? routed, instances },
    service,
  )
}

/** Returns a changed service without its roles, if it has lost the check that reports them. */
export function withoutUncheckedRoles(
  after: RegistryService,
  before: RegistryService,
): RegistryService {
  const isLost = hasRoleCheck(before.settings) && !hasRoleCheck(after.settings)
  return isLost && after.roles !== undefined ? { ...after, roles: new Map() } : after
}

/** Like `findNamesAtRisk`, for two versions of a service. */
export function compareServices(
  from: RegistryService,
  to: RegistryService,
  context: StatusContext,
): Impact<string | undefined> {
  /** Maps each name that has a healthy instance to its status. */
  const namesUp = (service: RegistryService): ReadonlyMap<string | undefined, NameStatus> => {
    const statuses = deriveStatuses(withFinishedDrains(service), context)
    return new Map(statuses.filter(isUp).map((name) => [name.extraName, name]))
  }
  // A site is judged only while it has an instance.
  const removed = from.instances.list.filter(({ key }) => to.instances.get(key) === undefined)
  const instances = Instances.of([...to.instances.list, ...removed.map(disable)])
  const [before, after] = [namesUp(from), namesUp({ ...to, instances })]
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
  const instances = Instances.of(list.map((one) => (one.drain ? disable(one) : one)))
  return { ...service, instances }
}

export function disable(instance: Instance): Instance {
  return { ...instance, enabled: false }
}

/** Returns an instance after the end of the drain with the label `owner`, or of its own drains. */
export function undrain(instance: Instance, owner?: string): Instance {
  const own = withoutDrains(instance)
  if (removeDrain(own.drains, owner) !== null) return instance
  return { ...own, drains: undefined, drain: undefined }
}
