// Why an instance is out of service. `cairn why`, the history and webhooks all take their codes and
// texts from this file, so that they agree about an event.

import type { AppliedChange } from '../registry/changes.ts'
import { withFailureText } from '../registry/check-failures.ts'
import { leaseKindOf, type Instance } from '../registry/instance.ts'
import { INSTANCE_STATUS, instanceStatusOf } from './instance-status.ts'
import { LEFT_UNHEALTHY_TEXT, REASON_TEXT } from './reason-text.ts'
import { INSTANCE_CAUSES, type InstanceCause, type InstanceReason } from './reasons.ts'

const CAUSE_BY_STATUS: Readonly<Record<number, InstanceCause>> = {
  [INSTANCE_STATUS.SILENT]: 'silent',
  [INSTANCE_STATUS.CHECK_FAILED]: 'check_failed',
  [INSTANCE_STATUS.UNHEALTHY]: 'unhealthy',
  [INSTANCE_STATUS.DISABLED]: 'disabled',
  [INSTANCE_STATUS.WEIGHT_ZERO]: 'weight_zero',
  [INSTANCE_STATUS.DRAINED]: 'drained',
  [INSTANCE_STATUS.PENDING]: 'pending',
}

/**
 * Returns the cause for an `INSTANCE_STATUS`, or undefined for a healthy instance. `usesConnection`
 * is true if a gRPC connection keeps the instance registered instead of heartbeats.
 */
export function causeOfStatus(status: number, usesConnection: boolean): InstanceCause | undefined {
  const cause = CAUSE_BY_STATUS[status]
  return cause === 'silent' && usesConnection ? 'disconnected' : cause
}

/** Returns the cause of a removal, which does not depend on the instance's status before it. */
export function causeOfRemoval(isExpired: boolean, usesConnection: boolean): InstanceCause {
  if (!isExpired) return 'deregistered'
  return usesConnection ? 'disconnected' : 'silent'
}

export function causeOfInstance(instance: Instance): InstanceCause | undefined {
  return causeOfStatus(instanceStatusOf(instance), leaseKindOf(instance) === 'connected')
}

export function causeOfChange(
  change: Extract<AppliedChange, { readonly reason: string }>,
): InstanceCause | undefined {
  if (change.kind === 'instance_put') return causeOfInstance(change.after)
  return causeOfRemoval(change.reason === 'expired', leaseKindOf(change.before) === 'connected')
}

/** Returns the value if it is a known cause, and otherwise undefined. */
export function readCause(value: unknown): InstanceCause | undefined {
  return INSTANCE_CAUSES.find((cause) => cause === value)
}

interface CauseDetails {
  /** The error code of the instance's last check. */
  readonly error?: string | undefined
  /** How long that check has waited, if it failed with a timeout. */
  readonly waitedMs?: number | undefined
  /** The bridge that imported the instance. */
  readonly copiedFrom?: string | undefined
  /** True if the check that the instance has failed no longer runs. */
  readonly isLeftUnhealthy?: true | undefined
}

export function describeCause(cause: InstanceCause, details: CauseDetails): string {
  const { error, waitedMs, copiedFrom, isLeftUnhealthy } = details
  if (cause === 'check_failed' && isLeftUnhealthy) return LEFT_UNHEALTHY_TEXT
  if (cause === 'deregistered') return 'deregistered'
  if (cause === 'disconnected') return "the client's connection was closed"
  if (cause === 'unhealthy' && copiedFrom !== undefined)
    return `reported unhealthy by ${copiedFrom}`
  return cause === 'silent'
    ? REASON_TEXT[cause]
    : withFailureText(REASON_TEXT[cause], error, waitedMs)
}

/** Describes why DNS includes or omits an instance, with the cause if the reason lacks it. */
export function describeReason(
  reason: InstanceReason,
  cause: InstanceCause | undefined,
  details: CauseDetails,
): string {
  const own = readCause(reason)
  if (own !== undefined) return describeCause(cause ?? own, details)
  const text = REASON_TEXT[reason]
  return cause === undefined ? text : `${text}; ${describeCause(cause, details)}`
}
