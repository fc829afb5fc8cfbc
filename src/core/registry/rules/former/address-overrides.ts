/**
 * The overrides with `--address`, which 0.12.0 and earlier releases store in a service's settings.
 * Releases before 0.7.0 kept a host's drain for later instances there too, as a *kept address*.
 */
import { millis, type Millis } from '../../../../kernel/brand.ts'
import { objectsIn, requireNumber } from '../../../../kernel/json.ts'
import { parseInstanceKey, splitInstanceKey, type InstanceKey } from '../../ids.ts'
import type { OverridableFields, Override } from '../../instance.ts'
import { fieldsOf, overrideEntries, readExpiries, readOverridableFields } from '../../override.ts'
import type { Rule } from '../rule.ts'
import { HOST_MARK } from './drain-marks.ts'

export interface AddressOverride extends Pick<Override, 'by' | 'at' | 'ends'> {
  readonly key: InstanceKey
  /** The time at which the last field ends. */
  readonly until: Millis
  readonly set: OverridableFields
}

const KEPT_FIELD = `metadata.${HOST_MARK}`

/** Throws if the list is corrupt. */
export function readAddressOverrides(value: unknown): readonly AddressOverride[] | undefined {
  const overrides = Array.from(objectsIn(value), (json) => ({
    ...json,
    key: parseInstanceKey(String(json['key'])),
    by: String(json['by']),
    at: millis(requireNumber(json['at'])),
    until: millis(requireNumber(json['until'])),
    ends: readExpiries(json['ends']),
    set: readOverridableFields(json['set']),
  }))
  return overrides.length === 0 ? undefined : overrides
}

/** Returns when the drain of a kept address ends, or undefined for any other override. */
export function keptUntil({ ends }: AddressOverride): Millis | undefined {
  return ends.find(([field]) => field === KEPT_FIELD)?.[1]
}

/** Returns true for the two fields with which an address is kept. */
export function isKeptField(stored: AddressOverride, field: string): boolean {
  return keptUntil(stored) !== undefined && (field === 'enabled' || field === KEPT_FIELD)
}

/** Returns a rule for each field, apart from those that keep the address. */
export function fromAddressOverride(stored: AddressOverride): readonly Rule[] {
  const { by, at, ends, set } = stored
  const { cluster, kind } = splitInstanceKey(stored.key)
  const untils = new Map(ends)
  return overrideEntries(set)
    .filter(([effect]) => untils.has(effect) && !isKeptField(stored, effect))
    .map(([effect, value]) => {
      return { effect, value, by, at, cluster, kind, until: untils.get(effect), isForAddress: true }
    })
}

/** Returns an override with only the selected fields, or undefined if there are none. */
export function pickFields(
  stored: AddressOverride,
  isSelected: (field: string) => boolean,
): AddressOverride | undefined {
  const ends = stored.ends.filter(([field]) => isSelected(field))
  if (ends.length === 0) return undefined
  if (ends.length === stored.ends.length) return stored
  const set = fieldsOf(overrideEntries(stored.set).filter(([field]) => isSelected(field)))
  return { ...stored, ends, until: millis(Math.max(...ends.map(([, end]) => end))), set }
}
