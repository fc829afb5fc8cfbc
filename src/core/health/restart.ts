/**
 * Recognizes a restart in place. A server closes a held connection when it ends, but also when the
 * connection has been idle. A hang-up alone therefore means nothing. If a check then finds the port
 * closed, the program has ended, and it may be back in a moment.
 */
import type { HealthCheck } from './check.ts'
import { isHoldable } from './holding.ts'
import type { Finding } from './opinions.ts'

/** An instance that is healthy again this soon after its end has only restarted. */
export const RESTART_MS = 10_000

/** The latest time at which an instance's server closed the held connection. */
export interface HangUp {
  readonly at: number
  /** The number of checks that have found the port closed within `RESTART_MS` of that time. */
  readonly refusals: number
}

/** Counts the result of a check towards the latest hang-up. */
export function hangUpAfter(
  hangUp: HangUp | undefined,
  { error }: Finding,
  now: number,
): HangUp | undefined {
  if (hangUp === undefined || now - hangUp.at >= RESTART_MS) return undefined
  return error === 'refused' ? { ...hangUp, refusals: hangUp.refusals + 1 } : hangUp
}

/** Returns the hang-up if it was the end of the program, and a return would still be a restart. */
export function restartOf(hangUp: HangUp | undefined, now: number): HangUp | undefined {
  const isRestart = hangUp !== undefined && hangUp.refusals > 0 && now - hangUp.at < RESTART_MS
  return isRestart ? hangUp : undefined
}

/**
 * Returns true if an instance that has just become unhealthy with this `failure` may be restarting.
 * Only the member that checks the instance sees its hang-ups, but every member can tell this.
 */
export function mayBeRestart(check: HealthCheck | undefined, failure: string | undefined): boolean {
  return failure === 'refused' && check !== undefined && isHoldable(check)
}
