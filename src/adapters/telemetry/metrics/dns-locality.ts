import { sumOverWorkers, sumsByLabel, type DnsStats } from './dns-stats.ts'
import type { MetricCollectors } from './collectors.ts'

/**
 * Declares the DNS counters for locality (whether an answer's instances are in the client's own
 * cluster), for use of EDNS Client Subnet, and for dropped query log entries.
 */
export function declareDnsLocality({ counter }: MetricCollectors<DnsStats>): void {
  counter(
    'cairn_dns_locality_total',
    'DNS responses to clients that map to a cluster, by the location of the instances.',
    sumsByLabel({ local: 'area_local', beyond: 'area_beyond', none: 'area_none' }),
    'area',
  )
  counter(
    'cairn_dns_ecs_total',
    'Queries with EDNS Client Subnet, by how the option was handled.',
    sumsByLabel({
      used: 'ecs_used',
      opt_out: 'ecs_opt_out',
      untrusted: 'ecs_untrusted',
      malformed: 'ecs_malformed',
    }),
    'outcome',
  )
  counter(
    'cairn_dns_log_lost_total',
    'Sampled DNS queries that were not logged because logging was too slow.',
    (dns) => sumOverWorkers(dns, 'log_lost'),
  )
}
