import type { WebhookStats } from '../../../engine/notify/webhook-stats.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'

/**
 * Declares the webhook metrics. They are labelled by webhook name, which is safe because webhooks
 * are few.
 */
export function declareNotifyMetrics({
  gauge,
  counter,
}: MetricCollectors<readonly WebhookStats[]>): void {
  counter(
    'cairn_notify_messages_total',
    'Webhook requests, by result. Failed requests are retried.',
    (webhooks) =>
      webhooks.flatMap(({ name, sent, failed }): readonly MetricRow[] => [
        [name, 'sent', sent],
        [name, 'failed', failed],
      ]),
    'hook',
    'result',
  )
  counter(
    'cairn_notify_dropped_total',
    'Webhook events dropped because the queue was full or the webhook kept rejecting them.',
    (webhooks) => webhooks.map(({ name, dropped }): MetricRow => [name, dropped]),
    'hook',
  )
  gauge(
    'cairn_notify_waiting',
    'Events queued for delivery to a webhook.',
    (webhooks) => webhooks.map(({ name, waiting }): MetricRow => [name, waiting]),
    'hook',
  )
}
