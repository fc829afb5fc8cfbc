/** Compares a service with its `min_healthy`, for the guard and for the status. */
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { parseWeight } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import { POLICY_KEYS, readPolicy } from '../registry/policy-keys.ts'
import type { RegistryService } from '../registry/state.ts'
import { asWorking, withFinishedDrains } from './impact.ts'
import { serviceRoutingOf } from './imported-routes.ts'
import { isInService } from './instance-status.ts'
import { trafficOf } from './traffic.ts'

/** A weight of 0 takes an instance out as a drain does. */
const FULL_WEIGHT = parseWeight(1)

export type Place = Pick<Instance, 'ip' | 'port'>

export interface Shortfall {
  /** The healthy instances that get traffic. */
  readonly healthy: number
  readonly required: number
}

export function hasMinHealthy({ settings }: Pick<RegistryService, 'settings'>): boolean {
  return settings.metadata.has(POLICY_KEYS.min_healthy.key)
}

/**
 * Returns undefined if a service has enough instances in traffic. `listRemembered` returns the
 * drained instances whose applications have stopped.
 */
export function findShortfall(
  service: RegistryService,
  listRemembered: () => readonly Place[],
): Shortfall | undefined {
  const minimum = readPolicy(service.settings.metadata, POLICY_KEYS.min_healthy)
  if (minimum === undefined) return undefined
  const required = minimum.isPercentage
    ? Math.ceil((minimum.value * countIntended(service, listRemembered())) / 100)
    : minimum.value
  const healthy = countInTraffic(service)
  return healthy < required ? { healthy, required } : undefined
}

/** Counts the healthy instances that a service's own name returns once its drains are finished. */
export function countInTraffic(service: RegistryService): number {
  return listServing(withFinishedDrains(service)).length
}

/**
 * Counts the instances of which a percentage is taken: those that would be in traffic if all were
 * healthy and in service. An idle colour or a standby would otherwise keep a service below
 * its minimum for ever, and each drain would lower the minimum for the next one.
 */
function countIntended(service: RegistryService, remembered: readonly Place[]): number {
  const { list } = service.instances
  const stopped = new Set(remembered.map(addressOf)).difference(new Set(list.map(addressOf)))
  const working = Array.from(list, (one) => ({
    ...asWorking(one),
    weight: one.weight || FULL_WEIGHT,
  }))
  const instances = Instances.of(working)
  return listServing({ ...service, instances }).length + stopped.size
}

/** A database's own name returns only its primary, so all of its servers count. */
function listServing(service: RegistryService): readonly Instance[] {
  const { route } = serviceRoutingOf(service)
  const offered = route.isByRole ? service.instances.list : trafficOf(service, route, false).chosen
  return offered.filter((instance) => instance.healthy && isInService(instance))
}

function addressOf({ ip, port }: Place): string {
  return formatAddress(canonicalHost(ip), port)
}
