// What a member knows of one instance from checks. All times are monotonic.

import type { Ancestry, LogPosition, ProbeResult } from '../health/check.ts'
import type { Evidence } from '../health/evidence.ts'
import type { InstanceKey } from '../registry/ids.ts'

/** A role expires unless a check confirms it within this many intervals. See `lifetimeMs`. */
export const EXPIRY_INTERVALS = 3
/**
 * Time for the scheduler's delay, and for the early withdrawal of a role that is about to expire.
 */
const SLACK_MS = 300

/** The interval and the timeout of an instance's check. */
export interface CheckPace {
  readonly intervalMs: number
  readonly timeoutMs: number
}

/** The latest check result of an instance. */
export interface CheckedRole extends Ancestry {
  readonly role: ProbeResult['role']
  /** True if the check failed. A claim of a failing instance only blocks other claimants. */
  readonly hasFailed: boolean
  /** The error code of a failed check. */
  readonly error?: string | undefined
  /** When the check started. The database had the role at some later moment. */
  readonly startedAt: number
  /** When the first of the consecutive results with this role arrived. */
  readonly since: number
  readonly expiresAt: number
  /** True if a manager with a leader lock decided the role. */
  readonly isManaged?: boolean | undefined
  /** When a replica that is not known to replicate was started. See `detachedUptimeMs`. */
  readonly detachedBootAt?: number | undefined
  readonly evidence?: Evidence | undefined
  readonly position?: LogPosition | undefined
  /** The position in the same member's preceding result, if that had the same role. */
  readonly previousPosition?: LogPosition | undefined
  /** True if the same member's preceding result had a running applier with the same source. */
  readonly wasApplying?: boolean | undefined
  readonly lockout?: Lockout | undefined
  /**
   * Set while consecutive checks have timed out in the login. Holds the result before them, which
   * becomes `Lockout.after` if those logins turn out to be rejected. Peers do not read it.
   */
  readonly beforePendingLogin?: Lockout['after'] | undefined
  /** Set if the check could not run. Holds the result of the last check that did, if any. */
  readonly untried?: { readonly last: CheckedRole | undefined } | undefined
}

/** The results that may precede a lockout. Among members, an earlier entry counts more. */
export const BEFORE_LOCKOUT = ['replica', 'primary', 'nothing', 'failure'] as const

/** Consecutive checks to which the database responded, but did not admit the check's account. */
interface Lockout {
  /** When the first of those results arrived. */
  readonly since: number
  /** The result before them. It is `nothing` if they are this member's first results. */
  readonly after: (typeof BEFORE_LOCKOUT)[number]
}

/** An instance that has a health check, and so may get the role of primary or replica. */
export interface RoleCandidate {
  readonly key: InstanceKey
  readonly address: string
  /** True for MySQL and MariaDB, where a replica adds its source's data to the data that it has. */
  readonly mergesData?: boolean
  /** The wall-clock time at which a drain takes the instance out of DNS. */
  readonly drainedAt?: number | undefined
  /** True if the instance is drained or disabled. */
  readonly isWithdrawn?: boolean
  /** Undefined if this member has no result yet. */
  readonly seen: CheckedRole | undefined
}

export interface Claimant extends RoleCandidate {
  readonly seen: CheckedRole
}

/** Returns what a member knows of an instance after one more check. */
export function updateCheckedRole(
  before: CheckedRole | undefined,
  result: ProbeResult,
  times: CheckPace & { readonly startedAt: number; readonly now: number },
): CheckedRole {
  const { startedAt, now } = times
  const isCurrent = before !== undefined && before.expiresAt > now
  const isInformative = (before?.role ?? before?.lockout) !== undefined
  // A check that could not run implies nothing about the instance, so its role stands.
  if (result.outcome === 'untried' && isCurrent && isInformative) return before
  const { role, isManaged, evidence, detachedUptimeMs } = result
  const last = before?.untried === undefined ? before : before.untried.last
  const lockout = lockoutAfter(last, result, now)
  // The last changes from a lost source must not look like progress from an archive.
  const hasDetached = before?.isReplicating === true && result.isReplicating === false
  const staysDetached = before?.isApplying === false && result.isReplicating === false
  const previousPosition = staysDetached ? result.replication?.position : before?.position
  return {
    role,
    hasFailed: result.outcome !== 'passed',
    error: result.error || undefined,
    startedAt,
    since: isCurrent && before.role === role ? before.since : now,
    expiresAt: startedAt + lifetimeMs(times, (role ?? lockout) === undefined ? 0 : now - startedAt),
    isManaged,
    detachedBootAt: detachedUptimeMs === undefined ? undefined : now - detachedUptimeMs,
    evidence,
    lineage: result.lineage,
    isReplicating: result.isReplicating,
    source: result.source,
    sourceId: result.sourceId,
    aliases: result.aliases,
    replicaAddresses: result.replicaAddresses,
    lastWrites: result.lastWrites,
    isApplying: result.isApplying,
    wasApplying: (before?.isApplying === true && before.source === result.source) || undefined,
    position: result.replication?.position,
    previousPosition: before?.role === role && !hasDetached ? previousPosition : undefined,
    hasReplicas: result.hasReplicas,
    lockout,
    beforePendingLogin: result.isLoginPending && lastAnswerOf(last),
    untried: result.outcome === 'untried' ? { last } : undefined,
  }
}

/**
 * Returns the lockout after one more result. A denial begins or continues a lockout. A login that
 * the server delays only continues one: after repeated failures, MySQL delays even the first login
 * with the corrected password, and that correction must not take the primary out of DNS.
 */
function lockoutAfter(
  last: CheckedRole | undefined,
  { denial, isLoginPending }: ProbeResult,
  now: number,
): Lockout | undefined {
  if (denial !== undefined) return last?.lockout ?? { since: now, after: lastAnswerOf(last) }
  return isLoginPending && last?.lockout
}

/** Returns the kind of the latest result that did not time out in the login. */
function lastAnswerOf(seen: CheckedRole | undefined): Lockout['after'] {
  return seen?.beforePendingLogin ?? resultKindOf(seen)
}

/**
 * Returns a member's own result with its lockout beginning anew, if `merged` shows that another
 * member has since read the role. A lockout of one member alone must not use up the login rule.
 */
export function restartLockout(own: CheckedRole, merged: CheckedRole): CheckedRole {
  const { lockout } = own
  if (lockout === undefined || merged.role === undefined || merged.startedAt <= lockout.since) {
    return own
  }
  return { ...own, lockout: { since: merged.startedAt, after: resultKindOf(merged) } }
}

function resultKindOf(seen: CheckedRole | undefined): Lockout['after'] {
  if (seen === undefined) return 'nothing'
  if (seen.role === 'replica') return 'replica'
  return seen.role === 'primary' && !seen.hasFailed ? 'primary' : 'failure'
}

/**
 * Returns for how long a result counts, from the start of its check. Checks never overlap, so a
 * result must last until a check that starts after it has had its whole timeout.
 */
function lifetimeMs({ intervalMs, timeoutMs }: CheckPace, tookMs: number): number {
  const untilNextMs = Math.min(tookMs, timeoutMs) + intervalMs + timeoutMs + SLACK_MS
  return Math.max(EXPIRY_INTERVALS * intervalMs, untilNextMs)
}

/** Applies the current pace to a result of a check that may have had a slower one. */
export function limitExpiry(seen: CheckedRole, pace: CheckPace): CheckedRole {
  const expiresAt = seen.startedAt + lifetimeMs(pace, pace.timeoutMs)
  return expiresAt < seen.expiresAt ? { ...seen, expiresAt } : seen
}

/** Returns the instances that claim to be primary, in the order in which their claims began. */
export function claimantsAmong(candidates: readonly RoleCandidate[]): readonly Claimant[] {
  return candidates
    .filter((candidate): candidate is Claimant => candidate.seen?.role === 'primary')
    .toSorted((a, b) => a.seen.since - b.seen.since)
}

/**
 * Returns true if two addresses each confirmed their claim after the other's began. In a planned
 * switchover, the old primary's last result only looks like a second claim.
 */
export function claimsOverlap(claimants: readonly Claimant[]): boolean {
  return claimants.some((a) =>
    claimants.some(({ address, seen: b }) => {
      return address !== a.address && a.seen.startedAt >= b.since && b.startedAt >= a.seen.since
    }),
  )
}

/** Returns true if a later check of the same address, in another cluster, found a replica. */
export function isDemoted(claimant: Claimant, candidates: readonly RoleCandidate[]): boolean {
  return candidates.some(({ address, seen }) => {
    const isLater = seen !== undefined && seen.startedAt >= claimant.seen.startedAt
    return isLater && address === claimant.address && seen.role === 'replica'
  })
}
