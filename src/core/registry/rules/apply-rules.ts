/**
 * Combines what a client has said with what operators have decided. The registry holds the result
 * of `applyRules`, which is all that readers see. Only the instance's own values are stored and
 * replicated, so a write starts from `withoutRules`.
 */
import {
  DRAIN_KEY,
  type AppliedRules,
  type Drain,
  type Instance,
  type Metadata,
  type OverridableFields,
  type Override,
  type OwnInstance,
} from '../instance.ts'
import {
  fieldsOf,
  overrideEntries,
  projectFields,
  valueOf,
  withFields,
  withoutOverride,
  type ClientFields,
} from '../override.ts'
import { HOST_LABEL, isDrain, isHostRule, isOffline, isOverride, type Rule } from './rule.ts'

const NO_RULES: readonly Rule[] = []

/** When a drained instance leaves DNS answers and caches. */
export type DrainTimes = Pick<Drain, 'phase' | 'outAt' | 'clearAt'>

/**
 * Returns the instance that readers see. `rules` are those that cover it. An instance that is
 * already draining keeps its times, and `plan` gives those of a drain that begins now.
 */
export function applyRules(
  own: OwnInstance,
  rules: readonly Rule[],
  plan: () => DrainTimes,
): Instance {
  const overridden = withOverrides(own, overridesAmong(rules, own, own))
  const drains = drainsAmong(rules, own)
  const cause = causeOfDrain(drains, overridden.metadata)
  const isSame = own.drain?.by === cause?.by && own.drain?.owner === cause?.owner
  const drain = isSame ? own.drain : cause && { ...timesOf(own.drain ?? plan()), ...cause }
  if (rules.length === 0) return { ...own, drain, ruled: undefined }
  // The `enabled` of an imported instance belongs to its own registry.
  const isHidden = own.copiedFrom === undefined && drains.some(coversNacos)
  const { weight, enabled, metadata, override } = own
  const ruled = {
    rules,
    own: { weight, enabled, metadata, override },
    isEnabled: overridden.enabled,
  }
  return { ...overridden, enabled: overridden.enabled && !isHidden, drain, ruled }
}

/** Returns an instance with only the values that its client has sent. */
export function withoutRules(instance: Instance): OwnInstance {
  return { ...instance, ...instance.ruled?.own, ruled: null }
}

/** Returns an instance with the values in effect, as if nobody had drained it. */
export function withoutDrains(instance: Instance): Instance {
  return isDisabledByDrain(instance) ? { ...instance, enabled: true } : instance
}

/** Returns an instance as it would be after the end of some of its rules. */
export function withEndedRules(instance: Instance, isEnded: (rule: Rule) => boolean): Instance {
  const rules = rulesOf(instance).filter((rule) => !isEnded(rule))
  return applyRules(withoutRules(instance), rules, () => finishedDrain(instance.since))
}

export function finishedDrain(at: Drain['outAt']): DrainTimes {
  return { phase: 'drained', outAt: at, clearAt: at }
}

export function rulesOf({ ruled }: Pick<Instance, 'ruled'>): readonly Rule[] {
  return ruled?.rules ?? NO_RULES
}

export function drainsOf(instance: Instance): readonly Rule[] {
  return instance.ruled === undefined ? NO_RULES : drainsAmong(instance.ruled.rules, instance)
}

/** Returns the time of an instance's oldest drain. Unlike `since`, it outlasts a restart. */
export function drainedAtOf(instance: Instance): Rule['at'] | undefined {
  return drainsOf(instance).toSorted((a, b) => a.at - b.at)[0]?.at
}

export function overridesOf(instance: Instance): readonly Rule[] {
  const { ruled } = instance
  return ruled === undefined ? NO_RULES : overridesAmong(ruled.rules, instance, ruled.own)
}

/**
 * An imported instance has the values of its own registry. An address that was taken offline here
 * stays out all the same, as if it were drained.
 */
function drainsAmong(
  rules: readonly Rule[],
  { copiedFrom }: Pick<Instance, 'copiedFrom'>,
): readonly Rule[] {
  return rules.filter((rule) => isDrain(rule) || (copiedFrom !== undefined && isOffline(rule)))
}

/** An application's stop hook outweighs the overrides that would keep its instance in traffic. */
function overridesAmong(
  rules: readonly Rule[],
  { copiedFrom, kind }: Pick<Instance, 'copiedFrom' | 'kind'>,
  own: AppliedRules['own'],
): readonly Rule[] {
  if (copiedFrom !== undefined) return NO_RULES
  const client = withFields(own, own.override?.said ?? {})
  return rules.filter(
    (rule) => isOverride(rule) && !(kind === 'ephemeral' && isStoppedBy(rule, own, client)),
  )
}

/** Returns true if an update to `values` takes out what a rule and the client keep in traffic. */
function isStoppedBy({ effect, value }: Rule, values: ClientFields, client: ClientFields): boolean {
  if (effect !== 'weight' && effect !== 'enabled') return false
  return isOut(valueOf(values, effect)) && !isOut(value) && !isOut(valueOf(client, effect))
}

export function isOut(value: Rule['value']): boolean {
  return value === false || value === 0
}

export function coversNacos({ effect }: Rule): boolean {
  return effect !== 'out_of_dns'
}

/** Returns true if only a drain keeps an instance from being enabled. */
export function isDisabledByDrain({
  enabled,
  ruled,
}: Pick<Instance, 'enabled' | 'ruled'>): boolean {
  return !enabled && ruled?.isEnabled === true
}

export function isHostDrained(instance: Instance): boolean {
  return rulesOf(instance).some(isHostRule)
}

/** Returns true if an instance's metadata asks for a drain from DNS. */
export function requestsDrain(metadata: Metadata): boolean {
  return metadata.size > 0 && metadata.get(DRAIN_KEY)?.toLowerCase() === 'true'
}

/** Names the drains that hold an instance, such as `host and instance`. Returns '' for none. */
export function describeDrains(instance: Instance): string {
  const own = drainsOf(instance).filter((rule) => !isHostRule(rule))
  const names = isHostDrained(instance) ? ['host'] : []
  if (own.some(coversNacos)) names.push('instance')
  else if (own.length > 0 || instance.drain?.by === 'metadata') names.push('instance (DNS)')
  return names.join(' and ')
}

/**
 * Splits a write of an instance's values, such as a PUT of Nacos' API or a service file. A value
 * that an override already sets was only read and sent back, so the instance keeps its own. Any
 * other value is newer than the override, and replaces it, unless it comes from the application.
 */
export function splitWrite(
  before: Instance,
  written: ClientFields,
): { readonly values: ClientFields; readonly replaced: readonly Rule[] } {
  const { weight, enabled, metadata } = written
  const overrides = overridesOf(before)
  const kept = overrides.filter(({ effect, value }) => valueOf(written, effect) === value)
  const own = projectFields(before.ruled?.own ?? before, fieldsSetBy(kept))
  return {
    values: withFields({ weight, enabled, metadata }, own),
    replaced: overrides.filter(
      (rule) => !kept.includes(rule) && !isFromApplication(rule, before, written),
    ),
  }
}

/**
 * Nacos' API serves operators and applications alike. Two updates of an ephemeral instance are the
 * application's, and so end no rule and need no quorum:
 *
 * - A stop hook takes the instance out of traffic, and may repeat its other registered values.
 * - After a warm-up, an instance that has registered out of traffic asks for it.
 */
function isFromApplication(rule: Rule, before: Instance, written: ClientFields): boolean {
  if (before.kind !== 'ephemeral') return false
  const own = withoutRules(before)
  const client = withoutOverride(own)
  const { effect, value } = rule
  const isWarmUp = [value, valueOf(own, effect), valueOf(client, effect)].every(isOut)
  if (isWarmUp || isStoppedBy(rule, written, client)) return true
  const ruled = withFields(client, fieldsSetBy(overridesOf(before)))
  const stops = (['enabled', 'weight'] as const).some(
    (field) => isOut(valueOf(written, field)) && !isOut(valueOf(ruled, field)),
  )
  const sent = valueOf(written, effect)
  return stops && !isOut(sent) && sent === valueOf(client, effect)
}

export function fieldsSetBy(overrides: readonly Rule[]): OverridableFields {
  return fieldsOf(overrides.map(({ effect, value }) => [effect, value]))
}

/** The `override` of the result sums up the rules, and any update through Nacos' API. */
export function withOverrides(own: OwnInstance, overrides: readonly Rule[]): OwnInstance {
  const [first] = overrides
  if (first === undefined) return own
  const set = fieldsSetBy(overrides)
  const all = fieldsOf([...overrideEntries(own.override?.said ?? {}), ...overrideEntries(set)])
  const { by, at } = overrides.reduce<Pick<Rule, 'by' | 'at'>>(
    (latest, rule) => (rule.at >= latest.at ? rule : latest),
    own.override ?? first,
  )
  const override: Override = {
    scope: overrides.some(({ isForAddress }) => isForAddress) ? 'address' : 'instance',
    by,
    at,
    ends: overrides.flatMap(({ effect, until }) => (until === undefined ? [] : [[effect, until]])),
    said: projectFields(withoutOverride(own), all),
  }
  return { ...withFields(own, set), override }
}

/** A person's drain is named before a script's, and an instance's own before that of its host. */
function causeOfDrain(
  drains: readonly Rule[],
  metadata: Metadata,
): Pick<Drain, 'by' | 'owner'> | undefined {
  const own = drains.filter((rule) => !isHostRule(rule))
  if (own.some(({ label }) => label === undefined)) return { by: 'operator' }
  if (own[0] !== undefined) return { by: 'operator', owner: own[0].label }
  if (requestsDrain(metadata)) return { by: 'metadata' }
  return drains.length > 0 ? { by: 'operator', owner: HOST_LABEL } : undefined
}

function timesOf({ phase, outAt, clearAt }: DrainTimes): DrainTimes {
  return { phase, outAt, clearAt }
}
