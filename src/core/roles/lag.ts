// The rule for `max_lag`, as pure functions. All times are monotonic.
//
// A replica's lag is the time since the primary was first seen beyond the replica's position. An
// idle primary therefore causes no lag, and the databases' clocks do not matter.

import type { LogPosition, Replication } from '../health/check.ts'
import { MAX_LAG_MAX_MS } from '../registry/checkers/checker.ts'
import { isBeyond } from './log-position.ts'

/** With this many samples, thinning makes a lag appear at most about a tenth smaller. */
const SAMPLES_MAX = 128

interface Sample {
  readonly position: LogPosition
  /** When the first result with this position arrived. */
  readonly at: number
}

/** What the checks of a primary have shown. */
export interface PrimaryProgress {
  /** The primary's positions in ascending order. Empty if it reports none. */
  readonly samples: readonly Sample[]
  /** When the latest check that found the primary started. */
  readonly confirmedAt: number
}

/** The verdicts that remove a replica from DNS. They are also the error codes of its checks. */
export const LAG_FAILURES = ['replica_lagging', 'replica_disconnected'] as const

export interface ReplicaState {
  /** Undefined if nothing shows that the replica has ever had current data. */
  readonly verdict: 'current' | (typeof LAG_FAILURES)[number] | undefined
  /** When the first of the consecutive results without a connection arrived. */
  readonly disconnectedAt?: number | undefined
  /** True if a check has failed since the verdict. The server may have been rebuilt meanwhile. */
  readonly wasAbsent?: boolean | undefined
}

/** The replication state that one check found at some moment between `startedAt` and `now`. */
export interface Reading extends Replication {
  readonly startedAt: number
  readonly now: number
}

/** Returns a primary's progress after one more check. */
export function advancePrimary(
  before: PrimaryProgress | undefined,
  { position, startedAt: confirmedAt, now }: Reading,
): PrimaryProgress {
  const samples = before?.samples ?? []
  const last = samples.at(-1)
  if (position === undefined) return { samples, confirmedAt }
  const sample = { position, at: now }
  // A server that has lost data has begun another history.
  if (last === undefined || isBeyond(last.position, position)) {
    return { samples: [sample], confirmedAt }
  }
  const hasMoved = isBeyond(position, last.position)
  return { samples: hasMoved ? thin([...samples, sample], now) : samples, confirmedAt }
}

/** Returns a replica's state after a check. `primary` is the confirmed primary, if there is one. */
export function judgeReplica(
  before: ReplicaState,
  reading: Reading,
  primary: PrimaryProgress | undefined,
  maxLagMs: number,
): ReplicaState {
  const { wasAbsent } = before
  if (reading.isConnected === false) {
    const disconnectedAt = before.disconnectedAt ?? reading.now
    // When a primary dies, its replicas notice first. Only a later check shows that it still runs.
    const isAtFault = primary !== undefined && primary.confirmedAt > disconnectedAt
    const verdict = isAtFault ? undefined : before.verdict
    return { verdict: verdict ?? 'replica_disconnected', disconnectedAt, wasAbsent }
  }
  if (primary === undefined) return { verdict: before.verdict, wasAbsent }
  const { position, startedAt } = reading
  const first = position && primary.samples.find((sample) => isBeyond(sample.position, position))
  if (first === undefined) return { verdict: 'current' }
  // A replica behind the oldest sample may lag by any time. It stays in DNS only if it has been
  // current until now, as most replicas have when a restart of Cairn discards the samples.
  const isLagUnknown = first === primary.samples[0]
  const wasCurrent = before.verdict === 'current' && wasAbsent !== true
  const isLagging = startedAt - first.at > maxLagMs || (isLagUnknown && !wasCurrent)
  return { verdict: isLagging ? 'replica_lagging' : 'current' }
}

/** Removes the sample whose loss changes a lag by the smallest share, if there are too many. */
function thin(samples: readonly Sample[], now: number): readonly Sample[] {
  if (samples.length <= SAMPLES_MAX) return samples
  if (now - (samples[1]?.at ?? now) > MAX_LAG_MAX_MS) return samples.slice(1)
  const shares = samples.map((_, index) => {
    const previous = samples[index - 1]
    const next = samples[index + 1]
    return previous && next ? (next.at - previous.at) / (now - previous.at + 1) : Infinity
  })
  return samples.toSpliced(shares.indexOf(Math.min(...shares)), 1)
}
