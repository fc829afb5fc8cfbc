import type { AppliedChange } from './changes.ts'
import { isSameChecker, type Checker } from './checkers/checker.ts'
import { isExtended } from './checkers/stored-checker.ts'
import { NO_METADATA, type Metadata } from './instance.ts'
import { isRoutingKey, STANDBY_KEY } from './routing.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from './state.ts'

/**
 * Identifies the settings that this version applies. Members that announce no level are at 0.
 * Level 1 adds DNS routing, service-level checks, the check types and options that Nacos lacks, and
 * user and role names outside ASCII.
 */
export const FEATURE_LEVEL = 1

const ADDRESS_KEYS: ReadonlySet<string> = new Set(['dns.cname', 'dns.ipv6'])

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
  if (after.overrides !== before.overrides) {
    const existing = standbyOverrides(before)
    if (!standbyOverrides(after).isSubsetOf(existing)) return `the metadata key ${STANDBY_KEY}`
  }
  const keys = [...after.metadata.keys()].filter(
    (key) => isRoutingKey(key) || ADDRESS_KEYS.has(key),
  )
  return changedKey(keys, before.metadata, after.metadata)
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
