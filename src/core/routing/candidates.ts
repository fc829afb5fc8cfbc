import type { Instance } from '../registry/instance.ts'
import { isProtected, selectLocality, type FailoverSide } from '../registry/select.ts'
import { isCandidate, isHealthy, statusRank, instanceStatusOf } from './instance-status.ts'

/**
 * The instances that DNS returns for a service or one of its clusters, with their health counts.
 */
export interface Candidates {
  readonly chosen: readonly Instance[]
  readonly healthy: number
  readonly total: number
  /**
   * The healthy instances' share of the total weight, from 0 to 1. The total counts the instances
   * that DNS could return if they were healthy. Zero if there are none.
   */
  readonly capacity: number
  /** True if unhealthy instances are returned too, because too few are healthy. */
  readonly isProtected: boolean
}

/**
 * Returns whether DNS should serve the local data centre's instances or the failover instances of
 * other data centres.
 */
export function dnsSideOf(instances: readonly Instance[]): FailoverSide {
  return selectLocality(instances, (instance) => statusRank(instanceStatusOf(instance)))
}

export function chooseCandidates(
  instances: readonly Instance[],
  protectThreshold: number,
  failOpen: boolean,
): Candidates {
  const counts = countCandidates(instances)
  if (isProtectionActive(counts, protectThreshold, failOpen)) {
    const chosen = instances.filter((instance) => isCandidate(instanceStatusOf(instance)))
    return { ...counts, chosen, isProtected: true }
  }
  const { healthy, total, capacity } = counts
  const areAllHealthy = healthy === instances.length
  const chosen = areAllHealthy
    ? instances
    : instances.filter((instance) => isHealthy(instanceStatusOf(instance)))
  return { healthy, total, capacity, chosen, isProtected: false }
}

/**
 * Returns true if DNS should also return unhealthy instances. This happens when the share of
 * healthy instances is at or below the Nacos protect threshold. If the threshold is 0 and no
 * instance is healthy, `failOpen` decides.
 */
export function isProtectionActive(
  { healthy, total }: Pick<Candidates, 'healthy' | 'total'>,
  protectThreshold: number,
  failOpen: boolean,
): boolean {
  // If all instances are healthy, protection changes nothing and should not be reported.
  const hasUnhealthy = healthy < total
  const mayProtect = hasUnhealthy && (healthy > 0 || protectThreshold > 0 || failOpen)
  return mayProtect && isProtected(healthy, total, protectThreshold)
}

function countCandidates(
  instances: readonly Instance[],
): Pick<Candidates, 'healthy' | 'total' | 'capacity'> {
  let healthy = 0
  let total = 0
  let healthyWeight = 0
  let weight = 0
  for (const instance of instances) {
    const status = instanceStatusOf(instance)
    if (!isCandidate(status)) continue
    total++
    weight += instance.weight
    if (!isHealthy(status)) continue
    healthy++
    healthyWeight += instance.weight
  }
  return { healthy, total, capacity: total === 0 ? 0 : healthyWeight / weight }
}
