import { ACCESS } from './access.ts'
import { BRIDGES } from './bridges.ts'
import { CHECKS } from './checks.ts'
import { CONFIGS } from './configs.ts'
import { quantile, rate, type Dashboard, type Section } from './dashboard.ts'
import { GRPC } from './grpc.ts'

const AVAILABILITY: Section = {
  title: 'Availability',
  panels: [
    {
      title: 'Members',
      description:
        'Members that Prometheus scrapes, by version. Two versions indicate an upgrade in progress.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'count by (version) (cairn_build_info{$S})', legend: '{{version}}' }],
    },
    {
      title: 'Uptime',
      description:
        'Time since each member started. An unexpectedly short uptime indicates a crash.',
      kind: 'stat',
      unit: 's',
      width: 8,
      queries: [{ expr: 'time() - process_start_time_seconds{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Services and instances',
      description: 'Registered services and instances.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'sum(cairn_services{$S})', legend: 'services' },
        { expr: 'sum(cairn_instances{$S})', legend: 'instances' },
      ],
    },
  ],
}

const REGISTRY: Section = {
  title: 'Registry and responses',
  panels: [
    {
      title: 'Instances by state',
      description:
        'A sudden drop in healthy instances means that clients have failed or cannot reach Cairn.',
      kind: 'timeseries',
      unit: 'short',
      width: 12,
      queries: [
        { expr: 'sum by (state, kind) (cairn_instances{$S})', legend: '{{state}} {{kind}}' },
      ],
    },
    {
      title: 'Registry changes',
      description:
        'Changes per second, by reason. Many expired or recovered instances indicate late heartbeats.',
      kind: 'timeseries',
      unit: 'ops',
      width: 12,
      queries: [
        {
          expr: `sum by (reason) (${rate('cairn_registry_changes_total{$S}')})`,
          legend: '{{reason}}',
        },
        { expr: `sum(${rate('cairn_registry_refused_total{$S}')})`, legend: 'rejected by a limit' },
      ],
    },
    {
      title: 'Largest namespaces',
      description: 'The ten namespaces with the most services.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'topk(10, sum by (namespace) (cairn_services{$S}))', legend: '{{namespace}}' },
      ],
    },
    {
      title: 'HTTP responses by status',
      description:
        'Responses per second. 5xx codes are server errors, and 4xx codes are client errors.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum by (code) (${rate('cairn_http_requests_total{$S}')})`, legend: '{{code}}' },
      ],
    },
    {
      title: 'DNS responses by rcode',
      description:
        'Responses per second. For SERVFAIL, see the alert CairnDnsServfail. NXDOMAIN mostly comes from client search lists.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum by (rcode) (${rate('cairn_dns_responses_total{$S}')})`, legend: '{{rcode}}' },
      ],
    },
  ],
}

const LATENCY: Section = {
  title: 'Latency',
  panels: [
    {
      title: 'Slowest HTTP routes',
      description: 'The 99th percentile latency of the ten slowest routes, excluding long polls.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: `topk(10, ${quantile(0.99, 'cairn_http_request_duration_seconds', 'route')})`.replace(
            '{$S}',
            '{$S, route!~".+/listener"}',
          ),
          legend: '{{route}}',
        },
      ],
    },
    {
      title: 'DNS latency',
      description: 'Time from reading a query to sending its response.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        { expr: quantile(0.5, 'cairn_dns_request_duration_seconds'), legend: 'p50' },
        { expr: quantile(0.99, 'cairn_dns_request_duration_seconds'), legend: 'p99' },
      ],
    },
    {
      title: 'Event loop delay',
      description: 'Delay of the main thread. DNS runs in separate threads and is not affected.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: 'max by (quantile) (cairn_eventloop_delay_seconds{$S})',
          legend: 'quantile {{quantile}}',
        },
      ],
    },
  ],
}

const STORAGE: Section = {
  title: 'Storage and webhooks',
  panels: [
    {
      title: 'Disk writes',
      description:
        'Writes per second, by result. "full" means that the disk is full. See the alert CairnDiskFull.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (file, result) (${rate('cairn_storage_writes_total{$S}')})`,
          legend: '{{file}} {{result}}',
        },
      ],
    },
    {
      title: 'Commit latency',
      description:
        'Mean duration of a transaction, including fsync. Clients wait for transactions on the "durable" file.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: [
            rate('cairn_storage_commit_seconds_total{$S}'),
            rate('cairn_storage_commits_total{$S}'),
          ].join(' / '),
          legend: '{{instance}} {{file}}',
        },
      ],
    },
    {
      title: 'Pending writes',
      description:
        'Changes that are not yet on disk. The number grows while the disk is slow or full.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'cairn_storage_waiting_writes{$S}', legend: '{{instance}} {{file}}' },
        {
          expr: 'cairn_storage_full{$S}',
          legend: '{{instance}} {{file}} full',
          unit: 'bool_yes_no',
        },
      ],
    },
    {
      title: 'Disk usage',
      description: 'Size of the files in the data directory, and of the last scheduled backup.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [
        { expr: 'cairn_storage_bytes{$S}', legend: '{{instance}} {{file}}' },
        { expr: 'cairn_history_bytes{$S}', legend: '{{instance}} history' },
        { expr: 'cairn_backup_last_bytes{$S}', legend: '{{instance}} backup' },
      ],
    },
    {
      title: 'Age of the last backup',
      description:
        'Covers scheduled backups only. The panel is empty if none has run since the server started.',
      kind: 'stat',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: 'time() - (cairn_backup_last_timestamp_seconds{$S} > 0)',
          legend: '{{instance}}',
        },
      ],
    },
    {
      title: 'Scheduled backups',
      description:
        'Scheduled backups in the last 24 hours, by result. The log event backup_failed shows why a backup failed.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'sum by (result) (increase(cairn_backups_total{$S}[1d]))', legend: '{{result}}' },
      ],
    },
    {
      title: 'Unreadable entries',
      description:
        'Stored entries skipped because they are corrupt or from a newer version. See the log event entry_unreadable.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'cairn_storage_unreadable_entries{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Gaps in the service history',
      description:
        'Changes in the last 24 hours that were not recorded because the disk was full or too slow.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'increase(cairn_history_lost_total{$S}[1d])', legend: '{{instance}}' }],
    },
    {
      title: 'Webhook deliveries',
      description:
        'Webhook requests and dropped events in the last 24 hours. Failed requests are retried.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: 'sum by (hook, result) (increase(cairn_notify_messages_total{$S}[1d]))',
          legend: '{{hook}} {{result}}',
        },
        {
          expr: 'sum by (hook) (increase(cairn_notify_dropped_total{$S}[1d]))',
          legend: '{{hook}} dropped events',
        },
      ],
    },
    {
      title: 'Queued webhook events',
      description: 'Every member keeps an event in its queue until one member has delivered it.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'cairn_notify_waiting{$S}', legend: '{{instance}} {{hook}}' }],
    },
  ],
}

const DIAGNOSTICS: Section = {
  title: 'Resources and limits',
  panels: [
    {
      title: 'CPU',
      description: 'CPU cores in use by all threads.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [{ expr: rate('process_cpu_seconds_total{$S}'), legend: '{{instance}}' }],
    },
    {
      title: 'Memory',
      description:
        'Resident memory of the process, heap of the main thread, and the part of the heap used by the registry.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [
        { expr: 'process_resident_memory_bytes{$S}', legend: '{{instance}} resident' },
        { expr: 'nodejs_heap_size_used_bytes{$S}', legend: '{{instance}} heap' },
        { expr: 'cairn_memory_limit_bytes{$S}', legend: '{{instance}} limit' },
        { expr: 'cairn_registry_memory_bytes{$S}', legend: '{{instance}} registry {{state}}' },
        { expr: 'cairn_metadata_bytes{$S}', legend: '{{instance}} metadata' },
      ],
    },
    {
      title: 'Garbage collection',
      description: 'Fraction of time that the main thread spends on garbage collection.',
      kind: 'timeseries',
      unit: 'percentunit',
      width: 8,
      queries: [
        {
          expr: `sum by (kind) (${rate('nodejs_gc_duration_seconds_sum{$S}')})`,
          legend: '{{kind}}',
        },
      ],
    },
    {
      title: 'Leases',
      description:
        'Ephemeral instances that must send heartbeats, and how often they are checked for expiry.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'sum(cairn_leases{$S})', legend: 'leases' },
        { expr: `sum(${rate('cairn_lease_looks_total{$S}')})`, legend: 'checks', unit: 'ops' },
      ],
    },
    {
      title: 'Process pauses',
      description:
        'Fraction of time for which the process was paused. Pauses do not cause instances to expire.',
      kind: 'timeseries',
      unit: 'percentunit',
      width: 8,
      queries: [{ expr: rate('cairn_lease_stalled_seconds_total{$S}'), legend: '{{instance}}' }],
    },
    {
      title: 'HTTP connections',
      description: 'Open connections per member (limit: http.connections_max).',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'cairn_http_connections{$S}', legend: '{{instance}}' },
        { expr: 'cairn_event_streams{$S}', legend: '{{instance}} event streams' },
      ],
    },
    {
      title: 'Unread HTTP responses',
      description: 'Bytes of responses that clients have not read yet (limit: http.responses_max).',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [{ expr: 'cairn_http_unread_answer_bytes{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Rejected HTTP requests',
      description:
        'Connections closed and requests rejected by the server per second, by the limit that was reached.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (cause) (${rate('cairn_http_refused_total{$S}')})`,
          legend: '{{cause}}',
        },
      ],
    },
    {
      title: 'Open files and dropped log lines',
      description:
        'Open file descriptors, and log lines dropped because the reader of standard error was too slow.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'process_open_fds{$S}', legend: '{{instance}} open files' },
        {
          expr: rate('cairn_log_dropped_total{$S}'),
          legend: '{{instance}} dropped log lines',
          unit: 'ops',
        },
      ],
    },
  ],
}

export const OVERVIEW: Dashboard = {
  uid: 'cairn-overview',
  title: 'Cairn / Overview',
  description: 'Availability, traffic, latency, storage and resource usage.',
  sections: [
    AVAILABILITY,
    REGISTRY,
    LATENCY,
    STORAGE,
    CHECKS,
    BRIDGES,
    CONFIGS,
    GRPC,
    ACCESS,
    DIAGNOSTICS,
  ],
}
