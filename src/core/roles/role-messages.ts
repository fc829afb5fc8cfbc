// The JSON message with which members exchange check results. Versions may differ.

import {
  asString,
  asStrings,
  objectsIn,
  parseJson,
  asObject,
  requireNumber,
  type JsonObject,
} from '../../kernel/json.ts'
import type { Interval, LogPosition, StreamPosition } from '../health/check.ts'
import { readEvidence, readLineage } from '../health/evidence.ts'
import { readFailure } from '../registry/check-failures.ts'
import { parseInstanceKey, type InstanceKey } from '../registry/ids.ts'
import { BEFORE_LOCKOUT, type CheckedRole } from './checked-role.ts'
import { readContest, type Contest } from './primary-record.ts'

/** A member's latest check result of one instance. */
export interface SharedResult {
  /** The service's ID. */
  readonly service: string
  readonly key: InstanceKey
  readonly seen: CheckedRole
  /** Whether the instance is healthy on that member. */
  readonly isHealthy: boolean
  /** The service's contest or successor that the member knows of, and has not stored. */
  readonly unstored?: Contest | undefined
}

/** A peer's result, with its times on this member's clock. */
export interface ReceivedResult extends SharedResult {
  /** Equal in the consecutive results of one process that have the same role. */
  readonly streak: number
}

export interface RoleHeader {
  /** A random number that identifies the sender's process. It also changes after a stall. */
  readonly boot: number
  /** Increases with every message of that process. */
  readonly sequence: number
  /** The sender's monotonic time. */
  readonly now: number
  /** Digest of the sender's primary records. */
  readonly digest: number
  /** The recipient's `boot`, or 0 if the sender has received nothing from the recipient. */
  readonly recipient: number
  /** A lower bound of the send time, on the monotonic clock of the recipient's process. */
  readonly sentAt: number
  /** When the store last confirmed the sender's records, on the sender's clock. */
  readonly barrierAt: number
}

interface RoleMessage extends RoleHeader {
  readonly results: readonly ReceivedResult[]
}

/** Converts a time of the sender's clock to bounds on the recipient's clock. */
interface TimeBounds {
  readonly earliest: (time: unknown) => number
  readonly latest: (time: unknown) => number
}

/** Encodes a result, with times on the sender's clock. */
export function encodeSharedResult({ seen, ...fields }: SharedResult): string {
  return JSON.stringify({ ...fields, ...seen })
}

export function encodeRoleMessage(header: RoleHeader, results: readonly string[]): string {
  return `${JSON.stringify(header).slice(0, -1)},"results":[${results.join(',')}]}`
}

/**
 * Decodes a message that arrived at `now`. Expiry counts from the send time, so a delayed or
 * repeated message extends no role. Throws `invalid_argument` if the message is malformed.
 */
export function decodeRoleMessage(text: string, now: number): RoleMessage {
  const json = asObject(parseJson(text))
  const sentAt = Math.min(now, requireNumber(json['sentAt']))
  const senderNow = requireNumber(json['now'])
  const bounds: TimeBounds = {
    earliest: (time) => sentAt + requireNumber(time) - senderNow,
    latest: (time) => now + requireNumber(time) - senderNow,
  }
  const { barrierAt } = json
  return {
    boot: requireNumber(json['boot']),
    sequence: requireNumber(json['sequence']),
    now: senderNow,
    digest: requireNumber(json['digest']),
    recipient: requireNumber(json['recipient']),
    sentAt,
    barrierAt: typeof barrierAt === 'number' ? barrierAt : Number.NEGATIVE_INFINITY,
    results: objectsIn(json['results']).map((result) => readResult(result, bounds)),
  }
}

/** A check counts as started early and a claim as begun late, so that no order is invented. */
function readResult(json: JsonObject, { earliest, latest }: TimeBounds): ReceivedResult {
  const { role, error, since, detachedBootAt, isReplicating, isApplying, unstored } = json
  const lockout = asObject(json['lockout'])
  const after = BEFORE_LOCKOUT.find((kind) => kind === lockout['after'])
  const seen: CheckedRole = {
    role: role === 'primary' || role === 'replica' ? role : undefined,
    hasFailed: json['hasFailed'] !== false,
    error: typeof error === 'string' ? readFailure(error) : undefined,
    startedAt: earliest(json['startedAt']),
    since: latest(since),
    expiresAt: earliest(json['expiresAt']),
    isManaged: json['isManaged'] === true,
    detachedBootAt: detachedBootAt === undefined ? undefined : latest(detachedBootAt),
    evidence: readEvidence(json['evidence']),
    lineage: readLineage(json['lineage']),
    isReplicating: typeof isReplicating === 'boolean' ? isReplicating : undefined,
    source: asString(json['source']) || undefined,
    sourceId: asString(json['sourceId']) || undefined,
    aliases: readNames(json['aliases']),
    replicaAddresses: readNames(json['replicaAddresses']),
    lastWrites: readPosition('lastWrites', json),
    wasApplying: json['wasApplying'] === true || undefined,
    isApplying: typeof isApplying === 'boolean' ? isApplying : undefined,
    position: readPosition('position', json),
    previousPosition: readPosition('previousPosition', json),
    hasReplicas: json['hasReplicas'] === true || undefined,
    lockout: after && { after, since: earliest(lockout['since']) },
  }
  return {
    service: asString(json['service']),
    key: parseInstanceKey(asString(json['key'])),
    seen,
    isHealthy: json['isHealthy'] === true,
    unstored: unstored === undefined ? undefined : readContest(unstored),
    streak: requireNumber(since),
  }
}

function readNames(json: unknown): readonly string[] | undefined {
  return json === undefined ? undefined : asStrings(json)
}

type PositionField = 'position' | 'previousPosition' | 'lastWrites'

/** A member of 0.12.0 sends the streams with gaps apart, in a property that ends in `Intervals`. */
function readPosition(field: PositionField, json: JsonObject): LogPosition | undefined {
  if (json[field] === undefined) return undefined
  const streams = { ...asObject(json[field]), ...asObject(json[`${field}Intervals`]) }
  return Object.fromEntries(Object.entries(streams).map(([name, each]) => [name, readStream(each)]))
}

function readStream(json: unknown): StreamPosition {
  return Array.isArray(json) ? json.map(readInterval) : requireNumber(json)
}

function readInterval(json: unknown): Interval {
  const [first, last]: readonly unknown[] = Array.isArray(json) ? json : []
  return [requireNumber(first), requireNumber(last)]
}
