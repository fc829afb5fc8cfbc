/**
 * An instance's health changes only after several equal results. If those waited for the steady
 * interval, a dead instance would get requests for two more intervals. So a result that contradicts
 * the health is confirmed at once, and the steady load stays as it is.
 */
import { checkTypeOf } from '../registry/checkers/check-types.ts'
import { isTimeoutFailure } from '../registry/check-failures.ts'
import type { Instance } from '../registry/instance.ts'
import { healthChangeOf } from './check-streak.ts'
import { checkTimeoutMs, type HealthCheck, type ProbeResult } from './check.ts'
import { isFlapping, type Falls } from './falls.ts'

// The times from the start of a check to the start of the check that confirms its result.
/** A closed port is no hiccup of the program. */
const AFTER_REFUSAL_MS = 250
const AFTER_SUCCESS_MS = 500
/** Three timeouts span 3.6 s, which outlasts a garbage collection or a paused machine. */
const AFTER_FAILURE_MS = 1_200

export interface ConfirmationFacts {
  readonly check: HealthCheck
  readonly instance: Instance
  readonly falls: Falls
  readonly isShortOfCpu: boolean
  readonly now: number
}

/**
 * Returns how soon after its start a check is confirmed, or undefined if the next check keeps its
 * schedule. It keeps its schedule in these cases:
 *
 * - The check has an `interval`, which somebody has chosen.
 * - It logs in to a database, where connections are dear.
 * - More results like this one would not change the health.
 * - A flapping instance has passed. It returns only after passing for a while, so that one that
 *   keeps crashing is mostly out, and does not change every few seconds.
 * - A timeout may mean little: the server is short of CPU time, or the check's `timeout` ends
 *   before TCP repeats a lost packet.
 */
export function confirmationDelay(
  { outcome, error }: ProbeResult,
  { check, instance, falls, isShortOfCpu, now }: ConfirmationFacts,
): number | undefined {
  if (check.intervalMs !== undefined || checkTypeOf(check.checker.type).readsRole) return undefined
  if (outcome === 'untried') return undefined
  const streak = outcome === 'passed' ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 }
  if (healthChangeOf(streak, instance, { rise: 1, fall: 1 }) === undefined) return undefined
  if (outcome === 'passed') return isFlapping(falls, now) ? undefined : AFTER_SUCCESS_MS
  if (error === 'refused') return AFTER_REFUSAL_MS
  const isTimeoutDoubtful = isShortOfCpu || checkTimeoutMs(check) < AFTER_FAILURE_MS
  return isTimeoutDoubtful && isTimeoutFailure(error) ? undefined : AFTER_FAILURE_MS
}
