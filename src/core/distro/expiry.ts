import { NON_OWNER_DELAY_MS, REQUEST_WAIT_MAX_MS } from '../cluster/timing.ts'
import type { ExpiryRule } from '../health/expiry-rule.ts'
import { isDisconnectedLease, type InstanceLease } from '../health/lease.ts'
import { minGraceMs } from './heartbeat-grace.ts'

/** What a cluster member knows about an instance besides its lease. */
export interface ClusterExpiryFacts {
  /** See `MemberState.countsFrom`. */
  readonly countsFrom: number
  /** The last time at which a silent peer was alive, and may have got the heartbeats. */
  readonly splitAt?: number
  /** True if this member leaves missed heartbeats to the service's owner for now. */
  readonly waitsForOwner?: boolean
  /** Set if no member has declared the instance's connection closed. */
  readonly connection?: ConnectionSilence
}

export interface ConnectionSilence {
  /** Time since the client, or the member that holds its connection, was last known to be alive. */
  readonly silentMs: number
  /** The part of `silentMs` that a `ReconnectWave` lets count. */
  readonly countedMs: number
}

export interface Expiry {
  /** When the instance is removed unless the facts change. */
  readonly deadline: number
  /** The time that the rule adds to the lease's own timeouts. */
  readonly graceMs: number
  readonly rule: ExpiryRule
}

/**
 * Returns when an ephemeral instance is removed, and the rule that sets this deadline. Times are
 * those of the `LeaseClock`, which already excludes this server's stalls. `cluster` is undefined
 * on a standalone server.
 */
export function expiryOf(
  { times, renewedAt }: Pick<InstanceLease, 'times' | 'renewedAt'>,
  now: number,
  cluster: ClusterExpiryFacts | undefined,
): Expiry {
  const after = (graceMs: number, rule: ExpiryRule): Expiry => ({
    deadline: renewedAt + times.removeMs + graceMs,
    graceMs,
    rule,
  })
  const ownRule = isDisconnectedLease(times) ? 'connection_ended' : 'no_heartbeat'
  if (cluster === undefined) return after(0, ownRule)
  const { countsFrom, splitAt = -Infinity, waitsForOwner, connection } = cluster
  const restartMs = Math.max(0, countsFrom - renewedAt)
  if (ownRule === 'no_heartbeat') {
    const graceMs = restartMs + minGraceMs(times)
    const waitMs = waitsForOwner === true ? NON_OWNER_DELAY_MS : 0
    // The wait does not restart after a split, because the owner's decision may never apply: the
    // owner may have announced it during the split, or hold an older version of the record.
    const splitMs = splitAt - renewedAt
    if (splitMs > restartMs + waitMs) return after(splitMs + minGraceMs(times), 'count_restarted')
    if (waitMs > 0) return after(graceMs + waitMs, 'waits_for_owner')
    if (restartMs > 0) return after(graceMs, 'count_restarted')
    return after(graceMs, graceMs > 0 ? 'report_delay' : ownRule)
  }
  if (connection === undefined) return after(restartMs, restartMs > 0 ? 'count_restarted' : ownRule)
  const { silentMs, countedMs } = connection
  const graceMs = Math.max(restartMs, now - renewedAt - countedMs)
  if (countedMs < silentMs) return after(graceMs, 'reconnect_wave')
  return after(graceMs, silentMs >= now - countsFrom ? 'count_restarted' : 'client_moving')
}

/** Postpones an expiry by the time for which a slow server may not have read its client. */
export function withExcusedTime(expiry: Expiry, excusedMs: number): Expiry {
  if (excusedMs === 0) return expiry
  const rule = excusedMs < REQUEST_WAIT_MAX_MS ? expiry.rule : 'overloaded'
  return { deadline: expiry.deadline + excusedMs, graceMs: expiry.graceMs + excusedMs, rule }
}
