/**
 * The kinds of problem that Cairn reports. Each code also needs a Chinese text in the console, an
 * alert rule and a row in `docs/reference/problems.md`, as `test/shipped/problems.test.ts` checks.
 */

/** What users notice of each problem of the cluster. The keys are the stable codes. */
const CLUSTER_EFFECTS = {
  no_quorum: 'Database names can return SERVFAIL. Other names, reads and heartbeats still work.',
  data_lost: 'Changes cannot be saved, and database names cannot follow a failover.',
  etcd_full: 'Changes cannot be saved, and database names cannot follow a failover.',
  member_cannot_write: "The member's clients cannot save changes, and may get outdated answers.",
  member_starting: 'Clients must use the other members meanwhile.',
  member_down: 'Clients that ask this member first must wait for another.',
  peer_lost: 'Users notice nothing while another member reaches both.',
  two_members: 'If either member stops, writes and database names fail.',
  etcd_down: 'The cluster tolerates fewer failures. Users notice nothing while etcd has a leader.',
  etcd_learner: 'The member does not help the cluster to tolerate a failure.',
  etcd_versions_apart: 'The older etcd can crash on an entry that the newer one writes.',
  etcd_nearly_full: 'Writes will fail when etcd is full.',
  compaction_refused: 'Writes will fail when etcd is full.',
  certificate_expiring: 'New connections will fail when the certificate expires.',
  certificate_expired: 'New connections that need the certificate fail.',
  ca_key_missing: 'The member will be cut off when its certificate expires.',
  ca_replacement_unfinished: 'Certificates of the old CA are still accepted.',
  versions_differ: 'New features work only when all members have them.',
  setting_differs: 'Clients can get different results from different members.',
  zone_differs: 'Clients can get different results from different members.',
  floating_address_unheld: 'DNS queries to the address fail.',
  floating_address_shared: 'Connections to the address can break.',
  keepalived_down: 'The address will fail if only this member is left.',
} as const

/** The problems that each server finds in itself. */
const SERVER_EFFECTS = {
  disk_full: 'The server cannot store changes. It still answers DNS queries and heartbeats.',
  disk_low: 'The server cannot store changes once the disk is full.',
  not_ready: 'Load balancers send clients to other servers, if there are any.',
  dns_failing: 'Some or all DNS queries to the server get no response.',
  registry_full: 'New services and instances are rejected. Existing ones are not affected.',
  requests_failing: 'Some clients cannot connect, register or publish.',
  entries_unreadable: 'The services, configs or accounts in those entries are missing.',
  credentials_expired: 'The application cannot register, and gets no changes.',
  config_unencrypted: 'Its secrets are readable on disk, in backups and over HTTP.',
  crash_loop: 'Queries and requests to the server fail during each restart.',
  forwarding_failing: 'Some forwarded names get stale answers from the cache, or SERVFAIL.',
  forwarding_down: 'The affected names get stale answers from the cache, or SERVFAIL.',
  upstream_down: 'Forwarded names still resolve if the other upstream servers know them.',
  zone_broken: 'DNS serves the last valid version of the zone, or SERVFAIL if there is none.',
  checks_cut_off: 'DNS may return instances that have failed.',
  clients_cut_off: 'Their instances are unhealthy, and are removed up to ten minutes late.',
  backup_overdue: 'A restore would lose all changes since the last backup.',
  member_duplicated: 'Registrations can reach the members late, and answers can differ.',
  member_outdated: 'The member answers DNS from outdated data, and is not ready.',
  join_unfinished: "The server answers from its own data, not from the cluster's.",
  metrics_key_refused: 'The scraper gets no metrics, so it cannot alert on new outages.',
  bridge_disconnected: 'Changes do not pass between the two registries.',
  bridge_incomplete: 'Some services or configs are missing or outdated in one registry.',
  webhook_failing: 'Notifications wait until the webhook works again.',
} as const

/** The problems of services that the status of a name does not show. */
const SERVICE_EFFECTS = {
  host_down: 'Services without a healthy instance on another host are down.',
  monitor_rejected: 'After a failover to this server, the name of the primary would be empty.',
  instances_unchecked: 'The instances keep their last health, so DNS may return a failed one.',
  check_overruled: 'The instances leave DNS if the members that reach them fail.',
  monitor_lacks_grant:
    'After a failover, DNS could return a former primary that replicates nothing.',
  replica_superseded:
    "The replicas' name omits the server, and a failover to it would give no primary.",
} as const

export const PROBLEM_EFFECTS: Readonly<Record<ProblemCode, string>> = {
  ...CLUSTER_EFFECTS,
  ...SERVER_EFFECTS,
  ...SERVICE_EFFECTS,
}

export type ServerProblemCode = keyof typeof SERVER_EFFECTS
export type ProblemCode =
  | keyof typeof CLUSTER_EFFECTS
  | ServerProblemCode
  | keyof typeof SERVICE_EFFECTS
export type ProblemArea = 'cluster' | 'server' | 'service'

export function isServerProblemCode(code: string): code is ServerProblemCode {
  return Object.hasOwn(SERVER_EFFECTS, code)
}

export function areaOf(code: string): ProblemArea {
  if (Object.hasOwn(SERVICE_EFFECTS, code)) return 'service'
  return isServerProblemCode(code) ? 'server' : 'cluster'
}
