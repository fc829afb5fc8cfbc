import type { RegistryChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { serviceId, findService, groupedName, type ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import type { Membership } from '../cluster/membership.ts'
import type { Telemetry } from '../ports.ts'
import {
  checkInstanceQuota,
  checkMetadataQuota,
  findExceededLimit,
  type NamingLimits,
} from '../naming/quota.ts'

/** Maximum instances per service, because the DNS table indexes them with 16 bits. */
const INDEXED_MAX = 65_535

export interface ClusterQuotaDeps {
  readonly registry: Registry
  readonly membership: Membership
  readonly telemetry: Pick<Telemetry, 'event'>
  readonly limits: NamingLimits
}

/**
 * Limits the instances replicated from other members. During a partition, each member may fill its
 * own limit, and all instances must still merge afterwards. The limit for replicated instances is
 * therefore the sum of all members' limits. Exceeding this member's own limit only logs a warning.
 */
export class ClusterQuota {
  readonly #deps: ClusterQuotaDeps
  readonly #overLimit = new Map<string, ServiceRef>()

  constructor(deps: ClusterQuotaDeps) {
    this.#deps = deps
  }

  /** The number of services that exceed a local limit. */
  get overCount(): number {
    const { registry, limits } = this.#deps
    for (const [id, ref] of this.#overLimit) {
      if (findExceededLimit(registry.snapshot, ref, limits) === undefined)
        this.#overLimit.delete(id)
    }
    return this.#overLimit.size
  }

  /**
   * Returns true if the service stays below its instance limit even when `pending` uncommitted
   * changes are counted.
   */
  hasHeadroom(ref: ServiceRef, pending: number): boolean {
    const { size } = findService(this.#deps.registry.snapshot, ref)?.instances ?? { size: 0 }
    return size + pending < this.#clusterLimits.instancesPerServiceMax
  }

  /**
   * Throws `too_large` if an instance replicated from another member would exceed the cluster-wide
   * limits.
   */
  check(ref: ServiceRef, before: Instance | undefined, after: Instance): void {
    const { snapshot } = this.#deps.registry
    if (before === undefined) checkInstanceQuota(snapshot, ref, after.cluster, this.#clusterLimits)
    checkMetadataQuota(snapshot, ref, [before?.metadata, after.metadata], this.#clusterLimits)
  }

  get #clusterLimits(): NamingLimits {
    const { limits, membership } = this.#deps
    return scaleLimits(membership.size, limits)
  }

  /** Records which services exceed a local limit after the changes were committed. */
  recordExcess(changes: readonly RegistryChange[]): void {
    const { registry, limits, telemetry } = this.#deps
    for (const { ref, kind } of changes) {
      const limit = kind === 'instance_put' && findExceededLimit(registry.snapshot, ref, limits)
      if (!limit) continue
      const service = groupedName(ref)
      if (this.overCount === 0) telemetry.event('warn', 'limit_exceeded', { limit, service })
      this.#overLimit.set(serviceId(ref), ref)
    }
  }
}

function scaleLimits(members: number, limits: NamingLimits): NamingLimits {
  return {
    namespacesMax: members * limits.namespacesMax,
    servicesPerNamespaceMax: members * limits.servicesPerNamespaceMax,
    instancesPerServiceMax: Math.min(INDEXED_MAX, members * limits.instancesPerServiceMax),
    clustersPerServiceMax: members * limits.clustersPerServiceMax,
    metadataPerServiceMax: members * limits.metadataPerServiceMax,
    metadataTotalMax: members * limits.metadataTotalMax,
    // Memory does not scale with the number of members.
    memoryMax: 1.25 * limits.memoryMax,
  }
}
