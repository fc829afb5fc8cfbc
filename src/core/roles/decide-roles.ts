// The safety rules for database roles, as pure functions. All times are monotonic.

import type { ProbeResult } from '../health/check.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { InstanceRole } from '../registry/roles.ts'
import type { PrimaryRecord } from './primary-record.ts'

/** A role expires unless a check confirms it within this many intervals. */
export const EXPIRY_INTERVALS = 3
/** Maximum number of superseded marks for addresses that are no longer registered. */
const ABSENT_MARKS_MAX = 32

/** The latest check result of an instance. */
export interface Observation {
  readonly role: ProbeResult['role']
  /** True if the check failed. A claim of a failing instance only blocks other claimants. */
  readonly hasFailed: boolean
  /** When the check started. The database had the role at some later moment. */
  readonly startedAt: number
  /** When the first of the consecutive results with this role arrived. */
  readonly since: number
  readonly expiresAt: number
}

export interface Candidate {
  readonly key: InstanceKey
  readonly address: string
  /** Undefined if this member has no result yet. */
  readonly seen: Observation | undefined
}

export interface RoleInput {
  /** The instances that have a health check. */
  readonly candidates: readonly Candidate[]
  readonly record: PrimaryRecord | undefined
  /** When this member applied `record`. Earlier results must not change the record. */
  readonly recordSince: number
  readonly now: number
}

export interface TimedRole {
  readonly role: InstanceRole
  readonly until: number
}

export interface RoleDecision {
  /** The roles under the stored record. A primary appears only after `write` has been applied. */
  readonly roles: ReadonlyMap<InstanceKey, TimedRole>
  /** The record to store, or undefined if it stays as it is. */
  readonly write: PrimaryRecord | undefined
  /** Instances whose results predate the latest claim. They need a check that starts at `since`. */
  readonly outdated: readonly InstanceKey[]
  readonly since: number
}

interface Claimant extends Candidate {
  readonly seen: Observation
}

/** Returns an instance's observation after a check result. */
export function observe(
  before: Observation | undefined,
  result: ProbeResult,
  times: { readonly startedAt: number; readonly now: number; readonly intervalMs: number },
): Observation {
  const { startedAt, now, intervalMs } = times
  const isCurrent = before !== undefined && before.expiresAt > now
  // A check that could not run implies nothing about the instance, so its role stands.
  if (result.outcome === 'untried' && isCurrent && before.role !== undefined) return before
  const { role } = result
  const since = isCurrent && before.role === role ? before.since : now
  const hasFailed = result.outcome !== 'passed'
  return { role, hasFailed, startedAt, since, expiresAt: startedAt + EXPIRY_INTERVALS * intervalMs }
}

/** Applies the current interval to a result of a check that may have had a longer one. */
export function limitExpiry(seen: Observation, intervalMs: number): Observation {
  const expiresAt = seen.startedAt + EXPIRY_INTERVALS * intervalMs
  return expiresAt < seen.expiresAt ? { ...seen, expiresAt } : seen
}

/** Decides the roles of a service's instances, and how its primary record must change. */
export function decideRoles(input: RoleInput): RoleDecision {
  const { candidates, record, recordSince, now } = input
  const marks = new Set(record?.superseded)
  const eligible = candidates.filter(({ address }) => !marks.has(address))
  // An expired claim still blocks other claimants, until a result withdraws it.
  const claimants = eligible.filter(isClaimant).toSorted((a, b) => a.seen.since - b.seen.since)
  const [first] = claimants
  const rival = claimants.find(({ address }) => address !== first?.address)
  const isUnopposed = first !== undefined && rival === undefined
  const isUsable = isUnopposed && !first.seen.hasFailed && !isDemoted(first, candidates)
  const isRecorded = isUnopposed && first.address === record?.primary
  const isContested = first !== undefined && rival !== undefined && overlap(first.seen, rival.seen)

  const roles = new Map<InstanceKey, TimedRole>()
  for (const { key, address, seen } of candidates) {
    if (seen?.role === undefined || seen.expiresAt <= now) continue
    const until = seen.expiresAt
    if (seen.role === 'replica') roles.set(key, { role: 'replica', until })
    else if (marks.has(address)) roles.set(key, { role: 'superseded', until })
    else if (isContested) roles.set(key, { role: 'contested', until })
    else if (isUsable && isRecorded && key === first.key) roles.set(key, { role: 'primary', until })
  }

  const since = Math.max(recordSince, (rival ?? first)?.seen.since ?? recordSince)
  const isSettled = first === undefined || isRecorded || isContested
  const outdated = (isSettled ? [] : eligible)
    .filter(({ key, seen }) => {
      const isSoleClaim = isUnopposed && key === first.key
      return seen === undefined || seen.startedAt < (isSoleClaim ? recordSince : since)
    })
    .map(({ key }) => key)
  const isAccepted = isUsable && !isRecorded && outdated.length === 0 && first.seen.expiresAt > now
  return {
    roles,
    write: nextRecord(input, isAccepted ? first.address : undefined),
    outdated,
    since,
  }
}

/** Returns true if a later check of the same address, in another cluster, found a replica. */
function isDemoted(claimant: Claimant, candidates: readonly Candidate[]): boolean {
  return candidates.some(({ address, seen }) => {
    const isLater = seen !== undefined && seen.startedAt >= claimant.seen.startedAt
    return isLater && address === claimant.address && seen.role === 'replica'
  })
}

function isClaimant(candidate: Candidate): candidate is Claimant {
  return candidate.seen?.role === 'primary'
}

/**
 * Returns true if each instance confirmed its claim after the other's began. In a planned
 * switchover, the old primary's last result only looks like a second claim.
 */
function overlap(a: Observation, b: Observation): boolean {
  return a.startedAt >= b.since && b.startedAt >= a.since
}

/** Returns the record with `promoted` as primary and current marks, or undefined if unchanged. */
function nextRecord(
  { candidates, record, recordSince }: RoleInput,
  promoted: string | undefined,
): PrimaryRecord | undefined {
  if (record === undefined) {
    return promoted === undefined ? undefined : { primary: promoted, term: 1, superseded: [] }
  }
  const marks = new Set(record.superseded)
  if (promoted !== undefined) marks.add(record.primary)
  for (const { address, seen } of candidates) {
    if (seen?.role === 'replica' && seen.startedAt >= recordSince) marks.delete(address)
  }
  if (promoted === undefined) {
    return marks.size < record.superseded.length ? { ...record, superseded: [...marks] } : undefined
  }
  const registered = new Set(candidates.map(({ address }) => address))
  const absent = [...marks].filter((address) => !registered.has(address))
  for (const address of absent.slice(0, -ABSENT_MARKS_MAX)) marks.delete(address)
  return { ...record, primary: promoted, term: record.term + 1, superseded: [...marks] }
}
