import { findDegradation, type Degradation } from '../../core/routing/degradation.ts'
import type { InstanceStateCode } from '../../api/services.ts'
import {
  emptyService,
  findService,
  serviceId,
  servicesOf,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'
import type { ServiceStatuses, Severity } from '../../core/routing/name-status.ts'
import type { Registry } from '../registry/registry.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { countStates, type InstanceStateCounts } from './service-counts.ts'

/** Maximum number of hidden services that `select` examines in each class. */
const SKIPPED_MAX = 2_000
const PROBLEMS = ['down', 'drained', 'degraded'] as const

type InstanceCounts = Pick<InstanceStateCounts, InstanceStateCode | 'offDrained'>

/** The services that fit in the metrics, most severe first. */
export interface ServiceSelection {
  readonly services: readonly {
    readonly ref: ServiceRef
    readonly statuses: ServiceStatuses
    readonly counts: InstanceCounts
    readonly degradation: Degradation | undefined
  }[]
  /** The number of services that are not in `services`. */
  readonly omitted: Readonly<Record<Severity, number>>
}

interface Deps {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly nameStatuses: Pick<NameStatuses, 'statusesOf' | 'problems' | 'vanished'>
  readonly answers: AnswerPolicy
}

/** Chooses the services that a metrics scrape names, without scanning the registry. */
export class ServiceHealthQueries {
  readonly #deps: Deps
  readonly #counts = new WeakMap<RegistryService, InstanceCounts>()

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Selects up to `max` visible services. The work depends on `max`, not on the registry size. */
  select(max: number, isVisible: (ref: ServiceRef) => boolean): ServiceSelection {
    const { registry, nameStatuses } = this.#deps
    const { snapshot } = registry
    const services: ServiceSelection['services'][number][] = []
    const hasProblem = (ref: ServiceRef): boolean =>
      PROBLEMS.some((problem) => nameStatuses.problems(problem).has(serviceId(ref)))
    const take = (refs: Iterable<ServiceRef>, severity: Severity): number => {
      const before = services.length
      // The last class also skips the services that are already selected.
      let skipped = 0
      for (const ref of refs) {
        if (services.length >= max || skipped >= SKIPPED_MAX + before) break
        if ((severity === 'ok' && hasProblem(ref)) || !isVisible(ref)) skipped++
        else services.push(this.#describe(ref))
      }
      return services.length - before
    }
    const omitted = { down: 0, drained: 0, degraded: 0, ok: nameStatuses.vanished().size }
    for (const { names } of snapshot.namespaces.values()) omitted.ok += names.size
    for (const problem of PROBLEMS) {
      const refs = nameStatuses.problems(problem)
      omitted[problem] = refs.size - take(refs.values(), problem)
      omitted.ok -= refs.size
    }
    omitted.ok -= take(allRefs(snapshot), 'ok')
    return { services, omitted }
  }

  #describe(ref: ServiceRef): ServiceSelection['services'][number] {
    const { registry, nameStatuses, answers } = this.#deps
    const service = findService(registry.snapshot, ref) ?? emptyService(ref)
    const statuses = nameStatuses.statusesOf(ref)
    const degradation = findDegradation(service, statuses, answers)
    return { ref, statuses, counts: this.#count(service), degradation }
  }

  #count(service: RegistryService): InstanceCounts {
    return this.#counts.getOrInsertComputed(service, () => {
      const { superseded = 0, ...counts } = countStates(service)
      return { ...counts, well: counts.well - superseded, unhealthy: counts.unhealthy + superseded }
    })
  }
}

function* allRefs({ namespaces }: Snapshot): Iterable<ServiceRef> {
  for (const namespace of namespaces.values())
    for (const { ref } of servicesOf(namespace)) yield ref
}
