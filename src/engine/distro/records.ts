import { recordIdOf, type RecordId } from '../../core/distro/ids.ts'
import {
  wireRecordLength,
  MESSAGE_LENGTH,
  type UnchangedRecord,
  type WireRecord,
} from '../../core/distro/messages.ts'
import {
  CLOSED,
  GONE,
  isSameVersion,
  OPEN,
  type ConnectionOwner,
  type RecordStage,
} from '../../core/distro/record.ts'
import { Replicas, type ReplicaRecord } from '../../core/distro/replicas.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import { LEVELS } from '../../core/registry/features.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
  readInstanceKey,
  type ParsedInstanceKey,
} from '../../core/registry/records.ts'
import { withInstanceFields, type Instance } from '../../core/registry/instance.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { mergeRecord, type MergeContext } from '../../core/distro/merge-record.ts'
import { heartbeatTimeoutMs } from '../../core/distro/heartbeat-grace.ts'
import { RecordAges, type DistroDeps } from './record-ages.ts'
import { StaleRecords, type ReplicationSource } from './stale-records.ts'
import { recordVersionKey, readReplicas, encodeRecordVersion } from './stored-versions.ts'
import { ClusterQuota } from './cluster-quota.ts'
import { TOMBSTONE_TTL_MS, HEARTBEAT_SKEW_MS } from '../../core/cluster/timing.ts'

/** Maximum number of tombstones kept. */
const TOMBSTONES_MAX = 100_000
/** Maximum tolerated clock skew. A timestamp further in the future is treated as corrupt. */
const CENTURY_MS = 100 * 365 * 86_400_000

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

  /** Creates a new record version for a client request, even if the instance is unchanged. */
  write(
    ref: ServiceRef,
    key: InstanceKey,
    after: Instance | undefined,
    before: Instance | undefined = after,
  ): void {
    const { clock, self } = this.#deps
    const at = this.makeVersion()
    const name = recordIdOf(ref, key)
    const existing = this.replicas.get(name)
    const holder = this.#holderOf(before, after, existing, at)
    const stage = this.#stageOf(after, existing)
    const version = { at, by: self.member, stage }
    const ended = stage === GONE ? existing?.at : undefined
    const replica: ReplicaRecord = {
      name,
      ref,
      key,
      ...version,
      holder,
      lastSeenAt: clock.now(),
      ended,
      displaced: this.#displacedBy(holder, existing),
    }
    this.ages.onReplace(existing, replica)
    this.#put(replica)
    this.#onChanged(name)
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
    let firstError: unknown
    const { clock, self, connections, registry } = this.#deps
    const context: MergeContext = {
      self,
      now: clock.now(),
      isLive: source === 'news',
      isConnected: (ref, instance) => connections.isRegistered(ref, instance),
    }
    for (const record of records) {
      try {
        location = readInstanceKey(record.path, location)
        // Lookups are cached for the registry's own object, and keeping it costs no memory.
        const ref = findService(registry.snapshot, location.ref)?.ref ?? location.ref
        if (!this.quota.hasHeadroom(ref, changes.length)) this.#commit(changes.splice(0))
        const change = this.#merge(record, { ref, key: location.key }, source, context)
        if (change !== undefined) changes.push(change)
      } catch (error) {
        // Keep going; earlier versions are already recorded, so their changes must be committed.
        if (!(error instanceof CairnError || error instanceof SyntaxError)) throw error
        firstError ??= error
      }
    }
    this.#commit(changes)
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
      else this.applyHeartbeat(ref, instance, sent.ageMs)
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
    const { ref, key, at, by, stage, holder } = replica
    const instance = stage === GONE ? undefined : this.instanceOf(replica)
    if (stage !== GONE && instance === undefined) return undefined
    const value = instance === undefined ? `${replica.ended ?? 0}` : encodeInstanceRecord(instance)
    const path = instanceRecordKey(ref, key)
    return { path, at, by, stage, holder, ageMs: this.ages.ageOf(replica), value }
  }

  /** Like `recordOf`, for a peer that has this version. */
  unchangedRecordOf(replica: ReplicaRecord): UnchangedRecord {
    const { name, at, by, stage } = replica
    const ageMs = this.ages.ageOf(replica)
    return { name, at, by, stage, ageMs }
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
      if (this.#isFarFuture(replica.at)) continue
      this.catchUp(replica.at)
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
  ): RegistryChange | undefined {
    if (this.#isFarFuture(sent.at) || sent.ageMs > CENTURY_MS) {
      throw new CairnError('invalid_argument', `${sent.path} has a timestamp too far in the future`)
    }
    this.catchUp(sent.at)
    const instance = this.instanceOf({ ref, key: sentKey })
    const key = instance?.key ?? sentKey
    const name = recordIdOf(ref, key)
    const previous = this.replicas.get(name)
    this.stale.onRecord(name, sent, source, previous === undefined)
    const local = { name, ref, key, record: previous, instance }
    const { record, change, send, rejected, isHeartbeat } = mergeRecord(sent, local, context)
    if (change?.kind === 'instance_put') this.quota.check(ref, instance, change.after)
    if (record !== undefined && context.isLive) this.ages.onReplace(previous, record)
    if (record !== undefined) this.#putReceived(record, previous)
    if (send === 'record') this.#onChanged(name)
    if (send === 'version') this.write(ref, key, instance)
    if (rejected !== undefined) this.#onExpired(rejected)
    if (isHeartbeat === true && instance !== undefined)
      this.applyHeartbeat(ref, instance, sent.ageMs)
    return change
  }

  /**
   * Applies a heartbeat reported by a peer, and restores the instance's health if missed heartbeats
   * had made it unhealthy.
   */
  applyHeartbeat(ref: ServiceRef, instance: Instance, ageMs: number): void {
    const { health, registry, clock } = this.#deps
    if (!health.recordRemoteHeartbeat(ref, instance.key, ageMs)) return
    const { healthy, down, connection } = instance
    const canRecover = !healthy && down === undefined && connection === undefined
    if (!canRecover || ageMs > heartbeatTimeoutMs(instance, false) - HEARTBEAT_SKEW_MS) return
    const after = withInstanceFields(instance, { healthy: true }, clock.wall())
    registry.commit([
      { kind: 'instance_put', ref, after, reason: 'recovered', ageMs, origin: 'member' },
    ])
  }

  #putReceived(record: ReplicaRecord, previous: ReplicaRecord | undefined): void {
    const { connections, featureGate } = this.#deps
    const displaced = this.#displacedBy(record.holder, previous)
    this.#put(displaced === undefined ? record : { ...record, displaced })
    // Until every member runs 0.5.0, a deregistration ends all registrations that its member knew.
    const isInformed = record.ended !== undefined && record.ended >= (previous?.at ?? Infinity)
    if (isInformed && featureGate?.supports(LEVELS.V0_5) === false) {
      connections.endRegistrationsOf(record.ref, record.key)
    }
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
