/**
 * Decides when an address that has left a list is free, which means that it may be stopped.
 *
 * The wait always lasts until DNS caches have let go of the address. What follows depends on who
 * else may still have it. The cases, in the order in which they are tested:
 *
 * 1. **It was the last address of a name that a proxy reads.** HAProxy takes an empty answer for an
 *    error, and keeps its servers for 30 s. The grace follows.
 * 2. **A direct caller got it within the grace.** A JVM keeps an address for 30 s, and Spring Cloud
 *    keeps a list for 35 s. The grace follows, unless a drain has left the list empty. The callers
 *    then have nowhere to go until the instance is back, and waiting would lengthen their outage.
 * 3. **A proxy reads the name.** The time in which proxies follow DNS is added.
 * 4. **Nobody else has it.**
 *
 * A grace that is shorter than the proxies' time never shortens their wait.
 */
import { PROXY_DELAY_MS, SRV_RECENT_MS } from './answer-policy.ts'
import type { Departure } from './departure.ts'

export interface FreeTime {
  readonly freeAt: number
  /** Who is the last to let go. `last_instance` is a proxy in case 1. */
  readonly waitsFor: 'caches' | 'proxies' | 'callers' | 'last_instance'
}

/** `isOutage` is true while a drain of the address keeps the list empty. */
export function findFreeTime(departure: Departure, graceMs: number, isOutage: boolean): FreeTime {
  const { clearAt, hasProxy, isLast } = departure
  const proxyMs = hasProxy ? PROXY_DELAY_MS : 0
  if (graceMs > proxyMs) {
    const freeAt = clearAt + graceMs
    if (isLast && hasProxy) return { freeAt, waitsFor: 'last_instance' }
    if (!isOutage && hasDirectCaller(departure, graceMs)) return { freeAt, waitsFor: 'callers' }
  }
  return { freeAt: clearAt + proxyMs, waitsFor: hasProxy ? 'proxies' : 'caches' }
}

/** Returns true if a direct caller may have had the address when it left. */
export function hasDirectCaller({ handedOutAt, leftAt }: Departure, graceMs: number): boolean {
  return handedOutAt !== undefined && handedOutAt > leftAt - graceMs
}

/**
 * Returns a departure as it may have been on a member that cannot say. That member may have
 * answered any kind of lookup until `answeredAt`, so the worst is assumed.
 */
export function withUnknownLookups(departure: Departure, answeredAt: number): Departure {
  const { leftAt, clearAt, handedOutAt = -Infinity } = departure
  const cachedUntil = answeredAt + (clearAt - leftAt)
  const hasProxy = departure.hasProxy || answeredAt > leftAt - SRV_RECENT_MS
  return { ...departure, handedOutAt: Math.max(handedOutAt, cachedUntil), hasProxy }
}
