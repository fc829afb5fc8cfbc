import { hostname } from 'node:os'
import { ProbeEgressPolicy } from '../../adapters/probes/egress-policy.ts'
import { HostResolver } from '../../adapters/resolver/host-resolver.ts'
import { HttpWebhookSender, type WebhookEgressCheck } from '../../adapters/webhooks/http-sender.ts'
import type { WebhookConfig } from '../../core/notify/webhook.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { readSecretFile, type LastGoodFiles } from '../settings/secret-file.ts'
import type { NotifySettings } from '../settings/sections/notify.ts'
import type { Settings } from '../settings/settings.ts'
import { isLoopbackOnly } from './listen-addresses.ts'
import { readCaFile } from './bridge-credentials.ts'
import { formatAddress } from '../../kernel/address.ts'

/**
 * Creates the HTTP client for webhooks. The egress restrictions of health checks apply to it too.
 */
export function createWebhookClient(
  { server, health, http }: Pick<Settings, 'server' | 'health' | 'http'>,
  clock: Pick<EngineClock, 'now'>,
): HttpWebhookSender {
  const exceptNetworks = health.checkNever.map(({ text }) => text)
  const checkEgress: WebhookEgressCheck = (address, networks) => {
    const guard = new ProbeEgressPolicy({ networks, exceptNetworks, perHostMax: Infinity }, clock)
    return (
      guard.denialReason(address) &&
      'blocked by notify.NAME.networks (default: health.check_networks) or health.check_never'
    )
  }
  return new HttpWebhookSender(
    server.name,
    checkEgress,
    new HostResolver(clock),
    consoleUrlOf({ server, http }),
  )
}

/**
 * Returns `http.console_url`, or else the URL of this server's HTTP port. Returns undefined if that
 * port is chosen at startup.
 */
function consoleUrlOf({ server, http }: Pick<Settings, 'server' | 'http'>): string | undefined {
  if (http.consoleUrl !== '') return http.consoleUrl
  if (http.port === 0) return undefined
  const address =
    server.listen.find((candidate) => !isLoopbackOnly([candidate])) ?? server.listen[0] ?? ''
  const isWildcard = address === '0.0.0.0' || address === '::'
  const host = formatAddress(isWildcard ? hostname() : address, http.port)
  return URL.parse(`${http.tlsCert === '' ? 'http' : 'https'}://${host}/`)?.href
}

/**
 * Builds the webhooks defined in the settings. If a webhook's secret or CA file cannot be read, the
 * contents from an earlier load are used. If there are none, the webhook is disabled and the error
 * is logged.
 */
export function loadWebhooks(
  { notify }: Pick<Settings, 'notify'>,
  telemetry: Pick<Telemetry, 'event'>,
  files: LastGoodFiles,
): readonly WebhookConfig[] {
  files.retain('notify', notify)
  return notify.map((section) => {
    try {
      return loadWebhook(
        section,
        files.read(`notify.${section.name}.secret_file`, section.secretFile, readSecretFile),
        files.read(`notify.${section.name}.ca`, section.caFile, readCaFile),
      )
    } catch (error) {
      telemetry.event('error', 'notify_off', { hook: section.name, message: errorMessage(error) })
      return Object.assign(loadWebhook(section, '', ''), {
        isOff: true,
        offCause: errorMessage(error),
      })
    }
  })
}

/** Builds a webhook from its settings section. Throws if one of its files cannot be read. */
export function loadWebhook(
  { secretFile, caFile, networks, ...webhook }: NotifySettings,
  secret: string = readSecretFile(secretFile).value,
  ca: string = readCaFile(caFile).value,
): WebhookConfig {
  return {
    ...webhook,
    secret,
    ca,
    networks: networks.map(({ text }) => text),
  }
}
