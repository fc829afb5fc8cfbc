import { isPublishableHost } from '../../core/dns/compile/address.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { DEFAULT_ROUTING, routingOf } from '../../core/registry/routing.ts'
import {
  emptyService,
  findService,
  serviceId,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import { causeOfChange } from '../../core/routing/cause.ts'
import { hasMinHealthy } from '../../core/routing/min-healthy.ts'
import type { Rules } from '../rules/rules.ts'
import {
  deriveStatuses,
  isOrdinary,
  isUp,
  isVacant,
  severityOf,
  worstStatusOf,
  type ServiceStatuses,
  type Severity,
  type StatusContext,
} from '../../core/routing/name-status.ts'
import type { InstanceCause } from '../../core/routing/reasons.ts'
import type { NameStatus } from '../../core/routing/status-reasons.ts'
import {
  readStatusesEntry,
  readVacancyEntry,
  statusesKey,
  type DatedStatus,
} from '../../core/routing/status-record.ts'
import { isOutage, SAME_LOSS_MS, type Vacancy } from '../../core/routing/vacancy.ts'
import { millis } from '../../kernel/brand.ts'
import type { CheckGaps } from '../health/check-gaps.ts'
import type { CheckLateness } from '../health/check-lateness.ts'
import type { CutOffDetector } from '../health/cut-off-detector.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { TimeSlicer } from '../time/time-slicer.ts'
import { Vacancies, type VacanciesDeps } from './vacancies.ts'
import { configuredLocality, type AnswerPolicy } from '../../core/routing/answer-policy.ts'
import { isWithdrawn } from '../../core/routing/instance-status.ts'

const TICK_MS = millis(1_000)
/** Number of services and instances evaluated per event-loop tick, about a millisecond of work. */
const SLICE = 2_000
/**
 * For this long after a start, a name that returns to its saved status keeps the saved start time.
 * Roles are unknown at first, so a database passes through another status.
 */
const SETTLE_MS = 15_000
/** For this long after a start, a member may still expire instances that left in its absence. */
const CATCH_UP_MS = 120_000
const HOSTS = { isPublishable: isPublishableHost }
const OWN_NAME: ReadonlySet<undefined> = new Set([undefined])
const NO_NAMES: ReadonlySet<string | undefined> = new Set()

type Removal = AppliedChange & { readonly kind: 'instance_removed' }
type Problem = Exclude<Severity, 'ok'>

/** A service that has extra names, a problem or expired sites. */
interface Entry {
  readonly ref: ServiceRef
  readonly statuses: ServiceStatuses<DatedStatus>
}

/**
 * Called when a name of a service begins or ends a problem, or its reasons change. In the first
 * call after a start, `before` has the statuses that the previous process stored.
 */
type StatusListener = (ref: ServiceRef, before: readonly DatedStatus[]) => void

interface Deps extends VacanciesDeps {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit' | 'onRoles'>
  readonly clock: EngineClock
  readonly answers: AnswerPolicy
  readonly rules: Pick<Rules, 'listRemembered'>
  /** Knows only the services that this member checks. */
  readonly lateness: Pick<CheckLateness, 'isLate' | 'onChange'>
  readonly cutOff: Pick<CutOffDetector, 'isKept' | 'onChange'>
  readonly gaps: Pick<CheckGaps, 'hasUnchecked' | 'onChange'>
}

/**
 * Keeps the status of every DNS name, which metrics, webhooks, the history and the API all read.
 * Stores only the services that have a problem or extra names. A commit marks its services, and
 * they are evaluated in a later tick or when they are read, so a burst of changes to one service
 * costs one evaluation.
 */
export class NameStatuses implements Disposable {
  readonly #deps: Deps
  readonly #vacancies: Vacancies
  readonly #entries = new Map<string, Entry>()
  /** The services of each class by ID, oldest first, which keeps a truncated list stable. */
  readonly #classes: Readonly<Record<Problem, Map<string, ServiceRef>>> = {
    down: new Map(),
    drained: new Map(),
    degraded: new Map(),
  }
  /** The services that are down and no longer in the registry. */
  readonly #vanished = new Map<string, ServiceRef>()
  /** The services with a name in the grace period for first checks. */
  readonly #starting = new Map<string, ServiceRef>()
  /** Of those names, the ones that were up before. See `StatusContext.wereServing`. */
  readonly #wereServing = new Map<string, ReadonlySet<string | undefined>>()
  /** The services that have lost a healthy instance since their last evaluation. */
  readonly #lostHealthy = new Set<string>()
  readonly #dirty = new Map<string, ServiceRef>()
  /** The instances that services have lost since their last evaluation, where that matters. */
  readonly #departed = new Map<string, Instance[]>()
  /** The expiries witnessed since the last evaluation, in services with the locality `only`. */
  readonly #expired = new Map<string, Instance[]>()
  /** The statuses that the previous process stored. */
  readonly #saved = new Map<string, readonly [ServiceRef, readonly DatedStatus[]]>()
  /** The IDs in `#saved` that have not been evaluated since the start. */
  readonly #resuming = new Set<string>()
  readonly #listeners: StatusListener[] = []
  readonly #slicer: TimeSlicer
  #ticker: Disposable | undefined
  #startedAt: number | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#vacancies = new Vacancies(deps, (ref) => this.#mark(ref))
    this.#slicer = new TimeSlicer(deps.clock, () => this.#evaluateDirty(SLICE))
    deps.registry.onCommit((changes) => this.#onCommit(changes))
    deps.registry.onRoles(({ ref }) => this.#mark(ref))
    deps.lateness.onChange((ref) => this.#mark(ref))
    deps.cutOff.onChange((ref) => this.#mark(ref))
    deps.gaps.onChange((ref) => this.#mark(ref))
  }

  get #isSettled(): boolean {
    return this.#startedAt !== undefined && this.#deps.clock.now() - this.#startedAt >= SETTLE_MS
  }

  /** Restores a page of entries from local storage. Other keys are ignored. */
  restore(page: ReadonlyMap<string, string>): void {
    for (const [key, text] of page) {
      const saved = readStatusesEntry(key, text)
      if (saved !== undefined) this.#saved.set(serviceId(saved[0]), saved)
      const vacancy = readVacancyEntry(key, text)
      if (vacancy !== undefined) this.#vacancies.set(...vacancy)
    }
  }

  /** Call after the stored state has been restored. */
  start(): void {
    this.#startedAt = this.#deps.clock.now()
    for (const [id, [ref]] of this.#saved) {
      this.#resuming.add(id)
      this.#mark(ref)
    }
    for (const { ref } of this.#entries.values()) this.#mark(ref)
    this.#ticker = this.#deps.clock.every(TICK_MS, () => this.#tick())
  }

  onChange(listener: StatusListener): void {
    this.#listeners.push(listener)
  }

  /** Returns the statuses of a service's names. The service need not exist. */
  statusesOf(ref: ServiceRef): ServiceStatuses<DatedStatus> {
    const id = serviceId(ref)
    if (this.#dirty.has(id)) return this.#evaluate(id, ref)
    return this.#entries.get(id)?.statuses ?? this.#derive(ref)
  }

  /** Returns the address of the last instance of a service that has recently lost it. */
  lastInstanceOf(ref: ServiceRef): Vacancy['last'] {
    return this.#vacancies.find(ref)?.last
  }

  /** Returns the host of a service's last instance, if that instance expired or disconnected. */
  failedHostOf(ref: ServiceRef): string | undefined {
    const vacancy = this.#vacancies.find(ref)
    return vacancy?.loss === 'expired' || vacancy?.isDisconnected ? vacancy.last?.ip : undefined
  }

  /** Returns the services whose worst name is in the given class, by ID. */
  problems(problem: Problem): ReadonlyMap<string, ServiceRef> {
    this.#evaluateDirty(Infinity)
    return this.#classes[problem]
  }

  /** Returns the services that are down and no longer in the registry, by ID. */
  vanished(): ReadonlyMap<string, ServiceRef> {
    this.#evaluateDirty(Infinity)
    return this.#vanished
  }

  /** Records that a Nacos client has asked for a service's instances. */
  recordLookup(ref: ServiceRef, isSubscriber = false): void {
    this.#vacancies.markInDemand(ref, isSubscriber)
  }

  /** Records that a service without instances is deleted. Returns true if this ends an outage. */
  recordDeletion(ref: ServiceRef): boolean {
    const vacancy = this.#vacancies.find(ref)
    if (vacancy === undefined || vacancy.loss === 'deleted') return false
    this.#vacancies.markDeleted(ref)
    return isOutage(vacancy)
  }

  [Symbol.dispose](): void {
    this.#ticker?.[Symbol.dispose]()
    this.#dirty.clear()
  }

  #onCommit(changes: readonly AppliedChange[]): void {
    let service: RegistryService | undefined
    let hasInstances = false
    for (const change of changes) {
      const { ref } = change
      if (service?.ref !== ref) {
        service = findService(this.#deps.registry.snapshot, ref)
        hasInstances = !isVacant(service)
      }
      if (service !== undefined && change.kind === 'instance_removed') {
        this.#recordExpiry(service, change)
        if (change.before.healthy) this.#lostHealthy.add(serviceId(ref))
      }
      if (service !== undefined && hasInstances) {
        this.#vacancies.delete(ref)
        if (this.#keepsStatus(change, service)) continue
        if (change.kind === 'instance_removed') this.#recordDeparture(service, change.before)
      } else if (change.kind === 'instance_removed') this.#recordLoss(change)
      else if (change.kind === 'service_removed') {
        if (change.isIdle !== true) this.recordDeletion(ref)
      } else if (this.#vacancies.find(ref)?.loss === 'deleted') this.#vacancies.delete(ref)
      this.#mark(ref)
    }
  }

  /** Returns true for the most common change: a healthy instance in a service without problems. */
  #keepsStatus(change: AppliedChange, { ref, settings }: RegistryService): boolean {
    if (change.kind !== 'instance_put' || routingOf(settings) !== DEFAULT_ROUTING) return false
    if (change.before?.copiedFrom !== undefined || hasMinHealthy({ settings })) return false
    if (this.#entries.size > 0 && this.#entries.has(serviceId(ref))) return false
    if (this.#saved.size > 0 && this.#saved.has(serviceId(ref))) return false
    return isOrdinary(change.after, HOSTS)
  }

  #recordDeparture(service: RegistryService, instance: Instance): void {
    const isRouted = routingOf(service.settings) !== DEFAULT_ROUTING
    if (!isRouted && configuredLocality(service, this.#deps.answers) !== 'only') return
    this.#departed.getOrInsert(serviceId(service.ref), []).push(instance)
  }

  #recordExpiry(service: RegistryService, change: Removal): void {
    if (configuredLocality(service, this.#deps.answers) !== 'only') return
    const { cause, isUnwitnessed } = this.#explain(change)
    if (cause !== 'silent' || isUnwitnessed) return
    this.#expired.getOrInsert(serviceId(service.ref), []).push(change.before)
  }

  /** Returns the cause of a removal, and whether other members may know it better. */
  #explain(change: Removal): { cause: InstanceCause | undefined; isUnwitnessed: true | undefined } {
    const { ageMs = 0 } = change
    const { clock, queries } = this.#deps
    // A member that returns also removes instances that were deregistered while it was away.
    const isPast = this.#startedAt === undefined || ageMs >= SAME_LOSS_MS
    const cause = isPast ? undefined : causeOfChange(change)
    const isCatchingUp = isPast || clock.now() - (this.#startedAt ?? 0) < CATCH_UP_MS
    const isUnwitnessed = (isCatchingUp && (queries?.others.length ?? 0) > 0) || undefined
    return { cause, isUnwitnessed }
  }

  #recordLoss(change: Removal): void {
    const { ref, before, ageMs = 0 } = change
    const { cause, isUnwitnessed } = this.#explain(change)
    const loss = isWithdrawn(before) ? 'retired' : cause === 'silent' ? 'expired' : 'deregistered'
    const isDisconnected = (loss === 'deregistered' && cause === 'disconnected') || undefined
    const last = { ip: before.ip, port: before.port }
    const at = this.#deps.clock.wall() - ageMs
    this.#vacancies.recordLoss(ref, { at, loss, last, isDisconnected, isUnwitnessed })
  }

  #mark(ref: ServiceRef): void {
    this.#dirty.set(serviceId(ref), ref)
    this.#slicer.schedule()
  }

  #tick(): void {
    this.#vacancies.tick()
    for (const ref of this.#starting.values()) this.#mark(ref)
    if (this.#saved.size === 0 || !this.#isSettled) return
    for (const [id, [ref]] of this.#saved) {
      if (!this.#entries.has(id)) this.#deps.copy.put(statusesKey(ref), undefined)
    }
    this.#saved.clear()
  }

  /** Evaluates changed services until `budget` is used up. Returns true if more remain. */
  #evaluateDirty(budget: number): boolean {
    let used = 0
    for (const [id, ref] of this.#dirty) {
      if (used >= budget) return true
      this.#evaluate(id, ref)
      used += 10 + (findService(this.#deps.registry.snapshot, ref)?.instances.size ?? 0)
    }
    return false
  }

  #derive(
    ref: ServiceRef,
    past: Pick<StatusContext, 'before' | 'wereServing'> = {},
  ): ServiceStatuses {
    const { registry, clock, lateness, cutOff, gaps } = this.#deps
    return deriveStatuses(findService(registry.snapshot, ref) ?? emptyService(ref), {
      now: clock.wall(),
      vacancy: this.#vacancies.find(ref),
      ...past,
      departed: this.#departed.get(serviceId(ref)),
      expired: this.#expired.get(serviceId(ref)),
      saved: this.#saved.size === 0 ? undefined : this.#saved.get(serviceId(ref))?.[1],
      policy: this.#deps.answers,
      areChecksLate: lateness.isLate(ref),
      areChecksCutOff: cutOff.isKept(ref),
      hasUnchecked: gaps.hasUnchecked(ref),
      listRemembered: () => this.#deps.rules.listRemembered(ref),
      isPublishable: isPublishableHost,
    })
  }

  #evaluate(id: string, ref: ServiceRef): ServiceStatuses<DatedStatus> {
    const service = findService(this.#deps.registry.snapshot, ref)
    if (isVacant(service)) this.#vacancies.watch(ref)
    else this.#vacancies.delete(ref)
    this.#dirty.delete(id)
    const before: readonly DatedStatus[] = this.#entries.get(id)?.statuses ?? []
    const saved = this.#saved.get(id)?.[1] ?? []
    const isResuming = this.#resuming.delete(id)
    const earlier = before.length > 0 ? before : saved
    const wereServing = this.#findServingNames(id, service, earlier)
    const derived = this.#derive(ref, { before: earlier, wereServing })
    setIf(this.#wereServing, id, wereServing, derived.some(isStarting))
    this.#lostHealthy.delete(id)
    this.#departed.delete(id)
    this.#expired.delete(id)
    if (saved.length > 0 && this.#startedAt !== undefined && !isVacant(service)) {
      // `derived` has taken these sites over. They must not come back after they have recovered.
      this.#saved.set(id, [ref, saved.map((name) => ({ ...name, expiredSites: undefined }))])
    }
    const hasProblem = derived.some((name) => severityOf(name) !== 'ok')
    // Listeners must be able to tell an extra name that was up from one that is new or unused.
    const isKept = hasProblem || derived.length > 1 || derived[0].expiredSites !== undefined
    if (!isKept && before.length === 0) return derived
    const [own, ...extra] = derived
    const now = this.#deps.clock.wall()
    const date = (name: NameStatus): DatedStatus => withSince(name, [...saved, ...before], now)
    const statuses: ServiceStatuses<DatedStatus> = [date(own), ...extra.map(date)]
    this.#index(id, { ref, statuses }, isKept, service === undefined)
    const text = JSON.stringify(statuses)
    const isChanged = text !== JSON.stringify(before)
    // Until the start, the registry is incomplete and the saved statuses may not have been read.
    if (this.#startedAt === undefined) return statuses
    if (isChanged || !this.#isSettled) {
      this.#deps.copy.put(statusesKey(ref), hasProblem ? () => text : undefined)
    }
    if (isChanged || isResuming) {
      for (const listener of this.#listeners) listener(ref, isResuming ? saved : before)
    }
    return statuses
  }

  #findServingNames(
    id: string,
    service: RegistryService | undefined,
    before: readonly NameStatus[],
  ): ReadonlySet<string | undefined> {
    // A service without a problem has no stored status, so its instances tell whether it was up.
    if (before.length === 0) {
      const wasUp =
        this.#lostHealthy.has(id) || service?.instances.list.some(({ healthy }) => healthy)
      return wasUp === true ? OWN_NAME : NO_NAMES
    }
    const waiting = this.#wereServing.get(id) ?? NO_NAMES
    const served = before.filter(
      (name) => isUp(name) || (isStarting(name) && waiting.has(name.extraName)),
    )
    return new Set(served.map(({ extraName }) => extraName))
  }

  #index(id: string, entry: Entry, isKept: boolean, isGone: boolean): void {
    const { ref, statuses } = entry
    const severity = severityOf(worstStatusOf(statuses))
    setIf(this.#entries, id, entry, isKept)
    for (const [problem, refs] of Object.entries(this.#classes)) {
      setIf(refs, id, ref, problem === severity)
    }
    setIf(this.#vanished, id, ref, isGone && severity === 'down')
    setIf(this.#starting, id, ref, statuses.some(isStarting))
  }
}

function isStarting({ reasons }: NameStatus): boolean {
  return reasons[0] === 'starting'
}

/** Dates a problem. It keeps the time of the first of `earlier` that has the same status. */
function withSince(name: NameStatus, earlier: readonly DatedStatus[], now: number): DatedStatus {
  if (severityOf(name) === 'ok') return name
  const same = earlier.find(
    ({ extraName, status }) => extraName === name.extraName && status === name.status,
  )
  return { ...name, since: same?.since ?? now }
}

function setIf<Value>(map: Map<string, Value>, id: string, value: Value, isIn: boolean): void {
  if (isIn) map.set(id, value)
  else map.delete(id)
}
