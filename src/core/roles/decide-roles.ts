// The safety rules for database roles, as a pure function of check results and the stored record.
// Times are monotonic unless they are called wall-clock times.

import { DEFAULT_CLUSTER, instanceKey, parseHost, parsePort } from '../registry/ids.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { InstanceRole } from '../registry/roles.ts'
import { findObstacle, isReplica, withUpdatedMarks, type MarkInput } from './marks.ts'
import {
  claimantsAmong,
  claimsOverlap,
  isDemoted,
  EXPIRY_INTERVALS,
  type RoleCandidate,
  type Claimant,
} from './checked-role.ts'
import {
  distinctRivals,
  splitRecordedAddress,
  withLineage,
  withPrimary,
  withPromotedDrained,
  withRivals,
  type Contest,
  type PrimaryRecord,
  type Rival,
} from './primary-record.ts'
import { findOrigin, isStranger } from './replication.ts'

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
}

export interface RoleInput extends LoginRuleInput, MarkInput {
  /** The shortest interval of the service's checks. */
  readonly intervalMs: number
  /** The `contest` of the previous decision. It counts until the store has it or a later term. */
  readonly knownContest: Contest | undefined
}

interface TimedRole {
  readonly role: InstanceRole
  readonly until: number
}

export interface RoleDecision {
  /** The roles under the stored record. A primary appears only after `write` has been applied. */
  readonly roles: ReadonlyMap<InstanceKey, TimedRole>
  /** True if the primary in `roles` has its role only by the login rule. */
  readonly isPrimaryKept: boolean
  /** The undecided contest, stored or not. A sole rival is a successor that is not stored yet. */
  readonly contest: Contest | undefined
  /** The record to store, or undefined if it stays as it is. */
  readonly write: PrimaryRecord | undefined
  /** Instances whose results are too old to decide. They need a check that starts at `since`. */
  readonly outdated: readonly InstanceKey[]
  readonly since: number
}

type RequiredResults = Pick<RoleDecision, 'outdated' | 'since'>

/**
 * - `restored`: the record comes from a backup, and no check has confirmed its primary.
 * - `beginning`: two claims overlap for the first time.
 * - `standing`: a contest has begun, whether or not the store has it.
 */
type ContestPhase = 'none' | 'restored' | 'beginning' | 'standing'

/** What the claims to the primary's role amount to while no contest is stored. */
type Succession =
  | 'unclaimed'
  /** Only the recorded primary claims the role. */
  | 'primary'
  /** The same, but its check fails, or a later check of its address has found a replica. */
  | 'unusable_primary'
  /** Only one other address claims the role. */
  | 'successor'
  | 'unusable_successor'
  /** Several addresses claim it, but an outdated result may explain that, as in a switchover. */
  | 'opposed'
  /** Several addresses claim it at the same time. */
  | 'contested'

/** The states that newer results of the other instances could turn into a new primary. */
const UNSETTLED: ReadonlySet<Succession> = new Set(['successor', 'unusable_successor', 'opposed'])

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
  if (leaders.some(({ address, seen }) => isStranger(address, seen.lineage, input))) return true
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
export function isKeptByLoginRule(
  { address, seen }: RoleCandidate,
  input: LoginRuleInput,
): boolean {
  const { record, now, wall, keepMs } = input
  if (address !== record.primary || seen?.lockout === undefined) return false
  const { since, after } = seen.lockout
  const wasConfirmed =
    after === 'primary' || (after === 'nothing' && record.keptSince !== undefined)
  return wasConfirmed && Math.max(now - since, wall - (record.keptSince ?? wall)) < keepMs
}

/**
 * Treats a lockout of the recorded primary as a claim. If the login rule does not keep the primary,
 * the claim still blocks others: a copy that has the old password must not win by default.
 */
function withLockoutAsClaim(candidate: RoleCandidate, input: RoleInput): RoleCandidate {
  const { address, seen } = candidate
  if (address !== input.record.primary) return candidate
  if (seen?.lockout === undefined || seen.lockout.after === 'replica') return candidate
  const hasFailed = !isKeptByLoginRule(candidate, input)
  return { ...candidate, seen: { ...seen, role: 'primary', hasFailed, since: seen.lockout.since } }
}

/**
 * Removes the role of a rival that is read-only because it restarted during the contest. A MySQL
 * primary usually starts that way, and must not hand the name to its rival by doing so.
 */
function withoutRoleFromRestart(candidate: RoleCandidate, input: RoleInput): RoleCandidate {
  const { address, seen } = candidate
  const contest = unstoredContest(input) ?? input.record.contest
  if (seen?.detachedBootAt === undefined || contest === undefined) return candidate
  const hasRestarted = input.now - seen.detachedBootAt <= input.wall - contest.since
  const isRival = contest.rivals.some((rival) => rival.address === address)
  if (!hasRestarted || !isRival || hasPrimaryTakenSides(input)) return candidate
  return { ...candidate, seen: { ...seen, role: undefined } }
}

/** Returns true if the recorded primary is a claimant with a replica, or a replica of one. */
function hasPrimaryTakenSides({ candidates, record }: RoleInput): boolean {
  return candidates.some((each) => {
    const origin = each.seen?.role === 'replica' ? findOrigin(each, candidates) : undefined
    return (
      origin?.seen?.role === 'primary' && [origin.address, each.address].includes(record.primary)
    )
  })
}

/** Returns the successor that the store has not accepted yet, unless it has become a replica. */
function unstoredClaim(input: RoleInput): Contest | undefined {
  const contest = unstoredContest(input)
  const [only, second] = contest?.rivals ?? []
  return only && !second && !isReplica(only.address, input) ? contest : undefined
}

/** Returns the contest that has begun. An unstored claim becomes a contest once it is opposed. */
function standingContest(input: RoleInput, claimants: readonly Claimant[]): Contest | undefined {
  const contest = unstoredContest(input) ?? input.record.contest
  if (contest?.rivals.length !== 1) return contest
  // While the successor still claims the role, another claim may only be an outdated result.
  const isSilent = claimants.every(({ address }) => address !== contest.rivals[0]?.address)
  return isSilent && claimants.length > 0 ? unstoredClaim(input) : undefined
}

function contestPhaseOf(
  { record }: RoleInput,
  standing: Contest | undefined,
  claimants: readonly Claimant[],
): ContestPhase {
  if (standing !== undefined) return 'standing'
  if (record.restored !== undefined) return 'restored'
  return claimsOverlap(claimants) ? 'beginning' : 'none'
}

/** Decides while a contest or a restore is unresolved. Returns undefined if neither is. */
function decideContest(input: RoleInput, claimants: readonly Claimant[]): RoleDecision | undefined {
  const standing = standingContest(input, claimants)
  const phase = contestPhaseOf(input, standing, claimants)
  if (phase === 'none') return undefined
  if (phase === 'restored') return decideRestore(input, claimants)
  const leavers = input.candidates.filter(({ address, seen }) => {
    return seen?.role === 'replica' && standing?.rivals.some((each) => each.address === address)
  })
  return decideRivals(input, claimants, standing, resultsAfter(leavers, input))
}

/** A decision uses only results that are newer than the record, and than its `causes`. */
function resultsAfter(causes: readonly RoleCandidate[], input: RoleInput): RequiredResults {
  const { candidates, recordSince } = input
  const since = Math.max(recordSince, ...causes.map(({ seen }) => seen?.since ?? recordSince))
  return { outdated: keysCheckedBefore(candidates, since), since }
}

/** Confirms the primary of a backup, or begins a contest with its challenger. */
function decideRestore(input: RoleInput, claimants: readonly Claimant[]): RoleDecision | undefined {
  const { candidates, record } = input
  const challenger = claimants.findLast(({ address }) => address !== record.primary)
  const required = resultsAfter(challenger ? [challenger] : [], input)
  const isCurrent = required.outdated.length === 0
  const isUntried = candidates.some(({ address, seen }) => {
    return address === record.primary && seen?.untried !== undefined
  })
  if (isCurrent && challenger && !isUntried) {
    return decideRivals(input, claimants, undefined, required)
  }
  const isConfirmed = isCurrent && !challenger && claimants.some(({ seen }) => !seen.hasFailed)
  const write = writeOf(isConfirmed ? { ...record, restored: undefined } : record, input)
  const roles = rolesOfOthers(input, [])
  return { ...required, isPrimaryKept: false, roles, contest: undefined, write }
}

/** Updates a contest's rivals. Returns undefined if it has ended before it was stored. */
function decideRivals(
  input: RoleInput,
  claimants: readonly Claimant[],
  standing: Contest | undefined,
  { outdated, since }: RequiredResults,
): RoleDecision | undefined {
  const { record, wall } = input
  const isRestored = record.restored !== undefined
  const isRecorded = ({ address }: Pick<Rival, 'address'>): boolean => address === record.primary
  const claims = claimants.map(rivalOf)
  const founders = isRestored ? [{ address: record.primary }] : claims.filter(isRecorded)
  const joined = distinctRivals([...(standing?.rivals ?? founders), ...claims])
  const rivals = outdated.length > 0 ? joined : remainingRivals(joined, input)
  const isStored = record.contest !== undefined || isRestored
  if (!isStored && rivals.every(isRecorded)) return undefined
  const isSame = isSameRivals(rivals, record.contest?.rivals ?? [])
  const next = isSame && rivals.length > 1 ? record : withRivals(record, rivals, wall)
  // An unstored contest keeps its start, by which restarts are judged.
  const contest = next.contest
    ? { ...next.contest, since: standing?.since ?? next.contest.since }
    : standing
  return {
    outdated,
    since,
    isPrimaryKept: false,
    roles: rolesOfOthers(input, contest?.rivals ?? []),
    contest,
    write: writeOf(next === record || !next.contest ? next : { ...next, contest }, input),
  }
}

function rivalOf({ address, seen }: Claimant): Rival {
  return { address, evidence: seen.evidence }
}

/**
 * Removes the rivals that have given up, by becoming a replica or by retiring. A rival that only
 * fails, restarts or disappears has not given up.
 */
function remainingRivals(joined: readonly Rival[], input: RoleInput): readonly Rival[] {
  const { candidates, record } = input
  const rivals = joined.filter(
    ({ address }) => !isReplica(address, input) && !hasRetired(address, input),
  )
  const mayBeForeign = rivals.every(({ address, evidence }) => {
    const seen = candidates.find((each) => each.address === address)?.seen
    // A rival that is out of sight may have been rebuilt.
    if (seen?.role === undefined) return record.lineage !== undefined && address !== record.primary
    return isStranger(address, seen.lineage ?? evidence?.systemId, input)
  })
  // A stranger does not win by default, but only by an operator's removal of the primary.
  const isKept = rivals.length > 0 && mayBeForeign && !record.superseded.includes(record.primary)
  return isKept ? [{ address: record.primary }, ...rivals] : rivals
}

/**
 * Returns true if the recorded primary was drained before the contest began, and has stopped.
 *
 * This ends a planned switchover with Redis Sentinel, which leaves the old primary writable. The
 * drain shows that the operator wants to leave this server, and has kept the name from sending it
 * writes that its rival lacks. Only a refused connection shows a stop, because a server that times
 * out may still be running.
 */
function hasRetired(address: string, { candidates, record }: RoleInput): boolean {
  const { primary, contest, restored } = record
  if (address !== primary || contest === undefined || restored !== undefined) return false
  const results = candidates.filter((each) => each.address === address)
  return (
    results.length > 0 &&
    results.every(
      ({ drainedAt = Infinity, seen }) => drainedAt < contest.since && seen?.error === 'refused',
    )
  )
}

/**
 * Decides while there is no stored contest. `eligible` are the instances that could oppose a
 * promotion, and `claimants` those of them that claim the role.
 */
function decideSuccession(
  input: RoleInput,
  claimants: readonly Claimant[],
  eligible: readonly RoleCandidate[],
): RoleDecision {
  const { recordSince, now } = input
  const [first] = claimants
  const rival = claimants.find(({ address }) => address !== first?.address)
  const state = successionOf(input, claimants)

  const roles = rolesOfOthers(input, [])
  for (const { key, seen } of claimants) {
    roles.delete(key)
    const until = seen.expiresAt
    if (until <= now) continue
    if (state === 'contested') roles.set(key, { role: 'contested', until })
    else if (state === 'primary' && key === first?.key) roles.set(key, { role: 'primary', until })
  }

  const since = Math.max(recordSince, (rival ?? first)?.seen.since ?? recordSince)
  const outdated = (UNSETTLED.has(state) ? eligible : [])
    .filter(({ key, seen }) => {
      const isSoleClaim = state !== 'opposed' && key === first?.key
      return seen === undefined || seen.startedAt < (isSoleClaim ? recordSince : since)
    })
    .map(({ key }) => key)
  const primary = state === 'primary' ? first?.seen : undefined
  const decision = { roles, isPrimaryKept: primary?.lockout !== undefined, outdated, since }
  if (state === 'successor' && outdated.length === 0 && first && first.seen.expiresAt > now) {
    return { ...decision, ...acceptClaim(first, input) }
  }
  const lineage = primary && primary.startedAt >= recordSince ? primary.lineage : undefined
  const next = withLineage(withLockout(input, primary?.lockout?.since), lineage)
  return { ...decision, contest: unstoredClaim(input), write: writeOf(next, input) }
}

function successionOf(
  { candidates, record }: RoleInput,
  claimants: readonly Claimant[],
): Succession {
  const [first] = claimants
  if (first === undefined) return 'unclaimed'
  if (claimsOverlap(claimants)) return 'contested'
  if (claimants.some(({ address }) => address !== first.address)) return 'opposed'
  const isUsable = !first.seen.hasFailed && !isDemoted(first, candidates)
  if (isUndisputedPrimary(record, first.address)) return isUsable ? 'primary' : 'unusable_primary'
  return isUsable ? 'successor' : 'unusable_successor'
}

/** Makes a sole claimant the primary's successor, or its rival if it is a stranger. */
function acceptClaim(
  claimant: Claimant,
  input: RoleInput,
): Pick<RoleDecision, 'contest' | 'write'> {
  const { record, wall } = input
  const { address, seen } = claimant
  if (isStranger(address, seen.lineage, input)) {
    const next = withRivals(record, [{ address: record.primary }, rivalOf(claimant)], wall)
    return { contest: next.contest, write: writeOf(next, input) }
  }
  const next = withLineage(withPrimary(record, address), seen.lineage)
  const claim = { term: next.term, since: Math.floor(wall), rivals: [rivalOf(claimant)] }
  // A manager remembers its leader itself.
  return { contest: seen.isManaged === true ? undefined : claim, write: writeOf(next, input) }
}

function isUndisputedPrimary(record: PrimaryRecord, address: string): boolean {
  const isDisputed = (record.contest ?? record.restored) !== undefined
  return address === record.primary && !isDisputed && !record.superseded.includes(address)
}

/** Returns the roles of the replicas, of the superseded claimants and of `rivals`. */
function rolesOfOthers(input: RoleInput, rivals: readonly Rival[]): Map<InstanceKey, TimedRole> {
  const { candidates, record, now, intervalMs } = input
  const roles = new Map<InstanceKey, TimedRole>()
  for (const candidate of candidates) {
    const { key, address, seen } = candidate
    if (seen?.role === undefined || seen.expiresAt <= now) continue
    const until = seen.expiresAt
    const isMarked = record.superseded.includes(address)
    if (seen.role === 'primary' && isMarked) roles.set(key, { role: 'superseded', until })
    if (seen.role === 'replica' && findObstacle(candidate, record, candidates) === undefined) {
      roles.set(key, { role: 'replica', until })
    }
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

function keysCheckedBefore(
  candidates: readonly RoleCandidate[],
  time: number,
): readonly InstanceKey[] {
  return candidates.filter(({ seen }) => !seen || seen.startedAt < time).map(({ key }) => key)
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
    // After a start, only the record knows of the rule. It must outlast a first check that cannot
    // run, or whose rejection the server delays.
    const isOpen = results.some(
      ({ seen }) => (seen?.untried ?? seen?.beforePendingLogin) !== undefined,
    )
    return isStored && !isOpen ? { ...record, keptSince: undefined } : record
  }
  if (isStored || now - since < STORED_LOCKOUT_MS) return record
  return { ...record, keptSince: Math.floor(wall - (now - since)) }
}

/** Returns the record with updated marks, or undefined if that is the stored record. */
function writeOf(record: PrimaryRecord, input: RoleInput): PrimaryRecord | undefined {
  const isWithdrawn = input.candidates.some(
    (each) => each.address === record.primary && each.isWithdrawn === true,
  )
  const next = withUpdatedMarks(withPromotedDrained(record, input.record, isWithdrawn), input)
  return next === input.record ? undefined : next
}
