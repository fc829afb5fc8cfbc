/**
 * The verdict on an ephemeral instance. Its silence is the time since its client's last sign of
 * life, as far as somebody was listening. The instance is unhealthy once that silence exceeds
 * `unhealthyMs`, and expired once it exceeds `removeMs`.
 *
 * The scan of leases, the veto against an owner, the merge of records and `cairn why` all call
 * `judgeLease`. Times are monotonic milliseconds.
 */
import type { MemberName } from '../cluster/ids.ts'
import {
  NON_OWNER_DELAY_MS,
  REPORT_DELAY_MS,
  REQUEST_WAIT_MAX_MS,
  ROAMING_WAIT_MAX_MS,
  WAVE_EXTENSION_MAX_MS,
  WAVE_QUIET_MS,
} from '../cluster/timing.ts'
import type { LeaseTimes } from '../registry/instance.ts'
import type { ExpiryRule } from './expiry-rule.ts'
import { FULL_HEARING, heardMs, isLost, type Hearing } from './hearing.ts'
import type { ReconnectWave } from './reconnect-wave.ts'

/** The last heartbeat or registration of an HTTP client. */
interface HeartbeatEvidence {
  readonly kind: 'heartbeat'
  readonly at: number
  /** The member that read it. Undefined if that is unknown, as for an instance from disk. */
  readonly reader?: MemberName | undefined
  /** True if the client's recent heartbeats went to several members, as those of Java 1.x do. */
  readonly isRoaming?: boolean
}

/** The end of a gRPC client's connection, or the last contact with the member that holds it. */
export interface ConnectionEvidence {
  readonly kind: 'connection'
  readonly at: number
  /** True if the client may have no server to return to but this one. */
  readonly returnsHere?: boolean
  /** Set if the client has lost its member, or was sent away, and so has not ended by itself. */
  readonly move?: {
    readonly wave: ReconnectWave
    /** When the client lost its member, if that is known. */
    readonly lostAt?: number | undefined
  }
}

export type Evidence = HeartbeatEvidence | ConnectionEvidence

/** What one server knows about who was listening. */
export interface Situation {
  readonly now: number
  /** No silence counts before this time, because the server could not have judged it. */
  readonly countsFrom: number
  /** Each member's hearing of heartbeats, including this server's. */
  readonly heartbeats: ReadonlyMap<MemberName, Hearing>
  /** This server's hearing of gRPC clients that register again. */
  readonly reconnects: Hearing
  /** Undefined on a standalone server. */
  readonly cluster?: {
    /** This member, which does not know who was listening before it started. */
    readonly self?: { readonly name: MemberName; readonly startedAt: number }
    /** The last time at which a peer accepted connections, but did not respond. */
    readonly hungAt: number
    /** The last time at which one of two servers lived behind a cut, and may have had clients. */
    readonly splitAt: number
  }
}

export interface Verdict {
  readonly state: 'alive' | 'silent' | 'expired'
  /** The silence that counts, before a cluster's waits for reports and for the owner. */
  readonly silentMs: number
  /** When the instance becomes unhealthy unless the facts change. */
  readonly silentAt: number
  /** When it expires unless the facts change. */
  readonly expiresAt: number
  /** The rule that has set these times. */
  readonly rule: ExpiryRule
}

interface Silence extends Pick<Verdict, 'silentMs' | 'rule'> {
  /** The time that a cluster adds to both timeouts. */
  readonly waitMs: number
}

/** `waitsForOwner` is true if another member should decide first. */
export function judgeLease(
  evidence: Evidence,
  times: LeaseTimes,
  situation: Situation,
  waitsForOwner = false,
): Verdict {
  const { now } = situation
  const { silentMs, waitMs, rule } =
    evidence.kind === 'heartbeat'
      ? judgeHeartbeat(evidence, times, situation, waitsForOwner)
      : judgeConnection(evidence, times, situation)
  const silentAt = now - silentMs + waitMs + times.unhealthyMs
  const expiresAt = now - silentMs + waitMs + times.removeMs
  // As in Nacos, an instance is still alive exactly at its timeout.
  const state = now > expiresAt ? 'expired' : now > silentAt ? 'silent' : 'alive'
  return { state, silentMs, silentAt, expiresAt, rule }
}

/** Returns a cluster member's situation without any excuse, in which only an age counts. */
export function plainSituation(now: number): Situation {
  const cluster = { hungAt: -Infinity, splitAt: -Infinity }
  return { now, countsFrom: -Infinity, heartbeats: new Map(), reconnects: FULL_HEARING, cluster }
}

function judgeHeartbeat(
  evidence: HeartbeatEvidence,
  { intervalMs, unhealthyMs, removeMs }: LeaseTimes,
  situation: Situation,
  waitsForOwner: boolean,
): Silence {
  const { now, countsFrom, cluster } = situation
  const { name, startedAt = -Infinity } = cluster?.self ?? {}
  // This member may have been overloaded before its start, so its clients' timeouts begin anew.
  const isOwn = evidence.reader !== undefined && evidence.reader === name
  const from = Math.max(evidence.at, countsFrom, isOwn ? startedAt : -Infinity)
  // The peers name the reader of an instance that they still have. They have expired the others.
  const downMs = evidence.reader === undefined ? startedAt - from : 0
  const silentMs =
    downMs > 0
      ? downMs + Math.max(0, heardSilenceMs(evidence, startedAt, situation))
      : heardSilenceMs(evidence, from, situation)
  // The next heartbeat may reach another member, which needs time to report it.
  const reportMs = cluster ? intervalMs + REPORT_DELAY_MS - Math.min(unhealthyMs, removeMs) : 0
  const ownerMs = waitsForOwner ? NON_OWNER_DELAY_MS : 0
  // A cut hides no heartbeat of a client that uses only this member.
  const isBound = isOwn && evidence.isRoaming !== true
  const splitAt = isBound ? -Infinity : (cluster?.splitAt ?? -Infinity)
  // The wait for the owner does not begin anew after a split, which may have lost its decision.
  const splitMs = silentMs - (now - splitAt)
  const waitMs = Math.max(0, reportMs) + Math.max(ownerMs, splitMs)
  const rule = firstRule(
    [splitAt === now, 'servers_cut'],
    [now - from - silentMs >= REQUEST_WAIT_MAX_MS, 'overloaded'],
    [splitMs > ownerMs, 'count_restarted'],
    [waitsForOwner, 'waits_for_owner'],
    [from > evidence.at, 'count_restarted'],
    [reportMs > 0, 'report_delay'],
  )
  return { silentMs, waitMs, rule: rule ?? 'no_heartbeat' }
}

/** Returns the least silence that any member has heard to which the client may have turned. */
function heardSilenceMs(
  { at, reader, isRoaming }: HeartbeatEvidence,
  from: number,
  { now, heartbeats, cluster }: Situation,
): number {
  let byAll = now - from
  for (const hearing of heartbeats.values()) byAll = Math.min(byAll, heardMs(hearing, from, now))
  const known = reader === undefined ? undefined : heartbeats.get(reader)
  const byReader = known === undefined || isLost(known, now) ? byAll : heardMs(known, from, now)
  if (isRoaming !== true) return byReader
  // A roaming client may be waiting for any slow or hung member, but only until it gives up.
  const byOthers = Math.min(byAll, now - (cluster?.hungAt ?? -Infinity))
  return Math.min(byReader, Math.max(byOthers, now - at - ROAMING_WAIT_MAX_MS))
}

function judgeConnection(
  { at, returnsHere, move }: ConnectionEvidence,
  { removeMs }: LeaseTimes,
  { now, countsFrom, reconnects }: Situation,
): Silence {
  const from = Math.max(at, countsFrom)
  const heard = returnsHere === true ? heardMs(reconnects, from, now) : now - from
  let silentMs = heard
  // While other clients are returning, this one may be waiting for its turn. An instance that was
  // overdue before the wave began stays so.
  if (move !== undefined && now - heard + removeMs >= move.wave.startedAt) {
    const latest = (move.lostAt ?? now - heard) + removeMs + WAVE_EXTENSION_MAX_MS
    const heldUntil = Math.min(move.wave.lastAt + WAVE_QUIET_MS, latest)
    silentMs = Math.min(heard, removeMs - (heldUntil - now))
  }
  const rule = firstRule(
    [silentMs < heard, 'reconnect_wave'],
    [now - from - heard >= REQUEST_WAIT_MAX_MS, 'overloaded'],
    [from > at, 'count_restarted'],
    [move !== undefined, 'client_moving'],
  )
  return { silentMs, waitMs: 0, rule: rule ?? 'connection_ended' }
}

function firstRule(...rules: readonly [applies: boolean, ExpiryRule][]): ExpiryRule | undefined {
  return rules.find(([applies]) => applies)?.[1]
}
