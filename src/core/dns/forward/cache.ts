import type { FastQuery } from '../message/fast-query.ts'
import { DOMAIN_NAME_MAX } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { hashName } from '../table/name-hash.ts'
import { CacheArena, SLOT } from './cache-arena.ts'
import { CacheEntry } from './cache-entry.ts'
import { findChainTail } from './chain-tail.ts'
import { tagOf, tagOfQuery, type ForwardQuestion } from './question.ts'

/** Time for which a stale answer is served before the refresh is retried (RFC 8767 §5). */
const RECHECK_MS = 30_000
/** Minimum number of cache hits before an entry is prefetched. */
const PREFETCH_HITS_MIN = 2
/** An entry may be prefetched once no more than this fraction of its TTL remains. */
const PREFETCH_SHARE = 0.1
/** The number of hits wraps around, and stays a small integer. */
const HITS_MASK = 0x3fff_ffff

/** Tests the uncompressed name that begins at `bytes[from]`, in any letter case. */
export type NameFilter = (bytes: Uint8Array, from: number) => boolean

export interface CacheSettings {
  readonly bytesMax: number
  /** How long after expiry an entry may still be served stale. 0 disables stale answers. */
  readonly staleMs: number
  /** Seeds for hashing names. They must be those of the zone table, which `FastQuery` uses. */
  readonly hashKeys: readonly [number, number]
}

/**
 * A view of a cache entry with its expiry and usage state. It is valid until the next `put`. Times
 * are in ms on the caller's clock.
 */
export class CachedAnswer {
  readonly entry: CacheEntry
  readonly #view: DataView
  #slot = 0

  constructor({ bytes, view }: CacheArena) {
    this.entry = new CacheEntry(bytes, view)
    this.#view = view
  }

  moveTo(slot: number): this {
    this.#slot = slot
    this.entry.at = slot + SLOT.ENTRY
    return this
  }

  get hits(): number {
    return this.#view.getInt32(this.#slot + SLOT.HITS, true)
  }

  get expiresAt(): number {
    return this.#view.getFloat64(this.#slot + SLOT.EXPIRES_AT, true)
  }

  /** Time until which the stale answer is served without querying upstream. */
  get staleUntil(): number {
    return this.#view.getFloat64(this.#slot + SLOT.STALE_UNTIL, true)
  }

  get isRefreshing(): boolean {
    return this.#view.getUint8(this.#slot + SLOT.IS_REFRESHING) === 1
  }

  set isRefreshing(isRefreshing: boolean) {
    this.#view.setUint8(this.#slot + SLOT.IS_REFRESHING, isRefreshing ? 1 : 0)
  }

  /** Starts the life of the entry. */
  reset(now: number): void {
    this.#view.setInt32(this.#slot + SLOT.HITS, 0, true)
    this.#view.setFloat64(this.#slot + SLOT.STORED_AT, now, true)
    this.setTimes(now + this.entry.ttl * 1_000, 0)
    this.isRefreshing = false
  }

  setTimes(expiresAt: number, staleUntil: number): void {
    this.#view.setFloat64(this.#slot + SLOT.EXPIRES_AT, expiresAt, true)
    this.#view.setFloat64(this.#slot + SLOT.STALE_UNTIL, staleUntil, true)
  }

  addHit(): void {
    this.#view.setInt32(this.#slot + SLOT.HITS, (this.hits + 1) & HITS_MASK, true)
  }

  isFresh(now: number): boolean {
    return now < this.expiresAt
  }

  /** Returns true if the entry can be served without an upstream query, fresh or stale. */
  isUsable(now: number): boolean {
    return now < this.expiresAt || now < this.staleUntil
  }

  /** Returns true if the entry is fresh, and not yet due for a prefetch. */
  isYoung(now: number): boolean {
    return this.expiresAt - now > this.entry.ttl * 1_000 * PREFETCH_SHARE
  }

  /** Returns the whole seconds since the entry was cached. */
  age(now: number): number {
    const storedAt = this.#view.getFloat64(this.#slot + SLOT.STORED_AT, true)
    return Math.max(0, Math.floor((now - storedAt) / 1_000))
  }

  /**
   * Returns true if the caller should prefetch this entry, because it is popular and about to
   * expire. Marks the entry as refreshing, so that later calls return false.
   */
  claimPrefetch(now: number): boolean {
    if (this.isRefreshing || this.hits < PREFETCH_HITS_MIN || this.isYoung(now)) return false
    this.isRefreshing = true
    return true
  }
}

/** The cache of upstream DNS answers, keyed by question and bounded in bytes. */
export class ForwardCache {
  readonly #settings: CacheSettings
  readonly #arena: CacheArena
  /** The reused view for the fast path, and another for this class. */
  readonly #found: CachedAnswer
  readonly #current: CachedAnswer
  readonly #name = new Uint8Array(DOMAIN_NAME_MAX)
  readonly #nameView = new DataView(this.#name.buffer)

  constructor(settings: CacheSettings) {
    this.#settings = settings
    this.#arena = new CacheArena(settings.bytesMax)
    this.#found = new CachedAnswer(this.#arena)
    this.#current = new CachedAnswer(this.#arena)
  }

  get bytes(): number {
    return this.#arena.usedBytes
  }

  get size(): number {
    return this.#arena.count
  }

  /** Number of entries evicted to stay within the size limit. */
  get evictions(): number {
    return this.#arena.evictions
  }

  /** Returns the answer to a question, including an expired one that may be served stale. */
  find(question: ForwardQuestion, now: number): CachedAnswer | undefined {
    const { name } = question
    const found = this.#arena.find(this.#load(name), tagOf(question), this.#nameView, name.length)
    return this.#touch(found, now) ? new CachedAnswer(this.#arena).moveTo(found) : undefined
  }

  /** Like `find`, but allocation-free. The next call moves the returned view. */
  findForQuery(query: FastQuery, now: number): CachedAnswer | undefined {
    const found = this.#arena.find(query.hash, tagOfQuery(query), query.keyView, query.nameLength)
    return this.#touch(found, now) ? this.#found.moveTo(found) : undefined
  }

  /** Returns a keyed hash of a question. */
  hashOf(question: ForwardQuestion): number {
    return this.#load(question.name) ^ tagOf(question)
  }

  /** Replaces the answer to a question with a copy of `entry`, which must not be in the cache. */
  put(question: ForwardQuestion, entry: CacheEntry, now: number): void {
    if (entry.isUnfinished) this.#keepChainTail(question, entry, now)
    const arena = this.#arena
    const hash = this.#load(question.name)
    const tag = tagOf(question)
    const old = arena.find(hash, tag, this.#nameView, question.name.length)
    const { view, at, size, ttl } = entry
    const expiredAt = ttl === 0 ? this.#findExpiry(old, question, entry) : undefined
    if (old !== 0) arena.remove(old)
    const slot = ttl === 0 && expiredAt === undefined ? 0 : arena.insert(hash, tag, size, old)
    if (slot === 0) return
    for (let i = 0; i < size; i += 4)
      arena.view.setInt32(slot + SLOT.ENTRY + i, view.getInt32(at + i, true), true)
    this.#current.moveTo(slot).reset(now)
    if (expiredAt !== undefined) this.#current.setTimes(Math.min(expiredAt, now), 0)
    // A name that is fetched again is in use.
    if (old !== 0) arena.markUsed(slot)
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
    cached.setTimes(cached.expiresAt, now + RECHECK_MS)
    return true
  }

  /** Drops the answers that involve a matching name, and returns their number. */
  flush(matches: NameFilter): number {
    const before = this.size
    this.#arena.forEach((slot) => {
      if (involves(this.#current.moveTo(slot).entry, matches)) this.#arena.remove(slot)
    })
    return before - this.size
  }

  /** Ends the TTL of the answers that involve a matching name. They can still be served stale. */
  expire(matches: NameFilter, now: number): void {
    this.#arena.forEach((slot) => {
      const cached = this.#current.moveTo(slot)
      if (involves(cached.entry, matches)) cached.setTimes(Math.min(cached.expiresAt, now), 0)
    })
  }

  /**
   * Stores the end of the complete chain that `unfinished` will replace, as an expired answer for
   * the chain's target. It is served only if the query for that target fails.
   */
  #keepChainTail(question: ForwardQuestion, unfinished: CacheEntry, now: number): void {
    const replaced = this.find(question, now)
    const tail = replaced && findChainTail(replaced.entry, unfinished)
    if (replaced === undefined || tail === undefined) return
    const target = { ...question, name: tail.name }
    if (this.find(target, now) !== undefined) return
    const expiredAt = Math.min(replaced.expiresAt, now)
    this.put(target, tail.entry, now)
    this.find(target, now)?.setTimes(expiredAt, 0)
  }

  /**
   * Returns the expiry that an answer with TTL 0 inherits, or undefined if it must not be kept.
   * Unbound counts a TTL down to 0, and that last answer must still be available in an outage.
   */
  #findExpiry(
    old: number,
    { isParentSide }: ForwardQuestion,
    entry: CacheEntry,
  ): number | undefined {
    if (old === 0 || isParentSide === true || entry.isFallback) return undefined
    const cached = this.#current.moveTo(old)
    return cached.entry.isDenial === entry.isDenial ? cached.expiresAt : undefined
  }

  /** Copies a name to `#nameView`, and returns its hash. */
  #load(name: Uint8Array): number {
    const { hashKeys } = this.#settings
    for (let i = 0; i < name.length; i++) this.#name[i] = name[i] ?? 0
    return hashName(this.#nameView, 0, name.length, hashKeys[0], hashKeys[1])
  }

  /** Marks a slot as used. Returns false for no slot, and for one that is too old to be served. */
  #touch(slot: number, now: number): boolean {
    if (slot === 0) return false
    const isKept = now < this.#current.moveTo(slot).expiresAt + this.#settings.staleMs
    if (isKept) this.#arena.markUsed(slot)
    else this.#arena.remove(slot)
    return isKept
  }
}

function involves(entry: CacheEntry, matches: NameFilter): boolean {
  if (matches(entry.bytes, entry.nameAt)) return true
  return entry.aliases > 0 && entry.listData(TYPE.CNAME).some((target) => matches(target, 0))
}
