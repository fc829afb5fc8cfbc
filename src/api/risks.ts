import type { Risk as CoreRisk, RiskReport as CoreReport } from '../core/risks/risk.ts'

export interface Risk extends Omit<CoreRisk, 'lastAskedAt' | 'clientsSince'> {
  /** For `name_in_use`, the time of the last lookup. */
  readonly lastAskedAt?: string | undefined
  /** For `name_in_use`, the time since which `clients` counts. A restart begins a new count. */
  readonly clientsSince?: string | undefined
}

export interface RiskReport extends Omit<CoreReport, 'risks'> {
  /** The first 1,000 risks of names that the caller may read. Those that refuse come first. */
  readonly risks: readonly Risk[]
}

/** An instance that a change gives traffic to, or that is new or gets a new check. */
export interface TriedInstanceJson {
  readonly address: string
  readonly cluster: string
  /**
   * `passing` means that it has fewer successes in a row than the check's `rise`, `unchecked` that
   * no check runs or may run on it, and `untried` that it has no result.
   */
  readonly outcome: 'passed' | 'passing' | 'failed' | 'unchecked' | 'untried'
  /** The error code of the latest trial, or ''. */
  readonly error: string
  /** The check's timeout in ms. Present only if `error` is `no_answer` or `timeout`. */
  readonly waitedMs?: number | undefined
  /** True if the instance is healthy, or the switch makes it so. */
  readonly healthy: boolean
  /** True if the instance's health still follows another check than the new one. */
  readonly hasUnsavedCheck: boolean
  /** True if the instance holds up the switch. */
  readonly isAwaited: boolean
  /** The DNS names that depend on the instance. Empty if it gets no traffic. */
  readonly names: readonly string[]
}

/** The trials of one service. */
export interface ServiceTrialsJson {
  readonly dns: string
  readonly instances: readonly TriedInstanceJson[]
  /** The selectors and shares that would gain traffic, and have no instance that has passed. */
  readonly emptyGroups: readonly { readonly name: string; readonly selector: string }[]
}

/** What the guard adds to the response to a change. A busy server may omit it after an undrain. */
export interface GuardJson extends Partial<RiskReport> {
  /** The services whose instances were tried, as far as the caller may read them. */
  readonly trials?: readonly ServiceTrialsJson[] | undefined
}

/** One service in the parameter `definitions`. */
export interface DefinitionChangeJson {
  readonly namespaceId: string
  readonly serviceName: string
  /** The JSON text of the definition. Absent if the owner no longer lists the service. */
  readonly definition?: string | undefined
}
