// How the results of several members for one instance become one result. A member that cannot reach
// an instance knows nothing about it, so any response outweighs a failure.

import { BEFORE_LOCKOUT, type CheckedRole } from './checked-role.ts'

/**
 * Returns the result on which a decision about an instance rests, given the latest one of each
 * member. Returns undefined if there is none.
 */
export function mergeCheckedRoles(
  all: readonly CheckedRole[],
  now: number,
): CheckedRole | undefined {
  if (all.length <= 1) return all[0]
  const latestFirst = all.toSorted((a, b) => b.startedAt - a.startedAt)
  const claims = latestFirst.filter(({ role }) => role === 'primary')
  const replica = latestFirst.find(({ role }) => role === 'replica')
  const fresh = claims.filter(({ expiresAt }) => expiresAt > now)
  const claim = fresh.find(({ hasFailed }) => !hasFailed) ?? fresh[0] ?? claims[0]
  if (claim !== undefined) {
    const since = Math.min(...claims.map((each) => each.since))
    // Until the members agree that it is a replica, a demoted primary only blocks other claimants.
    const isDoubted = replica !== undefined && replica.startedAt >= since
    const lineage = claims.find((each) => each.lineage !== undefined)?.lineage
    return { ...claim, since, lineage, hasFailed: claim.hasFailed || isDoubted }
  }
  if (replica !== undefined && replica.expiresAt > now) return replica
  const tried = latestFirst.find(({ untried }) => untried === undefined)
  return mergeLockouts(latestFirst) ?? tried ?? latestFirst[0]
}

/** An instance has been locked since the last member lost its access. */
function mergeLockouts(latestFirst: readonly CheckedRole[]): CheckedRole | undefined {
  const lockouts = latestFirst.flatMap(({ lockout }) => lockout ?? [])
  const after = BEFORE_LOCKOUT.find((kind) => lockouts.some((each) => each.after === kind))
  const latest = latestFirst.find(({ lockout }) => lockout !== undefined)
  if (after === undefined || latest === undefined) return undefined
  const starts = lockouts.filter((each) => each.after === after).map(({ since }) => since)
  return { ...latest, lockout: { after, since: Math.max(...starts) } }
}

/**
 * Returns the result that decides an instance's health. A failure that comes with the current
 * role, such as too much lag, outweighs a passed check, because a member that cannot reach the
 * primary cannot see lag. Returns undefined if no member has read a role or passed a check.
 */
export function findHealthVerdict(
  all: readonly CheckedRole[],
  now: number,
): CheckedRole | undefined {
  const fresh = all.filter(({ expiresAt }) => expiresAt > now)
  const role = mergeCheckedRoles(fresh, now)?.role
  const agreeing = fresh.filter((seen) => seen.role === role)
  const failure = role === undefined ? undefined : agreeing.find(({ hasFailed }) => hasFailed)
  return failure ?? agreeing.find(({ hasFailed }) => !hasFailed)
}
