import type { DrainedNewcomers, FailedHost, ServiceFacts } from './facts.ts'
import { createProblem, type Problem } from './problems.ts'

/** The number of services that one problem lists. */
export const LISTED_SERVICES_MAX = 100

export function findServiceProblems(facts: ServiceFacts): readonly Problem[] {
  return [
    ...facts.failedHosts.flatMap(describeFailedHost),
    ...facts.drainedNewcomers.flatMap(describeNewcomers),
    ...facts.unchecked.map(({ ref, addresses: subjects, cause: detail }) =>
      createProblem('instances_unchecked', { ref, services: [ref], subjects, detail }),
    ),
    ...facts.unreached.map(({ ref, addresses: subjects, members, cause: detail }) =>
      createProblem('check_overruled', { ref, services: [ref], members, subjects, detail }),
    ),
    ...facts.busy.map(({ ref, addresses: subjects, cause: detail }) =>
      createProblem('instances_busy', { ref, services: [ref], subjects, detail }),
    ),
    ...facts.sharedTargets.map(({ ref, addresses: subjects }) =>
      createProblem('check_target_shared', { ref, services: [ref], subjects }),
    ),
    ...facts.rejectedMonitors.map(({ ref, addresses: subjects }) =>
      createProblem('monitor_rejected', { ref, services: [ref], subjects }),
    ),
    ...facts.blockedMonitors.map(({ ref, addresses: subjects }) =>
      createProblem('monitor_blocked', { ref, services: [ref], subjects }),
    ),
    ...facts.unknownSources.map(({ ref, addresses: subjects }) =>
      createProblem('replica_source_unknown', { ref, services: [ref], subjects }),
    ),
    ...facts.blindMonitors.map(({ ref, addresses: subjects }) =>
      createProblem('monitor_lacks_grant', { ref, services: [ref], subjects }),
    ),
    ...facts.missingWrites.map(({ ref, address, primary: detail }) =>
      createProblem('superseded_lacks_writes', {
        ref,
        services: [ref],
        subjects: [address],
        detail,
      }),
    ),
    ...facts.staleReplicas.map((each) => createProblem('replica_superseded', replicaFacts(each))),
    ...facts.brokenReplicas.map((each) => createProblem('replica_broken', replicaFacts(each))),
  ]
}

function replicaFacts({ ref, address, obstacle, cause }: ServiceFacts['staleReplicas'][number]) {
  return { ref, services: [ref], subjects: [address], detail: obstacle, cause }
}

function describeNewcomers({ host, services }: DrainedNewcomers): readonly Problem[] {
  const listed = services.slice(0, LISTED_SERVICES_MAX)
  return services
    .slice(0, 1)
    .map((ref) => createProblem('host_still_drained', { ref, services: listed, subjects: [host] }))
}

function describeFailedHost({ host, down, degraded }: FailedHost): readonly Problem[] {
  const services = [...down, ...degraded]
  return services.slice(0, 1).map((ref) =>
    createProblem('host_down', {
      ref,
      services: services.slice(0, LISTED_SERVICES_MAX),
      subjects: [host],
      detail: String(services.length),
      isAnyDown: down.length > 0,
    }),
  )
}
