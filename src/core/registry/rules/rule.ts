/**
 * A rule holds one thing that an operator has decided: a drain, or the override of one field. It
 * has a subject (`subject.ts`), an effect, an owner and an end. Rules live only in the durable
 * store, apart from instances, and `apply-rules.ts` combines the two.
 */
import type { Millis } from '../../../kernel/brand.ts'
import type { ClusterName, InstanceKind } from '../ids.ts'
import type { ServiceScope } from './scopes.ts'

/** An overridden value. Null removes a metadata key. */
export type RuleValue = string | number | boolean | null

export interface Rule {
  /** `out`, `out_of_dns`, or the overridden field: `enabled`, `weight` or `metadata.KEY`. */
  readonly effect: string
  readonly value?: RuleValue | undefined

  /** Who made the rule, as pages show it: an account, or an anonymous caller's address. */
  readonly by: string
  readonly at: Millis
  /** The account that made the rule. Absent if an earlier release, which had no owners, did. */
  readonly user?: string | undefined
  /** The label of `--owner`. If there is one, it owns the rule instead of the account. */
  readonly label?: string | undefined

  /** Limits the rule of an address to one cluster. */
  readonly cluster?: ClusterName | undefined
  /** Set if a drain was begun in only that cluster. Its undrain must then name the cluster. */
  readonly isClusterOnly?: true | undefined
  /** Limits the rule of an address to its ephemeral or its persistent instance. */
  readonly kind?: InstanceKind | undefined
  /** Present on every rule of a host, and on no other. */
  readonly host?: HostCoverage | undefined

  /** The time at which the rule ends. */
  readonly until?: Millis | undefined
  /**
   * The rule covers only instances whose `registeredAt` is at most this. It thus ends with their
   * registrations, on every member at once, and also while the store cannot be written.
   */
  readonly upTo?: number | undefined
  /** Set for `--address`. Such a rule waits for instances until its time is up. */
  readonly isForAddress?: true | undefined
  /**
   * Set if an application's stop hook has taken the declared entry of its address out of traffic.
   * The rule ends when the application registers again.
   */
  readonly isStopHook?: true | undefined
  /** Since when the subject has had no instance. See `vacancyEndOf`. */
  readonly vacantSince?: Millis | undefined
}

/** The instances that a host's rule covers. The lists hold the store keys of instances. */
export interface HostCoverage {
  /** The services that the owner could write when it made the rule. */
  readonly scopes: readonly ServiceScope[]
  /** The instances that the host had when it was drained. Their applications may have stopped. */
  readonly known: readonly string[]
  /** Those of `known` that were unhealthy before the drain. Nobody waits for their return. */
  readonly dead: readonly string[]
  /** The instances that were returned to traffic one by one. */
  readonly exempt: readonly string[]
}

export type HostRule = Rule & { readonly host: HostCoverage }

/** The party that makes or ends a rule. */
export interface RuleOwner {
  readonly user: string
  readonly label?: string | undefined
}

/** The label under which an instance's schedule shows the drain of its host. */
export const HOST_LABEL = 'host-drain'

const HOUR_MS = 3_600_000
/** Addresses are reused, so a rule ends once its subject has had no instance for this long. */
export const VACANCY_MS: { readonly host: number; readonly address: number } = {
  host: 7 * 24 * HOUR_MS,
  address: HOUR_MS,
}

export function isDrain({ effect }: Rule): boolean {
  return effect === 'out' || effect === 'out_of_dns'
}

export function isOverride(rule: Rule): boolean {
  return !isDrain(rule)
}

export function isOffline({ effect, value }: Pick<Rule, 'effect' | 'value'>): boolean {
  return effect === 'enabled' && value === false
}

export function isHostRule(rule: Rule): rule is HostRule {
  return rule.host !== undefined
}

/** Returns true for a host's rule that also covers the instances that register later. */
export function isLastingHostRule(rule: Rule): rule is HostRule {
  return rule.host !== undefined && rule.upTo === undefined
}

/**
 * Returns true if an undrain ends a drain without being forced to. A drain of an earlier release
 * ends as it did there: by any undrain without a label, or by one with its label.
 */
export function isOwnedBy(rule: Rule, { user, label }: RuleOwner): boolean {
  if (label !== undefined) return rule.label === label
  return rule.user === undefined || (rule.user === user && rule.label === undefined)
}

/** Returns when a rule ends if its subject gets no instance, or undefined if it has one. */
export function vacancyEndOf(rule: Rule): number | undefined {
  if (rule.vacantSince === undefined) return undefined
  return rule.vacantSince + (isLastingHostRule(rule) ? VACANCY_MS.host : VACANCY_MS.address)
}
