import { asObject, parseJson, asString, type JsonObject } from '../../kernel/json.ts'
import { readCause } from '../routing/cause.ts'
import { readServiceKey, serviceRecordKey } from '../registry/storage-format.ts'
import type { ServiceRef } from '../registry/state.ts'
import { NOTIFICATION_EVENTS, type EventNotification } from './notification.ts'
import type { Outage } from './outage-debouncer.ts'

// JSON encoding of notifications, for other members and for this member after a restart. Either may
// run a different version.

/** Key prefix of queued notifications in the local store. */
const WAITING = 'notify/waiting/'
/** Key prefix of services that are down or were down recently. */
const OUTAGES = 'notify/outage/'
/** The same for extra names. The label and a slash follow. */
const NAME_OUTAGES = 'notify/name-outage/'
/** Width to which sequence numbers are zero-padded, because keys sort as strings. */
const DIGITS = 12

/** A notification's position in a webhook's queue. */
export interface OutboxPosition {
  readonly webhook: string
  readonly number: number
}

export function outboxKey({ webhook, number }: OutboxPosition): string {
  return `${WAITING}${webhook}/${String(number).padStart(DIGITS, '0')}`
}

/** Parses an outbox key. Returns undefined for any other key. */
export function parseOutboxKey(key: string): OutboxPosition | undefined {
  if (!key.startsWith(WAITING)) return undefined
  const [webhook = '', number] = key.slice(WAITING.length).split('/')
  return { webhook, number: Number(number) }
}

export type ServiceEventDetails = Omit<EventNotification, 'event'> & ServiceRef

export function outageKey(name: ServiceRef & Pick<EventNotification, 'extraName'>): string {
  const prefix = name.extraName === undefined ? OUTAGES : `${NAME_OUTAGES}${name.extraName}/`
  return prefix + serviceRecordKey(name)
}

export function writeOutage({
  isDown,
  about,
  isToldDown,
  times,
}: Outage<ServiceEventDetails>): string {
  return JSON.stringify({ isDown, about, isToldDown, times })
}

/**
 * Decodes a stored outage. Returns undefined if the key is not an outage key or the entry is
 * corrupt.
 */
export function readOutage(key: string, text: string): Outage<ServiceEventDetails> | undefined {
  const isExtraName = key.startsWith(NAME_OUTAGES)
  if (!isExtraName && !key.startsWith(OUTAGES)) return undefined
  const start = isExtraName ? key.indexOf('/', NAME_OUTAGES.length) + 1 : OUTAGES.length
  const { isDown, about: json, isToldDown, times } = asObject(parseJson(text))
  const about = readAbout(asObject(json))
  if (!Number.isFinite(about.at)) return undefined
  try {
    const ref = readServiceKey(key.slice(start))
    return {
      isDown: isDown === true,
      about: { ...about, ...ref },
      isToldDown: isToldDown === true,
      times: Number(times) || 0,
    }
  } catch {
    return undefined
  }
}

export function encodeNotification(notification: EventNotification): string {
  return JSON.stringify(notification)
}

/**
 * Decodes a notification from JSON text into a one-item list, or an empty list if it is invalid.
 */
export function decodeNotification(text: string): readonly EventNotification[] {
  return readNotification(asObject(parseJson(text)))
}

/**
 * Reads a notification into a one-item list. The list is empty if the JSON is corrupt or has an
 * event from a newer version.
 */
export function readNotification(json: JsonObject): readonly EventNotification[] {
  const event = NOTIFICATION_EVENTS.find((name) => name === json['event'])
  const about = readAbout(json)
  return event === undefined || !Number.isFinite(about.at) ? [] : [{ ...about, event }]
}

function readAbout(json: JsonObject): Omit<EventNotification, 'event'> {
  const { namespace, group, name, at, since, instance, trigger, cause, isOld } = json
  const optionalFields = [
    'reason',
    'error',
    'by',
    'version',
    'copiedFrom',
    'extraName',
    'namespaceName',
    'status',
    'statusReason',
  ].map((key) => [key, asString(json[key]) || undefined])
  return {
    ...Object.fromEntries(optionalFields),
    at: Number(at),
    since: typeof since === 'number' ? since : undefined,
    namespace: asString(namespace),
    group: asString(group),
    name: asString(name),
    instance: readAddress(instance),
    trigger: readAddress(trigger),
    previous: readAddress(json['previous']),
    cause: readCause(cause),
    isOld: isOld === true,
  }
}

function readAddress(json: unknown): EventNotification['instance'] {
  const { ip, port } = asObject(json)
  return ip === undefined ? undefined : { ip: asString(ip), port: Number(port) }
}
