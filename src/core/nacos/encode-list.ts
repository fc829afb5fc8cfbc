import type { Millis } from '../../kernel/brand.ts'
import { inClusters } from '../registry/select.ts'
import { groupedName, type RegistryService } from '../registry/state.ts'
import { hostJson } from './encode-instance.ts'
import { metadataJson, jsonString } from './json.ts'
import { memoizeList, type EncodedList, type ListParts } from './list-cache.ts'
import type { InstanceListQuery } from './parse-service.ts'
import { listedInstances } from '../routing/listed-instances.ts'
import { encodeClientHosts, listVariantOf } from './client-list.ts'

/**
 * Encodes the response of GET /instance/list, with the fields of both Nacos 1.x and 2.x. An unknown
 * service yields an empty list, never an error. `at` is a wall-clock time that must not go
 * backwards, because clients order responses by it. `cacheMs` is the clients' polling interval.
 */
export function encodeInstanceList(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
  cacheMs: Millis,
): string {
  const [before, list, after] = encodeInstanceListParts(service, query, at, cacheMs, true)
  return before + list.head + after
}

/** Returns the text of `encodeInstanceList` in parts, so that the cached hosts are not copied. */
export function encodeInstanceListParts(
  service: RegistryService | undefined,
  query: InstanceListQuery,
  at: Millis,
  cacheMs: Millis,
  isV1: boolean,
): ListParts {
  const list =
    service === undefined ? encode([], '{}', query, false) : cachedList(service, query, isV1)
  return ['{"hosts":', list, `,"cacheMillis":${cacheMs},"lastRefTime":${at}${list.tail}`]
}

/** Encodes only the hosts array of an instance list, as v3 returns it to clients. */
export function encodeHosts(
  service: RegistryService | undefined,
  query: InstanceListQuery,
): ListParts {
  return [
    '',
    service === undefined ? { head: '[]', tail: '' } : cachedList(service, query, false),
    '',
  ]
}

/** Encodes the hosts array for operators, with disabled instances and with the actual health. */
export function encodeOperatorHosts(service: RegistryService, query: InstanceListQuery): ListParts {
  const list = memoizeList(service, `operator ${query.healthyOnly} ${query.clustersText}`, () => {
    const all = inClusters(listedInstances(service), query.clusters)
    const listed = query.healthyOnly ? all.filter(({ healthy }) => healthy) : all
    const grouped = groupedName(service.ref)
    const hosts = listed.map((instance) => hostJson(instance, grouped, instance.healthy))
    return { head: `[${hosts.join(',')}]`, tail: '' }
  })
  return ['', list, '']
}

function cachedList(
  service: RegistryService,
  query: InstanceListQuery,
  isV1: boolean,
): EncodedList {
  const flags = `${query.healthyOnly ? 'h' : 'a'}${listVariantOf(service, query)}`
  return memoizeList(service, `${isV1 ? 1 : 2}${flags}${query.clustersText}`, () => {
    const { hosts, isProtectedNow } = encodeClientHosts(service, query, isV1 ? 'v1' : 'v2')
    return encode(hosts, metadataJson(service.settings.metadata), query, isProtectedNow)
  })
}

/**
 * Encodes the parts of an instance list that are the same for every request. `name` and `clusters`
 * echo the query, because clients use them as their cache key.
 */
function encode(
  hosts: readonly string[],
  metadata: string,
  { ref, clustersText }: InstanceListQuery,
  isProtectedNow: boolean,
): EncodedList {
  const grouped = jsonString(groupedName(ref))
  return {
    // Only the hosts, so that v3 can reuse them.
    head: `[${hosts.join(',')}]`,
    tail:
      `,"name":${grouped},"groupName":${jsonString(ref.group)},` +
      `"clusters":${jsonString(clustersText)},` +
      `"checksum":"","allIPs":false,"reachProtectionThreshold":${isProtectedNow},` +
      `"valid":true,"dom":${grouped},"useSpecifiedURL":false,"env":"","metadata":${metadata}}`,
  }
}
