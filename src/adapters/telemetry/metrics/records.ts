import type { Records } from '../../../engine/records/records.ts'
import type { MetricCollectors } from './collectors.ts'

export function declareRecordMetrics({ gauge }: MetricCollectors<Records>): void {
  gauge('cairn_dns_stored_records', 'Stored DNS records.', ({ store }) => store.tree.recordCount)
  gauge(
    'cairn_dns_stored_records_limit',
    'Maximum number of stored DNS records (dns.records_max).',
    ({ recordsMax }) => recordsMax,
  )
  gauge('cairn_dns_stored_zones', 'Stored DNS zones.', ({ store }) => store.tree.zones.size)
  gauge('cairn_dns_zone_keys', 'Stored keys for dynamic updates.', ({ keys }) => keys.size)
}
