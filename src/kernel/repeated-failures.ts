import { evictOldest } from './evict-oldest.ts'

/** A series lasts once it has this many failures over this time. One retry is no incident. */
const LASTING_COUNT = 3
const LASTING_MS = 5_000
const KEYS_MAX = 1_000

interface Series<T> {
  readonly count: number
  readonly firstAt: number
  readonly lastAt: number
  readonly last: T
}

/** Tells which kinds of failure keep occurring. Times are in ms on the caller's clock. */
export class RepeatedFailures<T> {
  readonly #series = new Map<string, Series<T>>()
  readonly #quietMs: number
  readonly #lastingMs: number

  /** A series of failures ends after `quietMs` without another. */
  constructor(quietMs = 60_000, lastingMs: number = LASTING_MS) {
    this.#lastingMs = lastingMs
    this.#quietMs = quietMs
  }

  delete(key: string): void {
    this.#series.delete(key)
  }

  record(key: string, last: T, now: number): void {
    const before = this.#series.get(key)
    const isSameSeries = before !== undefined && now - before.lastAt < this.#quietMs
    const { count, firstAt } = isSameSeries ? before : { count: 0, firstAt: now }
    this.#series.delete(key)
    this.#series.set(key, { count: count + 1, firstAt, lastAt: now, last })
    evictOldest(this.#series, KEYS_MAX)
  }

  /** Returns the last failure of each series that has lasted and not ended, the latest last. */
  list(now: number): readonly T[] {
    return [...this.#series.values()]
      .filter(({ count }) => count >= LASTING_COUNT)
      .filter(
        ({ firstAt, lastAt }) =>
          lastAt - firstAt >= this.#lastingMs && now - lastAt < this.#quietMs,
      )
      .map(({ last }) => last)
  }
}
