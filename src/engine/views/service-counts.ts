import type { InstanceStateCode } from '../../api/services.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import { instanceStateOf } from './instance-state.ts'

/** How many instances of a service are in each state. */
export interface InstanceStateCounts extends Readonly<Record<InstanceStateCode, number>> {
  /** Number of instances, in any state, that have an operator override. */
  readonly overridden: number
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
   * Wall-clock time at which the service became degraded. If no instance is healthy, this equals
   * `changedAt`. Otherwise it is the time at which the longest-unhealthy instance became unhealthy.
   * Without unhealthy instances, the same rule applies to draining instances, then to disabled
   * ones. Undefined if all instances are healthy.
   */
  readonly troubleSince: number | undefined
  /**
   * Names of the bridges that imported instances of this service from remote registries. Undefined
   * if no instance is imported.
   */
  readonly copiedFrom: readonly BridgeName[] | undefined
}

export function countStates({
  instances,
  roles,
}: Pick<RegistryService, 'instances' | 'roles'>): InstanceStateCounts {
  const counts = { well: 0, unhealthy: 0, draining: 0, off: 0 }
  let overridden = 0
  let pending: number | undefined
  let superseded: number | undefined
  let changedAt: number | undefined
  let copiedFrom: BridgeName[] | undefined
  const since: Partial<Record<InstanceStateCode, number>> = {}
  for (const instance of instances.list) {
    const state = instanceStateOf(instance)
    counts[state]++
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
    since[state] = Math.min(instance.since, since[state] ?? Infinity)
  }
  const troubleSince =
    counts.well === 0 ? changedAt : (since.unhealthy ?? since.draining ?? since.off)
  return { ...counts, overridden, pending, superseded, changedAt, troubleSince, copiedFrom }
}

/** A state by which the service list can be filtered. */
export type ServiceStateFilter = 'trouble' | 'unhealthy' | 'draining' | 'off' | 'empty'

export function isInState(counts: InstanceStateCounts, state: ServiceStateFilter): boolean {
  const { well, unhealthy, draining, off } = counts
  if (state === 'trouble') return unhealthy > 0 || (well === 0 && draining + off > 0)
  if (state === 'empty') return well + unhealthy + draining + off === 0
  return { unhealthy, draining, off }[state] > 0
}

/**
 * Returns a service's sort rank, most severe first. Rank 0: no instance is healthy and at least one
 * is unhealthy. Rank 1: all instances are draining or disabled. Rank 2: there are both healthy and
 * unhealthy instances. Rank 3: all other services.
 */
export function severityRankOf({
  well,
  unhealthy,
  draining,
  off,
}: InstanceStateCounts): 0 | 1 | 2 | 3 {
  if (well === 0 && unhealthy > 0) return 0
  if (well === 0 && draining + off > 0) return 1
  return unhealthy > 0 ? 2 : 3
}
