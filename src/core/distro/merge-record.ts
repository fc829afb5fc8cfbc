/**
 * Decides what a member does with a peer's record of an ephemeral instance.
 *
 * The basic rule is that the newer version wins. That is not enough, because a version says only
 * when somebody last edited the record. It does not say that the client still lives, or where it is
 * connected now. Two more principles therefore limit the rule. A member knows best which
 * connections are open on itself. And only a recent sign of life puts an instance into DNS.
 *
 * A version consists of the time of the edit, the member that made it, and a *stage*: `OPEN`,
 * `CLOSED` or `GONE` (a tombstone). Of two records of the same edit, the later stage is newer. So a
 * peer that has missed the end of a connection cannot open it again by repeating its record.
 *
 * These are the cases, in the order in which they are tested. The first that applies decides.
 *
 * 1. The record is not newer than the local one. Nothing changes, but the record may still count
 *    as a heartbeat. The one exception is a *confirmation* (see `isConfirmation`), which goes on.
 * 2. The record is a tombstone. The instance is removed, unless its client has reconnected since,
 *    or the tombstone is about to be dropped (`mergeTombstone`).
 * 3. A confirmation shows no living client after all. Nothing changes.
 * 4. This member knows of a connection that the peer does not. The instance keeps that connection,
 *    and takes only an update's values from the record (`keepLocalConnection`).
 * 5. The record claims a connection to this member that is not open. This member corrects the
 *    record for all others (`correctClosedConnection`).
 * 6. The record has expired. It is rejected (`mustReject`).
 * 7. Otherwise the record is accepted (`acceptRecord`). An expired record that comes this far
 *    updates the values, but does not put the instance back into DNS (`withoutRevival`).
 *
 * Three terms recur. A record has *expired* if its client's last sign of life is so old that the
 * instance would be removed now, or within `EXPIRY_MARGIN_MS`. An *excuse* is a time in which
 * members could not have heard the client, such as a stall or a cut, and which therefore does not
 * count as the client's silence. A connection is *unheard* if a member has given it up for silence
 * but has kept its instance, unhealthy.
 */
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
import { withoutRules } from '../registry/rules/apply-rules.ts'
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
  /** Who was listening for heartbeats and when, from which the excuses follow. */
  readonly situation: Situation
  /** True for a live update from a peer, and false for a record from a peer's snapshot. */
  readonly isLive: boolean
  /**
   * Says why this member loads a snapshot. True if it has started or was away for long, so that it
   * may lack any record. False after a brief stall, before which it had received every record.
   */
  readonly wasAbsent: boolean
  /** False if the settings keep expired instances, as unhealthy ones, instead of removing them. */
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
  /**
   * True if the record counts as a heartbeat of the local instance, at the time that its `ageMs`
   * gives. The engine's `applyHeartbeat` then renews the lease. It makes an unhealthy instance
   * healthy only if that instance has no connection, and the heartbeat is recent enough.
   */
  readonly isHeartbeat?: boolean
}

/** A peer's record of a registered instance, with everything that cases 3 to 7 need to know. */
interface Update {
  readonly sent: WireRecord
  /** The sent record, in the form in which this member would store it. */
  readonly record: ReplicaRecord
  /** The instance as the peer describes it. */
  readonly after: Instance
  readonly local: LocalRecordState
  readonly context: MergeContext
  readonly isConfirmation: boolean
  /** See `hasExpired`. */
  readonly isExpired: boolean
}

/**
 * Computes the local effects of a record from another member. Throws if the record is malformed.
 */
export function mergeRecord(
  sent: WireRecord,
  local: LocalRecordState,
  context: MergeContext,
): MergeResult {
  if (!isNewerVersion(sent, local.record) && !isConfirmation(sent, local, context)) {
    return { isHeartbeat: countsAsHeartbeat(sent, local.record) }
  }
  if (sent.stage === GONE) return mergeTombstone(sent, local, context)

  const update = readUpdate(sent, local, context)
  const { instance: before } = local
  if (update.isConfirmation && showsNoLivingClient(update)) return {}
  if (before !== undefined && knowsConnectionBetter(update, before)) {
    return keepLocalConnection(update, before)
  }
  if (claimsClosedConnection(update)) return correctClosedConnection(update)
  if (mustReject(update)) return { rejected: update.record }
  return acceptRecord(update)
}

/**
 * Returns true if a live update repeats the version whose connection this member has given up.
 *
 * When a peer is lost for too long, this member marks the connections on that peer as unheard,
 * without writing a new version. If the peer returns and still has such a connection, it sends the
 * same version again. That repetition is news, and can make the instance healthy.
 */
function isConfirmation(sent: WireRecord, local: LocalRecordState, context: MergeContext): boolean {
  return hasGivenUpConnection(local) && context.isLive && isSameVersion(sent, local.record)
}

/** Returns true if the local record has an open connection that this member treats as unheard. */
function hasGivenUpConnection({ record, instance }: LocalRecordState): boolean {
  return record?.stage === OPEN && instance?.unheardConnection !== undefined
}

/**
 * Case 1. Returns true if a record that is not newer still tells when the client was last heard.
 */
function countsAsHeartbeat(sent: WireRecord, known: ReplicaRecord | undefined): boolean {
  return sent.stage !== GONE && known?.stage === sent.stage && sharesLiveness(sent, known)
}

/** Case 2. Removes the instance, unless the tombstone is outdated. */
function mergeTombstone(
  sent: WireRecord,
  local: LocalRecordState,
  context: MergeContext,
): MergeResult {
  // The tombstone ends a connection that the client has already replaced. This member answers with
  // a newer version, so that the peers get the instance back.
  if (hasReconnected(sent, local)) return { send: 'version' }
  // Every member drops a tombstone after the same time. If this member stored one that is about
  // to be dropped, it would offer it to peers that have just dropped theirs.
  const { ageMs } = sent
  if (context.isLive && ageMs > TOMBSTONE_TTL_MS - EXPIRY_MARGIN_MS) return {}
  const { ref, key } = local
  return {
    record: toReplicaRecord(sent, local, context.now),
    change: { ref, origin: 'member', kind: 'instance_removed', key, reason: 'deregistered', ageMs },
  }
}

/** Returns true if the local instance has a later connection than the one in the record. */
function hasReconnected(sent: WireRecord, local: LocalRecordState): boolean {
  return local.instance !== undefined && hasClientMoved(local.record, sent.holder)
}

function toReplicaRecord(
  { at, by, stage, holder, ageMs, decisions }: WireRecord,
  { name, ref, key }: LocalRecordState,
  now: number,
): ReplicaRecord {
  return { name, ref, key, at, by, stage, holder, lastSeenAt: now - ageMs, decisions }
}

function readUpdate(sent: WireRecord, local: LocalRecordState, context: MergeContext): Update {
  const after = readInstanceRecord(local.key, sent.value)
  return {
    sent,
    record: toReplicaRecord(sent, local, context.now),
    after,
    local,
    context,
    isConfirmation: isConfirmation(sent, local, context),
    isExpired: hasExpired(sent, after, local, context),
  }
}

/**
 * Returns true if the record's age is judged now, and the record has expired.
 *
 * Excuses count only for an instance that this member still has, and that sends heartbeats. They
 * keep an instance, but never bring back one that this member has removed.
 */
function hasExpired(
  sent: WireRecord,
  after: Instance,
  local: LocalRecordState,
  context: MergeContext,
): boolean {
  if (!isAgeJudged(local, context)) return false
  const mayBeExcused = local.instance !== undefined && after.connection === undefined
  const situation = mayBeExcused ? context.situation : plainSituation(context.now)
  return expiresWithinMargin(sent, after, situation, context.now)
}

/**
 * Returns true if a record's age can count against it. That is always so for a live update.
 *
 * A member that loads a snapshot normally stores every record, and leaves its age to the lease,
 * which knows the excuses. After a brief stall, however, the member has missed no old record. If
 * it lacks the instance, it has removed that instance itself, and must not take it back.
 */
function isAgeJudged(local: LocalRecordState, { isLive, wasAbsent }: MergeContext): boolean {
  return isLive || (local.instance === undefined && !wasAbsent)
}

function expiresWithinMargin(
  { ageMs, origin }: WireRecord,
  { connection, times }: Instance,
  situation: Situation,
  now: number,
): boolean {
  const at = now - ageMs
  const isRoaming = (origin?.roamingCount ?? 0) > 0
  const evidence: Evidence =
    connection === undefined
      ? { kind: 'heartbeat', at, reader: origin?.reader, isRoaming }
      : { kind: 'connection', at }
  const { expiresAt } = judgeLease(evidence, connection ? DISCONNECTED_TIMES : times, situation)
  return expiresAt < now + EXPIRY_MARGIN_MS
}

/** Returns true if the record has expired, or if its sender has given up its open connection. */
function showsNoLivingClient({ sent, after, isExpired }: Update): boolean {
  return isExpired || (sent.stage === OPEN && isUnheard(after))
}

/**
 * Case 4. Returns true if the client has reconnected since the record's connection, or if the
 * record shows no living client although that client is connected to this member.
 */
function knowsConnectionBetter(update: Update, before: Instance): boolean {
  const { sent, local, context } = update
  if (hasReconnected(sent, local)) return true
  return showsNoLivingClient(update) && context.isConnected(local.ref, before)
}

/**
 * Combines an update's values from the record with the connection of the local instance. This is
 * needed when somebody updates an instance through a member that does not know the client's
 * current connection. The change counts as this member's own, so it is replicated as a new version.
 */
function keepLocalConnection({ after, local, context }: Update, before: Instance): MergeResult {
  const { ref } = local
  const { connection, closedConnection, unheardConnection, healthy, down } = before
  const isAlive = healthy || down !== undefined || context.isConnected(ref, before)
  // The peer's registration may be another client's, so only the update's values carry over.
  const values = keepOverride(withoutRules(after), {
    ...registrationOf(before),
    override: undefined,
  })
  const health = { healthy: isAlive && after.down === undefined }
  const kept = { ...after, ...values, ...health, connection, closedConnection, unheardConnection }
  return { change: { kind: 'instance_put', ref, after: kept, reason: 'updated', origin: 'here' } }
}

/** Case 5. Returns true if the record has an open connection to this member that does not exist. */
function claimsClosedConnection({ sent, after, local, context }: Update): boolean {
  const claimsOpenHere = sent.stage === OPEN && isHeldBy(sent.holder, context.self)
  return claimsOpenHere && !context.isConnected(local.ref, after)
}

/**
 * Moves the record to a later stage, and sends that correction to all peers. If this member has
 * seen the connection close and still waits for the client to reconnect, the instance stays,
 * unhealthy, with the record's values. Otherwise the instance is removed.
 */
function correctClosedConnection({ record: claimed, after, local, context }: Update): MergeResult {
  const { ref, key, record: known, instance: before } = local
  const { self, now } = context
  const awaitsReconnect = known?.stage === CLOSED && isHeldBy(known.holder, self)
  if (!awaitsReconnect) {
    return {
      record: { ...claimed, stage: GONE, lastSeenAt: now },
      change: { ref, origin: 'member', kind: 'instance_removed', key, reason: 'deregistered' },
      send: 'record',
    }
  }
  const { closedConnection, unheardConnection } = before ?? {}
  return {
    record: { ...claimed, stage: CLOSED, lastSeenAt: now },
    change: {
      ref,
      origin: 'member',
      kind: 'instance_put',
      after: { ...after, healthy: false, closedConnection, unheardConnection },
      reason: 'disconnected',
      ageMs: now - claimed.lastSeenAt,
    },
    send: 'record',
  }
}

/**
 * Case 6. Returns true for an expired record, with two exceptions.
 *
 * A server that removes no instances rejects no record. And if an HTTP registration has been
 * waiting behind the local instance's connection, a record without a connection says that this
 * connection has ended. Rejecting it would keep the ended connection listed.
 */
function mustReject({ after, local, context, isExpired }: Update): boolean {
  const endsConnection =
    local.instance?.httpRegistration !== undefined && after.connection === undefined
  return isExpired && context.removesInstances && !endsConnection
}

/** Case 7. Stores the record, and gives the instance its values. */
function acceptRecord(update: Update): MergeResult {
  const { sent, record, local } = update
  const { ref, instance: before } = local
  // Results of health checks are replicated separately, so the local result stays.
  const checked = withCheckResult(withSharedMetadata(update.after, before), before)
  const after = withoutRevival(checked, update)
  // Some clients register again instead of sending heartbeats. That needs no commit.
  if (before !== undefined && !update.isConfirmation && repeatsOwnValues(before, after)) {
    return { record, isHeartbeat: true }
  }
  const reason = reasonOf(update)
  return {
    record,
    change: { ref, origin: 'member', kind: 'instance_put', after, reason, ageMs: sent.ageMs },
  }
}

/** A record has no rules, and each member has its own schedule for a drain. */
function repeatsOwnValues(before: Instance, sent: Instance): boolean {
  if ((before.ruled ?? before.drain) === undefined) return isRepeatedRegistration(before, sent)
  const own = { ...withoutRules(before), ruled: undefined, drain: sent.drain }
  return isRepeatedRegistration(own, sent)
}

/**
 * Keeps an instance out of DNS if it is out of DNS on this member, and the record has no recent
 * sign of life. An excuse does not replace that sign. Each kind of client is out in its own way:
 *
 * - A client with a connection is out if this member has given up the connection, or lacks the
 *   instance. The connection is marked as unheard, so that a confirmation can bring it back.
 * - A client with heartbeats is out if its instance is unhealthy. Its next heartbeat brings it
 *   back.
 */
function withoutRevival(instance: Instance, update: Update): Instance {
  const { sent, after, local, context } = update
  const hasOpenConnection = sent.stage === OPEN && sent.holder !== undefined
  if (hasOpenConnection && (local.instance === undefined || hasGivenUpConnection(local))) {
    if (update.isExpired)
      return { ...instance, healthy: false, unheardConnection: after.connection }
  }
  if (after.connection === undefined && local.instance?.healthy === false) {
    const { now } = context
    const isExpiredWithoutExcuse =
      isAgeJudged(local, context) && expiresWithinMargin(sent, after, plainSituation(now), now)
    if (isExpiredWithoutExcuse) return { ...instance, healthy: false }
  }
  return instance
}

function reasonOf(update: Update): 'disconnected' | 'registered' | 'recovered' | 'updated' {
  if (update.sent.stage === CLOSED) return 'disconnected'
  if (update.local.instance === undefined) return 'registered'
  return update.isConfirmation ? 'recovered' : 'updated'
}

/** Reuses equal metadata, which would otherwise become garbage in the old generation. */
function withSharedMetadata(after: Instance, before: Instance | undefined): Instance {
  if (before === undefined || !isSameMetadata(before.metadata, after.metadata)) return after
  return { ...after, metadata: before.metadata }
}
