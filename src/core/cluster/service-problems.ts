import type { FailedHost, MissedInstances, ServiceFacts } from './facts.ts'
import { listNames, type Problem } from './problems.ts'
import { formatScopedCommand } from '../../kernel/command-line.ts'

/** The number of services that one problem lists. */
export const LISTED_SERVICES_MAX = 100

const MYSQL_GRANTS = ['connection', 'applier']
  .map((part) => `GRANT SELECT ON performance_schema.replication_${part}_status TO USER`)
  .join('; ')

export function findServiceProblems(facts: ServiceFacts): readonly Problem[] {
  return [
    ...facts.failedHosts.flatMap(describeFailedHost),
    ...facts.unchecked.map(describeUnchecked),
    ...facts.unreached.map(describeUnreached),
    ...facts.rejectedMonitors.map(({ ref, addresses }): Problem => ({
      code: 'monitor_rejected',
      severity: 'warning',
      members: [],
      subjects: addresses,
      services: [ref],
      message: `The health check of ${ref.name} cannot log in to ${listNames(addresses)}.`,
      advice: "Correct the check's account on that database server. For the error",
      command: formatScopedCommand('primary', ref),
    })),
    ...facts.blindMonitors.map(({ ref, addresses }): Problem => ({
      code: 'monitor_lacks_grant',
      severity: 'warning',
      members: [],
      subjects: addresses,
      services: [ref],
      message: `The health check of ${ref.name} cannot see replication on ${listNames(addresses)}.`,
      advice: "On the primary, with the check's account as USER, run",
      command: `mysql -e '${MYSQL_GRANTS}'`,
    })),
    ...facts.staleReplicas.map(({ ref, address, obstacle, cause }): Problem => ({
      code: 'replica_superseded',
      severity: 'warning',
      members: [],
      subjects: [address],
      services: [ref],
      detail: obstacle,
      message: `Server ${address} of ${ref.name} stays superseded: ${cause}.`,
      advice: 'Repair its replication, or rebuild it from the primary. To compare the servers',
      command: formatScopedCommand('primary', ref),
    })),
  ]
}

function describeUnchecked({ ref, addresses, cause }: MissedInstances): Problem {
  return {
    code: 'instances_unchecked',
    severity: 'warning',
    members: [],
    subjects: addresses,
    services: [ref],
    detail: cause,
    message: `The health check of ${ref.name} cannot run for ${listNames(addresses)}: ${cause}.`,
    advice: "Repair the name, or the resolver and the routes of Cairn's hosts. For the results",
    command: formatScopedCommand('service show', ref),
  }
}

function describeUnreached({ ref, addresses, members, cause }: MissedInstances): Problem {
  const [from, to] = [listNames(members), listNames(addresses)]
  return {
    code: 'check_overruled',
    severity: 'warning',
    members,
    subjects: addresses,
    services: [ref],
    detail: cause,
    message: `The health check of ${ref.name} passes for ${to}, but not from ${from}: ${cause}.`,
    advice: `Admit ${from} in the firewalls and access rules. For the results`,
    command: formatScopedCommand('service show', ref),
  }
}

function describeFailedHost({ host, down, degraded }: FailedHost): readonly Problem[] {
  const services = [...down, ...degraded]
  const count = String(services.length)
  return services.slice(0, 1).map((first) => ({
    code: 'host_down',
    severity: down.length > 0 ? 'error' : 'warning',
    members: [],
    subjects: [host],
    services: services.slice(0, LISTED_SERVICES_MAX),
    detail: count,
    message: `Host ${host} has no healthy instance left, which affects ${count} services.`,
    advice: 'Check the host and its network. To see how an instance failed',
    command: formatScopedCommand('history', first),
  }))
}
