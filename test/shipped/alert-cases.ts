/**
 * The cases of the alert rules, which `alerts.test.ts` runs with promtool. A series is written as
 * `selector values`, with one value per minute in promtool's notation. A single number is constant.
 * The label `job` is added, and `instance="a"` unless the selector has an instance.
 */
export interface AlertCase {
  readonly alert: string
  /** The heading of the alert's entry in the runbook, if that is not the alert's name. */
  readonly entry?: string
  /** With these series, the alert fires once, and no other alert does. */
  readonly firing: readonly string[]
  /** With these series, which come close to the condition, no alert fires. */
  readonly quiet: readonly string[]
  readonly summary: string
  /** The alert's labels other than `job`, with `severity="warning"` as the default. */
  readonly labels?: string
  /** The minute at which the alerts are checked. The default is 3. */
  readonly minute?: number
}

const PAY = 'namespace="7f3c",group="shop",service="pay"'
const PROD = 'cairn_namespace_info{namespace="7f3c",namespace_name="Production"} 1'
const CRITICAL = 'severity="critical"'
const A = 'instance="a"'
const FAILED_HOST = `cairn_service_problems{${PAY},problem="host_down",subject="10.0.0.7"}`
const DAY = 86_400

/** Returns a series for each of the members a, b and c that has a value. */
export function onMembers(selector: string, ...values: readonly (number | string)[]): string[] {
  const [name, labels = '}'] = selector.split('{')
  return values.map((value, i) => `${name}{instance="${'abc'[i]}",${labels} ${value}`)
}

export function problem(code: string, labels = ''): string {
  return `cairn_cluster_problems{problem="${code}",${labels}}`
}

export function degraded(address: string): string {
  return `cairn_service_degraded{${PAY},reason="some_unhealthy",subject="${address}"}`
}

/** The series of three members, of which the first `count` are running and can write. */
export function membersUp(count: number, tolerated: number): readonly string[] {
  const each = (value: number): number[] => Array.from({ length: count }, () => value)
  return [
    ...onMembers('up', ...[0, 1, 2].map((i) => Number(i < count))),
    ...onMembers('cairn_store_reachable', ...each(1)),
    ...onMembers('cairn_cluster_tolerated_failures', ...each(tolerated)),
  ]
}

/** Returns a case whose series differ only in their values. */
function simple(
  alert: string,
  [selector, firing, quiet]: readonly [string, number | string, number | string],
  summary: string,
  { also = [], ...more }: Pick<AlertCase, 'labels' | 'minute'> & { also?: readonly string[] } = {},
): AlertCase {
  const series = (values: number | string): string[] => [`${selector} ${values}`, ...also]
  return { alert, firing: series(firing), quiet: series(quiet), summary, ...more }
}

const SERVICES: readonly AlertCase[] = [
  {
    alert: 'CairnServiceDown',
    firing: [
      ...onMembers(`cairn_service_down{${PAY}}`, 1, 1, 0),
      `cairn_name_status{${PAY},status="down",reason="no_primary"} 1`,
      `${FAILED_HOST} 1`,
      PROD,
    ],
    quiet: onMembers(`cairn_service_down{${PAY}}`, 1, 0, '0 0 0 1'),
    labels: `${CRITICAL},${PAY}`,
    summary:
      'pay in Production is down: no server is confirmed as the primary. Host 10.0.0.7 has no healthy instance left.',
  },
  {
    alert: 'CairnExtraNameDown',
    firing: onMembers(`cairn_name_status{${PAY},extra_name="r",status="down",reason="x"}`, 1, 1),
    quiet: [
      `cairn_name_status{${PAY},extra_name="r",status="down",reason="x"} 1`,
      ...onMembers(`cairn_name_status{${PAY},extra_name="r",status="ok"}`, '_', 1, 1),
    ],
    labels: `${CRITICAL},${PAY},extra_name="r"`,
    summary: 'The name r of pay in 7f3c is down: x.',
  },
  {
    alert: 'CairnUnnamedServicesDown',
    firing: onMembers('cairn_services_omitted{health="down"}', 2, 2, 0),
    quiet: [
      ...onMembers('cairn_services_omitted{health="down"}', 2, 0, 0),
      'cairn_services_omitted{health="ok"} 9',
    ],
    labels: CRITICAL,
    summary: 'Services that are down and not named in the metrics: 2.',
  },
  simple(
    'CairnContestedPrimary',
    [`cairn_role_conflicts{${PAY},kind="contested"}`, 2, '2 2 stale'],
    'pay in Production has a contested primary. DNS returns none of the rivals until you decide with cairn primary.',
    { labels: `${CRITICAL},${PAY}`, also: [PROD] },
  ),
  simple(
    'CairnSupersededPrimary',
    [`cairn_role_conflicts{${PAY},kind="superseded"}`, 1, '_ _ _ 1'],
    'A former primary of pay in Production accepts writes again. DNS does not return it.',
    { labels: `${CRITICAL},${PAY}`, also: [PROD] },
  ),
  simple(
    'CairnPrimaryUnconfirmed',
    [`cairn_primary_unconfirmed{${PAY}}`, 1, '_ _ _ 1'],
    'The primary of pay in Production rejects the login of its health check or has no free connection. A failover would go unseen.',
    { labels: `${CRITICAL},${PAY}`, also: [PROD] },
  ),
  {
    alert: 'CairnServiceDegraded',
    firing: [...onMembers(degraded('10.0.0.7:80'), 1, 1, 1), PROD],
    // A rolling release restarts one instance after another.
    quiet: [`${degraded('10.0.0.7:80')} 1x5 stale`, `${degraded('10.0.0.8:80')} _x5 1x9`],
    labels: `${PAY},reason="some_unhealthy",subject="10.0.0.7:80"`,
    minute: 11,
    summary:
      'pay in Production is degraded: the instance 10.0.0.7:80 is unhealthy. cairn why gives the cause.',
  },
  {
    alert: 'CairnServiceDrained',
    firing: [`cairn_name_status{${PAY},status="stopped",reason="drained"} 1`, PROD],
    quiet: [`cairn_name_status{${PAY},extra_name="r",status="stopped",reason="drained"} 1`],
    labels: PAY,
    minute: 16,
    summary: 'All instances of pay in Production are drained or disabled.',
  },
  {
    alert: 'CairnSiteUnserved',
    firing: [`cairn_name_status{${PAY},status="degraded",reason="site_unserved"} 1`, PROD],
    quiet: [`cairn_name_status{${PAY},status="degraded",reason="site_on_canary"} 1`],
    labels: PAY,
    summary: 'The clients of a site get no healthy instance of pay in Production.',
  },
  simple(
    'CairnManyUnhealthy',
    ['cairn_instances{namespace="7f3c",state="unhealthy"}', 12, 5],
    '75% of the instances in Production are unhealthy.',
    {
      labels: 'namespace="7f3c"',
      also: ['cairn_instances{namespace="7f3c",state="healthy"} 4', PROD],
    },
  ),
  {
    alert: 'CairnChecksCutOff',
    firing: onMembers('cairn_checks_cut_off', 1, 0, 1),
    quiet: onMembers('cairn_checks_cut_off', 0, 0, '0 0 0 1'),
    labels: CRITICAL,
    summary: 'Health checks from a, c time out on all hosts. The network may be lost.',
  },
  simple(
    'CairnClientsCutOff',
    ['cairn_clients_cut_off', 1, 0],
    'Most clients of a stopped sending heartbeats and are unreachable. The server may have lost its network.',
    { labels: A },
  ),
  simple(
    'CairnChecksLate',
    ['cairn_check_late_services{namespace="7f3c"}', 4, '0 0 4 4'],
    'Health checks in Production run late. DNS follows the instances slowly.',
    { labels: 'namespace="7f3c"', also: [PROD] },
  ),
  simple(
    'CairnRolesUnknown',
    ['cairn_roles_unknown', 2, '0 0 0 2'],
    'a answers SERVFAIL for the role routes of 2 services.',
    { labels: A },
  ),
  simple(
    'CairnInstanceCertificateExpiring',
    [`cairn_check_certificate_expiry_timestamp_seconds{${PAY}}`, 180 + 10 * DAY, 15 * DAY],
    'A certificate of pay in Production expires in 10d 0h 0m 0s.',
    { labels: PAY, also: [PROD] },
  ),
  simple(
    'CairnBridgeCut',
    ['cairn_bridge_cut_seconds{bridge="old"}', 61, 59],
    'a cannot reach the remote registry of bridge old.',
    { labels: `${CRITICAL},${A},bridge="old"` },
  ),
  simple(
    'CairnBridgeMissing',
    ['cairn_bridge_missing_services{bridge="old"}', 3, '0 0 3x5'],
    'Bridge old on a could not fully import or export 3 services.',
    { labels: `${A},bridge="old"`, minute: 6 },
  ),
]

const CLUSTER: readonly AlertCase[] = [
  simple(
    'CairnDown',
    ['up', 0, '1 0 1 0'],
    "Prometheus cannot scrape a in job cairn. Either Cairn is down and answers no DNS queries, or it refuses Prometheus' key.",
    {
      labels: `${CRITICAL},${A}`,
    },
  ),
  {
    alert: 'CairnMemberDead',
    firing: [...membersUp(2, 0), ...onMembers(problem('member_down', 'member="c"'), 1, 1)],
    quiet: [...membersUp(3, 1), ...onMembers(problem('member_down', 'member="c"'), 1)],
    labels: `${CRITICAL},member="c"`,
    summary: 'Member c of cairn is unreachable. Further failures tolerated: 0.',
  },
  {
    alert: 'CairnNoMajority',
    firing: [
      ...onMembers('cairn_store_reachable', 0, 0, 0),
      `${problem('no_quorum', 'member="b"')} 1`,
      `${problem('no_quorum', 'member="c"')} 1`,
    ],
    quiet: onMembers('cairn_store_reachable', '1 0 1 0', '1 0 1 0', '1 0 1 0'),
    labels: `${CRITICAL},problem="no_quorum"`,
    summary:
      'cairn has lost its quorum and rejects writes to configs and persistent instances. Database names can return SERVFAIL. Unreachable: b, c.',
  },
  {
    alert: 'CairnMemberCannotWrite',
    firing: onMembers('cairn_store_reachable', 0, 1, 1),
    quiet: onMembers('cairn_store_reachable', '1 1 1 0', 1, 1),
    labels: `${CRITICAL},${A}`,
    summary: 'a cannot use etcd, so it rejects writes to configs and persistent instances.',
  },
  simple(
    'CairnEtcdDown',
    [problem('etcd_down', 'member="c"'), 1, '0 0 0 1'],
    'etcd on member c is down. Further failures tolerated: 0.',
    { labels: `${CRITICAL},member="c"`, also: membersUp(3, 0) },
  ),
  simple(
    'CairnFloatingAddressUnheld',
    [problem('floating_address_unheld'), 1, '0 1 0 1'],
    'No member of cairn holds the floating address, so DNS queries to it fail.',
    { labels: CRITICAL },
  ),
  simple(
    'CairnFloatingAddressAtRisk',
    [problem('keepalived_down', 'member="c"'), 1, '0 0 1x5'],
    'The floating address of cairn is at risk: c does not run keepalived.',
    { labels: 'problem="keepalived_down",member="c"', minute: 6 },
  ),
  {
    alert: 'CairnEtcdCertificateExpiring',
    firing: [`${problem('certificate_expiring', 'member="w",subject="etcd"')} 1`],
    quiet: [`${problem('certificate_expiring', 'member="w",subject="etcd"')} 0 0 1x5`],
    labels: 'member="w"',
    minute: 6,
    summary: 'The certificate of etcd on w expires within 30 days.',
  },
  {
    alert: 'CairnPeerCertificateEnds',
    firing: [`${problem('certificate_expiring', 'member="b",subject="cluster.cert"')} 1`],
    quiet: [`cairn_tls_certificate_expiry_timestamp_seconds{setting="cluster.cert"} ${DAY}`],
    labels: 'member="b"',
    minute: 6,
    summary: 'The certificate of member b expires soon.',
  },
  simple(
    'CairnClusterChangeUnfinished',
    [problem('versions_differ'), 1, '0 0 1x360'],
    'A change of the cluster is unfinished in job cairn: the members run different versions.',
    { labels: 'problem="versions_differ"', minute: 361 },
  ),
  simple('CairnRaftLag', ['cairn_raft_lag', 1_500, 900], 'etcd on a is 1500 Raft entries behind.', {
    labels: A,
    minute: 6,
  }),
  simple(
    'CairnMembersSplit',
    ['cairn_distro_records{state="known"}', 900, 975],
    'The members of cairn report different numbers of ephemeral instances.',
    { minute: 4, also: ['cairn_distro_records{instance="b",state="known"} 1000'] },
  ),
  simple(
    'CairnPeerLost',
    ['cairn_peer_connections{peer="c"}', 0, '1 1 1 0'],
    'a has no connection to member c.',
    { labels: `${A},peer="c"` },
  ),
  {
    alert: 'CairnPeerMessagesDropped',
    firing: ['cairn_peer_dropped_total{peer="c",cause="full"} 0+9x9'],
    quiet: ['cairn_peer_dropped_total{peer="c",cause="absent"} 0+9x9'],
    labels: `${A},peer="c",cause="full"`,
    minute: 7,
    summary: 'a is dropping messages to member c.',
  },
]

const DNS: readonly AlertCase[] = [
  {
    alert: 'CairnDnsServfail',
    firing: [
      ...onMembers('cairn_dns_responses_total{rcode="SERVFAIL"}', '0+100x9', '0+100x9'),
      ...onMembers('cairn_dns_responses_total{rcode="NOERROR"}', '0+900x9', '0+1900x9', '0+9x9'),
    ],
    quiet: [
      'cairn_dns_responses_total{rcode="SERVFAIL"} 0+1x9',
      'cairn_dns_responses_total{rcode="NOERROR"} 0+999x9',
    ],
    labels: CRITICAL,
    minute: 7,
    summary: 'Up to 10% of the DNS responses from a, b are SERVFAIL.',
  },
  simple(
    'CairnDnsWorkerSilent',
    ['cairn_dns_worker_age_seconds{worker="0"}', 20, 5],
    'A DNS worker on a has been unresponsive for 20s.',
    { labels: `${CRITICAL},${A}` },
  ),
  simple(
    'CairnDnsSlow',
    ['cairn_dns_request_duration_seconds_bucket{le="0.01"}', 0, '0+100x20'],
    'DNS on a is slow: the 99th percentile latency is 99.1ms.',
    {
      labels: A,
      minute: 12,
      also: ['0.1', '+Inf'].map(
        (le) => `cairn_dns_request_duration_seconds_bucket{le="${le}"} 0+100x20`,
      ),
    },
  ),
  simple(
    'CairnDnsPublishLate',
    ['cairn_dns_publish_lag_seconds', 9, 4],
    'DNS on a is 9s behind the registry.',
    { labels: A },
  ),
  simple(
    'CairnDnsSendFails',
    ['cairn_dns_dropped_total{cause="send"}', '0+600x9', '0+30x9'],
    'a is failing to send 10 DNS responses per second.',
    { labels: `${A},cause="send"`, minute: 7 },
  ),
  simple(
    'CairnDnsTcpRefused',
    ['cairn_dns_tcp_refused_total', '0+600x9', '0+30x9'],
    'a is closing 10 DNS connections per second because a connection limit was reached.',
    { labels: A, minute: 7 },
  ),
  simple(
    'CairnZoneBroken',
    ['cairn_zone_errors{zone="a.test."}', 2, '0 0 0 2'],
    'The zone file for a.test. on a has 2 errors and was not loaded.',
    { labels: `${A},zone="a.test."` },
  ),
  simple(
    'CairnNameCollision',
    ['cairn_dns_name_collisions', 2, '0 0 2x10'],
    '2 services have a DNS name that another service already uses.',
    { minute: 11 },
  ),
]

const SERVER: readonly AlertCase[] = [
  simple(
    'CairnRegistrationsRefused',
    ['cairn_registry_memory_bytes{state="used"}', 100, 99],
    'cairn rejects new services and instances because a memory limit was reached.',
    { labels: CRITICAL, also: ['cairn_registry_memory_bytes{state="max"} 100'] },
  ),
  {
    alert: 'CairnDiskFull',
    firing: ['cairn_storage_full{file="durable"} 1', 'cairn_storage_full{file="copy"} 1'],
    quiet: ['cairn_storage_full 0', 'cairn_storage_writes_total{result="conflict"} 0+9x9'],
    labels: `${CRITICAL},${A}`,
    summary: 'The disk on a is full, so that server cannot store changes.',
  },
  simple(
    'CairnDnsTableFull',
    ['cairn_dns_table_bytes{state="used"}', 75, 65],
    'The DNS table on a is 75% full.',
    { labels: A, minute: 6, also: ['cairn_dns_table_bytes{state="reserved"} 100'] },
  ),
  {
    alert: 'CairnConfigsFull',
    firing: ['cairn_config_refused_total{limit="namespace"} 0+1x9'],
    quiet: ['cairn_config_refused_total{limit="size"} 0+1x9'],
    labels: `${A},limit="namespace"`,
    summary: 'a is rejecting new configs because the namespace limit was reached.',
  },
  {
    alert: 'CairnConfigHistoryShort',
    firing: ['cairn_config_history_removed_total{limit="bytes"} 0+1x9'],
    quiet: ['cairn_config_history_removed_total{limit="age"} 0+1x9'],
    labels: `${A},limit="bytes"`,
    summary: 'The config history on a is full, so old versions are being deleted early.',
  },
  simple(
    'CairnEntriesUnreadable',
    ['cairn_storage_unreadable_entries', 2, 0],
    'a skipped 2 stored entries that it cannot read.',
    { labels: A, minute: 6 },
  ),
  simple(
    'CairnBackupFailed',
    ['cairn_backups_total{result="failed"}', '0 1x5', 1],
    'A scheduled backup failed on a.',
    { labels: `${A},result="failed"` },
  ),
  simple(
    'CairnCertificateExpiring',
    ['cairn_tls_certificate_expiry_timestamp_seconds{setting="dns.tls_cert"}', 180 + DAY, 15 * DAY],
    'The certificate dns.tls_cert on a expires in 1d 0h 0m 0s.',
    { labels: `${A},setting="dns.tls_cert"` },
  ),
  simple(
    'CairnOpen',
    ['cairn_open', 1, 0],
    'Authentication is disabled on a, so anyone who can reach it has full access.',
    { labels: A, minute: 6 },
  ),
  simple(
    'CairnClientsRefused',
    ['cairn_refused_total{front="http",reason="none"}', '0+1x20', '0 9x20'],
    'a keeps denying requests that have no credentials.',
    { labels: `${A},front="http",reason="none"`, minute: 12 },
  ),
  simple('CairnKeysEnd', ['cairn_keys_ending', 2, 0], '2 API keys expire within 14 days.'),
  simple(
    'CairnMessagesFail',
    ['cairn_notify_messages_total{hook="team",result="sent"}', 5, '0+1x40'],
    'Deliveries to webhook team are failing.',
    {
      labels: 'hook="team"',
      minute: 32,
      also: ['cairn_notify_messages_total{hook="team",result="failed"} 0+1x40'],
    },
  ),
  {
    alert: 'CairnHttpErrors',
    firing: ['500', '200'].map((code) => `cairn_http_requests_total{code="${code}"} 0+9x9`),
    quiet: ['501', '200'].map((code) => `cairn_http_requests_total{code="${code}"} 0+9x9`),
    labels: A,
    minute: 7,
    summary: '50% of HTTP requests to a are failing with a server error.',
  },
  simple(
    'CairnEventLoopBlocked',
    ['cairn_eventloop_delay_seconds{quantile="0.99"}', 2, 0.4],
    'The main thread on a is overloaded, which delays requests by 2s.',
    { labels: `${A},quantile="0.99"` },
  ),
  simple(
    'CairnStalls',
    ['cairn_lease_stalled_seconds_total', '0x10 9', '0x10 4'],
    'a was paused for 9s in the last 10 minutes.',
    { labels: A, minute: 11 },
  ),
  simple('CairnLogDropping', ['cairn_log_dropped_total', '0x10 9', 9], 'a dropped 9 log lines.', {
    labels: A,
    minute: 11,
  }),
]

export function ownProblem(code: string): string {
  return `cairn_server_problems{problem="${code}",subject="x"}`
}

const PROBLEMS: readonly AlertCase[] = [
  simple(
    'CairnHostDown',
    [FAILED_HOST, 1, '_ _ 1x5'],
    'Host 10.0.0.7 has no healthy instance left. Other hosts still serve its services.',
    { labels: 'subject="10.0.0.7"', minute: 6 },
  ),
  simple(
    'CairnCrashLoop',
    [ownProblem('crash_loop'), 1, '0x6'],
    'Cairn keeps crashing on a. Its clients get no answer during each restart.',
    { labels: `${CRITICAL},${A}`, minute: 6 },
  ),
  simple(
    'CairnDnsFailing',
    [ownProblem('dns_failing'), 1, '0x5 1'],
    'DNS queries to a get no response.',
    { labels: `${CRITICAL},${A}`, minute: 6 },
  ),
  simple(
    'CairnRequestsFailing',
    [ownProblem('requests_failing'), 1, '0x5 1'],
    'Requests to a keep failing for a reason on that server.',
    { labels: `${CRITICAL},${A}`, minute: 6 },
  ),
  simple(
    'CairnForwardingDown',
    [ownProblem('forwarding_down'), 1, '0 0 0 1'],
    'The upstream DNS server x is down, and no other is left. Forwarded names get stale answers or fail.',
    { labels: `${CRITICAL},subject="x"` },
  ),
]

export const ALERT_CASES: readonly AlertCase[] = [SERVICES, CLUSTER, DNS, SERVER, PROBLEMS].flat()
