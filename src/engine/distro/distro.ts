/**
 * The Distro protocol. `#onChange` turns a local commit into a versioned record, which `#flush`
 * sends to all peers. `#onMessage` receives theirs, and `mergeRecord` decides which one wins.
 * `#report` sends the status reports, and `#sendDigest` lets anti-entropy repair lost messages.
 */
import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import { asRecordId, recordIdOf, type RecordId } from '../../core/distro/ids.ts'
import {
  decodeDistroMessage,
  encodeDistroMessage,
  type ReportedHeartbeat,
  type DistroMessage,
  type StatusReport,
  type WireRecord,
} from '../../core/distro/messages.ts'
import { GONE, OPEN } from '../../core/distro/record.ts'
import { RECORD_POSITIONS, type ReplicaRecord } from '../../core/distro/replicas.ts'
import type { InstanceLease } from '../../core/health/lease.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { REQUESTED_REASONS, RULE_REASONS, type AppliedChange } from '../../core/registry/changes.ts'
import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { SyncBatcher } from './sync-batcher.ts'
import { AntiEntropy } from './anti-entropy.ts'
import { CheckResultSync, type CheckResultDeps } from './check-result-sync.ts'
import { SnapshotLoader } from './snapshot-loader.ts'
import { isSyncRequest, SyncRequestThrottle, type SyncRequest } from './request-throttle.ts'
import { DistroRecords } from './records.ts'
import { StatusReporter } from './status-reporter.ts'
import { highestVersion } from '../../core/distro/former-versions.ts'
import { ExpiryDecisions } from './expiry-decisions.ts'
import type { ClusterExpiryPolicy } from '../health/lease-expiry.ts'
import type { NamingCluster } from '../naming/cluster-port.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { InstanceLocation } from '../naming/registrations.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import { Fitness, type FitnessDeps } from '../cluster/fitness.ts'
import { HolderQueries } from './holder-queries.ts'
import {
  REPORT_INTERVAL_MS,
  DEAD_MS,
  ANTI_ENTROPY_MS,
  STALE_RECORD_MS,
  RECENT_HEARTBEAT_MS,
  DEREGISTER_GRACE_MS,
} from '../../core/cluster/timing.ts'
import type { ConnectionEvidence } from '../../core/health/lease-verdict.ts'
import {
  knowsLiveness,
  mayHaveDrivenAway,
  needsReload,
  type LoadResult,
} from '../../core/cluster/member-state.ts'

export interface DistroDriverDeps extends CheckResultDeps {
  readonly durable: FitnessDeps['durable']
  readonly peers: ClusterQueries
  readonly stalls: StallDetector
}

/**
 * Replicates ephemeral instances to all members without a leader. The merge rules are in
 * `core/distro`.
 */
export class Distro implements ClusterExpiryPolicy, NamingCluster, Disposable {
  readonly records: DistroRecords
  readonly antiEntropy: AntiEntropy
  /** Called before the first page is made for a member that loads all records. */
  onPeerLoad: (() => void) | undefined
  readonly #deps: DistroDriverDeps
  readonly #decisions: ExpiryDecisions
  readonly #checkResults: CheckResultSync
  readonly #fitness: Fitness
  readonly #holders: HolderQueries
  readonly #loader: SnapshotLoader
  readonly #throttle: SyncRequestThrottle
  readonly #timers: Disposable[] = []
  readonly #pending = new Set<RecordId>()
  readonly #lastReports = new Map<MemberName, Pick<StatusReport, 'start' | 'sequence'>>()
  readonly #batcher: SyncBatcher
  readonly #reporter: StatusReporter
  #lateMs = 0
  /** When the last stall began after which this member had to load. */
  #stallBeganAt = Number.NEGATIVE_INFINITY
  #onLoaded: (() => void) | undefined

  constructor(deps: DistroDriverDeps) {
    this.#deps = deps
    this.#batcher = new SyncBatcher(deps.clock, () => this.#flush())
    this.records = new DistroRecords(
      deps,
      (name) => this.#queue(name),
      (replica) => this.#onExpiredRecord(replica),
    )
    this.#reporter = new StatusReporter(deps, this.records)
    const send = (to: MemberName, message: DistroMessage): void => this.#send(to, message)
    this.antiEntropy = new AntiEntropy(this.records, deps.state, send)
    this.#decisions = new ExpiryDecisions(deps, this.records)
    this.#checkResults = new CheckResultSync(deps, this.records)
    this.#fitness = new Fitness(deps)
    this.#holders = new HolderQueries(deps, deps.peers, this.records, () => this.#flush())
    this.#loader = new SnapshotLoader({
      ...deps,
      records: this.records,
      send,
      done: (result) => this.#finishLoading(result),
    })
    this.#throttle = new SyncRequestThrottle(deps.clock, (from, request) =>
      this.#handleRequest(from, request),
    )
    deps.stalls.onStall((stallMs) => this.#onStall(stallMs))
    deps.registry.onAnyCommit((changes) => {
      for (const change of changes) this.#onChange(change)
      this.#batcher.sendIfDue()
    })
  }

  /** Starts replication. Resolves when the initial load from peers has finished. */
  start(): Promise<void> {
    const { clock, peers, stalls } = this.#deps
    const every = (ms: number, run: () => void): void => {
      const onTimer = (): void => {
        stalls.detect()
        run()
      }
      this.#timers.push(clock.every(millis(ms), onTimer))
    }
    const onConnect = (name: MemberName): void => {
      this.#checkResults.onConnect(name)
      this.#loader.onConnect(name)
    }
    this.#timers.push(peers.listen((from, bytes) => this.#onMessage(from, bytes), onConnect))
    every(REPORT_INTERVAL_MS, () => this.#report())
    every(ANTI_ENTROPY_MS, () => this.#sendDigest())
    every(1_000, () => this.#tick())
    const loaded = new Promise<void>((resolve) => {
      this.#onLoaded = resolve
    })
    this.#deps.health.hearings.awaitReports(peers.others)
    this.#loader.start(peers.others)
    return loaded
  }

  [Symbol.dispose](): void {
    for (const timer of this.#timers) timer[Symbol.dispose]()
    this.#loader.stop()
    this.#throttle[Symbol.dispose]()
    // Clients have been told that these changes succeeded.
    if (this.isReady) this.#flush()
    this.#batcher[Symbol.dispose]()
  }

  get isReady(): boolean {
    return this.#deps.state.may('serve')
  }

  /** Whether this member is ready, and no instance waits for its client to register again. */
  get isSettled(): boolean {
    const { replicas, ages } = this.records
    const hasOrphans = [...replicas.holders()].some((holder) => ages.awaitsClientsOf(holder))
    return this.isReady && !hasOrphans && !this.#deps.connections.hasDeparted
  }

  /** Returns the highest replication lag in milliseconds since the previous call, and resets it. */
  takeMaxLag(): number {
    const lateMs = this.#lateMs
    this.#lateMs = 0
    return lateMs
  }

  checkReady(): void {
    if (this.isReady) return
    throw new CairnError(
      'unavailable',
      'this member is still loading data from the cluster: use another member',
    )
  }

  rebroadcast(ref: ServiceRef, key: InstanceKey): void {
    this.records.write(ref, key, this.records.instanceOf({ ref, key }))
    this.#batcher.sendIfDue()
  }

  isRecentlyRemoved(ref: ServiceRef, key: InstanceKey): boolean {
    const replica = this.records.find(ref, key)
    return replica?.stage === GONE && this.records.ages.ageOf(replica) < DEREGISTER_GRACE_MS
  }

  mayBeShared(ref: ServiceRef, key: InstanceKey): boolean {
    const displaced = this.records.find(ref, key)?.displaced
    return displaced !== undefined && this.records.ages.isLivePeer(displaced)
  }

  askHolders(locations: readonly InstanceLocation[]): Promise<boolean> {
    // The peers must know the registration that ends.
    this.#flush()
    return this.#holders.ask(locations)
  }

  mayHaveDrivenAway(lastSeenAt: number): boolean {
    return mayHaveDrivenAway(this.#deps.state.current, lastSeenAt)
  }

  recordHeartbeat(ref: ServiceRef, key: InstanceKey, ageMs?: number): void {
    this.#reporter.recordHeartbeat(ref, key, ageMs)
  }

  get countsFrom(): number {
    return this.#deps.state.countsFrom
  }

  waitsForOwner({ ref, key }: InstanceLease): boolean {
    const hasSuccessor = this.#deps.connections.succession.onHolderLeaving(ref, key) !== undefined
    return !hasSuccessor && !this.#isAuthority({ ref })
  }

  connectionEvidenceOf(lease: InstanceLease): ConnectionEvidence {
    const { replicas, ages } = this.records
    const replica = replicas.get(asRecordId((lease.recordId ??= recordIdOf(lease.ref, lease.key))))
    return ages.connectionEvidenceOf(replica, lease.renewedAt)
  }

  hasRemoteConnection({ connection }: Instance): boolean {
    return connection !== undefined && !this.#deps.connections.clients.has(connection)
  }

  isHeldByPeer(ref: ServiceRef, key: InstanceKey): boolean {
    const replica = this.records.find(ref, key)
    return replica !== undefined && this.records.ages.holderAgeOf(replica) < DEAD_MS
  }

  /** Handles a process stall, after which the local state may be stale. */
  #onStall(stallMs: number): void {
    if (!needsReload(stallMs)) return
    this.#stallBeganAt = this.#deps.clock.now() - stallMs
    if (stallMs > STALE_RECORD_MS) this.records.stale.markOld(0)
    // A load that began before `start` could hear no peer, and would end as if none responded.
    if (this.#onLoaded !== undefined) this.#resync()
  }

  /**
   * Reloads the state from peers without waiting for dead ones. `reconnected` is a member that has
   * just become reachable again.
   */
  #resync(reconnected?: MemberName): void {
    this.#decisions.clear()
    const { membership, peers } = this.#deps
    const isAwaited = (name: MemberName): boolean =>
      name === reconnected || membership.living.includes(name)
    this.#loader.start(peers.others.filter(isAwaited))
  }

  #finishLoading(result: LoadResult): void {
    // The only member of a cluster has no peer that could confirm its old records.
    const isPeerComplete = result.isComplete && this.#deps.peers.others.length > 0
    this.records.stale.removeUnconfirmed(isPeerComplete, this.#deps.state.may('vouch_for_records'))
    this.#checkResults.applyDeferred()
    this.#deps.state.apply({ kind: 'loaded', ...result })
    this.#deps.membership.refresh()
    this.#checkResults.review()
    const records = this.records.replicas.size
    const fields = { isFull: result.isComplete, records }
    this.#deps.telemetry.event('info', 'instances_loaded_from_members', fields)
    // Changes that peers accepted during the load may be missing from the pages.
    this.#sendDigest()
    this.#onLoaded?.()
  }

  #onChange(change: AppliedChange): void {
    if (this.#checkResults.onChange(change)) this.#batcher.schedule()
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const key = change.kind === 'instance_put' ? change.after.key : change.key
    if (splitInstanceKey(key).kind !== 'ephemeral') return
    if (change.kind === 'instance_removed') this.#onRemoval(change)
    else if (change.origin !== 'member') this.#onPut(change)
  }

  #onRemoval({
    ref,
    key,
    before,
    reason,
    origin,
  }: AppliedChange & { readonly kind: 'instance_removed' }): void {
    if (reason === 'deregistered') {
      if (origin !== 'member') this.records.write(ref, key, undefined, { before })
      return
    }
    const replica = this.records.find(ref, key)
    if (origin !== 'member') this.#recordExpiry(replica, true)
    this.records.evict(ref, key)
  }

  #onPut(change: AppliedChange & { readonly kind: 'instance_put' }): void {
    const { ref, before, after, reason } = change
    const isMoved = reason === 'recovered' && before?.connection !== after.connection
    const isOfClient = REQUESTED_REASONS.has(reason) && !RULE_REASONS.has(reason)
    if (isOfClient || isMoved || change.isDecision)
      this.records.write(ref, after.key, after, change)
    else if (reason === 'disconnected' || reason === 'unheard') this.records.close(ref, after.key)
    else if (reason === 'silent') this.#recordExpiry(this.records.find(ref, after.key), false)
  }

  /**
   * Records that an instance was marked unhealthy or removed for missed heartbeats. The decision is
   * announced to peers only if this member owns the service and has a stable majority.
   */
  #recordExpiry(replica: ReplicaRecord | undefined, isRemoved: boolean): void {
    if (replica?.stage !== OPEN || replica.holder !== undefined) return
    if (this.#isAuthority(replica)) this.#decisions.announce(replica, isRemoved)
    else if (!isRemoved) this.#decisions.recordLocal(replica)
  }

  /**
   * Handles a record from a peer for an instance that has already expired here, as can happen after
   * a partition. Announces the removal to the cluster only if this member has reached a majority
   * for some time and has a working network. The condition gives clients time to reconnect after a
   * full cluster restart.
   */
  #onExpiredRecord(replica: ReplicaRecord): void {
    const { state, health } = this.#deps
    if (state.may('speak_for_cluster') && !health.isIsolated)
      this.#decisions.announce(replica, true)
  }

  #isAuthority({ ref }: Pick<ReplicaRecord, 'ref'>): boolean {
    const { state, membership } = this.#deps
    return state.may('speak_for_cluster') && membership.isOwner(ref)
  }

  #queue(name: RecordId): void {
    this.#pending.add(name)
    this.#batcher.schedule()
  }

  #flush(): void {
    if (!this.isReady) {
      this.#batcher.schedule()
      return
    }
    for (const message of this.#checkResults.drainChanges())
      this.#broadcast(encodeDistroMessage(message))
    for (const records of this.records.pack(this.#pending)) {
      this.#broadcast(encodeDistroMessage({ kind: 'records', records }))
    }
    this.#pending.clear()
  }

  #tick(): void {
    const { state, membership } = this.#deps
    if (!this.isReady) return
    membership.refresh()
    this.#checkResults.review()
    this.#deps.health.hearings.setSplit(membership.splitOff.length > 0)
    state.apply({ kind: 'silence_measured', silentMs: membership.majoritySilentMs })
    // A member that has just returned has missed results, and may have found false failures.
    if (!state.may('trust_owners')) this.#sendCheckReport()
    this.records.pruneTombstones()
    if (state.may('vouch_for_records')) this.records.stale.recordAlive()
    this.#decisions.promoteLocal((replica) => this.#isAuthority(replica))
  }

  #report(): void {
    const decisions = this.isReady ? this.#decisions.current() : []
    for (const report of this.#reporter.next(decisions, this.#fitness.report()))
      this.#broadcast(encodeDistroMessage(report))
  }

  #sendDigest(): void {
    if (!this.isReady) return
    this.#broadcast(encodeDistroMessage({ kind: 'digest', digest: this.records.replicas.digest }))
    this.#sendCheckReport()
  }

  #sendCheckReport(): void {
    for (const message of this.#checkResults.fullReport())
      this.#broadcast(encodeDistroMessage(message))
  }

  #onMessage(from: MemberName, bytes: Uint8Array): void {
    const { stalls, state, membership } = this.#deps
    stalls.detect()
    if (!state.may('trust_tombstones') && membership.silentMsOf(from) > STALE_RECORD_MS) {
      // The partition lasted so long that peers may have dropped their tombstones.
      this.records.stale.markOld(RECENT_HEARTBEAT_MS)
      state.apply({ kind: 'long_partition_ended' })
      this.#resync(from)
    }
    let message: DistroMessage | undefined
    try {
      message = decodeDistroMessage(bytes)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this.#deps.telemetry.event('warn', 'peer_message_invalid', { from, message: error.message })
    }
    if (message !== undefined) this.#dispatch(from, message, bytes)
  }

  #dispatch(from: MemberName, message: DistroMessage, bytes: Uint8Array): void {
    if (isSyncRequest(message)) this.#throttle.submit(from, message)
    else if (message.kind === 'page') this.#loader.onPage(from, message)
    else if (message.kind === 'report') this.#onReport(from, message, bytes)
    else if (message.kind === 'records') {
      // Other updates received while loading are covered by the load or repaired afterwards.
      if (this.isReady || this.#loader.takesUpdatesFrom(from)) this.#accept(message.records)
    } else if (this.#deps.state.current.loadCause === 'start') this.#checkResults.defer(message)
    else if (this.isReady || this.#loader.takesUpdatesFrom(from)) {
      if (this.#checkResults.apply(message)) this.#relay(from, message.origin, bytes)
    }
  }

  #handleRequest(from: MemberName, message: SyncRequest): void {
    if (message.kind === 'load') {
      if (message.from === 0) this.onPeerLoad?.()
      const { state, clock, self } = this.#deps
      const hasHeartbeats =
        knowsLiveness(state.current, clock.now()) && state.may('speak_for_cluster')
      const sender = { start: self.start, isSynced: state.may('vouch_for_records'), hasHeartbeats }
      const failures = message.from === 0 ? this.#checkResults.failuresFor(from) : []
      for (const batch of failures) this.#send(from, batch)
      const page = SnapshotLoader.buildPage(this.records, message, sender)
      this.#send(from, page)
      // A member that keeps stalling may be loading whenever a periodic list arrives.
      if (page.next < RECORD_POSITIONS) return
      for (const list of this.#checkResults.fullReport()) this.#send(from, list)
    } else if (this.isReady) this.antiEntropy.onMessage(from, message)
  }

  #accept(records: readonly WireRecord[]): void {
    // The first record has waited longest. Only registrations carry their own timestamp:
    // a decision in the forms of 0.12.0 keeps that of the registration before it.
    const first = records.find(
      ({ stage, at, decisions }) => stage === OPEN && highestVersion(decisions) < at,
    )
    const lateMs = first === undefined ? 0 : this.#deps.clock.wall() - first.at
    this.#lateMs = Math.max(this.#lateMs, lateMs)
    this.records.accept(records, 'news')
  }

  #onReport(from: MemberName, report: StatusReport, bytes: Uint8Array): void {
    const { membership, peers } = this.#deps
    const { origin, start, sequence, heartbeats, decisions } = report
    this.#takeCondition(report)
    if (!this.#deps.state.may('trust_reports')) {
      // A queued report shows only that its sender lived when the stall began. That keeps the
      // sender's connections on a member that stalls too often to read a fresh one.
      const silentMs = this.#deps.clock.now() - this.#stallBeganAt
      return membership.mergeSightings([{ member: origin, start, silentMs }])
    }
    if (origin === peers.self || !membership.acceptReport(origin, start, sequence)) return
    this.records.catchUp(report.latest)
    if (!this.isReady) {
      if (!this.#loader.takesUpdatesFrom(from)) return
      this.#relay(from, origin, bytes)
      // The next pages reflect these heartbeats, but the earlier pages do not.
      for (const heartbeat of heartbeats) this.#applyHeartbeat(heartbeat, origin)
      return
    }
    membership.mergeSightings(report.members)
    this.#relay(from, origin, bytes)
    const unknown = heartbeats
      .filter((heartbeat) => !this.#applyHeartbeat(heartbeat, origin))
      .map(({ name }) => name)
    if (unknown.length > 0) this.#send(from, { kind: 'want', names: unknown })
    this.antiEntropy.sendRecords(origin, this.#decisions.applyAll(decisions))
  }

  /**
   * Takes the hearing and the fitness from a peer's latest report, even from one that was queued. A
   * member that keeps stalling may read no other, and a live peer's last one is recent.
   */
  #takeCondition(report: StatusReport): void {
    const { origin, start, sequence } = report
    const last = this.#lastReports.get(origin)
    if (!this.#deps.peers.others.includes(origin)) return
    if (last?.start === start && last.sequence >= sequence) return
    this.#lastReports.set(origin, { start, sequence })
    const { hearings } = this.#deps.health
    if (last !== undefined && last.start !== start) hearings.recordRestart(origin)
    hearings.recordReport(origin, report)
    hearings.endSplit(last?.start === start ? sequence - last.sequence - 1 : Infinity)
    if (report.fitness !== undefined) this.#fitness.onReport(origin, report.fitness, report.members)
  }

  /**
   * Forwards a peer's message to the remaining members, so that it also reaches those that cannot
   * reach the original sender.
   */
  #relay(from: MemberName, origin: MemberName, bytes: Uint8Array): void {
    const { peers } = this.#deps
    for (const other of peers.others) {
      if (other !== from && other !== origin) peers.send(other, bytes)
    }
  }

  /** Applies a heartbeat reported by a peer. Returns false if the instance is unknown locally. */
  #applyHeartbeat({ name, ageMs }: ReportedHeartbeat, reader: MemberName): boolean {
    const replica = this.records.replicas.get(name)
    if (replica === undefined) return false
    const { ref, key, holder } = replica
    const instance = this.records.instanceOf(replica)
    if (instance?.httpRegistration) this.#deps.health.recordWaitingHeartbeat(ref, key, ageMs)
    else if (instance && holder === undefined)
      this.records.applyHeartbeat(ref, instance, ageMs, { reader })
    return true
  }

  #broadcast(bytes: Uint8Array): void {
    const { peers } = this.#deps
    for (const other of peers.others) peers.send(other, bytes)
  }

  #send(to: MemberName, message: DistroMessage): void {
    this.#deps.peers.send(to, encodeDistroMessage(message))
  }
}
