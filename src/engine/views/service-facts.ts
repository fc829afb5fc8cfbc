import type { FailedHost, ServiceFacts } from '../../core/cluster/facts.ts'
import { isClosed, type Instance } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { rolesOf } from '../../core/registry/roles.ts'
import { findService, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { isWithdrawn } from '../../core/routing/name-status.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { RoleDriver } from '../roles/role-driver.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import type { NameStatuses } from './name-statuses.ts'
import { visitServices } from './visit-services.ts'

/** The number of hosts, and of databases, that are reported. */
const LISTED_MAX = 20
/** Number of instances examined per event-loop tick. */
const SLICE = 2_000

interface Deps {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly nameStatuses: Pick<NameStatuses, 'problems' | 'failedHostOf'>
  readonly roles: Pick<RoleDriver, 'services'>
  readonly probes: Pick<ProbeDriver, 'find'>
  readonly clock: Pick<EngineClock, 'after'>
}

/** Finds the causes and risks that the status of a single name does not show. */
export class ServiceFactsView {
  readonly #deps: Deps
  readonly #scans: ScanQueue
  #scan: Promise<readonly FailedHost[]> | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  async read(): Promise<ServiceFacts> {
    this.#scan ??= this.#findFailedHosts().finally(() => (this.#scan = undefined))
    const failedHosts = await this.#scan
    const databases = [...this.#deps.roles.services()]
    const rejectedMonitors = databases
      .map((service) => ({ ref: service.ref, addresses: this.#findRejections(service) }))
      .filter(({ addresses }) => addresses.length > 0)
      .slice(0, LISTED_MAX)
    const unknown = databases.filter((service) => rolesOf(service) === undefined)
    return { failedHosts, rejectedMonitors, withoutRoles: unknown.map(({ ref }) => ref) }
  }

  #findRejections(service: RegistryService): readonly string[] {
    return service.instances.list
      .filter(({ key }) => rolesOf(service)?.get(key) !== 'primary')
      .filter(({ key }) => this.#deps.probes.find(service.ref, key)?.results[0]?.denial === 'login')
      .slice(0, LISTED_MAX)
      .map(({ ip, port }) => formatAddress(ip, port))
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

function hasFailed(instance: Instance): boolean {
  const { healthy, pending, down } = instance
  return !healthy && pending !== true && down !== 'operator' && !isWithdrawn(instance)
}
