/** Which clusters the instances of an answer come from, relative to the client. */
export const LOCALITY_SCOPE = {
  /** Locality does not apply: it is off, or the client's cluster is unknown. */
  ANY: 0,
  LOCAL: 1,
  /** All clusters, because the client's own cluster is not healthy enough. */
  BEYOND: 2,
  /** No instances: only the client's cluster is allowed, and it has none to return. */
  NONE: 3,
} as const

/**
 * Records which service and which set of its instances (a "section": the whole service or one
 * cluster) the last answer came from. Both the response and its explanation are built from this
 * state. One reusable instance per thread.
 */
export class SectionSelection {
  /** Table offset of the service's block, or 0. */
  block = 0
  /** Table offset of the selected section, or 0. */
  section = 0
  /**
   * For a query with a `_c-NAME` label, the index of that cluster's section (its precompiled
   * answers), or −1 if there is no such cluster. Not valid for other queries.
   */
  selected = -1
  /** The `LOCALITY_SCOPE` of the answer. */
  scope: number = LOCALITY_SCOPE.ANY
  /**
   * Index of the section of the client's cluster, or −1 if the service has none. Valid only if
   * locality applies.
   */
  local = -1
  /**
   * The fraction of address queries that the client's cluster serves. It is below 1 only while the
   * mode `spill` moves traffic away. Valid only if the scope is `LOCAL`.
   */
  localShare = 1
  /** The client's cluster, as an index into `ClientLocator.labels`, or −1 if it is unknown. */
  cluster = -1
}
