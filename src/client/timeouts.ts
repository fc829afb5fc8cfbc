import { setMaxListeners } from 'node:events'
import { NacosError } from './errors.ts'
import type { ClientClock } from './runtime.ts'

/** Runs requests with a timeout. */
export class RequestTimeout {
  readonly #clock: ClientClock
  readonly #ms: number
  readonly #createError: () => Error

  /** `createError` creates the error with which a request fails when it times out. */
  constructor(
    clock: ClientClock,
    ms: number,
    createError: () => Error = () => defaultTimeoutError(ms),
  ) {
    this.#clock = clock
    this.#ms = ms
    this.#createError = createError
  }

  /**
   * Runs a request with the timeout. Rejects with a timeout error if it takes too long. If one of
   * `signals` aborts first, rejects with that signal's reason.
   */
  async run<T>(
    run: (signal: AbortSignal) => Promise<T>,
    ...signals: readonly (AbortSignal | undefined)[]
  ): Promise<T> {
    const controller = new AbortController()
    const sources = signals.filter((signal) => signal !== undefined)
    const abort = (): void => {
      const aborted = sources.find((signal) => signal.aborted)
      if (aborted !== undefined) controller.abort(aborted.reason)
    }
    for (const signal of sources) onAbort(signal, abort)
    abort()
    const cancelTimer = this.#clock.after(this.#ms, () => controller.abort(this.#createError()))
    try {
      controller.signal.throwIfAborted()
      return await untilAborted(run(controller.signal), controller.signal)
    } finally {
      cancelTimer()
      for (const signal of sources) signal.removeEventListener('abort', abort)
    }
  }
}

/** Waits for `ms` milliseconds, then rejects with the signal's reason if it has been aborted. */
export async function sleepUnlessAborted(
  clock: ClientClock,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  await new Promise<void>((resolve) => void clock.after(ms, resolve))
  signal.throwIfAborted()
}

/**
 * Adds an abort listener and lifts the signal's listener limit. Many calls may share a signal, and
 * Node 22 warns of a leak above ten listeners.
 */
export function onAbort(signal: AbortSignal, run: () => void): void {
  if (signal instanceof AbortSignal) setMaxListeners(0, signal)
  signal.addEventListener('abort', run)
}

/** Settles like `promise`, or rejects with the signal's reason if that aborts first. */
export function untilAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    signal.addEventListener('abort', abort)
    if (signal.aborted) abort()
    const end = (): void => signal.removeEventListener('abort', abort)
    promise.then(resolve, reject).then(end, end)
  })
}

function defaultTimeoutError(ms: number): NacosError {
  return new NacosError('TIMEOUT', `no response within ${ms / 1_000} s`)
}
