import type { ClusterName, GroupName } from './ids.ts'
import type { Instance } from './instance.ts'
import type { Namespace } from './state.ts'

/** An instance as Nacos clients see it. */
export interface ListedInstance extends Instance {
  /** True if the protect threshold must not report the instance as healthy. */
  readonly isBarred?: boolean
}

/** Returns the instances in the given clusters. An empty set means all clusters. */
export function inClusters(
  instances: readonly Instance[],
  clusters: ReadonlySet<ClusterName>,
): readonly Instance[] {
  return clusters.size === 0 ? instances : instances.filter((i) => clusters.has(i.cluster))
}

/**
 * Returns true if Nacos' protect threshold is reached. All instances are then returned, so that
 * traffic does not overwhelm the few healthy ones. A threshold of 0 fails open when none is
 * healthy.
 */
export function isProtected(healthy: number, total: number, protectThreshold: number): boolean {
  return total > 0 && healthy / total <= protectThreshold
}

/**
 * Returns true if an instance is reported as healthy. The protect threshold covers every unhealthy
 * instance except a pending instance, a superseded primary and a read-only database.
 */
export function isReportedHealthy(instance: ListedInstance, isProtectedNow: boolean): boolean {
  if (instance.healthy) return true
  if (instance.isBarred === true) return false
  const isUntried = instance.pending === true && instance.standsIn !== true
  return isProtectedNow && instance.failure !== 'read_only' && !isUntried
}

/**
 * Which instances to return: local ones (`here`), those in other data centres (`there`), or all.
 */
export type FailoverSide = 'here' | 'there' | 'any'

type Located = Pick<Instance, 'far'>

/**
 * Chooses whether to serve local instances or those in other data centres. `rankOf` rates each
 * instance, with lower being better. Remote instances are chosen only if the best of them ranks
 * strictly better than the best local instance. Returns `any` if all instances are on one side.
 */
export function selectLocality<Item extends Located>(
  instances: readonly Item[],
  rankOf: (instance: Item) => number,
): FailoverSide {
  if (!instances.some(({ far }) => far === true)) return 'any'
  let localRank = Infinity
  let remoteRank = Infinity
  for (const instance of instances) {
    if (instance.far === true) remoteRank = Math.min(remoteRank, rankOf(instance))
    else localRank = Math.min(localRank, rankOf(instance))
  }
  if (localRank === Infinity) return 'any'
  return remoteRank < localRank ? 'there' : 'here'
}

export function isOnSide({ far }: Located, side: FailoverSide): boolean {
  return side === 'any' || (far === true) === (side === 'there')
}

export function onSide<Item extends Located>(
  instances: readonly Item[],
  side: FailoverSide,
): readonly Item[] {
  return side === 'any' ? instances : instances.filter((instance) => isOnSide(instance, side))
}

export interface NamePage {
  readonly names: readonly string[]
  /** Number of names across all pages. */
  readonly count: number
}

/**
 * Returns the sorted service names from index `from` up to but excluding `to`. Lists the bare names
 * in `group`, or all services as `GROUP@@name` if `group` is undefined.
 */
export function pageOfNames(
  { names }: Namespace,
  group: GroupName | undefined,
  from: number,
  to: number,
): NamePage {
  if (group === undefined) return { names: names.slice(from, to), count: names.size }
  const prefix = `${group}@@`
  const first = names.rankOf(prefix)
  // `A` follows `@`, so this sorts after all names of the group.
  const end = names.rankOf(`${group}@A`)
  const page = names.slice(first + from, Math.min(first + to, end))
  return { names: page.map((name) => name.slice(prefix.length)), count: end - first }
}
