/**
 * A fall is the moment at which checks make an instance unhealthy. An instance that has fallen
 * several times lately is flapping, and `confirmationDelay` lets it return only at the steady pace.
 * This file decides which falls count.
 */
import type { Instance } from '../registry/instance.ts'
import { FLAP_FAILURES, FLAP_WINDOW_MS } from '../registry/flapping.ts'
import type { CheckVerdict } from './check-verdict.ts'
import type { Finding } from './opinions.ts'
import type { HangUp } from './restart.ts'

/** The times of an instance's latest falls, oldest first, and only as many as show flapping. */
export type Falls = readonly number[]

export const NO_FALLS: Falls = []

export interface FallFacts {
  /** The result that has been judged. */
  readonly result: Finding
  readonly change: CheckVerdict['change']
  /** The instance before that change. */
  readonly instance: Pick<Instance, 'down'>
  /** Set if the instance is restarting in place. See `restartOf`. */
  readonly restart: HangUp | undefined
  readonly now: number
}

/**
 * Returns an instance's falls after a verdict. A new reason for being down is no further fall, and
 * the return from a restart in place takes its fall back.
 */
export function fallsAfter(before: Falls, facts: FallFacts): Falls {
  const { result, change, instance, restart, now } = facts
  if (change === 'up' && restart !== undefined) return before.filter((at) => at < restart.at)
  const hasFallen = change === 'down' && instance.down === undefined
  return hasFallen && countsAsFlapping(result) ? [...before, now].slice(-FLAP_FAILURES) : before
}

export function isFlapping(falls: Falls, now: number): boolean {
  return now - (falls.at(-FLAP_FAILURES) ?? Number.NEGATIVE_INFINITY) <= FLAP_WINDOW_MS
}

/**
 * Returns true if a fall that ends with this result counts towards flapping. Only a crash does. An
 * instance that times out or responds with errors may be busy, and while it waits for a slow
 * return, its traffic overloads the others.
 */
function countsAsFlapping({ error }: Finding): boolean {
  return error === 'refused' || error === 'reset'
}
