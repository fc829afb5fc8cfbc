import { DueQueue } from '../../core/bridge/due-queue.ts'
import {
  refetchIntervalMs,
  type ServiceCountCheck,
  type CatalogCounts,
} from '../../core/bridge/service-count-check.ts'
import { InitialImport } from '../../core/bridge/initial-import.ts'
import type { RemoteInstance, RemoteServiceRef } from '../../core/bridge/remote-instance.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import type { Rng } from '../../kernel/rng.ts'
import type { EngineClock, RemoteConnection, RemoteRegistry, Telemetry } from '../ports.ts'
import { ignore, errorMessage } from '../../kernel/errors.ts'
import { takeOldest } from '../../kernel/evict-oldest.ts'
import {
  ImportedService,
  type BridgedOptions,
  type ImportedServiceDeps,
} from './imported-service.ts'
import { ConnectionState, type BridgeConnectionStatus } from './connection-state.ts'
import { DubboConfigs, type DubboConfigsDeps } from './dubbo-configs.ts'
import { InitialExport } from './initial-export.ts'
import { isDenied, isRejected } from './errors.ts'

/** Delay before a failed subscription request is retried. */
const RETRY_MS = 10_000
/**
 * While the bridge's access stays in doubt, it verifies all subscriptions again after `RETRY_MS`,
 * or after this time for each service if that is longer.
 */
const VERIFY_EACH_MS = 50
/**
 * Maximum number of services whose scheduled bridge work (reconciling, subscribing, exporting) is
 * handled per tick.
 */
const DUE_MAX = 1_000

export interface BridgedNamespaceDeps extends Omit<ImportedServiceDeps, 'dubbo'>, DubboConfigsDeps {
  readonly clock: Pick<EngineClock, 'now' | 'wall'>
  readonly telemetry: Pick<Telemetry, 'event'>
  readonly rng: Rng
  readonly countCheck: Pick<ServiceCountCheck, 'recordEmptyService'>
}

interface TrackedService {
  readonly service: ImportedService
  /** When to renew the subscription. Infinite while the request is queued or in flight. */
  subscribeAt: number
  subscribeError: string | undefined
  /** The error from the last attempt to export the service, if it failed. */
  exportError: string | undefined
}

/** The reason that a service could not be fully imported or exported. */
export interface BridgedServiceError {
  readonly ref: RemoteServiceRef
  readonly reason: string
}

/**
 * Imports and exports the services of one namespace over one connection to the remote registry.
 *
 * An open connection does not prove that its lists are current. A remote Cairn stops pushing a list
 * that the bridge may no longer read, without a word. The bridge notices that when it polls for
 * names, which needs access to the whole namespace. It then subscribes again, and the response
 * tells for each service whether its list still arrives. If not, the list is discarded as after a
 * disconnection, and the subscription is repeated until it succeeds.
 */
export class BridgedNamespace implements Disposable {
  readonly id: NamespaceId
  readonly #deps: BridgedNamespaceDeps
  readonly #options: BridgedOptions
  readonly #services = new Map<string, TrackedService>()
  /** Tracked services, ordered by when they next need work. */
  readonly #dueQueue: DueQueue<TrackedService>
  /** Services waiting for a subscription request, in order. */
  readonly #subscribeQueue = new Set<TrackedService>()
  /** Services whose local instances are waiting to be exported. */
  readonly #exportQueue = new Set<TrackedService>()
  readonly #remote: Pick<RemoteRegistry, 'connect'>
  readonly #dubbo: DubboConfigs
  readonly #firstLists = new InitialImport()
  /**
   * Takes the place of `#firstLists` for the lists that are discarded while the connection stays
   * open, so that their return does not change the judgement of the others.
   */
  #listsAfterFailure: InitialImport | undefined
  /** True from a sign of lost access until the subscriptions are verified. */
  #isAccessInDoubt = false
  /** The earliest time at which the subscriptions may be verified again. */
  #verifyAt = -Infinity
  readonly #initialExport = new InitialExport()
  readonly #state: ConnectionState
  #connection: RemoteConnection | undefined
  /**
   * Incremented on each connection change, so that responses from an older connection are ignored.
   */
  #epoch = 0

  constructor(
    id: NamespaceId,
    remote: RemoteRegistry,
    deps: BridgedNamespaceDeps,
    options: BridgedOptions,
  ) {
    this.id = id
    this.#remote = remote
    this.#deps = deps
    this.#options = options
    this.#dueQueue = new DueQueue(deps.clock.now())
    this.#dubbo = new DubboConfigs(id, remote, deps, options.name)
    this.#state = new ConnectionState(options.name, id, deps)
  }

  get size(): number {
    return this.#services.size
  }

  /** The connection status, or undefined if no service has needed a connection yet. */
  get connection(): BridgeConnectionStatus | undefined {
    return this.#connection && this.#state.read()
  }

  *errors(): Iterable<BridgedServiceError> {
    for (const { service, subscribeError, exportError } of this.#services.values()) {
      const reason = subscribeError ?? service.error
      if (reason !== undefined) yield { ref: service.ref, reason }
      const failure = exportError ?? service.exported?.rejection
      if (failure !== undefined) yield { ref: service.ref, reason: `export failed: ${failure}` }
      for (const difference of service.differences()) yield { ref: service.ref, reason: difference }
    }
    yield* this.#dubbo.errors()
  }

  /** The number of local instances exported to the remote registry. */
  get exportedCount(): number {
    let count = 0
    for (const { service } of this.#services.values()) count += service.exported?.count ?? 0
    return count
  }

  /** Whether the connection is open and its initial export is complete. */
  get isExportComplete(): boolean {
    return this.#state.isOpen && this.#initialExport.isComplete
  }

  /** Whether the remote registry has, or may have, exported instances. */
  get hasExports(): boolean {
    return this.exportedCount > 0 || !this.#initialExport.isComplete
  }

  *refs(): Iterable<ServiceRef> {
    for (const { service } of this.#services.values()) yield service.ref
  }

  find(ref: ServiceRef): ImportedService | undefined {
    return this.#services.get(serviceId(ref))?.service
  }

  /** Starts tracking a service. The first service opens the connection. */
  track(ref: ServiceRef): void {
    if (this.find(ref) !== undefined) return
    const deps = { ...this.#deps, dubbo: this.#dubbo }
    const service = new ImportedService(ref, deps, this.#options, this.#firstLists)
    const tracked: TrackedService = {
      service,
      subscribeAt: Infinity,
      subscribeError: undefined,
      exportError: undefined,
    }
    this.#services.set(serviceId(ref), tracked)
    this.#subscribeQueue.add(tracked)
    this.#initialExport.add(service.exported)
    this.#markDue(tracked)
    this.#connection ??= this.#remote.connect(this.id, {
      opened: (server) => this.#open(server),
      lost: (reason) => this.#onDisconnect(reason),
      denied: (deniedRef, reason) => this.#onDenied(deniedRef, reason),
      listed: (listedRef, listed, errors) => this.#onRemoteList(listedRef, listed, errors),
    })
  }

  /**
   * Stops tracking services that have no instances on either side and are absent from `refs`, the
   * remote registry's current service list.
   */
  retain(refs: readonly ServiceRef[]): void {
    const ids = new Set(refs.map(serviceId))
    for (const [id, tracked] of this.#services) {
      const { service } = tracked
      if (ids.has(id) || !service.isIdle) continue
      this.#services.delete(id)
      this.#subscribeQueue.delete(tracked)
      this.#exportQueue.delete(tracked)
      this.#dueQueue.delete(tracked)
      this.#connection?.unsubscribe(service.ref).catch(() => undefined)
    }
  }

  /**
   * Requests a service's instance list again if the last list disagrees with the instance counts in
   * `catalog`, the remote registry's service listing.
   */
  refreshStale(catalog: readonly CatalogCounts[]): void {
    const counts = new Map(catalog.map((entry) => [serviceId(entry.ref), entry]))
    for (const [id, tracked] of this.#services) {
      if (tracked.service.isBehind(counts.get(id))) this.#queueSubscribe(tracked)
    }
  }

  /** Has all services subscribe again soon, because the bridge may have lost its access to them. */
  doubtAccess(): void {
    this.#isAccessInDoubt = true
  }

  /**
   * Handles a change to an instance that this bridge did not import. `existed` and `exists`
   * indicate whether the instance was registered before and after the change.
   */
  onLocalChange(ref: ServiceRef, existed: boolean, exists: boolean): void {
    const tracked = this.#services.get(serviceId(ref))
    if (tracked === undefined) return
    tracked.service.onLocalChange(existed, exists)
    this.#markDue(tracked)
  }

  onStoreReload(): void {
    this.#dubbo.recheck()
  }

  /** Reconciles due services and queues their subscription and export requests. */
  tick(): void {
    const now = this.#deps.clock.now()
    if (this.#state.isOpen) this.#dubbo.tick()
    this.#initialExport.tick(now)
    if (this.#isAccessInDoubt && now >= this.#verifyAt) this.#verifySubscriptions(now)
    for (const tracked of this.#dueQueue.popDue(now, DUE_MAX)) {
      const { reconcileAt, exported } = tracked.service
      if (reconcileAt <= now) tracked.service.reconcile()
      if (tracked.subscribeAt <= now) this.#queueSubscribe(tracked)
      if (exported?.isDue(now) === true) this.#exportQueue.add(tracked)
      const exportAt = this.#exportQueue.has(tracked) ? Infinity : (exported?.dueAt ?? Infinity)
      this.#dueQueue.set(
        tracked,
        Math.min(tracked.service.reconcileAt, tracked.subscribeAt, exportAt),
      )
    }
  }

  /**
   * Dequeues the next request to send, as a function that never rejects. Returns undefined if none
   * is due.
   */
  nextRequest(): (() => Promise<void>) | undefined {
    const connection = this.#connection
    if (connection === undefined || !this.#state.isOpen) return undefined
    // Exports go first. They are missing remotely until sent, whereas imports stay available.
    const [toExport] = takeOldest(this.#exportQueue, 1)
    if (toExport !== undefined) return () => this.#export(connection, toExport)
    const [toSubscribe] = takeOldest(this.#subscribeQueue, 1)
    return toSubscribe && (() => this.#subscribe(connection, toSubscribe))
  }

  /**
   * Stops tracking all services. Returns one function for each exported service that
   * `shouldWithdraw` selects. Each function deregisters the service's instances from the remote
   * registry and never rejects.
   */
  leave(shouldWithdraw: (ref: ServiceRef) => boolean): readonly (() => Promise<void>)[] {
    const connection = this.#state.isOpen ? this.#connection : undefined
    const services = Array.from(this.#services.values(), ({ service }) => service)
    this.#services.clear()
    if (connection === undefined) return []
    const withdrawn = services.filter(
      (service) => service.exported?.mayBeRegistered === true && shouldWithdraw(service.ref),
    )
    return withdrawn.map(({ ref }) => async () => {
      // A rejected request must not block the remaining deregistrations.
      if (this.#state.isOpen) await connection.announce(ref, []).catch(ignore)
    })
  }

  [Symbol.dispose](): void {
    this.#epoch += 1
    this.#connection?.[Symbol.dispose]()
    this.#dubbo[Symbol.dispose]()
  }

  #verifySubscriptions(now: number): void {
    this.#isAccessInDoubt = false
    this.#verifyAt = now + Math.max(RETRY_MS, this.size * VERIFY_EACH_MS)
    for (const tracked of this.#services.values())
      if (tracked.service.hasList) this.#queueSubscribe(tracked)
  }

  /** Subscribes to a service and schedules the renewal or retry. Never rejects. */
  async #subscribe(connection: RemoteConnection, tracked: TrackedService): Promise<void> {
    const epoch = this.#epoch
    try {
      await connection.subscribe(tracked.service.ref)
    } catch (error) {
      if (epoch !== this.#epoch) return
      if (isRejected(error)) this.#initialExport.delete(tracked.service.exported)
      // One failure without a denial may be a moment of overload, in which pushes still arrive.
      if (isDenied(error) || tracked.subscribeError !== undefined) this.#discardList(tracked)
      return this.#scheduleSubscribe(tracked, errorMessage(error))
    }
    if (epoch !== this.#epoch) return
    if (tracked.subscribeError !== undefined) this.#listsAfterFailure = undefined
    this.#scheduleSubscribe(tracked, undefined)
  }

  /** Records the outcome of a subscription, and schedules its renewal or retry. */
  #scheduleSubscribe(tracked: TrackedService, failure: string | undefined): void {
    const { clock, rng } = this.#deps
    tracked.subscribeError = failure
    const usualMs = failure === undefined ? refetchIntervalMs(this.size) : RETRY_MS
    const delayMs = Math.min(usualMs, this.#routeRefetchMs(tracked))
    tracked.subscribeAt = clock.now() + (delayMs * (1 + rng.f64())) / 2
    this.#markDue(tracked)
  }

  #onDenied(ref: ServiceRef, reason: string): void {
    const tracked = this.#services.get(serviceId(ref))
    if (tracked === undefined) return
    this.#discardList(tracked)
    this.#scheduleSubscribe(tracked, reason)
  }

  /** Treats one service's imports as after a disconnection. Its exports stay registered. */
  #discardList({ service }: TrackedService): void {
    if (!service.hasList) return
    if (this.#listsAfterFailure === undefined) {
      this.#listsAfterFailure = new InitialImport()
      this.#listsAfterFailure.begin(this.#deps.clock.now())
    }
    service.discardList(this.#listsAfterFailure)
  }

  /** Exports a service's instances and records any error. Never rejects. */
  async #export(connection: RemoteConnection, tracked: TrackedService): Promise<void> {
    tracked.exportError = await tracked.service.exported?.write(connection).then(
      () => undefined,
      (error: unknown) => errorMessage(error),
    )
    tracked.service.compareMarks()
    this.#markDue(tracked)
  }

  #onRemoteList(
    ref: ServiceRef,
    listed: readonly RemoteInstance[],
    errors: readonly string[],
  ): void {
    const tracked = this.#services.get(serviceId(ref))
    if (tracked === undefined) return
    if (listed.length === 0) this.#deps.countCheck.recordEmptyService()
    tracked.service.onRemoteList(listed, errors)
    if (tracked.subscribeAt !== Infinity) {
      const dueAt = this.#deps.clock.now() + this.#routeRefetchMs(tracked)
      tracked.subscribeAt = Math.min(tracked.subscribeAt, dueAt)
    }
    this.#markDue(tracked)
  }

  #routeRefetchMs({ service }: TrackedService): number {
    return service.isImported ? service.routes.refetchMs : Infinity
  }

  #open(server: string): Promise<void> {
    const { clock } = this.#deps
    this.#epoch += 1
    this.#firstLists.begin(clock.now())
    this.#listsAfterFailure = undefined
    this.#state.open(server)
    const exported = this.#initialExport.begin(clock.now())
    this.#subscribeQueue.clear()
    for (const tracked of this.#services.values()) {
      this.#resetConnection(tracked)
      this.#initialExport.add(tracked.service.exported)
      // Subscribe to exported services first, because exporting needs the remote list.
      if (tracked.service.exported?.isPending === true) this.#queueSubscribe(tracked)
    }
    for (const tracked of this.#services.values()) this.#queueSubscribe(tracked)
    return exported
  }

  #onDisconnect(reason: string): void {
    const { isOpen } = this.#state
    this.#epoch += 1
    this.#state.recordDisconnect(reason)
    if (isOpen) for (const tracked of this.#services.values()) this.#resetConnection(tracked)
  }

  #resetConnection(tracked: TrackedService): void {
    // Nothing is exported until a new list shows the remote registrations.
    this.#exportQueue.delete(tracked)
    tracked.service.resetConnection(this.#firstLists)
    this.#markDue(tracked)
  }

  /**
   * Queues a service for the next tick, which performs any pending work and computes when the
   * service is next due.
   */
  #markDue(tracked: TrackedService): void {
    const isTracked = this.#services.get(serviceId(tracked.service.ref)) === tracked
    if (isTracked) this.#dueQueue.set(tracked, 0)
  }

  #queueSubscribe(tracked: TrackedService): void {
    tracked.subscribeAt = Infinity
    this.#subscribeQueue.add(tracked)
  }
}
