/** The panels that the overview and the cluster dashboard share. */
import type { ProblemCode } from '../src/core/cluster/problem-codes.ts'
import { bars, stat, table, timeline, type Labels, type Panel } from './panels.ts'
import { labelled, trusted, ZERO } from './promql.ts'

/** The problems that need no words of their own appear as their codes. */
const PROBLEMS: Partial<Record<ProblemCode, readonly [string]>> = {
  no_quorum: ['No quorum: writes fail'],
  data_lost: ['etcd has lost its data'],
  etcd_full: ['etcd is full: writes fail'],
  member_cannot_write: ['Member cannot use etcd'],
  member_starting: ['Member is starting'],
  member_down: ['Member is unreachable'],
  etcd_down: ['etcd is unreachable'],
  etcd_learner: ['etcd does not vote yet'],
  etcd_nearly_full: ['etcd is nearly full'],
  compaction_refused: ['etcd refuses compaction'],
  certificate_expiring: ['A certificate expires soon'],
  certificate_expired: ['A certificate has expired'],
  ca_key_missing: ['The CA key is missing'],
  ca_replacement_unfinished: ['The CA is being replaced'],
  etcd_versions_apart: ['etcd versions apart'],
  versions_differ: ['Versions differ'],
  setting_differs: ['A setting differs'],
  zone_differs: ['A zone file differs'],
  floating_address_unheld: ['Floating address is unheld'],
  floating_address_shared: ['Floating address is held twice'],
  keepalived_down: ['keepalived is down'],
  peer_lost: ['Two members have lost contact'],
  two_members: ['A third member is missing'],
  disk_full: ['The disk is full'],
  disk_low: ['The disk is nearly full'],
  not_ready: ['A server is not ready'],
  dns_failing: ['DNS does not respond'],
  registry_full: ['The registry is full'],
  forwarding_failing: ['Forwarded queries fail'],
  requests_failing: ['Requests keep failing'],
  entries_unreadable: ['Stored entries are unreadable'],
  config_unencrypted: ['A config has lost its encryption'],
  credentials_expired: ['A token or key has expired'],
  crash_loop: ['Cairn keeps crashing'],
  forwarding_down: ['No upstream server works'],
  upstream_down: ['An upstream server is down'],
  zone_broken: ['A zone file has errors'],
  checks_cut_off: ['Health checks reach no host'],
  clients_cut_off: ['Most clients are unreachable'],
  backup_overdue: ['A backup is missing'],
  member_duplicated: ['A member runs twice'],
  member_outdated: ['A member is outdated'],
  join_unfinished: ['A join has failed'],
  metrics_key_refused: ['A metrics key is refused'],
  bridge_disconnected: ['A bridge is disconnected'],
  bridge_incomplete: ['A bridge is incomplete'],
  webhook_failing: ['A webhook is failing'],
}

const SEVERITIES: Labels = {
  0: ['OK', 'dark-green'],
  1: ['Degraded', 'orange'],
  2: ['Failing', 'red'],
}

export const TOLERANCE: Panel = stat({
  title: 'Cluster',
  description: 'Further members that may fail before writes stop, as in cairn cluster status.',
  query: `(max(up{$S}) == 0) - 2 or (max(cairn_store_reachable{$S}) == 0) - 1
    or min${trusted('cairn_cluster_tolerated_failures{$S}')} or ${ZERO} - 3`,
  labels: {
    '-3': ['Standalone', 'blue'],
    '-2': ['Unreachable', 'red'],
    '-1': ['Writes fail', 'red'],
    0: ['No spare', 'orange'],
    1: ['Can lose 1', 'dark-green'],
    2: ['Can lose 2', 'dark-green'],
    3: ['Can lose 3', 'dark-green'],
  },
})

function problems(matchers: string): string {
  return `max by (problem, member) (${trusted(`cairn_cluster_problems{$S${matchers}} > 0`)}
    or label_join(cairn_server_problems{$S${matchers}} > 0, "member", "", "instance"))`
}

const FAILING =
  ',problem=~"no_quorum|data_lost|etcd_full|floating_address_unheld|disk_full|forwarding_down' +
  '|dns_failing|registry_full"'

export const CLUSTER_PROBLEMS: Panel = table({
  title: 'Server and cluster problems',
  description: 'Run cairn status for the command that fixes each problem.',
  query: `sort_desc(2 * max by (problem) (${problems(FAILING)}) or on (problem) ${problems('')}
    or on () ${labelled(ZERO, 'problem', 'None')})`,
  columns: {
    Value: { title: 'Status', width: 96, labels: SEVERITIES, isFilled: true },
    problem: { title: 'Problem', labels: PROBLEMS },
    member: { title: 'Member', width: 220 },
  },
})

export const MEMBER_TIMELINE: Panel = timeline({
  title: 'Members over time',
  description: 'A member is away during the first minute without a scrape, as in a restart.',
  labels: {
    0: ['Up', 'dark-green'],
    1: ['Away', 'blue'],
    2: ['Read-only', 'orange'],
    3: ['Down', 'red'],
  },
  queries: {
    '{{instance}}': `max by (instance) (3 + (max_over_time(up{$S}[75s]) == 0)
      or 1 + (up{$S} == 0) or 2 + (cairn_store_reachable{$S} == 0) or 0 * up{$S})`,
  },
})

function share(metric: string, limit: string): string {
  return `max(${metric}{$S,state="used"} / ignoring (state) ${metric}{$S,state="${limit}"})`
}

export const LIMITS: Panel = bars({
  title: 'Limits',
  description: 'The used share of each limit on the fullest member. At 100%, requests fail.',
  queries: {
    Memory: 'max(process_resident_memory_bytes{$S} / cairn_memory_limit_bytes{$S})',
    Registry: share('cairn_registry_memory_bytes', 'max'),
    // Registrations are rejected when the table is 81% full.
    'DNS table': `${share('cairn_dns_table_bytes', 'reserved')} / 0.81`,
    etcd: 'max(cairn_etcd_size_bytes{$S} / cairn_etcd_quota_bytes{$S})',
    'Open files': 'max(process_open_fds{$S} / process_max_fds{$S})',
    'Full disk': 'max(cairn_storage_full{$S}) > 0',
  },
})
