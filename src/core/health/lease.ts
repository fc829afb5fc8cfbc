import { millis, type Millis } from '../../kernel/brand.ts'
import type { MemberName } from '../cluster/ids.ts'
import { DEPARTED_MS } from '../cluster/timing.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { LeaseTimes } from '../registry/instance.ts'
import type { ServiceRef } from '../registry/state.ts'

/** After this many heartbeats through one member, a client counts as bound to that member. */
const ROAMING_HEARTBEATS = 12

/** Tracks the signs of life of one ephemeral instance. Times are monotonic. */
export interface InstanceLease {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  times: LeaseTimes
  /** The last sign of life. No excuse changes it. */
  renewedAt: Millis
  /** Time of the last heartbeat. Undefined if none followed the registration. */
  lastHeartbeatAt: Millis | undefined
  /** Source address of the last heartbeat. Undefined if this server received none directly. */
  from: string | undefined
  /** The member that read the last heartbeat. Undefined if that member is unknown. */
  reader: MemberName | undefined
  /** Above 0 while the client's recent heartbeats have gone to several members. */
  roamingCount: number
  /** False after the unhealthy timeout has passed, until the next heartbeat. */
  isActive: boolean
  /** True once the lease is removed from the table. The timer wheel discards it lazily. */
  isReleased: boolean
  /** The ID of the instance's Distro record, which a cluster caches at the lease's first check. */
  recordId?: number | undefined
}

/** Records which member has read a lease's latest heartbeat. */
export function recordReader(lease: InstanceLease, reader: MemberName): void {
  const hasMoved = lease.reader !== undefined && lease.reader !== reader
  lease.roamingCount = hasMoved ? ROAMING_HEARTBEATS : Math.max(0, lease.roamingCount - 1)
  lease.reader = reader
}

/**
 * Like `recordReader`, for a member that cannot see its peer's heartbeats. A client stays bound
 * only if it skips none, and no client becomes bound. `silentMs` is the age of the previous one.
 */
export function recordSplitReader(
  lease: InstanceLease,
  reader: MemberName,
  silentMs: number,
): void {
  const mayHaveMoved = lease.reader !== reader || !isHeartbeatRecent(lease.times, silentMs)
  if (mayHaveMoved) lease.roamingCount = ROAMING_HEARTBEATS
  lease.reader = reader
}

/** Returns the earliest time at which the verdict on a lease can change. */
export function nextDeadline(lease: InstanceLease): number {
  const { unhealthyMs, removeMs } = lease.times
  // removeMs may be the smaller one: preserved metadata does not order them.
  return lease.renewedAt + (lease.isActive ? Math.min(unhealthyMs, removeMs) : removeMs)
}

/**
 * A lease's heartbeats count as on time if the last one is at most this many heartbeat intervals
 * old. This allows for a heartbeat that is half an interval late and is relayed by another cluster
 * member.
 */
const ON_TIME_FACTOR = 1.9

/** Returns true if a heartbeat of this age is recent. Always false for a disconnected instance. */
export function isHeartbeatRecent(times: LeaseTimes, silentMs: number): boolean {
  return !isDisconnectedLease(times) && silentMs <= ON_TIME_FACTOR * times.intervalMs
}

/**
 * Lease timeouts for an instance whose connection was lost, which give its client time to
 * reconnect.
 */
export const DISCONNECTED_TIMES: LeaseTimes = {
  intervalMs: millis(5_000),
  unhealthyMs: millis(60_000),
  removeMs: millis(60_000),
}

/**
 * Lease timeouts for an instance whose client closed its connection to a running standalone server.
 * Shorter than `DISCONNECTED_TIMES`.
 */
export const CLOSED_TIMES: LeaseTimes = {
  ...DISCONNECTED_TIMES,
  unhealthyMs: millis(30_000),
  removeMs: millis(30_000),
}

/** The timeouts of a connection that this server has sent or driven away. It has no lease yet. */
export const DEPARTED_TIMES: LeaseTimes = {
  ...DISCONNECTED_TIMES,
  unhealthyMs: millis(DEPARTED_MS),
}

export function isDisconnectedLease(times: LeaseTimes): boolean {
  return times === DISCONNECTED_TIMES || times === CLOSED_TIMES
}
