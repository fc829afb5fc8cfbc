import { ReconnectWave } from '../../core/distro/reconnect-wave.ts'
import type { HeartbeatSource } from '../../core/health/heartbeat-sources.ts'
import type { RegistryChange, AppliedChange } from '../../core/registry/changes.ts'
import type { NamingClient } from '../../core/registry/clients.ts'
import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import { withInstanceFields, isSameInstance, type Instance } from '../../core/registry/instance.ts'
import { withoutOverride } from '../../core/registry/override.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Registry } from '../registry.ts'
import { keyOfSpec, type InstanceSpec, type InstanceBuilder } from './instance-builder.ts'
import type { NamingCluster } from './cluster-port.ts'
import type { EngineClock } from '../ports.ts'
import { unlessImported } from './write-errors.ts'
import { HeldInstances } from './held-instances.ts'
import { ShadowedRegistrations } from './shadowed-registrations.ts'

/** A client with an open connection, and the time of its last message. */
interface ConnectedClient extends NamingClient {
  lastSeenAt: Millis
}

/** `unheard` is an idle timeout. `moved` follows a redirection or a delay by this server. */
export type DisconnectReason = 'disconnected' | 'unheard' | 'moved'

type ClosedConnection = readonly [ConnectionId, DisconnectReason]

interface Departure {
  readonly since: Millis
  /** A member that is cut off from its clients keeps the instances of `unheard` connections. */
  readonly reason: DisconnectReason
}

const DISCONNECT_REASONS: ReadonlySet<string> = new Set(['disconnected', 'unheard', 'restored'])

const NONE: ReadonlySet<InstanceKey> = new Set()

/**
 * A connection counts as unresponsive after this long without a message. Clients send one every 5
 * s.
 */
const IDLE_MS = 10_000
/**
 * How long the instances of a departed connection stay healthy. The Java client registers again
 * within 3 s, and the Python client within 30 s.
 */
const DEPARTED_MS = 40_000
/** No further departed connection is closed in one call once this many services are affected. */
const DEPARTED_SERVICES_MAX = 2_000

/**
 * Ties ephemeral instances to the client connections that registered them, and marks them unhealthy
 * when the connection closes.
 */
export class ClientConnections {
  readonly #registry: Registry
  readonly #clock: Pick<EngineClock, 'now' | 'wall'>
  readonly #builder: InstanceBuilder
  readonly #held = new HeldInstances()
  readonly #open = new Map<ConnectionId, ConnectedClient>()
  readonly #shadowed = new ShadowedRegistrations()
  /**
   * Instances that two connections registered and whose newer connection has closed, keyed by the
   * older connection. The older one takes them over at its next message.
   */
  readonly #toReclaim = new Map<ConnectionId, (readonly [ServiceRef, InstanceKey])[]>()
  /**
   * When each connection ended that its client closed because of this cluster member. Clients close
   * the old connection before they register on the new one, so it counts as open until they have.
   */
  readonly #departed = new Map<ConnectionId, Departure>()
  readonly #wave = new ReconnectWave()
  /** The cluster's replication layer. Undefined on a standalone server. */
  cluster: NamingCluster | undefined

  constructor(
    registry: Registry,
    clock: Pick<EngineClock, 'now' | 'wall'>,
    builder: InstanceBuilder,
  ) {
    this.#registry = registry
    this.#clock = clock
    this.#builder = builder
    registry.onAnyCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  /** The clients with an open connection, by connection id. */
  get clients(): ReadonlyMap<string, NamingClient> {
    return this.#open
  }

  /** Whether instances wait for a client that this member has sent or driven away. */
  get hasDeparted(): boolean {
    return this.#departed.size > 0
  }

  *heartbeatSources(): Iterable<HeartbeatSource> {
    const now = this.#clock.now()
    for (const [connection, { ip, port, lastSeenAt }] of this.#open) {
      if (this.#departed.has(connection)) continue
      // An open socket proves nothing, because it stays open for a while after a network failure.
      const silentMs = now - lastSeenAt
      yield { address: ip, port, silentMs, isOnTime: silentMs < IDLE_MS }
    }
  }

  open(connection: ConnectionId, client: NamingClient): void {
    this.#open.set(connection, { ...client, lastSeenAt: this.#clock.now() })
  }

  /**
   * Records activity on a connection, which proves that its client and the instances it registered
   * are alive.
   */
  recordActivity(connection: ConnectionId): void {
    const client = this.#open.get(connection)
    if (client !== undefined) client.lastSeenAt = this.#clock.now()
    this.cluster?.onActivity(connection)
    const reclaimable = this.#toReclaim.get(connection)
    if (reclaimable === undefined) return
    this.#toReclaim.delete(connection)
    const changes = reclaimable.flatMap(([ref, key]) => this.#reclaim(connection, ref, key))
    this.#registry.commit(changes)
  }

  /** Returns the number of services in which a connection has instances. */
  serviceCountOf(connection: ConnectionId): number {
    return this.#held.serviceCountOf(connection)
  }

  /** Returns the open connection that keeps an instance alive, if any. */
  ownerOf(ref: ServiceRef, instance: Instance | undefined): ConnectionId | undefined {
    if (instance?.connection === undefined) return undefined
    const isHeld =
      this.#holds(ref, instance) || this.cluster?.isHeldByPeer(ref, instance.key) === true
    return isHeld ? instance.connection : undefined
  }

  /**
   * Replaces the set of ephemeral instances that a connection has registered in a service.
   * Instances missing from `specs` are deregistered.
   */
  register(
    grant: Grant<WriteService>,
    connection: ConnectionId,
    specs: readonly InstanceSpec[],
  ): void {
    this.#registry.load.checkFinished()
    this.cluster?.checkReady()
    const ref = grant.action.service
    const requested = new Map<InstanceKey, InstanceSpec>()
    for (const spec of specs) requested.set(keyOfSpec(spec), spec)
    this.#shadowed.retain(connection, ref, requested)
    const changes: RegistryChange[] = []
    for (const key of this.#heldBy(connection, ref)) {
      if (!requested.has(key)) changes.push(removal(ref, key))
    }
    const service = findService(this.#registry.snapshot, ref)
    for (const [key, spec] of requested) {
      const before = unlessImported(service?.instances.get(key))
      const after = this.#builder.register(grant, { service, before }, spec, connection)
      if (before !== undefined && isSameInstance(before, after)) {
        this.cluster?.rebroadcast(ref, key)
        continue
      }
      const reason = before === undefined ? 'registered' : 'updated'
      changes.push({ kind: 'instance_put', ref, after, reason })
    }
    this.#registry.commit(changes, (step) => this.#builder.check(ref, step))
  }

  /**
   * Deregisters all instances that `connection` has registered in a service. Also deregisters the
   * instance `key` if it was registered over a connection that is now closed, since the client may
   * have reconnected in between.
   */
  deregister(grant: Grant<WriteService>, connection: ConnectionId, key: InstanceKey): void {
    this.cluster?.checkReady()
    const ref = grant.action.service
    const changes: RegistryChange[] = []
    for (const held of this.#heldBy(connection, ref)) changes.push(removal(ref, held))
    this.#shadowed.retain(connection, ref, NONE)
    const instance = this.#registry.find(ref, key)
    const isOrphaned = instance?.connection !== undefined && !this.#holds(ref, instance)
    if (isOrphaned) changes.push(removal(ref, key))
    // The registration may not have been replicated to this member yet.
    if (instance === undefined) this.cluster?.rebroadcast(ref, key)
    this.#registry.commit(changes)
  }

  close(connection: ConnectionId, reason: DisconnectReason = 'disconnected'): void {
    this.closeAll([[connection, reason]])
  }

  /**
   * Closes connections and marks their instances unhealthy. The instances expire later unless they
   * are registered again. If another open connection registered the same instance earlier, it takes
   * the instance over at its next message. A connection that ended because of this cluster member
   * is left to `closeDeparted`.
   */
  closeAll(closed: readonly ClosedConnection[]): void {
    const { departed = [], ended = [] } = Object.groupBy(closed, (entry) =>
      this.#isDeparture(entry) ? 'departed' : 'ended',
    )
    const since = this.#clock.now()
    for (const [id, reason] of departed) this.#departed.getOrInsert(id, { since, reason })
    this.#close(ended, 0)
  }

  /** Closes the departed connections whose clients have registered elsewhere or are overdue. */
  closeDeparted(): void {
    const now = this.#clock.now()
    const closed: ClosedConnection[] = []
    let services = 0
    for (const [connection, { since, reason }] of this.#departed) {
      const count = this.#held.serviceCountOf(connection)
      if (count > 0 && this.#wave.countedMs(now - since, now) < DEPARTED_MS) continue
      closed.push([connection, reason])
      services += count
      if (services >= DEPARTED_SERVICES_MAX) break
    }
    if (closed.length > 0) this.#close(closed, DEPARTED_MS)
  }

  #isDeparture([connection, reason]: ClosedConnection): boolean {
    const client = this.#open.get(connection)
    if (this.cluster === undefined || client === undefined) return false
    if (this.#held.serviceCountOf(connection) === 0) return false
    return reason === 'moved' || this.cluster.hasStalledSince(client.lastSeenAt)
  }

  /** Closes connections that ended `ageMs` ago. */
  #close(closed: readonly ClosedConnection[], ageMs: number): void {
    const wall = this.#clock.wall()
    const changes: RegistryChange[] = []
    for (const [connection] of closed) {
      this.#open.delete(connection)
      this.#departed.delete(connection)
      this.#toReclaim.delete(connection)
    }
    for (const [connection, reason] of closed) {
      for (const [ref, key] of this.#held.take(connection)) {
        changes.push(...this.#markDisconnected(ref, key, wall, reason, ageMs))
      }
      this.cluster?.close(connection)
    }
    this.#registry.commit(changes)
  }

  /** Returns true if an open connection to this server holds the instance. */
  #holds(ref: ServiceRef, { connection, key }: Instance): boolean {
    if (connection === undefined || this.#departed.has(connection)) return false
    return this.#held.has(connection, this.#ownRef(ref), key)
  }

  #heldBy(connection: ConnectionId, ref: ServiceRef): readonly InstanceKey[] {
    return this.#held.keysIn(connection, this.#ownRef(ref))
  }

  /** Returns the registry's own object for a request's service. */
  #ownRef(ref: ServiceRef): ServiceRef {
    return findService(this.#registry.snapshot, ref)?.ref ?? ref
  }

  #markDisconnected(
    ref: ServiceRef,
    key: InstanceKey,
    wall: Millis,
    cause: DisconnectReason,
    ageMs: number,
  ): readonly RegistryChange[] {
    const before = this.#registry.find(ref, key)
    if (before === undefined) return []
    const earlier = this.#shadowed.find(ref, key)?.connection
    if (earlier !== undefined && this.#open.has(earlier)) {
      const reclaimable = this.#toReclaim.get(earlier) ?? []
      reclaimable.push([ref, key])
      this.#toReclaim.set(earlier, reclaimable)
    }
    const after = withInstanceFields(before, { healthy: false }, wall)
    const reason = cause === 'unheard' ? cause : 'disconnected'
    return [{ kind: 'instance_put', ref, after, reason, ...(ageMs > 0 && { ageMs }) }]
  }

  /**
   * Returns the change that reassigns a disconnected instance to `connection`, which registered it
   * earlier. Called only when that connection receives a message, because an idle connection may be
   * dead.
   */
  #reclaim(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): readonly RegistryChange[] {
    const before = this.#registry.find(ref, key)
    const shadowed = this.#shadowed.find(ref, key)
    if (before === undefined || shadowed?.connection !== connection) return []
    if (this.ownerOf(ref, before) !== undefined) return []
    const after = this.#builder.fromRegistration(ref, before, withoutOverride(shadowed), connection)
    return [{ kind: 'instance_put', ref, after, reason: 'updated' }]
  }

  #onChange(change: AppliedChange): void {
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const { ref, before } = change
    const key = change.kind === 'instance_put' ? change.after.key : change.key
    const after = change.kind === 'instance_put' ? change.after : undefined
    const connection = after?.connection
    // A change from a peer may refer to one of that peer's connections.
    const isLocal =
      change.origin !== 'member' || (connection !== undefined && this.#open.has(connection))
    const isLive = !DISCONNECT_REASONS.has(change.reason) && isLocal
    const owner = isLive ? connection : undefined
    // Other changes to a disconnected instance do not restore its connection.
    if (owner !== undefined && owner === before?.connection) return
    if (before?.connection !== undefined && before.connection !== owner) {
      if (owner !== undefined && this.#holds(ref, before)) this.#shadowed.add(ref, before)
      if (this.#departed.has(before.connection) && change.reason === 'updated')
        this.#wave.recordReturn(this.#clock.now())
      this.#held.delete(before.connection, ref, before.key)
    }
    if (after === undefined) this.#shadowed.remove(ref, key)
    if (owner !== undefined) this.#held.add(owner, ref, key)
  }
}

function removal(ref: ServiceRef, key: InstanceKey): RegistryChange {
  return { kind: 'instance_removed', ref, key, reason: 'deregistered' }
}
