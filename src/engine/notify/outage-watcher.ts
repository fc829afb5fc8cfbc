import { isHealthy, instanceStatusOf } from '../../core/routing/instance-status.ts'
import { causeOfChange } from '../../core/routing/cause.ts'
import { healthCheckOf } from '../../core/health/check.ts'
import { mayBeRestart } from '../../core/health/restart.ts'
import { isIdleName, isIntendedLoss, isIntendedOutage } from '../../core/notify/extra-names.ts'
import { FlapDetector } from '../../core/notify/flap-detector.ts'
import type { EventNotification } from '../../core/notify/notification.ts'
import { Outages, type OutageTransition } from '../../core/notify/outage-debouncer.ts'
import { PossibleRestarts } from '../../core/notify/possible-restarts.ts'
import {
  outageKey,
  readOutage,
  writeOutage,
  type ServiceEventDetails,
} from '../../core/notify/storage-format.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { serviceRoutingOf } from '../../core/routing/imported-routes.ts'
import { findService, serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { isUp, type ServiceStatuses } from '../../core/routing/name-status.ts'
import type { NameStatus } from '../../core/routing/status-reasons.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import type { Registry } from '../registry/registry.ts'
import type { EngineClock, EphemeralStore } from '../ports.ts'
import { TimeSlicer } from '../time/time-slicer.ts'

/** Maximum number of services checked or reported per event-loop iteration. */
const SLICE = 200
/** Maximum number of changed services waiting to be checked. */
const PENDING_MAX = 100_000
/** How long a service that has disappeared from the registry still counts as down. */
const MISSING_MS = 86_400_000
/**
 * How long the outage of a name that no longer exists is kept. A receiver that was told of the
 * outage expects `service_up` if the name returns, for example after a holiday.
 */
const REMOVED_MS = 30 * 86_400_000

export interface StatusSource {
  statusesOf(ref: ServiceRef): ServiceStatuses
  onChange(listener: (ref: ServiceRef, before: readonly NameStatus[]) => void): void
}

/** A service to check, with the latest change in the health of an instance, if there was one. */
interface PendingCheck {
  readonly details: ServiceEventDetails
  /** True if the service has lost a healthy instance. */
  readonly hasLoss: boolean
  /** Whether all losses since the last check were intended. Undefined if there was none. */
  readonly isIntended?: boolean | undefined
  /** The statuses at the last check. Undefined if they have not changed. */
  readonly before?: readonly NameStatus[] | undefined
}

/** The loss of a healthy instance. */
interface Fall {
  readonly instance: Instance
  readonly details: ServiceEventDetails
}

interface OutageWatcherDeps {
  readonly registry: Registry
  readonly nameStatuses: StatusSource
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly copy: Pick<EphemeralStore, 'put'>
  readonly emit: (notification: EventNotification) => void
}

/**
 * Reports names that go down or come back, and instances that flap. A name that is stopped is
 * reported too if it had a healthy instance. Checks are deferred and batched, so a change is cheap.
 */
export class OutageWatcher {
  readonly #deps: OutageWatcherDeps
  readonly #outages: Outages<ServiceEventDetails>
  readonly #flaps = new FlapDetector()
  readonly #restarts = new PossibleRestarts<Fall>()
  readonly #pending = new Map<string, PendingCheck>()
  /** Outages that were ongoing at the last shutdown and may have ended since. */
  #restored: ServiceEventDetails[] = []
  /** The wall-clock time at which the name of an outage was removed, by outage ID. */
  readonly #removedAt = new Map<string, number>()
  readonly #checker: TimeSlicer
  readonly #emitter: TimeSlicer

  constructor(deps: OutageWatcherDeps) {
    this.#deps = deps
    this.#outages = new Outages((details, outage) => {
      // A name that fails again before its recovery is reported still counts as reused.
      const isOver = outage === undefined || !(outage.isDown || outage.isToldDown)
      if (isOver) this.#removedAt.delete(outageId(details))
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
    this.#outages.restore(outageId(details), outage, this.#deps.clock.now())
    this.#restored.push(details)
  }

  /** Discards all outage state. Called when the last webhook is removed. */
  clear(): void {
    this.#restored = []
    this.#pending.clear()
    this.#restarts.clear()
    this.#outages.clear()
  }

  /** Handles a registry change. `by` is its author, if known. */
  onChange(change: AppliedChange, by: string | undefined): void {
    if (change.kind === 'service_removed') return this.#markRemoved(serviceId(change.ref))
    if (change.kind === 'service_put') return
    const { before, ref, reason } = change
    const wasHealthy = isHealthyInstance(before)
    if (wasHealthy === isHealthyInstance(change.kind === 'instance_put' ? change.after : undefined))
      return
    const id = serviceId(ref)
    if (!wasHealthy && before !== undefined) {
      this.#restarts.recordReturn(`${id}\n${before.key}`, this.#deps.clock.now())
    }
    if (!wasHealthy && !this.#outages.has(id) && !this.#hasExtraNames(ref)) return
    const error = change.kind === 'instance_put' ? change.after.failure : undefined
    const { ip, port, copiedFrom } = change.kind === 'instance_put' ? change.after : change.before
    const origin = { trigger: { ip, port }, cause: causeOfChange(change), copiedFrom }
    const details = { ...ref, at: this.#deps.clock.wall(), ...origin, reason, error, by }
    const earlier = this.#pending.get(id)
    const isIntended = wasHealthy
      ? isIntendedLoss(details) && earlier?.isIntended !== false
      : earlier?.isIntended
    this.#queueCheck(id, { ...earlier, details, hasLoss: wasHealthy, isIntended })
    if (wasHealthy && before !== undefined)
      this.#onFall(`${id}\n${before.key}`, { instance: before, details })
  }

  onStatusChange(ref: ServiceRef, before?: readonly NameStatus[], isOld?: true): void {
    const id = serviceId(ref)
    const { namespace, group, name } = ref
    const details = { namespace, group, name, at: this.#deps.clock.wall(), ...(isOld && { isOld }) }
    const check: PendingCheck = this.#pending.get(id) ?? { details, hasLoss: false }
    this.#queueCheck(id, { ...check, before: check.before ?? before })
  }

  /** Schedules notifications for outages and recoveries that have lasted long enough. */
  tick(): void {
    // All instances have been restored by now.
    for (const details of this.#restored.splice(0)) {
      if (!this.#exists(details)) this.#markRemoved(outageId(details), details.at)
      this.onStatusChange(details, undefined, true)
    }
    const { clock } = this.#deps
    const oldest = clock.wall() - REMOVED_MS
    for (const [id, at] of this.#removedAt) if (at <= oldest) this.#outages.forget(id)
    for (const [id, fall] of this.#restarts.takeLasting(clock.now())) this.#countFall(id, fall)
    this.#flaps.prune(clock.now())
    this.#emitter.schedule()
  }

  /**
   * Yields a `service_down` notification for each name whose outage was already reported and still
   * continues. A service that was stopped and has no instances is omitted.
   */
  *currentOutages(): Iterable<EventNotification> {
    const { registry, clock } = this.#deps
    const from = clock.wall() - MISSING_MS
    for (const details of this.#outages.down()) {
      const service = findService(registry.snapshot, details)
      // Outages that an older release stored have no status.
      const { status = details.reason === 'deregistered' ? 'stopped' : 'down' } = details
      const isRelevant =
        status === 'down'
          ? service !== undefined || details.at > from
          : (service?.instances.size ?? 0) > 0
      if (!isRelevant || this.#isHeld({ isDown: true, about: details })) continue
      if (this.#hasName(details)) yield { ...details, event: 'service_down' }
    }
  }

  #markRemoved(id: string, at: number = this.#deps.clock.wall()): void {
    if (this.#outages.has(id)) this.#removedAt.getOrInsert(id, at)
  }

  #exists(name: ServiceEventDetails): boolean {
    return findService(this.#deps.registry.snapshot, name) !== undefined && this.#hasName(name)
  }

  /** Handles a removed name that may be in use again. Its first failure is a new outage. */
  #checkReuse(id: string, about: ServiceEventDetails, name: NameStatus): void {
    const size = findService(this.#deps.registry.snapshot, about)?.instances.size ?? 0
    if (name.status !== 'down' || size === 0) return
    this.#outages.renew(id, about, this.#deps.clock.now())
    this.#removedAt.delete(id)
  }

  #hasExtraNames(ref: ServiceRef): boolean {
    const service = findService(this.#deps.registry.snapshot, ref)
    return service !== undefined && serviceRoutingOf(service).names.size > 0
  }

  /** Returns false for an extra name that has been removed from its service. */
  #hasName(details: ServiceEventDetails): boolean {
    const { extraName } = details
    if (extraName === undefined) return true
    return this.#deps.nameStatuses.statusesOf(details).some((name) => name.extraName === extraName)
  }

  /**
   * Returns true if an event of an extra name would mislead a receiver that takes it for an event
   * of the service.
   */
  #isHeld({ isDown, about }: OutageTransition<ServiceEventDetails>): boolean {
    if (about.extraName === undefined || !this.#hasName(about)) return false
    const [own] = this.#deps.nameStatuses.statusesOf(about)
    if (isDown) return isUp(own) && isIntendedOutage(about)
    return !isUp(own) || this.#outages.isToldDown(serviceId(about))
  }

  /** Emits one batch of due notifications. Returns true if more may remain. */
  #emitDue(): boolean {
    const now = this.#deps.clock.now()
    const transitions = this.#outages.takeDue(now, SLICE, (due) => this.#isHeld(due))
    for (const { isDown, about: details } of transitions) {
      if (!this.#hasName(details)) continue
      this.#deps.emit({ ...details, event: isDown ? 'service_down' : 'service_up' })
    }
    return transitions.length === SLICE
  }

  #queueCheck(id: string, check: PendingCheck): void {
    this.#pending.set(id, check)
    evictOldest(this.#pending, PENDING_MAX)
    this.#checker.schedule()
  }

  /** A fall that may be a restart in place counts only once the instance has stayed away. */
  #onFall(id: string, fall: Fall): void {
    const { registry, clock } = this.#deps
    const settings = findService(registry.snapshot, fall.details)?.settings
    const check = settings && healthCheckOf(fall.instance, settings)
    if (mayBeRestart(check, fall.details.error)) this.#restarts.recordFall(id, fall, clock.now())
    else this.#countFall(id, fall)
  }

  #countFall(id: string, { instance: { ip, port }, details }: Fall): void {
    if (!this.#flaps.recordFailure(id, this.#deps.clock.now())) return
    this.#deps.emit({ ...details, event: 'instance_flapping', instance: { ip, port } })
  }

  /** Checks one batch of services for outages. Returns true if more remain. */
  #checkBatch(): boolean {
    for (const [id, queued] of Iterator.from(this.#pending).take(SLICE)) {
      // Reading the statuses may report their change, which is added to the check.
      const statuses = this.#deps.nameStatuses.statusesOf(queued.details)
      const check = this.#pending.get(id) ?? queued
      this.#pending.delete(id)
      for (const name of statuses) this.#checkName(name, statuses, check)
      for (const { extraName } of [statuses[0], ...(check.before ?? [])]) {
        const name = { ...check.details, extraName }
        if (!this.#exists(name)) this.#markRemoved(outageId(name))
      }
    }
    return this.#pending.size > 0
  }

  #checkName(name: NameStatus, statuses: ServiceStatuses, check: PendingCheck): void {
    const { details, hasLoss, isIntended = false } = check
    const { extraName, status } = name
    const [statusReason] = name.reasons
    if (statusReason === 'dubbo_consumers') return
    // `version` tells the notifications of a service's names apart.
    const about = { ...details, extraName, version: extraName, status, statusReason }
    const id = outageId(about)
    if (this.#removedAt.has(id)) this.#checkReuse(id, about, name)
    this.#outages.amend(id, (known) => {
      // `no_instances` means that the loss was forgotten, not that the outage has ended.
      if (isUp(name) || statusReason === 'no_instances') return known
      // A database loses its role before its checks make it unhealthy.
      if (hasLoss && known.trigger === undefined) return { ...about, at: known.at }
      return known.statusReason === statusReason ? known : { ...known, status, statusReason }
    })
    if (extraName !== undefined && !isUp(name)) {
      const before = (check.before ?? statuses).find((each) => each.extraName === extraName)
      if (isIdleName(name, { own: statuses[0], before, isIntended })) return
    }
    if (status !== 'stopped' || hasLoss) {
      this.#outages.observe(id, !isUp(name), about, this.#deps.clock.now())
    }
  }
}

function outageId(details: ServiceEventDetails): string {
  const { extraName } = details
  return extraName === undefined ? serviceId(details) : `${serviceId(details)}\n${extraName}`
}

function isHealthyInstance(instance: Instance | undefined): boolean {
  return instance !== undefined && isHealthy(instanceStatusOf(instance))
}
