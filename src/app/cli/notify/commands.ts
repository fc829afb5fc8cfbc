import type { WebhooksResponse, WebhookJson, WebhookTestResponse } from '../../../api/webhooks.ts'
import { SystemClock } from '../../../adapters/clock/system-clock.ts'
import { deliveryError } from '../../../core/notify/webhook-response.ts'
import { sendSample } from '../../../engine/notify/webhook-admin.ts'
import { asObjects, asObject, asString } from '../../../kernel/json.ts'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { getCairnApi, callCairnApi } from '../../remote/api-client.ts'
import { formatRows } from '../format-output.ts'
import type { Format } from '../flags.ts'
import type { CommandContext } from '../command-types.ts'
import { createWebhookClient, loadWebhook } from '../../server/webhooks.ts'
import type { NotifySettings } from '../../settings/sections/notify.ts'
import type { NotifyArgs } from './usage.ts'

/** Runs `cairn notify` and returns the exit code. */
export function runNotify(args: NotifyArgs, context: CommandContext): Promise<number> {
  return args.verb === 'status'
    ? showStatus(args.output, context)
    : testWebhook(args.webhook, context)
}

async function showStatus(
  output: Format,
  { url, write, writeStderr }: CommandContext,
): Promise<number> {
  const response = asObject<WebhooksResponse>(await getCairnApi(url, 'webhooks'))
  const webhooks = asObjects<WebhookJson>(response.webhooks)
  if (output === 'table' && webhooks.length === 0)
    writeStderr('no webhooks are configured on the server\n')
  const rows = webhooks.map(({ name, server, waiting, lastSent, fault }) => ({
    webhook: asString(name),
    server: asString(server),
    waiting: Number(waiting),
    arrived: asString(lastSent),
    fault: asString(asObject<WebhookJson['fault']>(fault).reason),
  }))
  write(
    formatRows(rows, output, {
      server: 'destination',
      waiting: 'queued',
      arrived: 'last delivered',
      fault: 'error',
    }),
  )
  return rows.every(({ fault }) => fault === '') ? 0 : 1
}

async function testWebhook(name: string, context: CommandContext): Promise<number> {
  const { local, write, writeStderr } = context
  const { settings } = local
  const section = settings.notify.find((entry) => entry.name === name)
  if (section === undefined) return testStoredWebhook(name, context)
  const clock = new SystemClock()
  const poster = createWebhookClient(settings, clock)
  const webhook = readWebhook(section)
  const response = await sendSample(poster, webhook, clock.wall())
  const error = deliveryError(webhook, response)
  const status = `HTTP ${response.status} ${excerpt(response.text)}`
  if (error === undefined) write(`Test notification delivered to ${name}: ${status}\n`)
  else writeStderr(`cairn: delivery to ${name} failed: ${error}\n`)
  return error === undefined ? 0 : 1
}

/** Tests a webhook that was created through the HTTP API. Only the server has its definition. */
async function testStoredWebhook(
  name: string,
  { local, url, write, writeStderr }: CommandContext,
): Promise<number> {
  try {
    const { taken, fault } = asObject<WebhookTestResponse>(
      await callCairnApi(url, 'POST', 'webhooks/test', { name }),
    )
    if (taken === true) write(`Test notification delivered to ${name}\n`)
    else writeStderr(`cairn: delivery to ${name} failed: ${asString(fault)}\n`)
    return taken === true ? 0 : 1
  } catch (error) {
    const names = local.settings.notify.map((entry) => entry.name)
    const available = names.join(', ') || 'none'
    const source = local.file ?? 'the settings'
    writeStderr(`cairn: no [notify.${name}] in ${source} (configured: ${available})\n`)
    writeStderr(`cairn: testing it through the server failed: ${errorMessage(error)}\n`)
    return 4
  }
}

function readWebhook(settings: NotifySettings): ReturnType<typeof loadWebhook> {
  try {
    return loadWebhook(settings)
  } catch (error) {
    throw new CairnError('invalid_argument', errorMessage(error))
  }
}

function excerpt(text: string): string {
  return text
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, 200)
}
