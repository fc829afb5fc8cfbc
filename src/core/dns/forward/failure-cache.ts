import { evictOldest } from '../../../kernel/evict-oldest.ts'
import { questionKey, type ForwardQuestion } from './question.ts'

/**
 * Initial time for which a failure is cached. It doubles on repeated failures, up to 5 seconds (RFC
 * 9520 §3.2).
 */
const BACKOFF_MIN_MS = 1_000
const BACKOFF_MAX_MS = 5_000
/** Time without a repeated failure after which the backoff resets. */
const BACKOFF_RESET_MS = 10_000
/** Maximum number of cached failures. The oldest are evicted first. */
const FAILURES_MAX = 10_000

interface CachedFailure {
  readonly until: number
  readonly waitMs: number
}

/**
 * Caches recent upstream resolution failures, so that the same question is not retried immediately.
 */
export class FailureCache {
  readonly #failed = new Map<string, CachedFailure>()
  /** From this time on, no failure matters. An empty cache spares each lookup its key. */
  #obsoleteAt = 0

  has(question: ForwardQuestion, now: number): boolean {
    if (this.#failed.size > 0 && now >= this.#obsoleteAt) this.clear()
    return this.#failed.size > 0 && now < (this.#failed.get(questionKey(question))?.until ?? 0)
  }

  record(question: ForwardQuestion, now: number): void {
    const key = questionKey(question)
    const before = this.#failed.get(key)
    const isRepeated = before !== undefined && now - before.until < BACKOFF_RESET_MS
    const waitMs = isRepeated ? Math.min(BACKOFF_MAX_MS, before.waitMs * 2) : BACKOFF_MIN_MS
    this.#failed.delete(key)
    this.#failed.set(key, { until: now + waitMs, waitMs })
    this.#obsoleteAt = Math.max(this.#obsoleteAt, now + waitMs + BACKOFF_RESET_MS)
    evictOldest(this.#failed, FAILURES_MAX)
  }

  clear(): void {
    this.#failed.clear()
  }

  delete(question: ForwardQuestion): void {
    if (this.#failed.size > 0) this.#failed.delete(questionKey(question))
  }
}
