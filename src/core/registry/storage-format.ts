import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import { detach, intern } from '../../kernel/intern.ts'
import { loadChecker, storedChecker } from './checkers/stored-checker.ts'
import { NO_CLUSTERS, type Clusters, type ServiceClusterSettings } from './clusters.ts'
import {
  connectionId,
  parseBridgeName,
  parseClusterName,
  parseGroupName,
  parseInstanceKey,
  parseNamespaceId,
  parsePort,
  parseServiceName,
  parseWeight,
  splitInstanceKey,
  type ClusterName,
  type InstanceKey,
} from './ids.ts'
import { isObject, requireNumber, parseRecordJson, readPairs } from '../../kernel/json.ts'
import { readFailure } from './check-failures.ts'
import { parseLeaseTimes } from './lease-times.ts'
import {
  NO_METADATA,
  type Drain,
  type Instance,
  type Metadata,
  type Override,
  type Registration,
} from './instance.ts'
import {
  overriddenValues,
  readOverridableFields,
  remainingOverride,
  readExpiries,
} from './override.ts'
import { readOwners } from './owners.ts'
import { readAddressOverrides } from './rules/former/address-overrides.ts'
import { readFormerForms, withFormerForms } from './rules/former/instance-record.ts'
import type { ServiceRef, ServiceSettings } from './state.ts'

// Storage format of services and instances. Keys are human-readable paths that etcd can list by
// prefix, and values are JSON. Decoding starts from a copy of the record at each level, so fields
// written by a newer version are preserved.

export const SERVICE_PREFIX = 'service/'
export const INSTANCE_PREFIX = 'instance/'

/** Upper bounds for the configurable metadata limits of one instance. */
export const METADATA_KEYS_MAX = 10_000
export const METADATA_BYTES_MAX: number = 2 ** 20
/** JSON overhead of one metadata pair: four quotes, two brackets and two commas. */
const PAIR_BYTES = 8
/**
 * Bytes allowed for everything in a stored instance record other than its metadata, such as names
 * and overrides.
 */
const REST_BYTES = 262_144
/**
 * Maximum size of a stored instance record, including its key. Assumes that JSON escaping at most
 * doubles the metadata, which holds because characters with longer escapes are rejected.
 */
export const INSTANCE_RECORD_BYTES_MAX: number =
  2 * METADATA_BYTES_MAX + PAIR_BYTES * METADATA_KEYS_MAX + REST_BYTES

export function serviceRecordKey(ref: ServiceRef): string {
  return SERVICE_PREFIX + servicePathOf(ref)
}

export function instanceRecordKey(ref: ServiceRef, key: InstanceKey): string {
  return instanceRecordPrefix(ref) + escapeName(key)
}

/** Returns the key prefix shared by all instance records of a service. */
export function instanceRecordPrefix(ref: ServiceRef): string {
  return `${INSTANCE_PREFIX}${servicePathOf(ref)}/`
}

export function encodeServiceSettings(settings: ServiceSettings): string {
  const { metadata, clusters, check } = settings
  const entries = Array.from(clusters, ([name, cluster]) => {
    return {
      ...cluster,
      checker: storedChecker(cluster.checker),
      name,
      metadata: [...cluster.metadata],
    }
  })
  return JSON.stringify({
    ...settings,
    metadata: [...metadata],
    clusters: entries.length === 0 ? undefined : entries,
    check: check && storedChecker(check),
  })
}

/** Encodes an instance with its own values, and not with those that its rules give it. */
export function encodeInstanceRecord(registered: Instance): string {
  const instance = withFormerForms(registered)
  const { kind, override, metadata, httpRegistration: http } = instance
  const httpRegistration = http && { ...http, times: undefined, metadata: [...http.metadata] }
  const record = { ...instance, ...OMITTED_FIELDS, metadata: [...metadata], httpRegistration }
  if (kind === 'ephemeral' || override === undefined) return JSON.stringify(record)
  // The stored override of a persistent instance has a name of its own. Its `set` shows which
  // values a run of 0.4.0, which does not read the field, has replaced since.
  const persistentOverride = { ...override, set: overriddenValues(instance) }
  return JSON.stringify({ ...record, override: undefined, persistentOverride })
}

/**
 * Instance fields omitted from the stored value, because they are in the key or derived from
 * other data.
 */
const OMITTED_FIELDS = {
  key: undefined,
  kind: undefined,
  ip: undefined,
  port: undefined,
  cluster: undefined,
  times: undefined,
  ruled: undefined,
  former: undefined,
}

export function readServiceKey(key: string): ServiceRef {
  return readServicePath(key.slice(SERVICE_PREFIX.length))
}

export function readServiceSettings(value: string): ServiceSettings {
  const json = parseRecordJson(value)
  const { protectThreshold, metadata, selector, clusters, check } = json
  return {
    ...json,
    protectThreshold: requireNumber(protectThreshold),
    metadata: readMetadata(metadata),
    selector: String(selector),
    clusters: readClusters(clusters),
    check: isObject(check) ? loadChecker(check) : undefined,
    overrides: readAddressOverrides(json['overrides']),
    owners: readOwners(json['owners']),
    yields: json['yields'] === true || undefined,
  }
}

function readClusters(value: unknown): Clusters {
  const entries = Array.isArray(value) ? (value satisfies unknown[]) : []
  if (entries.length === 0) return NO_CLUSTERS
  const clusters = new Map<ClusterName, ServiceClusterSettings>()
  for (const entry of entries) {
    const { name, checker, checkPort, metadata, ...more } = isObject(entry) ? entry : {}
    clusters.set(parseClusterName(String(name)), {
      ...more,
      checker: loadChecker(isObject(checker) ? checker : {}),
      checkPort: typeof checkPort === 'number' ? parsePort(`${checkPort}`) : undefined,
      metadata: readMetadata(metadata),
    })
  }
  return clusters
}

export interface ParsedInstanceKey {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  /** The key prefix shared by all instance records of the service. */
  readonly prefix: string
}

/**
 * Parses an instance record's key. Pass the previous entry's result as `before` to avoid reparsing
 * the same service.
 */
export function readInstanceKey(record: string, before?: ParsedInstanceKey): ParsedInstanceKey {
  const end = record.lastIndexOf('/') + 1
  const key = parseInstanceKey(detach(unescapeName(record.slice(end))))
  if (before?.prefix.length === end && record.startsWith(before.prefix)) return { ...before, key }
  const prefix = record.slice(0, end)
  return { ref: readServicePath(prefix.slice(INSTANCE_PREFIX.length, -1)), key, prefix }
}

export function readInstanceRecord(key: InstanceKey, value: string): Instance {
  const json = parseRecordJson(value)
  const { weight, enabled, healthy, down, healthSaid, since, drain, connection, copiedFrom } = json
  const { registeredAt } = json
  const pairs = readMetadata(json['metadata'])
  const { kind, ip, port, cluster } = splitInstanceKey(key)
  const owner = typeof connection === 'string' ? connectionId(intern(connection)) : undefined
  const instance: Instance = {
    key,
    kind,
    ip,
    port,
    cluster,
    weight: parseWeight(requireNumber(weight)),
    enabled: enabled === true,
    healthy: healthy === true,
    metadata: pairs,
    times: parseLeaseTimes(pairs),
    since: millis(requireNumber(since)),
    drain: drain === undefined ? undefined : readDrain(drain),
    registeredAt: typeof registeredAt === 'number' ? registeredAt : undefined,
    ruled: undefined,
    former: undefined,
    down: down === 'operator' || down === 'checks' ? down : undefined,
    failure: down === 'checks' ? readFailure(json['failure']) : undefined,
    // A release without this field keeps it after a check has passed.
    pending: (down === 'checks' && json['pending'] === true) || undefined,
    healthSaid: typeof healthSaid === 'number' ? healthSaid : undefined,
    connection: owner,
    // A release without these three fields keeps them after the connection has been replaced.
    closedConnection: json['closedConnection'] === owner ? owner : undefined,
    unheardConnection: json['unheardConnection'] === owner ? owner : undefined,
    httpRegistration: owner === undefined ? undefined : readRegistration(json['httpRegistration']),
    override: readOverride(json['override']),
    yields: json['yields'] === true || undefined,
    copiedFrom: typeof copiedFrom === 'string' ? parseBridgeName(copiedFrom) : undefined,
    far: json['far'] === true || undefined,
  }
  // A plain literal is built much faster than a spread, and V8 stores all its fields inline.
  if (Object.keys(json).every((field) => Object.hasOwn(instance, field)))
    return readFormerForms(instance, undefined)
  const { persistentOverride, drains, ...rest } = json
  if (!isObject(persistentOverride)) return readFormerForms({ ...rest, ...instance }, drains)
  const { set, ...terms } = persistentOverride
  const override = remainingOverride(readOverride(terms), readOverridableFields(set), instance)
  return readFormerForms({ ...rest, ...instance, override }, drains)
}

function readRegistration(value: unknown): Registration | undefined {
  if (!isObject(value)) return undefined
  const metadata = readMetadata(value['metadata'])
  return {
    ...value,
    weight: parseWeight(requireNumber(value['weight'])),
    enabled: value['enabled'] === true,
    healthy: value['healthy'] === true,
    metadata,
    times: parseLeaseTimes(metadata),
  }
}

function readOverride(value: unknown): Override | undefined {
  if (!isObject(value)) return undefined
  const { scope, by, at, ends, said } = value
  return {
    ...value,
    scope: scope === 'address' ? 'address' : 'instance',
    by: typeof by === 'string' ? by : '',
    at: millis(requireNumber(at)),
    ends: readExpiries(ends),
    said: readOverridableFields(said),
  }
}

function readDrain(value: unknown): Drain {
  const drain = isObject(value) ? value : {}
  const { by, owner, phase, outAt, clearAt } = drain
  return {
    ...drain,
    by: by === 'operator' ? 'operator' : 'metadata',
    owner: typeof owner === 'string' ? owner : undefined,
    phase: phase === 'drained' ? 'drained' : 'leaving',
    outAt: millis(requireNumber(outAt)),
    clearAt: millis(requireNumber(clearAt)),
  }
}

function readMetadata(value: unknown): Metadata {
  const pairs = readPairs(value)
  if (pairs.length === 0) return NO_METADATA
  const metadata = new Map<string, string>()
  for (const [key, text] of pairs) metadata.set(intern(key), intern(text))
  return metadata
}

export function readServicePath(path: string): ServiceRef {
  const [namespace = '', group = '', name = '', ...more] = path.split('/').map(unescapeName)
  if (more.length > 0) throw new CairnError('invalid_argument', 'invalid service key')
  return {
    namespace: parseNamespaceId(intern(namespace)),
    group: parseGroupName(intern(group)),
    name: parseServiceName(detach(name)),
  }
}

/**
 * Returns a service's key path. Namespaces and groups need no escaping, since they cannot contain
 * `/` or `%`.
 */
export function servicePathOf({ namespace, group, name }: ServiceRef): string {
  return `${namespace}/${group}/${escapeName(name)}`
}

/** Escapes `/`, the path separator, and `%` in a name. */
export function escapeName(name: string): string {
  return /[%/]/.test(name) ? name.replaceAll('%', '%25').replaceAll('/', '%2F') : name
}

export function unescapeName(name: string): string {
  return name.includes('%') ? name.replaceAll('%2F', '/').replaceAll('%25', '%') : name
}
