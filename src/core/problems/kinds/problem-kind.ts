/** The form of a row in the tables of problems. `docs/internals/extending.md` has the recipe. */

/** `error` means that users are affected now, or will be after one more failure. */
export type ProblemSeverity = 'error' | 'warning'

export const ALERT_SEVERITIES: Readonly<Record<ProblemSeverity, string>> = {
  error: 'critical',
  warning: 'warning',
}

export interface ProblemWording {
  readonly message: string
  /** When and where to run `command`, without a final colon. */
  readonly advice: string
  readonly command: string
}

/** The facts that every row can use in its wording. An absent fact is empty. */
export interface CommonFacts {
  readonly members: readonly string[]
  /** The members as a list for a sentence. */
  readonly on: string
  readonly subjects: readonly string[]
  /** The first of the subjects. */
  readonly subject: string
  readonly detail: string
}

/** What the metrics say about a problem, so that the alert rule of its area can raise it. */
export interface GeneralAlert {
  /** How long the problem must last. */
  readonly for: `${number}${'s' | 'm' | 'h'}`
  /**
   * A name in braces stands for that label of the metric, and one alert fires for each value. All
   * areas have `{job}` and `{subject}`. Servers also have `{instance}`, the cluster has `{member}`,
   * and services have `{service}`.
   */
  readonly summary: string
}

/** `Facts` is what the detection must supply beside the common facts. */
export interface ProblemKind<Facts> {
  readonly severity: ProblemSeverity | ((facts: Facts) => ProblemSeverity)
  /**
   * Whether the problem makes the cluster `degraded`. By default, only those of the cluster do.
   * Scripts wait for `healthy` between joins and restarts, so neither a second member nor a failing
   * webhook may keep them waiting.
   */
  readonly degrades?: boolean
  /** When the problem is reported, as Markdown for `docs/reference/problems.md`. */
  readonly meaning: string
  /** What users notice. */
  readonly effect: string
  /** A name refers to a rule of the problem's own in `grafana/alerts/cairn.rules.yml`. */
  readonly alert: GeneralAlert | `Cairn${string}`
  readonly describe: (facts: CommonFacts & Facts) => ProblemWording
}

/** How the dashboards show a problem of a server or of the cluster. */
export interface DashboardEntry {
  readonly label: string
  /** Makes the dashboards say "Failing" instead of "Degraded". */
  readonly isOutage?: true
}

/** Has a row for each key of `FactsByCode`. The keys are the stable codes. */
export type ProblemTable<FactsByCode, Columns = unknown> = {
  readonly [Code in keyof FactsByCode]: ProblemKind<FactsByCode[Code]> & Columns
}

/** The facts of a server's fault that its advice depends on. */
export interface ServerProblemFacts {
  /** The domains whose queries an upstream server sends back to Cairn. */
  readonly loopedDomains?: readonly string[] | undefined
  /** The lowest serial that all secondaries would take, if one is ahead. */
  readonly neededSerial?: number | undefined
}
