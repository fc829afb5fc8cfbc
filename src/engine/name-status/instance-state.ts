import type { FailureReason, InstanceStateCode, StateReason } from '../../api/services.ts'
import {
  instanceStatusOf,
  INSTANCE_STATUS,
  hasDrain,
  isDisabled,
  outOfCachesAt,
} from '../../core/routing/instance-status.ts'
import { leaseKindOf, type Instance } from '../../core/registry/instance.ts'

/**
 * Returns an instance's summary state. A draining instance is reported as `draining` even if it is
 * unhealthy, because it may have been stopped on purpose.
 */
export function instanceStateOf(instance: Instance): InstanceStateCode {
  const status = instanceStatusOf(instance)
  if (isDisabled(instance) || status === INSTANCE_STATUS.WEIGHT_ZERO) return 'off'
  if (hasDrain(instance)) return 'draining'
  return status === INSTANCE_STATUS.HEALTHY ? 'well' : 'unhealthy'
}

/** Returns why an instance is not in service, or undefined if it is healthy. */
export function stateReasonOf(instance: Instance, wall: number): StateReason | undefined {
  const state = instanceStateOf(instance)
  if (state === 'well') return undefined
  if (state === 'off') return isDisabled(instance) ? 'switched_off' : 'weight_zero'
  if (state === 'draining') {
    return wall >= (outOfCachesAt(instance) ?? 0) ? 'safe_to_stop' : 'draining'
  }
  return failureReasonOf(instance)
}

/** Returns why an unhealthy instance is unhealthy. */
export function failureReasonOf(instance: Instance): FailureReason {
  if (instance.pending === true) return 'pending'
  if (instance.down === 'checks') return 'failed_check'
  const isSilent = instance.down === undefined && leaseKindOf(instance) !== 'permanent'
  return isSilent ? 'silent' : 'told_unhealthy'
}
