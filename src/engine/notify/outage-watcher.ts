import { isHealthy, instanceStatusOf } from '../../core/routing/instance-status.ts'
import { causeOfChange } from '../../core/routing/cause.ts'
import { FlapDetector } from '../../core/notify/flap-detector.ts'
import type { EventNotification } from '../../core/notify/notification.ts'
import { Outages } from '../../core/notify/outage-debouncer.ts'
import {
  outageKey,
  readOutage,
  writeOutage,
  type ServiceEventDetails,
} from '../../core/notify/records.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { findService, serviceId } from '../../core/registry/state.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import type { Registry } from '../registry.ts'
import type { EngineClock, EphemeralStore } from '../ports.ts'
import { TimeSlicer } from '../time-slicer.ts'

/** Maximum number of services checked or reported per event-loop iteration. */
const SLICE = 200
/** Maximum number of changed services waiting to be checked. */
const PENDING_MAX = 100_000
/** How long a service that has disappeared from the registry still counts as down. */
const MISSING_MS = 86_400_000

interface OutageWatcherDeps {
  readonly registry: Registry
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly copy: Pick<EphemeralStore, 'put'>
  readonly emit: (notification: EventNotification) => void
}

/**
 * Detects services that lose or regain their last healthy instance, and instances that flap. Checks
 * are deferred and batched, so each change is cheap.
 */
export class OutageWatcher {
  readonly #deps: OutageWatcherDeps
  readonly #outages: Outages<ServiceEventDetails>
  readonly #flaps = new FlapDetector()
  /** Services waiting to be checked, each with its latest change. */
  readonly #pending = new Map<string, ServiceEventDetails>()
  /** Outages that were ongoing at the last shutdown and may have ended since. */
  #restored: ServiceEventDetails[] = []
  readonly #checker: TimeSlicer
  readonly #emitter: TimeSlicer

  constructor(deps: OutageWatcherDeps) {
    this.#deps = deps
    this.#outages = new Outages((details, outage) => {
      deps.copy.put(outageKey(details), outage && (() => writeOutage(outage)))
    })
    this.#checker = new TimeSlicer(deps.clock, () => this.#checkBatch())
    this.#emitter = new TimeSlicer(deps.clock, () => this.#emitDue())
  }

  /** Restores an outage from an entry in local storage. Other entries are ignored. */
  restore(key: string, text: string): void {
    const outage = readOutage(key, text)
    if (outage === undefined) return
    const { about: details } = outage
    this.#outages.restore(serviceId(details), outage, this.#deps.clock.now())
    this.#restored.push(details)
  }

  /** Discards all outage state. Called when the last webhook is removed. */
  clear(): void {
    this.#restored = []
    this.#pending.clear()
    this.#outages.clear()
  }

  /** Handles a registry change. `by` is its author, if known. */
  onChange(change: AppliedChange, by: string | undefined): void {
    if (change.kind === 'service_put' || change.kind === 'service_removed') return
    const { before, ref, reason } = change
    const wasHealthy = isHealthyInstance(before)
    if (wasHealthy === isHealthyInstance(change.kind === 'instance_put' ? change.after : undefined))
      return
    const id = serviceId(ref)
    if (!wasHealthy && !this.#outages.has(id)) return
    const error = change.kind === 'instance_put' ? change.after.failure : undefined
    const { ip, port, copiedFrom } = change.kind === 'instance_put' ? change.after : change.before
    const origin = { trigger: { ip, port }, cause: causeOfChange(change), copiedFrom }
    const details = { ...ref, at: this.#deps.clock.wall(), ...origin, reason, error, by }
    this.#queueCheck(id, details)
    if (wasHealthy && before !== undefined)
      this.#recordFailure(`${id}\n${before.key}`, before, details)
  }

  /** Schedules notifications for outages and recoveries that have lasted long enough. */
  tick(): void {
    // All instances have been restored by now.
    for (const { namespace, group, name } of this.#restored.splice(0)) {
      const ref = { namespace, group, name }
      const details = { ...ref, at: this.#deps.clock.wall(), isOld: true }
      if (!this.#pending.has(serviceId(ref))) this.#queueCheck(serviceId(ref), details)
    }
    this.#emitter.schedule()
  }

  /**
   * Yields a `service_down` notification for each service whose outage was already reported and
   * still continues. Deliberately removed services are omitted.
   */
  *currentOutages(): Iterable<EventNotification> {
    const { registry, clock } = this.#deps
    const from = clock.wall() - MISSING_MS
    for (const details of this.#outages.down()) {
      const isRelevant =
        (details.reason !== 'deregistered' && details.at > from) ||
        findService(registry.snapshot, details) !== undefined
      if (isRelevant) yield { ...details, event: 'service_down' }
    }
  }

  /** Emits one batch of due notifications. Returns true if more may remain. */
  #emitDue(): boolean {
    const transitions = this.#outages.takeDue(this.#deps.clock.now(), SLICE)
    for (const { isDown, about: details } of transitions) {
      this.#deps.emit({ ...details, event: isDown ? 'service_down' : 'service_up' })
    }
    return transitions.length === SLICE
  }

  #queueCheck(id: string, details: ServiceEventDetails): void {
    this.#pending.set(id, details)
    evictOldest(this.#pending, PENDING_MAX)
    this.#checker.schedule()
  }

  #recordFailure(id: string, { ip, port }: Instance, details: ServiceEventDetails): void {
    if (!this.#flaps.recordFailure(id, this.#deps.clock.now())) return
    this.#deps.emit({ ...details, event: 'instance_flapping', instance: { ip, port } })
  }

  /** Checks one batch of services for outages. Returns true if more remain. */
  #checkBatch(): boolean {
    const { registry, clock } = this.#deps
    for (const [id, details] of Iterator.from(this.#pending).take(SLICE)) {
      this.#pending.delete(id)
      const instances = findService(registry.snapshot, details)?.instances.list ?? []
      this.#outages.observe(id, !instances.some(isHealthyInstance), details, clock.now())
    }
    return this.#pending.size > 0
  }
}

function isHealthyInstance(instance: Instance | undefined): boolean {
  return instance !== undefined && isHealthy(instanceStatusOf(instance))
}
