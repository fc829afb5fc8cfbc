import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { errorMessage, InvariantError } from '../../kernel/errors.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'

interface RequestErrorsDeps {
  readonly log: Pick<Telemetry, 'event'>
  readonly clock: Pick<EngineClock, 'now'>
  readonly onFatalError: (error: unknown) => void
}

/** Handles the internal errors of HTTP and gRPC requests. */
export class RequestErrors {
  readonly #deps: RequestErrorsDeps
  readonly #failures = new RepeatedFailures<string>()

  constructor(deps: RequestErrorsDeps) {
    this.#deps = deps
  }

  /** The last error, if requests keep failing. */
  get lasting(): string | undefined {
    return this.#failures.list(this.#deps.clock.now()).at(-1)
  }

  record(error: unknown, route: string): void {
    const { log, clock, onFatalError } = this.#deps
    const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
    log.event('error', 'request_failed', { route, message })
    this.#failures.record('', `${route}: ${errorMessage(error).slice(0, 200)}`, clock.now())
    if (error instanceof InvariantError) onFatalError(error)
  }
}
