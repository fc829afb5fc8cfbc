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
import { overlaps, type Selection } from './instance-drains.ts'
import { isOffline, type Rule } from './rule.ts'

export interface OverrideRequest extends Pick<
  Rule,
  'by' | 'at' | 'user' | 'until' | 'isForAddress' | 'isStopHook'
> {
  /** The values that the instance is to have. */
  readonly values: ClientFields
  /** The fields that the request names, such as `metadata.zone`, even if they do not change. */
  readonly named: readonly string[]
  /** The instances that a rule keeps offline. An application may return as the other kind. */
  readonly offlineScope: Selection
}

/**
 * Gives each changed or named field a rule, which replaces the field's earlier one. There are these
 * exceptions:
 *
 * - A field that already has its value stays as it is, unless the request gives it a new end.
 * - A field that returns to the client's value needs no rule.
 * - Taking an instance offline always needs one, because that must outlast a restart.
 * - A stop hook's rule lies on top of the earlier one, which applies again after it.
 */
export function setOverrides(
  rules: readonly Rule[],
  instance: Instance,
  { values, named, offlineScope, ...terms }: OverrideRequest,
): readonly Rule[] {
  const { cluster, kind, registeredAt = 0 } = instance
  const before = withoutDrains(instance)
  const client = withoutOverride(withoutRules(instance))
  const isOfflineForGood = overridesOf(instance).some(
    (rule) => isOffline(rule) && (rule.upTo ?? rule.until) === undefined,
  )
  const fields = new Set([...changedFields(before, values), ...named])
  let result = rules
  for (const effect of fields.values().filter((field) => !isPreserved(field))) {
    const value = valueOf(values, effect)
    const rule = { effect, value, ...terms, cluster, kind, upTo: registeredAt }
    const others = result.filter((one) => one.effect !== effect || !overlaps(one, instance))
    const isUnchanged = value === valueOf(before, effect) && terms.until === undefined
    if (terms.isStopHook === true) {
      if (!isUnchanged) result = result.concat(rule)
    } else if (isOffline(rule)) {
      if (!isUnchanged || !isOfflineForGood)
        result = [...others, { ...rule, ...offlineScope, upTo: undefined }]
    } else if (terms.isForAddress === true) {
      const isEnabling = effect === 'enabled' && client.enabled
      result = isEnabling ? others : [...others, { ...rule, upTo: undefined }]
    } else if (!isUnchanged) result = value === valueOf(client, effect) ? others : [...others, rule]
  }
  return result
}
