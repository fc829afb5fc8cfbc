/** Reads namespaces, configs and services from the v1 or the v3 API of a Nacos server. */
import { asObjects, asObject, asString, type JsonObject } from '../../kernel/json.ts'
import { CairnError, type ErrorCode } from '../../kernel/errors.ts'
import { fetchAllPages, type Form } from './api-client.ts'
import { withStoredContent, type QueryContent } from './encrypted-configs.ts'
import {
  clusterForm,
  configForm,
  countHealthyEphemeral,
  instanceForms,
  namespaceForm,
  serviceForm,
  type RemoteConfigName,
  type RemoteServiceName,
} from './nacos-forms.ts'
import {
  undefinedIfNotFound,
  type NacosHttpReader,
  type NacosQueryParams,
} from './nacos-session.ts'
import type {
  RawCatalogService,
  RawCluster,
  RawConfigName,
  RawEnvelope,
  RawInstance,
  RawPage,
  RawServerState,
  RawService,
  RawServiceSummary,
  RawSubscriber,
  RawSubscriberList,
} from './nacos-responses.ts'
import type { Me } from '../../api/administration.ts'

/**
 * Page size for listing configs. It is small because the v1 API includes each config's content, up
 * to 1 MiB.
 */
const CONFIG_PAGE_SIZE = 20
/** Page size for listing the configs of a group that is known to hold only small ones. */
const SMALL_CONFIG_PAGE_SIZE = 500
const SERVICE_PAGE_SIZE = 100
/**
 * Page size for listing non-empty services. It is large because each page costs Nacos as much as
 * the whole list.
 */
const NON_EMPTY_PAGE_SIZE = 5_000
const INSTANCE_PAGE_SIZE = 500
/** The maximum number of subscribers that are fetched per service. */
const SUBSCRIBERS_MAX = 500
/** The smallest possible page request, used to read a list's total count. */
const COUNT_PAGE = { pageNo: 1, pageSize: 1 }

/** The Nacos 3 resource that a user must be able to read in order to list namespaces. */
export const NAMESPACE_LIST_RESOURCE = '/v3/admin/core/namespace'

export interface RemoteServiceDetail {
  readonly settings: Form
  readonly clusters: readonly Form[]
  /** All instances as the server lists them, including disabled ones, with their true health. */
  readonly hosts: readonly RawInstance[]
  /** The service's persistent instances. */
  readonly instances: readonly Form[]
  /** The number of healthy ephemeral instances. */
  readonly ephemeralCount: number
  /** The number of ephemeral instances, healthy or not. */
  readonly ephemeral: number
}

/** A service that has instances, with its instance counts. */
export interface NonEmptyService extends RemoteServiceName {
  readonly instances: number
  readonly healthy: number
}

/** Read access to a Nacos server's HTTP API, independent of the server's version. */
export interface NacosReadApi {
  /**
   * Lists the namespaces. Resolves to undefined if the server lacks this API, as a Nacos without
   * its console does. Nacos 3 denies the list to users without `NAMESPACE_LIST_RESOURCE`.
   */
  namespaces(): Promise<readonly Form[] | undefined>
  /**
   * Lists the configs of a namespace, optionally only those in `group`. Filtering by group uses
   * larger pages, so do so only if the group's configs are small.
   */
  configs(namespace: string, group?: string): Promise<readonly RemoteConfigName[]>
  /**
   * Lists the configs of a namespace without fetching their contents, if the server supports that.
   */
  configNames(namespace: string): Promise<readonly RemoteConfigName[]>
  countConfigs(namespace: string): Promise<number>
  /**
   * Returns a config with its stored content, or undefined if it does not exist. The HTTP API
   * decrypts `cipher-` configs, so their ciphertext is fetched with `queryContent`.
   */
  config(name: RemoteConfigName, queryContent?: QueryContent): Promise<Form | undefined>
  services(namespace: string): Promise<readonly NonEmptyService[]>
  countServices(namespace: string): Promise<number>
  /** Lists the services that have instances. Intended for frequent polling. */
  nonEmptyServices(namespace: string): Promise<readonly NonEmptyService[]>
  countNonEmptyServices(namespace: string): Promise<number>
  service(name: RemoteServiceName): Promise<RemoteServiceDetail | undefined>
  /** Lists the clients that subscribe to a service. */
  subscribers(name: RemoteServiceName): Promise<readonly RawSubscriber[]>
}

/** Detects the server's API version and returns a reader for it. Nacos 3 serves only the v3 API. */
export async function openNacos(server: NacosHttpReader): Promise<NacosReadApi> {
  // Prefer v1 if both exist, as in Cairn, where v1 offers more.
  const hasV3 = await hasPath(server, '/v3/admin/core/namespace/list')
  const usesV1 = !hasV3 || (await hasPath(server, '/v1/console/namespaces'))
  return usesV1 ? new NacosV1(server) : new NacosV3(server)
}

/**
 * Routes with a field that only Cairn returns. Every caller may read the first route, but a proxy
 * may pass on only the routes of Nacos.
 */
const CAIRN_MARKERS = [
  ['/cairn/v1/me', 'isAdmin' satisfies keyof Me],
  ['/v1/console/server/state', 'cairn_version' satisfies keyof RawServerState],
] as const
const TRANSIENT_CODES: ReadonlySet<ErrorCode> = new Set([
  'unavailable',
  'timeout',
  'limited',
  'overloaded',
])

/** Returns true if the server is a Cairn. Rejects if the server cannot tell at the moment. */
export async function isCairn(api: NacosReadApi, server: NacosHttpReader): Promise<boolean> {
  if (!(api instanceof NacosV1)) return false
  for (const [path, field] of CAIRN_MARKERS) {
    try {
      if (field in asObject(await server.read(path, {}))) return true
    } catch (error) {
      if (!(error instanceof CairnError) || TRANSIENT_CODES.has(error.code)) throw error
    }
  }
  return false
}

/** Returns true if the server has an API path, even if the caller is not permitted to read it. */
async function hasPath(server: NacosHttpReader, path: string): Promise<boolean> {
  try {
    await server.read(path, {})
    return true
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    if (error.code === 'permission_denied') return true
    return undefinedIfNotFound(error) !== undefined
  }
}

/** Reads from the v1 API of Nacos 1, Nacos 2 or Cairn. */
export class NacosV1 implements NacosReadApi {
  readonly #server: NacosHttpReader

  constructor(server: NacosHttpReader) {
    this.#server = server
  }

  async namespaces(): Promise<readonly Form[] | undefined> {
    const response = await this.#server
      .read('/v1/console/namespaces', {})
      .catch(undefinedIfNotFound)
    return response === undefined
      ? undefined
      : asObjects(asObject<RawEnvelope>(response).data).map(namespaceForm)
  }

  configs(tenant: string, group: string = ''): Promise<readonly RemoteConfigName[]> {
    const pageSize = group === '' ? CONFIG_PAGE_SIZE : SMALL_CONFIG_PAGE_SIZE
    const query = { search: 'accurate', dataId: '', group, tenant, pageSize }
    return fetchAllPages((pageNo) =>
      this.#server.read('/v1/cs/configs', { ...query, pageNo }),
    ).then((items) => items.map((item) => configName(tenant, item)))
  }

  configNames(tenant: string): Promise<readonly RemoteConfigName[]> {
    return this.#server.read('/v1/cs/history/configs', { tenant }).then(
      (response) => asObjects(response).map((item) => configName(tenant, item)),
      (error: unknown) => fallBackToPages(error, () => this.configs(tenant)),
    )
  }

  countConfigs(tenant: string): Promise<number> {
    const query = { search: 'accurate', dataId: '', group: '', tenant }
    return countSearched((page) => this.#server.read('/v1/cs/configs', { ...query, ...page }))
  }

  async config(name: RemoteConfigName, queryContent?: QueryContent): Promise<Form | undefined> {
    const response = await this.#server.read('/v1/cs/configs', { ...name, show: 'all' })
    if (response === undefined) return undefined
    return configForm(name, await withStoredContent(name, asObject(response), queryContent))
  }

  async services(namespace: string): Promise<readonly NonEmptyService[]> {
    const items = await fetchAllPages((pageNo) =>
      this.#page(namespace, { pageNo, pageSize: SERVICE_PAGE_SIZE }),
    )
    return items.map((item) => toNonEmptyService(namespace, item))
  }

  countServices(namespace: string): Promise<number> {
    return this.#page(namespace, COUNT_PAGE).then(totalOf)
  }

  async nonEmptyServices(namespace: string): Promise<readonly NonEmptyService[]> {
    const params = { pageSize: NON_EMPTY_PAGE_SIZE, hasIpCount: 'true' }
    const items = await fetchAllPages((pageNo) => this.#page(namespace, { ...params, pageNo }))
    return items.map((item) => toNonEmptyService(namespace, item))
  }

  countNonEmptyServices(namespace: string): Promise<number> {
    return this.#page(namespace, { ...COUNT_PAGE, hasIpCount: 'true' }).then(totalOf)
  }

  #page(namespaceId: string, params: NacosQueryParams): Promise<unknown> {
    const query = { withInstances: 'false', namespaceId, serviceNameParam: '', groupNameParam: '' }
    return this.#server.read('/v1/ns/catalog/services', { ...query, ...params })
  }

  async service(name: RemoteServiceName): Promise<RemoteServiceDetail | undefined> {
    const pending = this.#server.read('/v1/ns/catalog/service', { ...name })
    const response = await pending.catch(undefinedIfNotFound)
    if (response === undefined) return undefined
    const { service, clusters } = asObject<RawCatalogService>(response)
    return readService(name, asObject(service), asObjects(clusters), (clusterName) => {
      return this.#instances(name, clusterName)
    })
  }

  async subscribers(name: RemoteServiceName): Promise<readonly RawSubscriber[]> {
    const query = { ...name, pageNo: 1, pageSize: SUBSCRIBERS_MAX }
    const response = await this.#server.read('/v1/ns/service/subscribers', query)
    return asObjects(asObject<RawSubscriberList>(response).subscribers)
  }

  #instances(name: RemoteServiceName, clusterName: string): Promise<readonly RawInstance[]> {
    const query = { ...name, clusterName, pageSize: INSTANCE_PAGE_SIZE }
    return fetchAllPages((pageNo) => {
      return this.#server.read('/v1/ns/catalog/instances', { ...query, pageNo })
    })
  }
}

/** Reads from the v3 admin API of Nacos 3. */
class NacosV3 implements NacosReadApi {
  readonly #server: NacosHttpReader

  constructor(server: NacosHttpReader) {
    this.#server = server
  }

  async namespaces(): Promise<readonly Form[]> {
    return asObjects(await this.#data('core/namespace/list', {})).map(namespaceForm)
  }

  configs(tenant: string, groupName: string = ''): Promise<readonly RemoteConfigName[]> {
    const query = { search: 'accurate', dataId: '', groupName, namespaceId: idOf(tenant) }
    return this.#pages('cs/config/list', query).then((items) => {
      return items.map((item) => configName(tenant, item))
    })
  }

  configNames(tenant: string): Promise<readonly RemoteConfigName[]> {
    return this.#data('cs/history/configs', { namespaceId: idOf(tenant) }).then(
      (response) => asObjects(response).map((item) => configName(tenant, item)),
      (error: unknown) => fallBackToPages(error, () => this.configs(tenant)),
    )
  }

  countConfigs(tenant: string): Promise<number> {
    const query = { search: 'accurate', dataId: '', groupName: '', namespaceId: idOf(tenant) }
    return countSearched((page) => this.#data('cs/config/list', { ...query, ...page }))
  }

  async config(name: RemoteConfigName, queryContent?: QueryContent): Promise<Form | undefined> {
    const { tenant, group, dataId } = name
    const query = { namespaceId: idOf(tenant), groupName: group, dataId }
    const response = await this.#data('cs/config', query).catch(undefinedIfNotFound)
    if (response === undefined) return undefined
    return configForm(name, await withStoredContent(name, asObject(response), queryContent))
  }

  async services(namespace: string): Promise<readonly NonEmptyService[]> {
    const items = await this.#pages('ns/service/list', { namespaceId: idOf(namespace) })
    return items.map((item) => toNonEmptyService(namespace, item))
  }

  countServices(namespace: string): Promise<number> {
    return this.#data('ns/service/list', { namespaceId: idOf(namespace), ...COUNT_PAGE }).then(
      totalOf,
    )
  }

  async nonEmptyServices(namespace: string): Promise<readonly NonEmptyService[]> {
    const query = {
      namespaceId: idOf(namespace),
      pageSize: NON_EMPTY_PAGE_SIZE,
      ignoreEmptyService: 'true',
    }
    return (await this.#pages('ns/service/list', query)).map((item) =>
      toNonEmptyService(namespace, item),
    )
  }

  countNonEmptyServices(namespace: string): Promise<number> {
    const query = { namespaceId: idOf(namespace), ...COUNT_PAGE, ignoreEmptyService: 'true' }
    return this.#data('ns/service/list', query).then(totalOf)
  }

  async service(name: RemoteServiceName): Promise<RemoteServiceDetail | undefined> {
    const [groupName = '', serviceName = ''] = name.serviceName.split(/@@(.*)/s)
    const query = { namespaceId: idOf(name.namespaceId), groupName, serviceName }
    const response = await this.#data('ns/service', query).catch(undefinedIfNotFound)
    if (response === undefined) return undefined
    const clusters = asObjects(Object.values(asObject(asObject<RawService>(response).clusterMap)))
    // Without a cluster name Nacos 3 lists only the cluster DEFAULT.
    return readService(name, asObject(response), clusters, (clusterName) => {
      return this.#data('ns/instance/list', { ...query, clusterName })
    })
  }

  async subscribers({
    namespaceId,
    ...name
  }: RemoteServiceName): Promise<readonly RawSubscriber[]> {
    const [groupName = '', serviceName = ''] = name.serviceName.split(/@@(.*)/s)
    const query = { namespaceId: idOf(namespaceId), groupName, serviceName }
    const page = { pageNo: 1, pageSize: SUBSCRIBERS_MAX }
    const response = await this.#data('ns/service/subscribers', { ...query, ...page })
    return asObjects(asObject<RawPage>(response).pageItems)
  }

  #pages(path: string, query: NacosQueryParams): Promise<readonly JsonObject[]> {
    return fetchAllPages((pageNo) =>
      this.#data(path, { pageSize: SERVICE_PAGE_SIZE, ...query, pageNo }),
    )
  }

  async #data(path: string, query: NacosQueryParams): Promise<unknown> {
    return asObject<RawEnvelope>(await this.#server.read(`/v3/admin/${path}`, query)).data
  }
}

/**
 * Fetches the instances of each of a service's clusters, and returns them with the service and
 * cluster settings.
 */
async function readService(
  name: RemoteServiceName,
  settings: RawService,
  clusterSettings: readonly RawCluster[],
  listInstances: (clusterName: string) => Promise<unknown>,
): Promise<RemoteServiceDetail> {
  const clusters = clusterSettings.map((cluster) => clusterForm(name, cluster))
  const items: RawInstance[] = []
  for (const { clusterName = '' } of clusters) {
    // A cluster without instances is "not found".
    items.push(...asObjects(await listInstances(clusterName).catch(undefinedIfNotFound)))
  }
  const instances = instanceForms(name, items)
  return {
    settings: serviceForm(name, settings),
    clusters,
    hosts: items,
    instances,
    ephemeralCount: countHealthyEphemeral(items),
    ephemeral: items.length - instances.length,
  }
}

/**
 * Returns the total of a config search. Nacos decrypts each listed `cipher-` config, and with its
 * embedded database it does so without the data key, which can fail the request. A page beyond the
 * last one has the total too.
 */
async function countSearched(
  search: (page: NacosQueryParams) => Promise<unknown>,
): Promise<number> {
  const page = await search(COUNT_PAGE).catch((error: unknown) => {
    if (error instanceof CairnError && ['internal', 'unavailable'].includes(error.code)) {
      return search({ ...COUNT_PAGE, pageNo: 1_000_000 })
    }
    throw error
  })
  return totalOf(page)
}

/**
 * Falls back to a paged listing if the server cannot list all config names at once. Nacos before
 * 2.1.1 lacks that API, and Cairn limits its size.
 */
function fallBackToPages<T>(error: unknown, read: () => Promise<T>): Promise<T> {
  const isAbsent = error instanceof CairnError && !['unavailable', 'timeout'].includes(error.code)
  if (isAbsent && error.code !== 'permission_denied') return read()
  throw error
}

function configName(tenant: string, { dataId, group, groupName }: RawConfigName): RemoteConfigName {
  return { tenant, dataId: asString(dataId), group: asString(group) || asString(groupName) }
}

function toNonEmptyService(namespaceId: string, item: RawServiceSummary): NonEmptyService {
  return {
    namespaceId,
    serviceName: `${asString(item.groupName)}@@${asString(item.name)}`,
    instances: Number(item.ipCount),
    healthy: Number(item.healthyInstanceCount),
  }
}

/** Returns the total count of a list response, or NaN if it has none. */
export function totalOf(page: unknown): number {
  const { totalCount, count } = asObject<RawPage>(page)
  return Number(totalCount ?? count)
}

function idOf(namespace: string): string {
  return namespace === '' ? 'public' : namespace
}
