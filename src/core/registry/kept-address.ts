/**
 * Keeps one port of one service drained, as part of the override of its address. Releases before
 * 0.7.0 had no host rules, and stored every kept drain in this form.
 */
import { millis, type Millis } from '../../kernel/brand.ts'
import { HOST_MARK } from './drain-marks.ts'
import { pickAddressOverride, type AddressOverride } from './override.ts'

/** The override fields that a host's drain sets. */
const HOST_DRAIN_FIELDS: readonly string[] = ['enabled', `metadata.${HOST_MARK}`]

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
