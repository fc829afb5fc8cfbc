import type { AppliedChange } from './changes.ts'
import { CHECK_PORT_KEY, CHECK_PORT_LEVEL } from './check-port.ts'
import { CHECK_OPTIONS } from './checkers/check-options.ts'
import { checkTypeOf, optionsOf } from './checkers/check-types.ts'
import { isSameChecker, type Checker } from './checkers/checker.ts'
import type { FeatureLevel, Gated } from './features.ts'
import type { Instance } from './instance.ts'
import { STORED_POLICY_KEYS } from './policy-keys.ts'
import { DEFAULT_SETTINGS } from './state.ts'

/** A setting that every member must support before it is stored. */
export interface Feature {
  /** Completes "cannot set …". */
  readonly description: string
  readonly level: FeatureLevel
}

/** Returns the features that a change adds or modifies. Removing a feature does not count. */
export function newFeaturesOf(change: AppliedChange): readonly Feature[] {
  if (change.kind === 'instance_put') return instanceFeatures(change.before, change.after)
  if (change.kind !== 'service_put') return []
  const { before = DEFAULT_SETTINGS, settings: after } = change
  const features: Feature[] = []
  if (after.check !== undefined && !isSameChecker(before.check, after.check)) {
    features.push(...checkFeatures(after.check))
  }
  for (const [name, { checker }] of after.clusters) {
    if (!isSameChecker(before.clusters.get(name)?.checker, checker)) {
      features.push(...checkFeatures(checker))
    }
  }
  for (const [key, value] of after.metadata) {
    const row = STORED_POLICY_KEYS.get(key)
    if (row === undefined || value === before.metadata.get(key)) continue
    features.push(...rowFeatures(row, `the metadata key ${key}`))
  }
  return features
}

/** An application that registers itself is never refused, because it could not serve at all. */
function instanceFeatures(before: Instance | undefined, after: Instance): readonly Feature[] {
  const checkPort = after.metadata.get(CHECK_PORT_KEY)
  if (after.kind !== 'persistent' || checkPort === undefined) return []
  if (checkPort === before?.metadata.get(CHECK_PORT_KEY)) return []
  return [{ description: "an instance's check port", level: CHECK_PORT_LEVEL }]
}

function checkFeatures(checker: Checker): readonly Feature[] {
  const options = optionsOf(checker.type).flatMap((name) => {
    const row = CHECK_OPTIONS[name]
    // A member that ignores a new switch does what `false` asks for.
    const isSet = (Reflect.get(checker, row.field) ?? false) !== false
    return isSet ? rowFeatures(row, `the check option ${name}`) : []
  })
  const description = `this ${checker.type.toLowerCase()} check`
  return [...rowFeatures(checkTypeOf(checker.type), description), ...options]
}

function rowFeatures({ since }: Gated, description: string): readonly Feature[] {
  return since === undefined ? [] : [{ description, level: since }]
}
