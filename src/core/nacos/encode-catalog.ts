import { isProtected } from '../registry/select.ts'
import { withoutClosed, type Instance } from '../registry/instance.ts'
import { groupedName, type RegistryService } from '../registry/state.ts'
import { hostJson } from './encode-instance.ts'
import { clusterJson } from './encode-cluster.ts'
import { checkPortOf, clustersOf } from './encode-service.ts'
import { javaDouble, metadataJson, jsonString } from './json.ts'
import { memoizeList } from './list-cache.ts'
import { listedInstances } from '../routing/listed-instances.ts'
import { allRolesOf } from '../routing/imported-routes.ts'

/**
 * Cache of each service's JSON summary, since one catalog page may need 500 of them. Entries never
 * go stale, because service objects are immutable.
 */
const summaries = new WeakMap<RegistryService, string>()

/** Encodes a service's summary for the catalog list. */
export function serviceSummaryJson(service: RegistryService): string {
  const cached = summaries.get(service)
  if (cached !== undefined) return cached
  const fresh = encodeSummary(service)
  summaries.set(service, fresh)
  return fresh
}

function encodeSummary(service: RegistryService): string {
  const { ref, settings, instances } = service
  const { clusters } = instances
  const size = withoutClosed(instances.list).length
  const healthy =
    allRolesOf(service) === undefined
      ? instances.healthyCount
      : listedInstances(service).filter((instance) => instance.healthy).length
  const clusterCount = settings.clusters.size === 0 ? clusters.size : clustersOf(service).length
  return (
    `{"name":${jsonString(ref.name)},"groupName":${jsonString(ref.group)},` +
    `"clusterCount":${clusterCount},"ipCount":${size},` +
    `"healthyInstanceCount":${healthy},` +
    `"triggerFlag":"${isProtected(healthy, size, settings.protectThreshold)}"}`
  )
}

/** Encodes a service with all its instances for the catalog list. */
export function serviceWithInstancesJson(service: RegistryService): string {
  return memoizeList(service, 'catalog', () => ({ head: encodeAll(service), tail: '' })).head
}

function encodeAll(service: RegistryService): string {
  const { ref, settings } = service
  const grouped = groupedName(ref)
  const clusters = Array.from(
    Map.groupBy(listedInstances(service), ({ cluster }) => cluster),
    (entry) => {
      const [name, members] = entry
      const hosts = members.map((instance) => hostJson(instance, grouped, instance.healthy))
      return `${jsonString(name)}:{"hosts":[${hosts.join(',')}]}`
    },
  )
  return (
    `{"serviceName":${jsonString(ref.name)},"groupName":${jsonString(ref.group)},` +
    `"clusterMap":{${clusters.join(',')}},"metadata":${metadataJson(settings.metadata)}}`
  )
}

/** Encodes the response of GET /catalog/service. */
export function serviceDetailJson(service: RegistryService): string {
  const { ref, settings } = service
  const clusters = clustersOf(service).map(
    (name) =>
      `{"serviceName":${jsonString(groupedName(ref))},"name":${jsonString(name)},` +
      `${clusterJson(name, settings)},${portsJson(checkPortOf(settings, name))}}`,
  )
  return (
    `{"service":{"name":${jsonString(ref.name)},"groupName":${jsonString(ref.group)},` +
    `"protectThreshold":${javaDouble(settings.protectThreshold)},"selector":${settings.selector},` +
    `"metadata":${metadataJson(settings.metadata)}},"clusters":[${clusters.join(',')}]}`
  )
}

function portsJson(checkPort: number | undefined): string {
  const port = checkPort ?? 80
  return `"defaultPort":80,"defaultCheckPort":${port},"useIPPort4Check":${checkPort === undefined}`
}

/**
 * Encodes the response of PUT and DELETE /instance/metadata/batch. Each instance is listed as
 * `ip:port:unknown:cluster:kind`, where `unknown` is Nacos' site name.
 */
export function updatedJson(changed: readonly Instance[]): string {
  const keys = changed.map(({ ip, port, cluster, kind }) => {
    return `${ip}:${port}:unknown:${cluster}:${kind === 'persistent' ? 'persist' : 'ephemeral'}`
  })
  return `{"updated":${JSON.stringify(keys)}}`
}

/** Encodes the response of GET /instance/statuses. */
export function statusesJson(service: RegistryService | undefined): string {
  const all = service === undefined ? [] : listedInstances(service)
  const ips = all.map(({ ip, port, healthy }) => `${ip}:${port}_${healthy}`)
  return `{"ips":${JSON.stringify(ips)}}`
}
