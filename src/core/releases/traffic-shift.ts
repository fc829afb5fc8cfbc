/**
 * Finds out how a change shifts the traffic of one name between instances.
 *
 * Comparing the answers before and after the change is not enough, because a route hides dead
 * instances. If a change selects a colour that is down, the answer after it is the standby, and
 * nothing seems to have been given to that colour. So the comparison asks first which instances the
 * change *means* to give traffic to. It finds them by planning both routes as if every instance
 * were healthy. It then assumes that just these instances work, and compares the resulting answer
 * with the present one.
 */
import type { InstanceKey } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import { formatSelector, type Route } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { applySplit, partOf } from '../routing/route-plan.ts'
import { trafficOf } from '../routing/traffic.ts'

/** Two equal shares can differ by this much, because they are sums of floating-point numbers. */
const ROUNDING = 1e-9

/** The label of an extra name, or undefined for the service's own name. */
export type NameLabel = string | undefined

export interface ServiceVersions {
  readonly before: RegistryService
  /** The service after the change, with each instance's present health. */
  readonly after: RegistryService
  readonly newKeys: ReadonlySet<InstanceKey>
}

/** The instances of one selector or of one share of a split. */
export interface GainingGroup {
  readonly selector: string
  /** The instances that would gain traffic. Empty if the selector matches nothing. */
  readonly gainers: readonly Instance[]
}

export interface TrafficShift {
  /** True if a healthy instance leaves the answer, or a new split takes from a share. */
  readonly takesTraffic: boolean
  /** True if the name fails open, and one of the unhealthy instances that it returns leaves. */
  readonly takesLastResort: boolean
  readonly groups: readonly GainingGroup[]
  /** The instances that the name returns after the change, if the gainers work. */
  readonly servingKeys: ReadonlySet<InstanceKey>
  /** The instances that the name would return before the change, if all were healthy. */
  readonly selectedKeys: ReadonlySet<InstanceKey>
  /** The instances that the name would return at once. A protect threshold adds unhealthy ones. */
  readonly returnedKeys: ReadonlySet<InstanceKey>
}

/** An instance's place in an answer. The shares are fractions from 0 to 1. */
interface Place {
  readonly share: number
  /** The share among the instances of its cluster, which is what the clients of a site see. */
  readonly shareInCluster: number
  /** The index of its part of the split. Without a split, all instances are in one part. */
  readonly part: number
  readonly shareOfPart: number
}

export interface Answer {
  /** Undefined if the service does not have the name. */
  readonly route: Route | undefined
  /** The index of the route's selector that answers. */
  readonly step: number
  readonly places: ReadonlyMap<InstanceKey, Place>
}

/** Compares one name in two versions of a service, whose drains must have been finished. */
export function findTrafficShift(versions: ServiceVersions, label: NameLabel): TrafficShift {
  const { before, after, newKeys } = versions
  const present = planAnswer(before, label)
  const meantKeys = findMeantInstances(versions, label, present)
  const expected = planAnswer(withHealthy(after, meantKeys), label)
  // If a meant instance stays unhealthy, the others gain more than expected.
  const immediate = planAnswer(withHealthy(after, newKeys), label)
  const gains = ({ key }: Instance): boolean =>
    hasGained(present, expected, key) || hasGained(present, immediate, key)

  const serving = after.instances.list.filter(({ key }) => expected.places.has(key))
  const parts = Map.groupBy(serving, ({ key }) => expected.places.get(key)?.part ?? 0)
  const isUsable = ({ key, healthy }: Instance): boolean => healthy || newKeys.has(key)
  const groups = [...parts].flatMap(([part, members]): GainingGroup[] => {
    const gainers = members.filter(gains)
    // A part whose working instances gain nothing has only been given a dead one beside them.
    const isUnchanged = members.some(isUsable) && !gainers.some(isUsable)
    if (gainers.length === 0 || isUnchanged) return []
    return [{ selector: describePart(expected, part), gainers }]
  })

  const losesInstance = before.instances.list.some(
    ({ key, healthy }) => healthy && present.places.has(key) && !expected.places.has(key),
  )
  const lastResort = present.places.size === 0 ? findFailOpenKeys(before, label) : undefined
  const keptKeys = lastResort && findFailOpenKeys(after, label)
  const losesLastResort = keptKeys !== undefined && lastResort?.isSubsetOf(keptKeys) === false
  const hadAnswer = present.places.size > 0 || (losesLastResort && keptKeys.size === 0)
  const emptyShares = findEmptyShares(present, expected)
  return {
    takesTraffic: losesInstance || lowersShare(present, expected) || emptyShares.length > 0,
    takesLastResort: losesLastResort,
    groups: [...findSkippedSelector(present, expected, hadAnswer), ...emptyShares, ...groups],
    servingKeys: new Set(expected.places.keys()),
    selectedKeys: new Set(planAnswer(withHealthy(before, 'all'), label).places.keys()),
    returnedKeys: new Set(immediate.places.keys()),
  }
}

/**
 * Returns the healthy instances that take over if a change takes traffic away, with one list for
 * each part of the split. The drains of both versions must have been finished.
 *
 * Only the instances of a cluster can take over the callers that ask for it. So if a cluster that
 * loses an instance has others, they come first, in a list of their own.
 */
export function listReceivers(
  before: RegistryService,
  after: RegistryService,
  label: NameLabel,
): readonly (readonly Instance[])[] {
  const [present, expected] = [planAnswer(before, label), planAnswer(after, label)]
  const leaving = before.instances.list.filter(
    ({ key, healthy }) => healthy && present.places.has(key) && !expected.places.has(key),
  )
  if (leaving.length === 0 && !lowersShare(present, expected)) return []
  const gainers = after.instances.list.filter(
    ({ key, healthy }) => healthy && hasGained(present, expected, key),
  )
  const clusters = new Set(leaving.map(({ cluster }) => cluster))
  const neighbours = gainers.filter(({ cluster }) => clusters.has(cluster))
  return [
    ...Map.groupBy(neighbours, ({ cluster }) => cluster).values(),
    ...Map.groupBy(gainers, ({ key }) => expected.places.get(key)?.part).values(),
  ]
}

/**
 * Returns the instances that the change means to give traffic to. These are the new ones, and those
 * that would gain traffic if all instances were healthy.
 *
 * There is one exception. If a whole selector or share is down already, its instances gain nothing
 * from the removal of a dead neighbour, and the change is not held up by an outage that it did not
 * cause.
 */
function findMeantInstances(
  { before, after, newKeys }: ServiceVersions,
  label: NameLabel,
  present: Answer,
): ReadonlySet<InstanceKey> {
  const idealBefore = planAnswer(withHealthy(before, 'all'), label).places
  const idealAfter = planAnswer(withHealthy(after, 'all'), label).places
  const workingParts = new Set(present.places.keys().map((key) => idealBefore.get(key)?.part))
  const meant = new Set(newKeys)
  for (const [key, place] of idealAfter) {
    const earlier = idealBefore.get(key)
    const partGains = earlier === undefined || isMore(place.shareOfPart, earlier.shareOfPart)
    if (partGains || (isMore(place.share, earlier.share) && workingParts.has(earlier.part)))
      meant.add(key)
  }
  return meant
}

/**
 * Returns an empty group if the change replaces a name's first selector with one that has no
 * instance, as after a typo, or before an application has registered itself. The next selector
 * would silently answer in its place, or a name that `hadAnswer` would have none.
 */
function findSkippedSelector(
  present: Answer,
  expected: Answer,
  hadAnswer: boolean,
): readonly GainingGroup[] {
  const [earlier, selector] = [present, expected].map(({ route }) => {
    return route?.steps[0] && formatSelector(route.steps[0])
  })
  if (earlier === undefined || selector === undefined) return []
  const isSkipped = expected.step > 0 || (hadAnswer && expected.places.size === 0)
  return selector !== earlier && isSkipped ? [{ selector, gainers: [] }] : []
}

/** Returns an empty group for each part of a working name that gets more, and has no instance. */
function findEmptyShares(present: Answer, expected: Answer): readonly GainingGroup[] {
  if (present.places.size === 0) return []
  const percents = new Map(
    present.route?.split.map(({ selector, percent }) => [formatSelector(selector), percent]),
  )
  const served = new Set(expected.places.values().map(({ part }) => part))
  return (expected.route?.split ?? []).flatMap((share, part) => {
    const selector = formatSelector(share.selector)
    const hasGrown = share.percent > (percents.get(selector) ?? 0)
    return hasGrown && !served.has(part) ? [{ selector, gainers: [] }] : []
  })
}

/** Returns true if the split changes, and the instances of one of its parts get less traffic. */
function lowersShare(present: Answer, expected: Answer): boolean {
  if (JSON.stringify(present.route?.split) === JSON.stringify(expected.route?.split)) return false
  const parts = Map.groupBy(present.places, ([, { part }]) => part)
  return parts.values().some((members) => {
    const shareIn = ({ places }: Answer): number =>
      members.reduce((sum, [key]) => sum + (places.get(key)?.share ?? 0), 0)
    return isMore(shareIn(present), shareIn(expected))
  })
}

function hasGained(before: Answer, after: Answer, key: InstanceKey): boolean {
  const [earlier, place] = [before.places.get(key), after.places.get(key)]
  if (place === undefined || earlier === undefined) return place !== undefined
  return isMore(place.share, earlier.share) || isMore(place.shareInCluster, earlier.shareInCluster)
}

function isMore(share: number, other: number): boolean {
  return share > other + ROUNDING
}

function routeOf(service: RegistryService, label: NameLabel): Route | undefined {
  const routing = serviceRoutingOf(service)
  return label === undefined ? routing.route : routing.names.get(label)
}

/**
 * Returns the instances of a name's answer if it may fail open. Each member has its own setting
 * `dns.fail_open`, so only the service's policy can rule that out.
 */
function findFailOpenKeys(service: RegistryService, label: NameLabel): ReadonlySet<InstanceKey> {
  const route = routeOf(service, label)
  const chosen = route === undefined ? [] : trafficOf(service, route, true).chosen
  return new Set(chosen.map(({ key }) => key))
}

/** Plans an answer as DNS does. It never fails open, because only working instances have shares. */
export function planAnswer(service: RegistryService, label: NameLabel): Answer {
  const route = routeOf(service, label)
  if (route === undefined) return { route, step: -1, places: new Map() }
  const { chosen, plan } = trafficOf(service, route, false)
  const returned = plan.failOpen && !chosen.some(({ healthy }) => healthy) ? [] : chosen
  const weighted = applySplit(returned, plan)
  const total = weighted.reduce((sum, { weight }) => sum + weight, 0)
  const byCluster = sumWeights(weighted, ({ cluster }) => cluster)
  const byPart = sumWeights(weighted, (instance) => partOf(instance, plan))
  const places = weighted.map((instance): [InstanceKey, Place] => {
    const { key, weight, cluster } = instance
    const part = partOf(instance, plan)
    const shareInCluster = weight / (byCluster.get(cluster) ?? weight)
    const shareOfPart = (byPart.get(part) ?? 0) / total
    return [key, { share: weight / total, shareInCluster, part, shareOfPart }]
  })
  return { route, step: plan.step, places: new Map(places) }
}

function sumWeights<Key>(
  instances: readonly Instance[],
  keyOf: (instance: Instance) => Key,
): ReadonlyMap<Key, number> {
  const sums = new Map<Key, number>()
  for (const instance of instances)
    sums.set(keyOf(instance), (sums.get(keyOf(instance)) ?? 0) + instance.weight)
  return sums
}

function describePart({ route, step }: Answer, part: number): string {
  return formatSelector(route?.split[part]?.selector ?? route?.steps[step] ?? [])
}

/**
 * Returns a service in which some instances are healthy. An instance that an operator has marked
 * unhealthy stays so, because no check can bring it back.
 */
export function withHealthy(
  service: RegistryService,
  keys: ReadonlySet<InstanceKey> | 'all',
): RegistryService {
  const recovers = ({ key, healthy, down }: Instance): boolean =>
    !healthy && down !== 'operator' && (keys === 'all' || keys.has(key))
  const { list } = service.instances
  if (!list.some(recovers)) return service
  const health = { healthy: true, down: undefined, failure: undefined, pending: undefined }
  const instances = Array.from(list, (one) => (recovers(one) ? { ...one, ...health } : one))
  return { ...service, instances: Instances.of(instances) }
}
