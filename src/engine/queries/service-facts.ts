import type { RuleEnds } from '../rules/rule-ends.ts'
import type { FailedHost, MissedInstances, ServiceFacts } from '../../core/problems/facts.ts'
import { waitedMsOf, type ProbeResult } from '../../core/health/check.ts'
import { describeFailure, HOST_BLOCKED } from '../../core/registry/check-failures.ts'
import { isClosed, type Instance } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { rolesOf } from '../../core/registry/roles.ts'
import {
  findService,
  serviceId,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import type { BrokenReplica } from '../../core/roles/broken-replicas.ts'
import { OBSTACLE_TEXTS } from '../../core/roles/following.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import type { CheckGap } from '../health/check-gaps.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import { SharedTargetWatch } from '../health/shared-target-watch.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { RoleDriver } from '../roles/role-driver.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { visitServices } from '../registry/visit-services.ts'
import { isWithdrawn } from '../../core/routing/instance-status.ts'

/** The number of hosts, and of databases, that are reported. */
const LISTED_MAX = 20
/** Number of instances examined per event-loop tick. */
const SLICE = 2_000

interface Deps {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit'>
  readonly nameStatuses: Pick<NameStatuses, 'problems' | 'failedHostOf'>
  readonly roles: Pick<
    RoleDriver,
    'services' | 'findObstacles' | 'findBrokenReplicas' | 'findUnknownSources' | 'findMissingWrites'
  >
  readonly ruleEnds: Pick<RuleEnds, 'listNewcomers'>
  readonly probes: Pick<ProbeDriver, 'find' | 'gaps'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

/** Finds the causes and risks that the status of a single name does not show. */
export class ServiceFactQueries {
  readonly #deps: Deps
  readonly #scans: ScanQueue
  readonly #sharedTargets: SharedTargetWatch
  #scan: Promise<readonly FailedHost[]> | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
    this.#sharedTargets = new SharedTargetWatch(deps)
  }

  async read(): Promise<ServiceFacts> {
    this.#scan ??= this.#findFailedHosts().finally(() => (this.#scan = undefined))
    const failedHosts = await this.#scan
    const sharedTargets = await this.#sharedTargets.list()
    const databases = [...this.#deps.roles.services()]
    const { roles } = this.#deps
    const gaps = this.#deps.probes.gaps.all
    return {
      failedHosts,
      drainedNewcomers: this.#deps.ruleEnds.listNewcomers().slice(0, LISTED_MAX),
      unchecked: groupGaps(gaps.filter(({ kind }) => kind === 'unchecked')),
      unreached: groupGaps(gaps.filter(({ kind }) => kind === 'overruled' || kind === 'seconded')),
      busy: groupGaps(gaps.filter(({ kind }) => kind === 'busy')),
      sharedTargets,
      rejectedMonitors: this.#findServers(databases, ({ denial, error }, isPrimary) => {
        // The status of its name reports a primary that rejects the login, and `blockedMonitors`
        // reports a server that has blocked this host.
        return denial === 'login' && !isPrimary && error !== HOST_BLOCKED
      }),
      blockedMonitors: this.#findServers(databases, ({ error }) => error === HOST_BLOCKED),
      blindMonitors: this.#findServers(databases, ({ lacksGrant }) => lacksGrant === true),
      unknownSources: listServers(databases, (each) => roles.findUnknownSources(each)),
      staleReplicas: listReplicas(databases, (each) => roles.findObstacles(each)),
      brokenReplicas: listReplicas(databases, (each) => roles.findBrokenReplicas(each)),
      missingWrites: databases
        .flatMap(({ ref }) =>
          Array.from(roles.findMissingWrites(ref), (each) => ({ ref, ...each })),
        )
        // Beside a working primary, the status of the name already reports the superseded server.
        .filter(({ isPrimaryReadOnly }) => isPrimaryReadOnly)
        .slice(0, LISTED_MAX),
      withoutRoles: databases.filter((each) => rolesOf(each) === undefined).map(({ ref }) => ref),
    }
  }

  /** Lists the servers whose latest result matches. */
  #findServers(
    databases: readonly RegistryService[],
    matches: (result: ProbeResult, isPrimary: boolean) => boolean,
  ): ServiceFacts['rejectedMonitors'] {
    return listServers(databases, (service) =>
      service.instances.list
        .filter(({ key }) => {
          const result = this.#deps.probes.find(service.ref, key)?.results[0]
          return result !== undefined && matches(result, rolesOf(service)?.get(key) === 'primary')
        })
        .map(({ ip, port }) => formatAddress(ip, port)),
    )
  }

  /** Scans the registry only if several services have a failed instance on one host. */
  async #findFailedHosts(): Promise<readonly FailedHost[]> {
    const hosts = await this.#groupFailuresByHost()
    for (const [host, { down, degraded }] of hosts) {
      if (down.length + degraded.length < 2) hosts.delete(host)
    }
    for (const namespace of this.#deps.registry.snapshot.namespaces.values()) {
      if (hosts.size === 0) break
      await visitServices(this.#scans, namespace, undefined, ({ instances }) => {
        for (const instance of instances.list) {
          if (instance.healthy) hosts.delete(canonicalHostOf(instance))
        }
      })
    }
    return [...hosts.values()]
      .toSorted((a, b) => b.down.length - a.down.length || (a.host < b.host ? -1 : 1))
      .slice(0, LISTED_MAX)
  }

  async #groupFailuresByHost(): Promise<Map<string, FailedHost>> {
    const { registry, nameStatuses } = this.#deps
    const hosts = new Map<string, { host: string; down: ServiceRef[]; degraded: ServiceRef[] }>()
    let examined = 0
    for (const status of ['down', 'degraded'] as const) {
      for (const ref of nameStatuses.problems(status).values().toArray()) {
        const list = findService(registry.snapshot, ref)?.instances.list ?? []
        // Every deployment closes connections, so these count only in an outage.
        const failed = list.filter(
          (each) => hasFailed(each) && (status === 'down' || !isClosed(each)),
        )
        const addresses = new Set<string>(failed.map(canonicalHostOf))
        const last = nameStatuses.failedHostOf(ref)
        if (last !== undefined) addresses.add(canonicalHost(last))
        for (const host of addresses) {
          hosts.getOrInsert(host, { host, down: [], degraded: [] })[status].push(ref)
        }
        examined += 1 + list.length
        if (examined < SLICE) continue
        examined = 0
        await this.#scans.pause()
      }
    }
    return hosts
  }
}

function listServers(
  databases: readonly RegistryService[],
  findAddresses: (service: RegistryService) => readonly string[],
): ServiceFacts['rejectedMonitors'] {
  return databases
    .map((service) => ({
      ref: service.ref,
      addresses: findAddresses(service).slice(0, LISTED_MAX),
    }))
    .filter(({ addresses }) => addresses.length > 0)
    .slice(0, LISTED_MAX)
}

function listReplicas(
  databases: readonly RegistryService[],
  find: (service: RegistryService) => readonly BrokenReplica[],
): ServiceFacts['staleReplicas'] {
  const all = databases.flatMap((service) =>
    Array.from(find(service), (each) => ({
      ref: service.ref,
      ...each,
      cause: OBSTACLE_TEXTS[each.obstacle],
    })),
  )
  return all.slice(0, LISTED_MAX)
}

/** Returns, for each service, the instances that the largest set of members misses. */
function groupGaps(gaps: readonly CheckGap[]): readonly MissedInstances[] {
  const byTarget = [...Map.groupBy(gaps, ({ target }) => target)].toSorted(
    ([, a], [, b]) => b.length - a.length,
  )
  const services = new Map<string, MissedInstances & { readonly addresses: string[] }>()
  for (const [{ ref, check }, all] of byTarget) {
    const members = [...new Set(all.map(({ member }) => member))].toSorted()
    const error = all.find((gap) => gap.error !== '')?.error ?? ''
    const cause = describeFailure(error, waitedMsOf(error, check)) ?? error
    const group = services.getOrInsert(serviceId(ref), { ref, members, cause, addresses: [] })
    const isListed = group.members.join() === members.join() && group.addresses.length < LISTED_MAX
    if (isListed) group.addresses.push(formatAddress(check.ip, check.port))
  }
  return services.values().take(LISTED_MAX).toArray()
}

function hasFailed(instance: Instance): boolean {
  const { healthy, pending, down } = instance
  return !healthy && pending !== true && down !== 'operator' && !isWithdrawn(instance)
}
