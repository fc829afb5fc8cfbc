import { setImmediate as nextTurn } from 'node:timers/promises'
import { CairnError } from '../../kernel/errors.ts'
import type { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import type { EmptyAnswers } from '../../core/dns/table/empty-answers.ts'
import {
  serviceId,
  findService,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import type { Telemetry, ZonePublisher } from '../../engine/ports.ts'

/**
 * Compile time, in ms, from which a service counts as heavy. Writing a heavy service's records to
 * the DNS zone table is throttled.
 */
const HEAVY_MS = 0.2
/**
 * Pause after compiling a slow service into the zone table, as a multiple of the time that the
 * compilation took. Compilations of up to 50 ms thus get a third of the main thread's time.
 */
const COOLDOWN_FACTOR = 2
const COOLDOWN_MAX_MS = 100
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
}

/**
 * Compiles changed services into the DNS zone table at the end of the event-loop tick, coalescing
 * all changes to a service. After a slow compilation, all slow services wait twice as long as it
 * took, but at most `COOLDOWN_MAX_MS`, and their changes accumulate meanwhile.
 */
export class TablePublisher implements ZonePublisher {
  readonly #options: PublisherOptions
  readonly #dirty = new Map<string, Dirty>()
  #hashings = { second: 0, count: 0 }
  /**
   * IDs of the services whose last compilation took at least `HEAVY_MS`. These services are
   * throttled.
   */
  readonly #heavy = new Set<string>()
  /** Earliest time at which any heavy service may be compiled. */
  #heavyNotBefore = 0
  #snapshot: Snapshot | undefined
  #isScheduled = false
  #isLoading = false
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
      this.#dirty.set(id, { ref, since: now, revision, hasFailed: false, notBefore: 0 })
    }
    this.#schedule(0)
  }

  confirmRoles(ref: ServiceRef, forMs: number): void {
    const id = serviceId(ref)
    if (forMs > 0) this.#rolesUntil.set(id, performance.now() + forMs)
    else this.#rolesUntil.delete(id)
    // Until a change is compiled, the table holds older roles, which keep their own deadline.
    if (!this.#dirty.has(id)) this.#writeRolesUntil(id, ref)
  }

  watchQueries(ref: ServiceRef, labels: readonly string[]): () => boolean {
    const { table, emptyAnswers } = this.#options
    const hashNames = (): readonly number[] | undefined => {
      const second = Math.floor(performance.now() / 1_000)
      if (second !== this.#hashings.second) this.#hashings = { second, count: 0 }
      return this.#hashings.count++ < HASHINGS_PER_SECOND ? table.hashesOf(ref, labels) : undefined
    }
    return emptyAnswers?.watch(hashNames) ?? (() => false)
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
    const isLoading = this.#isLoading
    const budgetMs = isLoading ? LOADING_ROUND_MS : ROUND_MS
    this.#isScheduled = false
    const snapshot = this.#snapshot
    if (snapshot === undefined) return
    const started = performance.now()
    let now = started
    for (const [id, dirty] of this.#dirty) {
      if (this.#earliestStart(id, dirty) > now) continue
      this.#dirty.delete(id)
      const outcome = this.#compile(dirty.ref, snapshot)
      this.#writeRolesUntil(id, dirty.ref)
      const done = performance.now()
      if (outcome !== 'same') this.#recordCost(id, done, done - now)
      if (this.#heavy.has(id) && findService(snapshot, dirty.ref) === undefined) {
        this.#heavy.delete(id)
      }
      if (outcome === 'full')
        this.#dirty.set(id, { ...dirty, hasFailed: true, notBefore: done + RETRY_MS })
      else if (!isLoading) this.#options.observeDelay((done - dirty.since) / 1000)
      now = done
      if (now - started > budgetMs) break
    }
    this.#options.table.finishRound(this.#compiledRevision(snapshot.revision))
    if (this.#dirty.size > 0) this.#schedule(now - started > budgetMs ? 0 : this.#nextDelayMs(now))
    this.#scheduleSweep()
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
    for (const [id, dirty] of this.#dirty) until = Math.min(until, this.#earliestStart(id, dirty))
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
  #earliestStart(id: string, { notBefore }: Dirty): number {
    const isThrottled = !this.#isLoading && this.#heavy.has(id)
    return isThrottled ? Math.max(notBefore, this.#heavyNotBefore) : notBefore
  }

  #recordCost(id: string, done: number, costMs: number): void {
    if (costMs < HEAVY_MS) {
      this.#heavy.delete(id)
      return
    }
    this.#heavy.add(id)
    this.#heavyNotBefore = done + Math.min(COOLDOWN_MAX_MS, costMs * COOLDOWN_FACTOR)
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
