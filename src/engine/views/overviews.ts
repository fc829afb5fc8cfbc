import type { DenialReason } from '../../core/auth/denial-reason.ts'
import { computeTrafficShares } from '../../core/dns/compile/traffic-shares.ts'
import {
  emptyService,
  findService,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { DeniedHeartbeats } from '../auth/denied-heartbeats.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { Registry } from '../registry.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Namespaces } from '../config/namespaces.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../scan-queue.ts'
import type { EmptiedService } from './emptied-services.ts'
import type { RecentChangeLog } from './recent-changes.ts'
import { countStates, severityRankOf, type InstanceStateCounts } from './service-counts.ts'
import { visitServices } from './visit-services.ts'
import { createVisibilityFilter } from './visibility.ts'

/** The kind of problem that a degraded service has. */
type ServiceProblem = 'no_healthy' | 'all_drained' | 'unhealthy'

/**
 * Service problems from most to least severe, indexed by the result of `severityRankOf`. The rank
 * of a service without problems is past the end of the array.
 */
const PROBLEMS: readonly (ServiceProblem | undefined)[] = ['no_healthy', 'all_drained', 'unhealthy']

/** A service that needs an operator's attention. */
export interface DegradedService extends InstanceStateCounts {
  readonly ref: ServiceRef
  readonly code: ServiceProblem | 'no_instance'
  /** What the service's own DNS name returns. `fail_open` includes unhealthy instances. */
  readonly dnsAnswer: 'healthy' | 'fail_open' | 'empty'
  /**
   * For a service that has lost all instances, the address of the last one. Undefined otherwise.
   */
  readonly last?: EmptiedService['last']
  /**
   * Set if the service's last instance expired because the server denies its heartbeats. Holds the
   * reason for the denial.
   */
  readonly refused?: DenialReason | undefined
}

export interface RegistryOverview {
  readonly services: number
  /** Number of services that have a healthy instance and no problem. */
  readonly well: number
  /** Number of services without instances that are not in `troubled`. */
  readonly empty: number
  /** Number of services in `troubled` that no longer exist, and so are not in `services`. */
  readonly removed: number
  /** Number of namespaces in which `services` counts at least one service. */
  readonly namespaces: number
  readonly configs: number
  readonly instances: number
  /** All degraded services, most severe first. */
  readonly troubled: readonly DegradedService[]
}

interface Deps {
  readonly registry: Registry
  readonly namespaces: Namespaces
  readonly configs: ConfigStore
  readonly recentChanges: Pick<RecentChangeLog, 'emptied'>
  readonly deniedHeartbeats: Pick<DeniedHeartbeats, 'find'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  /** Whether DNS returns unhealthy instances when there are no healthy ones. */
  readonly failOpen: boolean
}

/** How long the administrators' overview is cached, in ms. */
const CACHE_TTL_MS = 1_000

/** Summarizes the health of all services that a caller may see, across namespaces. */
export class Overviews {
  readonly #deps: Deps
  readonly #scans: ScanQueue
  #cached: Promise<RegistryOverview> | undefined
  #cachedAt = 0

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /**
   * Returns the caller's overview. Administrators share a cached result, because many console tabs
   * poll at once.
   */
  get(grant: Grant<ListNamespaces>): Promise<RegistryOverview> {
    if (!grant.isAdmin) return this.#scans.enqueue(grant.client, () => this.#compute(grant))
    const now = this.#deps.clock.now()
    if (this.#cached === undefined || now - this.#cachedAt >= CACHE_TTL_MS) {
      this.#cachedAt = now
      this.#cached = this.#scans.enqueue(grant.client, () => this.#compute(grant))
    }
    return this.#cached
  }

  async #compute(grant: Grant<ListNamespaces>): Promise<RegistryOverview> {
    const { registry, namespaces, configs, recentChanges, deniedHeartbeats } = this.#deps
    const { snapshot } = registry
    const degraded: readonly DegradedService[][] = [[], [], []]
    // Some emptied services are no longer in the registry, and their namespaces may be gone too.
    const emptied = Map.groupBy(recentChanges.emptied.list(), ({ ref }) => ref.namespace)
    const empty: DegradedService[] = []
    const sums = {
      services: 0,
      well: 0,
      empty: 0,
      removed: 0,
      namespaces: 0,
      configs: 0,
      instances: 0,
    }
    const declared = new Set(namespaces.list(grant).map(({ id }) => id))
    for (const id of declared.union(new Set(snapshot.namespaces.keys())).union(emptied)) {
      if (grant.maySome({ verb: 'read', subject: 'config', namespace: id })) {
        sums.configs += configs.capacity(grant, id).configs
      }
      if (!grant.maySome({ verb: 'read', subject: 'naming', namespace: id })) continue
      const namespace = snapshot.namespaces.get(id)
      const isVisible = createVisibilityFilter(grant, id)
      for (const entry of emptied.get(id) ?? []) {
        if (isVisible?.(entry.ref) === false) continue
        if (findService(snapshot, entry.ref) === undefined) sums.removed++
        else sums.empty--
        empty.push({
          ...describeEmptied(entry),
          refused: deniedHeartbeats.find(entry.ref, entry.last),
        })
      }
      const servicesBefore = sums.services
      await visitServices(this.#scans, namespace, isVisible, (service) => {
        const { ref, instances } = service
        sums.services++
        sums.instances += instances.size
        if (instances.size === 0) sums.empty++
        const counts = countStates({ instances })
        const rank = severityRankOf(counts)
        const code = PROBLEMS[rank]
        if (code === undefined && counts.well > 0) sums.well++
        if (code === undefined) return
        const dnsAnswer = classifyDnsAnswer(service, this.#deps.failOpen)
        degraded[rank]?.push({ ref, code, dnsAnswer, ...counts })
      })
      if (sums.services > servicesBefore) sums.namespaces++
    }
    return { ...sums, troubled: [...empty, ...degraded.flat()] }
  }
}

function classifyDnsAnswer(
  service: RegistryService,
  failOpen: boolean,
): DegradedService['dnsAnswer'] {
  const shares = computeTrafficShares(service, failOpen)
  if (!service.instances.list.some((instance) => shares.shareOf(instance) > 0)) return 'empty'
  return shares.isProtected ? 'fail_open' : 'healthy'
}

function describeEmptied({ ref, at, last }: EmptiedService): DegradedService {
  const counts = countStates(emptyService(ref))
  return { ref, code: 'no_instance', dnsAnswer: 'empty', last, ...counts, troubleSince: at }
}
