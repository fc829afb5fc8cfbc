import type { PeerStats } from '../../../core/cluster/peer-stats.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'

/**
 * Declares the metrics for connections between cluster members. A standalone server reports no
 * values for them.
 */
export function declarePeerMetrics({ gauge, counter }: MetricCollectors<PeerStats>): void {
  gauge(
    'cairn_peer_connections',
    'Open connections to another member. The normal value is 1.',
    ({ peers }) => peers.map(({ name, connections }) => [name, connections]),
    'peer',
  )
  gauge(
    'cairn_peer_waiting_bytes',
    'Bytes waiting to be sent to another member.',
    ({ peers }) => peers.map(({ name, waitingBytes }) => [name, waitingBytes]),
    'peer',
  )
  counter(
    'cairn_peer_messages_total',
    'Messages sent to and received from another member.',
    ({ peers }) =>
      peers.flatMap(({ name, counts }) => directionRows(name, counts.sent, counts.received)),
    'peer',
    'way',
  )
  counter(
    'cairn_peer_bytes_total',
    'Bytes sent to and received from another member, excluding TLS overhead.',
    ({ peers }) =>
      peers.flatMap(({ name, counts }) =>
        directionRows(name, counts.sentBytes, counts.receivedBytes),
      ),
    'peer',
    'way',
  )
  counter(
    'cairn_peer_dropped_total',
    'Messages to another member that were dropped, by cause.',
    ({ peers }) =>
      peers.flatMap(({ name, counts }) =>
        Object.entries(counts.dropped).map(([cause, count]): MetricRow => [name, cause, count]),
      ),
    'peer',
    'cause',
  )
  counter(
    'cairn_peer_refused_total',
    'Connections to peer.port that were rejected, by cause.',
    ({ refused }) => refused,
    'cause',
  )
}

function directionRows(peer: string, sent: number, received: number): readonly MetricRow[] {
  return [
    [peer, 'sent', sent],
    [peer, 'received', received],
  ]
}
