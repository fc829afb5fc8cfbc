/**
 * Reads whether one instance is in service. No other file decides that from an instance's `enabled`
 * and `drain`, which an architecture test checks. `traffic.ts` adds the routing.
 *
 * | The instance                 | `isDisabled` | `isTakenOut` | `isWithdrawn` | DNS returns it |
 * |------------------------------|--------------|--------------|---------------|----------------|
 * | is in service                | no           | no           | no            | if healthy     |
 * | has the weight 0             | no           | no           | yes           | no             |
 * | is drained only from DNS     | no           | yes          | yes           | while leaving  |
 * | is disabled or fully drained | yes          | yes          | yes           | no             |
 */
import type { Instance } from '../registry/instance.ts'

/**
 * An instance's status as stored in the shared DNS table. Determines whether DNS can return the
 * instance, and is reported by the `_why` diagnostic query.
 */
export const INSTANCE_STATUS = {
  HEALTHY: 0,
  /** The instance is draining but still returned. */
  LEAVING: 1,
  /** The ephemeral instance has missed its heartbeats. */
  SILENT: 2,
  /** The instance's health checks fail. */
  CHECK_FAILED: 3,
  /** The persistent or imported instance was reported unhealthy. */
  UNHEALTHY: 4,
  DISABLED: 5,
  WEIGHT_ZERO: 6,
  DRAINED: 7,
  /** The instance has not yet passed a health check. */
  PENDING: 8,
  // The statuses from 16 describe a healthy instance that the route of one name excludes.
  NOT_SELECTED: 16,
  LATER_STEP: 17,
  STANDBY: 18,
  ZERO_SHARE: 19,
  NO_ROLE: 20,
  SUPERSEDED: 21,
  CONTESTED: 22,
  /** The name returns another entry with the same address (`duplicates.ts`). */
  DUPLICATE: 23,
} as const

type StatusFields = Pick<
  Instance,
  | 'enabled'
  | 'weight'
  | 'drain'
  | 'ruled'
  | 'healthy'
  | 'kind'
  | 'down'
  | 'copiedFrom'
  | 'pending'
  | 'standsIn'
>

export function instanceStatusOf(instance: StatusFields): number {
  if (!instance.enabled)
    return instance.ruled?.isEnabled ? INSTANCE_STATUS.DRAINED : INSTANCE_STATUS.DISABLED
  if (!(instance.weight > 0)) return INSTANCE_STATUS.WEIGHT_ZERO
  if (instance.drain?.phase === 'drained') return INSTANCE_STATUS.DRAINED
  if (!instance.healthy) return unhealthyStatus(instance)
  return instance.drain === undefined ? INSTANCE_STATUS.HEALTHY : INSTANCE_STATUS.LEAVING
}

/** Returns true if an instance is meant to get traffic, whatever its health and the routing. */
export function isInService(instance: Instance): boolean {
  return !isTakenOut(instance) && instance.weight > 0
}

/** Returns true if someone has taken the instance out of traffic, or is doing so. */
export function isWithdrawn(instance: Instance): boolean {
  return !isInService(instance)
}

/** Returns true if an instance is disabled, or a drain of it has begun. */
export function isTakenOut(instance: Instance): boolean {
  return isDisabled(instance) || hasDrain(instance)
}

/** Returns true if no caller gets an instance, not even a Nacos client that ignores routing. */
export function isDisabled({ enabled }: Instance): boolean {
  return !enabled
}

/** Returns true from the start of a drain until its undrain. */
export function hasDrain({ drain }: Instance): boolean {
  return drain !== undefined
}

/** Returns true while a drain has begun, but has not yet taken the instance out of DNS. */
export function isLeaving({ drain }: Instance): boolean {
  return drain?.phase === 'leaving'
}

/** Returns true if a unit or a pipeline has drained an instance, and so will bring it back. */
export function isDrainedByAutomation({ drain }: Instance): boolean {
  return drain?.owner !== undefined
}

/** Returns the wall-clock time at which a drain takes an instance out of DNS. */
export function outOfDnsAt({ drain }: Instance): number | undefined {
  return drain?.outAt
}

/** Returns the wall-clock time at which a drained instance has expired from the DNS caches. */
export function outOfCachesAt({ drain }: Instance): number | undefined {
  return drain?.clearAt
}

function unhealthyStatus({ down, pending, standsIn, kind, copiedFrom }: StatusFields): number {
  if (pending === true && standsIn !== true) return INSTANCE_STATUS.PENDING
  if (down === 'checks') return INSTANCE_STATUS.CHECK_FAILED
  const sendsHeartbeats = kind === 'ephemeral' && copiedFrom === undefined
  return sendsHeartbeats ? INSTANCE_STATUS.SILENT : INSTANCE_STATUS.UNHEALTHY
}

/**
 * Returns true if an instance with this status is enabled for traffic, healthy or not. The protect
 * threshold counts these instances.
 */
export function isCandidate(status: number): boolean {
  return status <= INSTANCE_STATUS.UNHEALTHY
}

export function isHealthy(status: number): boolean {
  return status <= INSTANCE_STATUS.LEAVING
}

/** Ranks a status: 0 for healthy, 1 for unhealthy, 2 for excluded from traffic. */
export function statusRank(status: number): number {
  if (isHealthy(status)) return 0
  return isCandidate(status) ? 1 : 2
}

/**
 * Returns true if DNS answers include an instance with this status. If `isProtected` (the Nacos
 * protect threshold is reached), unhealthy instances are included too.
 */
export function isReturnedByDns(status: number, isProtected: boolean): boolean {
  return isProtected ? isCandidate(status) : isHealthy(status)
}
