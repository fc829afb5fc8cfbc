import { CLUSTER_PROBLEMS, LIMITS, MEMBER_TIMELINE, TOLERANCE } from './cluster-panels.ts'
import type { Dashboard, Row } from './dashboard.ts'
import { graph, table } from './panels.ts'
import { rate } from './promql.ts'

const HEALTH: Row = {
  height: 6,
  cells: [
    [4, TOLERANCE],
    [10, CLUSTER_PROBLEMS],
    [10, MEMBER_TIMELINE],
  ],
}

const SERVERS: Row = {
  title: 'Servers',
  height: 7,
  cells: [
    [
      8,
      table({
        title: 'Versions and uptime',
        description: 'An unexpectedly short uptime indicates a crash.',
        query: `max by (instance, version) (cairn_build_info{$S})
      * on (instance) group_left () (time() - process_start_time_seconds{$S})`,
        columns: {
          instance: { title: 'Member' },
          version: { title: 'Version' },
          Value: { title: 'Uptime', unit: 's' },
        },
      }),
    ],
    [
      8,
      graph({
        title: 'CPU',
        description: 'The cores that all threads of each server use.',
        queries: { '{{instance}}': rate('process_cpu_seconds_total', 'instance') },
      }),
    ],
    [
      8,
      graph({
        title: 'Memory',
        description: 'The resident memory of each server.',
        unit: 'bytes',
        queries: { '{{instance}}': 'process_resident_memory_bytes{$S}' },
      }),
    ],
    [8, LIMITS],
    [
      8,
      graph({
        title: 'Event loop delay, p99',
        description: 'A busy main thread delays HTTP and gRPC requests, but not DNS queries.',
        unit: 's',
        limits: { orange: 0.5 },
        queries: { '{{instance}}': 'cairn_eventloop_delay_seconds{$S,quantile="0.99"}' },
      }),
    ],
    [
      8,
      graph({
        title: 'Disk commit time',
        description: 'The mean duration of a transaction, including fsync. Writes wait for it.',
        unit: 's',
        queries: {
          '{{instance}}': `${rate('cairn_storage_commit_seconds_total', 'instance')}
            / ${rate('cairn_storage_commits_total', 'instance')}`,
        },
      }),
    ],
  ],
}

const REPLICATION: Row = {
  title: 'Replication',
  height: 7,
  cells: [
    [
      24,
      graph({
        title: 'Ephemeral instances',
        description:
          'All members should have the same number, apart from changes in the last second.',
        empty: 'Standalone',
        queries: { '{{instance}}': 'cairn_distro_records{$S,state="known"}' },
      }),
    ],
  ],
}

const ETCD: Row = {
  title: 'etcd and traffic between members',
  isCollapsed: true,
  height: 7,
  cells: [
    [
      8,
      graph({
        title: 'Size of etcd',
        description: 'etcd rejects writes when the file of any member reaches its quota.',
        unit: 'bytes',
        empty: 'Standalone',
        queries: { '{{member}}': 'max by (member) (cairn_etcd_size_bytes{$S})' },
      }),
    ],
    [
      8,
      graph({
        title: 'Lag of the replicas',
        description:
          'Changes that a member has not applied yet. A lasting lag indicates a slow disk.',
        empty: 'Standalone',
        queries: {
          '{{instance}}': 'scalar(max(cairn_store_revision{$S})) - cairn_store_revision{$S}',
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Traffic between members',
        description: 'Bytes sent to each other member, without TLS overhead.',
        unit: 'Bps',
        empty: 'Standalone',
        queries: {
          '{{instance}} → {{peer}}': rate('cairn_peer_bytes_total', 'instance, peer', 'way="sent"'),
        },
      }),
    ],
  ],
}

const STORAGE: Row = {
  title: 'Storage, backups, certificates and webhooks',
  isCollapsed: true,
  height: 7,
  cells: [
    [
      6,
      graph({
        title: 'Disk usage',
        description: 'The databases and the service history in the data directory of each server.',
        unit: 'bytes',
        queries: {
          '{{instance}}': 'sum by (instance) (cairn_storage_bytes{$S} or cairn_history_bytes{$S})',
        },
      }),
    ],
    [
      6,
      graph({
        title: 'Age of the last backup',
        description: 'The time since any member made a scheduled backup.',
        unit: 's',
        empty: 'No scheduled backup',
        queries: { age: 'time() - max(cairn_backup_last_timestamp_seconds{$S} > 0)' },
      }),
    ],
    [
      6,
      graph({
        title: 'Time until certificates expire',
        description: 'Clients and other members reject an expired certificate.',
        unit: 's',
        empty: 'No TLS',
        queries: {
          '{{setting}}':
            'min by (setting) (cairn_tls_certificate_expiry_timestamp_seconds{$S}) - time()',
        },
      }),
    ],
    [
      6,
      graph({
        title: 'Queued webhook events',
        description: 'A growing queue means that a webhook fails. Run cairn webhook list.',
        empty: 'No webhooks',
        queries: { '{{hook}}': 'max by (hook) (cairn_notify_waiting{$S})' },
      }),
    ],
  ],
}

export const CLUSTER: Dashboard = {
  uid: 'cairn-cluster',
  title: 'Cairn / Cluster',
  description: 'The health, resources, replication and storage of the servers.',
  rows: [HEALTH, SERVERS, REPLICATION, ETCD, STORAGE],
}
