/** The state of one name's route, for display. */
export interface RouteSummary {
  /** The label of the extra name. Absent for the service's own name. */
  readonly name?: string | undefined
  /** The selectors, in order. Empty if the route is invalid. */
  readonly steps: readonly string[]
  /** Index of the step that answers, or null if no step has a healthy instance. */
  readonly step: number | null
  readonly isByRole: boolean
  /**
   * The parts of the split, with their configured and current percentages. The last part has no
   * selector and holds the remaining instances. Empty without a split.
   */
  readonly split: readonly {
    readonly selector?: string | undefined
    readonly percent: number
    readonly current: number
  }[]
}
