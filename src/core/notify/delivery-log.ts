import { md5 } from '../../kernel/hash.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import { asObjects, asObject, parseJson, asString, asStrings } from '../../kernel/json.ts'
import { FLAP_QUIET_MS } from './flap-detector.ts'
import {
  shiftNotification,
  type EventNotification,
  type NotificationEvent,
} from './notification.ts'
import { readNotification } from './storage-format.ts'

/** Maximum time between different members' observations of the same event. */
const SKEW_MS = 15_000
/** Maximum number of remembered deliveries, at about 150 bytes each. */
const ENTRIES_MAX = 20_000

/** Identifies a notification for deduplication across members. Times are monotonic. */
export interface DeliveryKey {
  readonly key: string
  readonly at: number
  /**
   * Earliest event time that counts as the same event. The notification is a duplicate if one with
   * the same key was delivered for an event at or after this time.
   */
  readonly from: number
  /**
   * Key of the opposite event, such as `service_up` for `service_down`. If the opposite event was
   * delivered more recently, this notification is not a duplicate.
   */
  readonly end?: string | undefined
}

/** What a member can say about a notification, with the words that peers exchange for it. */
export const STATUS = { delivered: 'said', delivering: 'busy', undelivered: 'no' } as const
const STATUSES = Object.values(STATUS)
export type DeliveryStatus = (typeof STATUSES)[number]

// Members exchange these messages as JSON, and may run different versions.

/** A message between members about deliveries to a webhook. */
export interface DeliveryMessage {
  readonly by: string
  readonly hook: string
  /** The notifications, with times relative to now because members' clocks may differ. */
  readonly notices: readonly EventNotification[]
  /** True if the message announces a delivery, false if it queries the delivery status. */
  readonly isNews: boolean
}

export function encodeDeliveryMessage(message: DeliveryMessage): string {
  return JSON.stringify(message)
}

/**
 * Decodes a delivery message. Relative times are converted using the local wall-clock time `wall`.
 */
export function decodeDeliveryMessage(text: string, wall: number): DeliveryMessage {
  const { by, hook, notices, isNews } = asObject(parseJson(text))
  return {
    by: asString(by),
    hook: asString(hook),
    notices: asObjects(notices)
      .flatMap(readNotification)
      .map((notification) => shiftNotification(notification, wall)),
    isNews: isNews === true,
  }
}

export function encodeDeliveryStatuses(statuses: readonly DeliveryStatus[]): string {
  return JSON.stringify(statuses)
}

export function decodeDeliveryStatuses(text: string): readonly DeliveryStatus[] {
  return asStrings(parseJson(text)).map(
    (value) => STATUSES.find((status) => status === value) ?? STATUS.undelivered,
  )
}

const OPPOSITE_EVENTS: Readonly<Partial<Record<NotificationEvent, NotificationEvent>>> = {
  service_down: 'service_up',
  service_up: 'service_down',
  role_conflict: 'role_conflict_ended',
  role_conflict_ended: 'role_conflict',
  member_lost: 'member_back',
  member_back: 'member_lost',
}

/** The events that members may observe further apart than `SKEW_MS`. */
const SAME_EVENT_MS: Readonly<Partial<Record<NotificationEvent, number>>> = {
  // A member that restarted in the meantime counts flaps from zero.
  instance_flapping: FLAP_QUIET_MS - SKEW_MS,
  // The key has the term, which recurs only if the service is deleted and created again.
  primary_changed: 3_600_000,
}

/** Returns the deduplication key of a notification whose monotonic time is `at`. */
export function deliveryKeyOf(notification: EventNotification, at: number): DeliveryKey {
  const key = keyOf(notification)
  const sameMs = SAME_EVENT_MS[notification.event] ?? SKEW_MS
  if (notification.isOld !== true) return { key, at, from: at - sameMs }
  const end = OPPOSITE_EVENTS[notification.event]
  return { key, at, from: -Infinity, end: end && keyOf({ ...notification, event: end }) }
}

/** Returns true if two members' keys refer to the same event. */
export function isSameDelivery(a: DeliveryKey, b: DeliveryKey): boolean {
  return a.key === b.key && Math.abs(a.at - b.at) < SKEW_MS
}

function keyOf({ event, namespace, group, name, instance, version }: EventNotification): string {
  return md5([event, namespace, group, name, instance?.ip, instance?.port, version].join('\n'))
}

/** Records the notifications delivered to one webhook, so that members do not send duplicates. */
export class DeliveryLog {
  /** Time of the last delivered notification, by key. */
  readonly #deliveredAt = new Map<string, number>()

  add(keys: readonly DeliveryKey[]): void {
    for (const { key, at } of keys) {
      const previous = this.#deliveredAt.get(key) ?? -Infinity
      this.#deliveredAt.delete(key)
      this.#deliveredAt.set(key, Math.max(previous, at))
    }
    evictOldest(this.#deliveredAt, ENTRIES_MAX)
  }

  /**
   * Returns true if the notification was already delivered. A delivered notification with the same
   * key but a later time also counts, because notifications are sent in order.
   */
  has({ key, from, end = '' }: DeliveryKey): boolean {
    const at = this.#deliveredAt.get(key)
    return at !== undefined && at >= from && at >= (this.#deliveredAt.get(end) ?? -Infinity)
  }
}
