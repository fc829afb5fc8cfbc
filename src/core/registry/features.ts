/**
 * The feature level of each release that added something an older member would ignore or misread.
 * Members that announce no level are at 0. A feature keeps the level of the release that added it.
 */
export const LEVELS = {
  V0_2: 0,
  /** DNS routing, service checks, checks that Nacos lacks, and account names outside ASCII. */
  V0_3: 1,
  V0_4: 2,
  /** Members keep an address for their own connections, and answer queries for its holders. */
  V0_5: 3,
  /** Members keep the mark of a database that applies nothing, and show their presence in etcd. */
  V0_6: 4,
  /** Members keep the drains of an instance apart, and obey host rules. */
  V0_7: 5,
  /** Members merge drains and overrides by versions of their own. */
  V0_8: 6,
  /** Members understand that a peer gives up its services for a time, and serve stored records. */
  V0_9: 7,
  /** Members use zone keys of any algorithm and length, and serve ALIAS records. */
  V0_10: 8,
} as const

export type Release = keyof typeof LEVELS
export type FeatureLevel = (typeof LEVELS)[Release]

/** The level that this version announces. */
export const FEATURE_LEVEL: FeatureLevel = LEVELS.V0_10
/** The level of the oldest release that can share a cluster with this one (`upgrade-path.ts`). */
export const PREVIOUS_LEVEL: FeatureLevel = LEVELS.V0_10
