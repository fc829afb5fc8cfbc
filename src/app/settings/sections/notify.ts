import {
  isWebhookUrl,
  WEBHOOK_PATTERN_MAX,
  WEBHOOK_TEMPLATES,
  type TemplateName,
} from '../../../core/notify/webhook.ts'
import {
  NOTIFICATION_EVENTS,
  ALERT_EVENTS,
  type NotificationEvent,
} from '../../../core/notify/notification.ts'
import { parseReminderInterval } from '../../../core/notify/reminders.ts'
import { isShortName } from '../../../kernel/short-name.ts'
import { BOOLEAN, choice, OPTIONAL_PATH, stringType, textType } from '../value-types.ts'
import { listType, NAMESPACE_KEY } from '../collection-types.ts'
import { NETWORK, type Network } from '../network.ts'
import type { DefineSetting } from '../define-setting.ts'

const NAMESPACE = stringType('a namespace', (text) => NAMESPACE_KEY.read(text))

/** The settings of a `[notify.NAME]` section, which defines a webhook for notifications. */
export interface NotifySettings {
  readonly name: string
  /** The webhook URL. Empty if the setting is missing. */
  readonly url: string
  readonly template: TemplateName
  readonly secretFile: string
  readonly events: readonly NotificationEvent[]
  /** The namespaces to notify about. Empty means all. */
  readonly namespaces: readonly string[]
  /** Name patterns of the services and configs to notify about. Empty means all. */
  readonly names: readonly string[]
  readonly remind: string
  readonly networks: readonly Network[]
  readonly caFile: string
  /** The URL of an HTTP proxy. Empty means a direct connection. */
  readonly proxy: string
  readonly proxyResolves: boolean
}

const WEBHOOK_URL = stringType('a URL such as https://hooks.example.com/cairn', (value) =>
  isWebhookUrl(value) ? value : undefined,
)

const PROXY_URL = stringType('a URL such as http://proxy.example.com:3128', (value) =>
  value === '' || isProxyUrl(value) ? value : undefined,
)

function isProxyUrl(text: string): boolean {
  const url = URL.parse(text)
  return url?.protocol === 'http:' && url.pathname + url.search + url.hash === '/'
}

const REMIND = stringType('"off" or a duration from 10m to 30d', (value) =>
  parseReminderInterval(value) === undefined ? undefined : value,
)

/**
 * Declares the settings of each `[notify.NAME]` table in `names`. Invalid names are skipped,
 * because they are reported separately.
 */
export function describeNotify(
  define: DefineSetting,
  names: readonly string[],
  checkNetworks: readonly Network[],
): readonly NotifySettings[] {
  return names.filter(isShortName).map((name) => {
    const section = `notify.${name}`
    return {
      name,
      url: define(`${section}.url`, WEBHOOK_URL, '', {
        doc: 'URL that receives notifications as POST requests.',
        mustMatch: 'value',
        secret: true,
      }),
      template: define(`${section}.template`, choice(WEBHOOK_TEMPLATES), 'json', {
        doc: 'Payload format: json, or the format of a chat service.',
        mustMatch: 'value',
      }),
      secretFile: define(`${section}.secret_file`, OPTIONAL_PATH, '', {
        doc: 'File that contains the secret for signing notifications.',
        mustMatch: 'contents',
      }),
      events: define(`${section}.events`, listType(choice(NOTIFICATION_EVENTS), 1), ALERT_EVENTS, {
        doc: 'Events that trigger a notification.',
        mustMatch: 'value',
      }),
      namespaces: define(`${section}.namespaces`, listType(NAMESPACE, 0), [], {
        doc: 'The namespaces to notify about. Empty: all.',
        mustMatch: 'value',
      }),
      names: define(
        `${section}.names`,
        listType(textType('a name or pattern', WEBHOOK_PATTERN_MAX), 0),
        [],
        {
          doc: 'Services and configs to notify about: "orders", "order-*", "GROUP@@*". Empty: all.',
          mustMatch: 'value',
        },
      ),
      remind: define(`${section}.remind`, REMIND, 'off', {
        doc: 'Interval between reminders that a service is still down, such as "4h".',
        mustMatch: 'value',
      }),
      networks: define(`${section}.networks`, listType(NETWORK, 1), checkNetworks, {
        doc: 'Networks that the webhook URL may resolve to.',
        mustMatch: 'value',
      }),
      caFile: define(`${section}.ca`, OPTIONAL_PATH, '', {
        doc: 'CA certificates (PEM) to trust for an https URL. Empty: the default CAs.',
        mustMatch: 'contents',
      }),
      proxy: define(`${section}.proxy`, PROXY_URL, '', {
        doc: 'HTTP proxy for this webhook, as http://[USER:PASSWORD@]HOST:PORT. Empty: none.',
        mustMatch: 'value',
        secret: true,
      }),
      proxyResolves: define(`${section}.proxy_resolves`, BOOLEAN, false, {
        doc: 'Let the proxy resolve names that this server cannot. Skips the networks check.',
        mustMatch: 'value',
      }),
    }
  })
}
