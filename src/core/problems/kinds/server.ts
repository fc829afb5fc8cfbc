/** The problems that each server finds in itself, and reports to its peers as `ServerFault`. */
import { formatCommand } from '../../../kernel/command-line.ts'
import { ETCD_YAML_PROBLEMS, type EtcdYamlProblemCode } from './etcd-yaml.ts'
import type { ServerProblemFacts, DashboardEntry, ProblemTable } from './problem-kind.ts'
import { ZONE_PROBLEMS, type ZoneProblemCode } from './zones.ts'
import { RECORD_PROBLEMS, type RecordProblemCode } from './records.ts'
import { VIEW_PROBLEMS, type ViewProblemCode } from './views.ts'
import { WEBHOOK_PROBLEMS, type WebhookProblemCode } from './webhooks.ts'

export const CRASH_WINDOW_MS = 900_000
/** The detail of an upstream fault whose subject is the file `dns.resolv_conf`. */
export const NO_SERVER_IN_FILE = 'the file names no server'

/** The detail of an overload that the host causes, rather than the number of requests. */
export const SHORT_OF_CPU = 'short of CPU time'
/** The detail of an overload in which connections wait because the server cannot accept them. */
export const SHORT_OF_DESCRIPTORS = 'short of descriptors'

export type ServerProblemCode =
  | 'disk_full'
  | 'disk_low'
  | 'conntrack_nearly_full'
  | 'not_ready'
  | 'dns_failing'
  | 'registry_full'
  | 'overloaded'
  | 'requests_failing'
  | 'entries_unreadable'
  | 'credentials_expired'
  | 'credentials_outdated'
  | 'tls_clients_refused'
  | 'sso_role_empty'
  | 'start_blocked'
  | 'certificate_refused'
  | 'zones_unreadable'
  | 'config_unencrypted'
  | 'instances_merged'
  | 'crash_loop'
  | 'forwarding_failing'
  | 'forwarding_down'
  | 'upstream_down'
  | ZoneProblemCode
  | 'zone_broken'
  | RecordProblemCode
  | ViewProblemCode
  | 'checks_cut_off'
  | 'clients_cut_off'
  | 'backup_overdue'
  | 'member_duplicated'
  | 'member_outdated'
  | 'join_unfinished'
  | 'metrics_key_refused'
  | 'bridge_disconnected'
  | 'bridge_incomplete'
  | WebhookProblemCode
  | EtcdYamlProblemCode

export const SERVER_PROBLEMS: ProblemTable<
  Record<ServerProblemCode, ServerProblemFacts>,
  DashboardEntry
> = {
  disk_full: {
    label: 'The disk is full',
    severity: 'error',
    isOutage: true,
    degrades: true,
    meaning:
      "The data directory's disk has less than 1 MiB free, or the last write failed for lack of " +
      'space.',
    effect: 'The server cannot store changes. It still answers DNS queries and heartbeats.',
    alert: 'CairnDiskFull',
    describe: ({ on, subject }) => ({
      message: `The disk of ${on} is full.`,
      advice: `Free some space on ${on}, but keep the data files. To find the disk`,
      command: `df -h ${subject}`,
    }),
  },
  disk_low: {
    label: 'The disk is nearly full',
    severity: 'warning',
    meaning: 'That disk has less than 1 GiB and less than 20% free.',
    effect: 'The server cannot store changes once the disk is full.',
    alert: { for: '5m', summary: 'The disk on {instance} is nearly full.' },
    describe: ({ on, subject, detail }) => ({
      message: `The disk of ${on} has only ${detail} free.`,
      advice: `Free some space on ${on}, but keep the data files. To find the disk`,
      command: `df -h ${subject}`,
    }),
  },
  conntrack_nearly_full: {
    label: 'Conntrack is nearly full',
    severity: 'warning',
    meaning: "The kernel's connection tracking table is at least 80% full.",
    effect: 'A full table can drop new connections, DNS queries and health checks.',
    alert: { for: '1m', summary: 'The connection tracking table on {instance} is nearly full.' },
    describe: ({ on, detail }) => ({
      message: `The connection tracking table of ${on} is near its limit of ${detail} entries.`,
      advice: `Raise the limit in /etc/sysctl.d on the host of ${on}. Until its next boot`,
      command: `sysctl -w net.netfilter.nf_conntrack_max=${4 * Number(detail)}`,
    }),
  },
  not_ready: {
    label: 'A server is not ready',
    severity: 'warning',
    meaning:
      '`/readyz` fails because the server is stopping, or is loading data again after an absence.',
    effect: 'Load balancers send clients to other servers, if there are any.',
    alert: {
      for: '5m',
      summary: '{instance} is running, but has not been ready for five minutes.',
    },
    describe: ({ on, detail }) => ({
      message: `Cairn is not ready on ${on}: ${detail}.`,
      advice: `Wait, or follow its progress on ${on}`,
      command: 'journalctl -u cairn -f',
    }),
  },
  dns_failing: {
    label: 'DNS does not respond',
    severity: 'error',
    isOutage: true,
    meaning:
      'The server gets no response to three UDP queries to its own listener, or a DNS thread ' +
      'hangs or keeps dying.',
    effect: 'Some or all DNS queries to the server get no response.',
    alert: 'CairnDnsFailing',
    describe: ({ on, detail }) => ({
      message: `DNS fails on ${on}: ${detail}.`,
      advice: `Check the firewall of ${on}, and find the cause there`,
      command: 'journalctl -u cairn -p warning',
    }),
  },
  registry_full: {
    label: 'The registry is full',
    severity: 'error',
    isOutage: true,
    meaning: 'The registry has reached `naming.memory_max` or `dns.table_bytes`.',
    effect: 'New services and instances are rejected. Existing ones are not affected.',
    alert: 'CairnRegistrationsRefused',
    describe: ({ on, subject }) => ({
      message: `The registry on ${on} has reached ${subject}.`,
      advice: `Raise ${subject} and restart, or look for a client that registers by mistake`,
      command: 'cairn service list',
    }),
  },
  overloaded: {
    label: 'A server is overloaded',
    severity: 'error',
    meaning: 'The server keeps reading requests so late that clients give up.',
    effect:
      'Registrations and other requests may fail. Live instances stay, but dead ones may stay too.',
    alert: {
      for: '30s',
      summary: '{instance} is overloaded: requests time out, and dead instances may stay in DNS.',
    },
    describe: ({ on, detail }) => {
      if (detail === SHORT_OF_DESCRIPTORS) {
        return {
          message: `The server on ${on} is overloaded, because it has no free file descriptor.`,
          advice: `Raise LimitNOFILE on ${on}, and restart the server`,
          command: 'sudo systemctl edit cairn',
        }
      }
      return detail === SHORT_OF_CPU
        ? {
            message: `The server on ${on} is overloaded, because it gets too little CPU time.`,
            advice: `Look for busy programs, a CPU quota, swapping or stolen time (st) on ${on}`,
            command: 'top -bn1 | head -n 15',
          }
        : {
            message: `The server on ${on} is overloaded by more requests than one core can serve.`,
            advice: `Stop a flooding client, or spread the clients. To list connections on ${on}`,
            command: 'ss -tn',
          }
    },
  },
  requests_failing: {
    label: 'Requests keep failing',
    severity: 'error',
    meaning:
      "Requests keep failing for a reason on the server's side that no other problem explains: " +
      'an internal error, a full queue or quota, the limit on all connections, no free ' +
      'descriptor, a TCP port that accepts no connection, or DNS responses that the host does ' +
      'not send.',
    effect: 'Some clients cannot connect, register or publish.',
    alert: 'CairnRequestsFailing',
    describe: ({ on, detail }) => ({
      message: `Requests to ${on} keep failing. The last error is from ${detail}`,
      advice: `Raise a limit that has been reached, or else find the cause on ${on}`,
      command: 'journalctl -u cairn -g request_failed',
    }),
  },
  entries_unreadable: {
    label: 'Stored entries are unreadable',
    severity: 'warning',
    meaning: 'Stored entries are corrupt, or were written by a newer version.',
    effect: 'The services, configs or accounts in those entries are missing.',
    alert: 'CairnEntriesUnreadable',
    describe: ({ on, detail }) => ({
      message: `Cairn cannot read ${detail} of the stored entries on ${on}.`,
      advice: `Upgrade Cairn if a newer version wrote them. To list them on ${on}`,
      command: 'journalctl -u cairn -g unreadable',
    }),
  },
  credentials_expired: {
    label: 'A token or key has expired',
    severity: 'warning',
    meaning:
      'An application keeps sending an expired token or key of an existing account. Revoked ' +
      'ones and console sessions do not count.',
    effect: 'The application cannot register, and gets no changes.',
    alert: 'CairnClientsRefused',
    describe: ({ subject, detail }) => ({
      message: `A client at ${detail} keeps sending an expired token or key of ${subject}.`,
      advice: 'Restart the application, with a new key if it uses one. To see the denials',
      command: 'cairn auth status',
    }),
  },
  credentials_outdated: {
    label: 'A client has old credentials',
    severity: 'warning',
    meaning:
      'A running application has logged in with a password that has since changed, or with a ' +
      'key that has expired or been deleted. Up to ten users are listed.',
    effect: 'The application cannot register, subscribe or read configs.',
    alert: {
      for: '5m',
      summary: 'A client of {instance} still runs with a former password or key.',
    },
    describe: ({ subject, detail }) => ({
      message: `Clients at ${detail} still run with a former password or key of ${subject}.`,
      advice: 'Restart them with valid credentials. To see the denials',
      command: 'cairn auth status',
    }),
  },
  tls_clients_refused: {
    label: 'Clients lack TLS',
    severity: 'warning',
    meaning: '`access.require_tls` has kept refusing an address for 30 s, last within 70 s.',
    effect: 'Those clients cannot register, and get no changes.',
    alert: 'CairnClientsRefused',
    describe: ({ on, detail }) => ({
      message: `Clients at ${detail} keep connecting to ${on} without TLS, and are refused.`,
      advice: 'Switch them to TLS, as in docs/operations/tls.md. To see the denials',
      command: 'cairn auth status',
    }),
  },
  sso_role_empty: {
    label: 'A sign-on role is empty',
    severity: 'warning',
    meaning: '`oidc.roles` names a role that does not exist or has no permission.',
    effect: 'People can sign in, but get no access from that role.',
    alert: { for: '15m', summary: 'A role in oidc.roles on {instance} grants nothing.' },
    describe: ({ detail }) => ({
      message: `These roles in oidc.roles grant nothing: ${detail}.`,
      advice: 'Correct the names, as in admin or writer@public, or add permissions. See',
      command: 'cairn help role',
    }),
  },
  start_blocked: {
    label: 'The next start would fail',
    severity: 'warning',
    meaning:
      'The settings, a certificate, a key or a secret on disk would [stop the next ' +
      'start](settings.md#certificate-and-secret-files).',
    effect: 'The server runs with what it has loaded. After a restart, it would stay down.',
    alert: {
      for: '1m',
      summary: '{instance} could not start again with the files that are on its disk.',
    },
    describe: ({ on, detail }) => ({
      message: `Cairn could not start again on ${on}: ${detail}`,
      advice: /\b(?:http|grpc)\.tls_/.test(detail)
        ? `Do not restart. On ${on}, run \`cairn tls install CERT KEY\`, and then`
        : `Do not restart. On ${on}, correct the file, let the server's user read it, and run`,
      command: 'systemctl reload cairn',
    }),
  },
  certificate_refused: {
    label: 'A certificate file is refused',
    severity: 'warning',
    meaning:
      'A new certificate file is invalid, or [clients would reject ' +
      'it](../operations/tls.md#renew-a-certificate).',
    effect:
      'The previous certificate stays in use, and will expire. ' +
      'A restart keeps it, unless it is that of the cluster.',
    alert: {
      for: '5m',
      summary: '{instance} refuses a new certificate file, and still uses the previous one.',
    },
    describe: ({ on, detail }) => ({
      message: `A new certificate file is refused on ${on}: ${detail}`,
      advice: `On ${on}, correct the file, and run`,
      command: 'systemctl reload cairn',
    }),
  },
  zones_unreadable: {
    label: 'Zones cannot be listed',
    severity: 'warning',
    meaning: 'The server cannot list `dns.zones_dir`. The default directory may be absent.',
    effect: 'Names in zones that are not loaded are forwarded or refused.',
    alert: { for: '1m', summary: '{instance} cannot list its zones directory.' },
    describe: ({ on, detail }) => ({
      message: `Cairn cannot list the zones directory on ${on}: ${detail}`,
      advice: `On ${on}, create the directory or let the server's user read it, and run`,
      command: 'systemctl reload cairn',
    }),
  },
  config_unencrypted: {
    label: 'A config has lost its encryption',
    severity: 'warning',
    meaning:
      'Content without a data key has replaced an encrypted config. Up to ten configs are listed.',
    effect: 'Its secrets are readable on disk, in backups and over HTTP.',
    alert: { for: '5m', summary: 'Plain text has replaced an encrypted config.' },
    describe: ({ subject }) => {
      const [namespace, group, dataId = ''] = subject.split('/')
      return {
        message: `Plain text has replaced the encrypted config ${subject}.`,
        advice:
          'Publish it from a client with the encryption plugin, or roll it back. Its versions',
        command: formatCommand('config history', [dataId], { namespace, group }),
      }
    },
  },
  instances_merged: {
    label: 'Instances share an address',
    severity: 'warning',
    meaning:
      'One batch registration has an address several times with different metadata, as from ' +
      'Dubbo 3.2 with two protocols on one port. Up to ten services are listed.',
    effect: 'Nacos clients get only the last entry, so some callers may find no provider.',
    alert: {
      for: '15m',
      summary: 'A client of {instance} registers one address with different metadata.',
    },
    describe: ({ subject }) => {
      const [namespace, group, ...name] = subject.split('/')
      return {
        message: `A client registers one address of ${subject} with different metadata.`,
        advice: 'Give each protocol its own port. To see the listed entries',
        command: formatCommand('instance list', [name.join('/')], { namespace, group }),
      }
    },
  },
  crash_loop: {
    label: 'Cairn keeps crashing',
    severity: 'error',
    meaning:
      'Three starts within 15 minutes followed a crash. An orderly restart resets the count, ' +
      'which is kept in `crashes.json`.',
    effect: 'Queries and requests to the server fail during each restart.',
    alert: 'CairnCrashLoop',
    describe: ({ on, detail }) => ({
      message: `Cairn has crashed ${detail} times in ${CRASH_WINDOW_MS / 60_000} minutes on ${on}.`,
      advice: `Find the cause on ${on}, such as a lack of memory`,
      command: 'journalctl -u cairn -p warning',
    }),
  },
  forwarding_failing: {
    label: 'Forwarded queries fail',
    severity: 'error',
    meaning:
      'Forwarded queries keep being dropped at a limit that working domains have filled, or ' +
      'keep meeting an internal error.',
    effect: 'Some forwarded names get stale answers from the cache, or SERVFAIL.',
    alert: 'CairnRequestsFailing',
    describe: ({ on, detail }) => ({
      message: `Forwarded queries keep failing on ${on}: ${detail}.`,
      advice: `Raise a named limit and restart, or else find the cause on ${on}`,
      command: 'journalctl -u cairn -g dns_forward',
    }),
  },
  forwarding_down: {
    label: 'No upstream server works',
    severity: 'error',
    isOutage: true,
    meaning:
      'Every upstream server of a forwarded domain fails its probe or has lost its uplink, or ' +
      '`dns.resolv_conf` is the only source of default servers and names none.',
    effect: 'The affected names get stale answers from the cache, or SERVFAIL.',
    alert: 'CairnForwardingDown',
    describe: ({ on, subject, detail, loopedDomains }) => ({
      message: `${describeUpstream(on, subject, detail)}; no other server can take over.`,
      advice: adviseOnUpstream(on, loopedDomains),
      command: 'cairn settings | grep -E "forward|resolv"',
    }),
  },
  upstream_down: {
    label: 'An upstream server is down',
    severity: 'warning',
    meaning:
      'An upstream DNS server [fails its ' +
      'probe](forwarding.md#while-upstream-servers-are-down). Cairn repeats the probe ' +
      'after 5 s until it passes. Or `dns.resolv_conf` no longer names a server, and its last ' +
      'servers stay in use.',
    effect: 'Forwarded names still resolve if the other upstream servers know them.',
    alert: {
      for: '5m',
      summary: 'The upstream DNS server {subject} is down. The others still work.',
    },
    describe: ({ on, subject, detail, loopedDomains }) => ({
      message: `${describeUpstream(on, subject, detail)}.`,
      advice: adviseOnUpstream(on, loopedDomains),
      command: 'cairn settings | grep -E "forward|resolv"',
    }),
  },
  ...ZONE_PROBLEMS,
  ...RECORD_PROBLEMS,
  ...VIEW_PROBLEMS,
  zone_broken: {
    label: 'A zone file has errors',
    severity: 'warning',
    meaning: 'A zone file has errors.',
    effect: 'DNS serves the last valid version of the zone, if there is one.',
    alert: 'CairnZoneBroken',
    describe: ({ on, subject }) => ({
      message: `The zone file of ${subject} on ${on} has errors.`,
      advice: `List the errors on ${on}, and correct them`,
      command: 'cairn server --check-config',
    }),
  },
  checks_cut_off: {
    label: 'Health checks reach no host',
    severity: 'error',
    meaning: "The checked hosts do not respond, and Cairn's own network is the likely cause.",
    effect: 'DNS may return instances that have failed.',
    alert: 'CairnChecksCutOff',
    describe: ({ on }) => ({
      message: `Health checks from ${on} get no response from the checked hosts.`,
      advice: `Check the network of ${on}`,
      command: 'ip route; ip neighbour',
    }),
  },
  clients_cut_off: {
    label: 'Most clients are unreachable',
    severity: 'warning',
    meaning: 'Most clients have stopped sending heartbeats and are unreachable.',
    effect: 'Their instances are unhealthy, and are removed up to ten minutes late.',
    alert: 'CairnClientsCutOff',
    describe: ({ on }) => ({
      message: `Most clients of ${on} have stopped sending heartbeats and are unreachable.`,
      advice: `Check the network of ${on}`,
      command: 'ip route; ip neighbour',
    }),
  },
  backup_overdue: {
    label: 'A backup is missing',
    severity: 'warning',
    meaning: 'The last daily backup has failed or is an hour late.',
    effect: 'A restore would lose all changes since the last backup.',
    alert: 'CairnBackupFailed',
    describe: ({ on }) => ({
      message: `The last scheduled backup on ${on} is missing.`,
      advice: `Find the cause on ${on}`,
      command: 'journalctl -u cairn -g backup_',
    }),
  },
  member_duplicated: {
    label: 'A member runs twice',
    severity: 'error',
    meaning: "Two processes have run with one member's certificate in the last five minutes.",
    effect: 'Registrations can reach the members late, and answers can differ.',
    alert: { for: '1m', summary: 'Two processes run as one member, probably from a cloned disk.' },
    describe: ({ subject, detail }) => ({
      message: `Two processes have run as member ${subject} in the last five minutes: ${detail}.`,
      advice: `On the host with the copy of the disk of ${subject}, run`,
      command: 'systemctl disable --now cairn cairn-etcd cairn-keepalived',
    }),
  },
  member_outdated: {
    label: 'A member is outdated',
    severity: 'error',
    meaning:
      'A member with a full disk [cannot follow the cluster](cluster.md#a-members-state) in ' +
      'memory any more.',
    effect: 'The member answers DNS from outdated data, and is not ready.',
    alert: 'CairnDiskFull',
    describe: ({ on, subject }) => ({
      message: `${on} cannot follow the cluster without disk space.`,
      advice: `Free some space on ${on}, or stop Cairn there. To find the disk`,
      command: `df -h ${subject}`,
    }),
  },
  join_unfinished: {
    label: 'A join has failed',
    severity: 'warning',
    meaning:
      '`cairn cluster join` reached the cluster but failed, and the server is still standalone.',
    effect: "The server answers from its own data, not from the cluster's.",
    alert: {
      for: '15m',
      summary: '{instance} has failed to join a cluster, and still answers from its own data.',
    },
    describe: ({ on, subject }) => ({
      message: `${on} has failed to join a cluster, and still runs alone.`,
      advice: `Repeat \`cairn cluster join\`. If ${on} should stay alone, run`,
      command: `rm ${subject}`,
    }),
  },
  metrics_key_refused: {
    label: 'A metrics key is refused',
    severity: 'warning',
    meaning:
      'The metrics were requested with a revoked, expired or unknown key in the last two minutes.',
    effect: 'The scraper gets no metrics, so it cannot alert on new outages.',
    alert: 'CairnDown',
    describe: ({ on, detail }) => ({
      message: `${detail || 'A client'} requests metrics from ${on} with a revoked or unknown key.`,
      advice: 'Give Prometheus a job with a new key',
      command: 'cairn prometheus job',
    }),
  },
  bridge_disconnected: {
    label: 'A bridge is disconnected',
    severity: 'error',
    meaning: 'A bridge has no connection to its remote registry, or cannot log in.',
    effect: 'Changes do not pass between the two registries.',
    alert: 'CairnBridgeCut',
    describe: ({ on, subject, detail }) => ({
      message: `Bridge ${subject} is disconnected: ${detail}`,
      advice: `Find the cause on ${on}`,
      command: 'cairn bridge check',
    }),
  },
  bridge_incomplete: {
    label: 'A bridge is incomplete',
    severity: 'warning',
    meaning: 'A bridge cannot copy some services or configs.',
    effect: 'Some services or configs are missing or outdated in one registry.',
    alert: 'CairnBridgeMissing',
    describe: ({ on, subject }) => ({
      message: `Bridge ${subject} is not fully synchronized.`,
      advice: `List the errors on ${on}`,
      command: 'cairn bridge status',
    }),
  },
  ...WEBHOOK_PROBLEMS,
  ...ETCD_YAML_PROBLEMS,
}

function adviseOnUpstream(on: string, loopedDomains?: readonly string[]): string {
  const domains = loopedDomains?.join('/')
  const cure =
    domains === undefined
      ? 'Repair it'
      : `Make it deny unknown names itself (dnsmasq: local=/${domains}/)`
  return `${cure}, or change the setting that names it and reload. On ${on}`
}

function describeUpstream(on: string, server: string, cause: string): string {
  if (cause === NO_SERVER_IN_FILE)
    return `The file ${server} on ${on} is unreadable or names no upstream DNS server`
  return `The upstream DNS server ${server} fails on ${on} (${cause || 'no response'})`
}
