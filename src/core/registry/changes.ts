import type { InstanceKey } from './ids.ts'
import { hasSameHolders, isSameExceptHolders, type Instance } from './instance.ts'
import type { ServiceRef, ServiceSettings } from './state.ts'

/** Why an instance was written. The set is fixed, so values can be metric labels. */
export type PutReason =
  | 'registered'
  | 'updated'
  | 'beat'
  | 'recovered'
  | 'silent'
  /** Consecutive health checks failed, or they now fail for another reason. */
  | 'checks_failed'
  | 'checks_passed'
  /** The instance's client connection was closed. */
  | 'disconnected'
  /** This server closed the client connection because it was idle. */
  | 'unheard'
  // The next six leave the instance's own values as they are.
  | 'draining'
  /** A drain has taken the instance out of DNS answers. */
  | 'drained'
  | 'undrained'
  | 'overridden'
  /** The instance has other rules with the same effect, such as a second owner's drain. */
  | 'rules_renewed'
  /** A rule's time is up. */
  | 'override_ended'
  /** The instance was restored after a restart of this server. */
  | 'restored'

/** Where a change originated: on this member (`here`, the default) or on another `member`. */
type Origin = 'here' | 'member'

type RemoveReason = 'deregistered' | 'expired'

interface ServicePut {
  readonly kind: 'service_put'
  readonly ref: ServiceRef
  readonly settings: ServiceSettings
  readonly declared: boolean
  /** True if the service is being restored after a restart. */
  readonly isRestored?: boolean
}

interface ServiceRemoved {
  readonly kind: 'service_removed'
  readonly ref: ServiceRef
  /** True if the service is removed because it has stayed empty, and nobody has deleted it. */
  readonly isIdle?: true
}

export interface InstancePut {
  readonly kind: 'instance_put'
  readonly ref: ServiceRef
  readonly after: Instance
  readonly reason: PutReason
  readonly origin?: Origin
  /** Set if the change is a decision in the forms of 0.12.0, which the other members must get. */
  readonly isDecision?: true | undefined
  /** Time in ms since the instance's last heartbeat. Defaults to 0. */
  readonly ageMs?: number
}

interface InstanceRemoved {
  readonly kind: 'instance_removed'
  readonly ref: ServiceRef
  readonly key: InstanceKey
  readonly reason: RemoveReason
  readonly origin?: Origin
  /** How long ago, at most, another member removed the instance, in ms. Defaults to 0. */
  readonly ageMs?: number
}

/** A change to the registry. Only `applyChanges` applies it. */
export type RegistryChange = ServicePut | ServiceRemoved | InstancePut | InstanceRemoved

/** Returns the change that removes an instance at a client's or operator's request. */
export function removal(ref: ServiceRef, key: InstanceKey): RegistryChange {
  return { kind: 'instance_removed', ref, key, reason: 'deregistered' }
}

/** A registry change that took effect, with the previous value. */
export type AppliedChange =
  | (ServicePut & { readonly before: ServiceSettings | undefined })
  | ServiceRemoved
  | (InstancePut & { readonly before: Instance | undefined })
  | (InstanceRemoved & { readonly before: Instance })

/**
 * Returns true if only the holders of a connected instance have changed, as when its client has
 * registered it over a new connection. Nothing that clients, DNS or operators see has changed.
 */
export function isReconnection(change: AppliedChange): boolean {
  if (change.kind !== 'instance_put' || change.reason !== 'updated') return false
  const { before, after } = change
  if (before?.connection === undefined || after.connection === undefined) return false
  if (hasSameHolders(before, after)) return false
  return before.since === after.since && isSameExceptHolders(before, after)
}

/**
 * The `PutReason` values that result from a client or operator request, as opposed to a timeout or
 * health check.
 */
export const REQUESTED_REASONS: ReadonlySet<PutReason> = new Set([
  'registered',
  'updated',
  'beat',
  'draining',
  'undrained',
  'overridden',
])

/** The reasons of the changes that follow from rules. Each member makes those by itself. */
export const RULE_REASONS: ReadonlySet<PutReason> = new Set([
  'draining',
  'drained',
  'undrained',
  'overridden',
  'rules_renewed',
  'override_ended',
])
