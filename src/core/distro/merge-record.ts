import { withCheckResult } from '../health/health-precedence.ts'
import { DISCONNECTED_TIMES } from '../health/lease.ts'
import {
  judgeLease,
  plainSituation,
  type Evidence,
  type Situation,
} from '../health/lease-verdict.ts'
import type { MemberProcess } from '../cluster/ids.ts'
import type { RegistryChange } from '../registry/changes.ts'
import { finishedDrain } from '../registry/decisions.ts'
import { withDrains, withoutDrains } from '../registry/drain-marks.ts'
import {
  isRepeatedRegistration,
  isSameMetadata,
  isUnheard,
  type Instance,
} from '../registry/instance.ts'
import { keepOverride } from '../registry/override.ts'
import { registrationOf } from '../registry/registration.ts'
import { readInstanceRecord } from '../registry/storage-format.ts'
import type { ServiceRef } from '../registry/state.ts'
import type { WireRecord } from './messages.ts'
import {
  CLOSED,
  GONE,
  hasClientMoved,
  isHeldBy,
  isNewerVersion,
  isSameVersion,
  sharesLiveness,
  OPEN,
} from './record.ts'
import type { ReplicaRecord } from './replicas.ts'
import { TOMBSTONE_TTL_MS, EXPIRY_MARGIN_MS } from '../cluster/timing.ts'

/** This member's current state for the instance that an incoming record describes. */
export interface LocalRecordState extends Pick<ReplicaRecord, 'name' | 'ref' | 'key'> {
  readonly record: ReplicaRecord | undefined
  readonly instance: Instance | undefined
}

/** The state of the member that merges a record. */
export interface MergeContext {
  readonly self: MemberProcess
  readonly now: number
  readonly situation: Situation
  /**
   * If true, an incoming record that has expired or is about to expire is rejected. Set for live
   * updates from peers. If false, the record comes from a snapshot.
   */
  readonly isLive: boolean
  /** False if this member has followed its peers until a brief stall, so it lacks no old record. */
  readonly wasAbsent: boolean
  /** False if expired instances stay, so that no record is too old. */
  readonly removesInstances: boolean
  /** Returns true if the instance's connection is open on this member and holds the address. */
  isConnected(ref: ServiceRef, instance: Instance): boolean
}

/** The effects of merging a record from another member. */
export interface MergeResult {
  /** The new record. If absent, the existing one is kept. */
  readonly record?: ReplicaRecord
  readonly change?: RegistryChange
  /**
   * The correction to broadcast to peers, if any. `'record'` sends the `record` field of this
   * result. `'version'` sends the local instance as a new version.
   */
  readonly send?: 'record' | 'version'
  /**
   * The incoming record, if this member rejected it because its last heartbeat is too old. Other
   * members still store the record.
   */
  readonly rejected?: ReplicaRecord
  /** True if the record counts as a heartbeat of the local instance. */
  readonly isHeartbeat?: boolean
}

/**
 * Computes the local effects of a record from another member. Throws if the record is malformed.
 */
export function mergeRecord(
  sent: WireRecord,
  local: LocalRecordState,
  context: MergeContext,
): MergeResult {
  const { name, ref, key, record: last, instance: before } = local
  const { at, by, stage, holder, ageMs, decisions } = sent
  // An expired connection that stays is merged as if it had been removed.
  const hasExpired = last?.stage === OPEN && before?.unheardConnection !== undefined
  const isRepeated = hasExpired && context.isLive && isSameVersion(sent, last)
  if (!isNewerVersion(sent, last) && !isRepeated) {
    return { isHeartbeat: stage !== GONE && last?.stage === stage && sharesLiveness(sent, last) }
  }
  const lastSeenAt = context.now - ageMs
  const record = { name, ref, key, at, by, stage, holder, lastSeenAt, decisions }
  const fromPeer = { ref, origin: 'member' } as const
  const isElsewhere = before !== undefined && hasClientMoved(last, holder)
  if (stage === GONE) {
    // The removal refers to an old connection. The client has since reconnected elsewhere.
    if (isElsewhere) return { send: 'version' }
    if (context.isLive && ageMs > TOMBSTONE_TTL_MS - EXPIRY_MARGIN_MS) return {}
    const change = { ...fromPeer, kind: 'instance_removed', key, reason: 'deregistered' } as const
    return { record, change: { ...change, ageMs } }
  }
  const after = readInstanceRecord(key, sent.value)
  const checksAge = context.isLive || (before === undefined && !context.wasAbsent)
  const isOld = checksAge && isAboutToExpire(sent, after, before, context)
  const isGivenUp = isOld || (stage === OPEN && isUnheard(after))
  if (isRepeated && isGivenUp) return {}
  if (before !== undefined && (isElsewhere || (isGivenUp && context.isConnected(ref, before)))) {
    const kept = withLocalConnection(before, after, context.isConnected(ref, before))
    return { change: { kind: 'instance_put', ref, after: kept, reason: 'updated', origin: 'here' } }
  }
  const isOurs = isHeldBy(holder, context.self)
  if (stage === OPEN && isOurs && !context.isConnected(ref, after))
    return correctClosedConnection(record, after, local, context)
  // However old an HTTP registration is, its listing ends that of the connection.
  const isSuccessor = before?.httpRegistration !== undefined && after.connection === undefined
  if (isOld && !isSuccessor && context.removesInstances) return { rejected: record }
  const checked = withCheckResult(withSharedMetadata(after, before), before)
  const staysExpired = isOld && stage === OPEN && holder && (hasExpired || before === undefined)
  // An excuse keeps an instance in DNS, but only a recent heartbeat brings one back.
  const isSilent = checksAge && before?.healthy === false && after.connection === undefined
  const staysSilent = isSilent && isAboutToExpire(sent, after, undefined, context)
  const merged = staysExpired
    ? { ...checked, healthy: false, unheardConnection: after.connection }
    : staysSilent
      ? { ...checked, healthy: false }
      : checked
  if (before !== undefined && !isRepeated && isRepeatedRegistration(before, merged))
    return { record, isHeartbeat: true }
  const update = isRepeated ? 'recovered' : 'updated'
  const reason = stage === CLOSED ? 'disconnected' : before ? update : 'registered'
  return {
    record,
    change: { ...fromPeer, kind: 'instance_put', after: merged, reason, ageMs },
  }
}

function isAboutToExpire(
  { ageMs, origin }: WireRecord,
  { connection, times }: Instance,
  before: Instance | undefined,
  { now, situation }: MergeContext,
): boolean {
  const at = now - ageMs
  const isRoaming = (origin?.roamingCount ?? 0) > 0
  const evidence: Evidence =
    connection === undefined
      ? { kind: 'heartbeat', at, reader: origin?.reader, isRoaming }
      : { kind: 'connection', at }
  // An excuse keeps an instance, but never brings back one that this member has removed.
  const known = before === undefined || connection !== undefined ? plainSituation(now) : situation
  const { expiresAt } = judgeLease(evidence, connection ? DISCONNECTED_TIMES : times, known)
  return expiresAt < now + EXPIRY_MARGIN_MS
}

/** Reuses equal metadata, which would otherwise become garbage in the old generation. */
function withSharedMetadata(after: Instance, before: Instance | undefined): Instance {
  if (before === undefined || !isSameMetadata(before.metadata, after.metadata)) return after
  return { ...after, metadata: before.metadata }
}

/**
 * Combines an update from a peer (`after`) with the client connection of the local instance
 * (`before`). This is needed when an operator edits an instance through a member that does not know
 * the client's current connection. The result is replicated as a new version.
 */
function withLocalConnection(before: Instance, after: Instance, isConnected: boolean): Instance {
  const { connection, closedConnection, unheardConnection, healthy, down } = before
  const isAlive = healthy || down !== undefined || isConnected
  // The peer's registration may be another client's, so only the operator's values carry over.
  const own = withoutDrains(after)
  const values = keepOverride(own, { ...registrationOf(before), override: undefined })
  const health = { healthy: isAlive && after.down === undefined }
  const combined = { ...own, ...values, ...health, connection, closedConnection, unheardConnection }
  return withDrains(combined, () => before.drain ?? finishedDrain(after.since))
}

/**
 * Corrects a peer's record that shows a client as connected to this member after the connection has
 * closed. Removes the instance and broadcasts the correction, because each member is authoritative
 * for its own connections. If the connection closed recently, only marks the instance unhealthy, so
 * that the client can reconnect.
 */
function correctClosedConnection(
  ended: ReplicaRecord,
  after: Instance,
  { record: last, instance: before }: LocalRecordState,
  { self, now }: MergeContext,
): MergeResult {
  const { ref, key } = ended
  const fromPeer = { ref, origin: 'member' } as const
  const isClosed = last?.stage === CLOSED && isHeldBy(last.holder, self)
  const record: ReplicaRecord = { ...ended, stage: isClosed ? CLOSED : GONE, lastSeenAt: now }
  if (!isClosed) {
    const change = { ...fromPeer, kind: 'instance_removed', key, reason: 'deregistered' } as const
    return { record, change, send: 'record' }
  }
  const { closedConnection, unheardConnection } = before ?? {}
  const closed = { ...after, healthy: false, closedConnection, unheardConnection }
  const disconnected = { after: closed, ageMs: now - ended.lastSeenAt }
  const change = {
    ...fromPeer,
    ...disconnected,
    kind: 'instance_put',
    reason: 'disconnected',
  } as const
  return { record, change, send: 'record' }
}
