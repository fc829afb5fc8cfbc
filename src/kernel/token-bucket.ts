import { evictOldest } from './evict-oldest.ts'
import type { Millis } from './brand.ts'

interface Bucket {
  /** The number of tokens left at time `at`. */
  tokens: number
  at: Millis
}

/**
 * Token-bucket rate limiter with one bucket per key. Allows a burst, then one attempt per refill
 * interval.
 */
export class TokenBucket {
  readonly #burst: number
  readonly #refillMs: number
  readonly #max: number
  readonly #buckets = new Map<string, Bucket>()

  /** `max` limits the number of buckets in memory; the least recently used is evicted. */
  constructor(burst: number, refillMs: number, max: number) {
    this.#burst = burst
    this.#refillMs = refillMs
    this.#max = max
  }

  /** Returns the milliseconds until a token is available, or 0 if one is available now. */
  waitMs(key: string, now: Millis): number {
    return Math.max(0, Math.ceil((1 - this.#tokensOf(key, now)) * this.#refillMs))
  }

  /** Consumes a token for the key. Returns false if none is available. */
  take(key: string, now: Millis): boolean {
    const tokens = this.#tokensOf(key, now)
    const isAllowed = tokens >= 1
    // Reinsert to keep the map in order of last use.
    this.#buckets.delete(key)
    this.#buckets.set(key, { tokens: isAllowed ? tokens - 1 : tokens, at: now })
    evictOldest(this.#buckets, this.#max)
    return isAllowed
  }

  /** Returns one token to the key's bucket. */
  refund(key: string): void {
    const bucket = this.#buckets.get(key)
    if (bucket !== undefined) bucket.tokens++
  }

  #tokensOf(key: string, now: Millis): number {
    const bucket = this.#buckets.get(key)
    if (bucket === undefined) return this.#burst
    return Math.min(this.#burst, bucket.tokens + (now - bucket.at) / this.#refillMs)
  }
}
