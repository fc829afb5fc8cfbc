/**
 * A departure is the fact that an address has left one of the lists from which callers take a
 * service's instances. `free-time.ts` turns departures into the time at which it may be stopped.
 *
 * A service has these lists, each with a `ListName`:
 *
 * - The answer of its own DNS name, and of each extra name.
 * - The answer of `_c-CLUSTER`, if the routing lets that hold other instances than the own name.
 * - The list that Nacos clients get.
 */
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { asObjects, asString } from '../../kernel/json.ts'
import type { Instance } from '../registry/instance.ts'
import type { RegistryService } from '../registry/state.ts'
import { serviceRoutingOf } from './imported-routes.ts'
import { hasDrain, isWithdrawn } from './instance-status.ts'
import { followsRouting, isOfferedToClients, listRouted } from './routed-list.ts'
import { routesWithinClusters, trafficOf, type Traffic } from './traffic.ts'

/** `OWN_LIST`, `NACOS_LIST`, an extra name's label, or a cluster after `CLUSTER_PREFIX`. */
export type ListName = string
const OWN_LIST: ListName = ''
/** No label can have a space, so these two collide with none. */
export const NACOS_LIST: ListName = 'nacos clients'
const CLUSTER_PREFIX = 'cluster '

export interface Endpoint {
  readonly ip: string
  readonly port: number
}

/** An address that the other registry of a bridge offers to its clients. */
export interface RemoteOffer extends Endpoint {
  readonly bridge: string
}

/** Members save and exchange this type. In memory, its times are those of the monotonic clock. */
export interface Departure extends Endpoint {
  readonly list: ListName
  readonly isPersistent: boolean
  /** True if the list was empty afterwards. */
  readonly isLast: boolean
  /** True if the list had a healthy instance afterwards. */
  readonly hadSuccessor: boolean
  readonly leftAt: number
  /** When the address has expired from every DNS cache that honours the TTL. */
  readonly clearAt: number
  /**
   * The latest time at which a direct caller may have received the address, from this member or
   * from a cache of its answer. Absent if none has.
   */
  readonly handedOutAt?: number | undefined
  /** True if the name had an SRV lookup on this member in the minute before `leftAt`. */
  readonly hasProxy: boolean
}

/** Returns a text that is equal for all spellings of an address. */
export function endpointId({ ip, port }: Endpoint): string {
  return formatAddress(canonicalHost(ip), port)
}

/** Returns the label of the extra name under which a list's lookups are recorded, if any. */
export function labelOfList(list: ListName): string | undefined {
  const isOwn = list === OWN_LIST || list === NACOS_LIST || list.startsWith(CLUSTER_PREFIX)
  return isOwn ? undefined : list
}

/** Returns the lists that DNS has for a service. */
export function listDnsLists(service: RegistryService, failOpen: boolean): readonly ListName[] {
  const { route, names } = serviceRoutingOf(service)
  const { clusters } = service.instances
  const hasClusterLists =
    clusters.size > 1 && routesWithinClusters(trafficOf(service, route, failOpen))
  const clusterLists = hasClusterLists ? Array.from(clusters, (name) => CLUSTER_PREFIX + name) : []
  return [OWN_LIST, ...names.keys(), ...clusterLists]
}

/**
 * Returns the instances that a list keeps offering. That omits an instance whose drain has begun,
 * even if DNS returns it a little longer.
 */
export function listServed(
  service: RegistryService,
  list: ListName,
  failOpen: boolean,
): readonly Instance[] {
  if (list === NACOS_LIST) return listForClients(service, failOpen)
  return trafficOfList(service, list, failOpen)?.chosen.filter((one) => !hasDrain(one)) ?? []
}

/** Answers many questions about one version of a service, and computes each list only once. */
export class ServedAddresses {
  readonly #service: RegistryService
  readonly #failOpen: boolean
  readonly #served = new Map<ListName, ReadonlySet<string>>()
  #isDown: boolean | undefined
  #dnsLists: readonly ListName[] | undefined
  #byAddress: ReadonlyMap<string, readonly Instance[]> | undefined

  constructor(service: RegistryService, failOpen: boolean) {
    this.#service = service
    this.#failOpen = failOpen
  }

  isIn(list: ListName, address: Endpoint): boolean {
    return this.#addressesOf(list).has(endpointId(address))
  }

  isInOwnName(address: Endpoint): boolean {
    return this.isIn(OWN_LIST, address)
  }

  /**
   * Returns true if a list is still empty because its last instance is out of service. After a
   * removal or a new route, the name may go on with a pending instance, or with another service.
   */
  isEmptiedByDrain(departure: Departure): boolean {
    if (!departure.isLast || this.#addressesOf(departure.list).size > 0) return false
    return this.instancesAt(departure).some(isWithdrawn)
  }

  /** Returns true if the instances that took over the service's own name have all failed since. */
  hasLostSuccessors({ list, hadSuccessor }: Departure): boolean {
    if (list !== OWN_LIST || !hadSuccessor) return false
    // A deleted service has nobody left to wait for.
    this.#isDown ??=
      this.#service.instances.size > 0 &&
      !listServed(this.#service, OWN_LIST, false).some(({ healthy }) => healthy)
    return this.#isDown
  }

  isInDns(address: Endpoint): boolean {
    this.#dnsLists ??= listDnsLists(this.#service, this.#failOpen)
    return this.#dnsLists.some((list) => this.isIn(list, address))
  }

  instancesAt(address: Endpoint): readonly Instance[] {
    this.#byAddress ??= Map.groupBy(this.#service.instances.list, endpointId)
    return this.#byAddress.get(endpointId(address)) ?? []
  }

  #addressesOf(list: ListName): ReadonlySet<string> {
    const compute = (): ReadonlySet<string> =>
      new Set(listServed(this.#service, list, this.#failOpen).map(endpointId))
    return this.#served.getOrInsertComputed(list, compute)
  }
}

/** Returns the instances whose addresses a list offered before a change, and not after it. */
export function findDeparted(
  before: RegistryService,
  after: RegistryService,
  list: ListName,
  failOpen: boolean,
): { readonly instances: readonly Instance[] } & Pick<Departure, 'isLast' | 'hadSuccessor'> {
  const offered =
    list === NACOS_LIST
      ? listForClients(before, failOpen)
      : (trafficOfList(before, list, failOpen)?.chosen ?? [])
  const kept = listServed(after, list, failOpen)
  const rest = { isLast: kept.length === 0, hadSuccessor: kept.some(({ healthy }) => healthy) }
  // Most changes take nothing out, and keys are cheaper to compare than addresses.
  const keptKeys = new Set(kept.map(({ key }) => key))
  const missing = offered.filter(({ key }) => !keptKeys.has(key))
  if (missing.length === 0) return { instances: [], ...rest }
  const keptAddresses = new Set(kept.map(endpointId))
  return { instances: missing.filter((one) => !keptAddresses.has(endpointId(one))), ...rest }
}

/**
 * Returns a test for the departures that a change of the service's definition explains. A release
 * waits for these, but not for a crash, a client that has deregistered, or somebody's drain.
 *
 * | The address now has                                   | The definition took it out |
 * |-------------------------------------------------------|----------------------------|
 * | no instance                                           | if it was persistent       |
 * | an unhealthy instance, or one of another data centre  | no                         |
 * | an instance that the routing excludes                 | yes                        |
 * | a persistent instance that is offline or has weight 0 | unless it is drained       |
 */
export function createDefinitionTest(
  service: RegistryService,
  failOpen: boolean,
): (departure: Departure) => boolean {
  const byAddress = Map.groupBy(service.instances.list, endpointId)
  const routed = new Map<ListName, ReadonlySet<Instance>>()
  const isRouted = (instance: Instance, list: ListName): boolean =>
    routed
      .getOrInsertComputed(list, () => new Set(trafficOfList(service, list, failOpen)?.routed))
      .has(instance)
  const isTakenOut = (instance: Instance, list: ListName): boolean => {
    if (!instance.healthy || instance.far === true) return false
    if (!isRouted(instance, list === NACOS_LIST ? OWN_LIST : list)) return true
    return instance.kind === 'persistent' && isWithdrawn(instance) && !hasDrain(instance)
  }
  return (departure) =>
    byAddress.get(endpointId(departure))?.some((one) => isTakenOut(one, departure.list)) ??
    departure.isPersistent
}

/** Returns a departure with its times on another clock, which is `offsetMs` ahead. */
export function shiftDeparture(departure: Departure, offsetMs: number): Departure {
  const { leftAt, clearAt, handedOutAt } = departure
  return {
    ...departure,
    leftAt: Math.round(leftAt + offsetMs),
    clearAt: Math.round(clearAt + offsetMs),
    handedOutAt: handedOutAt === undefined ? undefined : Math.round(handedOutAt + offsetMs),
  }
}

/** Reads a list of departures from the disk or from a member, and skips any without times. */
export function parseDepartures(json: unknown): readonly Departure[] {
  return asObjects<Departure>(json).flatMap((row): readonly Departure[] => {
    const { leftAt, clearAt, handedOutAt } = row
    if (typeof leftAt !== 'number' || typeof clearAt !== 'number') return []
    const departure = {
      ip: asString(row.ip),
      port: Number(row.port),
      list: asString(row.list),
      isPersistent: row.isPersistent === true,
      isLast: row.isLast === true,
      hadSuccessor: row.hadSuccessor === true,
      leftAt,
      clearAt,
      handedOutAt: typeof handedOutAt === 'number' ? handedOutAt : undefined,
      hasProxy: row.hasProxy === true,
    }
    return [departure]
  })
}

/** Returns undefined for an extra name that the service does not have. */
function trafficOfList(
  service: RegistryService,
  list: ListName,
  failOpen: boolean,
): Traffic | undefined {
  const { route, names } = serviceRoutingOf(service)
  if (list === OWN_LIST) return trafficOf(service, route, failOpen)
  if (list.startsWith(CLUSTER_PREFIX)) {
    const asked = service.instances.list.filter(({ cluster }) => CLUSTER_PREFIX + cluster === list)
    return trafficOf(service, route, failOpen, asked)
  }
  const extraRoute = names.get(list)
  return extraRoute && trafficOf(service, extraRoute, failOpen)
}

function listForClients(service: RegistryService, failOpen: boolean): readonly Instance[] {
  const { instances } = service
  if (!followsRouting(service))
    return instances.list.filter((one) => isOfferedToClients(one) && one.healthy && one.weight > 0)
  const routed = listRouted(service, failOpen, new Set())
  return routed.instances.flatMap(({ key }) => instances.get(key) ?? [])
}
