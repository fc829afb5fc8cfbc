import type { Registry } from 'prom-client'
import { declareRequestMetrics } from './request-metrics.ts'
import { createCollectors, type MetricRow } from './collectors.ts'

/**
 * Records a handled gRPC request. `type` is a known request type or `unknown`, and `errorCode` is
 * the Nacos error code, 0 on success.
 */
export type ObserveGrpc = (type: string, errorCode: number, seconds: number) => void

export interface GrpcStats {
  readonly connections: number
  /** Number of config subscriptions over gRPC. */
  readonly configWatches: number
  /** Bytes of responses and pushes that clients have not read yet. */
  readonly unreadBytes: number
  /** Number of closed connections and rejected requests, by cause. */
  readonly refused: Iterable<MetricRow>
}

export function declareGrpcMetrics(
  registry: Registry,
  read: () => GrpcStats | undefined,
): ObserveGrpc {
  const { gauge, counter } = createCollectors(registry, read)
  gauge('cairn_grpc_connections', 'Open gRPC connections.', (stats) => stats.connections)
  gauge(
    'cairn_grpc_config_watches',
    'Config subscriptions over gRPC.',
    (stats) => stats.configWatches,
  )
  gauge(
    'cairn_grpc_unread_bytes',
    'Bytes sent over gRPC that clients have not read yet.',
    (stats) => stats.unreadBytes,
  )
  counter(
    'cairn_grpc_refused_total',
    'gRPC connections closed and requests rejected by the server, by cause.',
    ({ refused }) => refused,
    'cause',
  )
  const count = declareRequestMetrics(registry, {
    total: [
      'cairn_grpc_requests_total',
      'gRPC requests handled, by type and Nacos error code. Code 0 means success.',
    ],
    duration: [
      'cairn_grpc_request_duration_seconds',
      'Time from receiving a complete gRPC request to sending its response.',
    ],
    label: 'type',
    extraLabels: ['code'],
    bounds: [1e-4, 5e-4, 1e-3, 5e-3, 0.01, 0.05, 0.1, 0.5, 1, 5],
  })
  return (type, errorCode, seconds) => count(type, String(errorCode), seconds)
}
