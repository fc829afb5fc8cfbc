import { millis, type Millis } from '../../kernel/brand.ts'
import { HEARTBEAT_SKEW_MS } from '../../core/cluster/timing.ts'
import {
  CLOSED_TIMES,
  DEPARTED_TIMES,
  recordReader,
  recordSplitReader,
  isDisconnectedLease,
  DISCONNECTED_TIMES,
  type InstanceLease,
} from '../../core/health/lease.ts'
import { Leases, type DueLease } from '../../core/health/leases.ts'
import { ISOLATION_MAX_MS } from '../../core/health/host-reachability.ts'
import {
  isLocalSource,
  HeartbeatSources,
  type HeartbeatSource,
} from '../../core/health/heartbeat-sources.ts'
import {
  RULE_REASONS,
  type RegistryChange,
  type AppliedChange,
  type InstancePut,
  type PutReason,
} from '../../core/registry/changes.ts'
import { connectionAddress, type InstanceKey, type ConnectionId } from '../../core/registry/ids.ts'
import {
  withInstanceFields,
  isClosed,
  isSameRegistration,
  leaseKindOf,
  type Instance,
  type LeaseTimes,
} from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import { IsolationDetector } from './isolation-detector.ts'
import { EmptyServices } from './empty-services.ts'
import { Hearings } from './hearings.ts'
import type { EnginePorts } from '../ports.ts'
import type { SwitchStore } from './switches.ts'
import { WaitingHeartbeats } from './waiting-heartbeats.ts'
import type { ProbeOptions } from './check-runner.ts'
import type { HeartbeatOrigin } from '../../core/distro/messages.ts'
import {
  judgeLease,
  type ConnectionEvidence,
  type Evidence,
  type Situation,
  type Verdict,
} from '../../core/health/lease-verdict.ts'
import type { ExpiryRule } from '../../core/health/expiry-rule.ts'

/** How often leases are checked for expiry. */
const TICK_MS = millis(100)
/**
 * A heartbeat reported by a peer is ignored as a duplicate unless it is more than this much newer
 * than the last known heartbeat.
 */
const DUPLICATE_MS = 1_000
/**
 * Maximum leases examined per tick. Each costs about 50 ns, so a tick without changes takes at most
 * 1 ms.
 */
const SCANS_PER_TICK = 20_000
/** Maximum changes per tick. Each costs about 10 µs including listeners, so 10 ms per tick. */
const CHANGES_PER_TICK = 1_000
/**
 * If a tick takes longer than this, the next ticks make fewer changes. While V8 marks a large heap,
 * changes take 30 times as long, and requests get only a few ms between two ticks.
 */
const TICK_BUDGET_MS = 50
const CHANGES_PER_TICK_MIN = 50
/** Maximum leases examined to find which hosts still send heartbeats, which takes about 2 ms. */
const SOURCES_MAX = 20_000
/**
 * How long an instance's removal is postponed while this server tests whether it has lost its
 * network.
 */
const PROBING_DELAY_MS = 200
/**
 * How long an instance's removal is postponed while this server appears to have lost its network.
 */
const ISOLATED_DELAY_MS = 10_000

export interface HealthOptions {
  /**
   * Whether instances that miss heartbeats are removed. If false, they stay unhealthy indefinitely
   * (`nacos.naming.expireInstance`).
   */
  readonly expireInstances: boolean
  /**
   * How long a service that was created implicitly, by a registration, may stay empty before it is
   * removed.
   */
  readonly emptyServiceMs: Millis
  /** Whether instances are kept despite missed heartbeats while this server may be isolated. */
  readonly keepWhenIsolated: boolean
  readonly checks: ProbeOptions
}

type LeaseSubject = Pick<Instance, 'key' | 'times'>

/** An instance's last contact and scheduled removal, in wall-clock time. */
interface LeaseStatus {
  readonly lastSeenAt: Millis
  /**
   * When the instance will be removed for missed heartbeats. Undefined if no removal is pending.
   */
  readonly removedAt: Millis | undefined
  /** The rule that sets or suspends the removal. Undefined while the client is known to live. */
  readonly rule: ExpiryRule | undefined
}

/**
 * Adapts heartbeat expiry to a cluster. A heartbeat may arrive at any member, but only the member
 * that owns the service decides on expiry.
 */
export interface ClusterExpiryPolicy extends Pick<Situation, 'countsFrom'> {
  /** False while this member lacks its peers' heartbeat information. */
  readonly isReady: boolean
  /** Records a heartbeat received by this member, to be reported to peers. */
  recordHeartbeat(ref: ServiceRef, key: InstanceKey, ageMs?: number): void
  /** Returns true if this member leaves an instance's missed heartbeats to its service's owner. */
  waitsForOwner(lease: InstanceLease): boolean
  connectionEvidenceOf(lease: InstanceLease): ConnectionEvidence
  /** Returns true if the instance's connection is not one of this member's. */
  hasRemoteConnection(instance: Instance): boolean
  /** Returns true if a live peer holds an open connection for the instance. */
  isHeldByPeer(ref: ServiceRef, key: InstanceKey): boolean
}

/** Information about connections, peers and name collisions that lease expiry needs. */
interface ExpiryContext {
  /**
   * Returns the connected clients and all cluster peers, each with the time since its last contact.
   * Used to detect that this server has lost its network.
   */
  sources(): Iterable<HeartbeatSource>
  /** Returns the cluster's expiry policy, or undefined on a standalone server. */
  cluster(): ClusterExpiryPolicy | undefined
  /** Returns true if this member has no stable majority, and so leaves expiry to the others. */
  lacksMajority(): boolean
  /** Returns the end of a connection that this member has sent or driven away, if it has. */
  departureOf(connection: ConnectionId): ConnectionEvidence | undefined
  /** Returns true if removing this empty service would let another service take its DNS name. */
  protectsName(ref: ServiceRef): boolean
  /** Returns the change that lists another client's registration instead, or else `change`. */
  resolve(change: RegistryChange): RegistryChange
  /**
   * Lets the peers list their registrations of an address, and resolves when they have. Returns
   * undefined if there is no need to ask them.
   */
  handOver(ref: ServiceRef, key: InstanceKey): Promise<unknown> | undefined
}

/**
 * Marks instances unhealthy and removes them when their heartbeats stop, and removes empty
 * services. `judgeLease` gives the verdicts.
 */
export class LeaseExpiry {
  readonly hearings: Hearings
  readonly #ports: EnginePorts
  readonly #registry: Registry
  readonly #switches: SwitchStore
  readonly #options: HealthOptions
  readonly #leases: Leases
  readonly #waiting = new WaitingHeartbeats()
  readonly #isolation: IsolationDetector
  readonly #context: ExpiryContext
  readonly #empty: EmptyServices
  #changesPerTick = CHANGES_PER_TICK

  constructor(
    ports: EnginePorts,
    registry: Registry,
    switches: SwitchStore,
    options: HealthOptions,
    context: ExpiryContext,
  ) {
    this.#context = context
    this.#switches = switches
    this.#ports = ports
    this.#registry = registry
    this.#options = options
    const hearings = (this.hearings = new Hearings(ports))
    this.#leases = new Leases(this.#now, (lease) => this.#judgeLocally(lease))
    const protectsName = (ref: ServiceRef): boolean => context.protectsName(ref)
    const deps = { registry, clock: ports.clock, hearings, protectsName }
    this.#empty = new EmptyServices(deps, options.emptyServiceMs)
    this.#isolation = new IsolationDetector({
      ...ports,
      mayProbe: options.checks.isEnabled,
      sources: () => this.#heartbeatSources(),
    })
    registry.onAnyCommit((changes) => this.#onCommit(changes))
  }

  start(): Disposable {
    const ticker = this.#ports.clock.every(TICK_MS, () => this.tick())
    return {
      [Symbol.dispose]: () => {
        ticker[Symbol.dispose]()
        this.#isolation[Symbol.dispose]()
      },
    }
  }

  /**
   * Whether this server appears to have lost its network, which suspends the removal of instances.
   */
  get isIsolated(): boolean {
    return this.#isolation.isIsolated
  }

  /** False if an operator has turned the removal of expired instances off. */
  get removesInstances(): boolean {
    return this.#options.expireInstances && this.#switches.current.healthCheckEnabled
  }

  get leaseCount(): number {
    return this.#leases.size
  }

  /** Renews an instance's lease for a heartbeat from the source address `from`. */
  recordHeartbeat(ref: ServiceRef, instance: LeaseSubject, from: string): void {
    this.#renewAsReader(ref, instance, this.#now, from)
    this.#context.cluster()?.recordHeartbeat(ref, instance.key)
  }

  #renewAsReader(ref: ServiceRef, { key, times }: LeaseSubject, at: Millis, from?: string): void {
    const { self, isSplit } = this.hearings
    if (!isSplit) return recordReader(this.#leases.renew(ref, key, times, at, from), self)
    const silentMs = at - (this.#leases.find(ref, key)?.renewedAt ?? -Infinity)
    recordSplitReader(this.#leases.renew(ref, key, times, at, from), self, silentMs)
  }

  /**
   * Records a heartbeat that reached this host at the time `at`, and was read late or refused. It
   * proves only that the client lived then, so it undoes nothing but a verdict of silence.
   */
  recordLateHeartbeat(ref: ServiceRef, instance: Instance, from: string, at: number): void {
    const { key, times, httpRegistration } = instance
    const ageMs = this.#now - at
    const { self: reader } = this.hearings
    const { state } = judgeLease({ kind: 'heartbeat', at, reader }, times, this.situation)
    const cluster = this.#context.cluster()
    if (httpRegistration !== undefined) {
      this.#waiting.record(ref, key, at)
      return cluster?.recordHeartbeat(ref, key, ageMs)
    }
    const lease = this.#leases.find(ref, key)
    if (leaseKindOf(instance) !== 'beating' || at <= (lease?.renewedAt ?? -Infinity)) return
    // The service's owner may have marked the instance shortly before this member would have.
    const wasSilent = !lease || this.#now - lease.renewedAt > times.unhealthyMs - HEARTBEAT_SKEW_MS
    this.#renewAsReader(ref, instance, millis(at), from)
    // The client has registered the instance as unhealthy, and a report would make it healthy.
    if (!instance.healthy && !instance.down && !wasSilent) return
    cluster?.recordHeartbeat(ref, key, ageMs)
    if (instance.healthy || instance.down || state !== 'alive') return
    const after = withInstanceFields(instance, { healthy: true }, this.#ports.clock.wall())
    this.#registry.commit([{ kind: 'instance_put', ref, after, reason: 'recovered', ageMs }])
  }

  /**
   * Records a heartbeat of the HTTP registration that waits behind an instance's connection.
   * `remoteAgeMs` is the heartbeat's age if another member received it.
   */
  recordWaitingHeartbeat(ref: ServiceRef, key: InstanceKey, remoteAgeMs?: number): void {
    this.#waiting.record(ref, key, this.#now - (remoteAgeMs ?? 0))
    if (remoteAgeMs === undefined) this.#context.cluster()?.recordHeartbeat(ref, key)
  }

  /** Returns the age of a waiting HTTP registration's last heartbeat, and the verdict on it. */
  judgeWaiting(ref: ServiceRef, key: InstanceKey, times: LeaseTimes): Verdict & { ageMs: number } {
    const { situation } = this
    const at = this.#waiting.lastAt(ref, key) ?? situation.now
    return { ...judgeLease({ kind: 'heartbeat', at }, times, situation), ageMs: situation.now - at }
  }

  /**
   * Records a heartbeat that another member received `ageMs` ago. Returns false if the instance has
   * no lease or the heartbeat is not newer than the last one.
   */
  recordRemoteHeartbeat(
    ref: ServiceRef,
    key: InstanceKey,
    ageMs: number,
    origin?: HeartbeatOrigin,
  ): boolean {
    const at = millis(this.#now - ageMs)
    const before = this.#leases.find(ref, key)
    if (before === undefined) return false
    const isNew = at > before.renewedAt + DUPLICATE_MS
    const lease = isNew ? this.#leases.renew(ref, key, before.times, at) : before
    if (origin === undefined) return isNew
    // A record renews the lease when it is committed, before its origin is known.
    const isOtherReader = lease.reader !== origin.reader && at >= lease.renewedAt
    if (!isNew && !isOtherReader && lease.reader !== undefined) return false
    recordReader(lease, origin.reader)
    lease.roamingCount = Math.max(lease.roamingCount, origin.roamingCount ?? 0)
    return isNew
  }

  /** Returns undefined if the instance is persistent, imported, or connected to this server. */
  findLease(ref: ServiceRef, key: InstanceKey): Readonly<InstanceLease> | undefined {
    return this.#leases.find(ref, key)
  }

  get situation(): Situation {
    return this.hearings.situation(this.#context.cluster())
  }

  /** Returns the verdict on a lease. By default, it is that of the service's owner. */
  judge(lease: InstanceLease, waitsForOwner = false): Verdict {
    return judgeLease(this.#evidenceOf(lease), lease.times, this.situation, waitsForOwner)
  }

  /** Returns the verdict on a connection that this server has sent or driven away, if it has. */
  judgeDeparture(connection: ConnectionId): Verdict | undefined {
    const evidence = this.#context.departureOf(connection)
    return evidence && judgeLease(evidence, DEPARTED_TIMES, this.situation)
  }

  #judgeLocally(lease: InstanceLease): Verdict {
    const cluster = isDisconnectedLease(lease.times) ? undefined : this.#context.cluster()
    return this.judge(lease, cluster?.waitsForOwner(lease))
  }

  #evidenceOf(lease: InstanceLease): Evidence {
    const { times, renewedAt: at, reader, roamingCount } = lease
    if (!isDisconnectedLease(times))
      return { kind: 'heartbeat', at, reader, isRoaming: roamingCount > 0 }
    const cluster = this.#context.cluster()
    return cluster?.connectionEvidenceOf(lease) ?? { kind: 'connection', at, returnsHere: true }
  }

  /**
   * Returns an instance's last contact and scheduled removal. Returns undefined if it is persistent
   * or has a live connection to this member.
   */
  leaseStatusOf(ref: ServiceRef, instance: Instance): LeaseStatus | undefined {
    const { key, healthy, down, connection, times } = instance
    const lease = this.#leases.find(ref, key)
    if (lease === undefined) {
      const departure = connection && this.#context.departureOf(connection)
      return departure
        ? this.#statusOf(departure.at, this.judgeDeparture(connection), false)
        : undefined
    }
    const lastSeenAt = lease.lastHeartbeatAt ?? lease.renewedAt
    if (this.hearings.isSplit && this.#context.cluster()?.isHeldByPeer(ref, key) === true)
      return { ...this.#statusOf(lastSeenAt, undefined, false), rule: 'servers_cut' }
    // The owner may have marked the instance first, and an excuse may keep it despite its timeout.
    const isMarked = !healthy && down === undefined
    const isOverdue = this.#now - lease.renewedAt > times.unhealthyMs
    const isSilent = connection === undefined && (isMarked || isOverdue)
    const verdict =
      isSilent || !this.#isAlive(ref, instance) ? this.#judgeLocally(lease) : undefined
    return this.#statusOf(lastSeenAt, verdict, this.isIsolated && this.#isKeptInIsolation(lease))
  }

  #statusOf(seenAt: number, verdict: Verdict | undefined, isIsolated: boolean): LeaseStatus {
    const toWall = (at: number): Millis => millis(this.#ports.clock.wall() - this.#now + at)
    const kept = { lastSeenAt: toWall(seenAt), removedAt: undefined, rule: undefined }
    if (verdict === undefined) return kept
    if (!this.removesInstances) return { ...kept, rule: 'expiry_disabled' }
    const isLoading = this.#context.cluster()?.isReady === false || verdict.expiresAt === Infinity
    if (isLoading) return { ...kept, rule: 'loading' }
    if (verdict.rule === 'servers_cut') return { ...kept, rule: verdict.rule }
    if (isIsolated) return { ...kept, rule: 'isolated' }
    return { ...kept, removedAt: toWall(verdict.expiresAt), rule: verdict.rule }
  }

  get #now(): Millis {
    return this.#ports.clock.now()
  }

  /** Returns true if the instance sends heartbeats or has a live connection. */
  #isAlive(ref: ServiceRef, instance: Instance): boolean {
    const lease = this.#leases.find(ref, instance.key)
    if (leaseKindOf(instance) === 'beating') return lease?.isActive === true
    return lease === undefined || this.#context.cluster()?.isHeldByPeer(ref, instance.key) === true
  }

  /** Returns the registry change that applies a health check result to an instance. */
  changeForCheck(
    ref: ServiceRef,
    before: Instance,
    hasPassed: boolean,
    failure?: string,
  ): InstancePut {
    const healthy = hasPassed && (before.kind === 'persistent' || this.#isAlive(ref, before))
    const fields = hasPassed
      ? { healthy, down: undefined, failure, pending: undefined }
      : { healthy, down: 'checks' as const, failure }
    const after = withInstanceFields(before, fields, this.#ports.clock.wall())
    // Only this member can tell that an import is unverified, so replicate a normal update.
    if (before.copiedFrom !== undefined)
      return { kind: 'instance_put', ref, after, reason: 'updated' }
    return {
      kind: 'instance_put',
      ref,
      after,
      reason: hasPassed ? 'checks_passed' : 'checks_failed',
    }
  }

  #onCommit(changes: readonly AppliedChange[]): void {
    for (const change of changes) {
      this.#trackWaiting(change)
      if (change.kind === 'instance_removed') {
        this.#leases.release(change.ref, change.key)
        this.#empty.track(change.ref)
      } else if (change.kind === 'instance_put') this.#onPut(change)
    }
  }

  /** Must run before `#onPut`, which releases the lease of a registration that begins to wait. */
  #trackWaiting(change: AppliedChange): void {
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const { ref, before } = change
    if (change.kind === 'instance_removed' || change.after.httpRegistration === undefined) {
      if (before?.httpRegistration !== undefined) this.#waiting.delete(ref, before.key)
    } else if (!isSameRegistration(before?.httpRegistration, change.after.httpRegistration)) {
      const { key } = change.after
      const lease = before?.connection === undefined ? this.#leases.find(ref, key) : undefined
      this.#waiting.record(ref, key, lease?.renewedAt ?? this.#now)
    }
  }

  #onPut({
    ref,
    after,
    reason,
    origin,
    ageMs = 0,
  }: AppliedChange & { readonly kind: 'instance_put' }): void {
    const kind = leaseKindOf(after)
    if (after.copiedFrom !== undefined) this.#leases.release(ref, after.key)
    const at = millis(this.#now - ageMs)
    if (kind === 'beating' && !NON_HEARTBEAT_REASONS.has(reason)) {
      // A registration that has waited comes with the age of a heartbeat that the peers know.
      if (origin !== 'member' && reason !== 'restored' && ageMs === 0) {
        this.#renewAsReader(ref, after, at)
        this.#context.cluster()?.recordHeartbeat(ref, after.key)
      } else this.#leases.renew(ref, after.key, after.times, at)
    }
    if (kind !== 'connected' || NON_HEARTBEAT_REASONS.has(reason)) return
    // An operator's update does not prolong an instance whose client has ended.
    if (isClosed(after) && !DISCONNECT_REASONS.has(reason)) return
    this.#leases.release(ref, after.key)
    const isRemote = this.#context.cluster()?.hasRemoteConnection(after) === true
    if (!isRemote && !DISCONNECT_REASONS.has(reason)) return
    const hasDisconnected =
      reason === 'disconnected' && ageMs === 0 && this.#context.cluster() === undefined
    this.#leases.renew(ref, after.key, hasDisconnected ? CLOSED_TIMES : DISCONNECTED_TIMES, at)
    // A timed-out client may still be running; one that closed its connection has ended.
    const hasEnded = reason === 'disconnected' || (reason === 'restored' && !isRemote)
    const from = reason === 'unheard' ? connectionAddress(after.connection) : undefined
    if (!hasEnded) this.#leases.renew(ref, after.key, DISCONNECTED_TIMES, at, from)
  }

  /**
   * Runs one round of expiry with bounded scans and changes. Remaining work waits for the next
   * tick.
   */
  tick(): void {
    const now = this.#now
    const isLoading = this.#registry.load.isLoading || this.#context.cluster()?.isReady === false
    this.hearings.sample(isLoading)
    if (!this.#switches.current.healthCheckEnabled) this.hearings.restartAt(now)
    if (isLoading) return
    this.#isolation.tick()
    const scannedBefore = this.#leases.checkCount
    const startedAt = this.#now
    const due = this.#leases.takeDue(now, SCANS_PER_TICK, this.#changesPerTick)
    this.#expire(due.filter((entry) => !this.#deferToPeers(entry)))
    this.#registry.commit(this.#empty.takeDue(this.#changesPerTick))
    const scans = this.#leases.checkCount - scannedBefore
    if (scans > 0) this.#ports.telemetry.count('expiry_looks', 'lease', scans)
    this.#adaptTo(this.#now - startedAt)
  }

  /** Sizes the next tick from the duration of the last one. The size at most doubles. */
  #adaptTo(tookMs: number): void {
    const fitting = Math.floor(this.#changesPerTick * Math.min(2, TICK_BUDGET_MS / tookMs))
    this.#changesPerTick = Math.min(Math.max(fitting, CHANGES_PER_TICK_MIN), CHANGES_PER_TICK)
  }

  #expire(due: readonly DueLease[]): void {
    const changes = due.flatMap((entry) => this.#changeFor(entry))
    this.#registry.commit(changes.map((change) => this.#context.resolve(change)))
  }

  /** Returns true if a lease's timeout takes effect only after the peers have been asked. */
  #deferToPeers({ lease, state }: DueLease): boolean {
    const { ref, key, renewedAt } = lease
    const asked = this.#context.handOver(ref, key)
    if (asked === undefined) return false
    // Only a lease that is kept can show a heartbeat that arrives meanwhile.
    if (state === 'expired') this.#leases.postpone(lease, millis(this.#now + ISOLATED_DELAY_MS))
    void asked.then(() => {
      const current = this.#leases.find(ref, key)
      // A member that has stalled meanwhile lacks its peers' heartbeats.
      const isDue = current?.renewedAt === renewedAt && this.#context.cluster()?.isReady === true
      return isDue ? this.#expire([{ lease: current, state }]) : undefined
    })
    return true
  }

  #changeFor({ lease, state }: DueLease): readonly RegistryChange[] {
    const { ref, key } = lease
    const before = this.#registry.find(ref, key)
    if (before === undefined) return []
    // Check before expiry too, because a partition may be over by the removal time.
    const mayBeIsolated = this.#mayBeIsolated(lease)
    const hasEnded = state === 'expired' && mayBeIsolated === false
    if (hasEnded && this.removesInstances) {
      return [{ kind: 'instance_removed', ref, key, reason: 'expired' }]
    }
    // An instance that stays keeps its lease, which tells peers how old its last heartbeat is.
    if (state === 'expired') {
      const waitMs = mayBeIsolated === true ? ISOLATED_DELAY_MS : PROBING_DELAY_MS
      this.#leases.postpone(lease, millis(hasEnded ? Infinity : this.#now + waitMs))
    }
    // A client that is connected to a peer may live while this member is cut off.
    if (!before.healthy || (leaseKindOf(before) === 'connected' && !hasEnded)) return []
    const fields = { healthy: false, unheardConnection: before.connection }
    const after = withInstanceFields(before, fields, this.#ports.clock.wall())
    return [{ kind: 'instance_put', ref, after, reason: 'silent' }]
  }

  /**
   * Returns true if the heartbeats may be missing because this server has lost its network. Returns
   * undefined while the network is being probed.
   */
  #mayBeIsolated(lease: InstanceLease): boolean | undefined {
    return this.#isKeptInIsolation(lease) && this.#isolation.check()
  }

  #isKeptInIsolation({ renewedAt, lastHeartbeatAt, from, times }: InstanceLease): boolean {
    const hasEnded = isDisconnectedLease(times) && lastHeartbeatAt === undefined
    if (hasEnded || !this.#options.keepWhenIsolated) return false
    if (from !== undefined && isLocalSource(from)) return false
    const isShort = this.hearings.listenedMsSince(lastHeartbeatAt ?? renewedAt) <= ISOLATION_MAX_MS
    return isShort || this.#context.lacksMajority()
  }

  /** Collects the hosts that are expected to be in contact with this server. */
  #heartbeatSources(): HeartbeatSources {
    const silenceSince = (at: number): number => this.hearings.listenedMsSince(at)
    const sources = new HeartbeatSources()
    for (const source of this.#leases.heartbeatSources(silenceSince, SOURCES_MAX)) {
      if (source.silentMs <= ISOLATION_MAX_MS) sources.add(source)
    }
    for (const source of this.#context.sources()) sources.add(source)
    return sources
  }
}

/** Reasons for server-initiated changes, which do not count as heartbeats. */
const NON_HEARTBEAT_REASONS: ReadonlySet<PutReason> = new Set([
  'silent',
  'checks_failed',
  'checks_passed',
  ...RULE_REASONS,
])

/**
 * Change reasons that mean the instance's connection was closed, timed out or lost in a restart.
 */
const DISCONNECT_REASONS: ReadonlySet<PutReason> = new Set(['disconnected', 'unheard', 'restored'])
