import { computed, signal } from '@preact/signals'

/** The console calls itself live only while no data is more than this much behind a change. */
const LAG_MS_MAX = 2_000

const lateQueries = signal(0)

/** True while some displayed data lacks a change that was reported over `LAG_MS_MAX` ago. */
export const isBehind = computed(() => lateQueries.value > 0)

/** Tracks how long the data of one query has lacked a change that the server reported. */
export class Staleness {
  /** The times of the changes that the data lacks, oldest first, at most one per 100 ms. */
  #missing: number[] = []
  #latestAt = 0
  #timer: ReturnType<typeof setTimeout> | undefined
  #isLate = false

  onChange(): void {
    this.#latestAt = performance.now()
    if (this.#latestAt - (this.#missing.at(-1) ?? -Infinity) < 100) return
    this.#missing.push(this.#latestAt)
    this.#update()
  }

  /** Records the response to a request that was sent at `sentAt`, by `performance.now()`. */
  onResponse(sentAt: number): void {
    this.#missing = this.#missing.filter((at) => at > sentAt)
    if (this.#missing.length === 0 && this.#latestAt > sentAt) this.#missing = [this.#latestAt]
    this.#update()
  }

  clear(): void {
    this.onResponse(Infinity)
  }

  #update(): void {
    clearTimeout(this.#timer)
    const leftMs = (this.#missing[0] ?? Infinity) + LAG_MS_MAX - performance.now()
    const isLate = leftMs <= 0
    lateQueries.value = lateQueries.peek() + Number(isLate) - Number(this.#isLate)
    this.#isLate = isLate
    if (!isLate && leftMs < Infinity) this.#timer = setTimeout(() => this.#update(), leftMs)
  }
}
