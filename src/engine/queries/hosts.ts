import type { InstanceStateCode, StateReason } from '../../api/services.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { InstanceRole } from '../../core/registry/roles.ts'
import type { RegistryService, ServiceRef } from '../../core/registry/state.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { CheckGaps } from '../health/check-gaps.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { instanceStateOf, stateReasonOf } from '../name-status/instance-state.ts'
import type { InstanceFailure, InstanceFailures } from '../name-status/instance-failures.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { createVisibilityFilter } from './visibility.ts'
import { visitServices } from '../registry/visit-services.ts'
import { describedInstances } from '../../core/routing/listed-instances.ts'
import { allRolesOf } from '../../core/routing/imported-routes.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { listNamesAtRisk } from '../risks/names-at-risk.ts'
import type { ServiceQueries } from './services.ts'
import type { HostAddressJson } from '../../api/hosts.ts'
import { isDisabledByDrain } from '../../core/registry/rules/apply-rules.ts'
import { splitInstanceKey } from '../../core/registry/ids.ts'
import { readInstanceKey } from '../../core/registry/storage-format.ts'
import type { Impact } from '../../core/risks/service-impact.ts'
import { rememberedBy } from '../../core/registry/rules/host-drains.ts'
import { isLastingHostRule, type HostRule } from '../../core/registry/rules/rule.ts'
import { containsScope } from '../../core/registry/rules/scopes.ts'
import type { Rules } from '../rules/rules.ts'
import type { NameStatus } from '../../core/routing/status-reasons.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'
import { hasDrain } from '../../core/routing/instance-status.ts'

/** The number of service names in a host's summary. */
const SERVICES_MAX = 3

/** The number of instances on one address, by state, and some of their services. */
interface HostCounts extends Record<InstanceStateCode, number> {
  offDrained?: number
  isKept?: true
  services?: string[]
  hasMoreServices?: true
}

interface HostSummary extends Readonly<HostCounts> {
  readonly ip: string
  readonly isDown?: true
}

interface HostList {
  /** The number of matching hosts, including those beyond the limit. */
  readonly count: number
  readonly hosts: readonly HostSummary[]
}

export interface HostInstanceView extends Impact<string> {
  readonly ref: ServiceRef
  readonly instance: Instance
  readonly state: InstanceStateCode
  readonly reason: StateReason | undefined
  readonly failure: InstanceFailure | undefined
  readonly role: InstanceRole | undefined
  readonly isUnchecked: boolean
  /** True if no other host has a healthy instance of the service. */
  readonly isLast: boolean
  /** True if the instance is drained, and a name of its service has no other to return. */
  readonly leavesNameDown: boolean
}

interface HostView {
  /** The number of instances on the host, including those beyond the limit. */
  readonly count: number
  readonly instances: readonly HostInstanceView[]
  readonly kept: readonly HostAddressJson[]
  readonly rules: readonly HostRule[]
}

interface Deps {
  readonly answers: AnswerPolicy
  readonly rules: Pick<Rules, 'list'>
  readonly gaps: Pick<CheckGaps, 'isUnchecked'>
  readonly failures: Pick<InstanceFailures, 'find'>
  readonly nameStatuses: Pick<NameStatuses, 'statusesOf'>
  readonly serviceQueries: ServiceQueries
  readonly registry: Pick<Registry, 'snapshot' | 'find'>
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
}

/** Groups the instances that a caller may read by address, across all namespaces. */
export class HostQueries {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /**
   * Lists up to `limit` hosts whose address contains `search`. If not all of them fit, those that
   * are down come first, so that the limit hides no outage.
   */
  async list(grant: Grant<ListNamespaces>, search: string, limit: number): Promise<HostList> {
    const needle = search.trim().toLowerCase()
    const host = canonicalHost(needle)
    const hosts = new Map<string, HostCounts>()
    await this.#visit(grant, (service) => {
      for (const instance of describedInstances(service)) {
        const ip = canonicalHostOf(instance)
        if (!ip.includes(host) && !instance.ip.toLowerCase().includes(needle)) continue
        const counts = hosts.get(ip) ?? { well: 0, unhealthy: 0, draining: 0, off: 0 }
        counts[instanceStateOf(instance)]++
        if (isDisabledByDrain(instance)) counts.offDrained = (counts.offDrained ?? 0) + 1
        const services = (counts.services ??= [])
        if (!services.includes(service.ref.name)) {
          if (services.length < SERVICES_MAX) services.push(service.ref.name)
          else counts.hasMoreServices = true
        }
        hosts.set(ip, counts)
      }
    })
    for (const { subject, rule } of this.#deps.rules.list(grant)) {
      const ip = subject.host
      if (!isLastingHostRule(rule) || !(ip.includes(host) || hosts.has(ip))) continue
      hosts.set(ip, { well: 0, unhealthy: 0, draining: 0, off: 0, ...hosts.get(ip), isKept: true })
    }
    const listed = (hosts.size > limit ? withDownFirst(hosts) : hosts.entries()).take(limit)
    return { count: hosts.size, hosts: Array.from(listed, ([ip, counts]) => summarize(ip, counts)) }
  }

  /** Lists the first `limit` instances that are registered with an address or host name. */
  async get(grant: Grant<ListNamespaces>, host: string, limit: number): Promise<HostView> {
    const address = canonicalHost(host)
    const isOnHost = (instance: Instance): boolean => canonicalHostOf(instance) === address
    const wall = this.#deps.clock.wall()
    const instances: HostInstanceView[] = []
    const hostRules = this.#deps.rules
      .list(grant, address)
      .map(({ rule }) => rule)
      .filter(isLastingHostRule)
    const keptKeys = new Set(
      hostRules.flatMap((rule) =>
        rememberedBy(rule).filter((one) =>
          containsScope(rule.host.scopes, readInstanceKey(one).ref),
        ),
      ),
    )
    let count = 0
    await this.#visit(grant, (service) => {
      const { ref } = service
      if (!service.instances.list.some(isOnHost)) return
      const list = describedInstances(service)
      const local = list.filter(isOnHost)
      count += local.length
      const isLast = !list.some((other) => !isOnHost(other) && instanceStateOf(other) === 'well')
      const edit = (one: Instance): Instance => (isOnHost(one) ? { ...one, enabled: false } : one)
      const impact = listNamesAtRisk(this.#deps, service, { edit })
      // Another instance on the same host may still serve.
      const hasHealthy = list.some((one) => instanceStateOf(one) === 'well')
      const hasNameDown = !hasHealthy || this.#deps.nameStatuses.statusesOf(ref).some(isDownByDrain)
      for (const instance of local.slice(0, limit - instances.length)) {
        const state = instanceStateOf(instance)
        const reason = stateReasonOf(instance, wall)
        const role = allRolesOf(service)?.get(instance.key)
        const isUnchecked = this.#deps.gaps.isUnchecked(ref, instance.key)
        const failure = this.#deps.failures.find(service, instance)
        const condition = { state, reason, failure, role, isUnchecked }
        instances.push({
          ref,
          instance,
          ...condition,
          isLast,
          leavesNameDown: hasNameDown && hasDrain(instance),
          ...impact,
        })
      }
    })
    const kept = this.#listUnregistered(grant, keptKeys).take(limit).toArray()
    return { count, instances, kept, rules: hostRules }
  }

  /** Yields the ephemeral addresses that have no instance, if the caller may read them. */
  *#listUnregistered(
    grant: Grant<ListNamespaces>,
    recordKeys: Iterable<string>,
  ): Generator<HostAddressJson> {
    for (const recordKey of recordKeys) {
      const { ref, key } = readInstanceKey(recordKey)
      const { kind, ip, port, cluster } = splitInstanceKey(key)
      if (kind !== 'ephemeral' || this.#deps.registry.find(ref, key) !== undefined) continue
      const { namespace, group, name } = ref
      if (grant.may({ verb: 'read', subject: 'naming', ...ref }))
        yield { namespace, group, name, ip, port, cluster, isEphemeral: true }
    }
  }

  #visit(grant: Grant<ListNamespaces>, visit: (service: RegistryService) => void): Promise<void> {
    return this.#scans.enqueue(grant.client, async () => {
      for (const [id, namespace] of this.#deps.registry.snapshot.namespaces) {
        if (!grant.maySome({ verb: 'read', subject: 'naming', namespace: id })) continue
        await visitServices(this.#scans, namespace, createVisibilityFilter(grant, id), visit)
      }
    })
  }
}

/** Returns true if a name's route selects only drained instances. Others may be healthy. */
function isDownByDrain({ reasons: [reason] }: NameStatus): boolean {
  return reason === 'drained' || reason === 'primary_drained'
}

function* withDownFirst(hosts: ReadonlyMap<string, HostCounts>): Generator<[string, HostCounts]> {
  yield* hosts.entries().filter(([, counts]) => isDown(counts))
  yield* hosts.entries().filter(([, counts]) => !isDown(counts))
}

function summarize(ip: string, counts: HostCounts): HostSummary {
  return { ip, ...counts, ...(isDown(counts) && { isDown: true }) }
}

/**
 * Returns true if every instance that should serve on the host is unhealthy. Drained and offline
 * instances do not count, because somebody took them out of traffic on purpose.
 */
function isDown({ well, unhealthy }: HostCounts): boolean {
  return unhealthy > 0 && well === 0
}
