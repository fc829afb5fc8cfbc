import type { AppliedChange } from './changes.ts'
import { isSameChecker, type Checker } from './checkers/checker.ts'
import { isExtended } from './checkers/stored-checker.ts'
import { NO_METADATA, type Metadata } from './instance.ts'
import { DEFAULT_SETTINGS } from './state.ts'

/**
 * Identifies the settings that this version applies. Members that announce no level are at 0.
 * Level 1 adds DNS routing, service-level checks, and the check types and options that Nacos lacks.
 */
export const FEATURE_LEVEL = 1

const SERVICE_KEYS = /^dns\.(?:route|split|fail_open|cname|ipv6|name\..*)$/s
const STANDBY_KEY = 'dns.standby'

/**
 * Describes a setting that the change adds or modifies and that a member at level 0 would ignore.
 * Returns undefined if there is none. Removing such a setting does not count.
 */
export function newFeatureOf(change: AppliedChange): string | undefined {
  if (change.kind === 'instance_put') {
    // A bridge copies what the remote registry has already accepted.
    if (change.after.copiedFrom !== undefined) return undefined
    const before = change.before?.metadata ?? NO_METADATA
    return changedKey([STANDBY_KEY], before, change.after.metadata)
  }
  if (change.kind !== 'service_put') return undefined
  const { before = DEFAULT_SETTINGS, settings: after } = change
  if (after.check !== undefined && !isSameChecker(before.check, after.check)) {
    return 'a check for the whole service'
  }
  for (const [name, { checker }] of after.clusters) {
    if (isNewCheck(checker) && !isSameChecker(before.clusters.get(name)?.checker, checker)) {
      return `this ${checker.type.toLowerCase()} check`
    }
  }
  const keys = [...after.metadata.keys()].filter((key) => SERVICE_KEYS.test(key))
  return changedKey(keys, before.metadata, after.metadata)
}

function changedKey(
  keys: readonly string[],
  before: Metadata,
  after: Metadata,
): string | undefined {
  const key = keys.find((name) => after.has(name) && after.get(name) !== before.get(name))
  return key && `the metadata key ${key}`
}

function isNewCheck(checker: Checker): boolean {
  const { intervalMs, timeoutMs, rise, fall, port } = checker
  return isExtended(checker) || (intervalMs ?? timeoutMs ?? rise ?? fall ?? port) !== undefined
}
