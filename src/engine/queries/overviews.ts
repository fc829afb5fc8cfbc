import type { DenialReason } from '../../core/auth/denial-reason.ts'
import { computeTrafficShares } from '../../core/dns/compile/traffic-shares.ts'
import { emptyService, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { runningCanaryOf, type RunningCanary } from '../../core/routing/canary.ts'
import { SEVERITIES, severityOf, worstStatusOf } from '../../core/routing/name-status.ts'
import type { DatedStatus } from '../../core/routing/status-record.ts'
import type { Vacancy } from '../../core/routing/vacancy.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { DeniedHeartbeats } from '../auth/denied-heartbeats.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import type { RecentChangeLog } from '../history/recent-changes.ts'
import type { FailingInstance, InstanceFailures } from '../name-status/instance-failures.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { countStates, type InstanceStateCounts } from './service-counts.ts'
import { visitServices } from '../registry/visit-services.ts'
import { createVisibilityFilter } from './visibility.ts'

/** The kind of problem that a service has. */
type ServiceProblem =
  | 'no_instance'
  | 'no_healthy'
  | 'all_drained'
  | 'degraded'
  | 'unhealthy'
  | 'starting'

/** A service that needs an operator's attention. */
export interface DegradedService extends InstanceStateCounts {
  readonly ref: ServiceRef
  readonly code: ServiceProblem
  /** The status of the service's name that is in the worst state. */
  readonly worst: DatedStatus
  /** What that name returns. `fail_open` includes unhealthy instances. */
  readonly dnsAnswer: 'healthy' | 'fail_open' | 'empty'
  /** The first few unhealthy instances, with their causes. */
  readonly failing: readonly FailingInstance[]
  /**
   * For a service that has lost all instances, the address of the last one. Undefined otherwise.
   */
  readonly last?: Vacancy['last']
  /**
   * Set if the service's last instance expired because the server denies its heartbeats. Holds the
   * reason for the denial.
   */
  readonly refused?: DenialReason | undefined
}

type CanaryService = ServiceRef & { readonly canary: RunningCanary }

export interface RegistryOverview {
  readonly services: number
  /** Number of services whose own name is `ok` and that are not in `troubled`. */
  readonly well: number
  /** Number of services that are stopped and not in `troubled`, usually without instances. */
  readonly empty: number
  /** Number of services in `troubled` that no longer exist, and so are not in `services`. */
  readonly removed: number
  /** Number of namespaces in which `services` counts at least one service. */
  readonly namespaces: number
  readonly configs: number
  readonly instances: number
  /** All degraded services, most severe first. */
  readonly troubled: readonly DegradedService[]
  readonly canaries: readonly CanaryService[]
}

interface Deps {
  readonly registry: Registry
  readonly namespaces: Namespaces
  readonly configs: ConfigStore
  readonly nameStatuses: Pick<NameStatuses, 'statusesOf' | 'vanished' | 'lastInstanceOf'>
  readonly failures: Pick<InstanceFailures, 'list'>
  readonly recentChanges: Pick<RecentChangeLog, 'next'>
  readonly deniedHeartbeats: Pick<DeniedHeartbeats, 'find'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  /** Whether DNS returns unhealthy instances when there are no healthy ones. */
  readonly failOpen: boolean
}

/** How long the administrators' overview is cached, in ms. */
const CACHE_TTL_MS = 1_000
/** Up to this many services and instances, a scan takes so little time that no change is missed. */
const SMALL_REGISTRY_MAX = 2_000
const FAILING_MAX = 5

/** Summarizes the health of all services that a caller may see, across namespaces. */
export class Overviews {
  readonly #deps: Deps
  readonly #scans: ScanQueue
  #cached: Promise<RegistryOverview> | undefined
  #cachedAt = 0
  /** The number of the first recent change that the cached overview may lack. */
  #cachedChange = 0
  /** Whether the last overview of an administrator was that of a small registry. */
  #isSmall = false

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /**
   * Returns the caller's overview. Administrators share a cached result, because many console tabs
   * poll at once. A console asks again as soon as it hears of a change, and must then get that
   * change. Only a large registry, whose scans are costly, can be a second behind.
   */
  get(grant: Grant<ListNamespaces>): Promise<RegistryOverview> {
    if (!grant.isAdmin) return this.#scans.enqueue(grant.client, () => this.#compute(grant))
    const now = this.#deps.clock.now()
    const { next } = this.#deps.recentChanges
    const isOutdated =
      now - this.#cachedAt >= CACHE_TTL_MS || (this.#isSmall && next !== this.#cachedChange)
    if (this.#cached === undefined || isOutdated) {
      this.#cachedAt = now
      this.#cachedChange = next
      this.#cached = this.#scans.enqueue(grant.client, async () => {
        const overview = await this.#compute(grant)
        this.#isSmall = overview.services + overview.instances <= SMALL_REGISTRY_MAX
        return overview
      })
    }
    return this.#cached
  }

  async #compute(grant: Grant<ListNamespaces>): Promise<RegistryOverview> {
    const { registry, namespaces, configs, nameStatuses } = this.#deps
    const { snapshot } = registry
    const ranks = SEVERITIES.map((): DegradedService[] => [])
    const canaries: CanaryService[] = []
    // The namespaces of vanished services may be gone too.
    const vanished = Map.groupBy(nameStatuses.vanished().values(), (ref) => ref.namespace)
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
    for (const id of declared.union(new Set(snapshot.namespaces.keys())).union(vanished)) {
      if (grant.maySome({ verb: 'read', subject: 'config', namespace: id })) {
        sums.configs += configs.capacity(grant, id).configs
      }
      if (!grant.maySome({ verb: 'read', subject: 'naming', namespace: id })) continue
      const namespace = snapshot.namespaces.get(id)
      const isVisible = createVisibilityFilter(grant, id)
      for (const ref of vanished.get(id) ?? []) {
        const worst = worstStatusOf(nameStatuses.statusesOf(ref))
        if (isVisible?.(ref) === false || worst.status !== 'down') continue
        sums.removed++
        ranks[0]?.push(this.#describe(emptyService(ref), worst))
      }
      const servicesBefore = sums.services
      await visitServices(this.#scans, namespace, isVisible, (service) => {
        sums.services++
        sums.instances += service.instances.size
        const canary = runningCanaryOf(service.settings)
        if (canary !== undefined) canaries.push({ ...service.ref, canary })
        const worst = worstStatusOf(nameStatuses.statusesOf(service.ref))
        const severity = severityOf(worst)
        if (severity === 'ok') sums[worst.status === 'ok' ? 'well' : 'empty']++
        else ranks[SEVERITIES.indexOf(severity)]?.push(this.#describe(service, worst))
      })
      if (sums.services > servicesBefore) sums.namespaces++
    }
    return { ...sums, troubled: ranks.flat(), canaries }
  }

  #describe(service: RegistryService, worst: DatedStatus): DegradedService {
    const { nameStatuses, deniedHeartbeats, failOpen } = this.#deps
    const { ref } = service
    const last = service.instances.size === 0 ? nameStatuses.lastInstanceOf(ref) : undefined
    const refused = last && deniedHeartbeats.find(ref, last)
    const code = problemOf(worst, service.instances.size)
    const dnsAnswer = describeDnsAnswer(service, failOpen, worst.extraName)
    const failing = this.#deps.failures.list(service, FAILING_MAX)
    return { ref, code, worst, dnsAnswer, failing, last, refused, ...countStates(service) }
  }
}

/** Returns the code under which the overview lists a status. */
function problemOf({ status, reasons: [reason] }: DatedStatus, instances: number): ServiceProblem {
  if (status === 'down') return instances === 0 ? 'no_instance' : 'no_healthy'
  if (status === 'stopped') return reason === 'starting' ? 'starting' : 'all_drained'
  return reason === 'some_unhealthy' ? 'unhealthy' : 'degraded'
}

function describeDnsAnswer(
  service: RegistryService,
  failOpen: boolean,
  extraName: string | undefined,
): DegradedService['dnsAnswer'] {
  const shares = computeTrafficShares(service, failOpen, extraName)
  if (!service.instances.list.some((instance) => shares.shareOf(instance) > 0)) return 'empty'
  return shares.isProtected ? 'fail_open' : 'healthy'
}
