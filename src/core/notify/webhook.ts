import { matchesGlob, parseGlob, type Glob } from '../../kernel/glob.ts'
import type { EventNotification, NotificationEvent } from './notification.ts'

/** The payload formats that a webhook can use. */
export const WEBHOOK_TEMPLATES = ['json', 'slack', 'dingtalk', 'feishu', 'wecom'] as const
export type TemplateName = (typeof WEBHOOK_TEMPLATES)[number]

/** Maximum length of a webhook URL in characters. */
const URL_MAX = 2_048
export const WEBHOOK_PATTERN_MAX = 700

/** How a webhook is reached. Only the settings file can set these fields. */
export interface WebhookTransport {
  /** The CA certificates to trust, in PEM format. If absent or empty, the default CAs are used. */
  readonly ca?: string
  /** The URL of an HTTP proxy. If absent or empty, the connection is direct. */
  readonly proxy?: string
  /** True if a host name that this server cannot resolve is passed to the proxy unchecked. */
  readonly proxyResolves?: boolean
}

/** A webhook endpoint and the events that it subscribes to. */
export interface WebhookConfig extends WebhookTransport {
  readonly name: string
  readonly url: string
  readonly template: TemplateName
  /** The signing secret. If empty, messages are not signed. */
  readonly secret: string
  /** True if the secret or CA file cannot be read. Messages stay queued until it can. */
  readonly isOff?: boolean
  /** The error that caused `isOff`, which names the file. */
  readonly offCause?: string
  readonly events: readonly NotificationEvent[]
  /** Namespace IDs to notify about. Empty means all. */
  readonly namespaces: readonly string[]
  /** Globs for the service and config names to notify about. Empty means all. */
  readonly names: readonly string[]
  /** Interval of reminders about a service that stays down, such as `4h`, or `off`. */
  readonly remind: string
  /** The networks in which the webhook's address must lie. */
  readonly networks: readonly string[]
}

export function isWebhookUrl(text: string): boolean {
  const protocol = URL.parse(text)?.protocol
  return (protocol === 'http:' || protocol === 'https:') && text.length <= URL_MAX
}

/**
 * Returns a predicate for the notifications that a webhook subscribes to. Member events bypass the
 * namespace and name filters.
 */
export function eventFilter({
  events,
  namespaces,
  names,
}: Pick<WebhookConfig, 'events' | 'namespaces' | 'names'>): (
  notification: EventNotification,
) => boolean {
  const patterns = names.map(parseGlob)
  return (notification) => {
    if (!events.includes(notification.event)) return false
    if (notification.namespace === '') return true
    if (namespaces.length > 0 && !namespaces.includes(notification.namespace)) return false
    const grouped = `${notification.group}@@${notification.name}`
    const isNamed = (pattern: Glob | undefined): boolean =>
      matchesGlob(notification.name, pattern) || matchesGlob(grouped, pattern)
    return patterns.length === 0 || patterns.some(isNamed)
  }
}
