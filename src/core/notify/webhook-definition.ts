import { invalid, type CairnError } from '../../kernel/errors.ts'
import { isShortName } from '../../kernel/short-name.ts'
import { parseNamespaceId } from '../registry/ids.ts'
import { isObject, parseJson, parseRecordJson, asString, asStrings } from '../../kernel/json.ts'
import {
  isWebhookUrl,
  WEBHOOK_PATTERN_MAX,
  WEBHOOK_TEMPLATES,
  type WebhookConfig,
  type WebhookTransport,
} from './webhook.ts'
import { NOTIFICATION_EVENTS, ALERT_EVENTS } from './notification.ts'
import { parseReminderInterval } from './reminders.ts'
import { supportsSigning } from './request.ts'

/** Key prefix, in the durable store, of webhooks created through the HTTP API. */
export const WEBHOOK_PREFIX = 'webhook/'

/** Maximum number of entries in a webhook's filter lists. */
const LIST_MAX = 100
/** Maximum length of a webhook secret in characters. */
const SECRET_MAX = 1_000

/**
 * A webhook created through the HTTP API. It has no `networks` field, because only the server
 * settings determine which addresses a webhook may reach.
 */
export type StoredWebhook = Omit<
  WebhookConfig,
  'networks' | 'isOff' | 'offCause' | keyof WebhookTransport
>

/** A request to create or update a webhook. An undefined URL or secret keeps the existing one. */
export interface WebhookInput extends Omit<StoredWebhook, 'url' | 'secret'> {
  readonly url: string | undefined
  readonly secret: string | undefined
}

type Key = keyof StoredWebhook

/** The fields that a request may contain, named as in the settings. */
const KEYS: readonly string[] = [
  'name',
  'url',
  'template',
  'secret',
  'events',
  'namespaces',
  'names',
  'remind',
] satisfies readonly Key[]

const SETTINGS_ONLY: ReadonlySet<string> = new Set(['networks', 'ca', 'proxy', 'proxy_resolves'])

/**
 * Parses a JSON body of the form `{name, url, template, secret, events, namespaces, names,
 * remind}`.
 */
export function parseWebhookInput(text: string): WebhookInput {
  const json = parseJson(text)
  if (!isObject(json))
    throw fieldError('the body', 'expected JSON such as {"name":"team","url":"https://…"}')
  for (const key of Object.keys(json)) {
    if (SETTINGS_ONLY.has(key)) throw fieldError(key, 'can be set only in the settings file')
    if (!KEYS.includes(key))
      throw fieldError(key, `unknown field; valid fields are ${KEYS.join(', ')}`)
  }
  const name = asString(json['name'])
  if (!isShortName(name))
    throw fieldError('name', 'must be 1 to 32 lowercase letters, digits or "-"')
  const secret = stringField(json, 'secret', (text) => text.length <= SECRET_MAX)
  const template = stringField(json, 'template', (text) => text !== '') ?? 'json'
  return {
    name,
    url: stringField(json, 'url', isWebhookUrl),
    template: oneOf(WEBHOOK_TEMPLATES, template, 'template'),
    secret: secret?.trim(),
    events: eventsField(json),
    namespaces: listField(json, 'namespaces')?.map(parseNamespaceId) ?? [],
    names: listField(json, 'names') ?? [],
    remind:
      stringField(json, 'remind', (text) => parseReminderInterval(text) !== undefined) ?? 'off',
  }
}

/**
 * Merges a request with the existing webhook, if any. Throws if the result is incomplete or
 * inconsistent.
 */
export function resolveWebhook(
  input: WebhookInput,
  before: StoredWebhook | undefined,
): StoredWebhook {
  const { url = before?.url, secret = before?.secret ?? '', template } = input
  if (url === undefined) throw fieldError('url', 'is missing')
  if (secret !== '' && !supportsSigning(template)) {
    throw fieldError('secret', `${template} does not support signing; set the secret to ""`)
  }
  return { ...input, url, secret }
}

/** Decodes a stored webhook. Throws if the record is corrupt or from a newer version. */
export function decodeStoredWebhook(name: string, record: string): StoredWebhook {
  const { url, template, secret, events, namespaces, names, remind } = parseRecordJson(record)
  if (!isWebhookUrl(asString(url))) throw fieldError('url', 'the stored URL is invalid')
  return {
    name,
    url: asString(url),
    template: oneOf(WEBHOOK_TEMPLATES, asString(template), 'template'),
    secret: asString(secret),
    events: NOTIFICATION_EVENTS.filter((event) => asStrings(events).includes(event)),
    namespaces: asStrings(namespaces),
    names: asStrings(names),
    remind: asString(remind) || 'off',
  }
}

/**
 * Encodes a webhook for storage, preserving fields of the previous record that a newer version
 * wrote.
 */
export function encodeStoredWebhook(webhook: StoredWebhook, before: string | undefined): string {
  return JSON.stringify({ ...(before === undefined ? {} : parseRecordJson(before)), ...webhook })
}

const EXPECTED: Partial<Readonly<Record<Key, string>>> = {
  url: 'expected a URL such as https://hooks.example.com/cairn',
  remind: 'expected "off" or a duration from 10m to 30d',
}

type Fields = Readonly<Record<string, unknown>>

function stringField(
  json: Fields,
  key: Key,
  isValid: (text: string) => boolean,
): string | undefined {
  const value = json[key]
  if (value === undefined) return undefined
  if (typeof value === 'string' && isValid(value)) return value
  throw fieldError(key, EXPECTED[key] ?? 'invalid value')
}

function eventsField(json: Fields): StoredWebhook['events'] {
  const events = listField(json, 'events')
  if (events?.length === 0) throw fieldError('events', 'must not be empty')
  return events?.map((event) => oneOf(NOTIFICATION_EVENTS, event, 'events')) ?? ALERT_EVENTS
}

function isName(text: string): boolean {
  return text !== '' && text.length <= WEBHOOK_PATTERN_MAX && !/\p{Cc}/u.test(text)
}

function listField(json: Fields, key: Key): readonly string[] | undefined {
  const value = json[key]
  if (value === undefined) return undefined
  if (Array.isArray(value) && value.length <= LIST_MAX && asStrings(value).every(isName)) {
    return asStrings(value)
  }
  throw fieldError(key, `expected a list of at most ${LIST_MAX} strings`)
}

function oneOf<const T extends string>(all: readonly T[], text: string, key: Key): T {
  const match = all.find((option) => option === text)
  if (match === undefined)
    throw fieldError(key, `expected one of ${all.join(', ')}; got ${JSON.stringify(text)}`)
  return match
}

function fieldError(key: string, problem: string): CairnError {
  return invalid(`${key}: ${problem}`)
}
