import { shiftNotification, type EventNotification } from '../../core/notify/notification.ts'
import { NOTIFICATION_BATCH_MAX } from '../../core/notify/outbox.ts'
import {
  decodeDeliveryStatuses,
  encodeDeliveryMessage,
  STATUS,
  type DeliveryKey,
  type DeliveryStatus,
} from '../../core/notify/delivery-log.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock } from '../ports.ts'

/** Cluster query topic for coordinating webhook deliveries. */
export const DELIVERY_TOPIC = 'notify'

interface CoordinatorDeps {
  readonly clock: Pick<EngineClock, 'now'>
  /** The channel for cluster queries. Undefined on a standalone server. */
  readonly queries: Pick<ClusterQueries, 'query' | 'self'> | undefined
}

/** The local sender whose deliveries are coordinated with peers. */
interface CoordinatedSender {
  readonly name: string
  readonly deliveryKeyOf: (notification: EventNotification) => DeliveryKey
  readonly onDelivered: (delivered: readonly EventNotification[]) => void
}

/**
 * Keeps several members from delivering the same notification to one webhook. Before a delivery, a
 * member asks its peers whether one has delivered it, or is about to. Afterwards, it tells them.
 */
export class DeliveryCoordinator {
  readonly #deps: CoordinatorDeps
  readonly #sender: CoordinatedSender

  constructor(deps: CoordinatorDeps, sender: CoordinatedSender) {
    this.#deps = deps
    this.#sender = sender
  }

  /**
   * Notifies peers that these notifications were delivered or abandoned, so that they drop their
   * copies. A peer that misses the message finds out when it next queries the cluster.
   */
  async announce(notifications: readonly EventNotification[]): Promise<void> {
    const { queries } = this.#deps
    const broadcast = async (batch: readonly EventNotification[]): Promise<void> => {
      await queries?.query(DELIVERY_TOPIC, this.#encode(batch, true)).catch(ignoreOverload)
    }
    await Promise.all(toBatches(notifications).map(broadcast))
  }

  /** Members' clocks differ, so a message gives each event's time relative to its sending. */
  #encode(notifications: readonly EventNotification[], isAnnouncement: boolean): string {
    const now = this.#deps.clock.now()
    const aged = notifications.map((notification) =>
      shiftNotification(
        notification,
        this.#sender.deliveryKeyOf(notification).at - now - notification.at,
      ),
    )
    const by = this.#deps.queries?.self ?? ''
    return encodeDeliveryMessage({
      by,
      hook: this.#sender.name,
      notices: aged,
      isNews: isAnnouncement,
    })
  }

  /**
   * Queries peers about the notifications and removes the ones already delivered from the local
   * outbox. Returns true if no peer has delivered, or is delivering, any of them.
   */
  async checkUndelivered(notifications: readonly EventNotification[]): Promise<boolean> {
    const results = await Promise.all(
      toBatches(notifications).map((batch) => this.#checkBatch(batch)),
    )
    return results.every(Boolean)
  }

  async #checkBatch(notifications: readonly EventNotification[]): Promise<boolean> {
    const { queries } = this.#deps
    if (queries === undefined) return true
    const replies = await queries
      .query(DELIVERY_TOPIC, this.#encode(notifications, false))
      .catch(ignoreOverload)
    if (replies === undefined) return false
    const statuses = replies.answers.map(decodeDeliveryStatuses)
    const isAnywhere = (status: DeliveryStatus, i: number): boolean =>
      statuses.some((reply) => reply[i] === status)
    const delivered = notifications.filter((_, i) => isAnywhere(STATUS.delivered, i))
    this.#sender.onDelivered(delivered)
    return delivered.length === 0 && !notifications.some((_, i) => isAnywhere(STATUS.delivering, i))
  }
}

/**
 * Error handler that ignores a cluster query rejected as `overloaded`, because the query is retried
 * later. Rethrows unexpected errors.
 */
function ignoreOverload(error: unknown): undefined {
  if (!(error instanceof CairnError)) throw error
}

/** Splits notifications into batches that each fit one peer message. */
function toBatches(
  notifications: readonly EventNotification[],
): readonly (readonly EventNotification[])[] {
  const count = Math.ceil(notifications.length / NOTIFICATION_BATCH_MAX)
  return Array.from({ length: count }, (_, part) => {
    return notifications.slice(part * NOTIFICATION_BATCH_MAX, (part + 1) * NOTIFICATION_BATCH_MAX)
  })
}
