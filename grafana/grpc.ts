import { quantile, rate, type Section } from './dashboard.ts'

export const GRPC: Section = {
  title: 'gRPC clients',
  panels: [
    {
      title: 'Connections and subscriptions',
      description:
        'Connections from Nacos 2.x and 3.x clients, and their subscriptions to services and configs.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'cairn_grpc_connections{$S}', legend: '{{instance}} connections' },
        { expr: 'cairn_subscriptions{way="grpc",$S}', legend: '{{instance}} subscriptions' },
        { expr: 'cairn_grpc_config_watches{$S}', legend: '{{instance}} configs' },
      ],
    },
    {
      title: 'gRPC requests',
      description: 'Requests per second, by type and error code. Code 0 means success.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (type, code) (${rate('cairn_grpc_requests_total{$S}')})`,
          legend: '{{type}} {{code}}',
        },
      ],
    },
    {
      title: 'gRPC latency',
      description:
        'The 99th percentile of the time from a complete request to its response, by request type.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: quantile(0.99, 'cairn_grpc_request_duration_seconds', 'type'),
          legend: '{{type}}',
        },
      ],
    },
    {
      title: 'Pushes',
      description:
        'Pushes per second over gRPC and UDP. "taken" pushes were acknowledged. "lost" pushes timed out and are retried.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (result) (${rate('cairn_pushes_total{$S}')})`,
          legend: '{{result}}',
        },
      ],
    },
    {
      title: 'Nacos 1.x clients',
      description:
        'UDP subscriptions, and failed pushes per minute. After a failed push, the client falls back to polling.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'cairn_subscriptions{way="udp",$S}', legend: '{{instance}} subscriptions' },
        {
          expr: `60 * sum by (cause) (${rate('cairn_udp_missed_total{$S}')})`,
          legend: 'failed pushes: {{cause}}',
          unit: 'opm',
        },
      ],
    },
    {
      title: 'Unread gRPC bytes',
      description:
        'Bytes of responses and pushes that clients have not read yet (limit: grpc.unread_max).',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [{ expr: 'cairn_grpc_unread_bytes{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Rejected gRPC requests',
      description: 'Connections closed and requests rejected by the server per second, by cause.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (cause) (${rate('cairn_grpc_refused_total{$S}')})`,
          legend: '{{cause}}',
        },
      ],
    },
  ],
}
