import type { AppliedChange } from './changes.ts'
import { isSameChecker, maxLagOf, type Checker } from './checkers/checker.ts'
import { isExtended } from './checkers/stored-checker.ts'
import { NO_METADATA, type Metadata } from './instance.ts'
import { isRoutingKey, STANDBY_KEY } from './routing.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from './state.ts'

/**
 * The feature level of each release that added something an older member would ignore or misread.
 * Members that announce no level are at 0. A feature keeps the level of the release that added it.
 */
export const LEVELS = {
  /** DNS routing, service checks, checks that Nacos lacks, and account names outside ASCII. */
  V0_3: 1,
  V0_4: 2,
} as const

export type FeatureLevel = (typeof LEVELS)[keyof typeof LEVELS]

/** The level that this version announces. */
export const FEATURE_LEVEL: FeatureLevel = LEVELS.V0_4

/** A setting that every member must support before it is stored. */
export interface Feature {
  /** Completes "cannot set …". */
  readonly description: string
  readonly level: FeatureLevel
}

const ADDRESS_KEYS: ReadonlySet<string> = new Set(['dns.cname', 'dns.ipv6'])

/** Returns the features that a change adds or modifies. Removing a feature does not count. */
export function newFeaturesOf(change: AppliedChange): readonly Feature[] {
  if (change.kind === 'instance_put') {
    // A bridge copies what the remote registry has already accepted.
    if (change.after.copiedFrom !== undefined) return []
    const before = change.before?.metadata ?? NO_METADATA
    return changedKeys([STANDBY_KEY], before, change.after.metadata)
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
  const keys = [...after.metadata.keys()].filter(
    (key) => isRoutingKey(key) || ADDRESS_KEYS.has(key),
  )
  return [...features, ...changedKeys(keys, before.metadata, after.metadata)]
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

function changedKeys(
  keys: readonly string[],
  before: Metadata,
  after: Metadata,
): readonly Feature[] {
  return keys.filter((key) => after.has(key) && after.get(key) !== before.get(key)).map(keyFeature)
}

function keyFeature(key: string): Feature {
  return { description: `the metadata key ${key}`, level: LEVELS.V0_3 }
}

function checkFeatures(checker: Checker): readonly Feature[] {
  const level = LEVELS.V0_4
  if (checker.type === 'PATRONI') return [{ description: 'a patroni check', level }]
  if (maxLagOf(checker) !== undefined) return [{ description: 'the check option max_lag', level }]
  if ('authority' in checker) return [{ description: 'the check option authority', level }]
  const { intervalMs, timeoutMs, rise, fall, port } = checker
  const hasOptions = (intervalMs ?? timeoutMs ?? rise ?? fall ?? port) !== undefined
  if (!isExtended(checker) && !hasOptions) return []
  return [{ description: `this ${checker.type.toLowerCase()} check`, level: LEVELS.V0_3 }]
}
