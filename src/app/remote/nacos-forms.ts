import { ORIGIN_KEY } from '../../core/bridge/remote-instance.ts'
import { parsePath } from '../../core/registry/checkers/check-options.ts'
import { HIDDEN_VALUE, isSecretHeader } from '../../core/registry/checkers/secret-headers.ts'
import { asObjects, asObject, parseJson, asString } from '../../kernel/json.ts'
import { parseConfigType } from '../../core/nacos/parse-config.ts'
import type { Form } from './api-client.ts'
import { ROLE_KEY } from '../../core/routing/listed-instances.ts'
import type {
  RawChecker,
  RawCluster,
  RawConfig,
  RawConfigDetails,
  RawInstance,
  RawNamespace,
  RawSelector,
  RawService,
} from './nacos-responses.ts'
import { formatAddress } from '../../kernel/address.ts'

export interface RemoteConfigName {
  readonly tenant: string
  readonly group: string
  readonly dataId: string
}

export interface RemoteServiceName {
  readonly namespaceId: string
  /** The grouped service name, `GROUP@@NAME`. */
  readonly serviceName: string
}

/** Normalizes a namespace ID so that the public namespace is ''. The v3 API calls it `public`. */
export function toTenantId(namespace: unknown): string {
  const id = asString(namespace)
  return id === 'public' ? '' : id
}

/**
 * Converts a namespace read from Nacos to request parameters. Sets the parameter names of both the
 * create and the update API, which differ, so that the result works for either.
 */
export function namespaceForm({
  namespace,
  namespaceShowName,
  namespaceDesc,
}: RawNamespace): Form & { readonly namespace: string } {
  const id = toTenantId(namespace)
  return {
    namespace: id,
    customNamespaceId: id,
    namespaceName: asString(namespaceShowName) || id,
    namespaceShowName: asString(namespaceShowName) || id,
    namespaceDesc: asString(namespaceDesc),
  }
}

/** Builds the publish form for a config read from Nacos. Some fields have different names in v3. */
export function configForm(name: RemoteConfigName, json: RawConfig & RawConfigDetails): Form {
  const { content, type, desc, appName, configTags, use, effect, schema, encryptedDataKey } = json
  return {
    ...name,
    content: asString(content),
    type: parseConfigType(asString(type)),
    desc: asString(desc),
    appName: asString(appName),
    config_tags: asString(configTags).split(',').filter(Boolean).toSorted().join(','),
    use: asString(use),
    effect: asString(effect),
    schema: asString(schema),
    encryptedDataKey: asString(encryptedDataKey),
  }
}

export function serviceForm(name: RemoteServiceName, json: RawService): Form {
  const { type, expression } = asObject<RawSelector>(json.selector)
  const selector = type === 'label' ? { type, expression: asString(expression) } : { type: 'none' }
  return {
    ...name,
    protectThreshold: String(Number(json.protectThreshold ?? 0)),
    metadata: metadataOf(json),
    selector: JSON.stringify(selector),
  }
}

/**
 * Returns true if a service has a non-default protect threshold, metadata or selector. A service
 * with only defaults need not be created explicitly, because registering an instance creates it.
 */
export function hasSettings({ protectThreshold, metadata, selector }: Form): boolean {
  return protectThreshold !== '0' || metadata !== '{}' || selector !== '{"type":"none"}'
}

const DEFAULT_CHECKS = { checkPort: '80', useInstancePort4Check: 'true', metadata: '{}' }
const DEFAULT_CHECKER = '{"type":"TCP"}'

/**
 * Builds the form with a cluster's health check settings. Some fields have different names in v3.
 */
export function clusterForm(name: RemoteServiceName, json: RawCluster): Form {
  const { defaultCheckPort, healthyCheckPort = defaultCheckPort } = json
  const { useIPPort4Check, useInstancePortForCheck = useIPPort4Check } = json
  return {
    ...name,
    clusterName: asString(json.clusterName) || asString(json.name),
    checkPort: String(Number(healthyCheckPort ?? 80)),
    useInstancePort4Check: String(useInstancePortForCheck !== false),
    healthChecker: sortedJson(normalizeChecker(json.healthChecker ?? { type: 'TCP' })),
    metadata: metadataOf(json),
  }
}

/** Adds the leading slash to a check's path, as Cairn does when it stores the check. */
function normalizeChecker(checker: unknown): unknown {
  const path = parsePath(asObject<RawChecker>(checker).path)
  return path === undefined ? checker : { ...asObject(checker), path }
}

/** Hides the password and the secret headers in a cluster form, as Cairn does in its responses. */
export function withoutPassword(cluster: Form): Form {
  const { healthChecker = '' } = cluster
  const redacted = healthChecker.replace(/"pwd":"(?:[^"\\]|\\.)*"/, '"pwd":""')
  return { ...cluster, healthChecker: withHiddenHeaders(redacted) }
}

function withHiddenHeaders(healthChecker: string): string {
  const checker = asObject<{ readonly headers?: unknown }>(parseJson(healthChecker))
  if (typeof checker.headers !== 'string') return healthChecker
  const pieces = checker.headers.split('|').map((piece) => {
    const [, name = '', value = ''] = /^([^:]*):(.*)$/.exec(piece.trim()) ?? []
    return isSecretHeader([name, value]) ? `${name}:${HIDDEN_VALUE}` : piece
  })
  return sortedJson({ ...checker, headers: pieces.join('|') })
}

export function hasChecks(cluster: Form): boolean {
  const values = new Map(Object.entries(cluster))
  const isDefault = Object.entries(DEFAULT_CHECKS).every(
    ([name, text]) => values.get(name) === text,
  )
  return !isDefault || cluster.healthChecker !== DEFAULT_CHECKER
}

/**
 * Returns true if a Nacos cluster has health checks enabled, that is, its checker type is not
 * `NONE`.
 */
export function isChecked({ healthChecker = '' }: Form): boolean {
  return asObject<RawChecker>(parseJson(healthChecker)).type !== 'NONE'
}

/**
 * Converts a Nacos instance list to registration parameters, one set per persistent instance.
 * Ephemeral instances are omitted because their clients register them.
 */
export function instanceForms(name: RemoteServiceName, json: unknown): readonly Form[] {
  return asObjects<RawInstance>(json)
    .filter(({ ephemeral }) => ephemeral === false)
    .map((instance) => ({
      namespaceId: name.namespaceId,
      serviceName: name.serviceName,
      ip: asString(instance.ip),
      port: String(instance.port),
      clusterName: asString(instance.clusterName),
      ephemeral: 'false',
      weight: String(instance.weight),
      enabled: String(instance.enabled),
      healthy: String(instance.healthy !== false),
      metadata: instanceMetadataOf(instance),
    }))
}

/** Counts the healthy ephemeral instances in a Nacos instance list, except a bridge's exports. */
export function countHealthyEphemeral(json: unknown): number {
  return asObjects<RawInstance>(json).filter(({ ephemeral, healthy, metadata }) => {
    return ephemeral !== false && healthy === true && !(ORIGIN_KEY in asObject(metadata))
  }).length
}

/**
 * Returns the addresses of the ephemeral instances that are offline or have the weight 0. Nacos
 * does not push the former to subscribers, so only its admin lists show them, and a bridge cannot.
 */
export function listWithdrawnEphemeral(hosts: readonly RawInstance[]): readonly string[] {
  return hosts
    .filter(({ ephemeral, metadata }) => ephemeral !== false && !(ORIGIN_KEY in asObject(metadata)))
    .filter(({ enabled, weight }) => enabled === false || weight === 0)
    .map(({ ip, port }) => formatAddress(asString(ip), Number(port)))
}

function metadataOf({ metadata }: RawService | RawCluster): string {
  return sortedJson(metadata)
}

/** Omits the role, which a Cairn adds to the stored metadata in its lists. */
function instanceMetadataOf({ metadata }: RawInstance): string {
  const { [ROLE_KEY]: _role, ...stored } = asObject(metadata)
  return sortedJson(stored)
}

export function sortedJson(fields: unknown): string {
  const pairs = Object.entries(asObject(fields)).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return JSON.stringify(Object.fromEntries(pairs))
}
