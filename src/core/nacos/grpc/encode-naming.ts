import type { Millis } from '../../../kernel/brand.ts'
import {
  inClusters,
  isProtected,
  isReportedHealthy,
  preferredInstances,
  pageOfNames,
} from '../../registry/select.ts'
import type { Instance } from '../../registry/instance.ts'
import { groupedName, type Namespace, type RegistryService } from '../../registry/state.ts'
import { hostJson } from '../encode-instance.ts'
import { jsonString } from '../json.ts'
import { memoizeList, memoizeShortList, type EncodedList } from '../list-cache.ts'
import type { InstanceListQuery, ServicePageQuery } from '../parse-service.ts'
import { listedInstances } from '../../routing/listed-instances.ts'

/** Polling interval for gRPC clients, equal to Nacos' `defaultPushCacheMillis`. */
const CACHE_MS = 10_000

const tailOf = (isProtectedNow: boolean): string =>
  `,"checksum":"","allIPs":false,"allIps":false,` +
  `"reachProtectionThreshold":${isProtectedNow},"valid":true}`
const [TAIL, PROTECTED_TAIL] = [tailOf(false), tailOf(true)]

/**
 * Encodes a service's instance list for gRPC clients. `at` must increase with each state, because
 * Go and Python discard a list that is not newer than theirs.
 */
export function encodeServiceInfo(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
): string {
  const { head, tail } =
    service === undefined ? encode([], query, false) : cachedList(service, query)
  return `${head}${Math.trunc(at)}${tail}`
}

/** Like `encodeServiceInfo`, for a query, which clients repeat while the service is unchanged. */
export function encodeQueriedServiceInfo(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
): string {
  const isFiltered = query.healthyOnly || query.clustersText !== '' || query.isForBridge === true
  if (service === undefined || isFiltered) return encodeServiceInfo(service, query, at)
  const { head, tail } = memoizeShortList(service, () => cachedList(service, query))
  return `${head}${Math.trunc(at)}${tail}`
}

function cachedList(service: RegistryService, query: InstanceListQuery): EncodedList {
  const flags = `${query.healthyOnly ? 'h' : 'a'}${query.isForBridge ? 'b' : 'c'}`
  const variant = `grpc ${flags}${query.clustersText}`
  return memoizeList(service, variant, () => encodeService(service, query))
}

/**
 * Encodes a list by the rules of Nacos 2.x. Disabled instances are omitted. If the service was
 * created explicitly and its protect threshold is reached, all instances are reported as healthy.
 */
function encodeService(service: RegistryService, query: InstanceListQuery): EncodedList {
  const instances = listedInstances(service, query.isForBridge)
  const all = preferredInstances(inClusters(instances, query.clusters)).filter(isEnabled)
  const healthy = all.filter((instance) => instance.healthy)
  const { protectThreshold } = service.settings
  const isProtectedNow =
    service.declared && isProtected(healthy.length, all.length, protectThreshold)
  const isUp = (instance: Instance): boolean => isReportedHealthy(instance, isProtectedNow)
  const listed = query.healthyOnly ? all.filter(isUp) : all
  const grouped = groupedName(service.ref)
  const hosts = listed.map((instance) => hostJson(instance, grouped, isUp(instance)))
  return encode(hosts, query, isProtectedNow)
}

function isEnabled({ enabled }: Instance): boolean {
  return enabled
}

/**
 * Encodes the parts of an instance list that are the same for every request. Clients build their
 * cache key from `name` (without the group), `groupName` and `clusters` (exactly as requested). One
 * flag is sent under two spellings: `allIPs` for Java 2.x and Go, and `allIps` for Java 3.x and
 * Python.
 */
function encode(
  hosts: readonly string[],
  { ref, clustersText }: InstanceListQuery,
  isProtectedNow: boolean,
): EncodedList {
  return {
    head:
      `{"name":${jsonString(ref.name)},"groupName":${jsonString(ref.group)},` +
      `"clusters":${jsonString(clustersText)},"cacheMillis":${CACHE_MS},` +
      `"hosts":[${hosts.join(',')}],"lastRefTime":`,
    tail: isProtectedNow ? PROTECTED_TAIL : TAIL,
  }
}

/** Encodes the fields of the response to `ServiceListRequest`. Names have no group prefix. */
export function servicePageFields(
  namespace: Namespace | undefined,
  query: ServicePageQuery,
): string {
  const from = (query.pageNo - 1) * query.pageSize
  const page =
    namespace === undefined
      ? { names: [], count: 0 }
      : pageOfNames(namespace, query.group, from, from + query.pageSize)
  return `,"count":${page.count},"serviceNames":${JSON.stringify(page.names)}`
}
