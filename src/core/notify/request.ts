import { hmacSha256 } from '../../kernel/hash.ts'
import { consoleLink } from './console-link.ts'
import type { WebhookConfig, TemplateName } from './webhook.ts'
import type { EventNotification } from './notification.ts'
import { formatIsoTime, formatChatLines, notificationText } from './message-text.ts'

/** A message with a batch of notifications for one webhook. */
export interface WebhookMessage {
  /** Message ID. It stays the same across retries. */
  readonly id: string
  /** Name of the sending server. */
  readonly server: string
  /** The base URL of the console, which ends with a slash. Undefined if it is unknown. */
  readonly consoleUrl?: string | undefined
  readonly notifications: readonly EventNotification[]
  /**
   * Number of services that currently have no healthy instance. Undefined if the webhook does not
   * subscribe to service outages.
   */
  readonly down?: number | undefined
}

/** The HTTP POST request that delivers a webhook message. */
export interface WebhookRequest {
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

type Body = Readonly<Record<string, unknown>>

interface Template {
  readonly bodyOf: (message: WebhookMessage) => Body
  /** Signs a request with the given timestamp. */
  readonly sign?: (
    request: WebhookRequest,
    body: Body,
    secret: string,
    at: number,
  ) => WebhookRequest
}

/** Maximum length of a link in a chat message, which leaves space for the text. */
const LINK_MAX = 500

const UTF8 = new TextEncoder()

const TEMPLATES: Readonly<Record<TemplateName, Template>> = {
  json: {
    bodyOf: ({ id, server, consoleUrl, notifications, down }) => {
      const events = notifications.map((notification) => ({
        ...eventOf(notification),
        url: consoleUrl && consoleLink(consoleUrl, notification),
      }))
      return { id, server, servicesDown: down, events }
    },
  },
  // Slack's `text` treats "<…>" as links and mentions. `plain_text` has no other markup.
  slack: {
    bodyOf: (message) => {
      const text = chatText({ ...message, consoleUrl: undefined }, 2_900, escapeSlack)
      const section = { type: 'section', text: { type: 'plain_text', text, emoji: false } }
      const url = chatLink(message)
      if (url === undefined) return { text, blocks: [section] }
      const link = { type: 'mrkdwn', text: `<${escapeSlack(url)}|Open the console>` }
      return { text, blocks: [section, { type: 'context', elements: [link] }] }
    },
  },
  // DingTalk mentions users only through the `at` field.
  dingtalk: {
    bodyOf: (message) => {
      return {
        msgtype: 'text',
        text: { content: chatText(message, 10_000) },
        at: { isAtAll: false },
      }
    },
    sign: (request, _, secret, at) => {
      const timestamp = String(Math.floor(at))
      const sign = hmacOf(secret, `${timestamp}\n${secret}`)
      const url = new URL(request.url)
      url.searchParams.set('timestamp', timestamp)
      url.searchParams.set('sign', sign)
      return { ...request, url: url.href }
    },
  },
  // A `text` message can mention users with tags, whereas the strings in a `post` cannot.
  feishu: {
    bodyOf: (message) => {
      const lines = chatText(message, 10_000).split('\n')
      const content = lines.map((text) => [{ tag: 'text', text }])
      return { msg_type: 'post', content: { post: { en_us: { title: 'Cairn', content } } } }
    },
    sign: (request, body, secret, at) => {
      const timestamp = String(Math.floor(at / 1_000))
      const sign = hmacOf(`${timestamp}\n${secret}`, '')
      return { ...request, body: JSON.stringify({ timestamp, sign, ...body }) }
    },
  },
  // "<@name>" mentions a user and cannot be escaped.
  wecom: {
    bodyOf: (message) => {
      const content = chatText(message, 2_000, (text) => text.replaceAll('<', '＜'))
      return { msgtype: 'text', text: { content } }
    },
  },
}

/** Returns true if the template supports signed requests. */
export function supportsSigning(template: TemplateName): boolean {
  return template === 'json' || TEMPLATES[template].sign !== undefined
}

/** Builds the HTTP request for a message, signed with the wall-clock time `at`. */
export function buildWebhookRequest(
  { url, template, secret }: Pick<WebhookConfig, 'url' | 'template' | 'secret'>,
  message: WebhookMessage,
  at: number,
): WebhookRequest {
  const { bodyOf, sign } = TEMPLATES[template]
  const body = bodyOf(message)
  const headers = { 'Content-Type': 'application/json; charset=utf-8', 'User-Agent': 'cairn' }
  const request = { url, headers, body: JSON.stringify(body) }
  if (template === 'json') return withStandardHeaders(request, message.id, secret, at)
  return secret === '' || sign === undefined ? request : sign(request, body, secret, at)
}

/** Adds the headers defined by standardwebhooks.com, for which verification libraries exist. */
function withStandardHeaders(
  request: WebhookRequest,
  id: string,
  secret: string,
  at: number,
): WebhookRequest {
  const timestamp = String(Math.floor(at / 1_000))
  const headers = { ...request.headers, 'webhook-id': id, 'webhook-timestamp': timestamp }
  if (secret === '') return { ...request, headers }
  const signature = `v1,${hmacOf(keyOf(secret), `${id}.${timestamp}.${request.body}`)}`
  return { ...request, headers: { ...headers, 'webhook-signature': signature } }
}

/** Returns the signing key. A `whsec_` secret is base64-decoded, and any other is used as is. */
function keyOf(secret: string): Uint8Array | string {
  const [, encoded] = /^whsec_([A-Za-z0-9+/]+={0,2})$/.exec(secret) ?? []
  if (encoded === undefined) return secret
  try {
    return Uint8Array.fromBase64(encoded)
  } catch {
    return secret
  }
}

function hmacOf(key: Uint8Array | string, text: string): string {
  const bytes = typeof key === 'string' ? UTF8.encode(key) : key
  return hmacSha256(bytes, [UTF8.encode(text)]).toBase64()
}

function eventOf(notification: EventNotification): Body {
  const { event, at, since, namespace, group, name, instance, reason, error, by } = notification
  const time = formatIsoTime(at)
  const sinceWhen = since === undefined ? {} : { since: formatIsoTime(since) }
  const text = notificationText(notification)
  if (namespace === '') return { event, time, member: name, text }
  const isConfig = event === 'config_published' || event === 'config_deleted'
  const named = isConfig ? { dataId: name } : { service: name }
  return {
    event,
    time,
    ...sinceWhen,
    namespace,
    namespaceName: notification.namespaceName,
    group,
    ...named,
    extraName: notification.extraName,
    status: notification.status,
    statusReason: notification.statusReason,
    ...(instance ?? notification.trigger),
    previous: notification.previous,
    cause: notification.cause,
    reason,
    error,
    by,
    text,
  }
}

function chatText(
  message: WebhookMessage,
  bytesMax: number,
  escape: (text: string) => string = (text) => text,
): string {
  const { server, notifications, down } = message
  const url = chatLink(message)
  const footer = url === undefined ? '' : `\n${url}`
  const lines = formatChatLines(notifications, bytesMax - footer.length, escape, down)
  return `Cairn ${escape(server)}:\n${lines}${footer}`
}

/** Returns a link to the page that all notifications share, or else to the console's overview. */
function chatLink({ consoleUrl, notifications }: WebhookMessage): string | undefined {
  if (consoleUrl === undefined) return undefined
  const [link, other] = new Set(notifications.map((item) => consoleLink(consoleUrl, item)))
  return link !== undefined && other === undefined && link.length <= LINK_MAX ? link : consoleUrl
}

function escapeSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
