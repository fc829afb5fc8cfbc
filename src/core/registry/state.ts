import { emptyMap, type PersistentMap } from '../../kernel/persistent-map.ts'
import { lengthOfCheckSettings, NO_CLUSTERS, type CheckSettings } from './clusters.ts'
import { Instances, metadataCharCount } from './instances.ts'
import {
  splitGroupedName,
  type GroupName,
  type InstanceKey,
  type NamespaceId,
  type ServiceName,
} from './ids.ts'
import { NO_METADATA, type Metadata } from './instance.ts'
import { lengthOfOwners, type ServiceOwner } from './owners.ts'
import type { AddressOverride } from './rules/former/address-overrides.ts'
import { SortedNames } from './sorted-names.ts'

export interface ServiceRef {
  readonly namespace: NamespaceId
  readonly group: GroupName
  readonly name: ServiceName
}

/** Operator settings for a service. */
export interface ServiceSettings extends CheckSettings {
  /** Share of healthy instances (0 to 1) at or below which all instances are returned. */
  readonly protectThreshold: number
  readonly metadata: Metadata
  /**
   * The Nacos service selector, as JSON text. It is stored but has no effect, because selectors
   * need a CMDB.
   */
  readonly selector: string
  /** The overrides that 0.12.0 or an earlier release has stored, until they have become rules. */
  readonly overrides?: readonly AddressOverride[] | undefined
  /** Set if the service is stored only for its `overrides`, so that the record ends with them. */
  readonly isImplicit?: true | undefined
  /** The owners that list the service in their service files. Absent if there are none. */
  readonly owners?: readonly ServiceOwner[] | undefined
  /** Identify what an import has last written, by cluster. See `import-marks.ts`. */
  readonly importDigests?: readonly (readonly [cluster: string, digest: string])[] | undefined
  /**
   * True if another service maps to the same DNS name and this service's creator lacks write
   * permission for it. The other service then keeps the name. Used only while this service has no
   * instances.
   */
  readonly yields?: true | undefined
}

export const DEFAULT_SETTINGS: ServiceSettings = {
  protectThreshold: 0,
  metadata: NO_METADATA,
  selector: '{"type":"none","contextType":"NONE"}',
  clusters: NO_CLUSTERS,
}

export function areDefaultSettings(settings: ServiceSettings): boolean {
  const { protectThreshold, metadata, clusters, selector, check, overrides, owners } = settings
  if (protectThreshold !== 0 || metadata.size > 0 || clusters.size > 0) return false
  return selector === DEFAULT_SETTINGS.selector && (check ?? overrides ?? owners) === undefined
}

export type ServiceRoles = ReadonlyMap<
  InstanceKey,
  'primary' | 'replica' | 'superseded' | 'contested'
>

export interface RegistryService {
  readonly ref: ServiceRef
  readonly settings: ServiceSettings
  /**
   * True if the service was created or updated through the service API. It is then kept even when
   * empty.
   */
  readonly declared: boolean
  readonly instances: Instances
  /**
   * True if this service gives up its DNS name to another service whose name differs only in case.
   * Set when all of its instances have `Instance.yields`. Keeps its value when the last instance is
   * removed.
   */
  readonly yields?: true | undefined
  /** This member's view of the database roles, which is never stored. Read it with `rolesOf`. */
  readonly roles?: ServiceRoles | undefined
  /**
   * True while the `primary` in `roles` rejects the check's login or has no free connection, and
   * keeps its role and health by the login rule. A failover would go unseen.
   */
  readonly isPrimaryKept?: boolean | undefined
  /** True if the primary has been drained or disabled since before its promotion. */
  readonly isPromotedDrained?: boolean | undefined
}

/** Returns the total characters of a service's metadata, including its clusters and instances. */
export function metadataLengthOf(service: RegistryService | undefined): number {
  if (service === undefined) return 0
  if (service.settings === DEFAULT_SETTINGS) return service.instances.metadataLength
  const { metadata, owners } = service.settings
  const own = metadataCharCount(metadata) + lengthOfCheckSettings(service.settings)
  return service.instances.metadataLength + own + lengthOfOwners(owners)
}

/** Estimated memory per service (including DNS state), per instance and per character. */
const SERVICE_BYTES = 1_900
const INSTANCE_BYTES = 1_100
const CHARACTER_BYTES = 2

/** Estimates a service's memory use in bytes, excluding the DNS table. */
export function estimateServiceMemory(service: RegistryService | undefined): number {
  if (service === undefined) return 0
  const { size, indexBytes } = service.instances
  const length = groupedName(service.ref).length + metadataLengthOf(service)
  return SERVICE_BYTES + INSTANCE_BYTES * size + indexBytes + CHARACTER_BYTES * length
}

export interface Group {
  readonly services: PersistentMap<ServiceName, RegistryService>
}

export interface Namespace {
  readonly groups: PersistentMap<GroupName, Group>
  /**
   * `GROUP@@name` of every service, sorted. Each group's names are adjacent because groups cannot
   * contain `@`.
   */
  readonly names: SortedNames
}

/** An immutable state of the whole registry. Successive snapshots share unchanged parts. */
export interface Snapshot {
  /** Increases by one with every commit. Its low 32 bits are the SOA serial of the dynamic zone. */
  readonly revision: number
  readonly namespaces: PersistentMap<NamespaceId, Namespace>
  /** Total characters of metadata in the registry. */
  readonly metadataLength: number
  /** Estimated memory use in bytes. */
  readonly memory: number
}

export const EMPTY_SNAPSHOT: Snapshot = {
  revision: 0,
  namespaces: emptyMap(),
  metadataLength: 0,
  memory: 0,
}

export const EMPTY_GROUP: Group = { services: emptyMap() }

export const EMPTY_NAMESPACE: Namespace = { groups: emptyMap(), names: SortedNames.EMPTY }

export function emptyService(ref: ServiceRef): RegistryService {
  return { ref, settings: DEFAULT_SETTINGS, declared: false, instances: Instances.EMPTY }
}

/**
 * Caches the last result of `findService`, because one registry change and its listeners repeat the
 * same lookup about a dozen times.
 */
let lastLookup:
  | { snapshot: Snapshot; ref: ServiceRef; service: RegistryService | undefined }
  | undefined

export function findService(snapshot: Snapshot, ref: ServiceRef): RegistryService | undefined {
  if (lastLookup?.snapshot === snapshot && isSameRef(lastLookup.ref, ref)) return lastLookup.service
  const service = findServiceGroup(snapshot, ref.namespace, ref.group)?.services.get(ref.name)
  lastLookup = { snapshot, ref, service }
  return service
}

/** A request and the registry have different objects for one service. */
function isSameRef(a: ServiceRef, b: ServiceRef): boolean {
  return a === b || (a.name === b.name && a.group === b.group && a.namespace === b.namespace)
}

export function findServiceGroup(
  snapshot: Snapshot,
  namespace: NamespaceId,
  group: GroupName,
): Group | undefined {
  return snapshot.namespaces.get(namespace)?.groups.get(group)
}

/** Looks up a service by `GROUP@@name`. */
type Finder = (grouped: string) => RegistryService | undefined

/**
 * Returns a service lookup for a namespace. It caches the last group, since names usually arrive
 * sorted.
 */
export function createServiceFinder(namespace: Namespace | undefined): Finder {
  let last = ''
  let services: Group['services'] | undefined
  return (grouped) => {
    const { group, name } = splitGroupedName(grouped)
    if (group !== last) services = namespace?.groups.get(group)?.services
    last = group
    return services?.get(name)
  }
}

export function* servicesOf(namespace: Namespace | undefined): Generator<RegistryService> {
  for (const { services } of namespace?.groups.values() ?? []) yield* services.values()
}

/** Caches the last result of `serviceId`. */
let lastId: { readonly ref: ServiceRef; readonly id: string } | undefined

/**
 * Returns a service's unique string ID. The format must never change, because cluster members
 * derive record IDs from it. The last result is cached: one registry change needs the ID eight
 * times, and map lookups are five times faster with a reused string.
 */
export function serviceId(ref: ServiceRef): string {
  if (lastId === undefined || !isSameRef(lastId.ref, ref)) {
    lastId = { ref, id: `${ref.namespace}\n${ref.group}\n${ref.name}` }
  }
  return lastId.id
}

/** The name of a service on the Nacos wire: `GROUP@@name`. */
export function groupedName(ref: Readonly<Record<'group' | 'name', string>>): string {
  return `${ref.group}@@${ref.name}`
}
