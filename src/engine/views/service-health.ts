import type { InstanceStateCode } from '../../api/services.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { Instances } from '../../core/registry/instances.ts'
import {
  findService,
  serviceId,
  servicesOf,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry.ts'
import { instanceStateOf } from './instance-state.ts'
import { countStates } from './service-counts.ts'

/** How long a service that was down when it left the registry still counts as down. */
const VANISHED_MS = 3_600_000
/** Maximum number of such services, at about 300 bytes each. */
const VANISHED_MAX = 10_000
/** Maximum number of hidden services that `select` examines in each class. */
const SKIPPED_MAX = 2_000

/**
 * The classes of services with a problem, most severe first. `down`: no instance is healthy and one
 * is unhealthy, or the last one was removed without a drain. `drained`: all instances are draining
 * or disabled. `degraded`: there are both healthy and unhealthy instances.
 */
const PROBLEMS = ['down', 'drained', 'degraded'] as const
type Problem = (typeof PROBLEMS)[number]
type Health = Problem | 'ok'

type InstanceCounts = Readonly<Record<InstanceStateCode, number>>

/** The services that fit in the metrics, most severe first. */
export interface ServiceSelection {
  readonly services: readonly {
    readonly ref: ServiceRef
    readonly isDown: boolean
    readonly counts: InstanceCounts
  }[]
  /** The number of services that are not in `services`. */
  readonly omitted: Readonly<Record<Health, number>>
}

/** The effects of one commit on a service. */
interface Update {
  readonly ref: ServiceRef
  /** An instance was or became unhealthy. */
  hasUnhealthy: boolean
  /** An instance was removed that was neither draining nor disabled. */
  hasLoss: boolean
}

interface Deps {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit'>
  readonly clock: Pick<EngineClock, 'now'>
}

/**
 * Indexes the services that have a problem, so that a metrics scrape finds them without scanning
 * the registry. Stores nothing for other services.
 */
export class ServiceHealthIndex {
  readonly #deps: Deps
  /** The services of each class by ID, oldest first, which keeps a truncated selection stable. */
  readonly #classes: Readonly<Record<Problem, Map<string, ServiceRef>>> = {
    down: new Map(),
    drained: new Map(),
    degraded: new Map(),
  }
  /** When each service that is down left the registry, oldest first. */
  readonly #vanishedAt = new Map<string, number>()
  readonly #counts = new WeakMap<RegistryService, InstanceCounts>()

  constructor(deps: Deps) {
    this.#deps = deps
    deps.registry.onCommit((changes) => this.#onCommit(changes))
  }

  /** Selects up to `max` visible services. The work depends on `max`, not on the registry size. */
  select(max: number, isVisible: (ref: ServiceRef) => boolean): ServiceSelection {
    this.#expireVanished()
    const { snapshot } = this.#deps.registry
    const services: ServiceSelection['services'][number][] = []
    const take = (refs: Iterable<ServiceRef>, health: Health): number => {
      const before = services.length
      // The last class also skips the services that are already selected.
      let skipped = 0
      for (const ref of refs) {
        if (services.length >= max || skipped >= SKIPPED_MAX + before) break
        const isOtherClass = health === 'ok' && this.#problemOf(serviceId(ref)) !== undefined
        if (isOtherClass || !isVisible(ref)) skipped++
        else services.push({ ref, isDown: health === 'down', counts: this.#count(ref) })
      }
      return services.length - before
    }
    const omitted = { down: 0, drained: 0, degraded: 0, ok: this.#vanishedAt.size }
    for (const { names } of snapshot.namespaces.values()) omitted.ok += names.size
    for (const problem of PROBLEMS) {
      const refs = this.#classes[problem]
      omitted[problem] = refs.size - take(refs.values(), problem)
      omitted.ok -= refs.size
    }
    omitted.ok -= take(allRefs(snapshot), 'ok')
    return { services, omitted }
  }

  #count(ref: ServiceRef): InstanceCounts {
    const service = findService(this.#deps.registry.snapshot, ref)
    if (service === undefined) return countStates({ instances: Instances.EMPTY })
    return this.#counts.getOrInsertComputed(service, () => {
      const { superseded = 0, ...counts } = countStates(service)
      return { ...counts, well: counts.well - superseded, unhealthy: counts.unhealthy + superseded }
    })
  }

  #onCommit(changes: readonly AppliedChange[]): void {
    let updates: Map<string, Update> | undefined
    for (const change of changes) {
      const { kind, ref } = change
      if (kind === 'service_put' || kind === 'service_removed') {
        if (this.#classes.down.size > 0) this.#trackPresence(ref)
        continue
      }
      const before = stateOf(change.before)
      const after = kind === 'instance_put' ? stateOf(change.after) : undefined
      // Most changes add or update a healthy instance of a service that already has one.
      if (after === 'well' && before !== 'unhealthy' && !this.#lacksHealthy(ref)) continue
      updates ??= new Map()
      const update = updates.getOrInsert(serviceId(ref), {
        ref,
        hasUnhealthy: false,
        hasLoss: false,
      })
      update.hasUnhealthy ||= before === 'unhealthy' || after === 'unhealthy'
      update.hasLoss ||= after === undefined && (before === 'well' || before === 'unhealthy')
    }
    if (updates !== undefined) for (const [id, update] of updates) this.#reclassify(id, update)
  }

  #lacksHealthy(ref: ServiceRef): boolean {
    const { down, drained } = this.#classes
    if (down.size + drained.size === 0) return false
    return down.has(serviceId(ref)) || drained.has(serviceId(ref))
  }

  #problemOf(id: string): Problem | undefined {
    return PROBLEMS.find((problem) => this.#classes[problem].has(id))
  }

  #reclassify(id: string, update: Update): void {
    const { ref } = update
    const list = findService(this.#deps.registry.snapshot, ref)?.instances.list ?? []
    const before = this.#problemOf(id)
    const after = classify(list, update, before)
    if (before !== after) {
      if (before !== undefined) this.#classes[before].delete(id)
      if (after !== undefined) this.#classes[after].set(id, ref)
    }
    if (before === 'down' || after === 'down') this.#trackPresence(ref)
  }

  /** Records whether a service that is down has left the registry. */
  #trackPresence(ref: ServiceRef): void {
    const { registry, clock } = this.#deps
    const id = serviceId(ref)
    if (this.#classes.down.has(id) && findService(registry.snapshot, ref) === undefined) {
      this.#vanishedAt.getOrInsert(id, clock.now())
      if (this.#vanishedAt.size > VANISHED_MAX) this.#expireVanished()
    } else this.#vanishedAt.delete(id)
  }

  #expireVanished(): void {
    const cutoff = this.#deps.clock.now() - VANISHED_MS
    for (const [id, at] of this.#vanishedAt) {
      if (at > cutoff && this.#vanishedAt.size <= VANISHED_MAX) break
      this.#vanishedAt.delete(id)
      this.#classes.down.delete(id)
    }
  }
}

function classify(
  list: readonly Instance[],
  { hasUnhealthy, hasLoss }: Update,
  before: Problem | undefined,
): Problem | undefined {
  if (list.length === 0) return hasLoss ? 'down' : undefined
  const has = (state: InstanceStateCode): boolean =>
    list.some((instance) => instanceStateOf(instance) === state)
  if (!has('well')) return has('unhealthy') ? 'down' : 'drained'
  // A full scan is needed only if the service can have gained or lost an unhealthy instance.
  if (!hasUnhealthy && before !== 'down') return before === 'degraded' ? before : undefined
  return has('unhealthy') ? 'degraded' : undefined
}

function stateOf(instance: Instance | undefined): InstanceStateCode | undefined {
  return instance && instanceStateOf(instance)
}

function* allRefs({ namespaces }: Snapshot): Iterable<ServiceRef> {
  for (const namespace of namespaces.values())
    for (const { ref } of servicesOf(namespace)) yield ref
}
