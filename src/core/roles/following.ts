// Whether a read-only server applies the changes of a primary. One rule serves all databases: a
// visible status outranks positions, and positions outrank a mere connection.

import type { LogPosition } from '../health/check.ts'
import { intersect, isBeyond } from './log-position.ts'
import type { RoleCandidate, CheckedRole } from './checked-role.ts'
import { findOrigin } from './replication.ts'

/** Why a server does not count as a replica of the primary, each with the end of a sentence. */
export const OBSTACLE_TEXTS = {
  detached: 'it replicates nothing',
  applier_stopped: 'it has stopped applying changes',
  other_source: 'its source does not lead to the primary',
  diverged: 'it has changes that the primary lacks, and does not follow the primary',
  unrelated: 'it is a copy of another database than the primary',
  behind: "it lacks the primary's changes, and is not seen to apply them",
  unproven: 'no check has shown yet that it applies changes of the primary',
} as const
export type Obstacle = keyof typeof OBSTACLE_TEXTS

/** `level` means that only equal positions speak for the server, as under an idle primary. */
export type Following = 'follows' | 'level' | Obstacle

export function isObstacle(following: Following): following is Obstacle {
  return following !== 'follows' && following !== 'level'
}

/** Judges whether a replica applies the changes of the server at the address `primary`. */
export function judgeFollowing(
  replica: RoleCandidate,
  primary: string,
  candidates: readonly RoleCandidate[],
): Following {
  const { seen } = replica
  if (seen === undefined) return 'unproven'
  if (seen.isApplying === false) return seen.isReplicating === true ? 'applier_stopped' : 'detached'
  const origin = findOrigin(replica, candidates)?.address
  const isDetached = seen.isReplicating === false
  if (!isDetached && (origin ?? primary) !== primary) return 'other_source'
  if (seen.isApplying === true) return 'follows'
  // Without a status and a position, only a missing connection speaks against the server.
  if (seen.position === undefined) return isDetached ? 'detached' : 'follows'
  const claimants = candidates.filter((each) => each.seen?.role === 'primary')
  const leader = claimants.find(({ address }) => address === primary)?.seen
  if (leader?.position === undefined) return 'unproven'
  if ((seen.lineage ?? leader.lineage) !== (leader.lineage ?? seen.lineage)) return 'diverged'
  // Progress does not show its source while another server takes writes too.
  const isOnlySource = origin === primary || claimants.every(({ address }) => address === primary)
  if (isOnlySource && hasGained(seen, leader.position)) return 'follows'
  const compared = comparePositions(seen, leader)
  return isDetached && compared !== 'diverged' ? 'detached' : compared
}

/** Returns true if a replica has applied a change of the primary since its preceding check. */
function hasGained({ position = {}, previousPosition }: CheckedRole, goal: LogPosition): boolean {
  return previousPosition !== undefined && isBeyond(intersect(position, goal), previousPosition)
}

/** Judges a replica that has not gained on the primary. Either result may be the older one. */
function comparePositions(replica: CheckedRole, primary: CheckedRole): Following {
  const [own = {}, goal = {}] = [replica.position, primary.position]
  if (isBeyond(own, goal)) {
    return isBeyond(own, replica.previousPosition ?? {}) ? 'unproven' : 'diverged'
  }
  if (isBeyond(primary.previousPosition ?? {}, own)) return 'behind'
  if (isBeyond(goal, own) || !isBeyond(own, {})) return 'unproven'
  return hasSameWrites(replica, primary) ? 'level' : 'unproven'
}

/**
 * Returns true if two servers with equal positions have reached them by the same transactions.
 * MariaDB gives the same sequence number to different transactions of two servers.
 */
function hasSameWrites(replica: CheckedRole, primary: CheckedRole): boolean {
  if (replica.evidence?.position === primary.evidence?.position) return true
  // MySQL writes a GTID set differently on a replica that was attached after the first writes.
  const [own, goal] = [replica.lastWrites, primary.lastWrites]
  return own !== undefined && goal !== undefined && !isBeyond(own, goal) && !isBeyond(goal, own)
}
