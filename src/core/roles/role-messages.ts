// The JSON message with which members exchange roles and check results. Versions may differ.

import {
  asString,
  objectsIn,
  parseJson,
  asObject,
  requireNumber,
  type JsonObject,
} from '../../kernel/json.ts'
import { readEvidence } from '../health/evidence.ts'
import { readFailure } from '../registry/check-failures.ts'
import { parseInstanceKey, type InstanceKey } from '../registry/ids.ts'
import type { InstanceRole } from '../registry/roles.ts'
import type { TimedRole } from './decide-roles.ts'
import { BEFORE_LOCKOUT, type Observation } from './observation.ts'

const ROLES: readonly InstanceRole[] = ['primary', 'replica', 'superseded', 'contested']

/** A service's roles as a member decided them. */
export interface RoleView {
  /** The term of the primary record on which the decision is based, or 0 without a record. */
  readonly term: number
  /** When the whole view expires. It is never later than the expiry of the primary. */
  readonly until: number
  readonly roles: ReadonlyMap<InstanceKey, TimedRole>
  /** True if the primary has its role only by the login rule. */
  readonly isPrimaryKept: boolean
}

/** A member's latest check result of one instance. */
export interface SharedResult {
  /** The service's ID. */
  readonly service: string
  readonly key: InstanceKey
  readonly seen: Observation
  /** Whether the instance is healthy on that member. */
  readonly isHealthy: boolean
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
  readonly views: ReadonlyMap<string, RoleView>
  readonly results: readonly ReceivedResult[]
}

/** Converts a time of the sender's clock to bounds on the recipient's clock. */
interface TimeBounds {
  readonly earliest: (time: unknown) => number
  readonly latest: (time: unknown) => number
}

/** Encodes a view, with times relative to `now`. `service` is the service's ID. */
export function encodeRoleView(service: string, view: RoleView, now: number): string {
  const roles = Array.from(view.roles, ([key, { role, until }]) => {
    return { key, role, ms: Math.floor(until - now) }
  })
  const { term, isPrimaryKept: kept } = view
  return JSON.stringify({ service, term, ms: Math.floor(view.until - now), roles, kept })
}

/** Encodes a result, with times on the sender's clock. */
export function encodeSharedResult({ seen, ...fields }: SharedResult): string {
  return JSON.stringify({ ...fields, ...seen })
}

/** Encodes a message. Release 0.3.0 ignores `results` and `barrierAt`. */
export function encodeRoleMessage(
  header: RoleHeader,
  views: readonly string[],
  results: readonly string[],
): string {
  const lists = `"views":[${views.join(',')}],"results":[${results.join(',')}]`
  return `${JSON.stringify(header).slice(0, -1)},${lists}}`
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
  const views = objectsIn(json['views']).map((view) => {
    return [asString(view['service']), readView(view, sentAt)] as const
  })
  const { barrierAt } = json
  return {
    boot: requireNumber(json['boot']),
    sequence: requireNumber(json['sequence']),
    now: senderNow,
    digest: requireNumber(json['digest']),
    recipient: requireNumber(json['recipient']),
    sentAt,
    barrierAt: typeof barrierAt === 'number' ? barrierAt : Number.NEGATIVE_INFINITY,
    views: new Map(views),
    results: objectsIn(json['results']).map((result) => readResult(result, bounds)),
  }
}

/** A check counts as started early and a claim as begun late, so that no order is invented. */
function readResult(json: JsonObject, { earliest, latest }: TimeBounds): ReceivedResult {
  const { role, error, since, detachedBootAt } = json
  const lockout = asObject(json['lockout'])
  const after = BEFORE_LOCKOUT.find((kind) => kind === lockout['after'])
  const seen: Observation = {
    role: role === 'primary' || role === 'replica' ? role : undefined,
    hasFailed: json['hasFailed'] !== false,
    error: typeof error === 'string' ? readFailure(error) : undefined,
    startedAt: earliest(json['startedAt']),
    since: latest(since),
    expiresAt: earliest(json['expiresAt']),
    isManaged: json['isManaged'] === true,
    detachedBootAt: detachedBootAt === undefined ? undefined : latest(detachedBootAt),
    evidence: readEvidence(json['evidence']),
    lockout: after && { after, since: earliest(lockout['since']) },
  }
  return {
    service: asString(json['service']),
    key: parseInstanceKey(asString(json['key'])),
    seen,
    isHealthy: json['isHealthy'] === true,
    streak: requireNumber(since),
  }
}

function readView(json: JsonObject, sentAt: number): RoleView {
  const roles = new Map<InstanceKey, TimedRole>()
  for (const entry of objectsIn(json['roles'])) {
    const role = ROLES.find((name) => name === entry['role'])
    const until = sentAt + requireNumber(entry['ms'])
    if (role !== undefined) roles.set(parseInstanceKey(asString(entry['key'])), { role, until })
  }
  const until = sentAt + requireNumber(json['ms'])
  return { term: requireNumber(json['term']), until, roles, isPrimaryKept: json['kept'] === true }
}
