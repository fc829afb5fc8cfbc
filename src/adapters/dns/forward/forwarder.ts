import {
  ForwardAdmission,
  type ClientKey,
  type ForwardLimits,
  type LookupOwner,
} from '../../../core/dns/forward/admission.ts'
import type { ForwardCache, NameFilter } from '../../../core/dns/forward/cache.ts'
import type { CacheEntry } from '../../../core/dns/forward/cache-entry.ts'
import { isOutranked, narrowDenial } from '../../../core/dns/forward/fallback-denial.ts'
import type { FailureCache } from '../../../core/dns/forward/failure-cache.ts'
import type { ResolutionOutcome } from '../../../core/dns/forward/resolution.ts'
import type {
  ResolvedQuestion,
  PendingQuestion,
} from '../../../core/dns/forward/forwarded-names.ts'
import { questionKey, type ForwardQuestion } from '../../../core/dns/forward/question.ts'
import type { ForwardRoute } from '../../../core/dns/forward/routes.ts'
import type { Upstream } from '../../../core/dns/forward/upstream.ts'
import { latin1 } from '../../../core/dns/name.ts'
import {
  ABORTED,
  ResolutionDriver,
  type OpenQuery,
  type ResolutionDriverDeps,
} from './resolution-driver.ts'

/** How long a client waits for a refresh before it is served stale data (RFC 8767 §5). */
const CLIENT_TIMER_MS = 1_800
/** Maximum total client queries waiting for upstream lookups, to bound memory. */
const WAITERS_MAX = 10_000
/**
 * Placeholder client address for cache prefetches, so that the per-client lookup limit applies to
 * them too. No real client has an empty address.
 */
const PREFETCH_CLIENT = ''

export interface ForwarderDeps extends ResolutionDriverDeps {
  readonly cache: ForwardCache
  readonly failures: FailureCache
  readonly limits: ForwardLimits
  /** Returns the UDP engine's own lookups, or undefined if the engine makes none. */
  readonly unadopted: () => UnadoptedLookups | undefined
  /** Records the duration of one upstream lookup, in seconds. */
  readonly observe: (seconds: number) => void
  /** Reports an attempt that timed out or failed. */
  readonly onMiss: (upstream: Upstream, question: ForwardQuestion) => void
  /** Reports a lookup that no upstream answered. */
  readonly onFailure: (question: ForwardQuestion, route: ForwardRoute) => void
  /** Reports that a query was dropped at a limit that healthy lookups had filled. */
  readonly onHealthyShed: () => void
}

/**
 * Callback that receives the result of an upstream lookup. An undefined `result` means that the
 * query should be processed again, which usually answers it from the expired cache entry.
 */
export type LookupCallback = (result: ResolvedQuestion | undefined) => void

/** Lookups that the UDP engine runs itself. Each method makes the `Forwarder` adopt some. */
export interface UnadoptedLookups {
  handOverQuestion(question: ForwardQuestion): void
  /** Hands over the lookups of one client, or else of all clients. */
  handOverAll(client?: ClientKey): void
}

/** One upstream lookup in progress, with the clients waiting for it. */
interface Lookup extends LookupOwner {
  readonly key: string
  readonly question: ForwardQuestion
  readonly route: ForwardRoute
  readonly since: number
  readonly driver: ResolutionDriver
  readonly waiting: LookupCallback[]
  isCacheable: boolean
  /** True if a query was dropped while this was the oldest lookup within the limit. */
  hasBlocked: boolean
  /** Timer that serves stale data to the waiting clients. */
  staleTimer: NodeJS.Timeout | undefined
}

/**
 * Forwards questions to upstream servers, coalescing identical concurrent questions into one
 * lookup. Retries, fallbacks, stale answers and the limits are decided only here.
 */
export class Forwarder {
  readonly #deps: ForwarderDeps
  readonly #lookups = new Map<string, Lookup>()
  readonly #admission: ForwardAdmission<Lookup>
  #waiters = 0

  constructor(deps: ForwarderDeps) {
    this.#deps = deps
    this.#admission = new ForwardAdmission(deps.limits, ({ driver }) => driver.resolution.isOverdue)
  }

  get inFlight(): number {
    return this.#admission.size
  }

  /**
   * Resolves a question upstream. A new lookup counts toward the per-client limit of `client`.
   * Calls `done` exactly once, never synchronously.
   */
  resolve(pending: PendingQuestion, client: ClientKey, done: LookupCallback): void {
    const key = questionKey(pending.question)
    if (!this.#deps.guard(() => this.#join(key, pending, client, done)))
      this.#deliver([done], { question: pending.question, outcome: ABORTED })
  }

  /** Prefetches a question with no client waiting. Skipped if there is no capacity. */
  refresh(pending: PendingQuestion): void {
    const { cache, count, guard, now } = this.#deps
    guard(() => {
      const key = questionKey(pending.question)
      this.#deps.unadopted()?.handOverQuestion(pending.question)
      if (this.#lookups.has(key)) return
      const lookup = this.#admit(key, pending, PREFETCH_CLIENT)
      if (lookup === undefined) return cache.cancelRefresh(pending.question, now())
      lookup.driver.start()
      count('cache_prefetches', 1)
    })
  }

  /**
   * Returns true if a first attempt may start elsewhere. At a limit, an overdue lookup makes room,
   * so that dead names do not force the healthy ones through this class.
   */
  makeRoom(question: ForwardQuestion, client: ClientKey): boolean {
    if (this.#lookups.size > 0 && this.#lookups.has(questionKey(question))) return false
    if (this.#admission.hasRoom(client)) return true
    const overdue = this.#admission.chooseOverdue(client)
    if (overdue !== undefined) this.#displace(overdue)
    return overdue !== undefined
  }

  /** Counts a first attempt toward the limits, until `unreserve`. */
  reserve(client: ClientKey): void {
    this.#admission.reserve(client)
  }

  unreserve(client: ClientKey): void {
    this.#admission.unreserve(client)
  }

  /** Caches the answer to a first attempt, which a preferred server has given. */
  recordFirstAnswer(
    { question }: PendingQuestion,
    entry: CacheEntry,
    since: number,
    now: number,
  ): void {
    const { cache, failures, observe } = this.#deps
    cache.put(question, entry, now)
    failures.delete(question)
    observe((now - since) / 1_000)
  }

  /** Continues a first attempt. Calls each of `callbacks` exactly once, never synchronously. */
  adopt(
    pending: PendingQuestion,
    client: ClientKey,
    first: OpenQuery,
    callbacks: readonly LookupCallback[],
  ): void {
    const key = questionKey(pending.question)
    const isAdopted = this.#deps.guard(() => {
      this.#limitWaiters(callbacks.length)
      const lookup = this.#create(key, pending, client, first)
      lookup.waiting.push(...callbacks)
      this.#waiters += callbacks.length
      if (pending.hasStale) this.#offerStale(lookup, this.#deps.now() - first.sentAt)
      lookup.driver.start()
    })
    if (!isAdopted) this.#deliver(callbacks, { question: pending.question, outcome: ABORTED })
  }

  /**
   * Makes the queries for matching names start over. Other lookups finish without being cached,
   * because a CNAME may lead them to a matching name.
   */
  restart(matches: NameFilter): void {
    const { cache, failures, now } = this.#deps
    this.#deps.unadopted()?.handOverAll()
    failures.clear()
    for (const lookup of this.#lookups.values()) {
      lookup.isCacheable = false
      if (matches(lookup.question.name, 0)) this.#end(lookup, () => undefined)
      cache.cancelRefresh(lookup.question, now())
    }
  }

  /** Cancels all lookups without calling their callbacks. */
  close(): void {
    this.#deps.unadopted()?.handOverAll()
    for (const lookup of this.#lookups.values()) this.#remove(lookup)
  }

  #join(key: string, pending: PendingQuestion, client: ClientKey, done: LookupCallback): void {
    this.#deps.unadopted()?.handOverQuestion(pending.question)
    this.#limitWaiters(1)
    const running = this.#lookups.get(key)
    const lookup = running ?? this.#admit(key, pending, client)
    if (lookup === undefined) return this.#deliver([done], this.#shed(pending.question))
    lookup.waiting.push(done)
    this.#waiters++
    if (pending.hasStale) this.#offerStale(lookup, 0)
    if (running === undefined) lookup.driver.start()
  }

  /** Ends the lookups with the most waiting queries, until there is room for `count` more. */
  #limitWaiters(count: number): void {
    while (this.#waiters + count > WAITERS_MAX) {
      const lookups = this.#lookups.values()
      this.#displace(lookups.reduce((a, b) => (b.waiting.length > a.waiting.length ? b : a)))
    }
  }

  /** Returns a new lookup, which the caller must start, or undefined if there is no room. */
  #admit(key: string, pending: PendingQuestion, client: ClientKey): Lookup | undefined {
    const admission = this.#admission
    // Only adopted lookups can be compared and displaced.
    if (!admission.hasRoom(client))
      this.#deps.unadopted()?.handOverAll(admission.isClientFull(client) ? client : undefined)
    const blocker = admission.findBlocker(client)
    if (blocker !== undefined) {
      // If even the oldest lookup gets its answer, dead names are not the cause.
      blocker.hasBlocked ||= client !== PREFETCH_CLIENT && !blocker.driver.resolution.isOverdue
      const displaced = admission.chooseDisplaced({ client, domain: domainOf(pending) })
      if (displaced === undefined) return undefined
      if (client === PREFETCH_CLIENT && displaced.waiting.length > 0) return undefined
      this.#displace(displaced)
    }
    return this.#create(key, pending, client)
  }

  #create(key: string, pending: PendingQuestion, client: ClientKey, first?: OpenQuery): Lookup {
    const { question, route } = pending
    const onMiss = (upstream: Upstream): void => this.#deps.onMiss(upstream, question)
    const lookup: Lookup = {
      key,
      question,
      route,
      client,
      domain: domainOf(pending),
      since: first?.sentAt ?? this.#deps.now(),
      driver: new ResolutionDriver({ question, route, first, onMiss }, this.#deps, (outcome) =>
        this.#end(lookup, () => this.#record(lookup, outcome)),
      ),
      waiting: [],
      isCacheable: true,
      hasBlocked: false,
      staleTimer: undefined,
    }
    this.#admission.add(lookup)
    this.#lookups.set(key, lookup)
    return lookup
  }

  #displace(lookup: Lookup): void {
    this.#end(lookup, () => this.#shed(lookup.question))
  }

  /**
   * Returns the result for a query dropped under load: undefined if stale data can be served,
   * otherwise a failure.
   */
  #shed(question: ForwardQuestion): ResolvedQuestion | undefined {
    const { cache, count, now } = this.#deps
    count('forward_shed', 1)
    return cache.holdStale(question, now()) ? undefined : { question, outcome: ABORTED }
  }

  /** Caches the outcome of a lookup, and returns the result for its clients. */
  #record(lookup: Lookup, outcome: ResolutionOutcome): ResolvedQuestion | undefined {
    const { cache, failures, now, count, observe, onFailure } = this.#deps
    const { question, route, since } = lookup
    observe((now() - since) / 1_000)
    if (outcome.kind === 'failure') {
      count('forward_failures', 1)
      onFailure(question, route)
      if (cache.find(question, now()) !== undefined)
        for (const upstream of route.upstreams) upstream.recordLostDomain(lookup.domain)
    } else if (!isOutranked(outcome, question, cache, now())) {
      const entry = narrowDenial(outcome.entry, question, cache, now())
      if (lookup.isCacheable) cache.put(question, entry, now())
      if (lookup.hasBlocked) this.#deps.onHealthyShed()
      failures.delete(question)
      return { question, outcome: { ...outcome, entry } }
    }
    failures.record(question, now())
    return cache.holdStale(question, now()) ? undefined : { question, outcome }
  }

  /** Ends a lookup, and gives its clients the result of `conclude`, or a failure if that throws. */
  #end(lookup: Lookup, conclude: () => ResolvedQuestion | undefined): void {
    let result: ResolvedQuestion | undefined = { question: lookup.question, outcome: ABORTED }
    this.#deps.guard(() => {
      this.#remove(lookup)
      result = conclude()
    })
    this.#release(lookup, result)
  }

  #remove(lookup: Lookup): void {
    this.#lookups.delete(lookup.key)
    this.#admission.delete(lookup)
    clearTimeout(lookup.staleTimer)
    lookup.driver.close()
  }

  /** Starts the timer that serves stale data to waiting clients while the refresh continues. */
  #offerStale(lookup: Lookup, waitedMs: number): void {
    const { cache, guard, now } = this.#deps
    const serve = (): void => {
      lookup.staleTimer = undefined
      if (cache.holdStale(lookup.question, now())) this.#release(lookup, undefined)
    }
    const isRouteDown = lookup.route.upstreams.every(({ isDown }) => isDown)
    const waitMs = isRouteDown ? 0 : Math.max(0, CLIENT_TIMER_MS - waitedMs)
    lookup.staleTimer ??= setTimeout(() => guard(serve), waitMs)
  }

  #release({ waiting }: Lookup, result: ResolvedQuestion | undefined): void {
    this.#waiters -= waiting.length
    this.#deliver(waiting.splice(0), result)
  }

  /** Calls back later, because a lookup can end while another query is being answered. */
  #deliver(callbacks: readonly LookupCallback[], result: ResolvedQuestion | undefined): void {
    this.#deps.defer(() => {
      for (const done of callbacks) this.#deps.guard(() => done(result))
    })
  }
}

/** Returns the suffix of a conditional route, or else the last two labels of the name. */
function domainOf({ question: { name }, route: { suffix } }: PendingQuestion): string {
  if (suffix.length > 1) return latin1(suffix)
  const starts: number[] = []
  for (let at = 0; (name[at] ?? 0) > 0; at += 1 + (name[at] ?? 0)) starts.push(at)
  return latin1(name).slice(starts.at(-2))
}
