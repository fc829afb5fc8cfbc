// The JSON message with which members exchange roles. Members may run different versions.

import {
  asString,
  objectsIn,
  parseJson,
  asObject,
  requireNumber,
  type JsonObject,
} from '../../kernel/json.ts'
import { parseInstanceKey, type InstanceKey } from '../registry/ids.ts'
import type { InstanceRole } from '../registry/roles.ts'
import type { TimedRole } from './decide-roles.ts'

const ROLES: readonly InstanceRole[] = ['primary', 'replica', 'superseded', 'contested']

/** A service's roles as its owner decided them. */
export interface RoleView {
  /** The term of the primary record on which the decision is based, or 0 without a record. */
  readonly term: number
  /** When the whole view expires. It is never later than the expiry of the primary. */
  readonly until: number
  readonly roles: ReadonlyMap<InstanceKey, TimedRole>
  /** True if the primary has its role only by the login rule. */
  readonly isPrimaryKept: boolean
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
}

/** Encodes a view, with times relative to `now`. `service` is the service's ID. */
export function encodeRoleView(service: string, view: RoleView, now: number): string {
  const roles = Array.from(view.roles, ([key, { role, until }]) => {
    return { key, role, ms: Math.floor(until - now) }
  })
  const { term, isPrimaryKept: kept } = view
  return JSON.stringify({ service, term, ms: Math.floor(view.until - now), roles, kept })
}

export function encodeRoleMessage(header: RoleHeader, views: readonly string[]): string {
  return `${JSON.stringify(header).slice(0, -1)},"views":[${views.join(',')}]}`
}

/**
 * Decodes a message that arrived at `now`. The times of its views count from the send time, so a
 * delayed or repeated message extends no role. Throws `invalid_argument` if it is malformed.
 */
export function decodeRoleMessage(
  text: string,
  now: number,
): RoleHeader & { readonly views: ReadonlyMap<string, RoleView> } {
  const json = asObject(parseJson(text))
  const sentAt = Math.min(now, requireNumber(json['sentAt']))
  const views = objectsIn(json['views']).map((view) => {
    return [asString(view['service']), readView(view, sentAt)] as const
  })
  return {
    boot: requireNumber(json['boot']),
    sequence: requireNumber(json['sequence']),
    now: requireNumber(json['now']),
    digest: requireNumber(json['digest']),
    recipient: requireNumber(json['recipient']),
    sentAt,
    views: new Map(views),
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
