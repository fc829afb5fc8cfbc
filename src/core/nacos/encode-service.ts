import { checkerOf } from '../registry/clusters.ts'
import type { ClusterName, NamespaceId } from '../registry/ids.ts'
import { pageOfNames } from '../registry/select.ts'
import {
  EMPTY_NAMESPACE,
  type Namespace,
  type RegistryService,
  type ServiceSettings,
} from '../registry/state.ts'
import { byCodePoint } from '../registry/apply-changes.ts'
import { clusterJson } from './encode-cluster.ts'
import { javaDouble, metadataJson, jsonString } from './json.ts'
import type { ServicePageQuery } from './parse-service.ts'
import { encodeRows } from './encode-rows.ts'

/** Encodes the response of GET /service. Unlike in other responses, `name` has no group prefix. */
export function encodeServiceV1(service: RegistryService): string {
  const { ref, settings } = service
  const clusters = clustersOf(service).map((name) => {
    return `{"name":${jsonString(name)},${clusterJson(name, settings)}}`
  })
  return (
    `{"name":${jsonString(ref.name)},"groupName":${jsonString(ref.group)},` +
    `"namespaceId":${jsonString(ref.namespace)},` +
    `"protectThreshold":${javaDouble(settings.protectThreshold)},` +
    `"metadata":${metadataJson(settings.metadata)},"selector":${settings.selector},` +
    `"clusters":[${clusters.join(',')}]}`
  )
}

export function encodeServiceV2(service: RegistryService): string {
  return encodeWithClusterMap(service, () => '')
}

export function encodeServiceV3(service: RegistryService): string {
  return encodeWithClusterMap(service, (name) => {
    const port = checkPortOf(service.settings, name)
    return `,"healthyCheckPort":${port ?? 80},"useInstancePortForCheck":${port === undefined}`
  })
}

/** Returns the port at which a cluster's instances are checked, or undefined for their own. */
export function checkPortOf(settings: ServiceSettings, name: ClusterName): number | undefined {
  const { checker, checkPort } = checkerOf(settings, name)
  return checker.port ?? checkPort
}

/**
 * Encodes the response of GET /service for v2 and v3, which name the namespace field differently.
 */
function encodeWithClusterMap(
  service: RegistryService,
  portFields: (name: ClusterName) => string,
): string {
  const { ref, settings, instances } = service
  const clusters = clustersOf(service).map(
    (name) =>
      `${jsonString(name)}:{"clusterName":${jsonString(name)},` +
      `${clusterJson(name, settings)}${portFields(name)},"hosts":null}`,
  )
  const isPersistent =
    instances.size > 0 && instances.list.every((instance) => instance.kind === 'persistent')
  return (
    `{"namespace":${jsonString(ref.namespace)},"namespaceId":${jsonString(ref.namespace)},` +
    `"serviceName":${jsonString(ref.name)},"groupName":${jsonString(ref.group)},` +
    `"clusterMap":{${clusters.join(',')}},"metadata":${metadataJson(settings.metadata)},` +
    `"protectThreshold":${javaDouble(settings.protectThreshold)},"selector":${settings.selector},` +
    `"ephemeral":${!isPersistent}}`
  )
}

export function clustersOf(service: RegistryService): readonly ClusterName[] {
  const { settings, instances } = service
  return [...new Set([...settings.clusters.keys(), ...instances.clusters])].sort(byCodePoint)
}

/** Encodes the response of GET /service/list: one page of sorted names and the total count. */
export function encodeServicePage(
  namespace: Namespace = EMPTY_NAMESPACE,
  query: ServicePageQuery,
  listField: 'doms' | 'services' = 'doms',
): string {
  const from = (query.pageNo - 1) * query.pageSize
  const { names, count } = pageOfNames(namespace, query.group, from, from + query.pageSize)
  return `{"${listField}":[${encodeRows(names, jsonString).join(',')}],"count":${count}}`
}

/**
 * Encodes the response of GET /service/names, keyed by namespace. `count` is the number of
 * namespaces.
 */
export function encodeServiceNames(namespace: NamespaceId, grouped: readonly string[]): string {
  if (grouped.length === 0) return '{"services":{},"count":0}'
  const names = encodeRows(grouped, (name) => jsonString(name.slice(name.indexOf('@@') + 2)))
  return `{"services":{${jsonString(namespace)}:[${names.join(',')}]},"count":1}`
}

export const SELECTOR_TYPES = '["label","none"]'
