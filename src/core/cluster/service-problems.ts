import type { ServiceRef } from '../registry/state.ts'
import type { FailedHost, ServiceFacts } from './facts.ts'
import { listNames, type Problem } from './problems.ts'

/** The number of services that one problem lists. */
export const LISTED_SERVICES_MAX = 100

export function findServiceProblems(facts: ServiceFacts): readonly Problem[] {
  return [
    ...facts.failedHosts.flatMap(describeFailedHost),
    ...facts.rejectedMonitors.map(({ ref, addresses }): Problem => ({
      code: 'monitor_rejected',
      severity: 'warning',
      members: [],
      subjects: addresses,
      services: [ref],
      message: `The health check of ${ref.name} cannot log in to ${listNames(addresses)}.`,
      advice: "Correct the check's account on that database server. For the error",
      command: `cairn primary ${formatServiceArguments(ref)}`,
    })),
  ]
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
    command: `cairn history ${formatServiceArguments(first)}`,
  }))
}

/** Returns the arguments that select a service. Clients choose names, so these are quoted. */
export function formatServiceArguments(ref: Readonly<Record<keyof ServiceRef, string>>): string {
  return [
    ref.name,
    ...(ref.group === 'DEFAULT_GROUP' ? [] : ['--group', ref.group]),
    ...(ref.namespace === 'public' ? [] : ['--namespace', ref.namespace]),
  ]
    .map((word) => (/^[\w.:@/-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`))
    .join(' ')
}
