import { redactedDeliveryError, type WebhookResponse } from '../../core/notify/webhook-response.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { WebhookConfig } from '../../core/notify/webhook.ts'
import { sampleNotification } from '../../core/notify/notification.ts'
import { buildWebhookRequest } from '../../core/notify/request.ts'
import {
  WEBHOOK_PREFIX,
  resolveWebhook,
  decodeStoredWebhook,
  encodeStoredWebhook,
  type WebhookInput,
  type StoredWebhook,
} from '../../core/notify/webhook-definition.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Audit } from '../auth/audit.ts'
import type { AdminAction } from '../auth/actions.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EntryConsumer, MaybePromise } from '../store/store-client.ts'
import type { EngineClock, Webhooks } from '../ports.ts'
import {
  mergeWebhookStats,
  parseWebhookStats,
  encodeWebhookStats,
  type WebhookStats,
} from './webhook-stats.ts'
import { WEBHOOK_DISABLED_MESSAGE } from './webhook-sender.ts'
import type { WebhookNotifier } from './notifier.ts'

/** Cluster query topic for collecting webhook delivery statistics. */
const TOPIC = 'notify-counts'
/** Topic of the one-way message that names a webhook which has passed a test. */
const PASSED_TOPIC = 'notify-passed'
/** Maximum number of webhooks created through the HTTP API. */
const WEBHOOKS_MAX = 50

interface WebhookEntry {
  readonly name: string
  /** The webhook and its stored record, or undefined if it was deleted. */
  readonly stored: { readonly webhook: StoredWebhook; readonly record: string } | undefined
}

interface WebhookAdminDeps {
  readonly notifier: WebhookNotifier
  readonly webhooks: Webhooks
  readonly clock: Pick<EngineClock, 'wall'>
  readonly audit: Pick<Audit, 'write' | 'log'>
  /** The channel for cluster queries. Undefined on a standalone server. */
  readonly queries: Pick<ClusterQueries, 'query' | 'handle' | 'notify' | 'others'> | undefined
  /** The networks that API-created webhooks may target. */
  readonly networks: readonly string[]
}

/** A webhook with its delivery statistics, aggregated over all members. */
export interface WebhookStatus {
  readonly hook: WebhookConfig
  /** Whether the webhook is defined in the settings rather than through the API. */
  readonly isStated: boolean
  readonly counts: WebhookStats
}

/**
 * Lists, creates, deletes and tests webhooks. Webhooks created through the API are stored durably.
 */
export class WebhookAdmin implements EntryConsumer<WebhookEntry> {
  readonly prefix: string = WEBHOOK_PREFIX
  readonly #deps: WebhookAdminDeps
  readonly #stored = new Map<string, NonNullable<WebhookEntry['stored']>>()
  /** Names of the webhooks with a test delivery in flight. */
  readonly #testing = new Set<string>()

  constructor(deps: WebhookAdminDeps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, () => encodeWebhookStats(deps.notifier.stats))
    deps.queries?.handle(PASSED_TOPIC, (name): undefined => {
      deps.notifier.retryNow(name)
    })
  }

  /**
   * Returns all webhooks, sorted by name. `silent` lists the members that did not report their
   * statistics.
   */
  async list(
    _grant: Grant<AdminAction>,
  ): Promise<{ readonly hooks: readonly WebhookStatus[]; readonly silent: readonly MemberName[] }> {
    const { notifier, queries } = this.#deps
    const { answers = [], silent = [] } = (await queries?.query(TOPIC, '')) ?? {}
    const counts = mergeWebhookStats([notifier.stats, ...answers.map(parseWebhookStats)])
    const hooks = notifier.webhooks.flatMap((hook) => {
      const stats = counts.get(hook.name)
      const isStated = notifier.isStatic(hook.name)
      return stats === undefined ? [] : [{ hook, isStated, counts: stats }]
    })
    return { hooks: hooks.toSorted((a, b) => (a.hook.name < b.hook.name ? -1 : 1)), silent }
  }

  put(grant: Grant<AdminAction>, input: WebhookInput): MaybePromise<'created' | 'replaced'> {
    const { name } = input
    return this.#deps.audit.write(grant, 'webhook_set', name, () => {
      this.#rejectStatic(name)
      const before = this.#stored.get(name)
      if (before === undefined && this.#stored.size >= WEBHOOKS_MAX) {
        const message = `the limit of ${WEBHOOKS_MAX} webhooks has been reached`
        throw new CairnError('too_large', message, { reason: 'limit', values: [WEBHOOKS_MAX] })
      }
      const value = encodeStoredWebhook(resolveWebhook(input, before?.webhook), before?.record)
      const outcome = before === undefined ? 'created' : 'replaced'
      return { changes: [{ key: WEBHOOK_PREFIX + name, value }], outcome }
    })
  }

  remove(grant: Grant<AdminAction>, name: string): MaybePromise<'removed' | 'not_found'> {
    return this.#deps.audit.write(grant, 'webhook_removed', name, () => {
      this.#rejectStatic(name)
      if (!this.#stored.has(name)) return { changes: [], outcome: 'not_found' }
      return { changes: [{ key: WEBHOOK_PREFIX + name, value: undefined }], outcome: 'removed' }
    })
  }

  /**
   * Sends a test notification from this member, and remembers the result for `list`. Returns
   * undefined if the webhook does not exist.
   */
  async test(
    grant: Grant<AdminAction>,
    name: string,
  ): Promise<{ readonly fault: string | undefined } | undefined> {
    const { notifier, webhooks, clock, audit } = this.#deps
    const hook = notifier.webhooks.find((webhook) => webhook.name === name)
    if (hook === undefined) return undefined
    if (hook.isOff === true) return { fault: WEBHOOK_DISABLED_MESSAGE }
    if (this.#testing.has(name))
      throw new CairnError('overloaded', `a test of webhook ${name} is already running`)
    this.#testing.add(name)
    const response = await sendSample(webhooks, hook, clock.wall())
    this.#testing.delete(name)
    void audit.log(grant, 'webhook_tried', name, 'done')
    const fault = redactedDeliveryError(hook, response)
    notifier.recordTest(hook, { at: clock.wall(), fault })
    if (fault === undefined) this.#retryEverywhere(name)
    return { fault }
  }

  /**
   * Delivers the queued notifications of a receiver that works again. The next regular attempt may
   * be minutes away, and any member may be the one that makes it.
   */
  #retryEverywhere(name: string): void {
    const { notifier, queries } = this.#deps
    notifier.retryNow(name)
    for (const member of queries?.others ?? []) queries?.notify(member, PASSED_TOPIC, name)
  }

  read({ key, value }: EntryChange): WebhookEntry {
    const name = key.slice(WEBHOOK_PREFIX.length)
    if (value === undefined) return { name, stored: undefined }
    return { name, stored: { webhook: decodeStoredWebhook(name, value), record: value } }
  }

  apply(changes: readonly WebhookEntry[]): void {
    for (const { name, stored } of changes) {
      if (stored === undefined) this.#stored.delete(name)
      else this.#stored.set(name, stored)
    }
    const { notifier, networks } = this.#deps
    notifier.setDynamic(
      Array.from(this.#stored.values(), ({ webhook }) => ({ ...webhook, networks })),
    )
  }

  #rejectStatic(name: string): void {
    if (!this.#deps.notifier.isStatic(name)) return
    const message = `[notify.${name}] is in the settings file: edit it there, or use another name`
    throw new CairnError('conflict', message)
  }
}

/** Sends a sample notification to a webhook. Always resolves, within a few seconds. */
export function sendSample(
  webhooks: Webhooks,
  webhook: WebhookConfig,
  at: number,
): Promise<WebhookResponse> {
  const message = {
    id: `msg_test_${at}`,
    server: webhooks.sender,
    consoleUrl: webhooks.consoleUrl,
    notifications: [sampleNotification(at)],
  }
  return webhooks.post(buildWebhookRequest(webhook, message, at), webhook.networks, webhook)
}
