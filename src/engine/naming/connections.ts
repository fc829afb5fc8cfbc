import { ReconnectWave } from '../../core/health/reconnect-wave.ts'
import { IDLE_MS, type HeartbeatSource } from '../../core/health/heartbeat-sources.ts'
import { removal, type RegistryChange, type AppliedChange } from '../../core/registry/changes.ts'
import type { NamingClient } from '../../core/registry/clients.ts'
import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import {
  withInstanceFields,
  isSameInstance,
  type Instance,
  type Registration,
} from '../../core/registry/instance.ts'
import { isUsable, registrationOf, toRegistration } from '../../core/registry/registration.ts'
import { findService, groupedName, type ServiceRef } from '../../core/registry/state.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { Registry } from '../registry/registry.ts'
import { keyOfSpec, type InstanceSpec, type InstanceBuilder } from './instance-builder.ts'
import type { NamingCluster } from './cluster-port.ts'
import type { EngineClock, Telemetry } from '../ports.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { MaybePromise } from '../store/store-client.ts'
import { MergedBatches } from './merged-batches.ts'
import type { NamingLimits } from './quota.ts'
import { Registrations, type InstanceLocation } from './registrations.ts'
import { Succession, type HolderStatus } from './succession.ts'
import { unlessImported } from './write-errors.ts'
import { DEPARTED_MS } from '../../core/cluster/timing.ts'
import type { ConnectionEvidence } from '../../core/health/lease-verdict.ts'

interface ConnectionsDeps {
  readonly registry: Registry
  readonly builder: InstanceBuilder
  readonly health: Pick<LeaseExpiry, 'judgeWaiting' | 'judgeDeparture' | 'hearings'>
  readonly stalls: Pick<StallDetector, 'detect' | 'onStall'>
  readonly limits: Pick<NamingLimits, 'memoryMax'>
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly telemetry: Pick<Telemetry, 'count' | 'event'>
  /** Returns the replication layer, which is created later. A standalone server has none. */
  readonly cluster: () => NamingCluster | undefined
}

/** A client with an open connection, and the time of its last message. */
interface ConnectedClient extends NamingClient {
  lastSeenAt: Millis
  /** When the addresses for which its registrations wait were last examined. */
  reviewedAt: number
}

/** `unheard` is an idle timeout. `moved` follows a redirection or a delay by this server. */
export type DisconnectReason = 'disconnected' | 'unheard' | 'moved'

type ClosedConnection = readonly [ConnectionId, DisconnectReason]

type InstanceChange = Extract<AppliedChange, { readonly reason: string }>

/** A listed registration whose connection has ended. */
interface EndedRegistration {
  readonly location: InstanceLocation
  readonly connection: ConnectionId
  readonly reason: DisconnectReason
  readonly ageMs: number
  /** True if the client has stopped or crashed, rather than lost this server. */
  readonly isFinal: boolean
}

interface Departure {
  readonly since: Millis
  /** A member that is cut off from its clients keeps the instances of `unheard` connections. */
  readonly reason: DisconnectReason
}

const DISCONNECT_REASONS: ReadonlySet<string> = new Set(['disconnected', 'unheard', 'restored'])

/** Limits the work for a busy connection that has many waiting registrations. */
const REVIEW_MS = 1_000
/** No further departed connection is closed in one call once this many services are affected. */
const DEPARTED_SERVICES_MAX = 2_000
const DEPARTED_CHECK_MS = millis(1_000)

/**
 * Ties ephemeral instances to the client connections that registered them. An instance stays while
 * any client holds its address, and is marked unhealthy when the last connection closes.
 */
export class ClientConnections implements HolderStatus, Disposable {
  readonly succession: Succession
  readonly mergedBatches: MergedBatches = new MergedBatches()
  readonly #deps: ConnectionsDeps
  readonly #registry: Registry
  readonly #clock: ConnectionsDeps['clock']
  readonly #registrations = new Registrations()
  readonly #open = new Map<ConnectionId, ConnectedClient>()
  /**
   * When each connection ended that its client closed because of this server. Clients close the
   * old connection before they register on the new one, so it counts as open until they have.
   */
  readonly #departed = new Map<ConnectionId, Departure>()
  readonly #wave = new ReconnectWave()
  #stalledAt = Number.NEGATIVE_INFINITY
  #isForgetting = false
  #departedTimer: Disposable | undefined

  constructor(deps: ConnectionsDeps) {
    this.#deps = deps
    this.#registry = deps.registry
    this.#clock = deps.clock
    this.succession = new Succession({ ...deps, registrations: this.#registrations, holders: this })
    deps.stalls.onStall(() => (this.#stalledAt = deps.clock.now()))
    deps.registry.onAnyCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  [Symbol.dispose](): void {
    this.#departedTimer?.[Symbol.dispose]()
  }

  get #cluster(): NamingCluster | undefined {
    return this.#deps.cluster()
  }

  get isReady(): boolean {
    return this.#cluster?.isReady ?? true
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
    this.#open.set(connection, { ...client, lastSeenAt: this.#clock.now(), reviewedAt: -Infinity })
  }

  /**
   * Records activity on a connection, which proves that its client is alive. Lists its waiting
   * registrations where the address has lost its holder meanwhile.
   */
  recordActivity(connection: ConnectionId): void {
    const client = this.#open.get(connection)
    if (client === undefined) return
    const now = (client.lastSeenAt = this.#clock.now())
    if (!this.hasWaiting(connection) || now - client.reviewedAt < REVIEW_MS) return
    client.reviewedAt = now
    const awaited = this.#registrations.awaitedBy(connection)
    this.#registry.commit(
      awaited.flatMap(([ref, key]) => this.succession.onClientActive(ref, key) ?? []),
    )
  }

  isActive(connection: ConnectionId): boolean {
    const client = this.#open.get(connection)
    if (client === undefined || this.#departed.has(connection)) return false
    return this.#clock.now() - client.lastSeenAt < IDLE_MS
  }

  /** Returns the end of a departed connection. Undefined for any other. */
  departureOf(connection: ConnectionId): ConnectionEvidence | undefined {
    const at = this.#departed.get(connection)?.since
    if (at === undefined) return undefined
    return { kind: 'connection', at, returnsHere: true, move: { wave: this.#wave } }
  }

  /**
   * Returns the last message of a client that has departed, or has been silent since a stall. For
   * any other client, the open connection is the evidence, and the result is undefined.
   */
  lastEvidenceOf(connection: ConnectionId): ConnectionEvidence | undefined {
    const at = this.#open.get(connection)?.lastSeenAt
    if (at === undefined) return undefined
    const departure = this.departureOf(connection)
    if (departure !== undefined) return { ...departure, at }
    return at < this.#stalledAt ? { kind: 'connection', at } : undefined
  }

  /** Returns true if a connection has a registration that is not listed. */
  hasWaiting(connection: ConnectionId): boolean {
    return this.#registrations.hasWaiting(connection)
  }

  /** Returns the number of services in which a connection has instances. */
  serviceCountOf(connection: ConnectionId): number {
    return this.#registrations.serviceCountOf(connection)
  }

  /** Returns the open connection that keeps an instance alive, if any. */
  ownerOf(ref: ServiceRef, instance: Instance | undefined): ConnectionId | undefined {
    if (instance?.connection === undefined) return undefined
    const isHeld =
      this.#holds(ref, instance) || this.#cluster?.isHeldByPeer(ref, instance.key) === true
    return isHeld ? instance.connection : undefined
  }

  /** Returns true if an instance's connection has a registration on this server, listed or not. */
  isRegistered(ref: ServiceRef, { connection, key }: Instance): boolean {
    if (connection === undefined) return false
    const isListed = this.#registrations.isListed(connection, this.#ownRef(ref), key)
    return isListed || this.#registrations.isWaiting(connection, ref, key)
  }

  /** Returns true if an active connection to this server has registered the address. */
  hasActiveHolder(ref: ServiceRef, key: InstanceKey): boolean {
    const listed = this.#registry.find(ref, key)
    const isActive = (connection: ConnectionId): boolean => this.isActive(connection)
    if (listed?.connection && this.#holds(ref, listed) && isActive(listed.connection)) return true
    return (['usable', 'unusable'] as const).some((kind) => {
      return this.#registrations.newestAt([ref, key], kind, isActive) !== undefined
    })
  }

  /**
   * Replaces a connection's registrations in a service. Those missing from `specs` end. The result
   * is a promise only if peers must be asked first.
   */
  register(
    grant: Grant<WriteService>,
    connection: ConnectionId,
    specs: readonly InstanceSpec[],
  ): MaybePromise<void> {
    this.#registry.load.checkFinished()
    this.#cluster?.checkReady()
    const ref = this.#ownRef(grant.action.service)
    const requested = new Map<InstanceKey, InstanceSpec>()
    for (const spec of specs) requested.set(keyOfSpec(spec), spec)
    const ending = this.#registrations.listedKeysIn(connection, ref).filter((key) => {
      const spec = requested.get(key)
      return spec === undefined || !isUsable(spec)
    })
    const register = (): void => {
      this.#register(grant, connection, requested)
      this.mergedBatches.record(connection, ref, specs, requested)
    }
    if (!this.needsHandover(ref, ending)) return register()
    return this.handOver(grant, ending).then(() => {
      if (this.isActive(connection)) register()
      return undefined
    })
  }

  /**
   * Ends a connection's registrations in a service. Also removes the instance `key` if a connection
   * registered it and no live client holds it, since the client may have reconnected in between.
   */
  deregister(
    grant: Grant<WriteService>,
    connection: ConnectionId,
    key: InstanceKey,
  ): MaybePromise<void> {
    this.#cluster?.checkReady()
    const ref = this.#ownRef(grant.action.service)
    const ending = this.#registrations.listedKeysIn(connection, ref)
    if (this.needsHandover(ref, ending)) {
      return this.handOver(grant, ending).then(() => this.#deregister(ref, connection, key, true))
    }
    const isHeldByPeer = this.#cluster?.isHeldByPeer(ref, key) === true
    if (!isHeldByPeer || this.#registrations.isWaiting(connection, ref, key)) {
      return this.#deregister(ref, connection, key, true)
    }
    // Only the peer can tell another client from this client's abandoned connection.
    const asked = this.#registry.find(ref, key)?.connection
    return this.handOver(grant, [key]).then((isHeld) => {
      const isReplaced = this.#registry.find(ref, key)?.connection !== asked
      return this.#deregister(ref, connection, key, isHeld || isReplaced)
    })
  }

  /**
   * Returns true if only a peer may have a usable registration to list instead of one of those that
   * are about to end.
   */
  needsHandover(ref: ServiceRef, keys: readonly InstanceKey[]): boolean {
    return keys.some((key) => {
      const mayBeShared = this.#cluster?.mayBeShared(ref, key) === true
      return mayBeShared && !this.succession.onHolderLeaving(ref, key)
    })
  }

  /**
   * Lets the peers list their registrations of some addresses. Resolves to true if a peer has an
   * active holder. Rejects if this member has stalled meanwhile.
   */
  async handOver(grant: Grant<WriteService>, keys: readonly InstanceKey[]): Promise<boolean> {
    const isHeld = await this.#cluster?.askHolders(keys.map((key) => [grant.action.service, key]))
    grant.checkFresh()
    this.#cluster?.checkReady()
    return isHeld === true
  }

  /** Commits changes from a peer, except where they would take an address from a live client. */
  commitFromPeer(changes: readonly RegistryChange[]): void {
    const resolved = changes.flatMap((change) => {
      const result = this.succession.onChange(this.succession.withCurrentValues(change))
      if (result === change || result.kind !== 'instance_put') return result
      const before = this.#registry.find(result.ref, result.after.key)
      if (before === undefined || !isSameInstance(before, result.after)) return result
      this.#cluster?.rebroadcast(result.ref, before.key)
      return []
    })
    this.#registry.commit(resolved)
  }

  close(connection: ConnectionId, reason: DisconnectReason = 'disconnected'): void {
    this.closeAll([[connection, reason]])
  }

  /**
   * Closes connections. Their instances pass to other holders, or else become unhealthy and expire
   * later unless they are registered again. A connection that ended because of this server is
   * left to `#closeDeparted`.
   */
  closeAll(closed: readonly ClosedConnection[]): void {
    this.#deps.stalls.detect()
    const { departed = [], ended = [] } = Object.groupBy(closed, (entry) =>
      this.#isDeparture(entry) ? 'departed' : 'ended',
    )
    const since = this.#clock.now()
    for (const [id, reason] of departed) {
      this.#departed.getOrInsert(id, { since, reason })
      this.#registrations.endAllWaiting(id)
    }
    this.#watchDeparted()
    this.#close(ended, 0)
  }

  #watchDeparted(): void {
    if (this.#departed.size === 0) return
    this.#departedTimer ??= this.#clock.after(DEPARTED_CHECK_MS, () => {
      this.#departedTimer = undefined
      if (this.isReady) this.#closeDeparted()
      this.#watchDeparted()
    })
  }

  /** Closes the departed connections whose clients have registered elsewhere or are overdue. */
  #closeDeparted(): void {
    const closed: ClosedConnection[] = []
    let services = 0
    for (const [connection, { reason }] of this.#departed) {
      const count = this.#registrations.serviceCountOf(connection)
      if (count > 0 && this.#deps.health.judgeDeparture(connection)?.state === 'alive') continue
      closed.push([connection, reason])
      services += count
      if (services >= DEPARTED_SERVICES_MAX) break
    }
    if (closed.length > 0) this.#close(closed, DEPARTED_MS)
  }

  #isDeparture([connection, reason]: ClosedConnection): boolean {
    const client = this.#open.get(connection)
    if (client === undefined || this.serviceCountOf(connection) === 0) return false
    if (this.#cluster === undefined)
      return reason === 'moved' && this.#deps.health.hearings.load.hasDelayedClients
    return reason === 'moved' || this.#cluster.mayHaveDrivenAway(client.lastSeenAt)
  }

  #register(
    grant: Grant<WriteService>,
    connection: ConnectionId,
    requested: ReadonlyMap<InstanceKey, InstanceSpec>,
  ): void {
    const { builder } = this.#deps
    const service = findService(this.#registry.snapshot, grant.action.service)
    const ref = service?.ref ?? grant.action.service
    const isDropped = (key: InstanceKey): boolean => !requested.has(key)
    const dropped = this.#registrations.listedKeysIn(connection, ref).filter(isDropped)
    const changes = dropped.map((key) => this.succession.onChange(removal(ref, key), connection))
    const outranked: (readonly [InstanceKey, InstanceSpec])[] = []
    for (const [key, spec] of requested) {
      const before = unlessImported(service?.instances.get(key))
      const rival =
        before === undefined || isUsable(spec)
          ? undefined
          : this.succession.onUnusableRegistration(ref, before, connection)
      if (rival !== undefined) {
        outranked.push([key, spec])
        if (rival.after !== before) changes.push(rival)
        continue
      }
      const built = builder.register(grant, { service, before }, spec, connection)
      const after = this.succession.keepHttpRegistration(ref, before, built)
      if (before !== undefined && isSameInstance(before, after)) {
        this.#cluster?.rebroadcast(ref, key)
        continue
      }
      const reason = before === undefined ? 'registered' : 'updated'
      changes.push({ kind: 'instance_put', ref, after, reason })
    }
    this.#registry.commit(changes, (step) => builder.check(ref, step))
    // The table changes last, because a limit may reject the request.
    if (this.hasWaiting(connection)) {
      for (const key of this.#registrations.waitingKeysIn(connection, ref).filter(isDropped)) {
        this.#registrations.end(connection, ref, key)
      }
    }
    for (const [key, spec] of outranked) this.#wait(connection, [ref, key], toRegistration(spec))
  }

  /** `trustsPeer` is false if the peer that seems to hold the instance `key` has no live holder. */
  #deregister(
    service: ServiceRef,
    connection: ConnectionId,
    key: InstanceKey,
    trustsPeer: boolean,
  ): void {
    const ref = this.#ownRef(service)
    this.mergedBatches.end(connection, ref)
    const registrations = this.#registrations
    const ended = new Set(registrations.listedKeysIn(connection, ref))
    for (const own of [...ended, ...registrations.waitingKeysIn(connection, ref)]) {
      registrations.end(connection, ref, own)
    }
    const instance = this.#registry.find(ref, key)
    if (instance?.connection !== undefined) {
      const isHeld = trustsPeer ? this.ownerOf(ref, instance) : this.#holds(ref, instance)
      if (!isHeld) ended.add(key)
    }
    // The registration may not have been replicated to this member yet.
    if (instance === undefined) this.#cluster?.rebroadcast(ref, key)
    this.#registry.commit([...ended].map((own) => this.succession.onChange(removal(ref, own))))
  }

  /** Closes connections that ended `ageMs` ago. */
  #close(closed: readonly ClosedConnection[], ageMs: number): void {
    const ended = closed.flatMap(([connection, reason]) => {
      const isFinal = this.#hasClientEnded(connection, reason)
      this.#open.delete(connection)
      this.#departed.delete(connection)
      this.mergedBatches.endAll(connection)
      return this.#registrations
        .take(connection)
        .map((location) => ({ location, connection, reason, ageMs, isFinal }))
    })
    const { now = [], later = [] } = Object.groupBy(ended, ({ location: [ref, key] }) =>
      this.needsHandover(ref, [key]) ? 'later' : 'now',
    )
    const disconnect = (ends: readonly EndedRegistration[]): void => {
      this.#registry.commit(ends.flatMap((end) => this.#disconnect(end) ?? []))
    }
    disconnect(now)
    if (later.length === 0) return
    void this.#cluster
      ?.askHolders(later.map(({ location }) => location))
      .then(() => disconnect(later))
  }

  /** Returns true if a client closed its connection for no reason that lies with this server. */
  #hasClientEnded(connection: ConnectionId, reason: DisconnectReason): boolean {
    if (reason !== 'disconnected' || this.#departed.has(connection)) return false
    return (this.#open.get(connection)?.lastSeenAt ?? Infinity) >= this.#stalledAt
  }

  #disconnect(ended: EndedRegistration): RegistryChange | undefined {
    const { location, connection, reason: cause, ageMs, isFinal } = ended
    const [ref, key] = location
    const before = this.#registry.find(ref, key)
    if (before?.connection !== connection) return undefined
    const fields = {
      healthy: false,
      closedConnection: isFinal ? connection : undefined,
      unheardConnection: cause === 'unheard' ? connection : undefined,
    }
    const after = withInstanceFields(before, fields, this.#clock.wall())
    const reason = cause === 'unheard' ? cause : 'disconnected'
    const age = ageMs > 0 && { ageMs }
    return this.succession.onChange({ kind: 'instance_put', ref, after, reason, ...age })
  }

  /** Returns true if an instance has the registration of an open connection to this server. */
  #holds(ref: ServiceRef, { connection, key }: Instance): boolean {
    if (connection === undefined || this.#departed.has(connection)) return false
    return this.#registrations.isListed(connection, this.#ownRef(ref), key)
  }

  /** Returns the registry's own object for a request's service. */
  #ownRef(ref: ServiceRef): ServiceRef {
    return findService(this.#registry.snapshot, ref)?.ref ?? ref
  }

  /**
   * Lets a registration wait. Waiting registrations may take as much memory as the registry. Beyond
   * that they are forgotten, because refusing one would keep a working client from starting.
   */
  #wait(connection: ConnectionId, location: InstanceLocation, values: Registration): void {
    const { limits, telemetry } = this.#deps
    const [ref, key] = location
    this.#registrations.end(connection, ref, key)
    const { waitingBytes } = this.#registrations
    if (waitingBytes < limits.memoryMax) {
      if (waitingBytes < limits.memoryMax / 2) this.#isForgetting = false
      return this.#registrations.wait(connection, location, values)
    }
    telemetry.count('registry_refusals', 'limit', 1)
    if (this.#isForgetting) return
    this.#isForgetting = true
    const fields = { namespace: ref.namespace, service: groupedName(ref) }
    telemetry.event('warn', 'registrations_forgotten', fields)
  }

  /** Keeps the table in step with the registry, whoever has changed that. */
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
    if (owner !== undefined && owner === before?.connection) {
      // Other changes to a disconnected instance do not restore its connection.
      if (!this.#registrations.isWaiting(owner, ref, key)) return
    } else if (before?.connection !== undefined) this.#displace(before.connection, change, before)
    if (owner !== undefined) this.#registrations.list(owner, ref, key)
    if (change.kind === 'instance_removed') this.#registrations.recordRemoval(ref, change.before)
  }

  /** Handles a change after which the registration of `connection` is no longer listed. */
  #displace(connection: ConnectionId, change: InstanceChange, before: Instance): void {
    const { ref, reason } = change
    if (!this.#registrations.isListed(connection, ref, before.key)) return
    const hasDeparted = this.#departed.has(connection)
    if (hasDeparted && reason === 'updated') this.#wave.recordReturn(this.#clock.now())
    if (hasDeparted) this.#registrations.end(connection, ref, before.key)
    else this.#wait(connection, [ref, before.key], registrationOf(before))
  }
}
