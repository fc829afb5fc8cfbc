import type { AppliedChange } from './changes.ts'
import { CHECK_OPTIONS } from './checkers/check-options.ts'
import { checkTypeOf, optionsOf } from './checkers/check-types.ts'
import { isSameChecker, type Checker } from './checkers/checker.ts'
import { LEVELS, type FeatureLevel } from './features.ts'
import { STORED_POLICY_KEYS } from './policy-keys.ts'
import { NAME_PREFIX, STANDBY_KEY } from './routing.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from './state.ts'

/** A setting that every member must support before it is stored. */
export interface Feature {
  /** Completes "cannot set …". */
  readonly description: string
  readonly level: FeatureLevel
}

/** Returns the features that a change adds or modifies. Removing a feature does not count. */
export function newFeaturesOf(change: AppliedChange): readonly Feature[] {
  if (change.kind === 'instance_put') {
    // A bridge copies what the remote registry has already accepted.
    if (change.after.copiedFrom !== undefined) return []
    const value = change.after.metadata.get(STANDBY_KEY)
    const isChanged = value !== undefined && value !== change.before?.metadata.get(STANDBY_KEY)
    return isChanged ? [keyFeature(STANDBY_KEY)] : []
  }
  if (change.kind !== 'service_put') return []
  const { before = DEFAULT_SETTINGS, settings: after } = change
  const features: Feature[] = []
  if (after.check !== undefined && !isSameChecker(before.check, after.check)) {
    features.push({ description: 'a check for the whole service', level: LEVELS.V0_3 })
    features.push(...checkFeatures(after.check))
  }
  for (const [name, { checker }] of after.clusters) {
    if (!isSameChecker(before.clusters.get(name)?.checker, checker)) {
      features.push(...checkFeatures(checker))
    }
  }
  if (
    after.overrides !== before.overrides &&
    !standbyOverrides(after).isSubsetOf(standbyOverrides(before))
  ) {
    features.push(keyFeature(STANDBY_KEY))
  }
  for (const [key, value] of after.metadata) {
    const isPolicy = STORED_POLICY_KEYS.has(key) || key.startsWith(NAME_PREFIX)
    if (isPolicy && value !== before.metadata.get(key)) features.push(keyFeature(key))
  }
  return features.filter(({ level }) => level > LEVELS.V0_2)
}

/** Identifies the address-scoped overrides that set the standby key, with their values. */
function standbyOverrides({ overrides = [] }: ServiceSettings): ReadonlySet<string> {
  return new Set(
    overrides.flatMap(({ key, set }) => {
      const value = set.metadata?.find(([name]) => name === STANDBY_KEY)?.[1]
      return typeof value === 'string' ? [`${key} ${value}`] : []
    }),
  )
}

function keyFeature(key: string): Feature {
  const { since = 'V0_3' } = STORED_POLICY_KEYS.get(key) ?? {}
  return { description: `the metadata key ${key}`, level: LEVELS[since] }
}

function checkFeatures(checker: Checker): readonly Feature[] {
  const description = `this ${checker.type.toLowerCase()} check`
  const options = optionsOf(checker.type).flatMap((name) => {
    const { field, since } = CHECK_OPTIONS[name]
    const subject = since === 'V0_3' ? description : `the check option ${name}`
    const isSet = Reflect.get(checker, field) !== undefined
    return isSet ? [{ description: subject, level: LEVELS[since] }] : []
  })
  return [{ description, level: LEVELS[checkTypeOf(checker.type).since] }, ...options]
}
