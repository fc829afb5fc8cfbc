import type { StoreStatus } from '../../../core/cluster/raft-status.ts'
import type { MetricCollectors } from './collectors.ts'

/**
 * Declares the metrics of the shared etcd store as this member sees it. A standalone server reports
 * no values for them.
 */
export function declareRaftMetrics({ gauge }: MetricCollectors<StoreStatus>): void {
  gauge(
    'cairn_store_reachable',
    '1 while etcd accepts changes and sends them to this member.',
    ({ isReachable }) => Number(isReachable),
  )
  gauge(
    'cairn_store_revision',
    'etcd revision of the local replica on this member.',
    (stats) => stats.revision,
  )
  gauge('cairn_raft_has_leader', '1 while etcd has a leader.', ({ etcd }) =>
    Number(etcd?.leader !== undefined),
  )
  gauge(
    'cairn_raft_term',
    'Current Raft term of etcd. It increases with each election.',
    ({ etcd }) => etcd?.term ?? 0,
  )
  gauge(
    'cairn_raft_index',
    'Index of the last committed Raft entry in etcd.',
    ({ etcd }) => etcd?.index ?? 0,
  )
  gauge('cairn_raft_lag', 'Committed Raft entries that etcd has not applied yet.', ({ etcd }) =>
    etcd === undefined ? 0 : etcd.index - etcd.applied,
  )
}
