import type { Registry } from 'prom-client'
import {
  DURATION_BUCKETS,
  readHistogram,
  readResponses,
  SIZE_BUCKETS,
  type HistogramName,
  type Scalar,
} from '../../../core/dns/counters.ts'
import { sumOverWorkers, sumsByLabel, type DnsStats } from './dns-stats.ts'
import { createCollectors, type Distribution, type MetricCollectors } from './collectors.ts'

type ReadStats = () => DnsStats | undefined

/**
 * Declares the metrics that DNS workers count. Returns a function that records the delay from a
 * commit until DNS serves it.
 */
export function declareDnsMetrics(registry: Registry, read: ReadStats): (seconds: number) => void {
  const { counter, histogram } = createCollectors(registry, read)
  counter(
    'cairn_dns_responses_total',
    'DNS responses sent, by transport, query type and response code.',
    ({ workers }) => readResponses(workers),
    'proto',
    'type',
    'rcode',
  )
  counter(
    'cairn_dns_dropped_total',
    'DNS packets dropped without a response, by cause.',
    sumsByLabel(DROP_CAUSES),
    'cause',
  )
  for (const [scalar, name, help] of TOTALS)
    counter(name, help, (dns) => sumOverWorkers(dns, scalar))
  declareDistributions(histogram)
  declareConnections(counter)
  return declarePublishDelay(registry)
}

/**
 * Maps each `cause` label of a dropped DNS packet to its worker counter. `short`: too short for a
 * query. `response`: not a query. `source`: source port 0. `send`: send error. `rate`: rate limit
 * of the client's network. `overload`: waited during a worker stall. `buffer`: kernel buffer full
 * (batched UDP engine only).
 */
const DROP_CAUSES: Readonly<Record<string, Scalar>> = {
  short: 'drop_short',
  response: 'drop_response',
  source: 'drop_source',
  send: 'drop_send',
  rate: 'drop_rate',
  overload: 'drop_overload',
  buffer: 'drop_buffer',
}

/** Declares the connection counters for DNS over TCP, TLS and HTTPS, and the DNS cookie counter. */
function declareConnections(counter: MetricCollectors<DnsStats>['counter']): void {
  for (const [part, name, help] of CONNECTIONS) {
    const streams = sumsByLabel({ tcp: `tcp_${part}`, dot: `dot_${part}`, doh: `doh_${part}` })
    counter(name, help, streams, 'proto')
  }
  counter(
    'cairn_dns_cookies_total',
    'Queries with a DNS cookie, by state (RFC 7873).',
    sumsByLabel({
      client_only: 'cookie_client_only',
      valid: 'cookie_valid',
      unknown: 'cookie_unknown',
    }),
    'state',
  )
}

const CONNECTIONS = [
  ['accepted', 'cairn_dns_tcp_accepted_total', 'DNS connections accepted over TCP, TLS and HTTPS.'],
  [
    'refused',
    'cairn_dns_tcp_refused_total',
    'DNS connections closed because a connection limit was reached.',
  ],
  [
    'timeouts',
    'cairn_dns_tcp_timeouts_total',
    'DNS connections closed because the client was idle or too slow.',
  ],
] as const

const TOTALS: readonly (readonly [Scalar, name: string, help: string])[] = [
  ['truncated', 'cairn_dns_truncated_total', 'Truncated UDP responses (TC=1).'],
  [
    'no_data',
    'cairn_dns_no_data_total',
    'NODATA responses: the name exists but has no record of the requested type.',
  ],
  [
    'fail_open',
    'cairn_dns_fail_open_total',
    'DNS responses that contained unhealthy instances because no instance was healthy.',
  ],
  [
    'rate_slipped',
    'cairn_dns_rate_slipped_total',
    'Empty truncated responses (TC=1) sent by response rate limiting.',
  ],
]

function declareDistributions(histogram: MetricCollectors<DnsStats>['histogram']): void {
  histogram(
    'cairn_dns_request_size_bytes',
    'Size of DNS queries.',
    distributionsOf('request_size', SIZE_BUCKETS),
    'proto',
  )
  histogram(
    'cairn_dns_response_size_bytes',
    'Size of DNS responses.',
    distributionsOf('response_size', SIZE_BUCKETS),
    'proto',
  )
  histogram(
    'cairn_dns_request_duration_seconds',
    'Time from reading a DNS query to sending its response, unless it waited for an upstream.',
    distributionsOf('duration', DURATION_BUCKETS),
    'proto',
  )
}

function distributionsOf(
  name: HistogramName,
  bounds: readonly number[],
): (dns: DnsStats) => readonly Distribution[] {
  return ({ workers }) =>
    readHistogram(workers, name).map(({ proto, counts, sum }) => {
      return { labels: { proto }, bounds, counts, sum }
    })
}

function declarePublishDelay(registry: Registry): (seconds: number) => void {
  const bounds = [1e-5, 2.5e-5, 5e-5, 1e-4, 2.5e-4, 5e-4, 1e-3, 2.5e-3, 5e-3, 0.01, 0.05, 0.25, 1]
  // Counted outside prom-client, which would hash the labels on every change.
  const delays = { bounds, counts: [0, ...bounds.map(() => 0)], sum: 0 }
  createCollectors(registry, () => [delays]).histogram(
    'cairn_dns_publish_delay_seconds',
    'Time from a registry change until the change is visible in DNS.',
    (all) => all,
  )
  return (seconds) => {
    let at = 0
    while (seconds > (bounds[at] ?? Infinity)) at++
    delays.counts[at] = (delays.counts[at] ?? 0) + 1
    delays.sum += seconds
  }
}
