import { asObjects, asObject, parseJson, asString } from '../../kernel/json.ts'

/** Delivery statistics of one webhook since startup. */
export interface WebhookStats {
  readonly name: string
  readonly sent: number
  /** The number of failed delivery attempts. */
  readonly failed: number
  /** The number of notifications dropped without delivery. */
  readonly dropped: number
  readonly waiting: number
  /** Wall-clock time of the last successful delivery, or 0 if there was none. */
  readonly sentAt: number
  /** The latest error since the last successful delivery, if any. */
  readonly fault: WebhookFailure | undefined
  /** The latest test message. Tests carry no notification, so the fields above omit them. */
  readonly lastTest?: WebhookTest | undefined
  /** Why this server has disabled the webhook, if it has. */
  readonly offCause?: string | undefined
}

export interface WebhookFailure {
  /** Wall-clock time of the failed delivery. */
  readonly at: number
  readonly text: string
}

export interface WebhookTest {
  /** Wall-clock time at which the test ended. */
  readonly at: number
  /** The error, or undefined if the receiver accepted the message. */
  readonly fault: string | undefined
}

export function encodeWebhookStats(stats: readonly WebhookStats[]): string {
  return JSON.stringify(stats)
}

/** Parses a peer's webhook statistics leniently, because the peer may run another version. */
export function parseWebhookStats(text: string): readonly WebhookStats[] {
  return asObjects(parseJson(text)).map((json) => {
    const { name, fault, lastTest } = json
    const numberOf = (key: string): number => Number(json[key]) || 0
    const { at, text: message } = asObject(fault)
    return {
      name: asString(name),
      sent: numberOf('sent'),
      failed: numberOf('failed'),
      dropped: numberOf('dropped'),
      waiting: numberOf('waiting'),
      sentAt: numberOf('sentAt'),
      fault: fault === undefined ? undefined : { at: Number(at) || 0, text: asString(message) },
      lastTest: lastTest === undefined ? undefined : parseWebhookTest(lastTest),
    }
  })
}

function parseWebhookTest(value: unknown): WebhookTest {
  const { at, fault } = asObject(value)
  return { at: Number(at) || 0, fault: fault === undefined ? undefined : asString(fault) }
}

/**
 * Merges the statistics of all members by webhook. `sent` and `failed` are summed. `waiting` and
 * `dropped` use the maximum, because every member queues the same notifications.
 */
export function mergeWebhookStats(
  members: readonly (readonly WebhookStats[])[],
): ReadonlyMap<string, WebhookStats> {
  const all = new Map<string, WebhookStats>()
  for (const stats of members.flat()) {
    const before = all.get(stats.name)
    all.set(stats.name, before === undefined ? stats : merge(before, stats))
  }
  return all
}

function merge(a: WebhookStats, b: WebhookStats): WebhookStats {
  const sentAt = Math.max(a.sentAt, b.sentAt)
  const latest = (a.fault?.at ?? 0) > (b.fault?.at ?? 0) ? a.fault : b.fault
  return {
    name: a.name,
    sent: a.sent + b.sent,
    failed: a.failed + b.failed,
    dropped: Math.max(a.dropped, b.dropped),
    waiting: Math.max(a.waiting, b.waiting),
    sentAt,
    fault: latest === undefined || latest.at < sentAt ? undefined : latest,
    lastTest: (a.lastTest?.at ?? 0) > (b.lastTest?.at ?? 0) ? a.lastTest : b.lastTest,
  }
}
