/** The problems of services that the status of a name does not show. */
import { formatCommand, formatScopedCommand } from '../../../kernel/command-line.ts'
import { listNames } from '../list-names.ts'
import type { ProblemTable } from './problem-kind.ts'

const MYSQL_GRANTS = ['connection', 'applier']
  .map((part) => `GRANT SELECT ON performance_schema.replication_${part}_status TO USER`)
  .join('; ')
/** The obstacles that rest on log positions, which a visible replication status would outrank. */
const BY_POSITION: ReadonlySet<string> = new Set(['diverged', 'behind', 'unproven'])
const REPAIR_REPLICA =
  'Repair its replication, or rebuild it from the primary. To compare the servers'

interface OfService {
  /** The service that the message and the command name. */
  readonly ref: Readonly<Record<'namespace' | 'group' | 'name', string>>
}

/** The further facts that each problem's wording needs. */
export interface ServiceProblemFacts {
  readonly host_down: OfService & { readonly isAnyDown: boolean }
  readonly host_still_drained: OfService
  readonly monitor_rejected: OfService
  readonly monitor_blocked: OfService
  readonly instances_unchecked: OfService
  readonly instances_busy: OfService
  readonly check_overruled: OfService
  readonly check_target_shared: OfService
  readonly monitor_lacks_grant: OfService
  readonly replica_broken: OfService & { readonly cause: string }
  readonly replica_source_unknown: OfService
  readonly replica_superseded: OfService & { readonly cause: string }
  readonly superseded_lacks_writes: OfService
}

export const SERVICE_PROBLEMS: ProblemTable<ServiceProblemFacts> = {
  host_down: {
    severity: ({ isAnyDown }) => (isAnyDown ? 'error' : 'warning'),
    meaning:
      'An address has no healthy instance, and at least two services are down or degraded with ' +
      'a failed instance there. A removed instance counts only if it was the last of its ' +
      'service, and expired or lost its connection without deregistering.',
    effect: 'Services have lost their instances on this host, and are down if they have no other.',
    alert: 'CairnHostDown',
    describe: ({ ref, subject, detail }) => ({
      message: `Host ${subject} has no healthy instance left, which affects ${detail} services.`,
      advice: 'Check the host and its network. To see how an instance failed',
      command: formatScopedCommand('history', ref),
    }),
  },
  host_still_drained: {
    severity: 'warning',
    meaning:
      'An instance has registered on a [drained host](rules.md#host-drains), and is still ' +
      'drained a day later.',
    effect: 'The instance gets no traffic, although a new machine may have got the address.',
    alert: {
      for: '5m',
      summary: '{service} has been running on the drained host {subject} for a day.',
    },
    describe: ({ ref, subject }) => ({
      message: `${ref.name} has registered on the drained host ${subject} more than a day ago.`,
      advice:
        'If the maintenance goes on, drain the host again. If it is over, or another machine has ' +
        'the address',
      command: formatCommand('host undrain', [subject]),
    }),
  },
  monitor_rejected: {
    severity: 'warning',
    meaning: 'A database server other than the primary rejects the login of its health check.',
    effect: 'After a failover to this server, the name of the primary would be empty.',
    alert: {
      for: '2m',
      summary:
        'The health check of {service} cannot log in to {subject}. A failover to that server ' +
        'would fail.',
    },
    describe: ({ ref, subjects }) => ({
      message: `The health check of ${ref.name} cannot log in to ${listNames(subjects)}.`,
      advice:
        "Correct the check's account on that database server, unless the server has blocked " +
        'this host. For the error',
      command: formatScopedCommand('primary', ref),
    }),
  },
  monitor_blocked: {
    severity: 'warning',
    meaning:
      "A MySQL or MariaDB server under a role route has blocked this member's host after too " +
      'many connection errors (error 1129).',
    effect: 'Cairn cannot read the role of this server, and no program on its host can log in.',
    alert: {
      for: '2m',
      summary: 'The database server {subject} of {service} has blocked a host of Cairn.',
    },
    describe: ({ ref, subjects }) => ({
      message: `The health check of ${ref.name} is blocked by ${listNames(subjects)}.`,
      advice:
        'Look for a TCP check or another program on this host that connects without logging in. ' +
        'To lift the block, flush the host cache on that database server',
      command: 'mysqladmin flush-hosts',
    }),
  },
  instances_unchecked: {
    severity: 'warning',
    meaning:
      'No member could run the last three checks of an instance. Checks that a setting forbids ' +
      'do not count.',
    effect:
      'The instances keep their last health: DNS may return a failed one, and a pending one ' +
      'stays out. ' +
      'If Cairn cannot resolve a host name, clients may fail to resolve it too.',
    alert: { for: '5m', summary: 'The health check of {service} cannot run for some instances.' },
    describe: ({ ref, subjects, detail }) => ({
      message: `The health check of ${ref.name} cannot run for ${listNames(subjects)}: ${detail}.`,
      advice: "Repair the name, or the resolver and the routes of Cairn's hosts. For the results",
      command: formatScopedCommand('service show', ref),
    }),
  },
  instances_busy: {
    severity: 'warning',
    meaning:
      'The checks of an instance time out, but it stays healthy, because its service is ' +
      '[overloaded](health-checks.md#busy-instances).',
    effect: 'Requests are slow or fail. An instance that hangs now stays for up to a minute.',
    alert: {
      for: '2m',
      summary: 'The instances of {service} are too busy to answer their health checks in time.',
    },
    describe: ({ ref, subjects, detail }) => ({
      message:
        `${ref.name} seems overloaded, so Cairn keeps ${listNames(subjects)} in traffic despite ` +
        `failed checks: ${detail}.`,
      advice: 'Add instances, or lower the load. For the results',
      command: formatScopedCommand('service show', ref),
    }),
  },
  check_overruled: {
    severity: 'warning',
    meaning:
      'Five checks of an instance in a row have failed on a member and passed on another. That ' +
      'member does not count towards the tolerated failures.',
    effect: 'The instances leave DNS if the members that reach them fail.',
    alert: { for: '5m', summary: 'The health check of {service} passes only on some members.' },
    describe: ({ ref, on, subjects, detail }) => ({
      message:
        `The health check of ${ref.name} passes for ${listNames(subjects)}, ` +
        `but not from ${on}: ${detail}.`,
      advice: `Admit ${on} in the firewalls and access rules. For the results`,
      command: formatScopedCommand('service show', ref),
    }),
  },
  check_target_shared: {
    severity: 'warning',
    meaning:
      'Two instances of a service are [checked at the same host and ' +
      'port](health-checks.md#the-port-of-a-check).',
    effect: 'A failed instance stays in DNS for as long as the other one passes the check.',
    alert: {
      for: '5m',
      summary: 'The health check of {service} cannot tell some instances apart.',
    },
    describe: ({ ref, subjects }) => ({
      message:
        `The health check of ${ref.name} cannot tell ${listNames(subjects)} from another ` +
        'instance on the same host.',
      advice:
        'Give each instance its own check_port, or the metadata health.port. For the instances',
      command: formatScopedCommand('service show', ref),
    }),
  },
  monitor_lacks_grant: {
    severity: 'warning',
    meaning:
      "A MySQL replica has no GTIDs, and the check's account may not read its replication status.",
    effect: 'After a failover, DNS could return a former primary that replicates nothing.',
    alert: {
      for: '5m',
      summary: 'The health check of {service} lacks a grant to see replication.',
    },
    describe: ({ ref, subjects }) => ({
      message: `The health check of ${ref.name} cannot see replication on ${listNames(subjects)}.`,
      advice: "On the primary, with the check's account as USER, run",
      command: `mysql -e '${MYSQL_GRANTS}'`,
    }),
  },
  replica_broken: {
    severity: 'warning',
    meaning:
      'A replica that is not drained has [not followed a working ' +
      'primary](database-roles.md#broken-replicas) for 30 s. The message says why.',
    effect: 'Its readers get old data, and a failover to it would lose writes.',
    alert: {
      for: '5m',
      summary: 'The replica {subject} of {service} does not follow the primary.',
    },
    describe: ({ ref, subject, cause }) => ({
      message: `Replica ${subject} of ${ref.name} is broken: ${cause}.`,
      advice: REPAIR_REPLICA,
      command: formatScopedCommand('primary', ref),
    }),
  },
  replica_source_unknown: {
    severity: 'warning',
    meaning:
      'For 30 s, Cairn could not tell [which server](database-roles.md#sources-of-replicas) a ' +
      'replica that is not drained follows.',
    effect:
      'After a switchback, the name of the primary could stay empty until you name the primary.',
    alert: {
      for: '5m',
      summary: 'Cairn cannot tell which server the replica {subject} of {service} follows.',
    },
    describe: ({ ref, subjects }) => ({
      message: `Cairn cannot tell the source of ${listNames(subjects)} in ${ref.name}.`,
      advice:
        "Give the check's account the grants to see replication, and let the replica name its " +
        'source by the address that the service lists. For the addresses',
      command: formatScopedCommand('primary', ref),
    }),
  },
  superseded_lacks_writes: {
    severity: 'warning',
    meaning:
      'The recorded MySQL or MariaDB primary is read-only, and a [superseded ' +
      'server](database-roles.md#superseded-primaries) that lacks some of its transactions ' +
      'accepts writes.',
    effect: "The primary's name is empty. Naming the superseded server would lose those writes.",
    alert: {
      for: '2m',
      summary: 'The writable server {subject} of {service} lacks transactions of the last primary.',
    },
    describe: ({ ref, subject, detail }) => ({
      message: `Server ${subject} of ${ref.name} lacks transactions of its successor ${detail}.`,
      advice:
        `To return to ${detail}, stop its replication and make it writable. ` +
        'To compare the servers',
      command: formatScopedCommand('primary', ref),
    }),
  },
  replica_superseded: {
    severity: 'warning',
    meaning:
      'A former primary is read-only and not drained, but [does not follow the ' +
      'primary](database-roles.md#superseded-primaries). The message says why.',
    effect: "The replicas' name omits the server, and a failover to it would give no primary.",
    alert: {
      for: '5m',
      summary: 'A former primary of {service} is read-only, but does not follow the primary.',
    },
    describe: ({ ref, subject, detail, cause }) => ({
      message: `Server ${subject} of ${ref.name} stays superseded: ${cause}.`,
      advice: BY_POSITION.has(detail)
        ? "If it does replicate, grant the check's account the right to see that. Otherwise " +
          'repair or rebuild it. To compare the servers'
        : REPAIR_REPLICA,
      command: formatScopedCommand('primary', ref),
    }),
  },
}
