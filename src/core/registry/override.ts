/** The fields that an override can set, and the override that a PUT of Nacos' API makes. */
import { millis } from '../../kernel/brand.ts'
import { parseWeight } from './ids.ts'
import {
  isSameMetadata,
  type OverrideExpiries,
  type AnyInstance,
  type Instance,
  type OwnInstance,
  type Metadata,
  type Override,
  type OverridableFields,
} from './instance.ts'
import { isObject, requireNumber } from '../../kernel/json.ts'
import type { RuleValue } from './rules/rule.ts'

/** The instance fields that a client reports and an operator can override. */
export type ClientFields = Pick<Instance, 'weight' | 'enabled' | 'metadata'>

type Entry = readonly [field: string, value: RuleValue | undefined]

/** Prefix of override fields that refer to a metadata key, as in `metadata.zone`. */
const METADATA_PREFIX = 'metadata.'
/**
 * Maximum characters of metadata that one override tracks. Equals the default metadata limit of an
 * instance.
 */
const LENGTH_MAX = 8_192

/**
 * Returns true for the field of one of Nacos' `preserved.*` metadata keys. Changes to them are not
 * kept as overrides, because heartbeat timeouts must match those that the client uses.
 */
export function isPreserved(field: string): boolean {
  return field.startsWith(`${METADATA_PREFIX}preserved.`)
}

/** Returns the instance as its client reported it, without overrides. */
export function withoutOverride<Form extends AnyInstance>(instance: Form): Form {
  if (instance.override === undefined) return instance
  return { ...withFields(instance, instance.override.said), override: undefined }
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

/**
 * Returns the override that results when an update changes an instance to `after`. Returns
 * undefined if all values equal the client's.
 */
export function overrideOf(
  before: OwnInstance,
  after: ClientFields,
  { by, at }: Pick<Override, 'by' | 'at'>,
): Override | undefined {
  const isSame =
    after.weight === before.weight &&
    after.enabled === before.enabled &&
    isSameMetadata(after.metadata, before.metadata)
  // Only another field, such as health, has changed.
  if (isSame) return before.override
  const client = withoutOverride(before)
  const said: OverridableFields = {
    weight: after.weight === client.weight ? undefined : client.weight,
    enabled: after.enabled === client.enabled ? undefined : client.enabled,
    metadata: differingPairs(client.metadata, after.metadata),
  }
  return isEmpty(said) ? undefined : { scope: 'instance', by, at, ends: [], said }
}

/** Returns the value of a field, such as `metadata.zone`. An absent key has the value null. */
export function valueOf(all: ClientFields, field: string): RuleValue {
  if (field === 'weight' || field === 'enabled') return all[field]
  return all.metadata.get(field.slice(METADATA_PREFIX.length)) ?? null
}

/** Returns the names of the fields that differ, whatever the order of the metadata. */
export function changedFields(before: ClientFields, after: ClientFields): readonly string[] {
  const keys = new Set([...before.metadata.keys(), ...after.metadata.keys()])
  const fields = ['weight', 'enabled', ...Array.from(keys, (key) => METADATA_PREFIX + key)]
  return fields.filter((field) => valueOf(before, field) !== valueOf(after, field))
}

/** Undoes `overrideEntries`. Of two entries for one field, the later counts. */
export function fieldsOf(entries: readonly Entry[]): OverridableFields {
  const values = new Map(entries)
  const metadata = [...values]
    .filter(([field]) => field.startsWith(METADATA_PREFIX))
    .map(([field, value]) => [field.slice(METADATA_PREFIX.length), value])
  return readOverridableFields({
    weight: values.get('weight'),
    enabled: values.get('enabled'),
    metadata,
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
 * replaced an instance's values.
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

export function withFields<All extends ClientFields>(all: All, subset: OverridableFields): All {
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
export function projectFields(all: ClientFields, subset: OverridableFields): OverridableFields {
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
    if (reported === set || isPreserved(METADATA_PREFIX + key)) continue
    length += key.length + (reported?.length ?? 0) + (set?.length ?? 0)
    if (length > LENGTH_MAX) break
    pairs.push([key, reported])
  }
  return pairs.length === 0 ? undefined : pairs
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

export function readExpiries(value: unknown): OverrideExpiries {
  const pairs: unknown[] = Array.isArray(value) ? value : []
  return pairs.map((pair) => {
    const [field, at]: unknown[] = Array.isArray(pair) ? pair : []
    return [String(field), millis(requireNumber(at))]
  })
}
