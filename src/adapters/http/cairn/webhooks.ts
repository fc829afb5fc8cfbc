import type { WebhookJson } from '../../../api/webhooks.ts'
import { requiredParam } from '../../../core/nacos/params.ts'
import { parseWebhookInput } from '../../../core/notify/webhook-definition.ts'
import type { WebhookAdmin, WebhookStatus } from '../../../engine/notify/webhook-admin.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { apiEndpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { ApiRequest } from '../messages/request.ts'
import { admin } from '../auth-actions.ts'
import { isoDateOrNull, EMPTY_JSON_REPLY, jsonReply, isoDate } from './json-replies.ts'

type WebhookDeps = Pick<HttpDeps, 'hookAdmin'>

/**
 * Returns the webhook endpoints for administrators. Full URLs and secrets can be written but are
 * never returned.
 */
export function webhookEndpoints(deps: WebhookDeps): readonly AnyEndpoint[] {
  const list = apiEndpoint({
    route: 'GET /webhooks',
    parse: () => undefined,
    access: admin,
    async handle(_, grant) {
      const { hooks, silent } = await requireWebhookAdmin(deps).list(grant)
      return jsonReply({
        webhooks: hooks.map(webhookToJson),
        silentMembers: silent,
      })
    },
  })
  const put = apiEndpoint({
    route: 'PUT /webhooks',
    parse: (request) => parseWebhookInput(request.text()),
    access: admin,
    handle: (webhook, grant) =>
      mapMaybePromise(requireWebhookAdmin(deps).put(grant, webhook), () => EMPTY_JSON_REPLY),
  })
  const remove = apiEndpoint({
    route: 'DELETE /webhooks',
    parse: parseName,
    access: admin,
    handle: (name, grant) =>
      mapMaybePromise(requireWebhookAdmin(deps).remove(grant, name), (outcome) => {
        if (outcome === 'not_found') throw webhookNotFound(name)
        return EMPTY_JSON_REPLY
      }),
  })
  const test = apiEndpoint({
    route: 'POST /webhooks/test',
    parse: parseName,
    access: admin,
    async handle(name, grant) {
      const result = await requireWebhookAdmin(deps).test(grant, name)
      if (result === undefined) throw webhookNotFound(name)
      return jsonReply({
        taken: result.fault === undefined,
        fault: result.fault ?? null,
      })
    },
  })
  return [list, put, remove, test]
}

function parseName({ params }: ApiRequest): string {
  return requiredParam(params, 'name')
}

function requireWebhookAdmin({ hookAdmin }: WebhookDeps): WebhookAdmin {
  if (hookAdmin !== undefined) return hookAdmin
  throw new CairnError('unavailable', 'webhooks are not available on this server')
}

function webhookNotFound(name: string): CairnError {
  const message = `webhook ${name} does not exist`
  return new CairnError('not_found', message, { reason: 'no_webhook', values: [name] })
}

function webhookToJson({ hook, isStated, counts }: WebhookStatus): WebhookJson {
  const { name, url, template, secret, events, namespaces, names, remind } = hook
  const { waiting, sent, failed, dropped, sentAt, fault, lastTest } = counts
  return {
    name,
    from: isStated ? 'settings' : 'http',
    // Only the origin, because the full URL is enough to post to the webhook.
    server: new URL(url).origin,
    template,
    isSigned: secret !== '',
    events,
    namespaces,
    names,
    remind,
    waiting,
    sent,
    failed,
    lost: dropped,
    lastSent: sentAt === 0 ? null : isoDateOrNull(sentAt),
    fault: fault === undefined ? null : { at: isoDate(fault.at), reason: fault.text },
    lastTest: lastTest && { at: isoDate(lastTest.at), fault: lastTest.fault ?? null },
  }
}
