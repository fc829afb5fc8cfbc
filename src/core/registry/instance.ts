import type { Millis } from '../../kernel/brand.ts'
import type {
  BridgeName,
  ClusterName,
  ConnectionId,
  Host,
  InstanceKey,
  InstanceKind,
  Port,
  Weight,
} from './ids.ts'
import type { Rule } from './rules/rule.ts'

/** Metadata keys and values, in the order in which the client sent them. */
export type Metadata = ReadonlyMap<string, string>

export const NO_METADATA: Metadata = new Map()

/**
 * An instance's heartbeat timeouts. Nacos' preserved metadata keys override the defaults in
 * `lease-times.ts`.
 */
export interface LeaseTimes {
  /** Interval at which the client should send heartbeats. */
  readonly intervalMs: Millis
  /** Time without a heartbeat after which the instance is unhealthy. */
  readonly unhealthyMs: Millis
  /** Time without a heartbeat after which the instance is removed. */
  readonly removeMs: Millis
}

/** The instance metadata key that marks a standby. */
export const STANDBY_KEY = 'dns.standby'

export function isStandby({ metadata }: Pick<Instance, 'metadata'>): boolean {
  return metadata.size > 0 && metadata.get(STANDBY_KEY) === 'true'
}

/** Metadata key with which a client drains its own instance from DNS answers. */
export const DRAIN_KEY = 'dns.drain'

/**
 * The schedule for draining an instance, which removes it from DNS responses. The instance stays
 * registered and listed. Times are wall-clock.
 */
export interface Drain {
  readonly by: 'operator' | 'metadata'
  /** The label of the automation that started an `operator` drain. Absent for a manual drain. */
  readonly owner?: string | undefined
  /**
   * While `leaving`, DNS still returns the instance with a short TTL. Once `drained`, it does not.
   */
  readonly phase: 'leaving' | 'drained'
  /** When DNS stops returning the instance. */
  readonly outAt: Millis
  /** When the instance has expired from all caches that respect the TTL. */
  readonly clearAt: Millis
}

/** The rules that cover an instance, with what is needed to undo their effect on its fields. */
export interface AppliedRules {
  readonly rules: readonly Rule[]
  readonly own: Pick<Instance, 'weight' | 'enabled' | 'metadata' | 'override'>
  /** The value of `enabled` with the overrides, but without the drains. */
  readonly isEnabled: boolean
}

/**
 * A subset of the instance fields that operators can override. Metadata is a list of pairs, where
 * null means that the key is absent.
 */
export interface OverridableFields {
  readonly weight?: Weight | undefined
  readonly enabled?: boolean | undefined
  readonly metadata?: readonly (readonly [key: string, value: string | null])[] | undefined
}

/**
 * Wall-clock expiry times of overridden fields, such as `weight` or `metadata.zone`. Unlisted
 * fields do not expire.
 */
export type OverrideExpiries = readonly (readonly [word: string, at: Millis])[]

/**
 * The difference between an instance's values and those that its client has registered. An instance
 * has its own after an update through Nacos' API, which lasts as long as the registration. The one
 * that readers see also includes the rules that override a field.
 */
export interface Override {
  /** Whether the override ends with the instance, or applies to any instance at its address. */
  readonly scope: 'instance' | 'address'
  /** The account, or anonymous caller's address, that set the override. Empty if unknown. */
  readonly by: string
  /** Wall-clock time at which the override was set. */
  readonly at: Millis
  readonly ends: OverrideExpiries
  /**
   * The client's own values for the overridden fields. The overriding values are on the instance
   * itself.
   */
  readonly said: OverridableFields
}

/** An instance as readers see it, with its rules applied (`rules/apply-rules.ts`). */
export interface Instance {
  readonly key: InstanceKey
  readonly kind: InstanceKind
  readonly ip: Host
  readonly port: Port
  readonly cluster: ClusterName
  readonly weight: Weight
  /** False if the instance is disabled, or drained from Nacos clients. */
  readonly enabled: boolean
  readonly healthy: boolean
  /**
   * Who marked the instance unhealthy. If it was an `operator`, passing health checks do not make
   * it healthy again. If it was failed `checks`, heartbeats do not.
   */
  readonly down?: 'operator' | 'checks' | undefined
  /** The error code of the last failed check (`check-failures.ts`), while `down` is `checks`. */
  readonly failure?: string | undefined
  /**
   * True until the first health check passes. Meanwhile `down` is `checks`, and neither fail-open
   * nor the protect threshold returns the instance. In a registration, it requests that state for a
   * new instance and has no effect on an existing instance.
   */
  readonly pending?: true | undefined
  /** Number of times an operator set the health of this persistent instance. Absent if never. */
  readonly healthSaid?: number | undefined
  readonly metadata: Metadata
  readonly times: LeaseTimes
  /** Absent if the instance has the values that its client has registered. */
  readonly override?: Override | undefined
  /** Wall-clock time of the last change in health or traffic status. */
  readonly since: Millis
  /** The schedule that all drains of the instance share. */
  readonly drain: Drain | undefined
  /**
   * Wall-clock time at which the address was registered after having had no instance. Repeated
   * registrations keep it. Absent if a release before 0.13.0 has made the instance.
   */
  readonly registeredAt?: number | undefined
  /** Present if a rule covers the instance. It is never stored or sent. */
  readonly ruled?: AppliedRules | undefined
  /** The decisions that the instance's record has in the forms of 0.12.0 (`rules/former`). */
  readonly former?: readonly Rule[] | undefined
  /**
   * The gRPC connection that keeps the instance registered. Without one, an ephemeral instance
   * needs heartbeats.
   */
  readonly connection?: ConnectionId | undefined
  /**
   * Equals `connection` once its client has closed it (see `isClosed`). It is not a flag, because
   * a flag would also apply to the next connection if a write copied it.
   */
  readonly closedConnection?: ConnectionId | undefined
  /** Equals `connection` once a server has closed it for silence (see `isUnheard`). */
  readonly unheardConnection?: ConnectionId | undefined
  /**
   * A registration of this address over HTTP, which waits while that of `connection` is listed. It
   * is part of the instance because it belongs to no member.
   */
  readonly httpRegistration?: Registration | undefined
  /**
   * True if another service maps to the same DNS name and the registering client lacks write
   * permission for that service. The other service then keeps the name.
   */
  readonly yields?: true | undefined
  /**
   * Name of the bridge (connection to another registry) that imported the instance. An imported
   * instance stays registered until that bridge removes it.
   */
  readonly copiedFrom?: BridgeName | undefined
  /**
   * True if the instance is in another data centre and used only for failover (see
   * `selectLocality`).
   */
  readonly far?: true | undefined
  /**
   * The registry that manages a persistent instance: `remote` for a copy of another registry's
   * instance, and `local` once its application has registered it in Cairn. Absent if unknown.
   */
  readonly home?: 'remote' | 'local' | undefined
  /** Identifies the values that an import or a bridge has last written. See `import-marks.ts`. */
  readonly importDigest?: string | undefined
  /**
   * Set if `cairn apply` has added the instance without an owner. A later file may then omit it.
   */
  readonly isApplied?: true | undefined
  /**
   * Set if the instance has replaced the last ones of a name that failed open. Fail-open then
   * returns it even while it is pending (`core/releases/stand-ins.ts`).
   */
  readonly standsIn?: true | undefined
}

/**
 * An instance with its own values, to which no rule is applied. Writes change this form. `ruled`
 * keeps either type from being assigned to the other.
 */
export interface OwnInstance extends Omit<Instance, 'ruled'> {
  readonly ruled: null
}

/** An instance in either form, for code that is right for both. */
export type AnyInstance = Instance | OwnInstance

/** The values with which one client has registered an address. */
export type Registration = Pick<Instance, 'weight' | 'enabled' | 'healthy' | 'metadata' | 'times'>

/** A partial update of an instance. Absent fields are unchanged. */
export interface InstancePatch extends Partial<Registration> {
  /** True if the values come from a remote registry, so that they create no override. */
  readonly isCopied?: true
}

/** How an instance stays registered: by heartbeats, by its connection, or permanently. */
export type LeaseKind = 'beating' | 'connected' | 'permanent'

export function leaseKindOf({ kind, connection, copiedFrom }: Instance): LeaseKind {
  if (kind === 'persistent' || copiedFrom !== undefined) return 'permanent'
  return connection === undefined ? 'beating' : 'connected'
}

/**
 * Returns true if the last holder of an instance has closed its connection or crashed. Nacos' API
 * and the protect threshold treat such an instance as removed.
 */
export function isClosed({ connection, closedConnection, healthy }: AnyInstance): boolean {
  return !healthy && connection !== undefined && connection === closedConnection
}

/** Returns true if a server has closed the connection of an instance's last holder for silence. */
export function isUnheard({ connection, unheardConnection, healthy }: AnyInstance): boolean {
  return !healthy && connection !== undefined && connection === unheardConnection
}

export function withoutClosed(instances: readonly Instance[]): readonly Instance[] {
  return instances.some(isClosed) ? instances.filter((other) => !isClosed(other)) : instances
}

/**
 * Returns true if two instances have the same health and traffic status, so `since` need not
 * change.
 */
export function hasSameStatus(a: Instance, b: Instance): boolean {
  return (
    a.healthy === b.healthy &&
    a.enabled === b.enabled &&
    a.weight > 0 === b.weight > 0 &&
    a.drain?.phase === b.drain?.phase
  )
}

/**
 * Returns the instance with the given fields changed. `since` is reset only if its status changes.
 */
export function withInstanceFields(
  before: Instance,
  fields: Partial<Omit<Instance, 'key' | 'since'>>,
  wall: Millis,
): Instance {
  const after = { ...before, ...fields }
  const since = hasSameStatus(before, after) ? before.since : wall
  return after.since === since ? after : { ...after, since }
}

/**
 * Returns true if a re-registration changes nothing. Some clients re-register every few seconds.
 */
export function isSameInstance(a: Instance, b: Instance): boolean {
  return hasSameHolders(a, b) && isSameExceptHolders(a, b)
}

export function hasSameHolders(a: Instance, b: Instance): boolean {
  return a.connection === b.connection && isSameRegistration(a.httpRegistration, b.httpRegistration)
}

export function isSameRegistration(a?: Registration, b?: Registration): boolean {
  if (a === undefined || b === undefined) return a === b
  const hasSameFlags = a.enabled === b.enabled && a.healthy === b.healthy
  return hasSameFlags && a.weight === b.weight && isSameMetadata(a.metadata, b.metadata)
}

export function isSameExceptHolders(a: Instance, b: Instance): boolean {
  return (
    hasSameRouting(a, b) &&
    a.registeredAt === b.registeredAt &&
    a.home === b.home &&
    a.importDigest === b.importDigest &&
    isSameJson(a.override, b.override) &&
    isSameJson(a.former, b.former) &&
    hasSameOwnValues(a.ruled, b.ruled) &&
    isSameTimes(a.times, b.times) &&
    isSameMetadata(a.metadata, b.metadata)
  )
}

/**
 * Returns true if two versions of an instance agree in all fields that affect traffic, such as
 * weight, health and drain state. If they differ, the service's DNS records must be rebuilt.
 */
export function hasSameRouting(a: Instance, b: Instance): boolean {
  return (
    a.weight === b.weight &&
    a.enabled === b.enabled &&
    a.healthy === b.healthy &&
    isClosed(a) === isClosed(b) &&
    a.down === b.down &&
    a.failure === b.failure &&
    a.pending === b.pending &&
    a.standsIn === b.standsIn &&
    a.healthSaid === b.healthSaid &&
    a.drain === b.drain &&
    a.yields === b.yields &&
    a.copiedFrom === b.copiedFrom &&
    a.far === b.far
  )
}

/** Returns true for an unchanged re-registration, which some clients send instead of heartbeats. */
export function isRepeatedRegistration(before: Instance, after: Instance): boolean {
  return leaseKindOf(after) === 'beating' && isSameInstance(before, after)
}

/** Rules can hide a change of an instance's own values. */
function hasSameOwnValues(a: AppliedRules | undefined, b: AppliedRules | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return (
    a.own.weight === b.own.weight &&
    a.own.enabled === b.own.enabled &&
    isSameJson(a.own.override, b.own.override) &&
    isSameMetadata(a.own.metadata, b.own.metadata)
  )
}

function isSameJson(a: object | undefined, b: object | undefined): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b)
}

function isSameTimes(a: LeaseTimes, b: LeaseTimes): boolean {
  const isSame = a.unhealthyMs === b.unhealthyMs && a.removeMs === b.removeMs
  return a === b || (isSame && a.intervalMs === b.intervalMs)
}

/** Compares metadata including key order, which is visible to clients. */
export function isSameMetadata(a: Metadata, b: Metadata): boolean {
  if (a === b) return true
  if (a.size !== b.size) return false
  const others = b.entries()
  for (const [key, value] of a) {
    const other = others.next().value
    if (other?.[0] !== key || other[1] !== value) return false
  }
  return true
}

/** The instance metadata key in which Spring Cloud Alibaba reports `[2001:db8::7]`. */
export const IPV6_KEY = 'IPv6'
