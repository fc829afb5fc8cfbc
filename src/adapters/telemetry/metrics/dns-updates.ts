import { UPDATE_RESULTS } from '../../../core/dns/counters.ts'
import type { MetricCollectors } from './collectors.ts'
import { sumOverWorkers, type DnsStats } from './dns-stats.ts'

export function declareDnsUpdateMetrics({ gauge, counter }: MetricCollectors<DnsStats>): void {
  counter(
    'cairn_dns_updates_total',
    'Dynamic updates of stored zones, by result.',
    (dns) => UPDATE_RESULTS.map((result) => [result, sumOverWorkers(dns, `update_${result}`)]),
    'result',
  )
  gauge('cairn_dns_updates_waiting', 'Dynamic updates in progress.', (dns) =>
    sumOverWorkers(dns, 'updates_waiting'),
  )
}
