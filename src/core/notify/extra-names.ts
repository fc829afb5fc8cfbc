// Which outages of extra names webhooks report. A receiver that ignores `extraName` takes each
// event for one about the whole service, so the ordinary life of a canary must cause none.

import { isUp } from '../routing/name-status.ts'
import type { InstanceCause } from '../routing/reasons.ts'
import type { NameStatus, StatusReason } from '../routing/status-reasons.ts'
import type { EventNotification } from './notification.ts'

const INTENDED_CAUSES: ReadonlySet<InstanceCause | undefined> = new Set([
  'deregistered',
  'drained',
  'disabled',
  'weight_zero',
] as const)

/** The reasons for which a name is down although none of its instances is failing. */
const EMPTY_REASONS: ReadonlySet<StatusReason | undefined> = new Set([
  'no_match',
  'down_at_source',
  'expired',
  'in_demand',
] as const)

type Loss = Pick<EventNotification, 'cause' | 'copiedFrom'>

/** Returns true if someone took an instance out of service. A bridge cannot tell why one left. */
export function isIntendedLoss({ cause, copiedFrom }: Loss): boolean {
  return INTENDED_CAUSES.has(cause) && (cause !== 'deregistered' || copiedFrom === undefined)
}

/** The circumstances in which an extra name has no healthy instance. */
interface Circumstances {
  /** The status of the service's own name. */
  readonly own: NameStatus
  /** The name's previous status. Undefined if the name is new. */
  readonly before: NameStatus | undefined
  /** True if the service has just lost healthy instances, all of them by intent. */
  readonly isIntended: boolean
}

/** Returns true if an extra name without a healthy instance is merely not in use. */
export function isIdleName(name: NameStatus, { own, before, isIntended }: Circumstances): boolean {
  const [reason] = name.reasons
  // A failing database has no role, so only the own name tells whether a replica may be failing.
  const hasNoReplica = reason === 'no_replica' && !own.reasons.includes('some_unhealthy')
  if (name.status !== 'stopped' && !EMPTY_REASONS.has(reason) && !hasNoReplica) return false
  if (before === undefined || !isUp(before)) return true
  return isUp(own) && (name.status === 'stopped' || isIntended)
}

/** Returns true if an outage is due only to instances that were drained or deregistered. */
export function isIntendedOutage(
  outage: Loss & Pick<EventNotification, 'status' | 'statusReason'>,
): boolean {
  const { status, statusReason } = outage
  return status === 'stopped' || (statusReason === 'no_match' && isIntendedLoss(outage))
}
