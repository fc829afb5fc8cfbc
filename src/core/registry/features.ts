/**
 * A number that each member announces to its peers. A release raises it by one if it adds something
 * that a member of the previous release would ignore or misread. `FeatureGate` then rejects writes
 * that use the addition until every member has the new level.
 */
export type FeatureLevel = number

/**
 * The level that this version announces. Never lower or omit it: a peer takes a member that
 * announces nothing for level 0, and rejects writes for its sake.
 */
export const FEATURE_LEVEL: FeatureLevel = 10
/** The level of the oldest release that can share a cluster with this one (`upgrade-path.ts`). */
export const PREVIOUS_LEVEL: FeatureLevel = 9

/** A row in the tables of check types, check options and policy keys. */
export interface Gated {
  /** The level that every member needs for this row. Absent if the previous release has the row. */
  readonly since?: FeatureLevel
}
