import { setTimeout } from 'node:timers/promises'
import type { DnsClient } from '../../../core/dns/message/client.ts'
import { AddressSet } from '../../../core/dns/message/address-set.ts'
import { observeForward, scalarSlot, type Scalar } from '../../../core/dns/counters.ts'
import { ForwardCache } from '../../../core/dns/forward/cache.ts'
import { FailureCache } from '../../../core/dns/forward/failure-cache.ts'
import { ForwardedNames, type ResolvedQuestion } from '../../../core/dns/forward/forwarded-names.ts'
import { LoopProbe } from '../../../core/dns/forward/loop-probe.ts'
import { HotCache } from '../../../core/dns/forward/hot-cache.ts'
import { isSpecialUse } from '../../../core/dns/forward/special-use-names.ts'
import { formatUpstream } from '../../../core/dns/forward/upstream-address.ts'
import type { Upstream } from '../../../core/dns/forward/upstream.ts'
import { formatName } from '../../../core/dns/name.ts'
import { clientNetworkOf } from '../../../kernel/ip.ts'
import { CryptoRng } from './crypto-rng.ts'
import type {
  ForwardFailureEvent,
  WorkerForwardSettings,
  UpstreamLoopEvent,
} from './worker-settings.ts'
import type { ForwardState } from './worker-messages.ts'
import { Forwarder } from './forwarder.ts'
import { LoopDetector } from './loop-detector.ts'
import { watchResolvConf, readResolvConf } from './resolv-conf.ts'
import { UpstreamList, type ListenAddresses } from './upstream-list.ts'

/**
 * Maximum upstream lookups for one query, for example along a CNAME chain across several upstreams.
 */
const QUESTIONS_MAX = 8
/** Interval at which the forwarding gauges are updated. */
const GAUGE_MS = 1_000
const DRAIN_POLL_MS = 10
/** Maximum number of queued upstream lookups, as a multiple of the maximum number in flight. */
const QUEUE_FACTOR = 1

export type { ResolvedQuestion }

export interface WorkerForwardingDeps {
  readonly data: WorkerForwardSettings
  /**
   * Seeds for hashing DNS names. The forwarding cache must use the same seeds as the zone table.
   */
  readonly hashKeys: readonly [number, number]
  /** The array that holds this DNS worker's metrics counters. */
  readonly slots: Float64Array
  /** Returns whether a name is in a zone for which this server is authoritative. */
  readonly isAuthoritative: (name: Uint8Array) => boolean
  /**
   * Called when a forwarding loop is detected or ends. There is a loop if `upstream` is this server
   * itself or forwards queries back to it.
   */
  readonly onLoop: (upstream: string, how: UpstreamLoopEvent['how']) => void
  readonly onFailure: (event: ForwardFailureEvent) => void
}

/**
 * One DNS worker's forwarding subsystem: cache, upstreams and loop detection. Driven by
 * `QueryHandler`.
 */
export class WorkerForwarding {
  readonly forwardedNames: ForwardedNames
  readonly #deps: WorkerForwardingDeps
  readonly #allowed: AddressSet
  readonly #cache: ForwardCache
  readonly #forwarder: Forwarder
  readonly #upstreams: UpstreamList
  readonly #loopDetector: LoopDetector
  readonly #gauges: NodeJS.Timeout
  readonly #resolvConfWatcher: Disposable | undefined
  readonly #looping = new Set<string>()
  /**
   * The name servers last read from resolv.conf. Kept if the file becomes unreadable or lists no
   * servers.
   */
  #nameservers: ReturnType<typeof readResolvConf> = []
  #dropped: readonly string[] = []

  constructor(deps: WorkerForwardingDeps) {
    const { data } = deps
    this.#deps = deps
    this.#allowed = new AddressSet(data.allow)
    this.#cache = new ForwardCache({ bytesMax: data.cacheBytes, staleMs: data.staleMs })
    this.#upstreams = new UpstreamList(data)
    const failures = new FailureCache()
    const probe = new LoopProbe(data.loop)
    const { isMixed: randomizesCase, ttlMax, negativeTtlMax, inFlightMax, perClientMax } = data
    const shared = {
      resolution: { randomizesCase, ttlMax, negativeTtlMax },
      rng: new CryptoRng(),
      now: () => performance.now(),
      count: (scalar: Scalar, by: number) => this.#add(scalar, by),
    }
    const limits = { inFlightMax, perClientMax, queueMax: inFlightMax * QUEUE_FACTOR }
    const observe = (seconds: number): void => observeForward(deps.slots, seconds)
    this.#forwarder = new Forwarder({
      ...shared,
      cache: this.#cache,
      failures,
      limits,
      observe,
      onFailure({ name }, route, count) {
        const upstreams = route.upstreams.map(formatUpstream).join()
        deps.onFailure({
          kind: 'forward_failed',
          name: formatName(name),
          upstreams,
          failures: count,
        })
      },
    })
    const onLoop = (upstream: Upstream, isLooping: boolean): void => {
      this.#recordLoop(formatUpstream(upstream), isLooping)
    }
    this.#loopDetector = new LoopDetector({ ...shared, probe, onLoop })
    this.forwardedNames = new ForwardedNames(this.#buildRoutes(), {
      cache: this.#cache,
      hotCache: new HotCache(...deps.hashKeys),
      failures,
      probe,
      reserved: data.reserved,
      count: (scalar) => this.#add(scalar, 1),
    })
    this.#gauges = setInterval(() => this.#reportGauges(), GAUGE_MS)
    this.#resolvConfWatcher =
      data.resolvConf === undefined
        ? undefined
        : watchResolvConf(data.resolvConf, () => this.#rebuildRoutes())
  }

  get state(): ForwardState {
    return {
      routes: this.forwardedNames.routes.all.map(({ suffix, upstreams }) => {
        return { suffix: formatName(suffix), servers: upstreams.map(formatUpstream) }
      }),
      servers: this.#upstreams.all.map((upstream) => ({
        server: formatUpstream(upstream),
        isDown: upstream.isSilent,
        isLooping: upstream.isLooping,
        tookMs: upstream.measuredRttMs,
        answers: upstream.answers,
        errors: upstream.errors,
        silences: upstream.timeouts,
      })),
    }
  }

  /** Sets this server's listen addresses, which are then excluded as upstreams. */
  setListenAddresses(own: ListenAddresses): void {
    this.#upstreams.setListenAddresses(own)
    this.#rebuildRoutes()
  }

  /** Resets the per-query state before a query is answered. */
  prepare(client: DnsClient, now: number, results: readonly ResolvedQuestion[]): void {
    const { forwardedNames } = this
    forwardedNames.now = now
    forwardedNames.isAllowed = this.#allowed.has(client)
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
    client: string,
    results: readonly ResolvedQuestion[],
    retry: (results: readonly ResolvedQuestion[]) => void,
  ): void {
    this.refresh()
    const { pending } = this.forwardedNames
    if (pending === undefined) return
    let isSynchronous = true
    this.#forwarder.resolve(pending, clientNetworkOf(client), (result) => {
      const more = result === undefined ? results : [...results, result]
      // The result may be available immediately, but the caller must finish first.
      if (isSynchronous) queueMicrotask(() => retry(more))
      else retry(more)
    })
    isSynchronous = false
  }

  /**
   * Prefetches the cache entry that answered the last query, if the entry is popular and about to
   * expire. Returns whether a prefetch was due.
   */
  refresh(): boolean {
    const { prefetch } = this.forwardedNames
    if (prefetch === undefined) return false
    this.#forwarder.refresh(prefetch)
    return true
  }

  /** Waits until no upstream lookup is in flight, or until `maxMs` has passed. */
  async drain(maxMs: number): Promise<void> {
    const deadline = performance.now() + maxMs
    while (this.#forwarder.inFlight > 0 && performance.now() < deadline) {
      await setTimeout(DRAIN_POLL_MS)
    }
  }

  close(): void {
    clearInterval(this.#gauges)
    this.#resolvConfWatcher?.[Symbol.dispose]()
    this.#loopDetector.close()
    this.#forwarder.close()
  }

  #buildRoutes(): ForwardedNames['routes'] {
    const { resolvConf, reserved } = this.#deps.data
    const fromFile = resolvConf === undefined ? [] : readResolvConf(resolvConf)
    if (fromFile.length > 0) this.#nameservers = fromFile
    return this.#upstreams.buildRoutes(this.#nameservers, {
      isLocal: this.#deps.isAuthoritative,
      isReserved: (name) => isSpecialUse(name, reserved),
    })
  }

  #rebuildRoutes(): void {
    this.forwardedNames.routes = this.#buildRoutes()
    const { dropped } = this.#upstreams
    for (const name of dropped) {
      if (!this.#dropped.includes(name)) this.#deps.onLoop(name, 'is_own')
    }
    this.#dropped = dropped
    this.#loopDetector.watch(this.forwardedNames.routes)
  }

  #recordLoop(name: string, isLooping: boolean): void {
    if (isLooping === this.#looping.has(name)) return
    if (isLooping) this.#looping.add(name)
    else this.#looping.delete(name)
    this.#deps.onLoop(name, isLooping ? 'loops' : 'loops_no_more')
  }

  #reportGauges(): void {
    this.#set('cache_entries', this.#cache.size)
    this.#set('cache_bytes', this.#cache.bytes)
    this.#set('cache_evictions', this.#cache.evictions)
    this.#set('forward_in_flight', this.#forwarder.inFlight)
    this.#set('forward_queued', this.#forwarder.queued)
    this.#set('forward_looping', this.#looping.size + this.#dropped.length)
  }

  #add(scalar: Scalar, by: number): void {
    const slot = scalarSlot(scalar)
    this.#deps.slots[slot] = (this.#deps.slots[slot] ?? 0) + by
  }

  #set(scalar: Scalar, value: number): void {
    this.#deps.slots[scalarSlot(scalar)] = value
  }
}
