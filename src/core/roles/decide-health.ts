import {
  hasNewFailure,
  healthChangeOf,
  updateStreak,
  type CheckStreak,
} from '../health/check-streak.ts'
import { PASSED, type CheckThresholds, type ProbeResult } from '../health/check.ts'
import type { Instance } from '../registry/instance.ts'
import type { CheckedRole } from './checked-role.ts'

interface HealthInput {
  readonly instance: Instance
  readonly streak: Readonly<CheckStreak>
  readonly thresholds: CheckThresholds
  /** This member's result, if it has just arrived. Only those count towards `rise` and `fall`. */
  readonly own: ProbeResult | undefined
  /** The result, of any member, that counts in place of this member's. */
  readonly verdict: CheckedRole | undefined
  /** True if the login rule keeps the instance, so that its failed checks do not count. */
  readonly isKept: boolean
  readonly isHealthyOnPeer: boolean
}

interface HealthDecision {
  readonly streak: CheckStreak
  /** The result that changes the instance's health or its cause of failure, if any. */
  readonly change?: ProbeResult
}

/** Decides the health of a database under a role route. */
export function decideHealth(input: HealthInput): HealthDecision {
  const { instance, thresholds, own, verdict, isKept, isHealthyOnPeer } = input
  const streak = { ...input.streak }
  // A member that was stopped or cut off must not withhold the primary until its own next check.
  if (instance.down === 'checks' && isHealthyOnPeer && (verdict?.hasFailed === false || isKept)) {
    return { streak: { ...streak, failed: 0 }, change: PASSED }
  }
  // The checks that seemed to get no response were logins whose rejection came late.
  if (instance.down === 'checks' && instance.failure === 'no_answer' && isKept) {
    return { streak: { ...streak, failed: 0 }, change: PASSED }
  }
  const result = own && (verdict === undefined ? own : resultOf(verdict))
  if (result === undefined || result.outcome === 'untried') return { streak }
  updateStreak(streak, result)
  if (isKept && result.outcome !== 'passed') return { streak }
  const isChanged = healthChangeOf(streak, instance, thresholds) !== undefined
  return isChanged || hasNewFailure(instance, result) ? { streak, change: result } : { streak }
}

function resultOf({ hasFailed, error = '' }: CheckedRole): ProbeResult {
  return hasFailed ? { outcome: 'failed', error } : PASSED
}
