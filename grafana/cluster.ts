import { rate, type Dashboard, type Section } from './dashboard.ts'

const RAFT: Section = {
  title: 'etcd and Raft',
  panels: [
    {
      title: 'Members that accept writes',
      description:
        'Members that can reach an etcd quorum. Other members serve reads from their local replica.',
      kind: 'stat',
      unit: 'short',
      width: 6,
      queries: [
        { expr: 'sum(cairn_store_reachable{$S})', legend: 'accept writes' },
        { expr: 'sum(cairn_raft_has_leader{$S})', legend: 'have a leader' },
      ],
    },
    {
      title: 'Elections',
      description:
        'The Raft term. Each increase is an election, which means that the leader failed or was slow.',
      kind: 'timeseries',
      unit: 'short',
      width: 6,
      queries: [{ expr: 'cairn_raft_term{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Committed entries',
      description: 'Raft entries committed per second.',
      kind: 'timeseries',
      unit: 'ops',
      width: 6,
      queries: [{ expr: `max(${rate('cairn_raft_index{$S}')})`, legend: 'entries' }],
    },
    {
      title: 'Replication lag',
      description:
        'Entries that a member has not applied yet. A persistently high value indicates a slow disk.',
      kind: 'timeseries',
      unit: 'short',
      width: 6,
      queries: [
        { expr: 'cairn_raft_lag{$S}', legend: '{{instance}}: etcd' },
        {
          expr: 'scalar(max(cairn_store_revision{$S})) - cairn_store_revision{$S}',
          legend: '{{instance}}: local replica',
        },
      ],
    },
  ],
}

const HEALTH: Section = {
  title: 'Health',
  panels: [
    {
      title: 'Tolerated failures',
      description: 'Further members that may fail before writes or all servers stop.',
      kind: 'stat',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'max(cairn_cluster_tolerated_failures{$S})', legend: 'members' }],
    },
    {
      title: 'Problems',
      description: 'The problems that cairn cluster status lists, with the commands that fix them.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: 'max by (problem, member, subject) (cairn_cluster_problems{$S}) > 0',
          legend: '{{problem}} {{member}} {{subject}}',
        },
      ],
    },
    {
      title: 'Size of etcd',
      description: 'etcd rejects writes when the file of any member reaches its quota.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [
        { expr: 'max by (member) (cairn_etcd_size_bytes{$S})', legend: '{{member}}' },
        { expr: 'min(cairn_etcd_quota_bytes{$S})', legend: 'quota' },
      ],
    },
  ],
}

const PEERS: Section = {
  title: 'Connections between members',
  panels: [
    {
      title: 'Connections between members',
      description: 'Open connections from each member to each other member. 0 means disconnected.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'cairn_peer_connections{$S}', legend: '{{instance}} → {{peer}}' }],
    },
    {
      title: 'Traffic between members',
      description:
        'Bytes per second from each member to each other member, excluding TLS overhead.',
      kind: 'timeseries',
      unit: 'Bps',
      width: 8,
      queries: [
        {
          expr: rate('cairn_peer_bytes_total{way="sent",$S}'),
          legend: '{{instance}} → {{peer}}',
        },
      ],
    },
    {
      title: 'Messages between members',
      description: 'Messages per second. A few per second are normal in an idle cluster.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: rate('cairn_peer_messages_total{way="sent",$S}'),
          legend: '{{instance}} → {{peer}}',
        },
      ],
    },
    {
      title: 'Send queue',
      description:
        'The queue grows when the network is too slow, and briefly when a member starts.',
      kind: 'timeseries',
      unit: 'bytes',
      width: 8,
      queries: [{ expr: 'cairn_peer_waiting_bytes{$S}', legend: '{{instance}} → {{peer}}' }],
    },
    {
      title: 'Dropped messages and rejected connections',
      description:
        'Dropped messages to other members, and rejected connections to peer.port, per second.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (peer, cause) (${rate('cairn_peer_dropped_total{$S}')})`,
          legend: 'to {{peer}}: {{cause}}',
        },
        {
          expr: `sum by (instance, cause) (${rate('cairn_peer_refused_total{$S}')})`,
          legend: '{{instance}} rejected: {{cause}}',
        },
      ],
    },
    {
      title: 'Time until certificates expire',
      description:
        'Remaining validity of the certificates in use. Clients and other members reject expired certificates.',
      kind: 'timeseries',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: 'cairn_peer_certificate_expiry_timestamp_seconds{$S} - time()',
          legend: '{{instance}}',
        },
        {
          expr: 'cairn_tls_certificate_expiry_timestamp_seconds{$S} - time()',
          legend: '{{instance}} {{setting}}',
        },
      ],
    },
  ],
}

const MEMBERS: Section = {
  title: 'Membership and replication',
  panels: [
    {
      title: 'Members',
      description:
        'Member states as seen by each member. A member is "dead" after 10 s without contact.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [{ expr: 'cairn_members{$S}', legend: '{{instance}}: {{state}}' }],
    },
    {
      title: 'Service ownership',
      description:
        'Fraction of services for which each member tracks heartbeats and runs health checks. The total is 100%.',
      kind: 'timeseries',
      unit: 'percentunit',
      width: 8,
      queries: [{ expr: 'cairn_owned_services_ratio{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Ephemeral instances, by member',
      description:
        'All members should show the same number, apart from changes made in the last second.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'cairn_distro_records{state="known",$S}', legend: '{{instance}}' },
        { expr: 'cairn_distro_records{state="gone",$S}', legend: '{{instance}} tombstones' },
      ],
    },
    {
      title: 'Replication delay',
      description:
        'Time until a registration on one member reaches another member. Clock skew distorts this value.',
      kind: 'timeseries',
      unit: 's',
      width: 12,
      queries: [{ expr: 'cairn_distro_late_seconds{$S}', legend: '{{instance}}' }],
    },
    {
      title: 'Repaired records',
      description:
        'Records resent because a member was missing them. This is normal after a restart or a network failure.',
      kind: 'timeseries',
      unit: 'ops',
      width: 12,
      queries: [{ expr: rate('cairn_distro_repaired_total{$S}'), legend: '{{instance}}' }],
    },
    {
      title: 'Services over a limit',
      description:
        'Services that exceed a limit after concurrent registrations on several members. Their new instances are rejected.',
      kind: 'timeseries',
      unit: 'short',
      width: 12,
      queries: [{ expr: 'cairn_services_over_limit{$S}', legend: '{{instance}}' }],
    },
  ],
}

export const CLUSTER: Dashboard = {
  uid: 'cairn-cluster',
  title: 'Cairn / Cluster',
  description: 'Membership, replication and connections between the members of a cluster.',
  sections: [HEALTH, MEMBERS, RAFT, PEERS],
}
