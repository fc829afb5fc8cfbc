/**
 * Keeps this member's version of each ephemeral instance's record, and merges the peers' records.
 *
 * The registry has an instance's values. A `ReplicaRecord` has what Distro needs beside them: the
 * version and stage of the last edit, and the member that holds the client's connection. Versions
 * come from a clock that follows the wall clock, and never falls behind a version that this member
 * has seen (`makeVersion`, `catchUp`). Drains and overrides are rules in the durable store, so
 * Distro carries them only for a member of 0.12.0 (`former-versions.ts`).
 *
 * Three local events change a record:
 *
 * - A request makes a new version, which is a tombstone if the instance is gone (`write`).
 * - The end of a connection advances the stage, and keeps the version (`close`).
 * - An expiry drops the record without a tombstone (`evict`).
 *
 * A peer's record goes through these steps in `#merge`. The cases of `merge-record.ts` are only the
 * third, so they are not the whole rule.
 *
 * 1. A record with a version or an age of over a century is corrupt, and is skipped.
 * 2. If the record is newer, but this member has a later decision in the forms of 0.12.0, the
 *    record is rewritten to include that decision (`#withLocalDecisions`).
 * 3. `mergeRecord` decides what becomes of the record and the instance.
 * 4. An instance that exceeds the cluster's quota is skipped. Otherwise the result is stored. It is
 *    sent to the peers if step 3 asks for that, or if step 2 has made a new version.
 *
 * `accept` commits the changes of a message's records together, and only then applies the
 * heartbeats that they carry (`applyHeartbeat`).
 */
import {
  highestVersion,
  outranking,
  withDecisionsOf,
  type DecisionVersions,
} from '../../core/distro/former-versions.ts'
import { recordIdOf, type RecordId } from '../../core/distro/ids.ts'
import {
  wireRecordLength,
  MESSAGE_LENGTH,
  type HeartbeatOrigin,
  type UnchangedRecord,
  type WireRecord,
} from '../../core/distro/messages.ts'
import {
  CLOSED,
  GONE,
  isNewerVersion,
  isSameVersion,
  OPEN,
  type ConnectionOwner,
  type RecordStage,
} from '../../core/distro/record.ts'
import { Replicas, type ReplicaRecord } from '../../core/distro/replicas.ts'
import { judgeLease, plainSituation } from '../../core/health/lease-verdict.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
  readInstanceKey,
  type ParsedInstanceKey,
} from '../../core/registry/storage-format.ts'
import { withInstanceFields, type Instance } from '../../core/registry/instance.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import {
  mergeRecord,
  type LocalRecordState,
  type MergeContext,
} from '../../core/distro/merge-record.ts'
import { RecordAges, type DistroDeps } from './record-ages.ts'
import { StaleRecords, type ReplicationSource } from './stale-records.ts'
import { recordVersionKey, readReplicas, encodeRecordVersion } from './stored-versions.ts'
import { ClusterQuota } from './cluster-quota.ts'
import { DEAD_MS, TOMBSTONE_TTL_MS, HEARTBEAT_SKEW_MS } from '../../core/cluster/timing.ts'

/** Maximum number of tombstones kept. */
const TOMBSTONES_MAX = 100_000
/** Maximum tolerated clock skew. A timestamp further in the future is treated as corrupt. */
const CENTURY_MS = 100 * 365 * 86_400_000

/** What a request has done to an instance. */
interface InstanceWrite {
  readonly before: Instance | undefined
  /** See `InstancePut.isDecision`. */
  readonly isDecision?: true | undefined
}

/**
 * Maintains the versioned Distro record of each ephemeral instance, and merges records received
 * from peers.
 */
export class DistroRecords {
  readonly replicas: Replicas = new Replicas(TOMBSTONES_MAX)
  readonly ages: RecordAges
  readonly stale: StaleRecords
  readonly quota: ClusterQuota
  readonly #deps: DistroDeps
  /** Called when a record must be sent to peers. */
  readonly #onChanged: (name: RecordId) => void
  /** Called when a peer sends a record that is rejected because it has already expired. */
  readonly #onExpired: (replica: ReplicaRecord) => void
  /**
   * The highest record version that this member has created or received. Versions are logical
   * timestamps based on wall-clock milliseconds.
   */
  #highest = 0

  constructor(
    deps: DistroDeps,
    onChanged: (name: RecordId) => void,
    onExpired: (replica: ReplicaRecord) => void,
  ) {
    this.#deps = deps
    this.quota = new ClusterQuota(deps)
    this.#onExpired = onExpired
    this.#onChanged = onChanged
    this.ages = new RecordAges(deps)
    this.stale = new StaleRecords(deps, this.replicas, this.ages)
  }

  find(ref: ServiceRef, key: InstanceKey): ReplicaRecord | undefined {
    return this.replicas.get(recordIdOf(ref, key))
  }

  instanceOf({ ref, key }: Pick<ReplicaRecord, 'ref' | 'key'>): Instance | undefined {
    return this.#deps.registry.find(ref, key)
  }

  /** Creates a new record version for a request, even if the instance is unchanged. */
  write(
    ref: ServiceRef,
    key: InstanceKey,
    after: Instance | undefined,
    { before, isDecision }: InstanceWrite = { before: after },
  ): void {
    const { clock, self } = this.#deps
    const now = this.makeVersion()
    const name = recordIdOf(ref, key)
    const existing = this.replicas.get(name)
    const decisions = after && this.#decisionsAfter(existing, { before, isDecision }, now)
    // This member may be behind, so an operator's write must not outrank the client's latest.
    const at = isDecision && existing ? existing.at + 1 : now
    const holder = this.#holderOf(before, after, existing, now)
    const stage = this.#stageOf(after, existing)
    const version = { at, by: self.member, stage }
    const replica: ReplicaRecord = {
      name,
      ref,
      key,
      ...version,
      holder,
      lastSeenAt: clock.now(),
      decisions,
      displaced: this.#displacedBy(holder, existing),
    }
    this.ages.onReplace(existing, replica)
    this.#put(replica)
    this.#onChanged(name)
  }

  /** A new instance outranks the decisions that a member of 0.12.0 has on its predecessor. */
  #decisionsAfter(
    existing: ReplicaRecord | undefined,
    { before, isDecision }: InstanceWrite,
    now: number,
  ): DecisionVersions | undefined {
    if (isDecision === true) return outranking(existing?.decisions, now)
    return before ? existing?.decisions : existing && outranking(existing.decisions, existing.at)
  }

  /** Returns a version higher than any that this member has created or seen. */
  makeVersion(): number {
    this.#highest = this.latest + 1
    return this.#highest
  }

  /** An upper bound on all versions that this member has created or seen. */
  get latest(): number {
    return Math.max(this.#highest, Math.floor(this.#deps.clock.wall()))
  }

  /**
   * Raises this member's version clock to at least `latest`, a version received from a peer. Later
   * local writes then count as newer even if the local wall clock is behind.
   */
  catchUp(latest: number): void {
    if (!this.#isFarFuture(latest)) this.#highest = Math.max(this.#highest, latest)
  }

  /** Returns true for a version so far in the future that it could exhaust the version range. */
  #isFarFuture(at: number): boolean {
    return at > this.latest + CENTURY_MS
  }

  /** Marks an instance's record as closed after its connection has ended. */
  close(ref: ServiceRef, key: InstanceKey): void {
    const existing = this.find(ref, key)
    if (existing?.stage === OPEN) this.#advance(existing, CLOSED)
  }

  /** Drops an expired instance's record without creating a version or a tombstone. */
  evict(ref: ServiceRef, key: InstanceKey): void {
    const existing = this.find(ref, key)
    if (existing === undefined || existing.stage === GONE) return
    this.replicas.delete(existing.name)
    this.#deps.copy.put(recordVersionKey(existing), undefined)
  }

  /**
   * Drops the restored versions whose instance was not saved or is unreadable. Peers would take
   * such a version for a complete record, and never send the instance.
   */
  evictIncomplete(): void {
    for (const replica of this.replicas.all()) {
      if (replica.stage === GONE || this.instanceOf(replica) !== undefined) continue
      this.evict(replica.ref, replica.key)
    }
  }

  /** Removes tombstones that have passed their retention time. */
  pruneTombstones(): void {
    const { clock, copy } = this.#deps
    for (const tombstone of this.replicas.expireTombstones(clock.now() - TOMBSTONE_TTL_MS)) {
      copy.put(recordVersionKey(tombstone), undefined)
    }
  }

  /**
   * Merges records from a peer, skipping corrupt ones. `source` distinguishes live updates from
   * snapshot records, which may be arbitrarily old.
   */
  accept(records: readonly WireRecord[], source: ReplicationSource): void {
    const changes: RegistryChange[] = []
    let location: ParsedInstanceKey | undefined
    const heartbeats: { ref: ServiceRef; key: InstanceKey; record: WireRecord }[] = []
    let firstError: unknown
    const { clock, self, connections, registry } = this.#deps
    const context: MergeContext = {
      self,
      now: clock.now(),
      situation: this.#deps.health.situation,
      isLive: source === 'news',
      wasAbsent: this.#deps.state.current.wasAbsent,
      removesInstances: this.#deps.health.removesInstances,
      isConnected: (ref, instance) => connections.isRegistered(ref, instance),
    }
    for (const record of records) {
      try {
        location = readInstanceKey(record.path, location)
        // Lookups are cached for the registry's own object, and keeping it costs no memory.
        const ref = findService(registry.snapshot, location.ref)?.ref ?? location.ref
        if (!this.quota.hasHeadroom(ref, changes.length)) this.#commit(changes.splice(0))
        const { key } = location
        const { change, isHeartbeat } = this.#merge(record, { ref, key }, source, context)
        if (change !== undefined) changes.push(change)
        const hasOrigin =
          change?.kind === 'instance_put' && change.origin === 'member' && record.origin
        if (isHeartbeat || hasOrigin) heartbeats.push({ ref, key, record })
      } catch (error) {
        // Keep going; earlier versions are already recorded, so their changes must be committed.
        if (!(error instanceof CairnError || error instanceof SyntaxError)) throw error
        firstError ??= error
      }
    }
    this.#commit(changes)
    // A recovery commits, which would send the merged versions with old values if it came first.
    for (const { ref, key, record } of heartbeats) {
      const instance = registry.find(ref, key)
      if (instance !== undefined) this.applyHeartbeat(ref, instance, record.ageMs, record.origin)
    }
    if (firstError === undefined) return
    const message = errorMessage(firstError)
    this.#deps.telemetry.event('warn', 'peer_record_invalid', { message })
  }

  /** Has the effect of `accept` for snapshot records of which a peer has sent only the ages. */
  confirm(records: readonly UnchangedRecord[], source: ReplicationSource): void {
    for (const sent of records) {
      const replica = this.replicas.get(sent.name)
      if (replica === undefined || sent.ageMs > CENTURY_MS) continue
      this.stale.onRecord(sent.name, sent, source, false)
      if (replica.stage === GONE || !isSameVersion(replica, sent)) continue
      const { ref, key, holder } = replica
      // A heartbeat cannot make an instance with a connection healthy, so its lease is enough.
      const instance = holder === undefined ? this.instanceOf(replica) : undefined
      if (instance === undefined) this.#deps.health.recordRemoteHeartbeat(ref, key, sent.ageMs)
      else this.applyHeartbeat(ref, instance, sent.ageMs, sent.origin)
    }
  }

  #commit(changes: readonly RegistryChange[]): void {
    this.#deps.connections.commitFromPeer(changes)
    this.quota.recordExcess(changes)
  }

  /** Yields the named records in batches that fit the message size limit. */
  *pack(names: Iterable<RecordId>): Iterable<readonly WireRecord[]> {
    let records: WireRecord[] = []
    let length = 0
    for (const name of names) {
      const replica = this.replicas.get(name)
      const record = replica && this.recordOf(replica)
      if (record === undefined) continue
      length += wireRecordLength(record)
      if (length > MESSAGE_LENGTH && records.length > 0) {
        yield records
        records = []
        length = wireRecordLength(record)
      }
      records.push(record)
    }
    if (records.length > 0) yield records
  }

  recordOf(replica: ReplicaRecord): WireRecord | undefined {
    const { ref, key, at, by, stage, holder, decisions } = replica
    const instance = stage === GONE ? undefined : this.instanceOf(replica)
    if (stage !== GONE && instance === undefined) return undefined
    const value = instance === undefined ? '' : encodeInstanceRecord(instance)
    const path = instanceRecordKey(ref, key)
    return { path, at, by, stage, holder, ...this.ages.evidenceOf(replica), value, decisions }
  }

  /** Like `recordOf`, for a peer that has this version. */
  unchangedRecordOf(replica: ReplicaRecord): UnchangedRecord {
    const { name, at, by, stage } = replica
    return { name, at, by, stage, ...this.ages.evidenceOf(replica) }
  }

  /**
   * Returns `changes` from disk with `ageMs`, the time since last seen alive, set for each
   * ephemeral instance. Heartbeats are not stored, so the age counts from the instance's last
   * stored version, which must be restored first. Peers correct the age later; without peers, the
   * heartbeat timeouts restart. An instance with a tombstone is deleted instead, because the
   * process ended between saving the tombstone and the removal.
   */
  restore(changes: readonly RegistryChange[]): readonly RegistryChange[] {
    const { clock, copy } = this.#deps
    return changes.flatMap((change) => {
      if (change.kind !== 'instance_put' || change.after.kind === 'persistent') return change
      const { ref, after } = change
      const existing = this.find(ref, after.key)
      if (existing?.stage === GONE) {
        copy.put(instanceRecordKey(ref, after.key), undefined)
        return []
      }
      if (existing === undefined) this.write(ref, after.key, after)
      return { ...change, ageMs: existing === undefined ? 0 : clock.now() - existing.lastSeenAt }
    })
  }

  /** Restores the versions of records from a page of entries on disk. */
  restoreVersions(page: ReadonlyMap<string, string>): void {
    for (const replica of readReplicas(page, this.#deps.clock)) {
      const highest = Math.max(replica.at, highestVersion(replica.decisions))
      if (this.#isFarFuture(highest)) continue
      this.catchUp(highest)
      this.replicas.put(replica)
    }
  }

  #holderOf(
    before: Instance | undefined,
    after: Instance | undefined,
    existing: ReplicaRecord | undefined,
    at: number,
  ): ConnectionOwner | undefined {
    const { connections, self } = this.#deps
    if (after?.connection === undefined) return undefined
    // Any member may update the instance without holding its connection.
    if (!connections.clients.has(after.connection)) return existing?.holder
    const isSame = before?.connection === after.connection && this.ages.isLocal(existing?.holder)
    return isSame ? existing?.holder : { ...self, since: at }
  }

  /** Returns the `displaced` field of a record that follows `previous`. */
  #displacedBy(
    holder: ConnectionOwner | undefined,
    previous: ReplicaRecord | undefined,
  ): ReplicaRecord['displaced'] {
    if (previous?.stage !== OPEN || previous.holder === undefined) return previous?.displaced
    const isDisplaced =
      previous.holder.since !== holder?.since && this.ages.isLivePeer(previous.holder)
    return isDisplaced ? previous.holder : previous.displaced
  }

  #stageOf(after: Instance | undefined, existing: ReplicaRecord | undefined): RecordStage {
    if (after === undefined) return GONE
    const wasClosed = existing?.stage === CLOSED && after.connection !== undefined
    return wasClosed && !this.#deps.connections.clients.has(after.connection) ? CLOSED : OPEN
  }

  /**
   * Merges one received record and returns the resulting change. Throws if the record is corrupt.
   */
  #merge(
    sent: WireRecord,
    { ref, key: sentKey }: Pick<ReplicaRecord, 'ref' | 'key'>,
    source: ReplicationSource,
    context: MergeContext,
  ): { readonly change: RegistryChange | undefined; readonly isHeartbeat: boolean } {
    const highest = Math.max(sent.at, highestVersion(sent.decisions))
    if (this.#isFarFuture(highest) || sent.ageMs > CENTURY_MS) {
      throw new CairnError('invalid_argument', `${sent.path} has a timestamp too far in the future`)
    }
    this.catchUp(highest)
    const instance = this.instanceOf({ ref, key: sentKey })
    const key = instance?.key ?? sentKey
    const name = recordIdOf(ref, key)
    const previous = this.replicas.get(name)
    const local = { name, ref, key, record: previous, instance }
    const incoming = this.#withLocalDecisions(sent, local)
    this.stale.onRecord(name, sent, source, previous === undefined)
    const { record, change, send, rejected, isHeartbeat } = mergeRecord(incoming, local, context)
    if (change?.kind === 'instance_put') this.quota.check(ref, instance, change.after)
    if (record !== undefined && context.isLive) this.ages.onReplace(previous, record)
    if (record !== undefined) this.#putReceived(record, previous)
    else if (change !== undefined && previous !== undefined) {
      // The commit makes the next version, which has the incoming decisions.
      this.replicas.put({ ...previous, decisions: incoming.decisions })
    }
    if (send === 'record' || (record !== undefined && incoming.at !== sent.at))
      this.#onChanged(name)
    if (send === 'version') this.write(ref, key, instance)
    if (rejected !== undefined) this.#onExpired(rejected)
    return { change, isHeartbeat: isHeartbeat === true }
  }

  /** Adds to a peer's newer record the decisions that this member has in a later version. */
  #withLocalDecisions(sent: WireRecord, { name, record, instance }: LocalRecordState): WireRecord {
    const isLater = highestVersion(record?.decisions) > highestVersion(sent.decisions)
    if (!isLater || instance === undefined || sent.stage === GONE) return sent
    if (!isNewerVersion(sent, record) || this.stale.isOld(name)) return sent
    const value = withDecisionsOf(sent.value, instance)
    // The lowest possible version lets the client's next request still replace the record.
    const version = { at: sent.at + 1, by: this.#deps.self.member }
    return { ...sent, ...version, value, decisions: record?.decisions }
  }

  /**
   * Applies a heartbeat reported by a peer, and restores the instance's health if missed heartbeats
   * had made it unhealthy.
   */
  applyHeartbeat(
    ref: ServiceRef,
    instance: Instance,
    ageMs: number,
    origin?: HeartbeatOrigin,
  ): void {
    const { health, registry, clock } = this.#deps
    if (!health.recordRemoteHeartbeat(ref, instance.key, ageMs, origin)) return
    const { healthy, down, connection } = instance
    const canRecover = !healthy && down === undefined && connection === undefined
    const lease = canRecover ? health.findLease(ref, instance.key) : undefined
    if (lease === undefined || health.judge(lease).silentAt < clock.now() + HEARTBEAT_SKEW_MS)
      return
    // A heartbeat that was nearly overdue when the instance became unhealthy does not restore it.
    // Without an origin, the sender may have given its own verdict since, so it must be timely now.
    const verdictAt = origin === undefined ? clock.wall() : Math.min(clock.wall(), instance.since)
    const heartbeat = { kind: 'heartbeat', at: clock.wall() - ageMs } as const
    const { silentAt, expiresAt } = judgeLease(heartbeat, lease.times, plainSituation(verdictAt))
    // No excuse brings back an instance whose latest heartbeat has expired.
    if (silentAt < verdictAt + HEARTBEAT_SKEW_MS || expiresAt < clock.wall()) return
    const after = withInstanceFields(instance, { healthy: true }, clock.wall())
    registry.commit([
      { kind: 'instance_put', ref, after, reason: 'recovered', ageMs, origin: 'member' },
    ])
  }

  /** Yields the records that stayed, unhealthy, while the peer with their connection was lost. */
  *expiredWith(peer: MemberName): Generator<RecordId> {
    if (this.#deps.health.removesInstances) return
    for (const replica of this.replicas.all()) {
      if (replica.holder?.member !== peer || this.ages.holderAgeOf(replica) >= DEAD_MS) continue
      if (this.instanceOf(replica)?.unheardConnection !== undefined) yield replica.name
    }
  }

  #putReceived(record: ReplicaRecord, previous: ReplicaRecord | undefined): void {
    // A merged record has a new version, which this member's next write must not use again.
    this.catchUp(record.at)
    const displaced = this.#displacedBy(record.holder, previous)
    this.#put(displaced === undefined ? record : { ...record, displaced })
  }

  #advance(replica: ReplicaRecord, stage: RecordStage): void {
    this.#put({ ...replica, stage, lastSeenAt: this.#deps.clock.now() })
    this.#onChanged(replica.name)
  }

  #put(replica: ReplicaRecord): void {
    const { clock, copy } = this.#deps
    const dropped = this.replicas.put(replica)
    if (dropped !== undefined) copy.put(recordVersionKey(dropped), undefined)
    const lastSeenAt = clock.wall() - (clock.now() - replica.lastSeenAt)
    copy.put(recordVersionKey(replica), () => encodeRecordVersion(replica, lastSeenAt))
  }
}
