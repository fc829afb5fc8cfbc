/**
 * The verdict on an instance's health check. `CheckResults` gathers the members' opinions on a
 * check, and `judgeCheck` says what their result means for the instance.
 */
import type { Instance } from '../registry/instance.ts'
import { hasNewFailure, healthChangeOf, updateStreak, type CheckStreak } from './check-streak.ts'
import type { CheckThresholds, ProbeResult } from './check.ts'
import { FORBIDDEN, NAME_NOT_FOUND } from './opinions.ts'

/** What a member's checks have shown since it became responsible for an instance. */
export interface CheckState {
  /**
   * - `undecided`: the instance has its health from disk or from a peer. This member does not
   *   vouch for it.
   * - `failure_in_doubt`: as `undecided`, but the instance was unhealthy when the checks began
   *   anew. It may have failed only because this member was cut off, so it is checked sooner.
   * - `decided`: the results have changed or confirmed the health. This phase does not end.
   */
  readonly phase: 'undecided' | 'failure_in_doubt' | 'decided'
  readonly streak: Readonly<CheckStreak>
  /** The number of results, without those of checks that could not run. */
  readonly counted: number
}

export interface CheckVerdict {
  readonly state: CheckState
  /** `down` also stands for a new reason of an instance that is down already. */
  readonly change: 'up' | 'down' | undefined
}

export const UNDECIDED: CheckState = {
  phase: 'undecided',
  streak: { passed: 0, failed: 0 },
  counted: 0,
}

/**
 * Returns the state in which a member repeats its first checks, such as after a stall. `failed` is
 * the number of a healthy instance's latest failures that still count.
 */
export function restartedState(isHealthy: boolean, failed: number = 0): CheckState {
  if (!isHealthy) return { ...UNDECIDED, phase: 'failure_in_doubt' }
  return { ...UNDECIDED, streak: { passed: 0, failed } }
}

/** Forgets the latest failures, which a member's loss of its network may have caused. */
export function withoutFailures(state: CheckState): CheckState {
  return { ...state, streak: { ...state.streak, failed: 0 } }
}

/** Forgets the latest successes, which an earlier run of the instance's program may have had. */
export function withoutSuccesses(state: CheckState): CheckState {
  return { ...state, streak: { ...state.streak, passed: 0 } }
}

export function judgeCheck(
  before: CheckState,
  result: ProbeResult,
  instance: Instance,
  thresholds: CheckThresholds,
): CheckVerdict {
  if (result.outcome === 'untried') {
    // An instance that may not be checked is like one without a check.
    const phase = result.error === FORBIDDEN ? 'decided' : before.phase
    return { state: { ...before, phase }, change: undefined }
  }
  const streak = { ...before.streak }
  updateStreak(streak, result)
  const counted = before.counted + 1
  const change = healthChangeOf(streak, instance, thresholds)
  const isDecided = change !== undefined || confirmsHealth(instance, result, counted, thresholds)
  return {
    state: { phase: isDecided ? 'decided' : before.phase, streak, counted },
    change: change ?? (hasNewFailure(instance, result) ? 'down' : undefined),
  }
}

/** Returns true if one more failed check completes the streak that makes an instance unhealthy. */
export function isAboutToFall({ streak }: CheckState, { fall }: CheckThresholds): boolean {
  return streak.failed + 1 >= fall
}

/** Makes a lost host name a failure. The check of a name that never resolved stays untried. */
export function judgeName(result: ProbeResult, hasResolved: () => boolean): ProbeResult {
  const isNotFound = result.error === NAME_NOT_FOUND && result.outcome === 'untried'
  return isNotFound && hasResolved() ? { ...result, outcome: 'failed' } : result
}

/**
 * Returns true if a result agrees with an instance's health, and `count` results would have
 * sufficed to decide that health. They need not be consecutive, or a flaky instance would stay
 * undecided for ever.
 */
function confirmsHealth(
  { down }: Instance,
  { outcome }: ProbeResult,
  count: number,
  { rise, fall }: CheckThresholds,
): boolean {
  return outcome === 'passed'
    ? down !== 'checks' && count >= rise
    : down !== undefined && count >= fall
}
