// The safety rules for database roles, as a pure function of check results and the stored record.
// Times are monotonic unless they are called wall-clock times.

import { DEFAULT_CLUSTER, instanceKey, parseHost, parsePort } from '../registry/ids.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { InstanceRole } from '../registry/roles.ts'
import {
  claimantsAmong,
  claimsOverlap,
  isDemoted,
  EXPIRY_INTERVALS,
  type Candidate,
  type Claimant,
} from './observation.ts'
import {
  distinctRivals,
  splitRecordedAddress,
  withPrimary,
  withRivals,
  type Contest,
  type PrimaryRecord,
  type Rival,
} from './primary-record.ts'

/** Maximum number of superseded marks for addresses that are no longer registered. */
const ABSENT_MARKS_MAX = 32
/** A shorter lockout is not stored, so that a busy database does not cause a write per check. */
const STORED_LOCKOUT_MS = 2_000

/** What the login rule reads. */
export interface LoginRuleInput {
  readonly record: PrimaryRecord
  readonly now: number
  /** The wall-clock time. */
  readonly wall: number
  /** For how long the login rule keeps a primary. */
  readonly keepMs: number
  /**
   * False while a member may be too old for the login rule and for stored contests. A contest, a
   * restore or a lockout that is already in the record counts nevertheless.
   */
  readonly isUpgraded: boolean
}

export interface RoleInput extends LoginRuleInput {
  readonly candidates: readonly Candidate[]
  /** When this member applied `record`. Earlier results must not change the record. */
  readonly recordSince: number
  /** The shortest interval of the service's checks. */
  readonly intervalMs: number
  /** The `contest` of the previous decision. It counts until the store has it or a later term. */
  readonly knownContest: Contest | undefined
}

export interface TimedRole {
  readonly role: InstanceRole
  readonly until: number
}

export interface RoleDecision {
  /** The roles under the stored record. A primary appears only after `write` has been applied. */
  readonly roles: ReadonlyMap<InstanceKey, TimedRole>
  /** True if the primary in `roles` has its role only by the login rule. */
  readonly isPrimaryKept: boolean
  /** The undecided contest, whether it is stored yet or not. */
  readonly contest: Contest | undefined
  /** The record to store, or undefined if it stays as it is. */
  readonly write: PrimaryRecord | undefined
  /** Instances whose results are too old to decide. They need a check that starts at `since`. */
  readonly outdated: readonly InstanceKey[]
  readonly since: number
}

/** Decides the roles of a service's instances, and how its primary record must change. */
export function decideRoles(checked: RoleInput): RoleDecision {
  const candidates = checked.candidates.map((candidate) => {
    return withLockoutAsClaim(withoutRoleFromRestart(candidate, checked), checked)
  })
  const input = { ...checked, candidates }
  // An expired claim still blocks other claimants, until a result withdraws it.
  const claimants = claimantsAmong(candidates)
  const leaders = claimants.filter(({ seen }) => seen.isManaged === true)
  if (areLocksDisputed(input, leaders)) return withRivalLocks(decideByClaims(input), input.record)
  // A leader lock overrules other claims, superseded marks, a contest and a backup.
  if (leaders.length > 0) return decideSuccession(input, leaders, leaders)
  return decideByClaims(input)
}

function decideByClaims(input: RoleInput): RoleDecision {
  const { candidates, record } = input
  const eligible = candidates.filter(({ address }) => !record.superseded.includes(address))
  const unmarked = claimantsAmong(eligible)
  // The marks in a backup may be out of date, unless its primary still claims the role.
  const areMarksCurrent =
    record.restored === undefined || unmarked.some(({ address }) => address === record.primary)
  const rivals = areMarksCurrent ? unmarked : claimantsAmong(candidates)
  return decideContest(input, rivals) ?? decideSuccession(input, unmarked, eligible)
}

/** Returns the contest that the store has not accepted yet, if there is one. */
function unstoredContest({ knownContest, record }: RoleInput): Contest | undefined {
  return knownContest?.term === record.term + 1 ? knownContest : undefined
}

/** Returns true if the service has more than one leader lock, so that a lock proves nothing. */
function areLocksDisputed(input: RoleInput, leaders: readonly Claimant[]): boolean {
  if (input.record.hasRivalLocks === true || claimsOverlap(leaders)) return true
  const rivals = unstoredContest(input)?.rivals ?? []
  return leaders.some(({ address }) => rivals.some((rival) => rival.address === address))
}

/** Makes a decision store that locks are disputed, for as long as a rival or a mark remains. */
function withRivalLocks(decision: RoleDecision, stored: PrimaryRecord): RoleDecision {
  const record = decision.write ?? stored
  const hasRivalLocks = record.contest !== undefined || record.superseded.length > 0 || undefined
  if (hasRivalLocks === record.hasRivalLocks) return decision
  return { ...decision, write: { ...record, hasRivalLocks } }
}

/**
 * Returns true if the login rule keeps an instance: it is the recorded primary, its last result
 * before the lockout confirmed that, and the time limit has not passed. A member that has no
 * earlier result relies on the record.
 */
export function isKeptByLoginRule({ address, seen }: Candidate, input: LoginRuleInput): boolean {
  const { record, now, wall, keepMs } = input
  if (!isUnderLoginRule(address, input) || seen?.lockout === undefined) return false
  const { since, after } = seen.lockout
  const wasConfirmed =
    after === 'primary' || (after === 'nothing' && record.keptSince !== undefined)
  return wasConfirmed && Math.max(now - since, wall - (record.keptSince ?? wall)) < keepMs
}

function isUnderLoginRule(address: string, { record, isUpgraded }: LoginRuleInput): boolean {
  return address === record.primary && (isUpgraded || record.keptSince !== undefined)
}

/**
 * Treats a lockout of the recorded primary as a claim. If the login rule does not keep the primary,
 * the claim still blocks others: a copy that has the old password must not win by default.
 */
function withLockoutAsClaim(candidate: Candidate, input: RoleInput): Candidate {
  const { address, seen } = candidate
  if (!isUnderLoginRule(address, input)) return candidate
  if (seen?.lockout === undefined || seen.lockout.after === 'replica') return candidate
  const hasFailed = !isKeptByLoginRule(candidate, input)
  return { ...candidate, seen: { ...seen, role: 'primary', hasFailed, since: seen.lockout.since } }
}

/**
 * Removes the role of a rival that is read-only because it restarted during the contest. A MySQL
 * primary usually starts that way, and must not hand the name to its rival by doing so.
 */
function withoutRoleFromRestart(candidate: Candidate, input: RoleInput): Candidate {
  const { address, seen } = candidate
  const contest = unstoredContest(input) ?? input.record.contest
  if (seen?.detachedBootAt === undefined || contest === undefined) return candidate
  const hasRestarted = input.now - seen.detachedBootAt <= input.wall - contest.since
  const isRival = contest.rivals.some((rival) => rival.address === address)
  return hasRestarted && isRival ? { ...candidate, seen: { ...seen, role: undefined } } : candidate
}

/** Decides while a contest or a restore is unresolved. Returns undefined if neither is. */
function decideContest(input: RoleInput, claimants: readonly Claimant[]): RoleDecision | undefined {
  const { candidates, record, recordSince, wall } = input
  const standing = unstoredContest(input) ?? record.contest
  const isRestored = record.restored !== undefined
  const isNew = input.isUpgraded && claimsOverlap(claimants)
  if (standing === undefined && !isRestored && !isNew) return undefined

  const outdated = keysCheckedBefore(candidates, recordSince)
  const waiting = { isPrimaryKept: false, outdated, since: recordSince }
  const claims = claimants.map(({ address, seen }) => ({ address, evidence: seen.evidence }))
  const isRecorded = ({ address }: Rival): boolean => address === record.primary
  if (standing === undefined && isRestored && (outdated.length > 0 || claims.every(isRecorded))) {
    const isConfirmed = outdated.length === 0 && claimants.some(({ seen }) => !seen.hasFailed)
    const write = writeOf(isConfirmed ? { ...record, restored: undefined } : record, input)
    return { ...waiting, roles: rolesOfOthers(input, []), contest: undefined, write }
  }

  const founders = isRestored ? [{ address: record.primary }] : claims.filter(isRecorded)
  const joined = distinctRivals([...(standing?.rivals ?? founders), ...claims])
  // Only a replica leaves. A server that fails, restarts or disappears has decided nothing.
  const rivals = joined.filter(({ address }) => outdated.length > 0 || !isReplica(address, input))
  const isStored = record.contest !== undefined || isRestored
  if (!isStored && rivals.every(isRecorded)) return undefined
  const isSame = isSameRivals(rivals, record.contest?.rivals ?? [])
  const next = isSame && rivals.length > 1 ? record : withRivals(record, rivals, wall)
  const contest = next.contest ?? standing
  return {
    ...waiting,
    roles: rolesOfOthers(input, contest?.rivals ?? []),
    contest,
    write: writeOf(next, input),
  }
}

/**
 * Decides while there is no stored contest. `eligible` are the instances that could oppose a
 * promotion, and `claimants` those of them that claim the role.
 */
function decideSuccession(
  input: RoleInput,
  claimants: readonly Claimant[],
  eligible: readonly Candidate[],
): RoleDecision {
  const { candidates, record, recordSince, now } = input
  const [first] = claimants
  const rival = claimants.find(({ address }) => address !== first?.address)
  const isUnopposed = first !== undefined && rival === undefined
  const isUsable = isUnopposed && !first.seen.hasFailed && !isDemoted(first, candidates)
  const isRecorded = isUnopposed && isUndisputedPrimary(record, first.address)
  const isContested = claimsOverlap(claimants)

  const roles = rolesOfOthers(input, [])
  for (const { key, seen } of claimants) {
    roles.delete(key)
    const until = seen.expiresAt
    if (until <= now) continue
    if (isContested) roles.set(key, { role: 'contested', until })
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
  const lockout = isUsable && isRecorded ? first.seen.lockout : undefined
  const promoted = isAccepted ? withPrimary(record, first.address) : undefined
  const write = writeOf(promoted ?? withLockout(input, lockout?.since), input)
  return { roles, isPrimaryKept: lockout !== undefined, contest: undefined, write, outdated, since }
}

function isUndisputedPrimary(record: PrimaryRecord, address: string): boolean {
  const isDisputed = (record.contest ?? record.restored) !== undefined
  return address === record.primary && !isDisputed && !record.superseded.includes(address)
}

/** Returns the roles of the replicas, of the superseded claimants and of `rivals`. */
function rolesOfOthers(input: RoleInput, rivals: readonly Rival[]): Map<InstanceKey, TimedRole> {
  const { candidates, record, now, intervalMs } = input
  const roles = new Map<InstanceKey, TimedRole>()
  for (const { key, address, seen } of candidates) {
    if (seen?.role === undefined || seen.expiresAt <= now) continue
    const until = seen.expiresAt
    if (seen.role === 'replica') roles.set(key, { role: 'replica', until })
    else if (record.superseded.includes(address)) roles.set(key, { role: 'superseded', until })
  }
  const contested = { role: 'contested', until: now + EXPIRY_INTERVALS * intervalMs } as const
  for (const { address } of rivals) {
    const keys = candidates.filter((other) => other.address === address).map(({ key }) => key)
    for (const key of keys.length > 0 ? keys : keysOfAbsentRival(address)) {
      if (roles.get(key)?.role !== 'replica') roles.set(key, contested)
    }
  }
  return roles
}

/** Returns a key for a rival that is not registered, so that alerts last as long as the contest. */
function keysOfAbsentRival(address: string): readonly InstanceKey[] {
  const { ip, port } = splitRecordedAddress(address)
  try {
    return [instanceKey('persistent', parseHost(ip), parsePort(`${port}`), DEFAULT_CLUSTER)]
  } catch {
    // The address in the record is damaged. The contest stands nevertheless.
    return []
  }
}

function keysCheckedBefore(candidates: readonly Candidate[], time: number): readonly InstanceKey[] {
  return candidates.filter(({ seen }) => !seen || seen.startedAt < time).map(({ key }) => key)
}

/** Returns true if a check since the record was applied found a replica, and none a primary. */
function isReplica(address: string, { candidates, recordSince }: RoleInput): boolean {
  const results = candidates.filter((other) => other.address === address).map(({ seen }) => seen)
  if (results.some((seen) => seen?.role === 'primary')) return false
  return results.some((seen) => seen?.role === 'replica' && seen.startedAt >= recordSince)
}

function isSameRivals(a: readonly Rival[], b: readonly Rival[]): boolean {
  return a.length === b.length && a.every(({ address }, i) => address === b[i]?.address)
}

/** Returns the record with the start of the login rule, which is undefined if it keeps nobody. */
function withLockout(input: RoleInput, since: number | undefined): PrimaryRecord {
  const { candidates, record, recordSince, now, wall } = input
  const isStored = record.keptSince !== undefined
  const results = candidates.filter(({ address }) => address === record.primary)
  // Members whose results differ must not undo each other's writes without checking again.
  if (keysCheckedBefore(results, recordSince).length > 0) return record
  if (since === undefined) {
    // The first check after a start often cannot run, and only the record knows of the rule then.
    const isUntried = results.some(({ seen }) => seen?.untried !== undefined)
    return isStored && !isUntried ? { ...record, keptSince: undefined } : record
  }
  if (isStored || now - since < STORED_LOCKOUT_MS) return record
  return { ...record, keptSince: Math.floor(wall - (now - since)) }
}

/**
 * Returns the record without the marks of replicas and the oldest marks of absent addresses.
 * Returns undefined if that is the stored record.
 */
function writeOf(record: PrimaryRecord, input: RoleInput): PrimaryRecord | undefined {
  const registered = new Set(input.candidates.map(({ address }) => address))
  const absent = record.superseded.filter((address) => !registered.has(address))
  const dropped = new Set(absent.slice(0, -ABSENT_MARKS_MAX))
  const superseded = record.superseded.filter(
    (address) => !dropped.has(address) && !isReplica(address, input),
  )
  const isSame = record === input.record && superseded.length === record.superseded.length
  return isSame ? undefined : { ...record, superseded }
}
