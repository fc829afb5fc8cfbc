import { ANONYMOUS } from '../../core/auth/ids.ts'
import { BRIDGE_APP_NAME } from '../../core/bridge/remote-instance.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { routingOf } from '../../core/registry/routing.ts'
import type { NamingClient, ClientSubscription } from '../../core/registry/clients.ts'
import {
  DEFAULT_SETTINGS,
  serviceId,
  emptyService,
  findService,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import { millis } from '../../kernel/brand.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ReadService } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { Deliveries, Delivery, PushCallback } from '../push-delivery.ts'
import type { EngineClock } from '../ports.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { hasRouting, isHiddenFromClients, nacosRoutingOf } from '../../core/routing/routed-list.ts'

/**
 * A client subscribed to a service, and the means to push to it. Each protocol server implements
 * this interface.
 */
export interface ServiceSubscriber {
  readonly client: NamingClient
  /** The requested clusters, exactly as the client wrote them. */
  readonly clustersText?: string
  /** True if polls renew the subscription, which then outlasts a client that has stopped. */
  readonly isPolled?: true
  /** Sends an instance list. Subscribers that get the same object can share its encoding. */
  push(service: RegistryService, end: PushCallback): void
}

/** Delay before the first push after a change, so that related changes are combined. */
const DEBOUNCE_MS = millis(20)
/**
 * How long the push after a resubscribe is delayed if the service does not exist. After a server
 * restart, this gives its instances time to register again, so that no empty list is pushed.
 */
const REREGISTER_MS = millis(15_000)
/** Minimum interval between two pushes for one service. */
const PUSH_INTERVAL_MS = 500

interface WatchedService {
  readonly id: string
  readonly ref: ServiceRef
  readonly subscriptions: Set<ActiveSubscription>
  /**
   * Subscriptions created by `resubscribe` that still await their first push, which is sent even if
   * nothing changes.
   */
  readonly renewed: Set<ActiveSubscription>
  /** When the latest push was sent or is scheduled. */
  dueAt: number
  isDue: boolean
  /** The service as pushes send it. It is newer than `round` once a subscriber has needed that. */
  shared: PushedVersion | undefined
  /** The service at the start of the latest round of pushes. */
  round: PushedVersion | undefined
}

/** A state of a service. `serial` counts the states that were chosen for pushes, from 1. */
interface PushedVersion {
  readonly service: RegistryService
  readonly serial: number
}

/** A subscribed client and the start of its subscription, in wall-clock seconds. */
export interface SubscriberInfo {
  readonly client: NamingClient
  readonly since: number
  /** See `ServiceSubscriber`. */
  readonly clustersText?: string | undefined
}

/** Handle for an active subscription. Disposing it unsubscribes. */
export interface SubscriptionHandle extends Disposable {
  /**
   * Called when the client subscribes to the same service again. If it has logged in as a different
   * account, later pushes are authorized with the new `grant`.
   */
  updateGrant(grant: Grant<ReadService>): void
  /** Called when a response gives the client the current list. No later push will be older. */
  recordResponse(): void
}

/**
 * The state of one subscription. It is kept in a single object to save memory, because thousands of
 * clients may each have dozens of subscriptions.
 */
class ActiveSubscription implements Delivery, ClientSubscription, SubscriptionHandle {
  readonly #owner: ServiceSubscriptions
  readonly watched: WatchedService
  readonly #subscriber: ServiceSubscriber
  /**
   * Start of the subscription in wall-clock time. Stored in whole seconds, because V8 needs no heap
   * allocation for a small integer.
   */
  readonly since: number
  state: Delivery['state'] = 'idle'
  isBehind = false
  lostInRow = 0
  retry: Disposable | undefined = undefined
  /** The serial of the version that the client was last sent, or that its first list included. */
  #sentSerial: number
  /** The serial of the newest version that may be older than a list that the client has read. */
  #outdatedSerial: number

  #grant: Grant<ReadService>

  constructor(
    owner: ServiceSubscriptions,
    watched: WatchedService,
    grant: Grant<ReadService>,
    subscriber: ServiceSubscriber,
    since: number,
  ) {
    this.since = since
    this.#grant = grant
    this.#owner = owner
    this.watched = watched
    this.#subscriber = subscriber
    this.#sentSerial = serialOf(watched.shared)
    this.#outdatedSerial = this.#sentSerial
  }

  get ref(): ServiceRef {
    return this.watched.ref
  }

  get clustersText(): string | undefined {
    return this.#subscriber.clustersText
  }

  get client(): NamingClient {
    return this.#subscriber.client
  }

  get isPolled(): boolean {
    return this.#subscriber.isPolled === true
  }

  /** True if the client has acknowledged the latest round of pushes. */
  get isConfirmed(): boolean {
    if (this.#sentSerial < serialOf(this.watched.round)) return false
    return this.state === 'idle' && !this.isBehind && this.lostInRow === 0
  }

  send(end: PushCallback): boolean | 'refused' {
    const { watched } = this
    watched.renewed.delete(this)
    if (!this.#grant.allowsPush) return 'refused'
    const { shared } = watched
    const isUsable = shared !== undefined && shared.serial > this.#outdatedSerial
    const { service, serial } = isUsable ? shared : this.#owner.shareCurrent(watched)
    this.#sentSerial = serial
    this.#subscriber.push(service, end)
    return true
  }

  recordResponse(): void {
    this.#outdatedSerial = serialOf(this.watched.shared)
  }

  updateGrant(grant: Grant<ReadService>): void {
    const { account } = grant
    const isOtherAccount = account !== ANONYMOUS && account !== this.#grant.account
    // The same account may come back with a new password or key.
    if (isOtherAccount || !this.#grant.isValid) this.#grant = grant
  }

  /**
   * Reuses this subscription with a new grant if the request is the same and no push was missed.
   * Returns true on success.
   */
  tryReuse(grant: Grant<ReadService>, { clustersText }: ServiceSubscriber): boolean {
    const isCurrent = this.state !== 'over' && this.state !== 'refused' && this.lostInRow === 0
    if (!isCurrent || clustersText !== this.#subscriber.clustersText) return false
    this.#grant = grant
    this.recordResponse()
    return true
  }

  [Symbol.dispose](): void {
    this.#owner.end(this)
  }
}

/**
 * Pushes instance lists to subscribed clients. The first change is sent within 20 ms; later ones
 * are coalesced for 500 ms. A round of pushes takes several ticks, and sends every subscriber the
 * service as it was at the start, so that the list is encoded once. Only a subscriber that has read
 * the list since then moves the rest of the round on to the current state.
 */
export class ServiceSubscriptions {
  readonly #registry: Registry
  readonly #clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly #deliveries: Deliveries
  readonly #byService = new Map<string, WatchedService>()
  readonly #byClient = new Map<string, Set<ActiveSubscription>>()
  #size = 0

  constructor(
    registry: Registry,
    clock: Pick<EngineClock, 'now' | 'wall' | 'after'>,
    deliveries: Deliveries,
  ) {
    this.#registry = registry
    this.#clock = clock
    this.#deliveries = deliveries
    registry.onCommit((changes) => {
      if (this.#size === 0) return
      for (const change of changes) {
        if (this.#affectsList(change)) this.#onChange(change.ref)
      }
    })
    registry.onRoles(({ ref }) => this.#onChange(ref))
  }

  get size(): number {
    return this.#size
  }

  /** Subscribes to future changes of a service. The current list is not pushed. */
  subscribe(grant: Grant<ReadService>, subscriber: ServiceSubscriber): SubscriptionHandle {
    return this.#subscribe(grant, subscriber)
  }

  /**
   * Subscribes and also pushes the current instance list. The push is needed because the Java and
   * Rust clients ignore the subscribe response after a reconnect. If `previous`, the connection's
   * existing subscription, has missed no push, it is reused and nothing is pushed.
   */
  resubscribe(
    grant: Grant<ReadService>,
    subscriber: ServiceSubscriber,
    previous?: Disposable,
  ): Disposable {
    if (previous instanceof ActiveSubscription && previous.tryReuse(grant, subscriber))
      return previous
    const subscription = this.#subscribe(grant, subscriber)
    const { watched } = subscription
    if (watched.renewed.size === 0) {
      // After a restart the service may not be registered yet; avoid pushing an empty list.
      const exists = findService(this.#registry.snapshot, watched.ref) !== undefined
      this.#clock.after(exists ? DEBOUNCE_MS : REREGISTER_MS, () => {
        // If a push is already due, it covers these subscriptions too.
        if (!watched.isDue) this.#deliveries.offer(new Set(watched.renewed))
        watched.renewed.clear()
      })
    }
    watched.renewed.add(subscription)
    return subscription
  }

  /** Works like `SubscriptionHandle.recordResponse`, for a result of `resubscribe`, if any. */
  recordResponse(subscription: Disposable | undefined): void {
    if (subscription instanceof ActiveSubscription) subscription.recordResponse()
  }

  /**
   * Returns a service's ID. If the service has subscriptions, returns the string already stored for
   * them, which saves memory when callers keep the ID.
   */
  sharedIdOf(ref: ServiceRef): string {
    const id = serviceId(ref)
    return this.#byService.get(id)?.id ?? id
  }

  /** Returns the clients subscribed to the grant's service. */
  clientsOf({ action }: Grant<ReadService>): readonly NamingClient[] {
    return this.subscribersOf(action.service).map(({ client }) => client)
  }

  /**
   * Returns a service's subscribers with their start times. The caller is responsible for
   * authorization.
   */
  subscribersOf(ref: ServiceRef): readonly SubscriberInfo[] {
    return [...(this.#byService.get(serviceId(ref))?.subscriptions ?? [])]
  }

  /**
   * Returns the number of subscribers to a service on this member. The caller is responsible for
   * authorization.
   */
  countOf(ref: ServiceRef): number {
    return this.#byService.get(serviceId(ref))?.subscriptions.size ?? 0
  }

  /** Returns the `serviceId` of each service that has a subscriber. */
  listSubscribed(): readonly string[] {
    return [...this.#byService].flatMap(([id, { subscriptions }]) =>
      subscriptions.size > 0 ? id : [],
    )
  }

  /** Returns up to `limit` connected subscribers that may not know that an instance is hidden. */
  listUnconfirmed(ref: ServiceRef, key: InstanceKey, limit: number): readonly NamingClient[] {
    const watched = this.#byService.get(serviceId(ref))
    if (watched === undefined) return []
    const { isDue, round } = watched
    const isUnsent = isDue && !(round && isHiddenFromClients(round.service, key))
    const late = watched.subscriptions
      .values()
      .filter(({ isPolled, isConfirmed }) => !isPolled && (isUnsent || !isConfirmed))
    return Array.from(late.take(limit), ({ client }) => client)
  }

  /** Returns true if a connected client other than a bridge subscribes to the service here. */
  hasClients(ref: ServiceRef): boolean {
    const all = this.#byService.get(serviceId(ref))?.subscriptions.values()
    return all?.some(({ client, isPolled }) => !isPolled && client.app !== BRIDGE_APP_NAME) === true
  }

  /** Subscriptions by client id. Clients without subscriptions are omitted. */
  get clients(): ReadonlyMap<string, ReadonlySet<ClientSubscription>> {
    return this.#byClient
  }

  /**
   * Makes further pushes send the service's current state, and returns that version. A service that
   * no longer exists is sent as empty, so that subscribers learn that its last instance is gone.
   */
  shareCurrent(watched: WatchedService): PushedVersion {
    const { ref, shared } = watched
    const service = findService(this.#registry.snapshot, ref) ?? emptyService(ref)
    watched.shared = { service, serial: serialOf(shared) + 1 }
    return watched.shared
  }

  end(subscription: ActiveSubscription): void {
    const { watched, client } = subscription
    if (!watched.subscriptions.delete(subscription)) return
    watched.renewed.delete(subscription)
    this.#deliveries.end(subscription)
    this.#size--
    if (watched.subscriptions.size === 0) this.#byService.delete(watched.id)
    const clientSet = this.#byClient.get(client.id)
    clientSet?.delete(subscription)
    if (clientSet?.size === 0) this.#byClient.delete(client.id)
  }

  #subscribe(grant: Grant<ReadService>, subscriber: ServiceSubscriber): ActiveSubscription {
    const watched = this.#watch(grant.action.service)
    const since = Math.floor(this.#clock.wall() / 1_000)
    const subscription = new ActiveSubscription(this, watched, grant, subscriber, since)
    watched.subscriptions.add(subscription)
    const { id } = subscriber.client
    const clientSet = this.#byClient.get(id) ?? new Set()
    this.#byClient.set(id, clientSet.add(subscription))
    this.#size++
    return subscription
  }

  #watch(ref: ServiceRef): WatchedService {
    const id = serviceId(ref)
    let watched = this.#byService.get(id)
    if (watched === undefined) {
      watched = {
        id,
        ref,
        subscriptions: new Set(),
        renewed: new Set(),
        dueAt: -PUSH_INTERVAL_MS,
        isDue: false,
        shared: undefined,
        round: undefined,
      }
      this.#byService.set(id, watched)
    }
    return watched
  }

  /**
   * As in Nacos, service settings reach clients with the next instance list. Routes are an
   * exception, because bridges follow them. So are all settings of a service whose clients may
   * follow its routing.
   */
  #affectsList(change: AppliedChange): boolean {
    if (change.kind !== 'service_put') return change.kind !== 'service_removed'
    const { ref, before = DEFAULT_SETTINGS, settings: after } = change
    if (routingOf(before) !== routingOf(after) || this.#hasRouting(ref)) return true
    return nacosRoutingOf(before) === true || nacosRoutingOf(after) === true
  }

  #hasRouting(ref: ServiceRef): boolean {
    const service = findService(this.#registry.snapshot, ref)
    return service !== undefined && hasRouting(service)
  }

  #onChange(ref: ServiceRef): void {
    const watched = this.#byService.get(serviceId(ref))
    if (watched === undefined || watched.isDue) return
    watched.isDue = true
    const now = this.#clock.now()
    watched.dueAt = Math.max(now + DEBOUNCE_MS, watched.dueAt + PUSH_INTERVAL_MS)
    this.#clock.after(millis(watched.dueAt - now), () => {
      watched.isDue = false
      watched.round = this.shareCurrent(watched)
      this.#deliveries.offer(watched.subscriptions)
    })
  }
}

function serialOf(version: PushedVersion | undefined): number {
  return version?.serial ?? 0
}
