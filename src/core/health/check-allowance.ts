/**
 * Maximum number of checks that start together. A larger backlog would block the event loop of a
 * busy host for so long that the server rejected writes as outdated.
 */
const BATCH_MAX = 200

/** A token bucket that limits the rate at which health checks start. */
export class CheckAllowance {
  readonly #perSecond: number
  #tokens = 0
  #refilledAt = 0
  #batchSize = 0

  constructor(perSecond: number) {
    this.#perSecond = perSecond
  }

  /** True if no further check may start in this batch. */
  get isSpent(): boolean {
    return this.#tokens < 1 || this.#batchSize >= BATCH_MAX
  }

  /** Refills the bucket. Unused tokens accumulate for at most a quarter of a second. */
  beginBatch(now: number): void {
    const refill = ((now - this.#refilledAt) * this.#perSecond) / 1_000
    this.#tokens = Math.min(this.#tokens + refill, Math.max(1, this.#perSecond / 4))
    this.#refilledAt = now
    this.#batchSize = 0
  }

  spend(): void {
    this.#tokens--
    this.#batchSize++
  }
}
