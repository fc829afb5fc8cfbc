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

export interface Impact<Name> {
  /** The names that have a healthy instance, and would have none. */
  readonly namesAtRisk: readonly Name[]
  /** The names whose lookups would go to a part of the split that has 0%. */
  readonly namesOnZeroShare: readonly Name[]
}

/**
 * Returns the labels of the names that a change would harm.
 * The service's own name has the label undefined. A drain that has begun counts as finished.
 */
export function findNamesAtRisk(
  service: RegistryService,
  { edit, metadata }: IntendedChange,
  context: StatusContext,
): Impact<string | undefined> {
  /** Maps each name that has a healthy instance to whether a part with 0% answers. */
  const namesUp = (
    list: readonly Instance[],
    settings = service.settings,
  ): ReadonlyMap<string | undefined, boolean> => {
    const instances = Instances.of(
      list.map((one) => (one.drain ? { ...one, enabled: false } : one)),
    )
    const statuses = deriveStatuses({ ...service, settings, instances }, context)
    return new Map(
      statuses
        .filter(isUp)
        .map(({ extraName, reasons }) => [extraName, reasons.includes('zero_share')]),
    )
  }
  const { list } = service.instances
  const after = namesUp(list.map(edit), metadata && { ...service.settings, metadata })
  const before = namesUp(list)
  const names = [...before.keys()]
  return {
    namesAtRisk: names.filter((name) => !after.has(name)),
    namesOnZeroShare: names.filter(
      (name) => after.get(name) === true && before.get(name) === false,
    ),
  }
}
