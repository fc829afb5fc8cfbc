/**
 * A drain that also covers Nacos clients disables the instance with an override, and marks it with
 * a metadata key. The mark tells such an instance from one that was disabled for another reason.
 * Members of 0.5.0 store and obey all of this, because it consists of released fields.
 */
import { millis, type Millis } from '../../kernel/brand.ts'
import type { Instance, InstancePatch, Metadata } from './instance.ts'
import { pickAddressOverride, type AddressOverride } from './override.ts'

/** The mark of a host's drain, and the label of the drains that it starts. */
export const HOST_MARK = 'host-drain'
/** The mark of a single instance's drain. Its value is the drain's label, or `true`. */
export const INSTANCE_MARK = 'instance-drain'
export type DrainMark = typeof HOST_MARK | typeof INSTANCE_MARK
export const DRAIN_MARKS: readonly string[] = [HOST_MARK, INSTANCE_MARK]

/** The override fields that a host's drain sets. */
const HOST_DRAIN_FIELDS: readonly string[] = ['enabled', `metadata.${HOST_MARK}`]

/** A host drain of 0.5.0 may have left only its label. */
export function isHostDrained({ metadata, drain }: Instance): boolean {
  return metadata.has(HOST_MARK) || drain?.owner === HOST_MARK
}

function isMarked(instance: Instance): boolean {
  return isHostDrained(instance) || instance.metadata.has(INSTANCE_MARK)
}

/** Returns true if a drain has disabled an instance. */
export function isDisabledByDrain(instance: Instance): boolean {
  return !instance.enabled && isMarked(instance)
}

/** Names the drains that hold an instance, such as `host and instance`. Returns '' for none. */
export function describeDrains(instance: Instance): string {
  const { drain, enabled, metadata } = instance
  if (drain === undefined && enabled) return ''
  const names = isHostDrained(instance) ? ['host'] : []
  if (!enabled && metadata.has(INSTANCE_MARK)) names.push('instance')
  else if (drain !== undefined && drain.owner !== HOST_MARK) names.push('instance (DNS)')
  return names.join(' and ')
}

/**
 * Returns the patch that takes an instance from Nacos clients. Returns undefined if that is done
 * already, or if the instance is imported or disabled for another reason. A label never replaces
 * the value of an existing mark.
 */
export function planMark(
  instance: Instance,
  mark: DrainMark,
  label?: string,
): InstancePatch | undefined {
  const { enabled, metadata, copiedFrom } = instance
  if (copiedFrom !== undefined || (!enabled && !isMarked(instance))) return undefined
  const value = label === undefined || mark === HOST_MARK ? 'true' : (metadata.get(mark) ?? label)
  if (!enabled && metadata.get(mark) === value) return undefined
  const marked = new Map(metadata).set(mark, value)
  if (!enabled && isHostDrained(instance)) marked.set(HOST_MARK, 'true')
  return { enabled: false, metadata: marked }
}

/**
 * Returns the patch that undoes `planMark`, or undefined if the instance lacks the mark. It stays
 * disabled while it has the other mark, or if its client has disabled it meanwhile.
 */
export function planUnmark(
  instance: Instance,
  mark: DrainMark,
  label?: string,
): InstancePatch | undefined {
  const value = instance.metadata.get(mark)
  const isOwn =
    mark === HOST_MARK ? isHostDrained(instance) : value !== undefined && value === (label ?? value)
  if (!isOwn || instance.copiedFrom !== undefined) return undefined
  const metadata = withoutMarks(instance.metadata, [mark])
  if (instance.enabled || DRAIN_MARKS.some((other) => metadata.has(other))) return { metadata }
  return { metadata, enabled: instance.override?.said.enabled ?? true }
}

export function withoutMarks(metadata: Metadata, marks: readonly string[] = DRAIN_MARKS): Metadata {
  return new Map(metadata.entries().filter(([key]) => !marks.includes(key)))
}

/** Returns when a host's drain stops covering new instances at an address, if it covers them. */
export function keptUntil(rule: AddressOverride | undefined): Millis | undefined {
  return rule?.ends.find(([field]) => field === `metadata.${HOST_MARK}`)?.[1]
}

/** Adds a host's drain to the override of an address, which is created if necessary. */
export function withKeptDrain(
  rule: AddressOverride | undefined,
  { key, by, at }: Pick<AddressOverride, 'key' | 'by' | 'at'>,
  until: Millis,
): AddressOverride {
  const rest = rule && withoutKeptDrain(rule)
  return {
    key,
    by,
    at,
    until: millis(Math.max(until, rest?.until ?? 0)),
    ends: [...(rest?.ends ?? []), ...HOST_DRAIN_FIELDS.map((field) => [field, until] as const)],
    set: {
      ...rest?.set,
      enabled: false,
      metadata: [...(rest?.set.metadata ?? []), [HOST_MARK, 'true']],
    },
  }
}

export function withoutKeptDrain(rule: AddressOverride): AddressOverride | undefined {
  return pickAddressOverride(rule, (field) => !HOST_DRAIN_FIELDS.includes(field))
}
