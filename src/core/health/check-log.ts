import type { Millis } from '../../kernel/brand.ts'
import type { ProbeResult } from './check.ts'
import type { Opinion } from './opinions.ts'

/** Number of health check results kept per instance. */
const RESULTS_MAX = 5

export interface CheckResult extends ProbeResult {
  /** Wall-clock time at which the check started. */
  readonly at: Millis
  readonly tookMs: number
  /** What each member found, if the check got no response at first. */
  readonly opinions?: readonly Opinion[]
}

/** The most recent health check results of one instance, newest first. */
export class CheckLog {
  readonly #results: CheckResult[] = []

  add(result: CheckResult): void {
    if (this.#results.length === RESULTS_MAX) this.#results.pop()
    this.#results.unshift(result)
  }

  get results(): readonly CheckResult[] {
    return this.#results
  }
}
