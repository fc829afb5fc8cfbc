import { describeCause } from '../routing/cause.ts'
import type { InstanceCause } from '../routing/reasons.ts'
import type { EventNotification, NotificationEvent } from './notification.ts'
import { formatAddress } from '../../kernel/address.ts'
import { describeStatusReasons } from '../routing/status-reasons.ts'

/** Maximum length of a name in a chat message. */
const NAME_MAX = 100
/** Maximum number of notifications listed individually in one chat message. */
const LINES_MAX = 20

/** The causes of the notifications that an older release queued, by their `reason`. */
const CAUSE_BY_REASON: Readonly<Record<string, InstanceCause>> = {
  silent: 'silent',
  expired: 'silent',
  unheard: 'disconnected',
  disconnected: 'disconnected',
  checks_failed: 'check_failed',
  deregistered: 'deregistered',
}

const TEXTS: Readonly<Record<NotificationEvent, (item: EventNotification) => string>> = {
  service_down: (item) => {
    const state =
      item.since === undefined
        ? 'has no healthy instance'
        : `has had no healthy instance since ${minuteOf(item.since)}`
    const last = item.trigger === undefined ? '' : ` (last: ${addressText(item.trigger)})`
    const author = item.by === undefined ? '' : `,${authorOf(item)}`
    const detail = statusDetail(item) ?? `${last}${causeText(item)}`
    return `${dnsNameOf(item)} ${state}${detail}${author}`
  },
  service_up: (item) => `${dnsNameOf(item)} has a healthy instance again`,
  instance_flapping: (item) => `${instanceName(item)} is flapping${causeText(item)}`,
  role_conflict: (item) =>
    item.reason === 'superseded'
      ? `${instanceName(item)} was superseded but claims to be primary`
      : `${displayName(item)} has several primaries, so DNS returns none; see cairn primary`,
  role_conflict_ended: (item) =>
    item.reason === 'superseded'
      ? `no superseded instance of ${displayName(item)} claims to be primary any more`
      : `${displayName(item)} no longer has several primaries`,
  primary_changed: (item) => {
    const change = `from ${addressText(item.previous)} to ${addressText(item.instance)}`
    return `the primary of ${displayName(item)} was changed ${change}${authorOf(item)}`
  },
  member_lost: ({ name }) => `member ${sanitize(name)} is unreachable`,
  member_back: ({ name }) => `member ${sanitize(name)} is reachable again`,
  config_published: (item) => `config ${displayName(item)} was published${authorOf(item)}`,
  config_deleted: (item) => `config ${displayName(item)} was deleted${authorOf(item)}`,
}

/** Plural labels for counts of events. */
const PLURALS: Readonly<Record<NotificationEvent, string>> = {
  service_down: 'services without a healthy instance',
  service_up: 'services recovered',
  instance_flapping: 'instances flapping',
  role_conflict: 'role conflicts',
  role_conflict_ended: 'role conflicts ended',
  primary_changed: 'primaries changed',
  member_lost: 'members unreachable',
  member_back: 'members reachable again',
  config_published: 'configs published',
  config_deleted: 'configs deleted',
}

/** Returns a human-readable sentence for a notification, without a full stop. */
export function notificationText(notification: EventNotification): string {
  return TEXTS[notification.event](notification)
}

/**
 * Formats notifications as chat lines within `bytesMax`, summarizing those that do not fit. `down`
 * is the number of services currently down.
 */
export function formatChatLines(
  notifications: readonly EventNotification[],
  bytesMax: number,
  escape: (text: string) => string,
  down?: number,
): string {
  const lines: string[] = []
  let bytes = 0
  for (const notification of notifications.slice(0, LINES_MAX)) {
    const line = escape(`${notificationText(notification)} (${timeOf(notification.at)})`)
    bytes += byteLength(line) + 1
    if (bytes > bytesMax - SUMMARY_BYTES) break
    lines.push(line)
  }
  const rest = notifications.slice(lines.length)
  if (rest.length > 0) lines.push(summarize(rest))
  // This message may not mention every service that is down.
  if (rest.length > 0 && down !== undefined) lines.push(`${PLURALS.service_down} now: ${down}`)
  return lines.join('\n')
}

/** Bytes reserved for the summary of notifications that do not fit. */
const SUMMARY_BYTES = 400

function summarize(notifications: readonly EventNotification[]): string {
  const counts = new Map<NotificationEvent, number>()
  for (const { event } of notifications) counts.set(event, (counts.get(event) ?? 0) + 1)
  const parts = [...counts].map(([event, count]) => `${PLURALS[event]}: ${count}`)
  return `and ${notifications.length} more (${parts.join(', ')})`
}

/** Formats a service or config name, with its group and namespace unless they are the defaults. */
function displayName({ namespace, namespaceName, group, name }: EventNotification): string {
  const qualifiers = [
    ...(group === 'DEFAULT_GROUP' ? [] : [`group ${sanitize(group)}`]),
    ...(namespace === 'public' ? [] : [`namespace ${sanitize(namespaceName ?? namespace)}`]),
  ]
  return qualifiers.length === 0 ? sanitize(name) : `${sanitize(name)} (${qualifiers.join(', ')})`
}

function dnsNameOf(item: EventNotification): string {
  const service = displayName(item)
  return item.extraName === undefined ? service : `${sanitize(item.extraName)} of ${service}`
}

/** The reasons for an outage that the fate of the last healthy instance explains better. */
const INSTANCE_REASONS = new Set([
  'all_unhealthy',
  'expired',
  'drained',
  'deregistered',
  'retired',
  'deleted',
])

function statusDetail({ statusReason, trigger }: EventNotification): string | undefined {
  if (statusReason === undefined) return undefined
  if (trigger !== undefined && INSTANCE_REASONS.has(statusReason)) return undefined
  return `: ${describeStatusReasons([statusReason])}`
}

function instanceName(item: EventNotification): string {
  return `${addressText(item.instance)} of ${displayName(item)}`
}

function addressText(address: EventNotification['instance']): string {
  const { ip = '', port = 0 } = address ?? {}
  return formatAddress(sanitize(ip), port)
}

function causeText(item: EventNotification): string {
  const cause = item.cause ?? CAUSE_BY_REASON[item.reason ?? '']
  return cause === undefined ? '' : `: ${describeCause(cause, item)}`
}

function authorOf({ by }: EventNotification): string {
  return by === undefined ? '' : ` by ${sanitize(by)}`
}

/** Truncates a name and replaces line breaks, control characters and bidi controls with spaces. */
function sanitize(name: string): string {
  const plain = name.replaceAll(/[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, ' ')
  const characters = Iterator.from(plain)
    .take(NAME_MAX + 1)
    .toArray()
  return characters.length <= NAME_MAX ? plain : `${characters.slice(0, NAME_MAX - 1).join('')}…`
}

function minuteOf(at: number): string {
  return `${formatIsoTime(at).slice(0, 16).replace('T', ' ')} UTC`
}

function timeOf(at: number): string {
  return `${formatIsoTime(at).slice(11, 19)} UTC`
}

export function formatIsoTime(at: number): string {
  return Temporal.Instant.fromEpochMilliseconds(Math.floor(at)).toString({
    smallestUnit: 'millisecond',
  })
}

const UTF8 = new TextEncoder()

function byteLength(text: string): number {
  return UTF8.encode(text).length
}
