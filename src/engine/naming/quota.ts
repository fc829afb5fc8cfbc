import type { AppliedChange } from '../../core/registry/changes.ts'
import type { ClusterName } from '../../core/registry/ids.ts'
import { metadataCharCount } from '../../core/registry/instances.ts'
import type { Metadata } from '../../core/registry/instance.ts'
import {
  emptyService,
  findService,
  groupedName,
  metadataLengthOf,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import type { ApplyResult } from '../../core/registry/apply-changes.ts'
import { CairnError, CapacityError } from '../../kernel/errors.ts'
import { withoutDefaultGroup } from '../../kernel/default-group.ts'

const MIB = 2 ** 20

/**
 * Limits on the size of the service registry. Exceeding one causes an error; nothing is silently
 * truncated.
 */
export interface NamingLimits {
  readonly namespacesMax: number
  readonly servicesPerNamespaceMax: number
  readonly instancesPerServiceMax: number
  readonly clustersPerServiceMax: number
  /** Maximum metadata characters of one service including its instances. */
  readonly metadataPerServiceMax: number
  /** Maximum metadata characters in the whole registry. */
  readonly metadataTotalMax: number
  /** Maximum memory, in bytes, for all services and instances. */
  readonly memoryMax: number
}

/** Throws `too_large` if adding one instance would exceed a limit. */
export function checkInstanceQuota(
  snapshot: Snapshot,
  ref: ServiceRef,
  cluster: ClusterName,
  limits: NamingLimits,
): void {
  const service = findService(snapshot, ref)
  if (service === undefined) {
    checkServiceQuota(snapshot, ref, limits)
    return
  }
  checkMemory(snapshot, limits)
  if (service.instances.size >= limits.instancesPerServiceMax) throw instanceLimitError(ref, limits)
  const max = limits.clustersPerServiceMax
  const mayBeFull = service.instances.size >= max && !hasCluster(service, cluster)
  if (mayBeFull && service.instances.clusters.size >= max) throw clusterLimitError(ref, limits)
}

/** Throws `too_large` if a service's changes increase its usage beyond a limit. */
export function checkStepQuota(
  before: Snapshot,
  { snapshot, applied }: ApplyResult,
  ref: ServiceRef,
  limits: NamingLimits,
): void {
  const service = findService(snapshot, ref)
  if (service === undefined) return
  const previous = findService(before, ref)
  if (previous === undefined) checkServiceQuota(before, ref, limits)
  const old = previous ?? emptyService(ref)
  const { size } = service.instances
  if (size > old.instances.size) checkMemory(before, limits)
  if (size > Math.max(old.instances.size, limits.instancesPerServiceMax))
    throw instanceLimitError(ref, limits)
  const max = limits.clustersPerServiceMax
  const exceeds = (measure: (service: RegistryService) => number): boolean =>
    measure(service) > Math.max(measure(old), max)
  const mustCountClusters = size > max && applied.some((change) => isInNewCluster(change, old))
  if (exceeds(({ settings }) => settings.clusters.size)) throw clusterLimitError(ref, limits)
  if (mustCountClusters && exceeds(({ instances }) => instances.clusters.size))
    throw clusterLimitError(ref, limits)
  checkMetadataGrowth(before, ref, metadataLengthOf(service) - metadataLengthOf(previous), limits)
}

function isInNewCluster(change: AppliedChange, old: RegistryService): boolean {
  const isNew = change.kind === 'instance_put' && change.before === undefined
  return isNew && !hasCluster(old, change.after.cluster)
}

/**
 * Returns true if the service has an instance in the cluster. The linear scan is cheap, because one
 * of the first instances nearly always matches.
 */
function hasCluster({ instances }: RegistryService, cluster: ClusterName): boolean {
  return instances.list.some((instance) => instance.cluster === cluster)
}

function instanceLimitError(
  ref: ServiceRef,
  { instancesPerServiceMax: max }: NamingLimits,
): CairnError {
  const subject = describeService(ref)
  return limitError(subject, `${max} instances`, 'naming.instances_per_service_max')
}

function clusterLimitError(
  ref: ServiceRef,
  { clustersPerServiceMax: max }: NamingLimits,
): CairnError {
  const subject = describeService(ref)
  return limitError(subject, `${max} clusters`, 'naming.clusters_per_service_max')
}

/**
 * Throws `too_large` if longer metadata would exceed a limit. Metadata is limited because it is
 * held in memory and sent with every instance list.
 */
export function checkMetadataQuota(
  snapshot: Snapshot,
  ref: ServiceRef,
  [before, after]: readonly [Metadata | undefined, Metadata],
  limits: NamingLimits,
): void {
  checkMetadataGrowth(snapshot, ref, metadataCharCount(after) - metadataCharCount(before), limits)
}

/**
 * Returns the name of a setting whose limit the service or the whole registry exceeds, or undefined
 * if there is none.
 */
export function findExceededLimit(
  snapshot: Snapshot,
  ref: ServiceRef,
  limits: NamingLimits,
): string | undefined {
  const service = findService(snapshot, ref)
  if (service === undefined) return undefined
  const { namespaces, metadataLength, memory } = snapshot
  const { size } = service.instances
  // Counting the clusters builds a set, which would then stay in memory.
  const clusters = size > limits.clustersPerServiceMax ? service.instances.clusters.size : 0
  const counts = [
    ['instances_per_service_max', size, limits.instancesPerServiceMax],
    ['clusters_per_service_max', clusters, limits.clustersPerServiceMax],
    ['metadata_per_service_max', metadataLengthOf(service), limits.metadataPerServiceMax],
    ['metadata_total_max', metadataLength, limits.metadataTotalMax],
    [
      'services_per_namespace_max',
      namespaces.get(ref.namespace)?.names.size ?? 0,
      limits.servicesPerNamespaceMax,
    ],
    ['namespaces_max', namespaces.size, limits.namespacesMax],
    ['memory_max', memory, limits.memoryMax],
  ] as const
  const exceeded = counts.find(([, count, max]) => count > max)
  return exceeded && `naming.${exceeded[0]}`
}

function checkMetadataGrowth(
  snapshot: Snapshot,
  ref: ServiceRef,
  growth: number,
  limits: NamingLimits,
): void {
  if (growth <= 0) return
  checkMemory(snapshot, limits)
  const { metadataPerServiceMax, metadataTotalMax } = limits
  if (snapshot.metadataLength + growth > metadataTotalMax) {
    const amount = `${metadataTotalMax} characters of metadata`
    throw limitError('the registry', amount, 'naming.metadata_total_max')
  }
  const serviceLength = metadataLengthOf(findService(snapshot, ref))
  if (serviceLength + growth > metadataPerServiceMax) {
    const amount = `${metadataPerServiceMax} characters of metadata`
    throw limitError(describeService(ref), amount, 'naming.metadata_per_service_max')
  }
}

/**
 * Throws `too_large` if the memory limit has been reached. It is checked before an addition, so one
 * request may overshoot the limit.
 */
function checkMemory({ memory }: Snapshot, { memoryMax }: NamingLimits): void {
  if (memory < memoryMax) return
  const subject = `the registry has reached its memory limit of ${Math.floor(memoryMax / MIB)} MiB`
  const remedy = 'raise naming.memory_max, or add memory to this host'
  throw new CairnError('too_large', `${subject}: ${remedy}`)
}

/** Throws `too_large` if adding one service would exceed a limit. */
function checkServiceQuota(
  snapshot: Snapshot,
  { namespace }: ServiceRef,
  limits: NamingLimits,
): void {
  checkMemory(snapshot, limits)
  const { namespacesMax, servicesPerNamespaceMax } = limits
  const { namespaces } = snapshot
  const count = namespaces.get(namespace)?.names.size ?? 0
  if (count === 0 && namespaces.size >= namespacesMax) {
    throw limitError('the registry', `${namespacesMax} namespaces`, 'naming.namespaces_max')
  }
  if (count >= servicesPerNamespaceMax) {
    const subject = `namespace ${namespace}`
    throw limitError(
      subject,
      `${servicesPerNamespaceMax} services`,
      'naming.services_per_namespace_max',
    )
  }
}

function limitError(subject: string, amount: string, setting: string): CairnError {
  return new CapacityError(`${subject} has reached the limit of ${amount} (${setting})`)
}

function describeService(ref: ServiceRef): string {
  return `service ${withoutDefaultGroup(groupedName(ref))}`
}
