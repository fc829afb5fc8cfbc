import { setImmediate as nextTurn } from 'node:timers/promises'
import { CairnError } from '../../kernel/errors.ts'
import type { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import { parseName } from '../../core/dns/name.ts'
import type { EmptyAnswers, QueryWatch } from '../../core/dns/table/empty-answers.ts'
import {
  serviceId,
  findService,
  servicesOf,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import type { PublishedSizes, Telemetry, ZonePublisher } from '../../engine/ports.ts'

/**
 * Maximum number of instances of a small service. Every change recompiles all instances, so larger
 * services are throttled.
 */
const SMALL_INSTANCES_MAX = 200
/** Pause per instance after a large service was compiled, about 20 times the cost of compiling. */
const PAUSE_PER_INSTANCE_MS = 0.1
/**
 * Maximum time for which such pauses hold a change back. The manual states this bound, and it must
 * stay well within the time that drains allow for propagation.
 */
const PAUSE_MAX_MS = 250
/** Retry delay for a service that did not fit in the table. */
const RETRY_MS = 1_000
/**
 * Interval between attempts to free the memory of outdated zone table entries, which must be kept
 * while a DNS worker may be reading them. The timer matters only while no service changes, because
 * each table update also frees memory.
 */
const SWEEP_MS = 50
/**
 * Number of times that each periodic sweep calls `reclaim` to free outdated zone table memory. A
 * table update calls it only once. All calls together take well under a millisecond.
 */
const SWEEP_TIMES = 8
/**
 * Time budget of one compile round, so that the event loop stays responsive. Remaining services
 * wait for the next round.
 */
const ROUND_MS = 5
/**
 * The further budget for services whose responses wait. It must keep up with the requests of one
 * tick, but stay below the duration at which the request scheduler takes the event loop for slow.
 */
const AWAITED_ROUND_MS = 40
/** Time budget at startup, enough to keep up with the loading of saved instances. */
const LOADING_ROUND_MS = 50
/**
 * Number of watched services whose names are hashed per second, at up to 30 µs each. One query can
 * make the hashes of all watched services due at once.
 */
const HASHINGS_PER_SECOND = 1_000

export interface PublisherOptions {
  readonly table: ZoneTable
  /** The names that the DNS workers have answered without records. */
  readonly emptyAnswers?: EmptyAnswers
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Records the delay, in seconds, between a registry commit and its appearance in DNS answers. */
  readonly observeDelay: (seconds: number) => void
}

interface Dirty {
  readonly ref: ServiceRef
  /**
   * Time of the service's oldest change that is not in the zone table yet, from
   * `performance.now()`.
   */
  readonly since: number
  readonly revision: number
  /** True if the service did not fit in the table. */
  readonly hasFailed: boolean
  /** Earliest time at which the service may be compiled. */
  readonly notBefore: number
  /** Resolves after the next attempt to compile the service. Undefined while nobody waits. */
  attempt: PromiseWithResolvers<void> | undefined
}

/**
 * Compiles changed services into the DNS zone table at the end of the event-loop tick, coalescing
 * all changes to a service. After a large service, all large services pause in proportion to its
 * size, and their changes accumulate meanwhile.
 */
export class TablePublisher implements ZonePublisher {
  readonly #options: PublisherOptions
  readonly #dirty = new Map<string, Dirty>()
  /** IDs of the small services for which a response waits. A round compiles them first. */
  readonly #awaited = new Set<string>()
  #hashings = { second: 0, count: 0 }
  /** End of the pause of large services. */
  #pauseUntil = 0
  /**
   * Until this time, not even an overdue large service is compiled. Large services thus get at most
   * half of the main thread's time.
   */
  #restUntil = 0
  #snapshot: Snapshot | undefined
  #isScheduled = false
  #isLoading = false
  #isHeld = false
  #timer: NodeJS.Timeout | undefined
  #sweepTimer: NodeJS.Timeout | undefined
  #isFull = false
  /** When the published roles of each service expire, by service ID, from `performance.now()`. */
  readonly #rolesUntil = new Map<string, number>()

  constructor(options: PublisherOptions) {
    this.#options = options
  }

  get isFull(): boolean {
    return this.#isFull || this.#options.table.isFull
  }

  /** Number of services waiting to be compiled. */
  get backlog(): number {
    return this.#dirty.size
  }

  /**
   * Returns how long the oldest uncompiled change has waited, in seconds, or 0 if there is none.
   */
  lagSeconds(now: number = performance.now()): number {
    for (const { since } of this.#dirty.values()) return (now - since) / 1_000
    return 0
  }

  /**
   * Runs `load`, and resolves when every service that it changed is compiled. Meanwhile the rounds
   * are longer, no service is throttled, and no delay is recorded. Used at startup.
   */
  async compileDuring(load: () => Promise<void>): Promise<void> {
    this.#isLoading = true
    await load()
    // Later changes do not count, because under constant traffic some are always pending.
    const loaded = this.#snapshot?.revision ?? 0
    while (this.#compiledRevision(loaded) < loaded) await nextTurn()
    this.#isLoading = false
  }

  publish(touched: readonly ServiceRef[], snapshot: Snapshot): void {
    this.#snapshot = snapshot
    const now = performance.now()
    for (const ref of touched) {
      const id = serviceId(ref)
      const waiting = this.#dirty.get(id)
      // The service may fit now that it changed.
      if (waiting?.hasFailed === true) this.#dirty.set(id, { ...waiting, notBefore: 0 })
      if (waiting !== undefined) continue
      const { revision } = snapshot
      const fresh = {
        ref,
        since: now,
        revision,
        hasFailed: false,
        notBefore: 0,
        attempt: undefined,
      }
      this.#dirty.set(id, fresh)
    }
    this.#schedule(0)
  }

  /** Compiles the services of some namespaces again, after their view or their policy changed. */
  republish(isAffected: (namespace: string) => boolean): void {
    const snapshot = this.#snapshot
    if (snapshot === undefined) return
    const refs = [...snapshot.namespaces]
      .filter(([id]) => isAffected(id))
      .flatMap(([, namespace]) => Array.from(servicesOf(namespace), ({ ref }) => ref))
    for (const ref of refs) this.#options.table.invalidate(ref)
    if (refs.length > 0) this.publish(refs, snapshot)
  }

  /** Compiles no service until `ready` has resolved. */
  async holdUntil(ready: Promise<void>): Promise<void> {
    this.#isHeld = true
    await ready
    this.#isHeld = false
    this.#schedule(0)
  }

  whenPublished(sizes: PublishedSizes, ref?: ServiceRef): Promise<unknown> | undefined {
    if (this.#dirty.size === 0) return undefined
    if (ref === undefined) {
      const all = Array.from(this.#dirty.values(), (dirty) => this.#nextAttempt(dirty, sizes))
      const attempts = all.filter((attempt) => attempt !== undefined)
      return attempts.length === 0 ? undefined : Promise.all(attempts)
    }
    const id = serviceId(ref)
    const dirty = this.#dirty.get(id)
    const attempt = dirty && this.#nextAttempt(dirty, sizes)
    if (attempt !== undefined && sizes === 'small') this.#awaited.add(id)
    return attempt
  }

  confirmRoles(ref: ServiceRef, forMs: number): void {
    const id = serviceId(ref)
    if (forMs > 0) this.#rolesUntil.set(id, performance.now() + forMs)
    else this.#rolesUntil.delete(id)
    // Until a change is compiled, the table holds older roles, which keep their own deadline.
    if (!this.#dirty.has(id)) this.#writeRolesUntil(id, ref)
  }

  watchQueries(name: ServiceRef | string, labels: readonly string[]): QueryWatch {
    const { table, emptyAnswers } = this.#options
    const hashNames = (): readonly number[] | undefined => {
      const second = Math.floor(performance.now() / 1_000)
      if (second !== this.#hashings.second) this.#hashings = { second, count: 0 }
      if (this.#hashings.count++ >= HASHINGS_PER_SECOND) return undefined
      return typeof name === 'string'
        ? [table.hashOf(parseName(name))]
        : table.hashesOf(name, labels)
    }
    return emptyAnswers?.watch(hashNames) ?? (() => undefined)
  }

  hasNames(ref: ServiceRef, label?: string): boolean {
    return this.#options.table.hasNames(ref, label)
  }

  /**
   * Schedules the compilation of pending services after `delayMs`, or at the end of this event-loop
   * tick if the delay is 0. Replaces an earlier delayed schedule.
   */
  #schedule(delayMs: number): void {
    if (this.#isScheduled) return
    clearTimeout(this.#timer)
    if (delayMs > 0) {
      this.#timer = setTimeout(() => this.#runRound(), delayMs)
      return
    }
    this.#isScheduled = true
    setImmediate(() => this.#runRound())
  }

  #runRound(): void {
    const budgetMs = this.#isLoading ? LOADING_ROUND_MS : ROUND_MS
    this.#isScheduled = false
    const snapshot = this.#snapshot
    if (snapshot === undefined || this.#isHeld) return
    this.#compileAwaited(snapshot)
    const started = performance.now()
    let now = started
    for (const [id, dirty] of this.#dirty) {
      if (this.#earliestStart(dirty) > now) continue
      now = this.#attempt(id, dirty, snapshot)
      if (now - started > budgetMs) break
    }
    this.#options.table.finishRound(this.#compiledRevision(snapshot.revision))
    if (this.#dirty.size > 0) this.#schedule(now - started > budgetMs ? 0 : this.#nextDelayMs(now))
    this.#scheduleSweep()
  }

  #compileAwaited(snapshot: Snapshot): void {
    const until = performance.now() + AWAITED_ROUND_MS
    for (const id of this.#awaited) {
      this.#awaited.delete(id)
      const dirty = this.#dirty.get(id)
      if (dirty !== undefined && this.#attempt(id, dirty, snapshot) > until) return
    }
  }

  /** Compiles a pending service, or schedules a retry if it does not fit. Returns the end time. */
  #attempt(id: string, dirty: Dirty, snapshot: Snapshot): number {
    const started = performance.now()
    this.#dirty.delete(id)
    const outcome = this.#compile(dirty.ref, snapshot)
    this.#writeRolesUntil(id, dirty.ref)
    const done = performance.now()
    const size = this.#sizeOf(dirty.ref)
    if (outcome !== 'same' && size > SMALL_INSTANCES_MAX) {
      this.#pauseUntil = done + Math.min(PAUSE_MAX_MS, size * PAUSE_PER_INSTANCE_MS)
      this.#restUntil = done + (done - started)
    }
    dirty.attempt?.resolve()
    if (outcome === 'full') {
      const notBefore = done + RETRY_MS
      this.#dirty.set(id, { ...dirty, hasFailed: true, notBefore, attempt: undefined })
    } else if (!this.#isLoading) this.#options.observeDelay((done - dirty.since) / 1000)
    return done
  }

  /** Returns undefined for a service of another size, and for one that only awaits a retry. */
  #nextAttempt(dirty: Dirty, sizes: PublishedSizes): Promise<void> | undefined {
    if (dirty.notBefore > 0) return undefined
    if (sizes === 'small' && this.#sizeOf(dirty.ref) > SMALL_INSTANCES_MAX) return undefined
    dirty.attempt ??= Promise.withResolvers()
    return dirty.attempt.promise
  }

  #writeRolesUntil(id: string, ref: ServiceRef): void {
    const until = this.#rolesUntil.get(id)
    if (until !== undefined) this.#options.table.setRolesUntil(ref, until)
  }

  /**
   * Schedules the freeing of outdated zone table memory, which would otherwise stay allocated until
   * the next service change.
   */
  #scheduleSweep(): void {
    clearTimeout(this.#sweepTimer)
    if (this.#options.table.retiredBytes === 0) return
    this.#sweepTimer = setTimeout(() => this.#sweep(), SWEEP_MS)
    this.#sweepTimer.unref()
  }

  #sweep(): void {
    for (let i = 0; i < SWEEP_TIMES; i++) this.#options.table.reclaim()
    this.#scheduleSweep()
  }

  /** Returns the time until a pending service may be compiled. At least 1 ms, to avoid spinning. */
  #nextDelayMs(now: number): number {
    let until = Number.POSITIVE_INFINITY
    for (const dirty of this.#dirty.values()) until = Math.min(until, this.#earliestStart(dirty))
    return Math.max(1, until - now)
  }

  /**
   * Returns the latest registry revision that is fully compiled into the table. The zone serial is
   * based on it, because one serial must never stand for two different zone contents.
   */
  #compiledRevision(latest: number): number {
    let compiled = latest
    for (const { revision, hasFailed } of this.#dirty.values()) {
      // A service that does not fit must not hold back the serial for all others.
      if (!hasFailed) compiled = Math.min(compiled, revision - 1)
    }
    return compiled
  }

  /** Returns the earliest time at which a pending service may be compiled. */
  #earliestStart({ ref, since, notBefore }: Dirty): number {
    if (this.#isLoading || this.#sizeOf(ref) <= SMALL_INSTANCES_MAX) return notBefore
    return Math.max(notBefore, this.#restUntil, Math.min(this.#pauseUntil, since + PAUSE_MAX_MS))
  }

  #sizeOf(ref: ServiceRef): number {
    return (this.#snapshot && findService(this.#snapshot, ref))?.instances.size ?? 0
  }

  /**
   * Compiles one service into the zone table. Returns `full` if the service does not fit; the table
   * is then unchanged and the caller retries later.
   */
  #compile(ref: ServiceRef, snapshot: Snapshot): 'written' | 'same' | 'full' {
    try {
      if (!this.#options.table.publish(ref, snapshot)) return 'same'
      this.#isFull = false
      return 'written'
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      if (!this.#isFull)
        this.#options.telemetry.event('error', 'table_full', { message: error.message })
      this.#isFull = true
      return 'full'
    }
  }
}
