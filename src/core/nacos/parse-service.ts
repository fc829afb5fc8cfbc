import { invalid } from '../../kernel/errors.ts'
import {
  parseClusterName,
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
  type ClusterName,
  type GroupName,
  type NamespaceId,
} from '../registry/ids.ts'
import { DEFAULT_SETTINGS, type ServiceRef, type ServiceSettings } from '../registry/state.ts'
import { parseJsonObject } from './json.ts'
import {
  optionalParam,
  parseDecimal,
  parseFlag,
  parseInteger,
  requiredParam,
  type RequestParams,
} from './params.ts'
import { parseMetadata, type MetadataLimits } from './parse-metadata.ts'
import { decodeFormText } from './percent-decode.ts'
import { ResultError } from './result.ts'
import * as messages from './error-messages.ts'

export function parseServiceRef(params: RequestParams): ServiceRef {
  const raw = requiredParam(params, 'serviceName')
  return serviceRefOf(optionalParam(params, 'namespaceId'), optionalParam(params, 'groupName'), raw)
}

/** Builds a service reference. If the name has a `group@@` prefix, `groupName` is ignored. */
export function serviceRefOf(namespaceId: string, groupName: string, raw: string): ServiceRef {
  const namespace = parseNamespaceId(namespaceId)
  const at = raw.indexOf('@@')
  if (at === -1) {
    return { namespace, group: parseGroupName(groupName), name: parseServiceName(raw) }
  }
  const name = raw.slice(at + 2)
  if (name === '' || name.includes('@@')) throw invalid(messages.SERVICE_NAME_FORM)
  if (at === 0) throw invalid(messages.GROUP_NAME_EMPTY)
  return { namespace, group: parseGroupName(raw.slice(0, at)), name: parseServiceName(name) }
}

/**
 * The service settings that POST and PUT /service accept. Cluster settings are changed through PUT
 * /cluster.
 */
type ParsedSettings = Omit<ServiceSettings, 'clusters'>

/** Parses the settings of POST /service. */
export function parseNewService(params: RequestParams, limits: MetadataLimits): ParsedSettings {
  const threshold = optionalParam(params, 'protectThreshold')
  return settingsOf(params, threshold === '' ? 0 : parseDecimal(threshold), limits)
}

/**
 * Parses the settings of PUT /service. The threshold is required, and other absent settings are
 * cleared.
 */
export function parseServiceUpdate(params: RequestParams, limits: MetadataLimits): ParsedSettings {
  return settingsOf(params, parseDecimal(requiredParam(params, 'protectThreshold')), limits)
}

function settingsOf(
  params: RequestParams,
  protectThreshold: number,
  limits: MetadataLimits,
): ParsedSettings {
  return {
    protectThreshold,
    metadata: parseMetadata(optionalParam(params, 'metadata'), limits),
    selector: parseSelector(optionalParam(params, 'selector')),
  }
}

/**
 * Parses a service selector. Some clients URL-encode it twice, so text that does not start with a
 * brace is decoded first.
 */
function parseSelector(raw: string): string {
  if (raw === '') return DEFAULT_SETTINGS.selector
  const fields = parseJsonObject(raw.startsWith('{') ? raw : decodeFormText(raw))
  const type = fields?.get('type')
  if (type === 'none') return DEFAULT_SETTINGS.selector
  if (type !== 'label') throw new ResultError(21006, messages.NO_SUCH_SELECTOR)
  const text = fields?.get('expression')
  const expression = typeof text === 'string' ? text : ''
  const labels = Array.from(expression.matchAll(LABEL), ([, label]) => label)
  return JSON.stringify({ type, expression, labels: [...new Set(labels)], contextType: 'CMDB' })
}

/**
 * Captures the label in a selector expression such as `CONSUMER.label.zone = PROVIDER.label.zone`.
 */
const LABEL = /\bCONSUMER\.label\.([\w-]+)/g

/** The query of GET /instance/list. */
export interface InstanceListQuery {
  readonly ref: ServiceRef
  /** The clusters to list. Empty means all. */
  readonly clusters: ReadonlySet<ClusterName>
  /**
   * The cluster list exactly as sent. It is echoed verbatim because it is part of the client's
   * cache key.
   */
  readonly clustersText: string
  readonly healthyOnly: boolean
  /** True if the client is a bridge, which also gets the verdict of DNS on each instance. */
  readonly isForBridge?: boolean
  /** True for a caller such as curl, which is no client library and may ignore `enabled`. */
  readonly isForScript?: boolean
  /** True if the client would copy its own entry of the list into its heartbeats. */
  readonly rebuildsHeartbeats?: boolean
  /** The server's `dns.fail_open`, which a routed list follows. Defaults to true. */
  readonly failOpen?: boolean
}

const ALL_CLUSTERS: ReadonlySet<ClusterName> = new Set()

/** Parses GET /instance/list. The name of the clusters parameter differs between API versions. */
export function parseListQuery(
  params: RequestParams,
  clustersParam: 'clusters' | 'clusterName' = 'clusters',
): InstanceListQuery {
  const ref = parseServiceRef(params)
  const healthyOnly = parseFlag(optionalParam(params, 'healthyOnly'), false)
  return listQueryOf(ref, optionalParam(params, clustersParam), healthyOnly)
}

export function listQueryOf(
  ref: ServiceRef,
  clustersText: string,
  healthyOnly: boolean,
): InstanceListQuery {
  return { ref, clusters: parseClusters(clustersText), clustersText, healthyOnly }
}

export function parseClusters(text: string): ReadonlySet<ClusterName> {
  if (text === '') return ALL_CLUSTERS
  const clusters = new Set<ClusterName>()
  for (const piece of text.split(',')) {
    const name = piece.trim()
    if (name !== '') clusters.add(parseClusterName(name))
  }
  return clusters
}

/** Returns the UDP port on which a 1.x client receives pushes, or undefined if it has none. */
export function parseUdpPort(params: RequestParams): number | undefined {
  const port = parseInteger(optionalParam(params, 'udpPort') || '0')
  return port > 0 && port < 65_536 ? port : undefined
}

/** The query of GET /service/list. */
export interface ServicePageQuery {
  readonly namespace: NamespaceId
  /** The group to list, or undefined for all groups (`groupName=*`). */
  readonly group: GroupName | undefined
  /** Page number, starting at 1. */
  readonly pageNo: number
  /** Names per page. Spring Cloud requests 2,147,483,647 names, and never a second page. */
  readonly pageSize: number
}

/** Parses GET /service/list. Without `defaults`, as in v1, the paging parameters are required. */
export function parseServicePageQuery(
  params: RequestParams,
  defaults?: Readonly<Record<'pageNo' | 'pageSize', number>>,
): ServicePageQuery {
  const read = (name: 'pageNo' | 'pageSize'): number =>
    defaults !== undefined && optionalParam(params, name) === ''
      ? defaults[name]
      : parseInteger(requiredParam(params, name))
  const pageNo = read('pageNo')
  const pageSize = read('pageSize')
  const group = optionalParam(params, 'groupName')
  return {
    namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
    group: group === '*' ? undefined : parseGroupName(group),
    ...clampServicePage(pageNo, pageSize),
  }
}

export function clampServicePage(
  pageNo: number,
  pageSize: number,
): Pick<ServicePageQuery, 'pageNo' | 'pageSize'> {
  return { pageNo: Math.max(pageNo, 1), pageSize: Math.max(pageSize, 0) }
}
