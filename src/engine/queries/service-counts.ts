import type { InstanceStateCode } from '../../api/services.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import { instanceStateOf } from '../name-status/instance-state.ts'
import { allRolesOf } from '../../core/routing/imported-routes.ts'
import { isDisabledByDrain } from '../../core/registry/rules/apply-rules.ts'

/** How many instances of a service are in each state. */
export interface InstanceStateCounts extends Readonly<Record<InstanceStateCode, number>> {
  /** Number of instances, in any state, that have an operator override. */
  readonly overridden: number
  /** How many of the `off` instances a drain has disabled. Absent if none. */
  readonly offDrained?: number | undefined
  /** Number of unhealthy instances that are pending. Undefined if none is. */
  readonly pending?: number | undefined
  /** Number of healthy instances that are superseded primaries. Undefined if none is. */
  readonly superseded?: number | undefined
  /**
   * Wall-clock time of the latest state change among current instances. Undefined if there are no
   * instances.
   */
  readonly changedAt: number | undefined
  /**
   * Names of the bridges that imported instances of this service from remote registries. Undefined
   * if no instance is imported.
   */
  readonly copiedFrom: readonly BridgeName[] | undefined
}

export function countStates(service: RegistryService): InstanceStateCounts {
  const { instances } = service
  const roles = allRolesOf(service)
  const counts = { well: 0, unhealthy: 0, draining: 0, off: 0 }
  let overridden = 0
  let offDrained: number | undefined
  let pending: number | undefined
  let superseded: number | undefined
  let changedAt: number | undefined
  let copiedFrom: BridgeName[] | undefined
  for (const instance of instances.list) {
    const state = instanceStateOf(instance)
    counts[state]++
    if (isDisabledByDrain(instance)) offDrained = (offDrained ?? 0) + 1
    if (state === 'unhealthy' && instance.pending === true) pending = (pending ?? 0) + 1
    if (state === 'well' && roles?.get(instance.key) === 'superseded') {
      superseded = (superseded ?? 0) + 1
    }
    if (instance.override !== undefined) overridden++
    const { copiedFrom: bridge } = instance
    if (bridge !== undefined && copiedFrom?.includes(bridge) !== true) {
      copiedFrom = [...(copiedFrom ?? []), bridge]
    }
    if (changedAt === undefined || instance.since > changedAt) changedAt = instance.since
  }
  return { ...counts, overridden, offDrained, pending, superseded, changedAt, copiedFrom }
}
