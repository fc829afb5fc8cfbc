import {
  inClusters,
  isProtected,
  isReportedHealthy,
  preferredInstances,
} from '../registry/select.ts'
import { groupedName, type RegistryService } from '../registry/state.ts'
import { listedInstances } from '../routing/listed-instances.ts'
import { hostJson } from './encode-instance.ts'
import type { InstanceListQuery } from './parse-service.ts'

/**
 * Encodes the enabled instances that a client gets. If the protect threshold is reached, they are
 * reported as healthy. Nacos 1.x counts disabled instances towards the ratio and protects every
 * service, while later versions protect only a service that was created or updated explicitly.
 * The default threshold of 0 never applies to a healthy-only query, as gateways send it.
 */
export function encodeClientHosts(
  service: RegistryService,
  { clusters, healthyOnly, isForBridge }: InstanceListQuery,
  isV1: boolean,
): { readonly hosts: readonly string[]; readonly isProtectedNow: boolean } {
  const all = preferredInstances(inClusters(listedInstances(service, isForBridge), clusters))
  const enabled = all.filter((instance) => instance.enabled)
  const counted = isV1 ? all : enabled
  const healthy = counted.reduce((count, instance) => count + (instance.healthy ? 1 : 0), 0)
  const { protectThreshold } = service.settings
  const hasThreshold = healthyOnly ? protectThreshold > 0 : isV1 || service.declared
  const isProtectedNow = hasThreshold && isProtected(healthy, counted.length, protectThreshold)
  const listed = healthyOnly
    ? enabled.filter((each) => isReportedHealthy(each, isProtectedNow))
    : enabled
  const grouped = groupedName(service.ref)
  const hosts = listed.map((each) =>
    hostJson(each, grouped, isReportedHealthy(each, isProtectedNow)),
  )
  return { hosts, isProtectedNow }
}
