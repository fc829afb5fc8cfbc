import {
  deliveryError,
  isMessageRejected,
  redactedDeliveryError,
  requestedDelayMs,
} from '../../core/notify/webhook-response.ts'
import { templateWarning } from '../../core/notify/chats.ts'
import { eventFilter, type WebhookConfig } from '../../core/notify/webhook.ts'
import type { EventNotification } from '../../core/notify/notification.ts'
import {
  WebhookOutbox,
  NOTIFICATION_BATCH_MAX,
  OUTBOX_SIZE_MAX,
  type NotificationBatch,
} from '../../core/notify/outbox.ts'
import { dueReminders, parseReminderInterval } from '../../core/notify/reminders.ts'
import { buildWebhookRequest } from '../../core/notify/request.ts'
import {
  isSameDelivery,
  deliveryKeyOf,
  DeliveryLog,
  STATUS,
  type DeliveryKey,
  type DeliveryStatus,
} from '../../core/notify/delivery-log.ts'
import { md5 } from '../../kernel/hash.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock, EphemeralStore, Telemetry, Webhooks } from '../ports.ts'
import type { WebhookStats, WebhookFailure, WebhookTest } from './webhook-stats.ts'
import { OutboxStore } from './outbox-store.ts'
import { DeliveryCoordinator } from './delivery-coordinator.ts'

/**
 * A member that is not delivering checks periodically whether a peer has delivered its pending
 * notifications. This is the first interval; it doubles after each check.
 */
const QUERY_MS = 2_000
const QUERY_MAX_MS = 60_000
/**
 * If notifications stay undelivered for this long, the next member in the failover order also tries
 * to deliver them.
 */
const FAILOVER_MS = 30_000

/** Error message shown for a webhook that is disabled because one of its files is unreadable. */
export const WEBHOOK_DISABLED_MESSAGE =
  'the webhook is disabled because its secret_file or ca cannot be read'

/**
 * What a sender is doing. It does one thing at a time, and returns to `idle` after each round.
 *
 * - `claiming`: it wants to deliver, and asks its peers whether one has done so or is doing so.
 * - `posting`: no peer has objected, and its request to the webhook is under way.
 * - `syncing`: it exchanges with its peers what has been delivered, and claims nothing. That
 *   follows its own delivery, and recurs while another member is the one to deliver.
 *
 * A peer that asks is told to wait during `posting`. If two members are `claiming` at once, the one
 * whose name sorts first tells the other to wait.
 */
type Phase = 'idle' | 'claiming' | 'posting' | 'syncing'

export interface WebhookSenderDeps {
  readonly webhooks: Webhooks
  readonly clock: Pick<EngineClock, 'now' | 'wall'>
  readonly telemetry: Pick<Telemetry, 'event'>
  /** The channel for cluster queries. Undefined on a standalone server. */
  readonly queries: Pick<ClusterQueries, 'query' | 'self'> | undefined
  readonly copy: Pick<EphemeralStore, 'put'>
  /** Returns a notification for each name that currently has no healthy instance. */
  readonly currentOutages: () => Iterable<EventNotification>
}

/**
 * Delivers notifications to one webhook, at least once. All members queue them and one delivers.
 * The others drop delivered notifications and take over if that member dies.
 */
export class WebhookSender {
  readonly #deps: WebhookSenderDeps
  readonly #outbox = new WebhookOutbox()
  readonly #store: OutboxStore
  readonly #coordinator: DeliveryCoordinator
  readonly #delivered = new DeliveryLog()
  /**
   * Cache of each pending notification's deduplication key. A query from a peer is compared with
   * thousands of these keys, so they are computed only once.
   */
  readonly #deliveryKeys = new WeakMap<EventNotification, DeliveryKey>()
  /**
   * Deduplication keys of notifications that this member learned of from a peer. They prevent a
   * duplicate if this member later observes the same event itself.
   */
  readonly #adopted = new Map<string, DeliveryKey>()
  readonly #start: number
  #webhook: WebhookConfig
  #accepts: ReturnType<typeof eventFilter>
  #phase: Phase = 'idle'
  /**
   * The time until which the webhook's `Retry-After` header forbids another request. Other members
   * must not take over before then.
   */
  #throttledUntil = 0
  /** Since when notifications have been pending without any member delivering one. */
  #stalledSince = 0
  #queryAt = 0
  #queryMs = QUERY_MS
  #sent = 0
  #failed = 0
  #sentAt = 0
  #lastError: WebhookFailure | undefined
  #lastTest: WebhookTest | undefined

  /**
   * `restored` holds the notifications that were pending at the last shutdown, by sequence number.
   */
  constructor(
    webhook: WebhookConfig,
    deps: WebhookSenderDeps,
    restored?: ReadonlyMap<number, EventNotification>,
  ) {
    this.#webhook = webhook
    this.#accepts = eventFilter(webhook)
    this.#deps = deps
    this.#start = deps.clock.wall()
    this.#store = new OutboxStore(deps.copy, webhook.name, restored)
    this.#coordinator = new DeliveryCoordinator(deps, {
      name: webhook.name,
      deliveryKeyOf: (notification) => this.#deliveryKeyOf(notification),
      onDelivered: (delivered) => this.onDelivered(delivered),
    })
    const now = deps.clock.now()
    this.#stalledSince = now
    for (const notification of restored?.values() ?? []) this.#outbox.add(notification, now)
    this.#warnOfTemplate()
  }

  get stats(): WebhookStats {
    const { dropped, waiting } = this.#outbox
    const name = this.#webhook.name
    const sent = this.#sent
    const failed = this.#failed
    const fault =
      this.#webhook.isOff === true
        ? { at: this.#start, text: WEBHOOK_DISABLED_MESSAGE }
        : this.#lastError
    const { offCause } = this.#webhook
    const sentAt = this.#sentAt
    const lastTest = this.#lastTest
    return { name, sent, failed, dropped, waiting, sentAt, fault, lastTest, offCause }
  }

  /**
   * Applies new settings for the same webhook. Retries early if the URL, secret or template
   * changed.
   */
  reconfigure(webhook: WebhookConfig): void {
    const mayBeFixed = !sendsSameRequests(this.#webhook, webhook)
    if (mayBeFixed || webhook.isOff === true) this.#lastTest = undefined
    this.#webhook = webhook
    this.#accepts = eventFilter(webhook)
    if (!mayBeFixed) return
    this.#outbox.retryNow(this.#deps.clock.now())
    this.#throttledUntil = 0
    this.#warnOfTemplate()
  }

  /** Remembers a test of `tested`, unless the webhook was changed while the test ran. */
  recordTest(tested: WebhookConfig, test: WebhookTest): void {
    if (sendsSameRequests(this.#webhook, tested)) this.#lastTest = test
  }

  /** Ends the pause after a failed delivery, unless the receiver has asked for that pause. */
  retryNow(): void {
    const now = this.#deps.clock.now()
    if (now >= this.#throttledUntil) this.#outbox.retryNow(now)
  }

  /** Deletes the stored notifications after the webhook has been removed. */
  discard(): void {
    this.#store.clear()
  }

  add(notification: EventNotification): void {
    if (!this.#accepts(notification) || this.#isDuplicate(notification)) return
    const now = this.#deps.clock.now()
    this.#enqueue(notification, now)
    this.#queryMs = QUERY_MS
    this.#queryAt = now + QUERY_MS
  }

  /**
   * Queues reminders for services that are still down, at most `NOTIFICATION_BATCH_MAX` of them.
   * The rest can be omitted, because each webhook message also states the total number of down
   * services.
   */
  remind(times: Parameters<typeof dueReminders>[2]): void {
    const everyMs = parseReminderInterval(this.#webhook.remind) ?? 0
    if (everyMs === 0) return
    const reminders = Iterator.from(dueReminders(this.#deps.currentOutages(), everyMs, times))
    for (const reminder of reminders.filter(this.#accepts).take(NOTIFICATION_BATCH_MAX))
      this.add(reminder)
  }

  /**
   * Delivers pending notifications, or queries whether a peer has delivered them. `rank` is this
   * member's position in the failover order: the member delivers only after notifications have been
   * stuck for `rank * FAILOVER_MS`.
   */
  tick(rank: number): void {
    if (this.#phase !== 'idle' || this.#outbox.waiting === 0) return
    const now = this.#deps.clock.now()
    const mayDeliver =
      this.#webhook.isOff !== true && now - this.#stalledSince >= rank * FAILOVER_MS
    // A chat message has a few names and a count, so one message can cover everything.
    const max = this.#webhook.template === 'json' ? NOTIFICATION_BATCH_MAX : OUTBOX_SIZE_MAX
    const batch = mayDeliver ? this.#outbox.nextBatch(now, max) : undefined
    if (batch !== undefined) void this.#runRound('claiming', () => this.#send(batch))
    else if (!mayDeliver && now >= this.#queryAt) {
      this.#queryAt = now + this.#queryMs
      this.#queryMs = Math.min(QUERY_MAX_MS, 2 * this.#queryMs)
      void this.#runRound('syncing', () =>
        this.#coordinator.checkUndelivered(
          this.#outbox.notifications.slice(0, NOTIFICATION_BATCH_MAX),
        ),
      )
    }
  }

  /**
   * Returns the delivery status of each notification in a peer's query. Notifications that this
   * member does not have yet are added to its outbox.
   */
  onPeerQuery(
    notifications: readonly EventNotification[],
    peer: string,
  ): readonly DeliveryStatus[] {
    const isFirst = (this.#deps.queries?.self ?? '') < peer
    const hasClaim = this.#phase === 'posting' || (this.#phase === 'claiming' && isFirst)
    const isThrottled = this.#deps.clock.now() < this.#throttledUntil
    // The same event may be queued several times while the webhook is failing.
    const held = Map.groupBy(this.#pendingKeys(), ({ key }) => key)
    return notifications.map((notification) => {
      const delivery = this.#deliveryKeyOf(notification)
      if (this.#delivered.has(delivery)) return STATUS.delivered
      const matching = held.get(delivery.key) ?? []
      if (!matching.some((other) => isSameDelivery(other, delivery))) this.#adopt(notification)
      if (isThrottled) return STATUS.delivering
      return hasClaim && matching.length > 0 ? STATUS.delivering : STATUS.undelivered
    })
  }

  /** Records notifications as delivered by any member and removes them from the outbox. */
  onDelivered(notifications: readonly EventNotification[]): void {
    if (notifications.length > 0) this.#stalledSince = this.#deps.clock.now()
    const deliveries = notifications.map((notification) => this.#deliveryKeyOf(notification))
    this.#delivered.add(deliveries)
    const keys = new Set(deliveries.map(({ key }) => key))
    const isDelivered = (notification: EventNotification): boolean => {
      const delivery = this.#deliveryKeyOf(notification)
      return keys.has(delivery.key) && this.#delivered.has(delivery)
    }
    const delivered = new Set(this.#outbox.notifications.filter(isDelivered))
    this.#outbox.remove(delivered)
    this.#store.remove(delivered)
  }

  #enqueue(notification: EventNotification, now: number): void {
    if (this.#outbox.waiting === 0) this.#stalledSince = now
    this.#store.add(notification)
    const dropped = this.#outbox.add(notification, now)
    if (dropped !== undefined) this.#store.remove([dropped])
  }

  #pendingKeys(): readonly DeliveryKey[] {
    return this.#outbox.notifications.map((notification) => this.#deliveryKeyOf(notification))
  }

  #deliveryKeyOf(notification: EventNotification): DeliveryKey {
    const cached = this.#deliveryKeys.get(notification)
    if (cached !== undefined) return cached
    const { clock } = this.#deps
    // Use monotonic time, so that events after a wall-clock reset still count as new.
    const delivery = deliveryKeyOf(notification, notification.at - clock.wall() + clock.now())
    this.#deliveryKeys.set(notification, delivery)
    return delivery
  }

  /**
   * Queues a notification learned from a peer, and remembers it so that it is not queued twice if
   * this member observes the same event later.
   */
  #adopt(notification: EventNotification): void {
    const delivery = this.#deliveryKeyOf(notification)
    this.#enqueue(notification, this.#deps.clock.now())
    this.#adopted.set(delivery.key, delivery)
    evictOldest(this.#adopted, NOTIFICATION_BATCH_MAX)
  }

  /**
   * Returns true if the notification was already delivered, or was already queued after a peer
   * reported the same event.
   */
  #isDuplicate(notification: EventNotification): boolean {
    if (this.#deps.queries === undefined) return false
    const delivery = this.#deliveryKeyOf(notification)
    const adopted = this.#adopted.get(delivery.key)
    return (
      this.#delivered.has(delivery) || (adopted !== undefined && isSameDelivery(adopted, delivery))
    )
  }

  async #runRound(first: Phase, work: () => Promise<unknown>): Promise<void> {
    this.#phase = first
    await work()
    this.#phase = 'idle'
  }

  async #send(batch: NotificationBatch): Promise<void> {
    const areNew = await this.#coordinator.checkUndelivered(batch.notifications)
    // Any remaining notifications are sent at the next tick.
    if (!areNew) return
    const { webhooks, clock, telemetry } = this.#deps
    const webhook = this.#webhook
    const { sender: server, consoleUrl } = webhooks
    const id = `msg_${md5([server, this.#start, webhook.name, batch.number].join('\n'))}`
    const { notifications } = batch
    const message = { id, server, consoleUrl, notifications, down: this.#countDown() }
    this.#phase = 'posting'
    const response = await webhooks.post(
      buildWebhookRequest(webhook, message, clock.wall()),
      webhook.networks,
      webhook,
    )
    this.#phase = 'syncing'
    const error = deliveryError(webhook, response)
    if (error === undefined) {
      if (this.#outbox.failures > 0) telemetry.event('info', 'notify_works', { hook: webhook.name })
      this.#sent++
      this.#sentAt = clock.wall()
      this.#lastError = undefined
      const obsolete = this.#outbox.markDelivered(clock.now())
      this.#store.remove(batch.notifications)
      await Promise.all([
        this.#announceDelivered(batch.notifications),
        this.#giveUp(
          obsolete,
          'the webhook rejected this event, and a later event has superseded it',
        ),
      ])
    } else {
      this.#failed++
      this.#lastError = { at: clock.wall(), text: redactedDeliveryError(webhook, response) ?? '' }
      const now = clock.now()
      const delayMs = requestedDelayMs(response)
      this.#throttledUntil = now + delayMs
      let expired: readonly EventNotification[] = []
      if (isMessageRejected(webhook, response)) expired = this.#outbox.rejected(now, delayMs)
      else this.#outbox.markFailed(now, delayMs)
      const { failures: attempts } = this.#outbox
      telemetry.event('warn', 'notify_failed', { hook: webhook.name, message: error, attempts })
      await this.#giveUp(expired, error)
    }
  }

  async #giveUp(notifications: readonly EventNotification[], message: string): Promise<void> {
    if (notifications.length === 0) return
    this.#store.remove(notifications)
    const fields = { hook: this.#webhook.name, message, events: notifications.length }
    this.#deps.telemetry.event('warn', 'notify_given_up', fields)
    await this.#announceDelivered(notifications)
  }

  #warnOfTemplate(): void {
    const message = templateWarning(this.#webhook)
    if (message === undefined) return
    const fields = { hook: this.#webhook.name, message }
    this.#deps.telemetry.event('warn', 'notify_template_mismatch', fields)
  }

  #countDown(): number | undefined {
    if (!this.#webhook.events.includes('service_down')) return undefined
    const outages = Iterator.from(this.#deps.currentOutages()).filter(this.#accepts)
    return new Set(outages.map(({ namespace, group, name }) => `${namespace}\n${group}\n${name}`))
      .size
  }

  #announceDelivered(notifications: readonly EventNotification[]): Promise<void> {
    this.#delivered.add(notifications.map((notification) => this.#deliveryKeyOf(notification)))
    return this.#coordinator.announce(notifications)
  }
}

function sendsSameRequests(a: WebhookConfig, b: WebhookConfig): boolean {
  return a.url === b.url && a.secret === b.secret && a.template === b.template
}
