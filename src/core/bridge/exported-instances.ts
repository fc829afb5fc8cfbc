import { DRAIN_KEY, withoutClosed, type Instance } from '../registry/instance.ts'
import { instanceAddress } from './address.ts'
import { ORIGIN_KEY, isOnline, type RemoteInstance } from './remote-instance.ts'
import { routingOf, type Route } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { withoutDuplicates } from '../routing/duplicates.ts'
import { INSTANCE_STATUS, isTakenOut } from '../routing/instance-status.ts'
import { listedInstance, listedInstances } from '../routing/listed-instances.ts'
import { trafficOf, withShares } from '../routing/traffic.ts'
import { followsRouting } from '../routing/routed-list.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { withSplitWeights } from '../routing/split-weights.ts'

/** A local instance in the form in which it is registered in the remote registry. */
export type ExportedInstance = Omit<RemoteInstance, 'times' | 'persistent' | 'verdict'>

/**
 * Value of the `cairn.origin` metadata key on exported instances. Marks them in the remote registry
 * as coming from Cairn.
 */
const CAIRN = 'cairn'

export interface ExportInput {
  /** All local instances of the service. */
  readonly local: readonly Instance[]
  /** All instances of the service that the remote registry lists. */
  readonly remote: readonly RemoteInstance[]
  /** Addresses that this server currently exports to the remote registry. */
  readonly exported: ReadonlySet<string>
}

/**
 * Selects the local instances to register in the remote registry. Skips imported, disabled and
 * draining instances. Also skips instances that registered there themselves, to avoid listing them
 * twice, unless that registration has lapsed and the local instance is healthy.
 */
export function selectExports({
  local,
  remote,
  exported,
}: ExportInput): readonly ExportedInstance[] {
  const marked = new Set<string>()
  const unmarked = new Set<string>()
  const live = new Set<string>()
  for (const instance of remote) {
    const address = instanceAddress(instance)
    if (instance.metadata.has(ORIGIN_KEY)) marked.add(address)
    else {
      unmarked.add(address)
      if (instance.healthy || instance.persistent) live.add(address)
    }
  }
  const isRemoteOwned = (instance: Instance): boolean => {
    const address = instanceAddress(instance)
    // In Nacos 1 and Cairn, an edit of an export's metadata can remove the origin marker.
    const mayBeExport = exported.has(address) && !marked.has(address)
    if (instance.healthy) return live.has(address) && !mayBeExport
    return live.has(address) || (unmarked.has(address) && !mayBeExport)
  }
  const offered = local.filter((instance) => isLocalOrigin(instance) && !isTakenOut(instance))
  // The remote registry has one entry for each address, so a second would overwrite the first.
  return withoutDuplicates(offered)
    .filter((instance) => !isRemoteOwned(instance))
    .map(({ ip, port, cluster, weight, healthy, metadata }) => {
      const marks = new Map(metadata).set(ORIGIN_KEY, CAIRN)
      return { ip, port, cluster, weight, enabled: true, healthy, metadata: marks }
    })
}

/**
 * Returns the instances that Cairn's own Nacos clients get, so that the clients of the remote
 * registry follow the same routing. `isAlone` says that it lists nothing but this server's
 * exports for the service.
 */
export function exportableInstances(
  service: RegistryService,
  isAlone: boolean,
): readonly Instance[] {
  const { route } = routingOf(service.settings)
  if (route.isByRole) return markOtherRoles(service, route)
  if (!followsRouting(service)) return listedInstances(service)
  // A drain ends an export at once, so the routing must not count on a leaving instance.
  const traffic = trafficOf(withFinishedDrains(service), route, true)
  // The weights of a split go up to 9,973. Beside them, an instance that has registered in the
  // remote registry with a weight of 1 would get next to nothing.
  const weighs = route.split.length > 0 && isAlone
  const weights = weighs ? withSplitWeights(traffic.chosen, withShares(traffic)) : traffic.chosen
  // Only the weight is taken over. With its mark, a remote Cairn would restore the own weight.
  return Array.from(traffic.chosen, (instance, i) => {
    return { ...listedInstance(service, instance), weight: weights[i]?.weight ?? instance.weight }
  })
}

/**
 * Returns all instances of a service whose name routes by role. Those that the name does not return
 * ask to be drained, so that a remote Cairn omits them too.
 */
function markOtherRoles(service: RegistryService, route: Route): readonly Instance[] {
  const { excluded } = trafficOf(service, route, false).plan
  const open = [...withoutClosed(service.instances.list)]
  const takesTraffic = (instance: Instance): boolean =>
    instance.healthy &&
    (!excluded.has(instance) || excluded.get(instance) === INSTANCE_STATUS.DUPLICATE)
  const serving = new Set(open.filter(takesTraffic).map(instanceAddress))
  return open.flatMap((instance) => {
    const listed = listedInstance(service, instance)
    if (takesTraffic(instance)) return [listed]
    // If the name returns the address's other entry, this one must not drain the address.
    if (serving.has(instanceAddress(instance))) return []
    return [{ ...listed, metadata: new Map(listed.metadata).set(DRAIN_KEY, 'true') }]
  })
}

/** Returns the exports that ask for traffic, but that the remote registry's clients do not get. */
export function findUnlistedExports(
  exports: readonly ExportedInstance[],
  remote: readonly RemoteInstance[],
): readonly ExportedInstance[] {
  if (exports.length === 0) return exports
  const listed = new Set(remote.filter(isOnline).map(instanceAddress))
  return exports.filter(
    (instance) => instance.healthy && instance.weight > 0 && !listed.has(instanceAddress(instance)),
  )
}

/**
 * Returns the healthy instances of a Nacos that have the export marker, but are not among
 * `exports`. Nacos stores a console edit with all metadata, and applies it to the next registration
 * of the address. A Cairn, whose lists have verdicts, does not pass the marker on.
 */
export function findForeignMarks(
  exports: readonly ExportedInstance[],
  remote: readonly RemoteInstance[],
): readonly RemoteInstance[] {
  const own = new Set(exports.map(instanceAddress))
  return remote
    .filter(({ metadata, verdict }) => metadata.get(ORIGIN_KEY) === CAIRN && verdict === undefined)
    .filter((instance) => instance.healthy && !own.has(instanceAddress(instance)))
}

function isLocalOrigin({ copiedFrom, metadata }: Instance): boolean {
  return copiedFrom === undefined && !metadata.has(ORIGIN_KEY)
}

/** Returns true if two lists of exports would look identical in the remote registry. */
export function areSameExports(
  a: readonly ExportedInstance[],
  b: readonly ExportedInstance[],
): boolean {
  return a.length === b.length && a.map(exportKey).join() === b.map(exportKey).join()
}

/** Returns a string that is equal for instances that look identical in the remote registry. */
export function exportKey(instance: ExportedInstance): string {
  return JSON.stringify({ ...instance, metadata: [...instance.metadata] })
}
