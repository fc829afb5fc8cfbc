// Which replicas lastingly do not follow a working primary. DNS does not depend on the result.

import { isObstacle, judgeFollowing, type Obstacle } from './following.ts'
import type { RoleCandidate } from './checked-role.ts'

/** The time that a replica has to reconnect, or to be pointed to a new primary. */
const GRACE_MS = 30_000
/** A replica that restores from a WAL archive looks detached between two segments. */
const ARCHIVE_GRACE_MS = 3_600_000
/** A replica that cannot log in to its source looks connected for a moment at each attempt. */
const FLICKER_MS = 5_000
/** Positions alone do not count, because they cannot tell a delayed replica from a broken one. */
const BY_STATUS: ReadonlySet<Obstacle> = new Set(['detached', 'applier_stopped', 'other_source'])

export interface BrokenReplica {
  readonly address: string
  readonly obstacle: Obstacle
}

interface ReplicaHistory {
  /** True if the replica's last progress came without a connection. */
  usesArchive: boolean
  fault?:
    | { readonly obstacle: Obstacle; readonly since: number; readonly lastAt: number }
    | undefined
}

/** Watches the replicas of one service. Times are monotonic. */
export class BrokenReplicas {
  #primary: string | undefined
  #histories = new Map<string, ReplicaHistory>()

  /** Judges the latest results. `primary` is undefined while the service has none. */
  review(
    primary: RoleCandidate | undefined,
    candidates: readonly RoleCandidate[],
    now: number,
  ): void {
    const before = primary?.address === this.#primary ? this.#histories : undefined
    this.#primary = primary?.address
    this.#histories = new Map()
    if (primary?.seen?.role !== 'primary') return
    const { lineage } = primary.seen
    for (const replica of candidates) {
      const { address, seen, isWithdrawn } = replica
      if (seen?.role !== 'replica' || isWithdrawn === true) continue
      const history = before?.get(address) ?? { usesArchive: false }
      this.#histories.set(address, history)
      const isUnrelated = (seen.lineage ?? lineage) !== (lineage ?? seen.lineage)
      const following = isUnrelated
        ? 'unrelated'
        : judgeFollowing(replica, primary.address, candidates)
      if (!isObstacle(following)) {
        history.usesArchive = seen.isReplicating === false
        history.fault = undefined
      } else if (isUnrelated || BY_STATUS.has(following) || seen.isReplicating === false) {
        history.fault = { obstacle: following, since: history.fault?.since ?? now, lastAt: now }
      } else if (now - (history.fault?.lastAt ?? now) > FLICKER_MS) history.fault = undefined
    }
  }

  list(): readonly BrokenReplica[] {
    return [...this.#histories].flatMap(([address, { usesArchive, fault }]) => {
      if (fault === undefined) return []
      const { obstacle, since, lastAt } = fault
      const graceMs = usesArchive && obstacle === 'detached' ? ARCHIVE_GRACE_MS : GRACE_MS
      return lastAt - since < graceMs ? [] : { address, obstacle }
    })
  }
}
