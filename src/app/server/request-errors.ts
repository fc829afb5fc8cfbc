import { RequestFailures } from '../../core/cluster/request-failures.ts'
import type { ServerCondition } from '../../core/cluster/server-condition.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { errorMessage, InvariantError, type CairnError } from '../../kernel/errors.ts'

type CountsByCause = Iterable<readonly (string | number)[]>

interface RequestErrorsDeps {
  readonly log: Pick<Telemetry, 'event'>
  readonly clock: Pick<EngineClock, 'now'>
  /** Returns the refusals of each protocol, as the metrics count them. */
  readonly refusals: () => Readonly<Record<string, CountsByCause>>
  readonly countUnsentResponses: () => number
  readonly onFatalError: (error: unknown) => void
}

/** Receives the errors of HTTP and gRPC requests. */
export class RequestErrors {
  readonly #deps: RequestErrorsDeps
  readonly #failures = new RequestFailures()

  constructor(deps: RequestErrorsDeps) {
    this.#deps = deps
  }

  /** Samples the counters, and returns the last error if requests keep failing. */
  sample({ faults, explainsRefusals }: ServerCondition): string | undefined {
    const now = this.#deps.clock.now()
    for (const [protocol, causes] of Object.entries(this.#deps.refusals())) {
      const counts = new Map(Array.from(causes, ([cause, count]) => [cause, Number(count)]))
      this.#failures.recordCount(counts.get('connections') ?? 0, protocol, now)
    }
    const isDnsFailing = faults.some(({ code }) => code === 'dns_failing')
    this.#failures.recordUnsent(this.#deps.countUnsentResponses(), isDnsFailing, now)
    if (explainsRefusals) this.#failures.dropExplained()
    return this.#failures.findLasting(now)
  }

  record(error: unknown, route: string): void {
    const { log, clock, onFatalError } = this.#deps
    const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
    log.event('error', 'request_failed', { route, message })
    this.#failures.recordError(errorMessage(error), route, clock.now())
    if (error instanceof InvariantError) onFatalError(error)
  }

  recordRefusal(error: CairnError, route: string): void {
    this.#failures.recordRefusal(error, route, this.#deps.clock.now())
  }
}
