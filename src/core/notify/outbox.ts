import type { EventNotification } from './notification.ts'

/** Delay before sending, so that related notifications go into one message. */
const GATHER_MS = 2_000
/** Pause between two messages. Chat services accept about 20 per minute. */
const PAUSE_MS = 5_000
/** Initial retry delay. It doubles after each failure. */
const RETRY_MS = 5_000
const RETRY_MAX_MS = 300_000
/** How long an individually rejected notification is retried, in ms. */
const GIVE_UP_MS = 50 * 60_000
/** Maximum number of notifications per message, for formats that list every notification. */
export const NOTIFICATION_BATCH_MAX = 500
/** Maximum number of queued notifications. The oldest is dropped first. */
export const OUTBOX_SIZE_MAX = 10_000

/** Notifications that are sent in one message. */
export interface NotificationBatch {
  /** Sequence number within the outbox. It stays the same across retries. */
  readonly number: number
  readonly notifications: readonly EventNotification[]
}

/** Retry state of a notification that the webhook rejected in a message of its own. */
interface Rejection {
  /** The sequence number of the rejected message. */
  readonly number: number
  /** The time of the first rejection. */
  readonly since: number
}

/**
 * Queues one webhook's notifications and schedules their delivery. If the webhook rejects a
 * message, the message is halved repeatedly to find the notifications that cause the rejection.
 * Those are set aside and retried one at a time while nothing else is queued.
 */
export class WebhookOutbox {
  #waiting: EventNotification[] = []
  /** The batch being sent. It is retried unchanged until delivered. */
  #batch: NotificationBatch | undefined
  /**
   * Batches that came from splitting a rejected message in half, oldest first. They are sent before
   * the notifications in `#waiting`.
   */
  #parts: (readonly EventNotification[])[] = []
  /** Individually rejected notifications, oldest first, including any being retried. */
  readonly #rejected = new Map<EventNotification, Rejection>()
  /** Rejected notifications still to be retried in the current pass over `#rejected`. */
  #round: EventNotification[] = []
  #roundAt = 0
  #next = 1
  #dueAt = 0
  #failures = 0
  #dropped = 0
  /** The notifications of rejected batches after which the webhook has accepted another one. */
  readonly #overtaken = new WeakSet<EventNotification>()

  get waiting(): number {
    const batch = this.#isRetrying ? [] : (this.#batch?.notifications ?? [])
    const inParts = this.#parts.reduce((sum, part) => sum + part.length, 0)
    return this.#rejected.size + batch.length + inParts + this.#waiting.length
  }

  /**
   * Number of notifications dropped because the queue overflowed or the webhook kept rejecting
   * them.
   */
  get dropped(): number {
    return this.#dropped
  }

  /** Number of failed attempts since the last successful delivery. */
  get failures(): number {
    return this.#failures
  }

  /** All undelivered notifications, oldest first. */
  get notifications(): readonly EventNotification[] {
    const batch = this.#isRetrying ? [] : (this.#batch?.notifications ?? [])
    return [...this.#rejected.keys(), ...batch, ...this.#parts.flat(), ...this.#waiting]
  }

  get #isRetrying(): boolean {
    const first = this.#batch?.notifications[0]
    return first !== undefined && this.#rejected.has(first)
  }

  /** Queues a notification. If the queue overflows, drops and returns the oldest one. */
  add(notification: EventNotification, now: number): EventNotification | undefined {
    if (this.waiting === this.#rejected.size) this.#dueAt = Math.max(this.#dueAt, now + GATHER_MS)
    this.#waiting.push(notification)
    if (this.#waiting.length <= OUTBOX_SIZE_MAX) return undefined
    this.#dropped++
    return this.#waiting.shift()
  }

  /**
   * Returns the batch to send now, with at most `max` notifications, or undefined if none is due.
   */
  nextBatch(now: number, max: number = NOTIFICATION_BATCH_MAX): NotificationBatch | undefined {
    if (this.waiting === 0 || now < this.#dueAt) return undefined
    if (this.#batch !== undefined) return this.#batch
    const notices = this.#parts.shift() ?? this.#waiting.splice(0, max)
    this.#batch =
      notices.length > 0 ? { number: this.#next++, notifications: notices } : this.#nextRetry(now)
    return this.#batch
  }

  /**
   * Marks the batch as delivered. Drops and returns the older rejected notifications that it makes
   * obsolete, because a stale "down" must not follow "up".
   */
  markDelivered(now: number): readonly EventNotification[] {
    for (const notice of [...this.#rejected.keys(), ...this.#parts.flat()])
      this.#overtaken.add(notice)
    const obsolete = this.#settle(this.#batch?.notifications ?? [])
    this.#batch = undefined
    this.#failures = 0
    // Full batches are sent back to back, so that new notifications do not wait behind 10,000
    // others.
    this.#dueAt = this.#waiting.length >= NOTIFICATION_BATCH_MAX ? now : now + PAUSE_MS
    return this.#giveUp(obsolete)
  }

  /** Records a failure unrelated to the batch's content. The batch is retried unchanged. */
  markFailed(now: number, minDelayMs = 0): void {
    const pauseMs = RETRY_MS * 2 ** Math.min(this.#failures++, 10)
    this.#dueAt = now + Math.max(minDelayMs, Math.min(RETRY_MAX_MS, pauseMs))
  }

  /**
   * Records that the webhook rejected the batch because of its content. Returns the notifications
   * that are dropped because they have been rejected for too long.
   */
  rejected(now: number, minDelayMs = 0): readonly EventNotification[] {
    const { number = 0, notifications = [] } = this.#batch ?? {}
    const [first] = notifications
    this.#batch = undefined
    this.#failures++
    this.#dueAt = now + Math.max(minDelayMs, PAUSE_MS)
    if (notifications.length > 1) {
      const half = Math.ceil(notifications.length / 2)
      this.#parts.unshift(notifications.slice(0, half), notifications.slice(half))
    } else if (first !== undefined) {
      const { since } = this.#rejected.getOrInsert(first, { number, since: now })
      // Waiting for the time since the first rejection doubles the delay on each retry.
      this.#roundAt = now + Math.min(RETRY_MAX_MS, now - since)
    }
    const expired = [...this.#rejected].filter(([, { since }]) => now - since >= GIVE_UP_MS)
    // The last one stays until the webhook accepts something, so that its failure stays known.
    const [latest] = expired.at(-1) ?? []
    if (expired.length === this.#rejected.size && latest && !this.#overtaken.has(latest))
      expired.pop()
    return this.#giveUp(expired.map(([notice]) => notice))
  }

  /** Makes a failed batch due immediately. */
  retryNow(now: number): void {
    if (this.#failures > 0) this.#dueAt = now
    this.#round = []
    this.#roundAt = now
  }

  /** Removes notifications that another member has delivered. */
  remove(delivered: ReadonlySet<EventNotification>): void {
    const isLeft = (notification: EventNotification): boolean => !delivered.has(notification)
    this.#waiting = this.#waiting.filter(isLeft)
    this.#parts = this.#parts.map((part) => part.filter(isLeft)).filter((part) => part.length > 0)
    for (const notice of delivered) this.#rejected.delete(notice)
    const left = this.#batch?.notifications.filter(isLeft)
    if (left === undefined || left.length === this.#batch?.notifications.length) return
    // The remainder is a different message and gets a new number.
    this.#batch = left.length === 0 ? undefined : { number: this.#next++, notifications: left }
  }

  #nextRetry(now: number): NotificationBatch | undefined {
    if (this.#round.length === 0 && now >= this.#roundAt) this.#round = [...this.#rejected.keys()]
    const notice = this.#round.shift()
    const rejection = notice && this.#rejected.get(notice)
    return notice && rejection && { number: rejection.number, notifications: [notice] }
  }

  /**
   * Updates `#rejected` after a successful delivery, removing the delivered notification if it was
   * a retry. Returns the older rejected notifications that are now obsolete, because they concern
   * the same service, instance, member or config.
   */
  #settle(delivered: readonly EventNotification[]): readonly EventNotification[] {
    if (this.#rejected.size === 0) return []
    const subjects = new Set(delivered.map(subjectOf))
    const obsolete: EventNotification[] = []
    for (const notice of this.#rejected.keys()) {
      if (notice === delivered[0]) {
        this.#rejected.delete(notice)
        break
      }
      if (subjects.has(subjectOf(notice))) obsolete.push(notice)
    }
    return obsolete
  }

  #giveUp(notices: readonly EventNotification[]): readonly EventNotification[] {
    for (const notice of notices) this.#rejected.delete(notice)
    this.#dropped += notices.length
    return notices
  }
}

/** Identifies the service, instance, member or config that a notification is about. */
function subjectOf(notification: EventNotification): string {
  const { event, namespace, group, name, extraName, instance, reason } = notification
  const [kind] = event.split('_')
  if (kind === 'role') return [kind, namespace, group, name, reason].join('\n')
  return [kind, namespace, group, name, extraName, instance?.ip, instance?.port].join('\n')
}
