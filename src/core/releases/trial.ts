/**
 * The results of trying one instance during a release. A trial has the thresholds of its check. If
 * one result decided, a single slip among a thousand instances would hold up the switch for ever,
 * and a single lucky response would let a broken instance in.
 */
import type { CheckThresholds } from '../health/check.ts'
import type { Finding } from '../health/opinions.ts'

/**
 * - `untried`: there is no result yet.
 * - `passing`: the latest results are successes, but fewer than `rise`.
 * - `passed`: there were `rise` successes in a row, and not `fall` failures in a row since.
 * - `failed`: the instance has not passed, and its latest result is a failure.
 * - `unchecked`: no check runs or may run on the instance.
 */
export type TrialOutcome = 'untried' | 'passing' | 'passed' | 'failed' | 'unchecked'

export interface TrialState {
  readonly outcome: TrialOutcome
  /** The numbers of the latest successes and failures in a row. At least one of them is 0. */
  readonly successes: number
  readonly failures: number
  /** The error code of the latest result, or ''. */
  readonly error: string
}

export const UNTRIED: TrialState = { outcome: 'untried', successes: 0, failures: 0, error: '' }

/** Returns the state of an instance that cannot be tried. `error` is the reason, or ''. */
export function uncheckedTrial(error: string): TrialState {
  return { ...UNTRIED, outcome: 'unchecked', error }
}

/** Returns the state after one more result. */
export function addTrialResult(
  before: TrialState,
  { outcome, error }: Finding,
  { rise, fall }: CheckThresholds,
): TrialState {
  const hasPassed = before.outcome === 'passed'
  if (outcome === 'passed') {
    const successes = before.successes + 1
    const isEnough = hasPassed || successes >= rise
    return { outcome: isEnough ? 'passed' : 'passing', successes, failures: 0, error: '' }
  }
  const failures = before.failures + 1
  const isForgiven = hasPassed && failures < fall
  return { outcome: isForgiven ? 'passed' : 'failed', successes: 0, failures, error }
}
