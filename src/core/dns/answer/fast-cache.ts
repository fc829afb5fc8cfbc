import type { CachedAnswer } from '../forward/cache.ts'
import { EntryWriter } from '../forward/cache-entry.ts'
import type { FastQuery } from '../message/fast-query.ts'
import { MessageWriter } from '../message/message-writer.ts'
import type { ResponseSummary } from './response-summary.ts'

/** Offset of the question name, which follows the 12-byte header. */
const QNAME = 12
/**
 * Maximum number of cached `MessageWriter`s. Each wraps one receive buffer, and there is one buffer
 * per address family.
 */
const BUFFERS_MAX = 2

/**
 * The cache of upstream answers, as seen by the fast path (the optimized handler for common
 * queries).
 */
export interface FastCacheSource {
  /** Whether the current client may use recursion. Set before each query. */
  readonly isAllowed: boolean
  /** Current time in ms, on the clock that cache entries use. Set before each query. */
  readonly now: number
  /**
   * Returns the cached answer to the query. Returns undefined if there is none or if the general
   * `Responder` must serve it, for example to start a prefetch.
   */
  findCached(query: FastQuery): CachedAnswer | undefined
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
   * Writes the cached records and returns their end offset. Returns 0 if nothing was written, in
   * which case the general `Responder` must answer.
   */
  write(packet: DataView, base: number, query: FastQuery): number {
    try {
      return this.#write(packet, base, query)
    } catch (error) {
      this.#cache.reportBug(error)
      return 0
    }
  }

  #write(packet: DataView, base: number, query: FastQuery): number {
    const cached = this.#cache.findCached(query)
    if (cached === undefined) return 0
    const { entry } = cached
    const message = this.#messageFor(packet)
    message.begin(base, query.limit)
    message.at = query.questionEnd
    // An unfinished CNAME chain ends in a name that needs another lookup.
    if (entry.isUnfinished || entry.wireBytes > message.freeBytes) return 0
    this.#cache.recordHit(cached)
    const options = this.#writeOptions
    options.age = cached.age(this.#cache.now)
    options.rotation = cached.hits
    this.#writer.write(message, entry, QNAME, options)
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
