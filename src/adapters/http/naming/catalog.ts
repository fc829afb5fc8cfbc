import { slicePage } from '../../../core/config/search.ts'
import {
  serviceDetailJson,
  statusesJson,
  serviceSummaryJson,
  serviceWithInstancesJson,
} from '../../../core/nacos/encode-catalog.ts'
import { pageJson } from '../../../core/nacos/encode-config.ts'
import { hostJson } from '../../../core/nacos/encode-instance.ts'
import { encodeServiceNames, encodeServicePage } from '../../../core/nacos/encode-service.ts'
import {
  parseCatalogQuery,
  parseClusterPage,
  parseNamesQuery,
  parseServiceKey,
  type CatalogQuery,
} from '../../../core/nacos/parse-catalog.ts'
import { parseServicePageQuery, parseServiceRef } from '../../../core/nacos/parse-service.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import { inClusters } from '../../../core/registry/select.ts'
import { groupedName, type RegistryService } from '../../../core/registry/state.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply, type HttpReply } from '../messages/send.ts'
import { readsService } from '../auth-actions.ts'
import { NAMING_V1, NAMING_V2 } from './api-version.ts'
import { listedInstances } from '../../../core/routing/listed-instances.ts'
import { encodeRows } from '../../../core/nacos/encode-rows.ts'

/**
 * Returns the v1 catalog endpoints, used by the Nacos console and by tools that list all services.
 */
export function catalogEndpointsV1(deps: HttpDeps): readonly AnyEndpoint[] {
  const { naming } = deps
  const service = endpoint({
    route: 'GET /catalog/service',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: readsService,
    handle({ ref }, grant) {
      const existing = naming.find(grant)
      return existing === undefined
        ? NAMING_V1.serviceNotFound(ref)
        : rawJsonReply(serviceDetailJson(existing))
    },
  })
  const services = serviceListEndpoint(
    deps,
    '/catalog/services',
    (total, items, { withInstances: isFull }) => {
      const list = `[${items.join(',')}]`
      return rawJsonReply(isFull ? list : `{"count":${total},"serviceList":${list}}`)
    },
  )
  // Nacos members call this endpoint on each other.
  const statuses = endpoint({
    route: 'GET /instance/statuses',
    parse: ({ params }) => ({ ref: parseServiceKey(params) }),
    access: readsService,
    handle: (_input, grant) => rawJsonReply(statusesJson(naming.find(grant))),
  })
  return [service, clusterInstancesEndpoint(deps, 'list'), services, namesEndpoint(deps), statuses]
}

/**
 * Returns the endpoint that lists a cluster's instances, including disabled ones. v1 responds with
 * an error if there are none; v2 does not.
 */
export function clusterInstancesEndpoint(
  { naming }: HttpDeps,
  listKey: 'list' | 'instances',
): AnyEndpoint {
  const isV1 = listKey === 'list'
  return endpoint({
    route: 'GET /catalog/instances',
    parse: ({ params }) => parseClusterPage(params),
    access: readsService,
    handle({ ref, cluster, page }, grant) {
      const existing = naming.find(grant)
      if (isV1 && existing === undefined) return NAMING_V1.serviceNotFound(ref)
      const names = new Set(cluster === undefined ? [] : [cluster])
      const all = existing === undefined ? [] : listedInstances(existing)
      const { total, items } = slicePage(inClusters(all, names), page)
      if (isV1 && total === 0 && cluster !== undefined) {
        return NAMING_V1.failure(20004, texts.clusterIsNotFound(cluster), 404)
      }
      const hosts = items.map((instance) => hostJson(instance, groupedName(ref), instance.healthy))
      return (isV1 ? NAMING_V1 : NAMING_V2).wrap(
        `{"${listKey}":[${hosts.join(',')}],"count":${total}}`,
      )
    },
  })
}

/**
 * Returns the endpoint that lists service names. `expr` is matched as a substring, because a
 * client's regular expression could take unbounded time.
 */
function namesEndpoint({ catalog }: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'GET /service/names',
    parse: ({ params }) => parseNamesQuery(params),
    access: ({ namespace }) => ({ action: 'list', namespace, group: undefined }),
    async handle({ namespace, criteria, page }, grant) {
      const { items } = await catalog.names(grant, criteria, page)
      return rawJsonReply(encodeServiceNames(namespace, items))
    },
  })
}

/** Returns the v1 or v2 endpoint that lists one page of service names. */
export function serviceNamesEndpoint(
  { naming }: HttpDeps,
  listKey: 'doms' | 'services',
): AnyEndpoint {
  const [defaultPage, { wrap }] =
    listKey === 'doms' ? [undefined, NAMING_V1] : [{ pageNo: 1, pageSize: 20 }, NAMING_V2]
  return endpoint({
    route: 'GET /service/list',
    parse: ({ params }) => parseServicePageQuery(params, defaultPage),
    access: ({ namespace, group }) => ({ action: 'list', namespace, group }),
    handle: (query, grant) => wrap(encodeServicePage(naming.list(grant), query, listKey)),
  })
}

/** Returns the v3 endpoint that lists one page of services. */
export function serviceListEndpointV3(deps: HttpDeps): AnyEndpoint {
  return serviceListEndpoint(deps, '/service/list', (total, items, { page }) => {
    return NAMING_V2.wrap(pageJson(total, page, items))
  })
}

/** Returns an endpoint that lists services with either their instance counts or their instances. */
function serviceListEndpoint(
  { catalog }: HttpDeps,
  path: `/${string}`,
  wrap: (total: number, items: readonly string[], query: CatalogQuery) => HttpReply,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseCatalogQuery(params),
    access: ({ namespace }) => ({ action: 'list', namespace, group: undefined }),
    async handle(query, grant) {
      const { total, items } = await catalog.services(grant, query.criteria, query.page)
      return wrap(
        total,
        query.withInstances ? encodeWithInstances(items) : encodeRows(items, serviceSummaryJson),
        query,
      )
    },
  })
}

/** Maximum number of instances in a response that lists several services, about 3 MB. */
const INSTANCES_MAX = 10_000

/**
 * Serializes services with all their instances. Throws if the total exceeds `INSTANCES_MAX`, unless
 * there is only one service.
 */
export function encodeWithInstances(services: readonly RegistryService[]): readonly string[] {
  const count = services.reduce((sum, { instances }) => sum + instances.size, 0)
  if (count > INSTANCES_MAX && services.length > 1) {
    throw new CairnError('too_large', texts.tooManyInstances(count, INSTANCES_MAX))
  }
  // A page of one service cannot be made smaller.
  if (services.length === 1) return services.map(serviceWithInstancesJson)
  return encodeRows(services, serviceWithInstancesJson)
}
