import type { PageQuery } from '../config/search.ts'
import {
  parseClusterName,
  parseNamespaceId,
  type ClusterName,
  type NamespaceId,
} from '../registry/ids.ts'
import type { ServiceRef } from '../registry/state.ts'
import { optionalParam, parseFlag, requiredParam, type RequestParams } from './params.ts'
import { parsePageParams } from './parse-search.ts'
import { parseServiceRef } from './parse-service.ts'

/** A search for services in the catalog. */
export interface CatalogQuery {
  readonly namespace: NamespaceId
  readonly criteria: {
    readonly group: string
    readonly name: string
    readonly isBusy: boolean
    readonly ignoresCase: boolean
  }
  readonly page: PageQuery
  /** Whether to include the instances rather than only their counts. */
  readonly withInstances: boolean
}

/**
 * Parses a search of the service catalog. Either `hasIpCount` (v1) or `ignoreEmptyService` (v3)
 * omits services without instances. The `ignoreCase` parameter is a Cairn extension.
 */
export function parseCatalogQuery(params: RequestParams): CatalogQuery {
  const withInstances = parseFlag(optionalParam(params, 'withInstances'), false)
  return {
    namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
    criteria: {
      group: optionalParam(params, 'groupNameParam'),
      name: optionalParam(params, 'serviceNameParam'),
      isBusy:
        parseFlag(optionalParam(params, 'hasIpCount'), false) ||
        parseFlag(optionalParam(params, 'ignoreEmptyService'), false),
      ignoresCase: parseFlag(optionalParam(params, 'ignoreCase'), false),
    },
    page: parsePageParams(params, 100),
    withInstances,
  }
}

/** Parses GET /service/names, which lists all names that contain `expr`. */
export function parseNamesQuery(params: RequestParams): Omit<CatalogQuery, 'withInstances'> {
  return {
    namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
    criteria: { group: '', name: optionalParam(params, 'expr'), isBusy: false, ignoresCase: false },
    page: { pageNo: 1, pageSize: Number.MAX_SAFE_INTEGER },
  }
}

/** Selects one page of a cluster's instances, or of all clusters if `cluster` is undefined. */
export interface ClusterPageQuery {
  readonly ref: ServiceRef
  readonly cluster: ClusterName | undefined
  readonly page: PageQuery
}

export function parseClusterPage(params: RequestParams): ClusterPageQuery {
  const cluster = optionalParam(params, 'clusterName')
  return {
    ref: parseServiceRef(params),
    cluster: cluster === '' ? undefined : parseClusterName(cluster),
    page: parsePageParams(params, 100),
  }
}

/**
 * Parses the `key` parameter, `namespace##GROUP@@name`. The namespace defaults to the public one.
 */
export function parseServiceKey(params: RequestParams): ServiceRef {
  const key = requiredParam(params, 'key')
  const at = key.indexOf('##')
  return parseServiceRef(
    new Map([
      ['serviceName', key.slice(at === -1 ? 0 : at + 2)],
      ['namespaceId', at === -1 ? '' : key.slice(0, at)],
    ]),
  )
}
