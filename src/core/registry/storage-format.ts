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
import {
  isObject,
  requireNumber,
  objectsIn,
  parseRecordJson,
  readPairs,
  type JsonObject,
  asString,
} from '../../kernel/json.ts'
import { readFailure } from './check-failures.ts'
import { parseLeaseTimes } from './lease-times.ts'
import {
  NO_METADATA,
  type Drain,
  type OverrideExpiries,
  type Instance,
  type Metadata,
  type Override,
  type Registration,
  type AppliedDrains,
  type DrainOptions,
} from './instance.ts'
import {
  overriddenValues,
  readOverridableFields,
  remainingOverride,
  type AddressOverride,
} from './override.ts'
import { readOwners } from './owners.ts'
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
  return SERVICE_PREFIX + pathOf(ref)
}

export function instanceRecordKey(ref: ServiceRef, key: InstanceKey): string {
  return instanceRecordPrefix(ref) + escapeName(key)
}

/** Returns the key prefix shared by all instance records of a service. */
export function instanceRecordPrefix(ref: ServiceRef): string {
  return `${INSTANCE_PREFIX}${pathOf(ref)}/`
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

export function encodeInstanceRecord(instance: Instance): string {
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
 * metadata.
 */
const OMITTED_FIELDS = {
  key: undefined,
  kind: undefined,
  ip: undefined,
  port: undefined,
  cluster: undefined,
  times: undefined,
}

export function readServiceKey(key: string): ServiceRef {
  return readRef(key.slice(SERVICE_PREFIX.length))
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
    overrides: readRules(json['overrides']),
    owners: readOwners(json['owners']),
    yields: json['yields'] === true || undefined,
  }
}

function readRules(value: unknown): ServiceSettings['overrides'] {
  const rules = objectsIn(value).map(readRule)
  return rules.length === 0 ? undefined : rules
}

function readRule(rule: JsonObject): AddressOverride {
  const { key, by, at, until, ends, set } = rule
  return {
    ...rule,
    key: parseInstanceKey(String(key)),
    by: String(by),
    at: millis(requireNumber(at)),
    until: millis(requireNumber(until)),
    ends: readExpiries(ends),
    set: readOverridableFields(set),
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
  return { ref: readRef(prefix.slice(INSTANCE_PREFIX.length, -1)), key, prefix }
}

export function readInstanceRecord(key: InstanceKey, value: string): Instance {
  const json = parseRecordJson(value)
  const { weight, enabled, healthy, down, healthSaid, since, drain, connection, copiedFrom } = json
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
    drains: readDrains(json['drains']),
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
  if (Object.keys(json).every((field) => Object.hasOwn(instance, field))) return instance
  const { persistentOverride, ...rest } = json
  if (!isObject(persistentOverride)) return { ...rest, ...instance }
  const { set, ...terms } = persistentOverride
  const override = remainingOverride(readOverride(terms), readOverridableFields(set), instance)
  return { ...rest, ...instance, override }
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
  const { scope, by, at, ends, said, twinUndo } = value
  return {
    ...value,
    scope: scope === 'address' ? 'address' : 'instance',
    by: typeof by === 'string' ? by : '',
    at: millis(requireNumber(at)),
    ends: readExpiries(ends),
    said: readOverridableFields(said),
    ...(twinUndo !== undefined && { twinUndo: readOverridableFields(twinUndo) }),
  }
}

function readExpiries(value: unknown): OverrideExpiries {
  const pairs: unknown[] = Array.isArray(value) ? value : []
  return pairs.map((pair) => {
    const [field, at]: unknown[] = Array.isArray(pair) ? pair : []
    return [String(field), millis(requireNumber(at))]
  })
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

function readDrains(value: unknown): AppliedDrains | undefined {
  if (!isObject(value)) return undefined
  const { host, dns, nacos, by, at, hasDisabled, hiddenEnds, stamp } = value
  const until =
    isObject(host) && typeof host['until'] === 'number' ? millis(host['until']) : undefined
  return {
    ...value,
    host: isObject(host) ? { ...host, until } : undefined,
    dns: readDrainOptions(dns),
    nacos: readDrainOptions(nacos),
    by: asString(by),
    at: millis(requireNumber(at)),
    hasDisabled: hasDisabled === true || undefined,
    hiddenEnds: hiddenEnds === undefined ? undefined : readExpiries(hiddenEnds),
    stamp: asString(stamp),
  }
}

function readDrainOptions(value: unknown): DrainOptions | undefined {
  if (!isObject(value)) return undefined
  const { owner, isClusterOnly } = value
  return {
    ...value,
    owner: asString(owner) || undefined,
    isClusterOnly: isClusterOnly === true || undefined,
  }
}

function readMetadata(value: unknown): Metadata {
  const pairs = readPairs(value)
  if (pairs.length === 0) return NO_METADATA
  const metadata = new Map<string, string>()
  for (const [key, text] of pairs) metadata.set(intern(key), intern(text))
  return metadata
}

function readRef(path: string): ServiceRef {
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
function pathOf({ namespace, group, name }: ServiceRef): string {
  return `${namespace}/${group}/${escapeName(name)}`
}

/** Escapes `/`, the path separator, and `%` in a name. */
function escapeName(name: string): string {
  return /[%/]/.test(name) ? name.replaceAll('%', '%25').replaceAll('/', '%2F') : name
}

function unescapeName(name: string): string {
  return name.includes('%') ? name.replaceAll('%2F', '/').replaceAll('%25', '%') : name
}
