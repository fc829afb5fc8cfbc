/**
 * Maximum number of checks that start together. A larger backlog would block the event loop of a
 * busy host for so long that the server rejected writes as outdated.
 */
const BATCH_MAX = 200
/** A server that is short of CPU time needs a second for a full batch, while its clients wait. */
const SMALL_BATCH_MAX = 10

/** A token bucket that limits the rate at which health checks start. */
export class CheckAllowance {
  readonly #perSecond: number
  #tokens = 0
  #refilledAt = 0
  #batchRoom = 0

  constructor(perSecond: number) {
    this.#perSecond = perSecond
  }

  /** True if no further check may start in this batch. */
  get isSpent(): boolean {
    return this.#tokens < 1 || this.#batchRoom <= 0
  }

  /** Refills the bucket. Unused tokens accumulate for at most a quarter of a second. */
  beginBatch(now: number, isShortOfCpu: boolean = false): void {
    const refill = ((now - this.#refilledAt) * this.#perSecond) / 1_000
    this.#tokens = Math.min(this.#tokens + refill, Math.max(1, this.#perSecond / 4))
    this.#refilledAt = now
    this.#batchRoom = isShortOfCpu ? SMALL_BATCH_MAX : BATCH_MAX
  }

  spend(): void {
    this.#tokens--
    this.#batchRoom--
  }

  /** Takes tokens for requests that are no checks. Returns false if no token is left. */
  spendExtra(count: number): boolean {
    if (this.#tokens < 1) return false
    this.#tokens -= count
    return true
  }
}
