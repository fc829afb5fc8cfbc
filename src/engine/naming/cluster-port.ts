import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'

/** The operations that the service registry needs from the cluster's replication layer. */
export interface NamingCluster {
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
  /**
   * Called for each message on a client connection. Restores any instances that the connection
   * registered and that have since been lost.
   */
  onActivity(connection: ConnectionId): void
  /** Returns true if a stall or a cut may have driven away a client last seen at that time. */
  hasStalledSince(lastSeenAt: number): boolean
  /** Stops tracking the registrations of a closed client connection. */
  close(connection: ConnectionId): void
}
