/**
 * An instance's health changes only after several equal results. If those waited for the steady
 * interval, a dead instance would get requests for two more intervals. So a result that contradicts
 * the health is confirmed at once, and the steady load stays as it is.
 */
import { checkTypeOf } from '../registry/checkers/check-types.ts'
import { isTimeoutFailure } from '../registry/check-failures.ts'
import type { Instance } from '../registry/instance.ts'
import { healthChangeOf } from './check-streak.ts'
import { checkTimeoutMs, thresholdsOf, type HealthCheck, type ProbeResult } from './check.ts'
import { isFlapping, type Falls } from './falls.ts'
import type { HangUp } from './restart.ts'

// The times from the start of a check to the start of the check that confirms its result.
/** A closed port is no hiccup of the program. */
const AFTER_REFUSAL_MS = 250
const AFTER_SUCCESS_MS = 500
/** Three timeouts span 3.6 s, which outlasts a garbage collection or a paused machine. */
const AFTER_FAILURE_MS = 1_200
/** A hang-up and a closed port leave little doubt. Three checks still outlast a gap of 50 ms. */
const DURING_RESTART_MS = 25
/** How often an instance is checked while it is out of DNS because of a restart. */
const RESTART_POLL_MS = 250

export interface ConfirmationFacts {
  readonly check: HealthCheck
  readonly instance: Instance
  readonly falls: Falls
  /** Set if the instance is restarting in place. See `restartOf`. */
  readonly restart: HangUp | undefined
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
 *
 * An instance that is restarting in place gets the shorter delays of `restartDelay`.
 */
export function confirmationDelay(
  result: ProbeResult,
  facts: ConfirmationFacts,
): number | undefined {
  const { outcome, error } = result
  const { check, instance, falls, restart, isShortOfCpu, now } = facts
  if (check.intervalMs !== undefined || checkTypeOf(check.checker.type).readsRole) return undefined
  if (outcome === 'untried') return undefined
  const quickMs = restart && restartDelay(result, restart, facts)
  if (quickMs !== undefined) return quickMs
  if (!contradictsHealth(result, instance)) return undefined
  if (outcome === 'passed') return isFlapping(falls, now) ? undefined : AFTER_SUCCESS_MS
  if (error === 'refused') return AFTER_REFUSAL_MS
  const isTimeoutDoubtful = isShortOfCpu || checkTimeoutMs(check) < AFTER_FAILURE_MS
  return isTimeoutDoubtful && isTimeoutFailure(error) ? undefined : AFTER_FAILURE_MS
}

/** Returns undefined for a result that gets its usual delay during a restart too. */
function restartDelay(
  result: ProbeResult,
  { refusals }: HangUp,
  { check, instance }: ConfirmationFacts,
): number | undefined {
  if (contradictsHealth(result, instance)) {
    // In a cluster, the instance stays healthy while the peers are asked. Further quick checks
    // would not hurry them.
    const isNeededRefusal = result.error === 'refused' && refusals < thresholdsOf(check).fall
    return result.outcome === 'passed' || isNeededRefusal ? DURING_RESTART_MS : undefined
  }
  // A program that is starting may also reset connections, or respond that it is not ready.
  const isStarting = result.outcome === 'failed' && !isTimeoutFailure(result.error)
  return isStarting && instance.down === 'checks' ? RESTART_POLL_MS : undefined
}

/** Returns true if more results like this one would change the instance's health. */
function contradictsHealth({ outcome }: ProbeResult, instance: Instance): boolean {
  const streak = outcome === 'passed' ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 }
  return healthChangeOf(streak, instance, { rise: 1, fall: 1 }) !== undefined
}
