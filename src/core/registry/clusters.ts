import { lengthOfChecker, mergeChecker } from './checkers/checker-types.ts'
import type { Checker } from './checkers/checker.ts'
import type { ClusterName, Port } from './ids.ts'
import { metadataCharCount } from './instances.ts'
import type { Instance, Metadata } from './instance.ts'

/** Operator settings for one cluster of a service. */
export interface ServiceClusterSettings {
  readonly checker: Checker
  /** The port for health checks. If undefined, each instance's own port is used. */
  readonly checkPort: Port | undefined
  readonly metadata: Metadata
}

export const DEFAULT_CLUSTER_SETTINGS: ServiceClusterSettings = {
  checker: { type: 'TCP' },
  checkPort: undefined,
  metadata: new Map(),
}

export type Clusters = ReadonlyMap<ClusterName, ServiceClusterSettings>

export const NO_CLUSTERS: Clusters = new Map()

/**
 * Metadata key, on an instance or its cluster, that enables active health checks for ephemeral
 * instances.
 */
const CHECK_KEY = 'health.check'

/**
 * Returns true if an instance gets active health checks: always if persistent, otherwise if enabled
 * in metadata.
 */
export function needsActiveChecks(instance: Instance, cluster: ServiceClusterSettings): boolean {
  return instance.kind === 'persistent' || isSet(instance.metadata) || isSet(cluster.metadata)
}

function isSet(metadata: Metadata): boolean {
  return metadata.size > 0 && metadata.get(CHECK_KEY)?.toLowerCase() === 'true'
}

/**
 * Merges an update into a cluster's settings, keeping omitted fields and those written by a newer
 * version.
 */
export function mergeClusterSettings(
  update: ServiceClusterSettings,
  existing: ServiceClusterSettings | undefined,
): ServiceClusterSettings {
  return { ...existing, ...update, checker: mergeChecker(update.checker, existing?.checker) }
}

/** Returns the size of cluster settings in characters, for the metadata quota. */
export function lengthOfClusters(clusters: Clusters): number {
  let length = 0
  for (const { checker, metadata } of clusters.values()) {
    length += metadataCharCount(metadata) + lengthOfChecker(checker)
  }
  return length
}
