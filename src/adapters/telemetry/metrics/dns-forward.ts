import {
  FORWARD_BUCKETS,
  readForward,
  readScalar,
  type Scalar,
} from '../../../core/dns/counters.ts'
import { sumOverWorkers, sumsByLabel, type DnsStats } from './dns-stats.ts'
import type { MetricCollectors } from './collectors.ts'

/** Declares the metrics for DNS forwarding: upstream queries and the cache. */
export function declareDnsForward({ gauge, counter, histogram }: MetricCollectors<DnsStats>): void {
  counter(
    'cairn_dns_forward_queries_total',
    'DNS queries sent to upstream servers, by transport.',
    sumsByLabel({ udp: 'forward_udp', tcp: 'forward_tcp' }),
    'proto',
  )
  for (const [scalar, name, help] of TOTALS)
    counter(name, help, (dns) => sumOverWorkers(dns, scalar))
  for (const [scalar, name, help] of GAUGES) gauge(name, help, (dns) => sumOverWorkers(dns, scalar))
  gauge(
    'cairn_dns_forward_looping',
    'Upstream DNS servers that forward queries back to Cairn.',
    // Every worker detects the same loops, so take the maximum.
    ({ workers }) => Math.max(0, ...readScalar(workers, 'forward_looping')),
  )
  histogram(
    'cairn_dns_forward_duration_seconds',
    'Time until an upstream DNS server responded, including retries.',
    ({ workers }) => [{ bounds: FORWARD_BUCKETS, ...readForward(workers) }],
  )
}

type ScalarMetrics = readonly (readonly [Scalar, name: string, help: string])[]

const TOTALS: ScalarMetrics = [
  [
    'forward_timeouts',
    'cairn_dns_forward_timeouts_total',
    'Queries to upstream DNS servers that timed out.',
  ],
  [
    'forward_failures',
    'cairn_dns_forward_failures_total',
    'Forwarded queries for which every upstream DNS server failed.',
  ],
  [
    'forward_discarded',
    'cairn_dns_forward_discarded_total',
    'Packets from upstream DNS servers discarded as late, malformed or spoofed.',
  ],
  [
    'forward_shed',
    'cairn_dns_forward_shed_total',
    'Forwarded queries rejected or displaced because too many were in flight.',
  ],
  ['cache_hits', 'cairn_dns_cache_hits_total', 'Queries answered from the forwarding cache.'],
  ['cache_misses', 'cairn_dns_cache_misses_total', 'Queries not found in the forwarding cache.'],
  [
    'cache_stale',
    'cairn_dns_cache_stale_total',
    'Expired cache entries served because no upstream server responded (RFC 8767).',
  ],
  [
    'cache_prefetches',
    'cairn_dns_cache_prefetches_total',
    'Popular cache entries refreshed before they expired.',
  ],
  [
    'cache_evictions',
    'cairn_dns_cache_evictions_total',
    'Entries evicted because the forwarding cache was full.',
  ],
]

const GAUGES: ScalarMetrics = [
  [
    'cache_entries',
    'cairn_dns_cache_entries',
    'Entries in the forwarding caches of all DNS workers.',
  ],
  [
    'cache_bytes',
    'cairn_dns_cache_bytes',
    'Memory used by the forwarding caches of all DNS workers.',
  ],
  [
    'forward_in_flight',
    'cairn_dns_forward_in_flight',
    'Forwarded queries that are waiting for an upstream response.',
  ],
]
