import { checkTypeOf } from './checkers/check-types.ts'
import { coversAll, lengthOfChecker, type Checker } from './checkers/checker.ts'
import type { ClusterName, Port } from './ids.ts'
import { metadataCharCount } from './instances.ts'
import type { Instance, Metadata } from './instance.ts'

/** Operator settings for one cluster of a service. */
export interface ServiceClusterSettings {
  readonly checker: Checker
  /** The port for health checks. If undefined, each instance's own port is used. */
  readonly checkPort: Port | undefined
  readonly metadata: Metadata
  /** True if the default TCP check was chosen explicitly and overrides the service's check. */
  readonly ownCheck?: true | undefined
}

export const DEFAULT_CLUSTER_SETTINGS: ServiceClusterSettings = {
  checker: { type: 'TCP' },
  checkPort: undefined,
  metadata: new Map(),
}

export type Clusters = ReadonlyMap<ClusterName, ServiceClusterSettings>

export const NO_CLUSTERS: Clusters = new Map()

/**
 * Metadata key, on an ephemeral instance or its cluster, that asks for active health checks, or
 * with `false` exempts from a check that runs on all instances.
 */
export const CHECK_KEY = 'health.check'
/** Metadata key with which a client registers a new instance as pending. */
export const PENDING_KEY = 'health.pending'

/** Returns true if an instance is persistent, or its metadata or its cluster's asks for checks. */
function asksForChecks(instance: Instance, settings: CheckSettings): boolean {
  return instance.kind === 'persistent' || hasCheckKey(instance, settings, 'true')
}

/**
 * Returns true if the check of an instance's cluster runs on the instance, unless it is imported.
 */
export function needsActiveChecks(instance: Instance, settings: CheckSettings): boolean {
  if (asksForChecks(instance, settings)) return true
  if (settings.check === undefined && settings.clusters.size === 0) return false
  const { checker } = checkerOf(settings, instance.cluster)
  return coversAll(checker) && !hasCheckKey(instance, settings, 'false')
}

function hasCheckKey(instance: Instance, settings: CheckSettings, value: string): boolean {
  const cluster = settings.clusters.get(instance.cluster) ?? DEFAULT_CLUSTER_SETTINGS
  return (
    hasValue(instance.metadata, CHECK_KEY, value) || hasValue(cluster.metadata, CHECK_KEY, value)
  )
}

/** Returns true if a new instance must pass a health check before it receives traffic. */
export function startsPending({
  pending,
  metadata,
}: Pick<Instance, 'pending' | 'metadata'>): boolean {
  return pending === true || hasValue(metadata, PENDING_KEY, 'true')
}

function hasValue(metadata: Metadata, key: string, value: string): boolean {
  return metadata.size > 0 && metadata.get(key)?.toLowerCase() === value
}

/** The health checks that are set on a service and on its clusters. */
export interface CheckSettings {
  /** The check of all clusters that have none of their own. */
  readonly check?: Checker | undefined
  readonly clusters: Clusters
}

/**
 * Returns true if a cluster does not inherit the service's check. Nacos' API stores a check with
 * every cluster, so its default, TCP on the instance's port, does not count as the cluster's own.
 */
export function hasOwnCheck({ checker, checkPort, ownCheck }: ServiceClusterSettings): boolean {
  if (ownCheck === true || checkPort !== undefined || checker.type !== 'TCP') return true
  return Object.keys(checker).length > 1
}

/** Returns the check that applies to a cluster: its own, the service's or the default. */
export function checkerOf(
  { check, clusters }: CheckSettings,
  name: ClusterName,
): Pick<ServiceClusterSettings, 'checker' | 'checkPort'> {
  const cluster = clusters.get(name) ?? DEFAULT_CLUSTER_SETTINGS
  if (check === undefined || hasOwnCheck(cluster)) return cluster
  return { checker: check, checkPort: undefined }
}

/** Returns true if somebody has chosen a check for a cluster, other than `none`. */
export function hasDeclaredCheck(settings: CheckSettings, name: ClusterName): boolean {
  const checker = ownCheckerOf(settings.clusters.get(name)) ?? settings.check
  return checker !== undefined && checker.type !== 'NONE'
}

/** Returns true if the service or one of its clusters has a check that can read database roles. */
export function hasRoleCheck({ check, clusters }: CheckSettings): boolean {
  const checkers = [check, ...clusters.values().map(({ checker }) => checker)]
  return checkers.some((checker) => checker && checkTypeOf(checker.type).readsRole)
}

/** Returns a cluster's own check, including its port, or undefined if it has none. */
export function ownCheckerOf(cluster: ServiceClusterSettings | undefined): Checker | undefined {
  if (cluster === undefined || !hasOwnCheck(cluster)) return undefined
  const port = checkPortOf(cluster)
  return port === undefined ? cluster.checker : { ...cluster.checker, port }
}

/**
 * Returns the port to check, or undefined for the instance's own. As in Nacos, MySQL checks ignore
 * the cluster's check port.
 */
export function checkPortOf({
  checker,
  checkPort,
}: Pick<ServiceClusterSettings, 'checker' | 'checkPort'>): Port | undefined {
  return checker.port ?? (checker.type === 'MYSQL' ? undefined : checkPort)
}

/** Returns the size of the checks and cluster settings in characters, for the metadata quota. */
export function lengthOfCheckSettings({ check, clusters }: CheckSettings): number {
  let length = check === undefined ? 0 : lengthOfChecker(check)
  for (const { checker, metadata } of clusters.values()) {
    length += metadataCharCount(metadata) + lengthOfChecker(checker)
  }
  return length
}
