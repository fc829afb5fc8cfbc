// Superseded marks keep the primary's name from a server that lacks the primary's data.
//
// The record puts each server of a service in one of three states:
//
// - The recorded primary. DNS returns it while it claims the role. The state ends when Cairn
//   accepts a successor, or when a contest or an operator names another server. The former primary
//   is then marked (`withPrimary`).
// - Unmarked. Cairn takes the server for a copy of the primary, so its claim to the role can make
//   it the successor. The state ends with that, or with a mark if the server is seen to replicate
//   from a marked claimant (`isMisled`).
// - Marked, which the manual calls superseded. The server may lack writes that clients have made
//   through the name, so its claim counts for nothing. The state ends in one of three ways: the
//   server follows the primary (`hasRejoined`), the primary follows the server and has no write
//   that the server lacks (`hasPrimaryJoined`), or an operator decides (`operator-decisions.ts`).
//
// A mark that has ended does not come back when replication stops later, as it does in every
// switchover. `BrokenReplicas` and `max_lag` watch such a server like any other replica.

import { isObstacle, judgeFollowing, type Following, type Obstacle } from './following.ts'
import type { RoleCandidate } from './checked-role.ts'
import { isBeyond } from './log-position.ts'
import type { PrimaryRecord } from './primary-record.ts'
import { findOrigin } from './replication.ts'

/** Maximum number of superseded marks for addresses that are no longer registered. */
const ABSENT_MARKS_MAX = 32

export interface MarkInput {
  readonly candidates: readonly RoleCandidate[]
  /** When this member applied the record. Earlier results must not change the record. */
  readonly recordSince: number
}

/** Returns true if a check since the record was applied found a replica, and none a primary. */
export function isReplica(address: string, { candidates, recordSince }: MarkInput): boolean {
  const results = candidates.filter((other) => other.address === address).map(({ seen }) => seen)
  if (results.some((seen) => seen?.role === 'primary')) return false
  return results.some((seen) => seen?.role === 'replica' && seen.startedAt >= recordSince)
}

/** Returns why a marked, read-only server gets no role, or undefined for any other server. */
export function findObstacle(
  server: RoleCandidate,
  record: PrimaryRecord,
  candidates: readonly RoleCandidate[],
): Obstacle | undefined {
  const following = judgeMarked(server, record, candidates)
  if (following === 'first_sign') return 'unproven'
  return following !== undefined && isObstacle(following) ? following : undefined
}

/**
 * Judges whether a marked server that is read-only follows the primary. Returns undefined for any
 * other server. The applier of a diverged server also runs, until it meets its first conflict. A
 * running applier is therefore only a `first_sign`, until the next check finds it running too.
 */
export function judgeMarked(
  server: RoleCandidate,
  { primary, superseded }: PrimaryRecord,
  candidates: readonly RoleCandidate[],
): Following | 'first_sign' | undefined {
  const { address, seen } = server
  if (seen?.role !== 'replica' || !superseded.includes(address)) return undefined
  const following = judgeFollowing(server, primary, candidates)
  const hasJustBegun = seen.isApplying === true && seen.wasApplying !== true
  return following === 'follows' && hasJustBegun ? 'first_sign' : following
}

/**
 * Returns the record after its marks have followed the data, or the same record. Old marks of
 * absent addresses are dropped.
 */
export function withUpdatedMarks(record: PrimaryRecord, input: MarkInput): PrimaryRecord {
  const { primary, superseded } = record
  if (superseded.length === 0) return record
  const { candidates, recordSince } = input
  const markedClaimants = candidates.filter(({ address, seen }) => {
    return seen?.role === 'primary' && superseded.includes(address)
  })
  const marks = new Set(superseded)
  for (const replica of candidates) {
    const { address, seen } = replica
    if (seen?.role !== 'replica' || seen.startedAt < recordSince) continue
    if (isReplica(address, input) && hasRejoined(replica, record, candidates)) marks.delete(address)
    for (const claimant of markedClaimants.filter((each) => haveRolesTogether(replica, each))) {
      if (address === primary) {
        if (hasPrimaryJoined(replica, claimant, candidates)) marks.delete(claimant.address)
      } else if (isMisled(replica, claimant, record, candidates)) marks.add(address)
    }
  }
  const next = limitAbsent([...marks], candidates)
  return next.join() === superseded.join() ? record : { ...record, superseded: next }
}

/** Returns true if each server was checked after the other had taken its present role. */
function haveRolesTogether({ seen: a }: RoleCandidate, { seen: b }: RoleCandidate): boolean {
  return a !== undefined && b !== undefined && a.startedAt >= b.since && b.startedAt >= a.since
}

/**
 * Returns true if a marked server has become a replica of the primary.
 *
 * Under an idle primary, equal positions may be all that a check can see. They suffice for a
 * PostgreSQL server whose sources lead to the primary. A MySQL server is also level if it was only
 * made read-only, or has stopped its applier. Any server but the first kind therefore keeps its
 * mark until it applies a change, although it may serve reads for as long as it is level.
 */
function hasRejoined(
  server: RoleCandidate,
  record: PrimaryRecord,
  candidates: readonly RoleCandidate[],
): boolean {
  const following = judgeMarked(server, record, candidates)
  if (following !== 'level') return following === 'follows'
  return server.mergesData !== true && findOrigin(server, candidates)?.address === record.primary
}

/** Returns true if a replica takes its data from a marked claimant, instead of from the primary. */
function isMisled(
  replica: RoleCandidate,
  claimant: RoleCandidate,
  { primary }: PrimaryRecord,
  candidates: readonly RoleCandidate[],
): boolean {
  const origin = findOrigin(replica, candidates)
  return origin?.address === claimant.address && claimant.address !== primary
}

/**
 * Returns true if the recorded primary, which is read-only, has become a replica of a marked
 * claimant that has all its data.
 *
 * A PostgreSQL or Redis server can follow only after its data has been replaced by the source's,
 * so it is enough to know the source. A MySQL or MariaDB server keeps its own writes, and follows
 * an old source by accident if it restarts with the settings from before its promotion. There, the
 * transactions decide, and a server that does not show its transactions proves nothing.
 */
function hasPrimaryJoined(
  primary: RoleCandidate,
  claimant: RoleCandidate,
  candidates: readonly RoleCandidate[],
): boolean {
  if (isObstacle(judgeFollowing(primary, claimant.address, candidates))) return false
  if (primary.mergesData !== true) {
    return findOrigin(primary, candidates)?.address === claimant.address
  }
  const own = primary.seen?.lastWrites
  const ofClaimant = claimant.seen?.lastWrites
  return own !== undefined && ofClaimant !== undefined && !isBeyond(own, ofClaimant)
}

/** A marked claimant that lacks transactions of the recorded primary. */
export interface MissingWrites {
  readonly address: string
  readonly primary: string
  /** True if the recorded primary is read-only, which leaves the name empty. */
  readonly isPrimaryReadOnly: boolean
}

/** Lists the marked claimants whose checks prove that they lack writes of the recorded primary. */
export function findMissingWrites(
  { primary, superseded }: PrimaryRecord,
  candidates: readonly RoleCandidate[],
): readonly MissingWrites[] {
  const ofPrimary = candidates.find(({ address }) => address === primary)?.seen
  const writes = ofPrimary?.lastWrites
  if (writes === undefined) return []
  const isPrimaryReadOnly = ofPrimary?.role === 'replica'
  return candidates.flatMap(({ address, seen }) => {
    if (address === primary || seen?.role !== 'primary' || !superseded.includes(address)) return []
    const isLacking = seen.lastWrites !== undefined && isBeyond(writes, seen.lastWrites)
    return isLacking ? { address, primary, isPrimaryReadOnly } : []
  })
}

function limitAbsent(
  addresses: readonly string[],
  candidates: readonly RoleCandidate[],
): readonly string[] {
  const registered = new Set(candidates.map(({ address }) => address))
  const absent = addresses.filter((each) => !registered.has(each))
  const dropped = new Set(absent.slice(0, -ABSENT_MARKS_MAX))
  return addresses.filter((each) => !dropped.has(each))
}
