import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { canonicalKey, parseWeight, type InstanceKey } from './ids.ts'
import {
  isSameMetadata,
  type OverrideExpiries,
  type AnyInstance,
  type Instance,
  type OwnInstance,
  type Metadata,
  type Override,
  type OverrideTerms,
  type OverridableFields,
} from './instance.ts'
import { isObject } from '../../kernel/json.ts'

/** The instance fields that a client reports and an operator can override. */
export type ClientFields = Pick<Instance, 'weight' | 'enabled' | 'metadata'>

/** An operator's override that applies to any instance that registers at an address. */
export interface AddressOverride extends Pick<Override, 'by' | 'at' | 'ends'> {
  readonly key: InstanceKey
  /**
   * Wall-clock time at which the last overridden field expires. Address overrides always expire,
   * because addresses get reused.
   */
  readonly until: Millis
  readonly set: OverridableFields
}

type Entry = readonly [field: string, value: string | number | boolean | null | undefined]

/**
 * Default duration of a rule that applies to any instance at an address. It is finite because
 * addresses are eventually reused by other applications.
 */
export const ADDRESS_RULE_MS: number = 7 * 86_400_000
/** Prefix of override fields that refer to a metadata key, as in `metadata.zone`. */
const METADATA_PREFIX = 'metadata.'
/**
 * Maximum characters of metadata that one override tracks. Equals the default metadata limit of an
 * instance.
 */
const LENGTH_MAX = 8_192
/** Maximum total characters of a service's address overrides, which share one record. */
const RULES_LENGTH_MAX = 100_000
/**
 * Matches Nacos' `preserved.*` metadata keys. Changes to them are not kept as overrides, because
 * heartbeat timeouts must match those that the client uses.
 */
const PRESERVED_KEY = /^preserved\./

/** Returns the instance as its client reported it, without overrides. */
export function withoutOverride<Form extends AnyInstance>(instance: Form): Form {
  if (instance.override === undefined) return instance
  return { ...withFields(instance, instance.override.said), override: undefined }
}

/** Returns the instance with its expired override fields reverted. */
export function withoutExpiredOverrides(instance: OwnInstance, wall: Millis): OwnInstance {
  const { override } = instance
  if (override === undefined) return instance
  const expired = new Set(override.ends.filter(([, at]) => at <= wall).map(([field]) => field))
  const after = withFields(
    instance,
    pick(override.said, (field) => expired.has(field)),
  )
  return { ...after, override: pickOverride(override, (field) => !expired.has(field)) }
}

/** Returns the selected fields of an override, or undefined if there are none. */
export function pickOverride(
  override: Override,
  isSelected: (field: string) => boolean,
): Override | undefined {
  const said = pick(override.said, isSelected)
  const ends = override.ends.filter(([field]) => isSelected(field))
  return isEmpty(said) ? undefined : { ...override, ends, said }
}

/** Returns the earliest expiry time of an override's fields, if any. */
export function nextOverrideExpiry(override: Override | undefined): Millis | undefined {
  if (override === undefined || override.ends.length === 0) return undefined
  return millis(Math.min(...override.ends.map(([, at]) => at)))
}

/**
 * Returns the override that results when an operator changes an instance to `after`. Returns
 * undefined if all values equal the client's.
 */
export function overrideOf(
  before: OwnInstance,
  after: ClientFields,
  terms: OverrideTerms,
): Override | undefined {
  const isSame =
    after.weight === before.weight &&
    after.enabled === before.enabled &&
    isSameMetadata(after.metadata, before.metadata)
  const { override } = before
  // Only another field, such as health, has changed.
  const isScope = terms.scope === undefined || terms.scope === override?.scope
  if (isSame && isScope && terms.until === undefined) return override
  const client = withoutOverride(before)
  const reported: OverridableFields = {
    weight: after.weight === client.weight ? undefined : client.weight,
    enabled: after.enabled === client.enabled ? undefined : client.enabled,
    metadata: differingPairs(client.metadata, after.metadata),
  }
  if (isEmpty(reported)) return undefined
  const { scope = override?.scope ?? 'instance', by, at } = terms
  return {
    scope,
    by,
    at,
    ends: expiriesOf(before, projectFields(after, reported), terms),
    said: reported,
  }
}

/**
 * Returns the expiry time of each overridden field. Fields that the operator just changed expire at
 * `until`, or never if it is undefined. Other fields keep their current expiry.
 */
function expiriesOf(
  before: OwnInstance,
  set: OverridableFields,
  { until, fields }: OverrideTerms,
): OverrideExpiries {
  const was = new Map(overrideEntries(projectFields(before, set)))
  const ends = new Map(before.override?.ends)
  return overrideEntries(set).flatMap(([field, value]) => {
    const isAffected = value !== was.get(field) || (until !== undefined && fields?.includes(field))
    const at = isAffected ? until : ends.get(field)
    return at === undefined ? [] : [[field, at]]
  })
}

/** Returns the fields that are set, as name-value pairs. */
export function overrideEntries({
  weight,
  enabled,
  metadata = [],
}: OverridableFields): readonly Entry[] {
  const fields: readonly Entry[] = [
    ['weight', weight],
    ['enabled', enabled],
    ...metadata.map(([key, value]): Entry => [METADATA_PREFIX + key, value]),
  ]
  return fields.filter(([, value]) => value !== undefined)
}

function pick(
  subset: OverridableFields,
  isSelected: (field: string) => boolean,
): OverridableFields {
  const metadata = subset.metadata?.filter(([key]) => isSelected(METADATA_PREFIX + key)) ?? []
  return {
    weight: isSelected('weight') ? subset.weight : undefined,
    enabled: isSelected('enabled') ? subset.enabled : undefined,
    metadata: metadata.length === 0 ? undefined : metadata,
  }
}

/**
 * Returns the part of an override whose values `set` are still current, after a write that has
 * replaced an instance's values. Only for overrides that do not expire.
 */
export function remainingOverride(
  override: Override | undefined,
  set: OverridableFields,
  current: ClientFields,
): Override | undefined {
  if (override === undefined) return undefined
  const kept = matchingFields(set, current)
  const said = pick(override.said, (field) => kept.has(field))
  return isEmpty(said) ? undefined : { ...override, said }
}

/** Returns the names of the fields in `set` that have the same value in `current`. */
function matchingFields(set: OverridableFields, current: ClientFields): ReadonlySet<string> {
  const values = new Map(overrideEntries(projectFields(current, set)))
  const matching = overrideEntries(set).filter(([field, value]) => values.get(field) === value)
  return new Set(matching.map(([field]) => field))
}

/** Reapplies an instance's existing override to a new registration. */
export function keepOverride<Fields extends ClientFields>(
  before: OwnInstance,
  reported: Fields,
): Fields {
  const { override } = before
  return override === undefined
    ? reported
    : applyOverride(reported, override, overriddenValues(before))
}

/** Returns `own` with the selected fields overridden, or not overridden, as they are in `donor`. */
export function combineOverrides(
  own: OwnInstance,
  donor: OwnInstance,
  isAdopted: (field: string) => boolean,
): OwnInstance {
  const kept = own.override && pickOverride(own.override, (field) => !isAdopted(field))
  const adopted = donor.override && pickOverride(donor.override, isAdopted)
  const terms = adopted ?? kept
  if (terms === undefined) return withoutOverride(own)
  const ours = projectFields(own, kept?.said ?? {})
  const theirs = projectFields(donor, adopted?.said ?? {})
  const ends = [...(kept?.ends ?? []), ...(adopted?.ends ?? [])]
  const set = {
    weight: ours.weight ?? theirs.weight,
    enabled: ours.enabled ?? theirs.enabled,
    metadata: ours.metadata?.concat(theirs.metadata ?? []) ?? theirs.metadata,
  }
  return applyOverride(withoutOverride(own), { ...terms, ends }, set)
}

/**
 * Converts an instance's override into one that applies to any instance at the same address.
 * Includes only fields with an expiry time, and returns undefined if there are none.
 */
export function toAddressOverride(instance: OwnInstance): AddressOverride | undefined {
  if (instance.override === undefined) return undefined
  const { by, at, ends } = instance.override
  if (ends.length === 0) return undefined
  const fields = new Set(ends.map(([field]) => field))
  const until = millis(Math.max(...ends.map(([, end]) => end)))
  return {
    key: instance.key,
    by,
    at,
    until,
    ends,
    set: pick(overriddenValues(instance), (field) => fields.has(field)),
  }
}

/**
 * Drops the fields of an address override that no longer match the instance. Returns undefined if
 * none remain.
 */
export function pruneAddressOverride(
  rule: AddressOverride,
  current: ClientFields,
): AddressOverride | undefined {
  const kept = matchingFields(rule.set, current)
  return pickAddressOverride(rule, (field) => kept.has(field))
}

/** Returns the selected fields of an address override, or undefined if there are none. */
export function pickAddressOverride(
  rule: AddressOverride,
  isSelected: (field: string) => boolean,
): AddressOverride | undefined {
  const ends = rule.ends.filter(([field]) => isSelected(field))
  if (ends.length === rule.ends.length) return rule
  if (ends.length === 0) return undefined
  const until = millis(Math.max(...ends.map(([, end]) => end)))
  return { ...rule, ends, until, set: pick(rule.set, isSelected) }
}

/** Returns the override for an instance's address, preferring the instance's own spelling. */
export function findAddressOverride(
  rules: readonly AddressOverride[] | undefined,
  key: InstanceKey,
): AddressOverride | undefined {
  if (rules === undefined) return undefined
  const canonical = canonicalKey(key)
  return (
    rules.find((rule) => rule.key === key) ??
    rules.find((rule) => canonicalKey(rule.key) === canonical)
  )
}

/**
 * Returns `rules` with the override for `key` replaced by `rule`, or removed if `rule` is
 * undefined. Drops expired overrides. Throws `too_large` if the result exceeds `RULES_LENGTH_MAX`.
 */
export function withAddressOverride(
  rules: readonly AddressOverride[] | undefined,
  key: InstanceKey,
  rule: AddressOverride | undefined,
  wall: Millis,
): readonly AddressOverride[] | undefined {
  const replaced = findAddressOverride(rules, key)
  const others = rules?.filter((other) => other !== replaced && other.until > wall) ?? []
  const all = rule === undefined ? others : [...others, rule]
  if (addressOverridesLength(all) > RULES_LENGTH_MAX) throw tooManyRules()
  return all.length === 0 ? undefined : all
}

/** Applies the address override, if any, to a newly registered instance. */
export function applyAddressOverride<Fields extends ClientFields>(
  rules: readonly AddressOverride[],
  key: InstanceKey,
  reported: Fields,
  wall: Millis,
): Fields {
  const rule = findAddressOverride(rules, key)
  if (rule === undefined || rule.until <= wall) return reported
  const { by, at } = rule
  const ends = rule.ends.filter(([, end]) => end > wall)
  const fields = new Set(ends.map(([field]) => field))
  const set = pick(rule.set, (field) => fields.has(field))
  return applyOverride(reported, { scope: 'address', by, at, ends }, set)
}

/** Returns the values that an operator has set on an instance. */
export function overriddenValues(instance: AnyInstance): OverridableFields {
  return projectFields(instance, instance.override?.said ?? {})
}

function applyOverride<Fields extends ClientFields>(
  reported: Fields,
  terms: Omit<Override, 'said'>,
  set: OverridableFields,
): Fields {
  return {
    ...withFields(reported, set),
    override: { ...terms, said: projectFields(reported, set) },
  }
}

function withFields<All extends ClientFields>(all: All, subset: OverridableFields): All {
  const { weight = all.weight, enabled = all.enabled } = subset
  if (subset.metadata === undefined) return { ...all, weight, enabled }
  const metadata = new Map(all.metadata)
  for (const [key, value] of subset.metadata) {
    if (value === null) metadata.delete(key)
    else metadata.set(key, value)
  }
  return { ...all, weight, enabled, metadata }
}

/**
 * Copies from `all` only the fields and metadata keys that `subset` contains. The values in
 * `subset` are ignored.
 */
function projectFields(all: ClientFields, subset: OverridableFields): OverridableFields {
  return {
    weight: subset.weight === undefined ? undefined : all.weight,
    enabled: subset.enabled === undefined ? undefined : all.enabled,
    metadata: subset.metadata?.map(([key]) => [key, all.metadata.get(key) ?? null]),
  }
}

function isEmpty({ weight, enabled, metadata }: OverridableFields): boolean {
  return weight === undefined && enabled === undefined && metadata === undefined
}

/** Returns the client's value for each metadata key whose current value differs. */
function differingPairs(client: Metadata, current: Metadata): OverridableFields['metadata'] {
  if (client === current) return undefined
  const pairs: [string, string | null][] = []
  let length = 0
  for (const key of new Set([...client.keys(), ...current.keys()])) {
    const [reported = null, set = null] = [client.get(key), current.get(key)]
    if (reported === set || PRESERVED_KEY.test(key)) continue
    length += key.length + (reported?.length ?? 0) + (set?.length ?? 0)
    if (length > LENGTH_MAX) break
    pairs.push([key, reported])
  }
  return pairs.length === 0 ? undefined : pairs
}

/** Returns the size of address overrides in characters, for the metadata quota. */
export function addressOverridesLength(rules: readonly AddressOverride[]): number {
  let length = 0
  for (const { key, by, set } of rules) {
    length += key.length + by.length
    for (const [name, value] of set.metadata ?? []) length += name.length + (value?.length ?? 0)
  }
  return length
}

/** Decodes stored override fields. Throws if they are corrupt. */
export function readOverridableFields(value: unknown): OverridableFields {
  const json = isObject(value) ? value : {}
  const { weight, enabled, metadata } = json
  const pairs: unknown[] = Array.isArray(metadata) ? metadata : []
  const validPairs = pairs.filter((pair) => Array.isArray(pair))
  return {
    ...json,
    weight: typeof weight === 'number' ? parseWeight(weight) : undefined,
    enabled: typeof enabled === 'boolean' ? enabled : undefined,
    metadata:
      validPairs.length === 0
        ? undefined
        : validPairs.map(([key, reported]) => [
            String(key),
            reported === null ? null : String(reported),
          ]),
  }
}

function tooManyRules(): CairnError {
  const message =
    `the service's per-address overrides would exceed ${RULES_LENGTH_MAX} characters in total: ` +
    'remove some with cairn instance set --reset'
  return new CairnError('too_large', message)
}
