import { setTimeout } from 'node:timers/promises'
import type { DnsClient } from '../../../core/dns/message/client.ts'
import { AddressSet } from '../../../core/dns/message/address-set.ts'
import { observeForward, scalarSlot, type Scalar } from '../../../core/dns/counters.ts'
import type { ClientKey } from '../../../core/dns/forward/admission.ts'
import { ForwardCache, type NameFilter } from '../../../core/dns/forward/cache.ts'
import { FailureCache } from '../../../core/dns/forward/failure-cache.ts'
import { ForwardedNames, type ResolvedQuestion } from '../../../core/dns/forward/forwarded-names.ts'
import { LoopProbe } from '../../../core/dns/forward/loop-probe.ts'
import { SuffixTable } from '../../../core/dns/forward/suffix-table.ts'
import { formatUpstream } from '../../../core/dns/forward/upstream-address.ts'
import type { Upstream } from '../../../core/dns/forward/upstream.ts'
import { describeRoute, type RouteState } from '../../../core/dns/forward/route-state.ts'
import { ForwardRoutes } from '../../../core/dns/forward/routes.ts'
import { formatName, parseName } from '../../../core/dns/name.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { RepeatedFailures } from '../../../kernel/repeated-failures.ts'
import type { PolledSockets } from './exchange.ts'
import { FirstAttempts, type FirstAttemptsDeps, type WaiterHandler } from './first-attempts.ts'
import type { ForwardRouting, WorkerForwardSettings } from './worker-settings.ts'
import type { ForwardEvent } from './worker-messages.ts'
import { Forwarder, type UnadoptedLookups } from './forwarder.ts'
import type { ResolutionDriverDeps } from './resolution-driver.ts'
import { UpstreamList, type ListenAddresses } from './upstream-list.ts'
import { UpstreamMonitor, type UpstreamMonitorDeps } from './upstream-monitor.ts'

/**
 * Maximum upstream lookups for one query, for example along a CNAME chain across several upstreams.
 */
const QUESTIONS_MAX = 8
const DRAIN_POLL_MS = 10
/** The least time between two reports of one kind of failure. */
const REPORT_MS = 60_000
const AT_LIMIT = 'they exceed dns.forward_per_client_max or dns.forward_in_flight_max'

export type { ResolvedQuestion }

export interface WorkerForwardingDeps extends Pick<ResolutionDriverDeps, 'send' | 'defer' | 'rng'> {
  readonly data: WorkerForwardSettings
  /**
   * Seeds for hashing DNS names. The forwarding cache must use the same seeds as the zone table.
   */
  readonly hashKeys: readonly [number, number]
  /** The array that holds this DNS worker's metrics counters. */
  readonly slots: Float64Array
  /** Returns whether a name is in a zone for which this server is authoritative. */
  readonly isAuthoritative: (name: Uint8Array) => boolean
  readonly report: (event: ForwardEvent) => void
}

/** One DNS worker's forwarding subsystem: cache, upstreams and probes. Driven by `QueryHandler`. */
export class WorkerForwarding {
  readonly forwardedNames: ForwardedNames
  readonly #deps: WorkerForwardingDeps
  #allowed: AddressSet
  readonly #cache: ForwardCache
  readonly #forwarder: Forwarder
  readonly #upstreams = new UpstreamList()
  readonly #monitorDeps: UpstreamMonitorDeps
  readonly #attemptDeps: FirstAttemptsDeps
  readonly #monitors = new Map<Upstream, UpstreamMonitor>()
  readonly #countBug = throttleReports()
  readonly #losses = new RepeatedFailures<string>()
  #firstAttempts: UnadoptedLookups | undefined
  #routing: ForwardRouting
  #listening: ListenAddresses | undefined

  constructor(deps: WorkerForwardingDeps) {
    const { data, send, defer, rng, report, hashKeys } = deps
    this.#deps = deps
    this.#routing = data.routing
    this.#allowed = new AddressSet(data.allow)
    this.#cache = new ForwardCache({ bytesMax: data.cacheBytes, staleMs: data.staleMs, hashKeys })
    const { randomizesCase, ttlMax, negativeTtlMax } = data
    const shared = {
      cache: this.#cache,
      failures: new FailureCache(),
      probe: new LoopProbe(data.loop),
      settings: { randomizesCase, ttlMax, negativeTtlMax },
      send,
      defer,
      rng,
      now: () => performance.now(),
      count: (scalar: Scalar, by = 1) => this.#add(scalar, by),
      guard: (work: () => void) => this.guard(work),
      onBug: (error: unknown) => this.#reportBug(error),
    }
    const countFailure = throttleReports()
    this.#forwarder = new Forwarder({
      ...shared,
      limits: data,
      unadopted: () => this.#firstAttempts,
      observe: (seconds) => observeForward(deps.slots, seconds),
      onMiss: (upstream, question) => this.#monitors.get(upstream)?.recordMiss(question),
      onHealthyShed: () => this.#losses.record('', AT_LIMIT, performance.now()),
      onFailure: ({ name }, route) =>
        countFailure((failures) => {
          const upstreams = route.upstreams.map(formatUpstream).join()
          report({ kind: 'failure', name: formatName(name), upstreams, failures })
        }),
    })
    const onLoop = (upstream: Upstream, isLooping: boolean): void => {
      const how = isLooping ? 'loops' : 'loops_no_more'
      report({ kind: 'loop', upstream: formatUpstream(upstream), how })
    }
    this.#monitorDeps = { ...shared, onLoop }
    this.forwardedNames = new ForwardedNames(this.#buildRoutes(), {
      ...shared,
      reserved: data.reserved,
    })
    this.forwardedNames.isEnabled = data.routing.isEnabled
    this.#attemptDeps = { ...shared, names: this.forwardedNames, forwarder: this.#forwarder }
  }

  /** Lets a UDP engine make first attempts within its own loop. Call this at most once. */
  openFirstAttempts<Waiter>(
    sockets: PolledSockets,
    handler: WaiterHandler<Waiter>,
  ): FirstAttempts<Waiter> {
    const attempts = new FirstAttempts(this.#attemptDeps, sockets, handler)
    this.#firstAttempts = attempts
    return attempts
  }

  get state(): readonly RouteState[] {
    return this.forwardedNames.routes.all.map(describeRoute)
  }

  /** Why queries keep failing through no fault of an upstream server or a domain, if they do. */
  get failure(): string | undefined {
    return this.#losses.list(performance.now())[0]
  }

  /**
   * Runs `work`, and logs an exception instead of ending the thread, which also answers the local
   * names. Returns false if there was one.
   */
  guard(work: () => void): boolean {
    try {
      work()
      return true
    } catch (error) {
      this.#reportBug(error)
      return false
    }
  }

  /** Replaces the client networks whose queries may be forwarded. */
  setAllowed(networks: readonly string[]): void {
    this.#allowed = new AddressSet(networks)
  }

  /** Excludes this server's listen addresses as upstreams, and starts the probes. */
  setListenAddresses(listening: ListenAddresses): void {
    this.#listening = listening
    this.#rebuildRoutes()
  }

  /**
   * Replaces the routes. Cached answers are dropped if their route is added or removed, and become
   * stale if only its servers change.
   */
  setRouting(routing: ForwardRouting): void {
    const before = indexServers(this.#routing)
    const after = indexServers(routing)
    this.#routing = routing
    this.forwardedNames.isEnabled = routing.isEnabled
    this.#rebuildRoutes()
    const suffixes = [...before.keys(), ...after.keys()]
    const moved = new Map(suffixes.map((key) => [key, before.has(key) !== after.has(key)]))
    const changed = new Map(suffixes.map((key) => [key, before.get(key) !== after.get(key)]))
    if (moved.values().some(Boolean)) this.#cache.flush(toFilter(moved))
    this.#cache.expire(toFilter(changed), performance.now())
    this.#forwarder.restart(toFilter(changed))
  }

  /** Drops the cached answers for a domain and the names below it. Returns their number. */
  flush(domain: string): number {
    const matches = toFilter(new Map([[domain, true]]))
    this.#forwarder.restart(matches)
    return this.#cache.flush(matches)
  }

  /** Resets the per-query state before a query is answered. */
  prepare(client: DnsClient, now: number, results: readonly ResolvedQuestion[]): void {
    const { forwardedNames } = this
    forwardedNames.now = now
    forwardedNames.isAllowed = forwardedNames.isEnabled && this.#allowed.has(client)
    forwardedNames.isOverTcp = client.isTcp
    forwardedNames.resolved = results
    forwardedNames.isLastAttempt = results.length >= QUESTIONS_MAX
  }

  /** Whether the last query needs an upstream lookup before it can be answered. */
  get isPending(): boolean {
    return this.forwardedNames.pending !== undefined
  }

  /**
   * Starts the upstream lookup that the most recently processed query needs. When the query can be
   * processed again, calls `retry` asynchronously with `results` plus the new result, if any.
   */
  postpone(
    client: ClientKey,
    results: readonly ResolvedQuestion[],
    retry: (results: readonly ResolvedQuestion[]) => void,
  ): void {
    this.refresh()
    const { pending } = this.forwardedNames
    if (pending === undefined) return
    this.#forwarder.resolve(pending, client, (result) =>
      retry(result === undefined ? results : [...results, result]),
    )
  }

  /**
   * Prefetches the cache entry that answered the last query, if the entry is popular and about to
   * expire.
   */
  refresh(): void {
    const { prefetch } = this.forwardedNames
    if (prefetch !== undefined) this.#forwarder.refresh(prefetch)
  }

  /** Waits until no upstream lookup is in flight, or until `maxMs` has passed. */
  async drain(maxMs: number): Promise<void> {
    const deadline = performance.now() + maxMs
    while (this.#forwarder.inFlight > 0 && performance.now() < deadline) {
      await setTimeout(DRAIN_POLL_MS)
    }
  }

  close(): void {
    for (const monitor of this.#monitors.values()) monitor.close()
    this.#forwarder.close()
  }

  updateGauges(): void {
    const looping = this.#monitors.keys().filter(({ failure }) => failure === 'looping')
    const skipped = new Set([...looping.map(formatUpstream), ...this.#upstreams.own])
    this.#set('cache_entries', this.#cache.size)
    this.#set('cache_bytes', this.#cache.bytes)
    this.#set('cache_evictions', this.#cache.evictions)
    this.#set('forward_in_flight', this.#forwarder.inFlight)
    this.#set('forward_looping', skipped.size)
  }

  #buildRoutes(): ForwardRoutes {
    return new ForwardRoutes(this.#upstreams.buildRules(this.#routing.routes, this.#listening), {
      isLocal: this.#deps.isAuthoritative,
      reserved: this.#deps.data.reserved,
    })
  }

  #rebuildRoutes(): void {
    // A first attempt relies on the tier that its server had.
    this.#firstAttempts?.handOverAll()
    const ownBefore = this.#upstreams.own
    const routes = (this.forwardedNames.routes = this.#buildRoutes())
    for (const upstream of this.#upstreams.own.difference(ownBefore)) {
      this.#deps.report({ kind: 'loop', upstream, how: 'is_own' })
    }
    const unused = new Map(this.#monitors)
    for (const route of routes.all) {
      for (const upstream of route.upstreams) {
        const create = (): UpstreamMonitor =>
          new UpstreamMonitor(route, upstream, this.#monitorDeps)
        this.#monitors.getOrInsertComputed(upstream, create).route = route
        unused.delete(upstream)
      }
    }
    for (const [upstream, monitor] of unused) {
      monitor.close()
      this.#monitors.delete(upstream)
    }
  }

  #reportBug(error: unknown): void {
    this.#losses.record('', errorMessage(error).slice(0, 200), performance.now())
    this.#countBug((failures) => {
      const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.#deps.report({ kind: 'bug', message, failures })
    })
  }

  #add(scalar: Scalar, by: number): void {
    const slot = scalarSlot(scalar)
    this.#deps.slots[slot] = (this.#deps.slots[slot] ?? 0) + by
  }

  #set(scalar: Scalar, value: number): void {
    this.#deps.slots[scalarSlot(scalar)] = value
  }
}

/** Returns a filter that gives each name the value of its longest suffix. */
function toFilter(bySuffix: ReadonlyMap<string, boolean>): NameFilter {
  const table = new SuffixTable(Array.from(bySuffix, ([text, value]) => [parseName(text), value]))
  return (bytes, from) => table.find(bytes, from) === true
}

/** Maps each route's suffix to a text that identifies the route's servers. */
function indexServers({ routes }: ForwardRouting): ReadonlyMap<string, string> {
  return new Map(routes.map(({ suffix, servers }) => [suffix, JSON.stringify(servers)]))
}

/** Returns a function that counts a failure, and reports the count at most once per `REPORT_MS`. */
function throttleReports(): (report: (count: number) => void) => void {
  let unreported = 0
  let reportedAt = -Infinity
  return (report) => {
    unreported++
    if (performance.now() - reportedAt < REPORT_MS) return
    reportedAt = performance.now()
    report(unreported)
    unreported = 0
  }
}
