import type { Rng } from '../../../kernel/rng.ts'
import type { Scalar } from '../../../core/dns/counters.ts'
import { EDE } from '../../../core/dns/protocol.ts'
import { ForwardAdmission, type ForwardLimits } from '../../../core/dns/forward/admission.ts'
import type { ForwardCache } from '../../../core/dns/forward/cache.ts'
import type { FailureCache } from '../../../core/dns/forward/failure-cache.ts'
import {
  Resolution,
  RESOLUTION_TIMEOUT_MS,
  type ResolutionSettings,
  type ResolutionOutcome,
} from '../../../core/dns/forward/resolution.ts'
import type {
  ResolvedQuestion,
  PendingQuestion,
} from '../../../core/dns/forward/forwarded-names.ts'
import { questionKey, type ForwardQuestion } from '../../../core/dns/forward/question.ts'
import type { ForwardRoute } from '../../../core/dns/forward/routes.ts'
import { ResolutionDriver } from './resolution-driver.ts'

/** How long a client waits for a refresh before it is served stale data (RFC 8767 §5). */
const CLIENT_TIMER_MS = 1_800
/** The least time between two reports of failed lookups. */
const FAILURE_REPORT_MS = 60_000
/** Maximum total client queries waiting for upstream lookups, to bound memory. */
const WAITERS_MAX = 10_000
/**
 * Placeholder client address for cache prefetches, so that the per-client lookup limit applies to
 * them too. No real client has an empty address.
 */
const PREFETCH_CLIENT = ''

export interface ForwarderDeps {
  readonly cache: ForwardCache
  readonly failures: FailureCache
  readonly rng: Rng
  readonly resolution: ResolutionSettings
  readonly limits: ForwardLimits
  readonly now: () => number
  readonly count: (scalar: Scalar, by: number) => void
  /** Records the duration of one upstream lookup, in seconds. */
  readonly observe: (seconds: number) => void
  /** Reports a failed lookup, with the number of failures since the last report. */
  readonly onFailure: (question: ForwardQuestion, route: ForwardRoute, count: number) => void
}

/**
 * Callback that receives the result of an upstream lookup. An undefined `result` means that the
 * query should be answered from the expired cache entry.
 */
export type LookupCallback = (result: ResolvedQuestion | undefined) => void

/** One upstream lookup in progress, with the clients waiting for it. */
interface Lookup {
  readonly key: string
  readonly question: ForwardQuestion
  readonly route: ForwardRoute
  readonly client: string
  readonly since: number
  waiting: LookupCallback[]
  driver: ResolutionDriver | undefined
  /** Timer that serves stale data to the waiting clients. */
  staleTimer: NodeJS.Timeout | undefined
  /** Timer that expires the lookup if it stays queued for too long. */
  queueTimer: NodeJS.Timeout | undefined
}

/**
 * Forwards questions to upstream servers, coalescing identical concurrent questions into one
 * lookup.
 */
export class Forwarder {
  readonly #deps: ForwarderDeps
  readonly #lookups = new Map<string, Lookup>()
  readonly #admission: ForwardAdmission<Lookup>
  #waiters = 0
  #unreported = 0
  #reportedAt = -Infinity

  constructor(deps: ForwarderDeps) {
    this.#deps = deps
    this.#admission = new ForwardAdmission(deps.limits)
  }

  get inFlight(): number {
    return this.#admission.inFlight
  }

  get queued(): number {
    return this.#admission.queued
  }

  /**
   * Resolves a question upstream. A new lookup counts toward the per-client limit of `client`.
   * Calls `done` exactly once, never synchronously.
   */
  resolve(pending: PendingQuestion, client: string, done: LookupCallback): void {
    const key = questionKey(pending.question)
    if (this.#waiters < WAITERS_MAX && this.#join(key, pending, client, done)) {
      this.#waiters++
      return
    }
    const result = this.#shed(key, pending.question)
    queueMicrotask(() => done(result))
  }

  /** Prefetches a question with no client waiting. Skipped if there is no capacity. */
  refresh(pending: PendingQuestion): void {
    const key = questionKey(pending.question)
    if (this.#lookups.has(key)) return
    if (!this.#admission.hasCapacity(PREFETCH_CLIENT)) {
      this.#deps.cache.cancelRefresh(pending.question, this.#deps.now())
      return
    }
    this.#deps.count('cache_prefetches', 1)
    this.#begin(key, pending, PREFETCH_CLIENT, [])
  }

  /** Cancels all lookups without calling their callbacks. */
  close(): void {
    for (const lookup of this.#lookups.values()) {
      lookup.driver?.close()
      clearTimers(lookup)
    }
    this.#lookups.clear()
  }

  #join(key: string, pending: PendingQuestion, client: string, done: LookupCallback): boolean {
    const lookup = this.#lookups.get(key)
    if (lookup === undefined) return this.#begin(key, pending, client, [done])
    lookup.waiting.push(done)
    if (pending.hasStale) this.#offerStale(lookup)
    return true
  }

  #begin(
    key: string,
    pending: PendingQuestion,
    client: string,
    waiting: LookupCallback[],
  ): boolean {
    const { question, route, hasStale } = pending
    const lookup: Lookup = {
      key,
      question,
      route,
      client,
      waiting,
      since: this.#deps.now(),
      driver: undefined,
      staleTimer: undefined,
      queueTimer: undefined,
    }
    const decision = this.#admission.acquire(client, lookup)
    if (decision === 'full') return false
    this.#lookups.set(key, lookup)
    if (decision === 'go') this.#start(lookup)
    else lookup.queueTimer = setTimeout(() => this.#expire(lookup), RESOLUTION_TIMEOUT_MS)
    if (hasStale && waiting.length > 0) this.#offerStale(lookup)
    return true
  }

  #start(lookup: Lookup): void {
    const { resolution: settings, rng, now, count } = this.#deps
    clearTimeout(lookup.queueTimer)
    const { question, route } = lookup
    const resolution = new Resolution({ question, route, settings, rng }, now())
    lookup.driver = new ResolutionDriver(resolution, { now, count }, (outcome) =>
      this.#onResolved(lookup, outcome),
    )
    lookup.driver.start()
  }

  /**
   * Ends a lookup that timed out while still queued. No failure is recorded for its upstream
   * servers, because they were never queried.
   */
  #expire(lookup: Lookup): void {
    this.#admission.cancel(lookup)
    this.#end(lookup, this.#shed(lookup.key, lookup.question))
  }

  /**
   * Returns the result for a query dropped under load: undefined if stale data can be served,
   * otherwise a failure.
   */
  #shed(key: string, question: ForwardQuestion): ResolvedQuestion | undefined {
    const { cache, count, now } = this.#deps
    count('forward_shed', 1)
    if (cache.holdStale(question, now())) return undefined
    return { key, outcome: { kind: 'failure', ede: EDE.NONE } }
  }

  #onResolved(lookup: Lookup, outcome: ResolutionOutcome): void {
    const { cache, failures, now, count, observe } = this.#deps
    const { question, key, client, since } = lookup
    observe((now() - since) / 1_000)
    let result: ResolvedQuestion | undefined = { key, outcome }
    if (outcome.kind === 'answer') {
      cache.put(question, outcome.entry, now())
      failures.delete(question)
    } else {
      count('forward_failures', 1)
      this.#reportFailure(lookup)
      failures.record(question, now())
      if (cache.holdStale(question, now())) result = undefined
    }
    const next = this.#admission.release(client)
    this.#end(lookup, result)
    if (next !== undefined) this.#start(next)
  }

  #reportFailure({ question, route }: Lookup): void {
    const { now, onFailure } = this.#deps
    this.#unreported++
    if (now() - this.#reportedAt < FAILURE_REPORT_MS) return
    onFailure(question, route, this.#unreported)
    this.#unreported = 0
    this.#reportedAt = now()
  }

  #end(lookup: Lookup, result: ResolvedQuestion | undefined): void {
    clearTimers(lookup)
    this.#lookups.delete(lookup.key)
    this.#notifyWaiters(lookup, result)
  }

  /** Starts the timer that serves stale data to waiting clients while the refresh continues. */
  #offerStale(lookup: Lookup): void {
    const { cache, now } = this.#deps
    lookup.staleTimer ??= setTimeout(() => {
      lookup.staleTimer = undefined
      if (cache.holdStale(lookup.question, now())) this.#notifyWaiters(lookup, undefined)
    }, CLIENT_TIMER_MS)
  }

  #notifyWaiters(lookup: Lookup, result: ResolvedQuestion | undefined): void {
    const { waiting } = lookup
    lookup.waiting = []
    this.#waiters -= waiting.length
    for (const done of waiting) done(result)
  }
}

function clearTimers({ staleTimer, queueTimer }: Lookup): void {
  clearTimeout(staleTimer)
  clearTimeout(queueTimer)
}
