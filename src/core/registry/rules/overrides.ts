/** Decides how an operator's new values for an instance change the rules of its address. */
import type { Instance } from '../instance.ts'
import {
  changedFields,
  isPreserved,
  valueOf,
  withoutOverride,
  type ClientFields,
} from '../override.ts'
import { overridesOf, withoutDrains, withoutRules } from './apply-rules.ts'
import { overlaps } from './instance-drains.ts'
import { isOffline, type Rule } from './rule.ts'

export interface OverrideRequest extends Pick<
  Rule,
  'by' | 'at' | 'user' | 'until' | 'isForAddress' | 'isStopHook'
> {
  /** The values that the instance is to have. */
  readonly values: ClientFields
  /** The fields that the request names, such as `metadata.zone`, even if they do not change. */
  readonly named: readonly string[]
}

/**
 * Gives each changed or named field a rule, which replaces the field's earlier one. There are three
 * exceptions:
 *
 * - A field that already has its value stays as it is, unless the request gives it a new end.
 * - A field that returns to the client's value needs no rule.
 * - Taking an instance offline always needs one, because that must outlast a restart.
 */
export function setOverrides(
  rules: readonly Rule[],
  instance: Instance,
  { values, named, ...terms }: OverrideRequest,
): readonly Rule[] {
  const { cluster, kind, registeredAt = 0 } = instance
  const before = withoutDrains(instance)
  const client = withoutOverride(withoutRules(instance))
  const fields = new Set([...changedFields(before, values), ...named])
  let result = rules
  for (const effect of fields.values().filter((field) => !isPreserved(field))) {
    const value = valueOf(values, effect)
    const takesOffline = isOffline({ effect, value }) && terms.isStopHook !== true
    const isLasting = (rule: Rule): boolean => rule.effect === effect && rule.upTo === undefined
    const isSettled = !takesOffline || overridesOf(instance).some(isLasting)
    if (value === valueOf(before, effect) && terms.until === undefined && isSettled) continue
    result = result.filter((rule) => rule.effect !== effect || !overlaps(rule, instance))
    if (value === valueOf(client, effect) && !takesOffline) continue
    const upTo = takesOffline || terms.isForAddress === true ? undefined : registeredAt
    result = [...result, { effect, value, ...terms, cluster, kind, upTo }]
  }
  return result
}
