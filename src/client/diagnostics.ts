import { channel } from 'node:diagnostics_channel'
import { errorMessage } from '../kernel/errors.ts'
import type { ReconnectorState } from './reconnector.ts'

/**
 * The `node:diagnostics_channel` channel that reports each finished client call, for tracing. No
 * diagnostics channel of the client publishes passwords, only names and timings.
 */
const REQUEST = channel('nacos:request')
const CONNECTION = channel('nacos:connection')
const PUSH = channel('nacos:push')

type Purpose = 'services' | 'configs'

/** Writes the client's log lines and publishes to its diagnostics channels. */
export class ClientDiagnostics {
  readonly #log: (line: string) => void
  /** The last logged state of each connection, so that only changes are logged. */
  readonly #last = new Map<string, string>()

  constructor(log: (line: string) => void) {
    this.#log = log
  }

  connection(purpose: Purpose, { state, server, failure }: ReconnectorState): void {
    if (CONNECTION.hasSubscribers) CONNECTION.publish({ purpose, state, server, error: failure })
    if (state === 'connected')
      this.#logStateChange(purpose, 'up', `connected to ${server} for ${purpose}`)
    else if (failure !== undefined) {
      this.#logStateChange(purpose, 'down', `no connection for ${purpose}: ${failure.message}`)
    }
  }

  request(what: string, server: string | undefined, ms: number, error: unknown): void {
    if (REQUEST.hasSubscribers) REQUEST.publish({ what, server, ms, error })
  }

  push(what: string): void {
    if (PUSH.hasSubscribers) PUSH.publish({ what })
  }

  /**
   * Logs that the server rejected a re-sent operation, such as a registration after a reconnect,
   * and that the client will retry it.
   */
  retrying(what: string, error: Error): void {
    this.#write(`${what}: ${error.message}; retrying`)
  }

  snapshotWriteFailed(error: unknown): void {
    this.#write(`cannot write snapshots to cacheDir: ${errorMessage(error)}`)
  }

  failoverSwitched(isOn: boolean): void {
    this.#write(
      isOn
        ? 'failover switch is on: using instance lists from cacheDir'
        : 'failover switch is off: using instance lists from the server',
    )
  }

  #logStateChange(purpose: Purpose, state: 'up' | 'down', line: string): void {
    if (this.#last.get(purpose) === state) return
    this.#last.set(purpose, state)
    this.#write(line)
  }

  #write(line: string): void {
    try {
      this.#log(`nacos: ${line}`)
    } catch {
      // A logger that throws must not break the connection.
    }
  }
}
