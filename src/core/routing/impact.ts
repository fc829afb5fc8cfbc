import type { Instance, Metadata } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import { deriveStatuses, isUp, type StatusContext } from './name-status.ts'

/** A change that an operator intends. A drain or a removal has the effect of disabling. */
export interface IntendedChange {
  readonly edit: (instance: Instance) => Instance
  /** The new metadata of the service. */
  readonly metadata?: Metadata | undefined
}

/**
 * Returns the labels of the names that have a healthy instance, and would have none after a change.
 * The service's own name has the label undefined. A drain that has begun counts as finished.
 */
export function findNamesAtRisk(
  service: RegistryService,
  { edit, metadata }: IntendedChange,
  context: StatusContext,
): readonly (string | undefined)[] {
  const namesUp = (
    list: readonly Instance[],
    settings = service.settings,
  ): ReadonlySet<string | undefined> => {
    const instances = Instances.of(
      list.map((one) => (one.drain ? { ...one, enabled: false } : one)),
    )
    const statuses = deriveStatuses({ ...service, settings, instances }, context)
    return new Set(statuses.filter(isUp).map(({ extraName }) => extraName))
  }
  const { list } = service.instances
  const after = namesUp(list.map(edit), metadata && { ...service.settings, metadata })
  return [...namesUp(list).difference(after)]
}
