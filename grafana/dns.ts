import { FORWARD } from './dns-forward.ts'
import { quantile, rate, type Dashboard, type Section } from './dashboard.ts'
import { DNS_LOCALITY } from './dns-locality.ts'

const AVAILABILITY: Section = {
  title: 'Availability',
  panels: [
    {
      title: 'Queries',
      description: 'DNS responses per second over all transports.',
      kind: 'stat',
      unit: 'reqps',
      width: 6,
      queries: [{ expr: `sum(${rate('cairn_dns_responses_total{$S}')})`, legend: 'responses' }],
    },
    {
      title: 'Slowest DNS worker',
      description:
        'Longest time since a DNS worker reported that it is alive. A few seconds is normal.',
      kind: 'stat',
      unit: 's',
      width: 6,
      queries: [{ expr: 'max(cairn_dns_worker_age_seconds{$S})', legend: 'age' }],
    },
    {
      title: 'Members by UDP engine',
      description: 'The batch engine is faster. The dgram engine works on every system.',
      kind: 'stat',
      unit: 'short',
      width: 6,
      queries: [{ expr: 'sum by (engine) (cairn_dns_engine_info{$S})', legend: '{{engine}}' }],
    },
    {
      title: 'Names',
      description: 'Names in the DNS table: services, instances and zone files.',
      kind: 'stat',
      unit: 'short',
      width: 6,
      queries: [{ expr: 'sum(cairn_dns_names{$S})', legend: 'names' }],
    },
    {
      title: 'Zone file records',
      description: 'Records in the zone files, by zone.',
      kind: 'stat',
      unit: 'short',
      width: 6,
      queries: [{ expr: 'sum by (zone) (cairn_zone_records{$S})', legend: '{{zone}}' }],
    },
  ],
}

const RESPONSES: Section = {
  title: 'Responses',
  panels: [
    {
      title: 'Responses by rcode',
      description:
        'SERVFAIL: the server is starting, upstreams are failing, or dns.forward is unset. REFUSED: the client may not query that name.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum by (rcode) (${rate('cairn_dns_responses_total{$S}')})`, legend: '{{rcode}}' },
      ],
    },
    {
      title: 'Queries by type and transport',
      description:
        'Queries per second. A high TCP rate indicates responses that are too large for UDP.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        {
          expr: `sum by (type, proto) (${rate('cairn_dns_responses_total{$S}')})`,
          legend: '{{type}} {{proto}}',
        },
      ],
    },
    {
      title: 'Dropped packets',
      description:
        '"buffer" and "send" indicate full socket buffers, "rate" is rate limiting, and "overload" means that the query waited too long.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum by (cause) (${rate('cairn_dns_dropped_total{$S}')})`, legend: '{{cause}}' },
      ],
    },
    {
      title: 'Fail open',
      description:
        'Responses that contained unhealthy instances because the service had no healthy instance. The normal value is 0.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [{ expr: rate('cairn_dns_fail_open_total{$S}'), legend: '{{instance}}' }],
    },
    {
      title: 'NODATA and truncated responses',
      description:
        'NODATA means that the name has no record of the requested type. After a truncated response, the client retries over TCP.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum(${rate('cairn_dns_no_data_total{$S}')})`, legend: 'NODATA' },
        { expr: `sum(${rate('cairn_dns_truncated_total{$S}')})`, legend: 'truncated' },
      ],
    },
    {
      title: 'Name and zone errors',
      description:
        'Name collisions between services, instances that DNS cannot return, and errors in zone files.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'max(cairn_dns_name_collisions{$S})', legend: 'collisions' },
        { expr: 'max(cairn_dns_unpublished_instances{$S})', legend: 'unpublished instances' },
        { expr: 'max by (zone) (cairn_zone_errors{$S})', legend: 'errors in {{zone}}' },
      ],
    },
  ],
}

const LATENCY: Section = {
  title: 'Latency and propagation',
  panels: [
    {
      title: 'Query latency',
      description: 'Time from reading a query to sending its response.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: quantile(0.5, 'cairn_dns_request_duration_seconds', 'proto'),
          legend: 'p50 {{proto}}',
        },
        {
          expr: quantile(0.99, 'cairn_dns_request_duration_seconds', 'proto'),
          legend: 'p99 {{proto}}',
        },
      ],
    },
    {
      title: 'Propagation delay',
      description: 'Time from a registry change until the change is visible in DNS.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        { expr: quantile(0.5, 'cairn_dns_publish_delay_seconds'), legend: 'p50' },
        { expr: quantile(0.99, 'cairn_dns_publish_delay_seconds'), legend: 'p99' },
      ],
    },
    {
      title: 'DNS worker lag',
      description:
        'Changes that each DNS worker has not seen yet, normally close to 0. A growing value means that the worker is stuck.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'max by (worker) (cairn_dns_worker_serial_lag{$S})', legend: 'worker {{worker}}' },
      ],
    },
  ],
}

const DIAGNOSTICS: Section = {
  title: 'Resources and limits',
  panels: [
    {
      title: 'Message sizes',
      description:
        'Sizes of queries and responses. UDP responses larger than the EDNS buffer size are truncated.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [
        { expr: quantile(0.99, 'cairn_dns_request_size_bytes'), legend: 'query p99' },
        { expr: quantile(0.5, 'cairn_dns_response_size_bytes'), legend: 'response p50' },
        { expr: quantile(0.99, 'cairn_dns_response_size_bytes'), legend: 'response p99' },
      ],
    },
    {
      title: 'Connections',
      description:
        'TCP, DoT and DoH connections that are open, accepted, rejected at a limit, or closed after a timeout.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'sum by (proto) (cairn_dns_tcp_connections{$S})', legend: '{{proto}} open' },
        {
          expr: `sum by (proto) (${rate('cairn_dns_tcp_accepted_total{$S}')})`,
          legend: '{{proto}} accepted',
          unit: 'ops',
        },
        {
          expr: `sum by (proto) (${rate('cairn_dns_tcp_refused_total{$S}')})`,
          legend: '{{proto}} rejected',
          unit: 'ops',
        },
        {
          expr: `sum by (proto) (${rate('cairn_dns_tcp_timeouts_total{$S}')})`,
          legend: '{{proto}} timed out',
          unit: 'ops',
        },
      ],
    },
    {
      title: 'DNS table memory',
      description:
        '"used" bytes hold entries, "waiting" bytes are about to be freed, and "touched" is the actual memory use.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [
        {
          expr: 'max by (state) (cairn_dns_table_bytes{state!="reserved",$S})',
          legend: '{{state}}',
        },
      ],
    },
    {
      title: 'DNS table utilization',
      description:
        'Used fraction of dns.table_bytes and of the name index. When the table exceeds 81%, new services are rejected.',
      kind: 'timeseries',
      unit: 'percentunit',
      width: 8,
      queries: [
        {
          expr: 'max(cairn_dns_table_bytes{state="used",$S} / ignoring (state) cairn_dns_table_bytes{state="reserved",$S})',
          legend: 'table',
        },
        { expr: 'max(cairn_dns_index_load_ratio{$S})', legend: 'index' },
        { expr: 'max(cairn_dns_table_full{$S})', legend: 'full', unit: 'bool_yes_no' },
      ],
    },
    {
      title: 'DNS update backlog',
      description:
        'Changed services that are not yet visible in DNS, and the age of the oldest change.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'max(cairn_dns_publish_backlog{$S})', legend: 'services' },
        { expr: 'max(cairn_dns_publish_lag_seconds{$S})', legend: 'oldest', unit: 's' },
      ],
    },
    {
      title: 'Rate limiting and cookies',
      description:
        'Responses truncated or dropped by rate limiting, and queries with DNS cookies by state.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum(${rate('cairn_dns_rate_slipped_total{$S}')})`, legend: 'truncated' },
        {
          expr: `sum(${rate('cairn_dns_dropped_total{$S,cause="rate"}')})`,
          legend: 'dropped',
        },
        {
          expr: `sum by (state) (${rate('cairn_dns_cookies_total{$S}')})`,
          legend: 'cookie: {{state}}',
        },
      ],
    },
  ],
}

const SECONDARIES: Section = {
  title: 'Zone transfers',
  panels: [
    {
      title: 'Zone transfers',
      description: 'Transfers per second, by kind (IXFR or AXFR) and result.',
      kind: 'timeseries',
      unit: 'ops',
      width: 6,
      queries: [
        {
          expr: `sum by (kind, result) (${rate('cairn_dns_transfers_total{$S}')})`,
          legend: '{{kind}} {{result}}',
        },
        { expr: 'sum(cairn_dns_transfers_running{$S})', legend: 'running', unit: 'short' },
      ],
    },
    {
      title: 'NOTIFY and TSIG',
      description:
        'NOTIFY messages to secondaries by result, and queries that failed TSIG verification.',
      kind: 'timeseries',
      unit: 'ops',
      width: 6,
      queries: [
        {
          expr: `sum by (result) (${rate('cairn_dns_notifies_total{$S}')})`,
          legend: 'NOTIFY {{result}}',
        },
        {
          expr: `sum by (error) (${rate('cairn_dns_tsig_failures_total{$S}')})`,
          legend: 'TSIG {{error}}',
        },
      ],
    },
    {
      title: 'Zone transfer traffic',
      description: 'Bytes per second sent to secondaries.',
      kind: 'timeseries',
      unit: 'Bps',
      width: 6,
      queries: [{ expr: rate('cairn_dns_transfer_bytes_total{$S}'), legend: '{{instance}}' }],
    },
    {
      title: 'IXFR journal',
      description:
        'Changes that secondaries can fetch incrementally instead of transferring the whole zone.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 6,
      queries: [
        { expr: 'sum(cairn_dns_journal_bytes{$S})', legend: 'size' },
        { expr: 'sum(cairn_dns_journal_entries{$S})', legend: 'entries', unit: 'short' },
      ],
    },
  ],
}

export const DNS: Dashboard = {
  uid: 'cairn-dns',
  title: 'Cairn / DNS',
  description: 'DNS traffic, errors, latency, forwarding and zone transfers.',
  sections: [AVAILABILITY, RESPONSES, LATENCY, SECONDARIES, FORWARD, DIAGNOSTICS, DNS_LOCALITY],
}
