import type { ChangeSubject, ChangeType } from '../../core/history/change-types.ts'
import type { WebhookConfig } from '../../core/notify/webhook.ts'
import type { EventNotification, NotificationEvent } from '../../core/notify/notification.ts'
import { Outages } from '../../core/notify/outage-debouncer.ts'
import { parseOutboxKey, decodeNotification, outboxKey } from '../../core/notify/storage-format.ts'
import { decodeDeliveryMessage, encodeDeliveryStatuses } from '../../core/notify/delivery-log.ts'
import { ownerOf } from '../../core/cluster/owner-of.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { splitInstanceKey } from '../../core/registry/ids.ts'
import { findConflicts, ROLE_CONFLICTS, type RolesChange } from '../../core/registry/roles.ts'
import { serviceId } from '../../core/registry/state.ts'
import { splitRecordedAddress, type PrimaryChange } from '../../core/roles/primary-record.ts'
import { millis } from '../../kernel/brand.ts'
import type { Registry } from '../registry/registry.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { Membership } from '../cluster/membership.ts'
import type { EngineClock, EphemeralStore, Telemetry, Webhooks } from '../ports.ts'
import type { WebhookStats, WebhookTest } from './webhook-stats.ts'
import { WebhookSender } from './webhook-sender.ts'
import { DELIVERY_TOPIC } from './delivery-coordinator.ts'
import { OutageWatcher, type StatusSource } from './outage-watcher.ts'

const TICK_MS = millis(1_000)
/** How often ongoing outages are checked for due reminders. */
const REMIND_MS = 60_000
/**
 * In a cluster, an event observed within this time after startup may have been reported by a peer
 * long ago. Its notification is flagged `isOld`.
 */
const STARTUP_MS = 60_000

type Names = Pick<EventNotification, 'namespace' | 'group' | 'name'>

interface NotifierDeps {
  readonly registry: Registry
  readonly namespaces: { nameOf(id: string): string }
  readonly nameStatuses: StatusSource
  readonly clock: EngineClock
  readonly telemetry: Pick<Telemetry, 'event'>
  readonly webhooks: Webhooks
  readonly copy: Pick<EphemeralStore, 'put'>
  /** The cluster's membership and query channel. Undefined on a standalone server. */
  readonly cluster:
    | { readonly membership: Membership; readonly queries: ClusterQueries }
    | undefined
}

const CONFIG_EVENTS: Readonly<Partial<Record<ChangeType, NotificationEvent>>> = {
  published: 'config_published',
  deleted: 'config_deleted',
}

/**
 * Turns registry, config and membership changes into webhook notifications. Does nothing if no
 * webhook is configured.
 */
export class WebhookNotifier implements Disposable {
  readonly #deps: NotifierDeps
  readonly #senders = new Map<string, WebhookSender>()
  readonly #services: OutageWatcher
  readonly #memberOutages = new Outages<Omit<EventNotification, 'event'>>()
  readonly #roleConflicts = new Outages<Omit<EventNotification, 'event'>>()
  readonly #startedAt: number
  /**
   * Wall-clock time of the last check for outage reminders. Reminders due before this time have
   * been queued.
   */
  #remindedAt: number
  #ticker: Disposable | undefined
  /** Webhooks defined in the settings, or undefined until the settings are applied. */
  #staticWebhooks: readonly WebhookConfig[] | undefined
  /** Webhooks created through the HTTP API. */
  #dynamicWebhooks: readonly WebhookConfig[] = []
  /** Notifications that were pending at the last shutdown, by webhook and sequence number. */
  readonly #restored = new Map<string, Map<number, EventNotification>>()

  constructor(deps: NotifierDeps) {
    this.#deps = deps
    this.#startedAt = deps.clock.now()
    this.#remindedAt = deps.clock.wall()
    this.#services = new OutageWatcher({
      ...deps,
      emit: (notification) => this.#enqueue(notification),
    })
    deps.nameStatuses.onChange((ref, before) => {
      if (this.#ticker !== undefined) this.#services.onStatusChange(ref, before)
    })
    deps.registry.onRoles((change) => this.#onRoles(change))
    deps.cluster?.queries.handle(DELIVERY_TOPIC, (text) => {
      const { by, hook: webhook, notices, isNews } = decodeDeliveryMessage(text, deps.clock.wall())
      const sender = this.#senders.get(webhook)
      if (isNews) sender?.onDelivered(notices)
      return encodeDeliveryStatuses(isNews ? [] : (sender?.onPeerQuery(notices, by) ?? []))
    })
  }

  get stats(): readonly WebhookStats[] {
    return Array.from(this.#senders.values(), ({ stats }) => stats)
  }

  /**
   * Restores a page of entries from local storage. Must be called before any webhook is configured.
   */
  restore(page: ReadonlyMap<string, string>): void {
    for (const [key, text] of page) {
      this.#services.restore(key, text)
      const location = parseOutboxKey(key)
      if (location === undefined) continue
      const waiting = this.#restored.getOrInsertComputed(location.webhook, () => new Map())
      for (const notification of decodeNotification(text))
        waiting.set(location.number, notification)
    }
  }

  /**
   * All active webhooks. One defined in the settings hides an API-created one with the same name.
   */
  get webhooks(): readonly WebhookConfig[] {
    const configured = this.#staticWebhooks ?? []
    return [...configured, ...this.#dynamicWebhooks.filter(({ name }) => !this.isStatic(name))]
  }

  /** Returns true if the settings define a webhook with this name. */
  isStatic(name: string): boolean {
    return this.#staticWebhooks?.some((webhook) => webhook.name === name) === true
  }

  /**
   * Replaces the webhooks defined in the settings. A webhook that is still defined keeps its
   * pending notifications.
   */
  setStatic(webhooks: readonly WebhookConfig[]): void {
    this.#staticWebhooks = webhooks
    this.#syncSenders()
  }

  /** Replaces the webhooks created through the HTTP API. */
  setDynamic(webhooks: readonly WebhookConfig[]): void {
    this.#dynamicWebhooks = webhooks
    // Wait for the settings, so that senders are first created after `restore`.
    if (this.#staticWebhooks !== undefined) this.#syncSenders()
  }

  recordTest(webhook: WebhookConfig, test: WebhookTest): void {
    this.#senders.get(webhook.name)?.recordTest(webhook, test)
  }

  /** Retries a webhook's failed delivery without waiting for the end of its backoff. */
  retryNow(name: string): void {
    this.#senders.get(name)?.retryNow()
  }

  /** Handles a registry change. `by` is its author, if known. */
  onRegistryChange(change: AppliedChange, by: string | undefined): void {
    if (this.#senders.size > 0) this.#services.onChange(change, by)
  }

  /** Reports a new primary. The first primary of a service replaces none and is not reported. */
  onPrimaryChange({ ref, from, to, term, by }: PrimaryChange): void {
    if (from === '') return
    const addresses = { instance: splitRecordedAddress(to), previous: splitRecordedAddress(from) }
    const at = this.#deps.clock.wall()
    this.#enqueue({ ...ref, ...addresses, event: 'primary_changed', at, by, version: `${term}` })
  }

  /** Handles a config or membership event. */
  recordEvent(
    subject: ChangeSubject,
    changeType: ChangeType,
    names: Names,
    { by, version }: Pick<EventNotification, 'by' | 'version'>,
  ): void {
    if (this.#senders.size === 0) return
    const { clock } = this.#deps
    const details = { ...names, at: clock.wall(), by }
    const event = CONFIG_EVENTS[changeType]
    if (subject === 'member')
      this.#memberOutages.observe(names.name, changeType === 'silent', details, clock.now())
    else if (event !== undefined) this.#enqueue({ ...details, event, version })
  }

  [Symbol.dispose](): void {
    this.#ticker?.[Symbol.dispose]()
    this.#ticker = undefined
  }

  /** Tracks role conflicts, even without a webhook. One continues while the roles are unknown. */
  #onRoles({ ref, roles }: RolesChange): void {
    if (roles === undefined) return
    const { clock } = this.#deps
    const conflicts = findConflicts(roles)
    for (const reason of ROLE_CONFLICTS) {
      const [key] = conflicts.find(({ kind }) => kind === reason)?.keys ?? []
      const address = key !== undefined && reason === 'superseded' && splitInstanceKey(key)
      const instance = address === false ? undefined : { ip: address.ip, port: address.port }
      const details = { ...ref, at: clock.wall(), reason, instance, version: reason }
      const id = `${serviceId(ref)}\n${reason}`
      this.#roleConflicts.observe(id, key !== undefined, details, clock.now())
    }
  }

  #syncSenders(): void {
    const { webhooks } = this
    if (webhooks.length === 0) {
      // Changes are not tracked without webhooks, so the outage state would become stale.
      this.#services.clear()
      this.#memberOutages.clear()
    }
    const names = new Set(webhooks.map(({ name }) => name))
    for (const [name, sender] of this.#senders) {
      if (names.has(name)) continue
      sender.discard()
      this.#senders.delete(name)
    }
    for (const webhook of webhooks) {
      const sender = this.#senders.get(webhook.name)
      if (sender === undefined) this.#senders.set(webhook.name, this.#createSender(webhook))
      else sender.reconfigure(webhook)
    }
    this.#discardRestored()
    if (webhooks.length > 0) this.#ticker ??= this.#deps.clock.every(TICK_MS, () => this.#tick())
    else this[Symbol.dispose]()
  }

  #createSender(webhook: WebhookConfig): WebhookSender {
    const { cluster, ...deps } = this.#deps
    const restored = this.#restored.get(webhook.name)
    this.#restored.delete(webhook.name)
    const down = (): Iterable<EventNotification> => this.#services.currentOutages()
    return new WebhookSender(
      webhook,
      { ...deps, queries: cluster?.queries, currentOutages: down },
      restored,
    )
  }

  /** Deletes the restored notifications of webhooks that no longer exist. */
  #discardRestored(): void {
    for (const [webhook, notifications] of this.#restored) {
      for (const number of notifications.keys()) {
        this.#deps.copy.put(outboxKey({ webhook, number }), undefined)
      }
    }
    this.#restored.clear()
  }

  #tick(): void {
    this.#services.tick()
    for (const { isDown, about } of this.#memberOutages.takeDue(this.#deps.clock.now())) {
      this.#enqueue({ ...about, event: isDown ? 'member_lost' : 'member_back' })
    }
    for (const { isDown, about } of this.#roleConflicts.takeDue(this.#deps.clock.now())) {
      this.#enqueue({ ...about, event: isDown ? 'role_conflict' : 'role_conflict_ended' })
    }
    this.#remind()
    for (const [name, sender] of this.#senders) sender.tick(this.#rankFor(name))
  }

  #remind(): void {
    const after = this.#remindedAt
    const until = this.#deps.clock.wall()
    // The wall clock may have been set back.
    if (Math.abs(until - after) < REMIND_MS) return
    this.#remindedAt = until
    for (const sender of this.#senders.values()) sender.remind({ after, until })
  }

  #enqueue(event: EventNotification): void {
    const { clock, cluster, namespaces } = this.#deps
    const namespaceName = namespaces.nameOf(event.namespace)
    const notification = namespaceName === event.namespace ? event : { ...event, namespaceName }
    const isOld = cluster !== undefined && clock.now() - this.#startedAt < STARTUP_MS
    for (const sender of this.#senders.values())
      sender.add(isOld ? { ...notification, isOld } : notification)
  }

  /**
   * Returns this member's position in the failover order for a webhook. The live member with rank 0
   * sends all of the webhook's notifications, so that related events are batched; higher ranks take
   * over if it cannot.
   */
  #rankFor(name: string): number {
    const { cluster } = this.#deps
    if (cluster === undefined) return 0
    const { self } = cluster.queries
    let candidates = cluster.membership.living
    for (let rank = 0; candidates.length > 0; rank++) {
      const owner = ownerOf(`notify\n${name}`, candidates)
      if (owner === self) return rank
      candidates = candidates.filter((member) => member !== owner)
    }
    return cluster.membership.living.length
  }
}
