import { onAbort } from './timeouts.ts'

/** Starts producing values for an iterator and returns the function that stops it. */
export type StartProducer<T> = (iterator: LatestValueIterator<T>) => () => void

type Result<T> = IteratorResult<T, undefined>

interface PendingRead<T> {
  readonly resolve: (result: Result<T>) => void
  readonly reject: (error: unknown) => void
}

/**
 * An async iterator that starts its producer on the first read and keeps only the newest value for
 * a slow consumer. It ends without an error when its signal aborts.
 */
export class LatestValueIterator<T> implements AsyncIterableIterator<T, undefined> {
  readonly #start: StartProducer<T>
  readonly #signal: AbortSignal | undefined
  #stop: (() => void) | undefined
  #value: { readonly value: T } | undefined
  #readers: PendingRead<T>[] = []
  #failure: { readonly error: unknown } | undefined
  #isDone = false

  constructor(signal: AbortSignal | undefined, start: StartProducer<T>) {
    this.#signal = signal
    this.#start = start
  }

  /** Delivers a value, replacing the previous one if that has not been read. */
  push(value: T): void {
    if (this.#isDone) return
    const reader = this.#readers.shift()
    if (reader === undefined) this.#value = { value }
    else reader.resolve({ done: false, value })
  }

  /** Ends the iteration immediately, discarding any unread value. */
  end(): void {
    if (this.#isDone) return
    this.#isDone = true
    this.#value = undefined
    this.#signal?.removeEventListener('abort', this.#abort)
    this.#stop?.()
    for (const reader of this.#readers.splice(0)) reader.resolve({ done: true, value: undefined })
  }

  /** Rejects the pending or next read with `error`, and then ends the iteration. */
  fail(error: unknown): void {
    if (this.#isDone) return
    const reader = this.#readers.shift()
    if (reader === undefined) this.#failure = { error }
    else reader.reject(error)
    this.end()
  }

  next(): Promise<Result<T>> {
    if (this.#stop === undefined && !this.#isDone) this.#begin()
    const { promise, resolve, reject } = Promise.withResolvers<Result<T>>()
    const value = this.#value
    const failure = this.#failure
    this.#value = undefined
    this.#failure = undefined
    if (failure !== undefined) reject(failure.error)
    else if (value !== undefined) resolve({ done: false, value: value.value })
    else if (this.#isDone) resolve({ done: true, value: undefined })
    else this.#readers.push({ resolve, reject })
    return promise
  }

  return(): Promise<Result<T>> {
    this.end()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  readonly #abort = (): void => this.end()

  #begin(): void {
    if (this.#signal?.aborted === true) {
      this.end()
      return
    }
    if (this.#signal !== undefined) onAbort(this.#signal, this.#abort)
    this.#stop = () => undefined
    const stop = this.#start(this)
    if (this.#isDone) stop()
    else this.#stop = stop
  }
}
