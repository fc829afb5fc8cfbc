import type { Dashboard, Row } from './dashboard.ts'
import { graph, stat, type Panel } from './panels.ts'
import { quantile, rate, total, ZERO } from './promql.ts'

const RESPONSE_RATE = rate('cairn_dns_responses_total')
const SERVFAIL_RATE = rate('cairn_dns_responses_total', '', 'rcode="SERVFAIL"')

export const DNS_ERRORS: Panel = stat({
  title: 'DNS errors',
  description: 'The share of responses that are SERVFAIL. Query _why.NAME for the reason.',
  unit: 'percentunit',
  limits: { orange: 0.001, red: 0.01 },
  query: `${SERVFAIL_RATE} / (${RESPONSE_RATE} > 0) or ${ZERO}`,
})

export const DNS_LATENCY: Panel = stat({
  title: 'DNS latency, p99',
  description: 'The time from reading a query to sending its response. It is 0 without queries.',
  unit: 's',
  limits: { orange: 0.05, red: 0.5 },
  query: `${quantile(0.99, 'cairn_dns_request_duration_seconds')} >= 0 or ${ZERO}`,
})

export const DNS_RESPONSES: Panel = graph({
  title: 'DNS responses',
  description:
    'NXDOMAIN mostly comes from search lists. "Fail open" counts responses with only unhealthy instances.',
  unit: 'reqps',
  empty: 'No queries',
  colors: {
    NOERROR: 'green',
    NXDOMAIN: 'blue',
    SERVFAIL: 'red',
    REFUSED: 'purple',
    'Fail open': 'orange',
  },
  queries: {
    '{{rcode}}': `${rate('cairn_dns_responses_total', 'rcode')} > 0`,
    'Fail open': `${rate('cairn_dns_fail_open_total')} > 0`,
  },
})

const SUMMARY: Row = {
  height: 4,
  cells: [
    [5, DNS_ERRORS],
    [5, DNS_LATENCY],
    [
      5,
      stat({
        title: 'Queries',
        description: 'DNS responses per second from all members.',
        unit: 'reqps',
        query: `${RESPONSE_RATE} or ${ZERO}`,
      }),
    ],
    [
      5,
      stat({
        title: 'Names',
        description: 'Names in the DNS table: services, instances and zone files.',
        query: 'max(cairn_dns_names{$S})',
      }),
    ],
    [
      4,
      stat({
        title: 'Zone file errors',
        description:
          'A zone file with errors is not loaded. cairn server --check-config lists them.',
        limits: { orange: 1 },
        query: `${total('cairn_zone_errors{$S}')} or ${ZERO}`,
      }),
    ],
  ],
}

const TRAFFIC: Row = {
  height: 8,
  cells: [
    [8, DNS_RESPONSES],
    [
      8,
      graph({
        title: 'Queries by member',
        description: 'Clients usually prefer the first name server that they know.',
        unit: 'reqps',
        isStacked: true,
        queries: { '{{instance}}': rate('cairn_dns_responses_total', 'instance') },
      }),
    ],
    [
      8,
      graph({
        title: 'Queries by type',
        description: 'A high TCP rate indicates responses that are too large for UDP.',
        unit: 'reqps',
        isStacked: true,
        empty: 'No queries',
        queries: {
          '{{type}} over {{proto}}': `${rate('cairn_dns_responses_total', 'type, proto')} > 0`,
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Query latency',
        description: 'The time from reading a query to sending its response.',
        unit: 's',
        limits: { orange: 0.05 },
        queries: {
          p50: quantile(0.5, 'cairn_dns_request_duration_seconds'),
          p99: quantile(0.99, 'cairn_dns_request_duration_seconds'),
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Propagation delay',
        description: 'The time from a registry change until DNS answers with it.',
        unit: 's',
        limits: { orange: 5 },
        queries: {
          p50: quantile(0.5, 'cairn_dns_publish_delay_seconds'),
          p99: quantile(0.99, 'cairn_dns_publish_delay_seconds'),
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Dropped queries',
        description:
          '"buffer" and "send" are full socket buffers, "rate" is rate limiting, and "overload" a long wait.',
        unit: 'reqps',
        empty: 'None',
        queries: {
          '{{cause}}': `${rate('cairn_dns_dropped_total', 'cause')} > 0`,
          'connection limit': `${rate('cairn_dns_tcp_refused_total')} > 0`,
        },
      }),
    ],
  ],
}

const FORWARDING: Row = {
  title: 'Forwarding and cache',
  isCollapsed: true,
  height: 8,
  cells: [
    [
      8,
      graph({
        title: 'Cache',
        description:
          '"stale" counts expired entries that were served because no upstream server responded.',
        unit: 'reqps',
        queries: {
          hits: rate('cairn_dns_cache_hits_total'),
          misses: rate('cairn_dns_cache_misses_total'),
          stale: rate('cairn_dns_cache_stale_total'),
          evictions: rate('cairn_dns_cache_evictions_total'),
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Upstream latency',
        description: 'The time until an upstream server responded. Most clients give up after 5 s.',
        unit: 's',
        empty: 'No forwarded queries',
        queries: {
          p50: `${quantile(0.5, 'cairn_dns_forward_duration_seconds')} >= 0`,
          p99: `${quantile(0.99, 'cairn_dns_forward_duration_seconds')} >= 0`,
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Upstream errors',
        description:
          'Timeouts, queries for which all upstream servers failed, and queries shed under load.',
        unit: 'reqps',
        queries: {
          timeouts: rate('cairn_dns_forward_timeouts_total'),
          failures: rate('cairn_dns_forward_failures_total'),
          shed: rate('cairn_dns_forward_shed_total'),
        },
      }),
    ],
  ],
}

const TRANSFERS: Row = {
  title: 'Zone transfers',
  isCollapsed: true,
  height: 8,
  cells: [
    [
      12,
      graph({
        title: 'Transfers',
        description: 'Zone transfers to secondaries, by kind and result.',
        unit: 'ops',
        empty: 'None',
        queries: {
          '{{kind}} {{result}}': `${rate('cairn_dns_transfers_total', 'kind, result')} > 0`,
        },
      }),
    ],
    [
      12,
      graph({
        title: 'NOTIFY and TSIG',
        description: 'NOTIFY messages to secondaries, and queries that failed TSIG verification.',
        unit: 'ops',
        empty: 'None',
        queries: {
          'NOTIFY {{result}}': `${rate('cairn_dns_notifies_total', 'result')} > 0`,
          'TSIG {{error}}': `${rate('cairn_dns_tsig_failures_total', 'error')} > 0`,
        },
      }),
    ],
  ],
}

const DETAILS: Row = {
  title: 'Locality, connections and the table',
  isCollapsed: true,
  height: 8,
  cells: [
    [
      8,
      graph({
        title: 'Locality',
        description:
          'Responses to clients that map to a cluster. "beyond" used instances of other clusters.',
        unit: 'reqps',
        empty: 'No localities',
        queries: { '{{area}}': `${rate('cairn_dns_locality_total', 'area')} > 0` },
      }),
    ],
    [
      8,
      graph({
        title: 'Open connections',
        description: 'DNS connections over TCP, TLS and HTTPS on all members.',
        queries: { '{{proto}}': 'sum by (proto) (cairn_dns_tcp_connections{$S})' },
      }),
    ],
    [
      8,
      graph({
        title: 'Size of the DNS table',
        description: 'New services are rejected when the table uses 81% of dns.table_bytes.',
        unit: 'bytes',
        queries: { '{{instance}}': 'cairn_dns_table_bytes{$S,state="used"}' },
      }),
    ],
  ],
}

export const DNS: Dashboard = {
  uid: 'cairn-dns',
  title: 'Cairn / DNS',
  description: 'DNS traffic, errors, latency, forwarding and zone transfers.',
  rows: [SUMMARY, TRAFFIC, FORWARDING, TRANSFERS, DETAILS],
}
