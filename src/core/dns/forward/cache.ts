import { listCnameTargets, NO_ENTRY, type CacheEntry } from './cache-entry.ts'
import { nameInKey, questionKey, type ForwardQuestion } from './question.ts'

/** Memory overhead of a cache entry's objects and map slot, measured and rounded up. */
const OVERHEAD_BYTES = 480
const RECORD_OVERHEAD_BYTES = 80
/**
 * The share of its entries that a full cache evicts beyond need. Finding the oldest entry of a Map
 * takes time in proportion to the entries deleted before it, so it must be rare.
 */
const EVICTION_SHARE = 1 / 512
/** Time for which a stale answer is served before the refresh is retried (RFC 8767 §5). */
const RECHECK_MS = 30_000
/** Minimum number of cache hits before an entry is prefetched. */
const PREFETCH_HITS_MIN = 2
/** An entry may be prefetched once no more than this fraction of its TTL remains. */
const PREFETCH_SHARE = 0.1

/**
 * Cache hits on the fast path do not update the LRU order. An entry whose LRU position has not been
 * updated for this long is therefore served by the general `Responder`, which updates it.
 */
const LRU_REFRESH_MS = 10_000

/** Tests a name, given as its `nameKey`. */
export type NameFilter = (name: string) => boolean

export interface CacheSettings {
  readonly bytesMax: number
  /** How long after expiry an entry may still be served stale. 0 disables stale answers. */
  readonly staleMs: number
}

/** A cache entry with its expiry and usage state. Times are in ms on the caller's clock. */
export class CachedAnswer {
  entry: CacheEntry
  /** The cache key, or an empty string after eviction. */
  key: string
  readonly storedAt: number
  expiresAt: number
  hits = 0
  /** Time until which the stale answer is served without querying upstream. */
  staleUntil = 0
  isRefreshing = false
  /** Time at which the entry's LRU position was last updated. */
  usedAt: number
  readonly bytes: number

  constructor(key: string, entry: CacheEntry, now: number, bytes: number) {
    this.key = key
    this.entry = entry
    this.usedAt = now
    this.storedAt = now
    this.expiresAt = now + entry.ttl * 1_000
    this.bytes = bytes
  }

  isFresh(now: number): boolean {
    return now < this.expiresAt
  }

  age(now: number): number {
    return Math.floor((now - this.storedAt) / 1_000)
  }

  /**
   * Returns true if the entry can be served without cache maintenance: it is not near expiry, so it
   * needs no prefetch, and its LRU position was updated recently.
   */
  isFastServable(now: number): boolean {
    if (now - this.usedAt > LRU_REFRESH_MS) return false
    return this.expiresAt - now > this.entry.ttl * 1_000 * PREFETCH_SHARE
  }

  get isEvicted(): boolean {
    return this.key === ''
  }

  /** Drops the entry's data, so that remaining references retain almost no memory. */
  markEvicted(): void {
    this.entry = NO_ENTRY
    this.key = ''
  }

  /**
   * Returns true if the caller should prefetch this entry, because it is popular and about to
   * expire. Marks the entry as refreshing, so that later calls return false.
   */
  claimPrefetch(now: number): boolean {
    if (this.isRefreshing || this.hits < PREFETCH_HITS_MIN) return false
    if (this.expiresAt - now > this.entry.ttl * 1_000 * PREFETCH_SHARE) return false
    this.isRefreshing = true
    return true
  }
}

/** LRU cache of upstream DNS answers, keyed by question and bounded in bytes. */
export class ForwardCache {
  readonly #settings: CacheSettings
  /** Entries in LRU order, which relies on a Map's insertion order. */
  readonly #entries = new Map<string, CachedAnswer>()
  #bytes = 0
  /** Number of entries evicted to stay within the size limit. */
  evictions = 0

  constructor(settings: CacheSettings) {
    this.#settings = settings
  }

  get bytes(): number {
    return this.#bytes
  }

  get size(): number {
    return this.#entries.size
  }

  /** Returns the answer to a question, including an expired one that may be served stale. */
  find(question: ForwardQuestion, now: number): CachedAnswer | undefined {
    return this.#getAndTouch(questionKey(question), now)
  }

  put(question: ForwardQuestion, entry: CacheEntry, now: number): void {
    const key = questionKey(question)
    this.#drop(key)
    if (entry.ttl === 0) return
    const overhead = OVERHEAD_BYTES + entry.records.length * RECORD_OVERHEAD_BYTES
    const bytes = entry.wireBytes + key.length + overhead
    if (bytes > this.#settings.bytesMax) return
    this.#entries.set(key, new CachedAnswer(key, entry, now, bytes))
    this.#bytes += bytes
    if (this.#bytes > this.#settings.bytesMax) this.#evict()
  }

  /**
   * Records that a prefetch was skipped because the forwarder was busy, so that the next hit can
   * retry it.
   */
  cancelRefresh(question: ForwardQuestion, now: number): void {
    const cached = this.find(question, now)
    if (cached !== undefined) cached.isRefreshing = false
  }

  /**
   * Marks an expired entry to be served without upstream queries for the next `RECHECK_MS`. Called
   * when its refresh was slow or failed. Returns false if there is no entry.
   */
  holdStale(question: ForwardQuestion, now: number): boolean {
    const cached = this.find(question, now)
    if (cached === undefined) return false
    cached.isRefreshing = false
    cached.staleUntil = now + RECHECK_MS
    return true
  }

  /** Drops the answers that involve a matching name, and returns their number. */
  flush(matches: NameFilter): number {
    const before = this.size
    for (const { key } of this.#involving(matches)) this.#drop(key)
    return before - this.size
  }

  /** Ends the TTL of the answers that involve a matching name. They can still be served stale. */
  expire(matches: NameFilter, now: number): void {
    for (const cached of this.#involving(matches)) {
      cached.expiresAt = Math.min(cached.expiresAt, now)
      cached.staleUntil = 0
    }
  }

  #involving(matches: NameFilter): Iterable<CachedAnswer> {
    return this.#entries
      .values()
      .filter(({ key, entry }) => matches(nameInKey(key)) || listCnameTargets(entry).some(matches))
  }

  #getAndTouch(key: string, now: number): CachedAnswer | undefined {
    const cached = this.#entries.get(key)
    if (cached === undefined) return undefined
    if (now >= cached.expiresAt + this.#settings.staleMs) {
      this.#drop(key)
      return undefined
    }
    this.#entries.delete(key)
    this.#entries.set(key, cached)
    cached.usedAt = now
    return cached
  }

  #drop(key: string): void {
    const cached = this.#entries.get(key)
    if (cached === undefined) return
    this.#entries.delete(key)
    this.#bytes -= cached.bytes
    cached.markEvicted()
  }

  #evict(): void {
    let spare = Math.floor(this.size * EVICTION_SHARE)
    for (const key of this.#entries.keys()) {
      if (this.#bytes <= this.#settings.bytesMax && spare-- === 0) return
      this.#drop(key)
      this.evictions++
    }
  }
}
