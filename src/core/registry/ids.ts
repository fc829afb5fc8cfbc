import { isIPv4 } from '../../kernel/ip.ts'
import { invalid, type CairnError } from '../../kernel/errors.ts'
import type { ErrorReason } from '../../kernel/error-reasons.ts'
import type { Brand } from '../../kernel/brand.ts'
import type { Rng } from '../../kernel/rng.ts'
import { canonicalHost } from '../../kernel/address.ts'

export type NamespaceId = Brand<string, 'NamespaceId'>
export type GroupName = Brand<string, 'GroupName'>
export type ServiceName = Brand<string, 'ServiceName'>
export type ClusterName = Brand<string, 'ClusterName'>
/** An IP address or a host name, as its client spelled it. Compare hosts with `isSameHost`. */
export type Host = Brand<string, 'Host'>
export type Port = Brand<number, 'Port'>
/** An instance's weight, from 0 to 10,000. 0 means no traffic. */
export type Weight = Brand<number, 'Weight'>
/**
 * Identifies an instance within a service by address, port, cluster and kind (Nacos 1.x datum key).
 * The address comes first, so instances on one address sort together.
 */
export type InstanceKey = Brand<string, 'InstanceKey'>

/** Identifies a client connection to this member. Never reused. */
export type ConnectionId = Brand<string, 'ConnectionId'>

/** The configured name of a bridge to a remote registry. */
export type BridgeName = Brand<string, 'BridgeName'>

/** Parses a bridge name. Returns undefined if it is invalid. */
export function parseBridgeName(raw: string): BridgeName | undefined {
  return /^[a-z0-9][a-z0-9-]{0,31}$/.test(raw) ? (raw as BridgeName) : undefined
}

export function connectionId(text: string): ConnectionId {
  return text as ConnectionId
}

/** Returns the address in a connection ID, which has the form `TIME_ADDRESS_PORT` as in Nacos. */
export function connectionAddress(connection: ConnectionId | undefined): string | undefined {
  return connection?.split('_')[1]
}

export type InstanceKind = 'ephemeral' | 'persistent'

export const PUBLIC_NAMESPACE: NamespaceId = 'public' as NamespaceId
export const DEFAULT_GROUP: GroupName = 'DEFAULT_GROUP' as GroupName
export const DEFAULT_CLUSTER: ClusterName = 'DEFAULT' as ClusterName

/**
 * Returns Nacos' error for illegal characters in a parameter, verbatim including the trailing
 * newline.
 */
export function illegalCharacters(param: string, reason?: ErrorReason): CairnError {
  return invalid(
    `Param '${param}' is illegal, illegal characters should not appear in the param.\n`,
    { reason },
  )
}

function checkLength(param: string, value: string, max: number, reason?: ErrorReason): void {
  if (value.length <= max) return
  throw invalid(`Param '${param}' is illegal, the param length should not exceed ${max}.\n`, {
    reason,
  })
}

/** Returns a random UUID for a namespace created without an ID, as Nacos does. */
export function randomNamespaceId(rng: Rng): NamespaceId {
  const hex = Array.from({ length: 4 }, () => rng.u32().toString(16).padStart(8, '0')).join('')
  const parts = [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`]
  const variant = '89ab'[Number.parseInt(hex[16] ?? '0', 16) % 4]
  return [...parts, `${variant}${hex.slice(17, 20)}`, hex.slice(20)].join('-') as NamespaceId
}

/** Parses a namespace ID. The empty string means `public`. */
export function parseNamespaceId(raw: string): NamespaceId {
  if (raw === '' || raw === PUBLIC_NAMESPACE) return PUBLIC_NAMESPACE
  checkLength('namespaceId', raw, 64)
  if (!/^[\w-]+$/.test(raw)) throw illegalCharacters('namespaceId')
  return raw as NamespaceId
}

export function parseGroupName(raw: string): GroupName {
  if (raw === '' || raw === DEFAULT_GROUP) return DEFAULT_GROUP
  checkLength('group', raw, 128, 'bad_group_name')
  if (!/^[a-zA-Z0-9\-_:.]+$/.test(raw)) throw illegalCharacters('group', 'bad_group_name')
  return raw as GroupName
}

/**
 * Matches characters that are not allowed in service and host names: whitespace, CJK ideographs and
 * lone surrogates. A lone surrogate can arrive in JSON but cannot be stored as UTF-8.
 */
const ILLEGAL = /[\u4E00-\u9FA5\s\uD800-\uDFFF]/u

/**
 * Parses a service name without a group. Rejects whitespace, CJK ideographs, a leading `@`, and
 * `@@`.
 */
export function parseServiceName(raw: string): ServiceName {
  checkLength('serviceName', raw, 512, 'bad_service_name')
  if (raw === '' || raw.startsWith('@') || raw.includes('@@') || ILLEGAL.test(raw)) {
    throw illegalCharacters('serviceName', 'bad_service_name')
  }
  return raw as ServiceName
}

export function parseClusterName(raw: string): ClusterName {
  // Nearly all instances are in the default cluster, so share one string.
  if (raw === '' || raw === DEFAULT_CLUSTER) return DEFAULT_CLUSTER
  checkLength('cluster', raw, 64, 'bad_cluster_name')
  if (!/^[0-9a-zA-Z\-_]+$/.test(raw)) throw illegalCharacters('cluster', 'bad_cluster_name')
  return raw as ClusterName
}

export function parseHost(raw: string): Host {
  if (isIPv4(raw)) return raw as Host
  checkLength('ip', raw, 128, 'bad_host')
  if (raw === '' || ILLEGAL.test(raw)) throw illegalCharacters('ip', 'bad_host')
  if (/^[\d.]+$/.test(raw)) {
    const message = 'instance format invalid: Your IP address is spelled incorrectly'
    throw invalid(message, { reason: 'bad_host' })
  }
  return raw as Host
}

/** Maximum length of a port string, which may have leading zeros. */
const PORT_LENGTH_MAX = 40

export function parsePort(raw: string): Port {
  if (raw.length > PORT_LENGTH_MAX || !/^[+-]?\d+$/.test(raw)) {
    throw invalid(`For input string: "${raw}"`)
  }
  const n = Number(raw)
  if (n < 0 || n > 65_535) {
    throw invalid("Param 'port' is illegal, the value should be between 0 and 65535.\n")
  }
  // "-0" is 0, as in Java; JavaScript would keep the sign.
  return (n + 0) as Port
}

/** Validates a weight. Values in (0, 0.01) become 0.01, as in Nacos. */
export function parseWeight(raw: number): Weight {
  if (!(raw >= 0 && raw <= 10_000)) {
    throw invalid('instance format invalid: The weights range from 0.0 to 10000.0')
  }
  return (raw > 0 && raw < 0.01 ? 0.01 : raw) as Weight
}

/** Returns a weight that Cairn has derived from others, which may be outside the input range. */
export function computedWeight(value: number): Weight {
  return value as Weight
}

/**
 * Splits a `GROUP@@name` from the registry's own index. It was validated on entry, so is not
 * checked again.
 */
export function splitGroupedName(grouped: string): {
  readonly group: GroupName
  readonly name: ServiceName
} {
  const at = grouped.indexOf('@@')
  return { group: grouped.slice(0, at) as GroupName, name: grouped.slice(at + 2) as ServiceName }
}

export function instanceKey(
  kind: InstanceKind,
  ip: Host,
  port: Port,
  cluster: ClusterName,
): InstanceKey {
  return `${ip}#${port}#${cluster}#${kind === 'ephemeral' ? 'e' : 'p'}` as InstanceKey
}

/** Splits an instance key into its components. */
export function splitInstanceKey(key: InstanceKey): {
  readonly kind: InstanceKind
  readonly ip: Host
  readonly port: Port
  readonly cluster: ClusterName
} {
  // Parse from the end, because a hostname may contain `#`.
  const kindAt = key.lastIndexOf('#')
  const clusterAt = key.lastIndexOf('#', kindAt - 1)
  const portAt = key.lastIndexOf('#', clusterAt - 1)
  return {
    kind: key.endsWith('e') ? 'ephemeral' : 'persistent',
    ip: parseHost(key.slice(0, portAt)),
    port: parsePort(key.slice(portAt + 1, clusterAt)),
    cluster: parseClusterName(key.slice(clusterAt + 1, kindAt)),
  }
}

/** Returns only the port of an instance key. Faster than `splitInstanceKey` for bulk use. */
export function portOf(key: InstanceKey): number {
  const clusterAt = key.lastIndexOf('#', key.lastIndexOf('#') - 1)
  return Number(key.slice(key.lastIndexOf('#', clusterAt - 1) + 1, clusterAt))
}

/** Returns a string that is equal for keys that differ only in the spelling of the host. */
export function canonicalKey(key: InstanceKey): string {
  const clusterAt = key.lastIndexOf('#', key.lastIndexOf('#') - 1)
  const portAt = key.lastIndexOf('#', clusterAt - 1)
  return canonicalHost(key.slice(0, portAt)) + key.slice(portAt)
}

/** Checks the shape of a stored instance key. `splitInstanceKey` validates its components. */
export function parseInstanceKey(raw: string): InstanceKey {
  if (/#\d+#[^#]+#[ep]$/.test(raw)) return raw as InstanceKey
  throw invalid(`invalid instance key: ${raw.slice(0, 60)}`)
}
