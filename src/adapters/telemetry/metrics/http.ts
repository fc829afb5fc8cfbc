import type { Registry } from 'prom-client'
import { declareRequestMetrics } from './request-metrics.ts'
import { createCollectors, type MetricRow } from './collectors.ts'

export interface HttpStats {
  readonly connections: number
  /** Bytes of large responses that clients have not read yet. */
  readonly responseBytes: number
  /**
   * Number of rejected connections and requests and of aborted responses, by the limit that was
   * reached.
   */
  readonly refused: Iterable<MetricRow>
}

/** Records a handled HTTP request. `route` is the route's template, never the requested path. */
export type ObserveHttp = (route: string, method: string, status: number, seconds: number) => void

/** HTTP methods with their own label value. Node accepts about 35; the rest share one label. */
const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])

/** Bucket bounds of the HTTP request duration histogram, in seconds. */
const BOUNDS = [5e-4, 1e-3, 2.5e-3, 5e-3, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 30]

export function declareHttpMetrics(registry: Registry, read: () => HttpStats): ObserveHttp {
  const { gauge, counter } = createCollectors(registry, read)
  gauge('cairn_http_connections', 'Open HTTP connections.', ({ connections }) => connections)
  gauge(
    'cairn_http_unread_answer_bytes',
    'Bytes of HTTP responses that clients have not read yet.',
    ({ responseBytes }) => responseBytes,
  )
  counter(
    'cairn_http_refused_total',
    'HTTP connections and requests rejected, and responses aborted, by cause.',
    ({ refused }) => refused,
    'cause',
  )
  const count = declareRequestMetrics(registry, {
    total: [
      'cairn_http_requests_total',
      'HTTP requests handled, by route, method and status code.',
    ],
    duration: [
      'cairn_http_request_duration_seconds',
      'Time from receiving the headers of an HTTP request to the end of its response.',
    ],
    label: 'route',
    extraLabels: ['method', 'code'],
    bounds: BOUNDS,
  })
  return (route, method, status, seconds) => {
    count(route, `${METHODS.has(method) ? method : 'other'} ${status}`, seconds)
  }
}
