import type { InstanceKey } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { InstanceLocation } from './registrations.ts'

/** The operations that the service registry needs from the cluster's replication layer. */
export interface NamingCluster {
  /** False while this member is still loading state from its peers. */
  readonly isReady: boolean
  /** Throws `unavailable` while this member is still loading state from its peers. */
  checkReady(): void
  /**
   * Sends an instance's current state to the peers after a client request that changed nothing
   * locally. A peer may hold a different state.
   */
  rebroadcast(ref: ServiceRef, key: InstanceKey): void
  /**
   * Returns true if the instance was just deregistered. A heartbeat that arrives now was then
   * probably sent before the deregistration.
   */
  isRecentlyRemoved(ref: ServiceRef, key: InstanceKey): boolean
  /** Returns true if a live peer holds an open connection for the instance. */
  isHeldByPeer(ref: ServiceRef, key: InstanceKey): boolean
  /** Returns true if this member has seen a live peer's registration of the address displaced. */
  mayBeShared(ref: ServiceRef, key: InstanceKey): boolean
  /**
   * Tells the peers that the listed registrations of some addresses are about to end, so that they
   * list their own. Resolves to true if one of them has an active holder. Never rejects.
   */
  askHolders(locations: readonly InstanceLocation[]): Promise<boolean>
  /** Returns true if a stall or a cut may have driven away a client last seen at that time. */
  mayHaveDrivenAway(lastSeenAt: number): boolean
}
