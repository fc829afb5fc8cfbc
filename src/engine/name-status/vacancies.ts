import type { QueryWatch } from '../../core/dns/table/empty-answers.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { isDubboConsumers } from '../../core/registry/clients.ts'
import { routingOf } from '../../core/registry/routing.ts'
import { findService, serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { isVacant } from '../../core/routing/name-status.ts'
import { decodeVacancies, encodeVacancies, vacancyKey } from '../../core/routing/status-record.ts'
import {
  isOutage,
  lastUseOf,
  mergeVacancies,
  worseLoss,
  type Vacancy,
} from '../../core/routing/vacancy.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock, EphemeralStore, ZonePublisher } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import type { Registry } from '../registry/registry.ts'

/**
 * How long a vacancy is remembered after the loss and the latest demand. An expiry is remembered
 * for as long as its service exists.
 */
const RETENTION_MS = 3_600_000
/** Continued demand is recorded at this interval, because each record is stored and sent. */
const DEMAND_STEP_MS = 60_000
/** The time that clients get to ask again after a start, however long the server was stopped. */
const RETURN_MS = 300_000
/** Number of vacancies, at about 500 bytes each, beyond which only outages are added. */
const ENTRIES_MAX = 10_000
/** Number of vacancies beyond which the oldest outage is forgotten. */
const OUTAGES_MAX = 100_000
/** Number of the oldest vacancies among which one that is no outage is evicted first. */
const EVICTION_SCAN = 100
/** Clients that stop together with a service may keep their subscriptions for this long. */
const SUBSCRIBER_GRACE_MS = 5_000
/** Interval at which outages are sent to the other members again, in case they missed them. */
const REPEAT_MS = 30_000
const ITEMS_PER_MESSAGE = 500
const TOPIC = 'vacancies'

type Item = readonly [ServiceRef, Vacancy]

interface Entry {
  readonly ref: ServiceRef
  readonly vacancy: Vacancy
  /** Set while demand matters. */
  findClient: QueryWatch | undefined
}

export interface VacanciesDeps {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly clock: Pick<EngineClock, 'now' | 'wall'>
  readonly copy: Pick<EphemeralStore, 'put'>
  readonly zones: Pick<ZonePublisher, 'watchQueries'>
  readonly subscriptions: Pick<ServiceSubscriptions, 'hasClients'>
  /** Undefined on a standalone server. */
  readonly queries: Pick<ClusterQueries, 'handle' | 'notify' | 'others'> | undefined
}

/**
 * Remembers the services that have lost their last instance, and finds out whether clients still
 * use them. Members exchange the records of outages and deletions, so that they agree although
 * each sees only its own clients.
 */
export class Vacancies {
  readonly #deps: VacanciesDeps
  readonly #onChange: (ref: ServiceRef) => void
  /** By service ID, oldest first. */
  readonly #entries = new Map<string, Entry>()
  /** The records that the next `tick` sends to the other members. */
  readonly #unsent: Item[] = []
  readonly #createdAt: number
  #repeatedAt = Number.NEGATIVE_INFINITY

  constructor(deps: VacanciesDeps, onChange: (ref: ServiceRef) => void) {
    this.#deps = deps
    this.#onChange = onChange
    this.#createdAt = deps.clock.now()
    deps.queries?.handle(TOPIC, (text, from) => {
      this.#receive(decodeVacancies(text), from)
      return undefined
    })
  }

  find(ref: ServiceRef): Vacancy | undefined {
    return this.#entries.size === 0 ? undefined : this.#entries.get(serviceId(ref))?.vacancy
  }

  set(ref: ServiceRef, vacancy: Vacancy): void {
    const id = serviceId(ref)
    this.#entries.delete(id)
    this.#entries.set(id, { ref, vacancy, findClient: undefined })
    this.#deps.copy.put(vacancyKey(ref), () => JSON.stringify(vacancy))
    this.#onChange(ref)
    if (this.#entries.size <= ENTRIES_MAX) return
    const oldest = this.#entries.values().take(EVICTION_SCAN).toArray()
    const harmless = [...oldest, { ref, vacancy }].find((entry) => !isOutage(entry.vacancy))
    const evicted = harmless ?? (this.#entries.size > OUTAGES_MAX ? oldest[0] : undefined)
    if (evicted !== undefined) this.delete(evicted.ref)
  }

  delete(ref: ServiceRef): void {
    if (this.#entries.size === 0 || !this.#entries.delete(serviceId(ref))) return
    this.#deps.copy.put(vacancyKey(ref), undefined)
    this.#onChange(ref)
  }

  /** Records the loss of an instance. The other members correct a loss that they know better. */
  recordLoss(ref: ServiceRef, loss: Vacancy): void {
    const vacancy = worseLoss(this.find(ref) ?? loss, loss)
    if (vacancy === loss && loss.isUnwitnessed) this.#publish(ref, vacancy)
    else this.set(ref, vacancy)
  }

  /** Records that someone has deleted the service, and tells the other members. */
  markDeleted(ref: ServiceRef): void {
    const vacancy: Vacancy = { at: this.#deps.clock.wall(), loss: 'deleted' }
    this.#publish(ref, vacancy)
    // This member may stop before the next tick, which repeats the record for lagging members.
    this.#send([[ref, vacancy]], this.#deps.queries?.others ?? [])
  }

  /** Records that a client has asked for the service's instances. */
  markInDemand(ref: ServiceRef, isSubscriber = false): void {
    const vacancy = this.find(ref)
    if (vacancy === undefined) return
    const wall = this.#deps.clock.wall()
    if (!awaitsDemand(ref, vacancy, wall) || this.#isOver(ref, vacancy, wall)) return
    if (isSubscriber && wall - vacancy.at < SUBSCRIBER_GRACE_MS) return
    this.#publish(ref, { ...vacancy, isInDemand: true, demandedAt: wall })
  }

  /** Starts noticing DNS queries for a service, if these would begin or prolong an outage. */
  watch(ref: ServiceRef): void {
    const { registry, zones } = this.#deps
    const entry = this.#entries.get(serviceId(ref))
    if (entry === undefined || !dependsOnDemand(ref, entry.vacancy)) return
    const service = findService(registry.snapshot, ref)
    const labels = service === undefined ? [] : [...routingOf(service.settings).names.keys()]
    entry.findClient ??= zones.watchQueries?.(ref, labels)
  }

  /** Looks for demand, forgets old records and informs the other members. */
  tick(): void {
    const { clock, queries } = this.#deps
    const wall = clock.wall()
    const isRepeat = clock.now() - this.#repeatedAt >= REPEAT_MS
    if (isRepeat) this.#repeatedAt = clock.now()
    for (const entry of this.#entries.values()) {
      const { ref, vacancy } = entry
      if (this.#isOver(ref, vacancy, wall)) this.delete(ref)
      else if (this.#hasNewDemand(entry, wall)) this.markInDemand(ref)
      else if (isRepeat && isOutage(vacancy)) this.#unsent.push([ref, vacancy])
    }
    this.#send(this.#unsent.splice(0), queries?.others ?? [])
  }

  #hasNewDemand({ ref, vacancy, findClient }: Entry, wall: number): boolean {
    if (!awaitsDemand(ref, vacancy, wall)) return false
    const isSubscribed =
      wall - vacancy.at >= SUBSCRIBER_GRACE_MS && this.#deps.subscriptions.hasClients(ref)
    return isSubscribed || findClient?.() !== undefined
  }

  /** Returns true if a record is old enough to be forgotten. */
  #isOver(ref: ServiceRef, vacancy: Vacancy, wall: number): boolean {
    if (wall - lastUseOf(vacancy) < RETENTION_MS) return false
    const { registry, clock, queries } = this.#deps
    // A member relies on its peers instead, because it may have missed the service's deletion.
    const isAlone = (queries?.others.length ?? 0) === 0
    const awaitsClients = isAlone && clock.now() - this.#createdAt < RETURN_MS
    if (awaitsClients && vacancy.demandedAt !== undefined) return false
    return vacancy.loss !== 'expired' || findService(registry.snapshot, ref) === undefined
  }

  #publish(ref: ServiceRef, vacancy: Vacancy): void {
    this.set(ref, vacancy)
    this.#unsent.push([ref, vacancy])
  }

  #receive(items: readonly Item[], from: MemberName): void {
    const { registry, clock } = this.#deps
    const corrections: Item[] = []
    for (const [ref, other] of items) {
      if (!isVacant(findService(registry.snapshot, ref))) continue
      if (this.#isOver(ref, other, clock.wall())) continue
      const own = this.find(ref)
      const merged = mergeVacancies(own, other)
      if (merged !== own) this.set(ref, merged)
      else if (needsCorrection(other, merged)) corrections.push([ref, merged])
    }
    this.#send(corrections, [from])
  }

  #send(items: readonly Item[], members: readonly MemberName[]): void {
    for (let at = 0; members.length > 0 && at < items.length; at += ITEMS_PER_MESSAGE) {
      const text = encodeVacancies(items.slice(at, at + ITEMS_PER_MESSAGE))
      for (const member of members) this.#deps.queries?.notify(member, TOPIC, text)
    }
  }
}

function dependsOnDemand(ref: ServiceRef, { loss }: Vacancy): boolean {
  return (loss === 'deregistered' || loss === 'expired') && !isDubboConsumers(ref)
}

/** Returns true if demand at the time `wall` would change the record. */
function awaitsDemand(ref: ServiceRef, vacancy: Vacancy, wall: number): boolean {
  const isDue = !isOutage(vacancy) || wall - lastUseOf(vacancy) >= DEMAND_STEP_MS
  return isDue && dependsOnDemand(ref, vacancy)
}

/** Returns true if the sender of the record `other` must be told that `own` has won the merge. */
function needsCorrection(other: Vacancy, own: Vacancy): boolean {
  return other.isUnwitnessed !== own.isUnwitnessed || (isOutage(other) && !isOutage(own))
}
