import type { Dashboard, Row } from './dashboard.ts'
import { graph, stat } from './panels.ts'
import { quantile, rate, ZERO } from './promql.ts'

const HTTP_RATE = rate('cairn_http_requests_total')
/** Status 501 is the response to a feature that Cairn does not have. */
const HTTP_ERROR_RATE = rate('cairn_http_requests_total', '', 'code=~"5..",code!="501"')

const SUMMARY: Row = {
  height: 4,
  cells: [
    [
      5,
      stat({
        title: 'HTTP server errors',
        description:
          'The share of HTTP responses with a 5xx status. See the log event request_failed.',
        unit: 'percentunit',
        limits: { orange: 0.001, red: 0.01 },
        query: `${HTTP_ERROR_RATE} / (${HTTP_RATE} > 0) or ${ZERO}`,
      }),
    ],
    [
      5,
      stat({
        title: 'Denied requests',
        description:
          'Requests without valid credentials or permission. cairn auth status names the clients.',
        unit: 'reqps',
        limits: { orange: 0.01 },
        query: `${rate('cairn_refused_total')} or ${ZERO}`,
      }),
    ],
    [
      5,
      stat({
        title: 'gRPC clients',
        description: 'Connections from Nacos 2.x and 3.x clients to all members.',
        query: 'sum(cairn_grpc_connections{$S})',
      }),
    ],
    [
      5,
      stat({
        title: 'Service subscriptions',
        description: 'Subscriptions over gRPC and UDP on all members.',
        query: 'sum(cairn_subscriptions{$S})',
      }),
    ],
    [
      4,
      stat({
        title: 'Configs',
        description: 'The number of configs in all namespaces.',
        query: 'max(cairn_configs{$S})',
      }),
    ],
  ],
}

const CLIENTS: Row = {
  title: 'Clients',
  height: 7,
  cells: [
    [
      8,
      graph({
        title: 'gRPC connections',
        description: 'Clients move to the other members while one is away.',
        isStacked: true,
        queries: { '{{instance}}': 'cairn_grpc_connections{$S}' },
      }),
    ],
    [
      8,
      graph({
        title: 'gRPC requests',
        description: 'Requests that succeeded by type, and all that failed.',
        unit: 'reqps',
        colors: { failed: 'red' },
        empty: 'No requests',
        queries: {
          '{{type}}': `${rate('cairn_grpc_requests_total', 'type', 'code="0"')} > 0`,
          failed: `${rate('cairn_grpc_requests_total', '', 'code!="0"')} > 0`,
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Pushes',
        description: '"taken" pushes were acknowledged. "lost" pushes timed out and are retried.',
        unit: 'ops',
        colors: { taken: 'green', lost: 'red', ready: 'blue' },
        queries: { '{{result}}': rate('cairn_pushes_total', 'result') },
      }),
    ],
    [
      8,
      graph({
        title: 'HTTP responses',
        description:
          '4xx statuses are errors of the client, and 5xx statuses errors of the server.',
        unit: 'reqps',
        colors: { 200: 'green', 403: 'orange', 404: 'blue', 500: 'red', 503: 'red' },
        empty: 'No requests',
        queries: { '{{code}}': `${rate('cairn_http_requests_total', 'code')} > 0` },
      }),
    ],
    [
      8,
      graph({
        title: 'Request latency, p99',
        description: 'The time until the response, without long polls and event streams.',
        unit: 's',
        queries: {
          HTTP: quantile(
            0.99,
            'cairn_http_request_duration_seconds',
            '',
            'route!~".+/(listener|events)"',
          ),
          gRPC: quantile(0.99, 'cairn_grpc_request_duration_seconds'),
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Rejected requests',
        description: 'Requests and connections that were denied, or rejected at a limit.',
        unit: 'reqps',
        empty: 'None',
        queries: {
          'denied: {{reason}}': `${rate('cairn_refused_total', 'reason')} > 0`,
          'HTTP: {{cause}}': `${rate('cairn_http_refused_total', 'cause')} > 0`,
          'gRPC: {{cause}}': `${rate('cairn_grpc_refused_total', 'cause')} > 0`,
        },
      }),
    ],
  ],
}

const CONFIGS: Row = {
  title: 'Configs',
  height: 7,
  cells: [
    [
      8,
      graph({
        title: 'Config listeners',
        description: 'Subscriptions over gRPC, and long polls that wait for a change.',
        queries: {
          gRPC: 'sum(cairn_grpc_config_watches{$S})',
          'long polls': 'sum(cairn_config_polls{$S})',
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Size of the configs',
        description: 'The limits are config.contents_max and config.history_bytes.',
        unit: 'bytes',
        queries: {
          current: 'max(cairn_config_content_bytes{$S})',
          history: 'max(cairn_config_history_bytes{$S})',
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Rejected and faulty configs',
        description: 'Publications that a limit rejected, or that have a syntax error.',
        unit: 'ops',
        empty: 'None',
        queries: {
          'limit: {{limit}}': `${rate('cairn_config_refused_total', 'limit')} > 0`,
          'syntax error': `${rate('cairn_config_checks_total', '', 'result="faulty"')} > 0`,
        },
      }),
    ],
  ],
}

const DETAILS: Row = {
  title: 'Logins, Nacos 1.x pushes and the config cache',
  isCollapsed: true,
  height: 7,
  cells: [
    [
      8,
      graph({
        title: 'Logins',
        description: '"remembered" passwords were verified from the cache.',
        unit: 'ops',
        empty: 'None',
        queries: { '{{result}}': `${rate('cairn_logins_total', 'result')} > 0` },
      }),
    ],
    [
      8,
      graph({
        title: 'Failed UDP pushes',
        description: 'A Nacos 1.x client polls after a failed push.',
        unit: 'ops',
        empty: 'None',
        queries: { '{{cause}}': `${rate('cairn_udp_missed_total', 'cause')} > 0` },
      }),
    ],
    [
      8,
      graph({
        title: 'Config reads from disk',
        description: 'If this rate is high, raise config.cache_bytes.',
        unit: 'ops',
        queries: { '{{instance}}': rate('cairn_config_disk_reads_total', 'instance') },
      }),
    ],
  ],
}

export const CLIENTS_AND_CONFIGS: Dashboard = {
  uid: 'cairn-clients',
  title: 'Cairn / Configs and clients',
  description: 'The requests, connections and pushes of Nacos clients, and their configs.',
  rows: [SUMMARY, CLIENTS, CONFIGS, DETAILS],
}
