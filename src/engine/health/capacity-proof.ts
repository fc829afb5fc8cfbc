import { checkTimeoutMs, type HealthCheck } from '../../core/health/check.ts'
import { PATIENCE_MS, PROOF_CONNECTIONS } from '../../core/health/holding.ts'
import { millis } from '../../kernel/brand.ts'
import { KEEP_ALIVE, type EnginePorts, type KeptConnection, type ProbeAttempt } from '../ports.ts'
import { afterRunning } from './running-timer.ts'

interface Deps extends Pick<EnginePorts, 'clock' | 'prober'> {
  /** Gets the newest connection if the server has passed. All others have been closed. */
  readonly onEnd: (proven: KeptConnection | undefined) => void
}

/**
 * Tests whether a server can spare a connection. The proof repeats a passed check on one further
 * connection after another, and keeps them all open. Each request must be answered within
 * `PATIENCE_MS`. The results say nothing about the instance's health.
 */
export class CapacityProof implements Disposable {
  readonly #deps: Deps
  readonly #check: HealthCheck
  /** The connections that have been answered, oldest first. */
  readonly #open: KeptConnection[]
  #attempt: ProbeAttempt | undefined
  #timer: Disposable | undefined
  /** True once a request has waited too long, so that its response no longer counts. */
  #isLate = false

  /** Starts the proof. `first` is the connection of the check that has passed. */
  constructor(deps: Deps, check: HealthCheck, first: KeptConnection) {
    this.#deps = deps
    this.#check = check
    this.#open = [first]
    this.#request()
  }

  /** Closes all connections, without calling `onEnd`. */
  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
    this.#attempt?.abort()
    this.#attempt = undefined
    this.#closeAnswered()
  }

  #request(): void {
    const { clock, prober } = this.#deps
    this.#attempt = prober.probe(this.#check, (_, kept) => this.#onResponse(kept), KEEP_ALIVE)
    this.#timer = afterRunning(clock, PATIENCE_MS, () => this.#onLate())
  }

  #onResponse(kept: KeptConnection | undefined): void {
    this.#timer?.[Symbol.dispose]()
    this.#attempt = undefined
    if (kept !== undefined) this.#open.push(kept)
    const isAnswered = kept !== undefined && !this.#isLate
    if (!isAnswered || !this.#open.every(({ isOpen }) => isOpen)) this.#end(undefined)
    else if (this.#open.length < PROOF_CONNECTIONS) this.#request()
    else this.#end(this.#open.pop())
  }

  /** Frees the server. The waiting request may finish, or the server would log a broken pipe. */
  #onLate(): void {
    this.#isLate = true
    this.#closeAnswered()
    const timeoutMs = millis(checkTimeoutMs(this.#check))
    this.#timer = this.#deps.clock.after(timeoutMs, () => this.#end(undefined))
  }

  #end(proven: KeptConnection | undefined): void {
    this[Symbol.dispose]()
    this.#deps.onEnd(proven)
  }

  #closeAnswered(): void {
    for (const connection of this.#open.splice(0)) connection.close()
  }
}
