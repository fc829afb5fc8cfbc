import { DEAD_MS, SUSPECT_MS } from '../cluster/timing.ts'
import { DEFAULT_LEASE_TIMES } from '../registry/lease-times.ts'

/** Beyond this number, the two oldest gaps become one, which can only shorten a silence. */
export const GAPS_MAX = 32

export interface Gap {
  readonly from: number
  readonly to: number
}

/**
 * The time in which one server has read everything that clients sent it on one channel. Times are
 * monotonic, by the clock of the member that holds the value.
 */
export interface Hearing {
  /**
   * The last time at which overload or repeated stalls may have lost a request. Nothing counts
   * before it. Adding up the calm moments would not do, because a client's attempts can miss every
   * one of them.
   */
  readonly since: number
  /** The stalls, and the periods in which requests waited until clients gave up. Oldest first. */
  readonly gaps: readonly Gap[]
  /**
   * The age of the oldest unread request, by which the hearing ends before the present. Infinity
   * for a peer that has not reported yet.
   */
  readonly lagMs: number
  /** When a peer last reported this hearing. Infinity for the server's own. */
  readonly reportedAt: number
}

export const FULL_HEARING: Hearing = { since: -Infinity, gaps: [], lagMs: 0, reportedAt: Infinity }

/** Returns true for the hearing of a dead peer, whose clients must turn to other members. */
export function isLost({ reportedAt }: Hearing, now: number): boolean {
  return now - reportedAt >= DEAD_MS
}

/** Returns the hearing of an ended process, which may not have reported its last heartbeat. */
export function ended(hearing: Hearing): Hearing {
  const { reportedAt: from, gaps } = hearing
  const to = Math.max(from + DEFAULT_LEASE_TIMES.intervalMs, gaps.at(-1)?.to ?? from)
  return withGap({ ...hearing, lagMs: 0 }, { from, to })
}

/** Returns how much of the time from `at` to `now` lies in a hearing. */
export function heardMs(hearing: Hearing, at: number, now: number): number {
  const start = Math.max(at, hearing.since)
  const { lagMs, gaps } = isLost(hearing, now) ? ended(hearing) : hearing
  // A peer whose reports are overdue may have read a heartbeat since the last one.
  const unreportedMs = now - hearing.reportedAt
  const isSuspect = unreportedMs >= SUSPECT_MS && !isLost(hearing, now)
  let ms = now - start - lagMs - (isSuspect ? unreportedMs : 0)
  for (const { from, to } of gaps) {
    ms -= Math.max(0, Math.min(to, now) - Math.max(from, start))
  }
  return ms
}

/** Adds a gap, which must not end before the last one. */
export function withGap(hearing: Hearing, { from, to }: Gap): Hearing {
  const earlier = hearing.gaps.filter((gap) => gap.to < from)
  const start = Math.min(from, hearing.gaps[earlier.length]?.from ?? from)
  const gaps = [...earlier, { from: start, to }]
  const [oldest, next] = gaps
  if (gaps.length > GAPS_MAX && oldest && next) {
    gaps.splice(0, 2, { from: next.from - (oldest.to - oldest.from), to: next.to })
  }
  return { ...hearing, gaps }
}
