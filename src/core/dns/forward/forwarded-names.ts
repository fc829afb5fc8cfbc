import type { MessageWriter } from '../message/message-writer.ts'
import type { FastQuery } from '../message/fast-query.ts'
import type { DnsQuery } from '../message/query.ts'
import type { Scalar } from '../counters.ts'
import { EDE, RCODE } from '../protocol.ts'
import { isMetaType } from '../rdata/type-names.ts'
import type { ForwardCache, CachedAnswer } from './cache.ts'
import { isParentAnswer, type CacheEntry } from './cache-entry.ts'
import { EntryWriter, type EntryWriteOptions } from './entry-writer.ts'
import type { FailureCache } from './failure-cache.ts'
import { UPSTREAM_UDP_BYTES } from './request.ts'
import type { ResolutionOutcome } from './resolution.ts'
import type { LoopProbe } from './loop-probe.ts'
import { isQuestionOf, isSameQuestion, type ForwardQuestion } from './question.ts'
import {
  answerSpecialUse,
  denyPrivateQuestion,
  isSiteName,
  type SpecialUseSettings,
} from './special-use-names.ts'
import type { ForwardRoute, ForwardRoutes } from './routes.ts'
import type { UpstreamAddress } from './upstream-address.ts'

/** Result of looking up a forwarded name without waiting for an upstream. */
export const FORWARD_LOOKUP = {
  /** The lookup was refused or failed. `ForwardedNames.rcode` and `ede` give the reason. */
  ERROR: 0,
  /** An answer was found. Call `ForwardedNames.write` to add it to the response. */
  FOUND: 1,
  /** The query in `ForwardedNames.pending` must be sent to an upstream first. */
  PENDING: 2,
} as const

const RD = 0x0100
const CD = 0x0010
/** TTL of stale answers, in seconds (RFC 8767 §5.2). */
const STALE_TTL = 30

/** An upstream query that must complete before the client can be answered. */
export interface PendingQuestion {
  readonly question: ForwardQuestion
  readonly route: ForwardRoute
  /** True if a stale answer can be served when the upstream is too slow. */
  readonly hasStale: boolean
}

/** The outcome of a pending upstream query, passed to the client query that waited for it. */
export interface ResolvedQuestion {
  readonly question: ForwardQuestion
  readonly outcome: ResolutionOutcome
}

/** Describes where the answer for a forwarded name came from. */
export interface AnswerSource {
  /**
   * The forwarding route for the name. Undefined if no route applies, as for special-use names such
   * as `localhost`.
   */
  readonly route: ForwardRoute | undefined
  /** The upstream that sent the answer, if it still belongs to the route. */
  readonly upstream: UpstreamAddress | undefined
  /** Age of the cached answer in seconds. Undefined if it was just fetched. */
  readonly ageSeconds: number | undefined
  readonly isStale: boolean
}

export interface ForwardedNamesDeps {
  readonly cache: ForwardCache
  readonly failures: FailureCache
  readonly probe: LoopProbe
  readonly reserved: SpecialUseSettings
  readonly count: (scalar: Scalar) => void
  /** Reports an unexpected exception, which has cost one query. */
  readonly onBug: (error: unknown) => void
}

/**
 * Answers names outside the local zones from the forwarding cache, and special-use names such as
 * `localhost` directly. Does no I/O. On a cache miss it sets `pending`, and the server must query
 * the upstream and then rerun the client's query. One instance per thread. The server sets `now`,
 * `isAllowed` and the other inputs before each message.
 */
export class ForwardedNames {
  routes: ForwardRoutes
  /** False while the settings name no upstream server. */
  isEnabled = true
  /** Current time in ms, on the cache's clock. */
  now = 0
  /** Whether the current client may use recursion (RFC 5358). */
  isAllowed = false
  /**
   * Outcomes of the upstream queries already made for this client query, including uncacheable
   * ones.
   */
  resolved: readonly ResolvedQuestion[] = []
  /** True if this query may cause no more upstream queries, so a cache miss results in SERVFAIL. */
  isLastAttempt = false
  /** True if the query arrived over a connection. */
  isOverTcp = false

  pending: PendingQuestion | undefined
  /** A popular entry that expires soon and should be prefetched in the background. */
  prefetch: PendingQuestion | undefined
  rcode = 0
  ede: number = EDE.NONE
  isAuthentic = false
  readonly #deps: ForwardedNamesDeps
  readonly #writer = new EntryWriter()
  #entry: CacheEntry | undefined
  #writeOptions: EntryWriteOptions = FRESH
  #question: ForwardQuestion | undefined
  #cached: CachedAnswer | undefined
  /** The unfinished entries of the response whose authority records are still to be written. */
  #unproven: (readonly [CacheEntry, EntryWriteOptions])[] | undefined

  constructor(routes: ForwardRoutes, deps: ForwardedNamesDeps) {
    this.routes = routes
    this.#deps = deps
  }

  /** Resets the per-message state. */
  begin(): void {
    this.pending = undefined
    this.prefetch = undefined
    this.#question = undefined
    this.#unproven = undefined
  }

  /**
   * Where the answer for the most recently forwarded name came from. Undefined if the last response
   * involved no forwarding.
   */
  get source(): AnswerSource | undefined {
    if (this.#question === undefined) return undefined
    const route = this.routes.routeFor(this.#question)
    return {
      route,
      upstream: route?.upstreams.find(({ id }) => id === this.#entry?.upstreamId),
      ageSeconds: this.#cached?.age(this.now),
      isStale: this.#cached?.isFresh(this.now) === false,
    }
  }

  /**
   * Looks up the lower-case name in `query.key[0, length)`, which is the query name or a CNAME
   * target. Returns a `FORWARD_LOOKUP` value.
   */
  lookUp(query: DnsQuery, length: number): number {
    this.isAuthentic = false
    if (!this.isAllowed) return this.#setError(RCODE.REFUSED, EDE.PROHIBITED)
    const { type, flags } = query
    const question = this.#questionOf(query, length)
    this.#question = question
    this.#cached = undefined
    const outcome = this.resolved.length > 0 ? this.#findResolved(question) : undefined
    if (outcome !== undefined) return this.#useOutcome(outcome)
    if (isMetaType(type)) return this.#setError(RCODE.REFUSED, EDE.NOT_SUPPORTED)
    const cached = this.#deps.cache.find(question, this.now)
    if (cached?.isUsable(this.now) === true) return this.#useCached(cached, question)
    return this.#handleMiss(question, (flags & RD) !== 0, cached !== undefined)
  }

  /**
   * Looks up the DS record of a local or forwarded zone at the servers of its parent (RFC 4035
   * §3.1.4.1). Returns `ERROR` if the zone itself must answer.
   */
  lookUpParent(query: DnsQuery): number {
    const question = { ...this.#questionOf(query, query.nameLength), isParentSide: true } as const
    const route = this.routes.routeFor(question)
    if (route === undefined) return FORWARD_LOOKUP.ERROR
    const outcome = this.#findResolved(question)
    this.#cached = undefined
    if (outcome !== undefined) {
      if (outcome.kind === 'failure' || !isParentAnswer(outcome.entry)) return FORWARD_LOOKUP.ERROR
      this.#question = question
      return this.#useOutcome(outcome)
    }
    const cached = this.#deps.cache.find(question, this.now)
    if (cached?.isUsable(this.now) === true) {
      this.#question = question
      return this.#useCached(cached, question)
    }
    const hasStale = cached !== undefined
    const isInVain =
      route.upstreams.every(({ isDown }) => isDown) || this.#deps.failures.has(question, this.now)
    if (this.isLastAttempt || (isInVain && !hasStale)) return FORWARD_LOOKUP.ERROR
    this.#deps.count('cache_misses')
    this.pending = { question, route, hasStale }
    return FORWARD_LOOKUP.PENDING
  }

  /** Returns the outcome of an upstream query that was made for a query on the fast path. */
  findFetched(query: FastQuery): ResolutionOutcome | undefined {
    for (const { question, outcome } of this.resolved)
      if (isQuestionOf(question, query)) return outcome
    return undefined
  }

  /** Returns the cached answer for a query on the fast path, which may have expired. */
  findCached(query: FastQuery): CachedAnswer | undefined {
    return this.#deps.cache.findForQuery(query, this.now)
  }

  /**
   * Handles a query on the fast path that has no usable cached answer. Returns true if that sets
   * `pending`, and false if the general `Responder` must answer.
   */
  beginLookup(query: FastQuery): boolean {
    const { key, nameLength, type, wantsDnssec: isDnssec, idAndFlags } = query
    this.begin()
    if (isMetaType(type)) return false
    const isCheckingDisabled = (idAndFlags & CD) !== 0
    const isRoomy = this.#isRoomy(query)
    const question = {
      name: copyName(key, nameLength),
      type,
      isDnssec,
      isCheckingDisabled,
      isRoomy,
    }
    const hasStale = this.findCached(query) !== undefined
    return this.#handleMiss(question, (idAndFlags & RD) !== 0, hasStale) === FORWARD_LOOKUP.PENDING
  }

  reportBug(error: unknown): void {
    this.begin()
    this.#deps.onBug(error)
  }

  /** Records a hit on a fresh cache entry. */
  recordHit(cached: CachedAnswer): void {
    cached.addHit()
    this.#deps.count('cache_hits')
  }

  /**
   * Appends the records found by the last `lookUp`, as the answer for the name at message offset
   * `owner`. Returns the message offset of a CNAME target that still needs resolving, or 0.
   */
  write(message: MessageWriter, owner: number): number {
    const entry = this.#entry
    if (entry === undefined) return 0
    if (entry.isUnfinished && entry.authorities > 0)
      (this.#unproven ??= []).push([entry, this.#writeOptions])
    return this.#writer.write(message, entry, owner, this.#writeOptions)
  }

  /** Appends the proofs for forwarded wildcard aliases, unless the additional section has begun. */
  writeProofs(message: MessageWriter): void {
    if (this.#unproven === undefined || message.additionals > 0) return
    for (const [entry, options] of this.#unproven) this.#writer.writeProofs(message, entry, options)
  }

  #questionOf(query: DnsQuery, length: number): ForwardQuestion {
    const { key, type, flags, wantsDnssec: isDnssec } = query
    const isCheckingDisabled = (flags & CD) !== 0
    const isRoomy = this.#isRoomy(query)
    return { name: copyName(key, length), type, isDnssec, isCheckingDisabled, isRoomy }
  }

  #isRoomy({ hasOpt, udpSize }: DnsQuery | FastQuery): boolean {
    return this.isOverTcp || (hasOpt && udpSize > UPSTREAM_UDP_BYTES)
  }

  #findResolved(question: ForwardQuestion): ResolutionOutcome | undefined {
    return this.resolved.find((resolved) => isSameQuestion(resolved.question, question))?.outcome
  }

  #useOutcome(outcome: ResolutionOutcome): number {
    if (outcome.kind === 'failure') return this.#setError(RCODE.SERVFAIL, outcome.ede)
    return this.#setAnswer(outcome.entry, FRESH, EDE.NONE)
  }

  #useCached(cached: CachedAnswer, question: ForwardQuestion): number {
    const { entry } = cached
    this.#cached = cached
    if (cached.isFresh(this.now)) {
      this.recordHit(cached)
      // Do not immediately retry a question that just failed (RFC 9520).
      const mayQuery = !this.#deps.failures.has(question, this.now)
      if (mayQuery && cached.claimPrefetch(this.now))
        this.prefetch = this.#pendingFor(question, true)
      const options = { age: cached.age(this.now), ttl: undefined, rotation: cached.hits }
      return this.#setAnswer(entry, options, EDE.NONE)
    }
    cached.addHit()
    this.#deps.count('cache_stale')
    const ede = entry.rcode === RCODE.NXDOMAIN ? EDE.STALE_NXDOMAIN : EDE.STALE_ANSWER
    return this.#setAnswer(entry, { age: 0, ttl: STALE_TTL, rotation: cached.hits }, ede)
  }

  /**
   * Handles a question that has no usable cached answer and has not yet been sent upstream for this
   * client query. Returns a `FORWARD_LOOKUP` value.
   */
  #handleMiss(question: ForwardQuestion, isRecursive: boolean, hasStale: boolean): number {
    const { probe, reserved, failures, count } = this.#deps
    const probeAnswer = probe.answer(question)
    if (probeAnswer !== undefined) return this.#setAnswer(probeAnswer, FRESH, EDE.NONE)
    const hasRule = this.routes.findConditional(question.name) !== undefined
    const local = hasRule ? undefined : answerSpecialUse(question, reserved)
    if (local !== undefined) return this.#setAnswer(local, FRESH, EDE.NONE)
    const pending = this.#pendingFor(question, hasStale)
    if (pending === undefined) return this.#handleUnrouted(question)
    // A query with RD=0 is answered from the cache only and never triggers recursion.
    if (!isRecursive) return this.#setError(RCODE.REFUSED, EDE.NONE)
    if (failures.has(question, this.now)) return this.#setError(RCODE.SERVFAIL, EDE.CACHED_ERROR)
    if (this.isLastAttempt) return this.#setError(RCODE.SERVFAIL, EDE.NONE)
    count('cache_misses')
    this.pending = pending
    return FORWARD_LOOKUP.PENDING
  }

  /** Handles a question that no upstream server may get. Returns a `FORWARD_LOOKUP` value. */
  #handleUnrouted(question: ForwardQuestion): number {
    // If the name has a route, the question is private and all servers of that route are public.
    const isPrivate = this.routes.routeOf(question.name) !== undefined || isSiteName(question.name)
    const denial = isPrivate ? denyPrivateQuestion(question) : undefined
    if (denial !== undefined) return this.#setAnswer(denial, FRESH, EDE.NONE)
    return this.#setError(RCODE.REFUSED, EDE.NOT_AUTHORITATIVE)
  }

  #pendingFor(question: ForwardQuestion, hasStale: boolean): PendingQuestion | undefined {
    const route = this.routes.routeFor(question)
    return route === undefined ? undefined : { question, route, hasStale }
  }

  #setAnswer(entry: CacheEntry, options: EntryWriteOptions, ede: number): number {
    this.#entry = entry
    this.#writeOptions = options
    this.rcode = entry.rcode
    this.ede = ede
    this.isAuthentic = entry.isAuthentic && options.ttl === undefined
    return FORWARD_LOOKUP.FOUND
  }

  #setError(rcode: number, ede: number): number {
    this.#entry = undefined
    this.rcode = rcode
    this.ede = ede
    return FORWARD_LOOKUP.ERROR
  }
}

/** A loop is faster than `slice` for so few octets. */
function copyName(key: Uint8Array, length: number): Uint8Array {
  const name = new Uint8Array(length)
  for (let i = 0; i < length; i++) name[i] = key[i] ?? 0
  return name
}

const FRESH: EntryWriteOptions = { age: 0, ttl: undefined, rotation: 0 }
