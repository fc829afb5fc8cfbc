import { isClosed, type Instance } from '../registry/instance.ts'
import { isProtected as reachesThreshold } from '../registry/select.ts'
import { isCandidate, isHealthy, instanceStatusOf } from './instance-status.ts'

/**
 * Envoy's overprovisioning factor. Instances are assumed to handle 40% extra load, so a cluster
 * keeps all its traffic while at least 1/1.4 of its weight is healthy.
 */
export const OVERPROVISIONING = 1.4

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
  /** True if closed instances are returned too, which only failing open does. */
  readonly includesClosed: boolean
}

export function chooseCandidates(
  instances: readonly Instance[],
  protectThreshold: number,
  failOpen: boolean,
): Candidates {
  const counts = countCandidates(instances)
  const { healthy, total, capacity } = counts
  const { isProtected, includesClosed } = protectionOf(counts, protectThreshold, failOpen)
  if (isProtected) {
    const chosen = instances.filter((instance) => {
      return isCandidate(instanceStatusOf(instance)) && (includesClosed || !isClosed(instance))
    })
    return { healthy, total, capacity, chosen, isProtected, includesClosed }
  }
  const areAllHealthy = healthy === instances.length
  const chosen = areAllHealthy
    ? instances
    : instances.filter((instance) => isHealthy(instanceStatusOf(instance)))
  return { healthy, total, capacity, chosen, isProtected, includesClosed }
}

interface Counts extends Pick<Candidates, 'healthy' | 'total'> {
  /** The instances in `total` whose client has closed its connection. */
  readonly closed: number
}

/**
 * Decides whether DNS also returns unhealthy instances. It returns all of them if none is healthy
 * and `failOpen` is set. It returns those that are not closed if their healthy share is at or below
 * a Nacos protect threshold above 0.
 */
export function protectionOf(
  { healthy, total, closed }: Counts,
  protectThreshold: number,
  failOpen: boolean,
): Pick<Candidates, 'isProtected' | 'includesClosed'> {
  if (failOpen && healthy === 0 && total > 0) return { isProtected: true, includesClosed: true }
  const counted = total - closed
  // If all instances are healthy, protection changes nothing and should not be reported.
  const mayProtect = protectThreshold > 0 && healthy < counted
  const isProtected = mayProtect && reachesThreshold(healthy, counted, protectThreshold)
  return { isProtected, includesClosed: false }
}

function countCandidates(instances: readonly Instance[]): Counts & Pick<Candidates, 'capacity'> {
  let closed = 0
  let healthy = 0
  let total = 0
  let healthyWeight = 0
  let weight = 0
  for (const instance of instances) {
    const status = instanceStatusOf(instance)
    if (!isCandidate(status)) continue
    total++
    weight += instance.weight
    if (isClosed(instance)) closed++
    if (!isHealthy(status)) continue
    healthy++
    healthyWeight += instance.weight
  }
  return { healthy, total, closed, capacity: total === 0 ? 0 : healthyWeight / weight }
}
