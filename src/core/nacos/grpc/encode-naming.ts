import type { Millis } from '../../../kernel/brand.ts'
import { pageOfNames } from '../../registry/select.ts'
import type { Namespace, RegistryService } from '../../registry/state.ts'
import { encodeClientHosts, listVariantOf } from '../client-list.ts'
import { jsonString } from '../json.ts'
import { memoizeList, memoizeShortList, type EncodedList, type ListParts } from '../list-cache.ts'
import type { InstanceListQuery, ServicePageQuery } from '../parse-service.ts'
import { rejectsNacos3Fields } from '../user-agent.ts'
import { encodeRows } from '../encode-rows.ts'

/** Polling interval for gRPC clients, equal to Nacos' `defaultPushCacheMillis`. */
const CACHE_MS = 10_000

const NACOS_3_FIELD = '"allIps":false,'

const tailOf = (isProtectedNow: boolean): string =>
  `,"checksum":"","allIPs":false,${NACOS_3_FIELD}` +
  `"reachProtectionThreshold":${isProtectedNow},"valid":true}`
const TAIL = tailOf(false)
const PROTECTED_TAIL = tailOf(true)

/**
 * Encodes a service's instance list for gRPC clients. `at` must increase with each state, because
 * Go and Python discard a list that is not newer than theirs.
 */
export function encodeServiceInfo(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
): string {
  const [, list, after] = encodeServiceInfoParts(service, query, at)
  return list.head + after
}

/** Returns the text of `encodeServiceInfo` in parts, so that the cached hosts are not copied. */
export function encodeServiceInfoParts(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
): ListParts {
  return stampList(
    service === undefined ? encode([], query, false) : cachedList(service, query),
    at,
  )
}

function stampList(list: EncodedList, at: Millis): ListParts {
  return ['', list, `${Math.trunc(at)}${list.tail}`]
}

/** Like `encodeServiceInfoParts`, for a query, which clients repeat for an unchanged service. */
export function encodeQueriedServiceInfo(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
): ListParts {
  const isFiltered = query.healthyOnly || query.clustersText !== '' || query.isForBridge === true
  if (service === undefined || isFiltered) return encodeServiceInfoParts(service, query, at)
  return stampList(
    memoizeShortList(service, () => cachedList(service, query)),
    at,
  )
}

function cachedList(service: RegistryService, query: InstanceListQuery): EncodedList {
  const flags = `${query.healthyOnly ? 'h' : 'a'}${listVariantOf(service, query)}`
  const variant = `grpc ${flags}${query.clustersText}`
  return memoizeList(service, variant, () => {
    const { hosts, isProtectedNow } = encodeClientHosts(service, query, 'grpc')
    return encode(hosts, query, isProtectedNow)
  })
}

/** Removes from an encoded list, or its last part, a field that the client is known to reject. */
export function adaptServiceInfo(info: string, agent: string): string {
  if (!rejectsNacos3Fields(agent)) return info
  const at = info.lastIndexOf(NACOS_3_FIELD)
  return info.slice(0, at) + info.slice(at + NACOS_3_FIELD.length)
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
  return `,"count":${page.count},"serviceNames":[${encodeRows(page.names, jsonString).join(',')}]`
}
