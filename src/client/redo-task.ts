import { toError } from '../kernel/errors.ts'
import { NacosError } from './errors.ts'
import type { Reconnector } from './reconnector.ts'
import { untilAborted, type RequestTimeout } from './timeouts.ts'
import type { TransportConnection } from './transport.ts'
import type { ClientRuntime } from './runtime.ts'

/** The delay before re-sending state that the server did not confirm. Jitter is applied. */
const RETRY_DELAY_MS = 3_000

interface Waiter {
  readonly version: number
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

export interface RedoTaskDeps<C extends TransportConnection> {
  readonly link: Reconnector<C>
  readonly requestTimeout: RequestTimeout
  readonly runtime: ClientRuntime
  /**
   * Called when the server rejects a registration or subscription that it had accepted before. The
   * request will be retried.
   */
  readonly onRetry: (operation: string, error: Error) => void
}

/**
 * Keeps one piece of client state, such as a service's registrations or a subscription, in effect
 * on the server. Sends the state on every new connection and retries until the server confirms it.
 */
export class RedoTask<C extends TransportConnection> {
  readonly #deps: RedoTaskDeps<C>
  readonly #operation: string
  readonly #send: (connection: C, signal: AbortSignal) => Promise<void>
  readonly #waiters = new Set<Waiter>()
  readonly #closed = new AbortController()
  #version = 0
  /**
   * The last value of the change counter `#version` that the server confirmed, and the connection
   * on which it was confirmed.
   */
  #confirmed: { readonly version: number; readonly connection: C | undefined } = {
    version: 0,
    connection: undefined,
  }
  #isRunning = false
  #run: Promise<void> = Promise.resolve()
  #isRejected = false
  #cancelRetry: () => void = () => undefined

  /**
   * Creates a task. `operation` describes it in log messages, such as `register orders`. `send`
   * sends the current state over a connection, and resolves when the server confirms it.
   */
  constructor(
    deps: RedoTaskDeps<C>,
    operation: string,
    send: (connection: C, signal: AbortSignal) => Promise<void>,
  ) {
    this.#deps = deps
    this.#operation = operation
    this.#send = send
  }

  /** True if a server has confirmed this task at least once. */
  get wasConfirmed(): boolean {
    return this.#confirmed.version > 0
  }

  /** True if the latest change is still being sent, or waits to be sent again. */
  get isPending(): boolean {
    return this.#confirmed.version < this.#version
  }

  /**
   * Marks the state as changed, sends it, and resolves once the server confirms it. If sending
   * fails, the promise rejects but the task keeps retrying in the background.
   */
  change(signal: AbortSignal = new AbortController().signal): Promise<void> {
    this.#version += 1
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiter = { version: this.#version, resolve, reject }
    this.#waiters.add(waiter)
    void this.sync()
    const removeWaiter = (): void => void this.#waiters.delete(waiter)
    promise.then(removeWaiter, removeWaiter)
    signal.addEventListener('abort', removeWaiter, { once: true })
    return untilAborted(promise, signal)
  }

  /** Sends the state unless it is already confirmed on the current connection. Never rejects. */
  sync(): Promise<void> {
    if (!this.#isRunning) {
      this.#isRunning = true
      this.#run = this.#sendLoop()
    }
    return this.#run
  }

  /** Resolves the calls of `change` that still wait, because their result no longer matters. */
  resolveWaiters(): void {
    for (const waiter of this.#waiters) waiter.resolve()
  }

  end(): void {
    this.#closed.abort(new NacosError('CLOSED', 'the client is closed'))
    this.#cancelRetry()
  }

  async #sendLoop(): Promise<void> {
    const { link, requestTimeout } = this.#deps
    this.#cancelRetry()
    while (!this.#closed.signal.aborted) {
      const { connection } = link
      const version = this.#version
      if (connection === undefined) {
        // The next connection restarts this loop.
        link.ensureConnecting()
        break
      }
      if (this.#confirmed.version === version && this.#confirmed.connection === connection) break
      try {
        await requestTimeout.run((signal) => this.#send(connection, signal), this.#closed.signal)
        this.#confirmed = { version, connection }
        this.#isRejected = false
        for (const waiter of this.#waiters) if (waiter.version <= version) waiter.resolve()
      } catch (error) {
        if (link.connection !== connection) continue
        this.#onRejected(toError(error), version)
        // If the state has changed in the meantime, send it immediately.
        if (version === this.#version) break
        this.#cancelRetry()
      }
    }
    // Clear the flag in the same tick as the last check, or a change in between would never be
    // sent.
    this.#isRunning = false
  }

  #onRejected(error: Error, version: number): void {
    const { runtime, onRetry } = this.#deps
    if (this.#closed.signal.aborted) return
    for (const waiter of this.#waiters) if (waiter.version <= version) waiter.reject(error)
    if (!this.#isRejected && this.wasConfirmed) onRetry(this.#operation, error)
    this.#isRejected = true
    const delay = RETRY_DELAY_MS * (0.75 + 0.5 * runtime.random())
    this.#cancelRetry = runtime.after(delay, () => void this.sync())
  }
}
