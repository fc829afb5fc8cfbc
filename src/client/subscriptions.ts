import { groupedKeyOf } from './keys.ts'
import { ServiceCache, isSameList } from './service-cache.ts'
import type { LatestValueIterator } from './latest-value-iterator.ts'
import type { Instance, NamingConnection, ServiceKey } from './transport.ts'
import { RedoTask, type RedoTaskDeps } from './redo-task.ts'

interface Watcher {
  readonly iterator: LatestValueIterator<readonly Instance[]>
  readonly cluster: string | undefined
  last: readonly Instance[] | undefined
}

interface Subscription {
  readonly service: ServiceKey
  readonly cache: ServiceCache
  readonly task: RedoTask<NamingConnection>
  readonly watchers: Set<Watcher>
  /**
   * A promise for the arrival of the first instance list. The field is reset to undefined once that
   * list has arrived.
   */
  firstList: Promise<void> | undefined
  /** Called when a non-empty instance list arrives. */
  onNonEmpty: () => void
  usedAt: number
  cancelTimer: () => void
}

export interface SubscriptionsDeps extends RedoTaskDeps<NamingConnection> {
  /**
   * The fallback to instance lists saved on disk. If no server has sent a service's list within
   * `afterMs`, `run` is called. It delivers the saved list, or returns false if there is none.
   */
  readonly recall: { readonly afterMs: number; run(service: ServiceKey): boolean }
}

/**
 * If the first instance list of a new subscription is empty, how long to wait for a non-empty one.
 * Nacos lists a newly registered instance only after a short delay.
 */
const EMPTY_WAIT_MS = 1_000
/** A subscription that has been unused for this long is dropped. */
const UNUSED_MS = 10 * 60_000

/** The client's service subscriptions. All callers share one subscription per service. */
export class ClientSubscriptions {
  readonly #deps: SubscriptionsDeps
  readonly #byKey = new Map<string, Subscription>()

  constructor(deps: SubscriptionsDeps) {
    this.#deps = deps
  }

  get size(): number {
    return this.#byKey.size
  }

  has(service: ServiceKey): boolean {
    return this.#byKey.has(groupedKeyOf(service))
  }

  /** The `group@@name` of each subscribed service. */
  get names(): readonly string[] {
    return [...this.#byKey.keys()]
  }

  /** Subscribes to all services again on a new connection. */
  async redoAll(): Promise<void> {
    const now = this.#deps.runtime.now()
    const all = [...this.#byKey.values()]
    for (const { cache } of all) cache.onReconnect(now)
    await Promise.all(all.map(({ task }) => task.sync()))
  }

  /** Freezes the cached lists when the connection is lost. */
  onDisconnect(): void {
    const now = this.#deps.runtime.now()
    for (const { cache, cancelTimer: cancel } of this.#byKey.values()) {
      cancel()
      cache.onDisconnect(now)
    }
  }

  onList(service: ServiceKey, instances: readonly Instance[], at: number): void {
    const subscription = this.#byKey.get(groupedKeyOf(service))
    if (subscription === undefined) return
    subscription.cache.update(instances, at)
    if (instances.length > 0) subscription.onNonEmpty()
    this.#notifyWatchers(subscription)
  }

  /** Returns the instances to pick from, subscribing to the service on first use. */
  async usable(service: ServiceKey, signal: AbortSignal): Promise<readonly Instance[]> {
    const subscription = this.#subscribe(service)
    await subscription.firstList
    signal.throwIfAborted()
    return subscription.cache.list(this.#deps.runtime.now()) ?? []
  }

  /**
   * Returns the cached instances to pick from, or undefined if the first list has not arrived yet.
   */
  usableNow(service: ServiceKey): readonly Instance[] | undefined {
    const subscription = this.#byKey.get(groupedKeyOf(service))
    if (subscription === undefined || subscription.firstList !== undefined) return undefined
    const now = this.#deps.runtime.now()
    subscription.usedAt = now
    return subscription.cache.list(now) ?? []
  }

  /**
   * Pushes the current instance list and each change to an iterator, until the returned function is
   * called.
   */
  watch(
    service: ServiceKey,
    cluster: string | undefined,
    iterator: LatestValueIterator<readonly Instance[]>,
  ): () => void {
    const subscription = this.#subscribe(service)
    const watcher: Watcher = { iterator, cluster, last: undefined }
    subscription.watchers.add(watcher)
    this.#notifyWatchers(subscription)
    subscription.firstList?.catch((error: unknown) => iterator.fail(error))
    return () => {
      subscription.watchers.delete(watcher)
      subscription.usedAt = this.#deps.runtime.now()
    }
  }

  close(): void {
    for (const subscription of this.#byKey.values()) {
      this.#end(subscription)
      for (const { iterator } of subscription.watchers) iterator.end()
    }
  }

  #subscribe(service: ServiceKey): Subscription {
    const now = this.#deps.runtime.now()
    const existing = this.#byKey.get(groupedKeyOf(service))
    if (existing !== undefined) {
      existing.usedAt = now
      return existing
    }
    this.#evictUnused(now)
    const subscription: Subscription = {
      service,
      cache: new ServiceCache(),
      watchers: new Set(),
      task: new RedoTask(this.#deps, `subscribe to ${service.name}`, (connection, signal) => {
        return connection.subscribe(service, signal)
      }),
      firstList: undefined,
      onNonEmpty: () => undefined,
      usedAt: now,
      cancelTimer: () => undefined,
    }
    this.#byKey.set(groupedKeyOf(service), subscription)
    this.#begin(subscription)
    return subscription
  }

  #begin(subscription: Subscription): void {
    const { requestTimeout, runtime, recall } = this.#deps
    const restored = Promise.withResolvers<void>()
    const cancel = runtime.after(recall.afterMs, () => {
      if (recall.run(subscription.service)) restored.resolve()
    })
    const confirmed = requestTimeout
      .run((signal) => subscription.task.change(signal))
      .then(() => this.#awaitNonEmpty(subscription))
    subscription.firstList = Promise.race([confirmed, restored.promise]).then(
      () => {
        cancel()
        subscription.firstList = undefined
      },
      (error: unknown) => {
        cancel()
        // No caller has received a list, so there is nothing to keep up to date.
        this.#end(subscription)
        throw error
      },
    )
    subscription.firstList.catch(() => undefined)
  }

  /**
   * Waits briefly for a non-empty list, because Nacos lists an instance about half a second after
   * confirming its registration.
   */
  #awaitNonEmpty(subscription: Subscription): Promise<void> | undefined {
    const { runtime } = this.#deps
    if ((subscription.cache.list(runtime.now()) ?? []).length > 0) return undefined
    return new Promise((resolve) => {
      const cancel = runtime.after(EMPTY_WAIT_MS, resolve)
      subscription.onNonEmpty = () => {
        cancel()
        resolve()
      }
    })
  }

  #end(subscription: Subscription): void {
    const { service, task, watchers, cancelTimer: cancel } = subscription
    task.end()
    cancel()
    subscription.onNonEmpty()
    if (this.#byKey.get(groupedKeyOf(service)) === subscription)
      this.#byKey.delete(groupedKeyOf(service))
    if (subscription.firstList === undefined) for (const { iterator } of watchers) iterator.end()
  }

  #evictUnused(now: number): void {
    const { link, requestTimeout } = this.#deps
    for (const subscription of this.#byKey.values()) {
      const isUsed = subscription.watchers.size > 0 || now - subscription.usedAt < UNUSED_MS
      if (isUsed || subscription.firstList !== undefined) continue
      this.#end(subscription)
      const { connection } = link
      requestTimeout
        .run(async (signal) => connection?.unsubscribe(subscription.service, signal))
        .catch(() => undefined)
    }
  }

  /** Pushes the current list to each watcher for which it has changed. */
  #notifyWatchers(subscription: Subscription): void {
    const { runtime } = this.#deps
    const now = runtime.now()
    const list = subscription.cache.list(now)
    if (list === undefined) return
    for (const watcher of subscription.watchers) {
      const { cluster, last, iterator } = watcher
      const filtered =
        cluster === undefined ? list : list.filter((instance) => instance.cluster === cluster)
      if (last !== undefined && isSameList(last, filtered)) continue
      watcher.last = filtered
      iterator.push(filtered)
    }
    const until = subscription.cache.graceEndsAt(now)
    subscription.cancelTimer()
    if (until === undefined) return
    subscription.cancelTimer = runtime.after(until - now, () => this.#notifyWatchers(subscription))
  }
}
