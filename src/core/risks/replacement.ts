/**
 * Decides whether the unit `cairn-register@` drains an instance before its program stops. Draining
 * an instance that no other can replace only empties the name, for longer than a restart takes.
 */
import type { Instance } from '../registry/instance.ts'
import { OWNER_KEY } from '../registry/owners.ts'
import type { RegistryService } from '../registry/state.ts'
import { disable, type IntendedChange } from '../routing/impact.ts'
import { isNameUp } from './service-impact.ts'
import { listLabels } from './service-view.ts'
import { isDrainedByAutomation, isInService } from '../routing/instance-status.ts'

/**
 * - `available`: another instance takes the traffic.
 * - `expected`: another instance may be restarting, and could take over soon.
 * - `none`: waiting would not help.
 */
export type Replacement = 'available' | 'expected' | 'none'

/**
 * Returns what happens when the unit `owner` stops the instances at one address. Its other
 * instances stop with them, and so replace nobody.
 */
export function toStop(stopping: readonly Instance[], owner: string | undefined): IntendedChange {
  return {
    edit: (instance) => (stopsWith(instance, stopping, owner) ? disable(instance) : instance),
  }
}

/** Returns whether somebody takes over from `stopping`. `after` is the result of `toStop`. */
export function findReplacement(
  service: RegistryService,
  after: RegistryService,
  stopping: readonly Instance[],
  owner: string | undefined,
): Replacement {
  // A replica cannot stand in for the primary.
  if (stopping.some(({ key }) => service.roles?.get(key) === 'primary')) return 'none'
  // While the service's own name is down, as without a primary, its extra names still have clients.
  const labels = isNameUp(service, undefined) ? [undefined] : listLabels(service)
  if (labels.some((label) => isNameUp(after, label))) return 'available'
  // An unhealthy instance counts too. A member that has just returned from a partition still has
  // its own failed checks of all instances, while the other members return them.
  const mayHaveClients = stopping.some(isInService)
  const others = after.instances.list.filter((instance) => !stopsWith(instance, stopping, owner))
  return mayHaveClients && others.some(mayBeRestarting) ? 'expected' : 'none'
}

function stopsWith(
  { key, metadata }: Instance,
  stopping: readonly Instance[],
  owner: string | undefined,
): boolean {
  const isOfUnit = owner !== undefined && metadata.get(OWNER_KEY) === owner
  return isOfUnit || stopping.some((instance) => instance.key === key)
}

/** A unit's drain has an owner. After the drain, an instance is unhealthy until its next check. */
function mayBeRestarting(instance: Instance): boolean {
  return isInService(instance) ? !instance.healthy : isDrainedByAutomation(instance)
}
