import type { EventNotification } from '../../core/notify/notification.ts'
import { outboxKey, encodeNotification } from '../../core/notify/storage-format.ts'
import type { EphemeralStore } from '../ports.ts'

/**
 * Persists one webhook's pending notifications on this member's disk; `WebhookOutbox` limits their
 * number. The replicated store is not used, because a loss of quorum would then block notifications
 * just when they matter most.
 */
export class OutboxStore {
  readonly #store: Pick<EphemeralStore, 'put'>
  readonly #webhook: string
  readonly #numbers = new Map<EventNotification, number>()
  #next = 1

  /** `restored` holds the notifications left by the previous process, by sequence number. */
  constructor(
    store: Pick<EphemeralStore, 'put'>,
    webhook: string,
    restored: ReadonlyMap<number, EventNotification> = new Map(),
  ) {
    this.#store = store
    this.#webhook = webhook
    for (const [number, notification] of restored) {
      this.#numbers.set(notification, number)
      this.#next = Math.max(this.#next, number + 1)
    }
  }

  add(notification: EventNotification): void {
    const number = this.#next++
    this.#numbers.set(notification, number)
    this.#store.put(outboxKey({ webhook: this.#webhook, number }), () =>
      encodeNotification(notification),
    )
  }

  remove(notifications: Iterable<EventNotification>): void {
    for (const notification of notifications) {
      const number = this.#numbers.get(notification)
      if (number === undefined) continue
      this.#numbers.delete(notification)
      this.#store.put(outboxKey({ webhook: this.#webhook, number }), undefined)
    }
  }

  clear(): void {
    this.remove([...this.#numbers.keys()])
  }
}
