// Which replicas follow a server that Cairn cannot identify. DNS does not depend on the result.
// It warns the operator while all is well, because the gap would otherwise show only in a
// switchback, when the primary's name stays empty.

import type { RoleCandidate } from './checked-role.ts'
import { judgeMarked } from './marks.ts'
import type { PrimaryRecord } from './primary-record.ts'
import { findSource } from './replication.ts'

/** Sources are briefly unknown during a failover, while the checks see different moments of it. */
const GRACE_MS = 30_000

/** Watches the replicas of one service. Times are monotonic. */
export class UnknownSources {
  /** Since when the source of each replica has been unknown, by address. */
  #since = new Map<string, number>()
  #reviewedAt = 0

  /** Judges the latest results. `primary` is undefined while the service has none. */
  review(
    primary: RoleCandidate | undefined,
    record: PrimaryRecord,
    candidates: readonly RoleCandidate[],
    now: number,
  ): void {
    const unknown = candidates.filter((each) => {
      return (
        primary !== undefined && each.isWithdrawn !== true && isUnknown(each, record, candidates)
      )
    })
    const before = this.#since
    this.#since = new Map(unknown.map(({ address }) => [address, before.get(address) ?? now]))
    this.#reviewedAt = now
  }

  list(): readonly string[] {
    const lasting = [...this.#since].filter(([, since]) => this.#reviewedAt - since >= GRACE_MS)
    return lasting.map(([address]) => address)
  }
}

/** Returns true if a switchback could depend on a replica's source, and Cairn cannot tell it. */
function isUnknown(
  replica: RoleCandidate,
  record: PrimaryRecord,
  candidates: readonly RoleCandidate[],
): boolean {
  const { seen, mergesData } = replica
  if (seen?.role !== 'replica') return false
  // For MySQL and MariaDB, the transactions decide a switchback, and the source does not matter.
  // Only a marked server needs to show a source, until it is seen to apply a change.
  if (mergesData === true) return judgeMarked(replica, record, candidates) === 'level'
  return seen.isReplicating === true && findSource(replica, candidates) === undefined
}
