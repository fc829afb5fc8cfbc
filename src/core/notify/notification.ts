import type { InstanceCause } from '../routing/reasons.ts'

/** The events that webhooks can subscribe to, as named in the settings. */
export const NOTIFICATION_EVENTS = [
  'service_down',
  'service_up',
  'instance_flapping',
  'role_conflict',
  'role_conflict_ended',
  'primary_changed',
  'member_lost',
  'member_back',
  'config_published',
  'config_deleted',
] as const
export type NotificationEvent = (typeof NOTIFICATION_EVENTS)[number]

/** The events that need attention. Config changes are routine and excluded. */
export const ALERT_EVENTS: readonly NotificationEvent[] = NOTIFICATION_EVENTS.filter(
  (event) => !event.startsWith('config_'),
)

/** An event to be delivered to webhooks. */
export interface EventNotification {
  readonly event: NotificationEvent
  /** Wall-clock time of the event. */
  readonly at: number
  /** The namespace, or empty for an event about a member. */
  readonly namespace: string
  /** The namespace's name, if it differs from the ID. */
  readonly namespaceName?: string | undefined
  readonly group: string
  readonly name: string
  readonly instance?: { readonly ip: string; readonly port: number } | undefined
  /**
   * The instance whose change began or ended a service's outage. Unlike `instance`, it does not
   * identify the event, because members can apply changes in different orders.
   */
  readonly trigger?: EventNotification['instance']
  /** The former primary in a `primary_changed` event, whose `instance` is the new one. */
  readonly previous?: EventNotification['instance']
  /** The label of the extra name that a `service_down` or `service_up` event is about. */
  readonly extraName?: string | undefined
  /** The name's status and its first reason, in these events. Older releases lack both. */
  readonly status?: string | undefined
  readonly statusReason?: string | undefined
  /** Why the instance went out of service. Notifications of older releases lack it. */
  readonly cause?: InstanceCause | undefined
  /** The bridge that imported that instance. */
  readonly copiedFrom?: string | undefined
  /** The reason code for the loss of the last healthy instance, or a role conflict's kind. */
  readonly reason?: string | undefined
  /** The error code of the instance's last check, if failed checks caused the event. */
  readonly error?: string | undefined
  /** Wall-clock start of the outage. Set only in reminders. */
  readonly since?: number | undefined
  /** The author of the change. Undefined if it was automatic or the author is unknown. */
  readonly by?: string | undefined
  /** Tells notifications about one subject apart: a version, conflict kind, term or label. */
  readonly version?: string | undefined
  /**
   * True if this server detected the event right after it started. The event may then be old, and
   * another cluster member may already have reported it.
   */
  readonly isOld?: boolean
}

/** Returns the notification with its times shifted by `byMs`. */
export function shiftNotification(
  notification: EventNotification,
  byMs: number,
): EventNotification {
  const { at, since } = notification
  return { ...notification, at: at + byMs, since: since === undefined ? undefined : since + byMs }
}

/** Returns a test notification, recognizable by its service name. */
export function sampleNotification(at: number): EventNotification {
  const names = { namespace: 'public', group: 'DEFAULT_GROUP', name: 'this-is-a-test' }
  return { event: 'service_up', at, ...names }
}
