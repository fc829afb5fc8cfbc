/**
 * Tells when instances may be stopped. Every `--wait`, the unit and the console read this one time.
 *
 * Each member reports the departures that it has seen, with the lookups that it had answered. An
 * address is free at the latest of their times (`core/routing/free-time.ts`), so every member gives
 * the same result. Three kinds of member cannot report what they have answered:
 *
 * - **A silent member** may have answered any lookup until it was last heard. If it has only been
 *   cut off, it still returns the address, and no wait helps. The result names it.
 * - **A member that was down at the departure** may have answered any lookup just before.
 * - **A member of 0.12.0** tells only when each name last had a lookup of any type, and whether a
 *   service has any subscriber.
 */
import { serviceNameId } from '../../core/dns/table/name-id.ts'
import {
  emptyService,
  findService,
  serviceId,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import { serviceRecordKey } from '../../core/registry/storage-format.ts'
import {
  configuredGraceMs,
  PROXY_DELAY_MS,
  type AnswerPolicy,
} from '../../core/routing/answer-policy.ts'
import {
  createDefinitionTest,
  endpointId,
  labelOfList,
  listServed,
  NACOS_LIST,
  ServedAddresses,
  type Departure,
  type Endpoint,
  type RemoteOffer,
} from '../../core/routing/departure.ts'
import { findFreeTime, withUnknownLookups, type FreeTime } from '../../core/routing/free-time.ts'
import { outOfCachesAt } from '../../core/routing/instance-status.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Membership } from '../cluster/membership.ts'
import type { EnginePorts } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'
import type { ClusterLookups, CollectedLookups } from './cluster-lookups.ts'
import type { DepartureLog } from './departure-log.ts'
import type { DepartureReport, ServiceReport } from './departure-reports.ts'
import { mergeRows } from './name-use-reader.ts'

export interface FreeTimeQuery {
  /** Without an address, a subject stands for those that the service's definition took out. */
  readonly subjects: readonly { readonly ref: ServiceRef; readonly address?: Endpoint }[]
  /** Adds the services that this owner has removed as subjects. */
  readonly owner: string | undefined
  /** True if a subject without an address also stands for the drained and the failed ones. */
  readonly isForAnyCause: boolean
}

export interface AddressFreeTime extends Endpoint, Pick<FreeTime, 'waitsFor'> {
  readonly ref: ServiceRef
  readonly freeInMs: number
  /** True if the service's own name returns the address, or if it has left none of its lists. */
  readonly isServed: boolean
  /**
   * True if the instances that took over have failed, so that this one may be the only good one.
   */
  readonly isNeeded: boolean
  /** The bridges whose other registry still offers the address. */
  readonly offeredBy: readonly string[]
}

export interface FreeTimeList {
  readonly addresses: readonly AddressFreeTime[]
  readonly silentMembers: readonly string[]
}

interface Deps extends Pick<EnginePorts, 'clock' | 'copy'> {
  readonly registry: Pick<Registry, 'snapshot' | 'load'>
  readonly log: DepartureLog
  readonly lookups: ClusterLookups
  readonly bridges: { listOffered(service: RegistryService): readonly RemoteOffer[] }
  readonly membership: Pick<Membership, 'members'> | undefined
  readonly answers: AnswerPolicy
  readonly failOpen: boolean
}

/** What all members have told about one service. */
interface Evidence {
  readonly service: RegistryService
  readonly graceMs: number
  /** By `endpointId`. An address has a departure for each member and list. */
  readonly departures: ReadonlyMap<string, readonly Departure[]>
  readonly offers: ReadonlyMap<string, readonly RemoteOffer[]>
}

export class FreeTimes {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.lookups.reportDepartures = (refs) => this.#report(refs)
  }

  /** Whoever may write a service may ask too, because a unit's key need not read anything. */
  async list(grant: Grant<ListNamespaces>, query: FreeTimeQuery): Promise<FreeTimeList> {
    const { registry, log, lookups, clock } = this.#deps
    const mayAsk = (ref: ServiceRef): boolean =>
      (['read', 'write'] as const).some((verb) => grant.may({ verb, subject: 'naming', ...ref }))
    const denied = query.subjects.find(({ ref }) => !mayAsk(ref))
    if (denied !== undefined)
      throw new CairnError('permission_denied', `you may not read the service ${denied.ref.name}`)
    registry.load.checkFinished()
    await log.settle()
    const owned = query.owner === undefined ? [] : log.listOwned(query.owner)
    const removed = owned.filter((ref) => mayAsk(ref) && !this.#isOwned(ref, query.owner))
    const subjects = [...query.subjects, ...removed.map((ref) => ({ ref, address: undefined }))]
    const byService = [...Map.groupBy(subjects, ({ ref }) => serviceId(ref)).values()]
    const refs = byService.flatMap(([first]) => first?.ref ?? [])
    const collected = await lookups.readDepartures(refs, (ref) => this.#listNameIds(ref))
    const reports = Map.groupBy(
      collected.reports.flatMap(({ services }) => services),
      ({ key }) => key,
    )
    const steps = mapInSteps(refs.entries(), ([position, ref]) => {
      const evidence = this.#gather(ref, reports.get(serviceRecordKey(ref)) ?? [], collected)
      const addresses = (byService[position] ?? []).map(({ address }) => address)
      return this.#judge(evidence, addresses, query.isForAnyCause)
    })
    const addresses = (await runSliced(clock, steps)).flat()
    return { addresses, silentMembers: collected.observation.silent }
  }

  /** Resolves when `clearInMs` knows all changes so far. */
  settle(): Promise<void> {
    return this.#deps.log.settle()
  }

  /**
   * Returns the time until DNS caches have let go of the addresses that a service's definition has
   * taken out. It is 0 for as long as proxies may have them, and undefined after that.
   */
  clearInMs(ref: ServiceRef): number | undefined {
    const { log, clock, failOpen } = this.#deps
    const departures = log.find(ref)?.departures
    if (departures === undefined) return undefined
    const latest = departures
      .filter(createDefinitionTest(this.#find(ref), failOpen))
      .reduce((max, { clearAt }) => Math.max(max, clearAt), -Infinity)
    const leftMs = latest - clock.now()
    return leftMs > -PROXY_DELAY_MS ? Math.max(0, Math.ceil(leftMs)) : undefined
  }

  async #report(refs: readonly ServiceRef[]): Promise<DepartureReport> {
    const { log, clock, copy } = this.#deps
    await log.settle()
    const describe = (ref: ServiceRef): ServiceReport => ({
      key: serviceRecordKey(ref),
      departures: log.find(ref)?.departures ?? [],
      offers: this.#listOffers(ref),
    })
    const all = await runSliced(clock, mapInSteps(refs, describe))
    const services = all.filter(({ departures, offers }) => departures.length + offers.length > 0)
    // Somebody now relies on these departures, so a crash in the next second must not lose them.
    if (services.length > 0) copy.flush().catch(ignore)
    const now = clock.now()
    return { now, startedAt: Math.min(log.startedAt, now), services }
  }

  /**
   * Leaves out the addresses that Cairn's own Nacos clients get too. The operator has then chosen
   * to take them out of DNS only, as with `--nacos=false`.
   */
  #listOffers(ref: ServiceRef): readonly RemoteOffer[] {
    const { bridges, failOpen } = this.#deps
    const service = this.#find(ref)
    const offers = bridges.listOffered(service)
    if (offers.length === 0) return []
    const listed = new Set(listServed(service, NACOS_LIST, failOpen).map(endpointId))
    return offers.filter((offer) => !listed.has(endpointId(offer)))
  }

  #gather(ref: ServiceRef, reports: readonly ServiceReport[], all: CollectedLookups): Evidence {
    const { registry, log, answers } = this.#deps
    const service = findService(registry.snapshot, ref)
    const departures = reports
      .flatMap((report) => report.departures)
      .map((departure) => this.#withUnreportedLookups(ref, departure, all))
    const lastGraceMs = service === undefined ? log.find(ref)?.graceMs : undefined
    return {
      service: this.#find(ref),
      graceMs: lastGraceMs ?? configuredGraceMs(this.#find(ref), answers),
      departures: Map.groupBy(departures, endpointId),
      offers: Map.groupBy(
        reports.flatMap(({ offers }) => offers),
        endpointId,
      ),
    }
  }

  /** Adds the lookups of the three kinds of member that the top of this file lists. */
  #withUnreportedLookups(
    ref: ServiceRef,
    departure: Departure,
    { reports, rows, subscribed, observation }: CollectedLookups,
  ): Departure {
    const { clock, membership } = this.#deps
    const now = clock.now()
    const { leftAt, list } = departure
    const times = observation.silent.map(
      (name) => now - (membership?.members.find((one) => one.name === name)?.silentMs ?? 0),
    )
    const wasDown = reports.some(({ startedAt }) => startedAt > leftAt)
    if (wasDown && membership !== undefined) times.push(leftAt)
    const { lastAskedAt } = mergeRows(rows.get(serviceNameId(ref, labelOfList(list))) ?? [])
    if (lastAskedAt !== undefined) times.push(lastAskedAt - clock.wall() + now)
    if (subscribed.has(serviceId(ref))) times.push(leftAt)
    return times.length === 0 ? departure : withUnknownLookups(departure, Math.max(...times))
  }

  /** `wanted` has undefined for a subject without an address. */
  #judge(
    evidence: Evidence,
    wanted: readonly (Endpoint | undefined)[],
    isForAnyCause: boolean,
  ): readonly AddressFreeTime[] {
    const { service, departures } = evidence
    const { failOpen } = this.#deps
    const view = new ServedAddresses(service, failOpen)
    const named = wanted.filter((address) => address !== undefined)
    const times = named.map((address) => this.#findTime(evidence, address, view))
    if (named.length === wanted.length || departures.size === 0) return times
    const counts = isForAnyCause ? () => true : createDefinitionTest(service, failOpen)
    const others = [...departures.values()]
      .flatMap(
        (ofAddress) => ofAddress.find((one) => counts(one) && !view.isIn(one.list, one)) ?? [],
      )
      .map((address) => this.#findTime(evidence, address, view))
    return [...times, ...others.filter((time) => time.freeInMs + time.offeredBy.length > 0)]
  }

  #findTime(
    { service, graceMs, departures, offers }: Evidence,
    { ip, port }: Endpoint,
    view: ServedAddresses,
  ): AddressFreeTime {
    const { clock } = this.#deps
    const now = clock.now()
    const address = { ip, port }
    const known = departures.get(endpointId(address)) ?? []
    const lasting = known.filter(({ list }) => !view.isIn(list, address))
    // A drain keeps its announced schedule, even if the instance had no traffic.
    const drainTimes = view.instancesAt(address).map((instance): FreeTime => {
      return { freeAt: (outOfCachesAt(instance) ?? 0) - clock.wall() + now, waitsFor: 'caches' }
    })
    const { freeAt, waitsFor } = [
      ...lasting.map((it) => findFreeTime(it, graceMs, view.isEmptiedByDrain(it))),
      ...drainTimes,
    ].reduce((latest, time) => (time.freeAt > latest.freeAt ? time : latest), {
      freeAt: now,
      waitsFor: 'caches',
    })
    // A canary that has left the service's own name is free, although its extra name returns it.
    const isServed = view.isInOwnName(address) || (lasting.length === 0 && view.isInDns(address))
    const offeredBy = [...new Set(offers.get(endpointId(address))?.map(({ bridge }) => bridge))]
    const freeInMs = Math.ceil(freeAt - now)
    const isNeeded = lasting.some((departure) => view.hasLostSuccessors(departure))
    return { ref: service.ref, ip, port, freeInMs, waitsFor, isServed, isNeeded, offeredBy }
  }

  /** Returns the IDs of the names that have lost an address, for a member of 0.12.0. */
  #listNameIds(ref: ServiceRef): readonly number[] {
    const labels = new Set(
      this.#deps.log.find(ref)?.departures.map(({ list }) => labelOfList(list)),
    )
    return Array.from(labels, (label) => serviceNameId(ref, label))
  }

  #isOwned(ref: ServiceRef, owner: string | undefined): boolean {
    return this.#find(ref).settings.owners?.some(({ name }) => name === owner) === true
  }

  #find(ref: ServiceRef): RegistryService {
    return findService(this.#deps.registry.snapshot, ref) ?? emptyService(ref)
  }
}
