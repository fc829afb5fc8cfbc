// How superseded marks follow the data.

import { isObstacle, judgeFollowing, type Obstacle } from './following.ts'
import type { Candidate } from './checked-role.ts'
import type { PrimaryRecord } from './primary-record.ts'
import { findOrigin } from './replication.ts'

/** Maximum number of superseded marks for addresses that are no longer registered. */
const ABSENT_MARKS_MAX = 32

export interface MarkInput {
  readonly candidates: readonly Candidate[]
  /** When this member applied the record. Earlier results must not change the record. */
  readonly recordSince: number
}

/** Returns true if a check since the record was applied found a replica, and none a primary. */
export function isReplica(address: string, { candidates, recordSince }: MarkInput): boolean {
  const results = candidates.filter((other) => other.address === address).map(({ seen }) => seen)
  if (results.some((seen) => seen?.role === 'primary')) return false
  return results.some((seen) => seen?.role === 'replica' && seen.startedAt >= recordSince)
}

/**
 * Returns why a former primary that is read-only gets no role, or undefined for any other server.
 */
export function findObstacle(
  server: Candidate,
  { primary, superseded, onTrial = [] }: PrimaryRecord,
  candidates: readonly Candidate[],
): Obstacle | undefined {
  const isMarked = superseded.includes(server.address)
  if (server.seen?.role !== 'replica' || !(isMarked || onTrial.includes(server.address)))
    return undefined
  const following = judgeFollowing(server, primary, candidates)
  if (!isObstacle(following)) return undefined
  if (isMarked) return following
  // The loss of the primary disconnects its replicas, and must not end a trial. A replica's check
  // may show that loss before the primary's does, so its position decides.
  const withoutStatus = { ...server.seen, isReplicating: undefined, isApplying: undefined }
  const proof =
    following === 'detached'
      ? judgeFollowing({ ...server, seen: withoutStatus }, primary, candidates)
      : following
  const hasPrimary = candidates.some(
    ({ address, seen }) => address === primary && seen?.role === 'primary',
  )
  return hasPrimary && isObstacle(proof) && proof !== 'unproven' ? following : undefined
}

/**
 * Returns the record after its marks have followed the data, or the same record. A server loses its
 * mark if it follows the primary or the primary follows it. A replica of a marked claimant gets a
 * mark, and so does a server that fails its trial. Old marks of absent addresses are dropped.
 */
export function withUpdatedMarks(record: PrimaryRecord, input: MarkInput): PrimaryRecord {
  const { primary, superseded, onTrial = [] } = record
  if (superseded.length + onTrial.length === 0) return record
  const { candidates, recordSince } = input
  const marks = new Set(superseded)
  const trials = new Set(onTrial)
  for (const replica of candidates) {
    const { address, seen } = replica
    if (seen?.role !== 'replica' || seen.startedAt < recordSince) continue
    if ((marks.has(address) || trials.has(address)) && isReplica(address, input)) {
      const following = judgeFollowing(replica, primary, candidates)
      // The applier of a diverged server also runs, until it meets its first conflict.
      const isFirstSign = following === 'follows' && seen.isApplying === true && marks.has(address)
      if (following === 'level' || isFirstSign) trials.add(address)
      else if (following === 'follows') trials.delete(address)
      if (!isObstacle(following)) marks.delete(address)
      else if (findObstacle(replica, record, candidates)) marks.add(address)
    }
    const origin = findOrigin(replica, candidates)
    if (origin?.seen?.role !== 'primary' || !superseded.includes(origin.address)) continue
    if (seen.startedAt < origin.seen.since || origin.seen.startedAt < seen.since) continue
    if (address !== primary) {
      if (origin.address !== primary) marks.add(address)
    } else if (!isObstacle(judgeFollowing(replica, origin.address, candidates))) {
      marks.delete(origin.address)
    }
  }
  const nextMarks = limitAbsent([...marks], candidates)
  const nextTrials = limitAbsent(
    [...trials].filter((each) => each !== primary && !marks.has(each)),
    candidates,
  )
  if (nextMarks.join() === superseded.join() && nextTrials.join() === onTrial.join()) return record
  return {
    ...record,
    superseded: nextMarks,
    onTrial: nextTrials.length > 0 ? nextTrials : undefined,
  }
}

function limitAbsent(
  addresses: readonly string[],
  candidates: readonly Candidate[],
): readonly string[] {
  const registered = new Set(candidates.map(({ address }) => address))
  const absent = addresses.filter((each) => !registered.has(each))
  const dropped = new Set(absent.slice(0, -ABSENT_MARKS_MAX))
  return addresses.filter((each) => !dropped.has(each))
}
