/**
 * The path from the result of one check to the verdict on its instance. `routeResult` says whether
 * the result is this member's alone, or needs the opinions of its peers. Once the members agree,
 * `admitResult` says whether their result may be judged. `judgeCheck` then gives the verdict.
 */
import { isAboutToFall, type CheckState } from './check-verdict.ts'
import { thresholdsOf, type HealthCheck } from './check.ts'
import { hasResponded, needsOpinions, type Finding } from './opinions.ts'

export interface RouteFacts {
  readonly check: HealthCheck
  /** True if the instance was removed, or its check changed, while the check ran. */
  readonly isCancelled: boolean
  /** True if the check ran only to give a member an opinion. */
  readonly isOpinion: boolean
  readonly isInCluster: boolean
}

/**
 * - `drop`: the result only answers the members that have asked for it.
 * - `roles`: the result is a database's. The rules for roles merge those of all members.
 * - `ask_peers`: the application did not respond, and only this member's path may be broken.
 * - `count`: the result stands as it is.
 */
export type ResultRoute = 'drop' | 'roles' | 'ask_peers' | 'count'

export function routeResult(result: Finding, facts: RouteFacts): ResultRoute {
  if (facts.isCancelled || facts.isOpinion) return 'drop'
  if (facts.check.reportsRole === true) return 'roles'
  return facts.isInCluster && needsOpinions(result) ? 'ask_peers' : 'count'
}

export interface WitnessFacts {
  /** The number of peers that have given an opinion. */
  readonly peerOpinions: number
  /** The time since this member last heard from a majority of the members. */
  readonly majoritySilentMs: number
  /** The time since the check started. */
  readonly elapsedMs: number
}

/**
 * Returns true if this member may have been cut off during a failed check: no peer has given an
 * opinion, and no majority has been heard since the check started. Such a member counts failures
 * only at the steady pace, so that a short partition removes nothing.
 */
export function isUnwitnessed(facts: WitnessFacts): boolean {
  return facts.peerOpinions === 0 && facts.majoritySilentMs >= facts.elapsedMs
}

export interface AdmissionFacts {
  readonly check: HealthCheck
  readonly state: CheckState
  readonly isHealthy: boolean
  /** True if the instance was removed, or the result of a later check has been counted. */
  readonly isOutdated: boolean
  /** True if no checked host responded to any member when the check started. */
  readonly wasCutOff: boolean
}

/**
 * - `outdated`: the result is dropped.
 * - `untried`: no member could run the check. That is recorded, but says nothing of the instance.
 * - `excused`: the instance was silent while Cairn's own network was down, which does not count.
 * - `test_network`: this silence would make the instance unhealthy. It is judged once another host
 *   has shown that the network works.
 * - `judge`: the result is judged now.
 */
export type Admission = 'outdated' | 'untried' | 'excused' | 'test_network' | 'judge'

export function admitResult(agreed: Finding, facts: AdmissionFacts): Admission {
  if (facts.isOutdated) return 'outdated'
  if (agreed.outcome === 'untried') return 'untried'
  if (hasResponded(agreed)) return 'judge'
  if (facts.wasCutOff) return 'excused'
  const isLast = facts.isHealthy && isAboutToFall(facts.state, thresholdsOf(facts.check))
  return isLast ? 'test_network' : 'judge'
}
