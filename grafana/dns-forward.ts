import { quantile, rate, type Section } from './dashboard.ts'

/** Dashboard section for servers that forward non-authoritative names. */
export const FORWARD: Section = {
  title: 'Forwarding and cache',
  panels: [
    {
      title: 'Cache',
      description:
        '"stale" counts expired entries served because no upstream responded. Evictions mean that the cache is full.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum(${rate('cairn_dns_cache_hits_total{$S}')})`, legend: 'hits' },
        { expr: `sum(${rate('cairn_dns_cache_misses_total{$S}')})`, legend: 'misses' },
        { expr: `sum(${rate('cairn_dns_cache_stale_total{$S}')})`, legend: 'stale' },
        { expr: `sum(${rate('cairn_dns_cache_prefetches_total{$S}')})`, legend: 'prefetches' },
        { expr: `sum(${rate('cairn_dns_cache_evictions_total{$S}')})`, legend: 'evictions' },
      ],
    },
    {
      title: 'Upstream latency',
      description:
        'Time until an upstream server responded, including retries. Most clients time out after 5 s.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        { expr: quantile(0.5, 'cairn_dns_forward_duration_seconds'), legend: 'p50' },
        { expr: quantile(0.99, 'cairn_dns_forward_duration_seconds'), legend: 'p99' },
      ],
    },
    {
      title: 'Upstream queries',
      description:
        'A high TCP rate indicates large responses, or an upstream server that changes the case of names.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        {
          expr: `sum by (proto) (${rate('cairn_dns_forward_queries_total{$S}')})`,
          legend: '{{proto}}',
        },
      ],
    },
    {
      title: 'Upstream errors',
      description:
        'Upstream timeouts, queries for which all upstreams failed, discarded packets, and queries shed under load.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum(${rate('cairn_dns_forward_timeouts_total{$S}')})`, legend: 'timeouts' },
        { expr: `sum(${rate('cairn_dns_forward_failures_total{$S}')})`, legend: 'failures' },
        { expr: `sum(${rate('cairn_dns_forward_discarded_total{$S}')})`, legend: 'discarded' },
        { expr: `sum(${rate('cairn_dns_forward_shed_total{$S}')})`, legend: 'shed' },
      ],
    },
    {
      title: 'Pending forwarded queries',
      description:
        'Queries in flight and queued, and upstream servers skipped because they forward queries back to Cairn.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'sum(cairn_dns_forward_in_flight{$S})', legend: 'in flight' },
        { expr: 'sum(cairn_dns_forward_queued{$S})', legend: 'queued' },
        { expr: 'max(cairn_dns_forward_looping{$S})', legend: 'looping upstreams' },
      ],
    },
    {
      title: 'Cache memory',
      description: 'Size and number of cache entries (limit: dns.cache_bytes).',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [
        { expr: 'sum(cairn_dns_cache_bytes{$S})', legend: 'bytes' },
        { expr: 'sum(cairn_dns_cache_entries{$S})', legend: 'entries', unit: 'short' },
      ],
    },
  ],
}
