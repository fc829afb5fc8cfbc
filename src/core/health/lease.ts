import { millis, type Millis } from '../../kernel/brand.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { LeaseTimes } from '../registry/instance.ts'
import type { ServiceRef } from '../registry/state.ts'

/** A server that reads heartbeats. */
export interface HeartbeatReader {
  /** Returns how much of the time since `time` is no evidence of a client's silence. */
  excusedMsSince(time: number): number
}

/**
 * Tracks the heartbeats of one ephemeral instance. Timestamps are in lease time (see `LeaseClock`).
 */
export interface InstanceLease {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  times: LeaseTimes
  /** The time from which the heartbeat timeouts are measured. */
  renewedAt: Millis
  /** Time of the last heartbeat. Undefined if none followed the registration. */
  lastHeartbeatAt: Millis | undefined
  /** Source address of the last heartbeat. Undefined if this server received none directly. */
  from: string | undefined
  /** The member that read the last heartbeat. Undefined if that member is unknown. */
  reader: HeartbeatReader | undefined
  /** When `reader` read it. Unlike `renewedAt`, this includes no time that a peer has excused. */
  readAt: Millis
  /** Above 0 while the client's recent heartbeats have gone to several members. */
  roamingCount: number
  /** False after the unhealthy timeout has passed, until the next heartbeat. */
  isActive: boolean
  /** True once the lease is removed from the table. The timer wheel discards it lazily. */
  isReleased: boolean
  /** The ID of the instance's Distro record, which a cluster caches at the lease's first check. */
  recordId?: number | undefined
}

export type LeaseState = 'alive' | 'silent' | 'expired'

/**
 * Returns a lease's state at `now`. Comparisons are strict as in Nacos, so a lease is still alive
 * exactly at its timeout.
 */
export function leaseState(
  lease: Pick<InstanceLease, 'renewedAt' | 'times' | 'isActive'>,
  now: Millis,
): LeaseState {
  const silentMs = now - lease.renewedAt
  if (silentMs > lease.times.removeMs) return 'expired'
  if (lease.isActive && silentMs > lease.times.unhealthyMs) return 'silent'
  return 'alive'
}

/** Returns the next lease time at which the lease's state changes unless a heartbeat arrives. */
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

/**
 * Returns true if the lease's last heartbeat is recent. Always false for a disconnected instance.
 */
export function isHeartbeatRecent(
  { lastHeartbeatAt, times }: Pick<InstanceLease, 'lastHeartbeatAt' | 'times'>,
  now: Millis,
): boolean {
  return (
    !isDisconnectedLease(times) &&
    lastHeartbeatAt !== undefined &&
    now - lastHeartbeatAt <= ON_TIME_FACTOR * times.intervalMs
  )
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

export function isDisconnectedLease(times: LeaseTimes): boolean {
  return times === DISCONNECTED_TIMES || times === CLOSED_TIMES
}
