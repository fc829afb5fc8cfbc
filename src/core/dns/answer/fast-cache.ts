import type { CachedAnswer } from '../forward/cache.ts'
import type { CacheEntry } from '../forward/cache-entry.ts'
import { EntryWriter } from '../forward/entry-writer.ts'
import type { ResolutionOutcome } from '../forward/resolution.ts'
import type { FastQuery } from '../message/fast-query.ts'
import { MessageWriter, POINTER_MAX } from '../message/message-writer.ts'
import type { ResponseSummary } from './response-summary.ts'

/** Offset of the question name, which follows the 12-byte header. */
const QNAME = 12
/**
 * Maximum number of cached `MessageWriter`s. Each wraps one receive buffer, and there is one buffer
 * per address family.
 */
const BUFFERS_MAX = 2
/** Returned instead of an offset if the cache has nothing that could be served. */
export const CACHE_MISS = -1

/**
 * The cache of upstream answers, as seen by the fast path (the optimized handler for common
 * queries).
 */
export interface FastCacheSource {
  /** Whether the current client may use recursion. Set before each query. */
  readonly isAllowed: boolean
  /** Current time in ms, on the clock that cache entries use. Set before each query. */
  readonly now: number
  /** Returns the outcome of the upstream query for which the query has waited, if any. */
  findFetched(query: FastQuery): ResolutionOutcome | undefined
  /** Returns the cached answer to the query, which may have expired. */
  findCached(query: FastQuery): CachedAnswer | undefined
  /** Makes a query that has missed the cache pending. Returns false if it is not forwarded. */
  beginLookup(query: FastQuery): boolean
  /** Records a cache hit. Called when the cached answer is served. */
  recordHit(cached: CachedAnswer): void
  reportBug(error: unknown): void
}

/**
 * Answers a query for a forwarded name from the cache, writing the response into the query's own
 * buffer. One instance per thread, allocation-free.
 */
export class FastCacheAnswer {
  readonly #cache: FastCacheSource
  readonly #summary: ResponseSummary
  readonly #writer = new EntryWriter()
  readonly #writeOptions: { age: number; readonly ttl: undefined; rotation: number }
  #messages: readonly MessageWriter[] = []

  constructor(cache: FastCacheSource, summary: ResponseSummary) {
    this.#cache = cache
    this.#summary = summary
    this.#writeOptions = { age: 0, ttl: undefined, rotation: 0 }
  }

  /**
   * Writes the cached records and returns their end offset. Returns 0 or `CACHE_MISS` if nothing
   * was written, in which case the general `Responder` can answer.
   */
  write(packet: DataView, base: number, query: FastQuery): number {
    try {
      return this.#write(packet, base, query)
    } catch (error) {
      this.#cache.reportBug(error)
      return 0
    }
  }

  /** Makes a query for which `write` has returned `CACHE_MISS` pending, if it is forwarded. */
  beginLookup(query: FastQuery): boolean {
    try {
      return this.#cache.beginLookup(query)
    } catch (error) {
      this.#cache.reportBug(error)
      return false
    }
  }

  #write(packet: DataView, base: number, query: FastQuery): number {
    const cache = this.#cache
    const options = this.#writeOptions
    if (!cache.isAllowed) return 0
    const fetched = cache.findFetched(query)
    if (fetched !== undefined) {
      if (fetched.kind === 'failure' || !isComplete(fetched.entry, query)) return 0
      options.age = options.rotation = 0
      return this.#writeEntry(packet, base, query, fetched.entry)
    }
    const cached = cache.findCached(query)
    if (cached?.isUsable(cache.now) !== true) return CACHE_MISS
    // The general `Responder` starts prefetches, and serves stale answers.
    if (!cached.isYoung(cache.now) || !isComplete(cached.entry, query)) return 0
    cache.recordHit(cached)
    options.age = cached.age(cache.now)
    options.rotation = cached.hits
    return this.#writeEntry(packet, base, query, cached.entry)
  }

  #writeEntry(packet: DataView, base: number, query: FastQuery, entry: CacheEntry): number {
    const message = this.#messageFor(packet)
    message.begin(base, query.limit)
    message.at = query.questionEnd
    this.#writer.write(message, entry, QNAME, this.#writeOptions)
    const summary = this.#summary
    summary.isForwarded = true
    summary.isAuthentic = entry.isAuthentic
    summary.rcode = entry.rcode
    summary.answers = message.answers
    summary.authorities = message.authorities
    return message.at
  }

  #messageFor(packet: DataView): MessageWriter {
    for (const message of this.#messages) if (message.view === packet) return message
    const { buffer, byteOffset, byteLength } = packet
    const message = new MessageWriter(new Uint8Array(buffer, byteOffset, byteLength), packet)
    this.#messages = [message, ...this.#messages].slice(0, BUFFERS_MAX)
    return message
  }
}

/** Returns true if an entry fits as it is, and its CNAME chain needs no further lookup. */
function isComplete(entry: CacheEntry, { questionEnd, limit }: FastQuery): boolean {
  return !entry.isUnfinished && questionEnd + entry.wireBytes <= Math.min(limit, POINTER_MAX)
}
