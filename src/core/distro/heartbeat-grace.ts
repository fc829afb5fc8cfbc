import { DISCONNECTED_TIMES } from '../health/lease.ts'
import type { Instance, LeaseTimes } from '../registry/instance.ts'
import { REPORT_DELAY_MS } from '../cluster/timing.ts'

/**
 * Returns the time to add to an instance's heartbeat timeouts in a cluster. A client may send its
 * heartbeat to another member, which needs time to report it to this member.
 */
export function minGraceMs({ intervalMs, unhealthyMs, removeMs }: LeaseTimes): number {
  return Math.max(0, intervalMs + REPORT_DELAY_MS - Math.min(unhealthyMs, removeMs))
}

/**
 * Returns how long an instance may go without heartbeats before any cluster member may expire it.
 * Returns the timeout for removal if `isGone` is true, otherwise the timeout for marking it
 * unhealthy.
 */
export function heartbeatTimeoutMs({ connection, times }: Instance, isGone: boolean): number {
  if (connection !== undefined) return DISCONNECTED_TIMES.removeMs
  return (isGone ? times.removeMs : times.unhealthyMs) + minGraceMs(times)
}
