/**
 * TCP messages answered per event-loop tick. About 0.5 ms of work, the longest that busy
 * connections may delay a UDP query.
 */
const MESSAGES_PER_TICK = 512
/**
 * Response size, in bytes, that counts as one extra message against `MESSAGES_PER_TICK`. For
 * example, a 256-byte response counts as two extra messages.
 */
const BYTES_PER_MESSAGE = 128

/**
 * Limits the DNS-over-TCP messages answered per event-loop tick, because one socket read can
 * deliver 2,000 queries. Connections that exceed the limit resume in a later tick, in FIFO order.
 */
export class TickBudget {
  #remaining = MESSAGES_PER_TICK
  #isScheduled = false
  readonly #waiting: (() => void)[] = []

  /** Consumes budget for one message. Returns false if this tick's budget is exhausted. */
  tryAcquire(): boolean {
    if (this.#remaining <= 0) return false
    this.#consume(1)
    return true
  }

  /** Charges additional budget for the size of the last response. */
  spend(bytes: number): void {
    this.#consume(Math.floor(bytes / BYTES_PER_MESSAGE))
  }

  /** Calls `resume` in a later tick that has budget left. */
  defer(resume: () => void): void {
    this.#waiting.push(resume)
    this.#schedule()
  }

  /** Refills only an exhausted budget, which saves each lone query a turn of the event loop. */
  #consume(messages: number): void {
    this.#remaining -= messages
    if (this.#remaining <= 0) this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => this.#onTick())
  }

  #onTick(): void {
    this.#isScheduled = false
    this.#remaining = MESSAGES_PER_TICK
    for (let i = this.#waiting.length; i > 0 && this.#remaining > 0; i--) this.#waiting.shift()?.()
    if (this.#waiting.length > 0) this.#schedule()
  }
}
