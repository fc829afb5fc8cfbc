import type { CheckResult } from '../../core/health/check-log.ts'
import { checkTimeoutMs, type HealthCheck, type ProbeResult } from '../../core/health/check.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { EnginePorts } from '../ports.ts'
import { PREPARE_MAX_MS } from './prober-startup.ts'
import { afterRunning } from './running-timer.ts'

/** Time after the timeout in which the prober can still report a result of its own. */
const GRACE_MS = 50

type Deps = Pick<EnginePorts, 'clock' | 'prober'>

/** Returns the result of a check that could not run. */
export function untriedResult(error: string, at: Millis): CheckResult {
  return { outcome: 'untried', error, at, tookMs: 0 }
}

/**
 * One run of a health check outside the schedule. No later run corrects its result, so the
 * server's own delays, such as the start of a thread or a stall, do not count against its timeout.
 */
export class SingleCheck {
  readonly #deps: Deps
  readonly #outcome = Promise.withResolvers<CheckResult>()
  #timer: Disposable | undefined
  /** Ends the current stage and returns the result so far. Undefined once the run has finished. */
  #stop: (() => CheckResult) | undefined

  constructor(deps: Deps, check: HealthCheck) {
    this.#deps = deps
    const { clock, prober } = deps
    const preparation = prober.prepare?.(check)
    if (preparation === undefined) {
      this.#start(check)
      return
    }
    this.#stop = () => untriedResult('busy', clock.wall())
    this.#abortAfter(PREPARE_MAX_MS)
    void preparation.then(() => this.#stop && this.#start(check))
  }

  get result(): Promise<CheckResult> {
    return this.#outcome.promise
  }

  abort(): void {
    if (this.#stop !== undefined) this.#finish(this.#stop())
  }

  #start(check: HealthCheck): void {
    const { clock, prober } = this.#deps
    const startedAt = clock.now()
    const at = clock.wall()
    const withTimes = (result: ProbeResult): CheckResult => {
      return { ...result, at, tookMs: Math.round(clock.now() - startedAt) }
    }
    const attempt = prober.probe(check, (result) => this.#finish(withTimes(result)))
    this.#stop = () => withTimes(attempt.abort())
    this.#abortAfter(checkTimeoutMs(check) + GRACE_MS)
  }

  #abortAfter(ms: number): void {
    this.#timer?.[Symbol.dispose]()
    this.#timer = afterRunning(this.#deps.clock, ms, () => this.abort())
  }

  #finish(result: CheckResult): void {
    this.#stop = undefined
    this.#timer?.[Symbol.dispose]()
    this.#outcome.resolve(result)
  }
}
