import type { OtherDrainJson } from './rules.ts'
import type { RouteSummary } from '../core/registry/route-summary.ts'
import type { InstanceReason } from '../core/routing/reasons.ts'
import type { DenialReason } from '../core/auth/denial-reason.ts'
import type { NameStatus, SiteFault } from '../core/routing/status-reasons.ts'
import type { GuardJson, RiskReport } from './risks.ts'
import type { BlindSpotsJson, ObservationJson } from './callers.ts'

export interface ServiceListResponse {
  /** Present only with `notAskedFor`. */
  readonly observation?: ObservationJson | undefined
  readonly count: number
  readonly services: readonly ServiceSummaryJson[]
}
/** The status of one DNS name. */
export interface NameStatusJson extends NameStatus {
  /** When the problem began, or null if the name has none. */
  readonly since: string | null
}
export interface ServiceSummaryJson extends BlindSpotsJson {
  readonly group: string
  readonly name: string
  readonly dns: string
  /** The status of the name in the worst state, which stands for the service. */
  readonly status: NameStatusJson
  /** The statuses of the service's own name and its extra names. Absent without extra names. */
  readonly statuses?: readonly NameStatusJson[] | undefined
  readonly well: number
  /** How many of the `well` instances are superseded primaries. Absent if none is. */
  readonly wellSuperseded?: number | undefined
  readonly unhealthy: number
  /** How many of the unhealthy instances are pending. Absent if none is. */
  readonly pending?: number | undefined
  readonly draining: number
  readonly off: number
  /** How many of the `off` instances a drain has disabled. Absent if none. */
  readonly offDrained?: number | undefined
  /** The number of clients on this member. */
  readonly clients: number
  readonly changedAt: string | null
  /** The number of instances that have an override. */
  readonly overridden: number
  /** The bridges through which instances were imported. */
  readonly copiedFrom?: readonly string[] | undefined
  /** The parts of the split that get some but not all traffic. Absent unless a canary runs. */
  readonly canary?: readonly CanaryPartJson[] | undefined
}

export interface CanaryPartJson {
  readonly selector: string
  readonly percent: number
}
export interface CanaryResponse extends GuardJson {
  readonly changed: boolean
  /** The new value of `dns.split`, or '' if the split was removed. */
  readonly split: string
  readonly previous: string
  /** The owners whose service files declare a split, and should be updated. */
  readonly owners: readonly string[]
}

export interface ServiceSearchResponse {
  readonly services: readonly Readonly<Record<'namespace' | 'group' | 'name', string>>[]
}

export interface ServiceResponse extends ServiceSummaryJson {
  /** Up to 100 stored names that lead to the service. Absent if the caller may read none. */
  readonly aliases?: readonly string[] | undefined
  readonly metadata: Readonly<Record<string, string>>
  readonly protectThreshold: number
  /** True if a route or the split selects instances by database role. */
  readonly usesRoles: boolean
  /** True if the service or one of its clusters has a check that can read database roles. */
  readonly hasRoleCheck: boolean
  /** The former primaries that DNS does not return as primary, as `host:port`. */
  readonly superseded: readonly string[]
  /** The labels given to `cairn apply --owner`, each with the keys that its service file sets. */
  readonly owners: readonly { readonly name: string; readonly keys: readonly string[] }[]
  /** True if DNS returns unhealthy instances, because none or too few are healthy. */
  readonly isFailOpen: boolean
  /** Present if DNS returns unhealthy instances because of the protect threshold. */
  readonly isAtThreshold?: true | undefined
  /** How long callers may keep an address: the service's `grace`, or else the server's. */
  readonly graceMs?: number | undefined
  /** The service's name with its underscores, which resolves too. Present if `dns` escapes them. */
  readonly unescapedDns?: string | undefined
  readonly names: readonly {
    readonly name: string
    readonly finds: 'some' | 'all' | 'ports' | 'cluster' | 'route'
    /** The steps of an extra name's route, if `finds` is `route`. */
    readonly steps?: readonly string[] | undefined
  }[]
  /** The route of the service's own name. Absent if it has neither a route nor a split. */
  readonly route?: RouteJson | undefined
  /** Absent if all `dns.*` metadata is valid. */
  readonly invalidMetadata?: readonly InvalidMetadataJson[] | undefined
  readonly instances: readonly InstanceJson[]
  readonly overrides: readonly AddressOverrideJson[]
}
export type RouteJson = RouteSummary
/** A `dns.*` metadata entry that does not work as written. */
export interface InvalidMetadataJson {
  readonly key: string
  readonly message: string
  /** The address of the instance that has the entry. Absent for service metadata. */
  readonly instance?: string | undefined
  /** True if the value applies, but is probably a mistake. */
  readonly isWarning?: boolean
}
/** An override that applies to any instance that registers at the address. */
export type AddressOverrideJson = Pick<InstanceJson, 'ip' | 'port' | 'cluster'> &
  Omit<OverrideJson, 'scope' | 'client'>
/** Summary state of an instance: `well` means healthy and `off` means disabled or zero weight. */
export type InstanceStateCode = 'well' | 'unhealthy' | 'draining' | 'off'
/** Why an instance is unhealthy. */
export type FailureReason =
  | 'silent' // missed heartbeats, or its connection closed
  | 'failed_check' // the health check fails; `error` has the message
  | 'pending' // no health check has passed yet; `error` has the last failure, if any
  | 'told_unhealthy' // marked unhealthy by its client or an operator
/** Reason codes for an instance's state, which the console translates. */
export type StateReason =
  | FailureReason
  | 'draining'
  | 'safe_to_stop'
  | 'switched_off'
  | 'weight_zero'
export interface FailureJson {
  readonly reason: FailureReason
  /** The error code of the last failed check, such as `refused`. */
  readonly error?: string | undefined
  /** The check's timeout in ms. Present only if `error` is `no_answer` or `timeout`. */
  readonly waitedMs?: number | undefined
  /** When the instance became unhealthy. */
  readonly since: string
}
export interface InstanceJson {
  readonly ip: string
  readonly port: number
  readonly cluster: string
  readonly weight: number
  readonly isEphemeral: boolean
  readonly copiedFrom?: string | undefined
  readonly metadata: Readonly<Record<string, string>>
  readonly state: InstanceStateCode
  readonly reason: StateReason | null
  /** Present if the instance is unhealthy, even if its `state` is `draining` or `off`. */
  readonly failure?: FailureJson | undefined
  /** Present if the state is `off` because a drain also covers Nacos clients. */
  readonly isDrained?: true | undefined
  /** Present if the instance is drained with its host, even if it is also disabled. */
  readonly isHostDrained?: true | undefined
  /** Present if no member can run the check, so that the instance keeps its last health. */
  readonly isUnchecked?: true | undefined
  /** Present if the declared check does not run on the instance, as with `health.check=false`. */
  readonly isCheckSkipped?: true | undefined
  /** Present if `cairn apply` has added the instance with weight 0, and has not switched to it. */
  readonly isStaged?: true | undefined
  /** Present if the instance failed a check that has since been turned off, and stays unhealthy. */
  readonly isLeftUnhealthy?: true | undefined
  readonly error: string | null
  /** The check's timeout in ms. Present only if `error` is `no_answer` or `timeout`. */
  readonly waitedMs?: number | undefined
  /**
   * The reason why the server denies the instance's heartbeat requests, such as an expired token.
   * Present only if these denials appear to cause its missed heartbeats.
   */
  readonly refused?: DenialReason | undefined
  readonly since: string
  /** When the oldest of the instance's drains began. Absent if it has none. */
  readonly drainedAt?: string | undefined
  readonly heardAt: string | null
  /** When the instance will be removed if its heartbeats do not resume. */
  readonly removedAt: string | null
  /**
   * The drain in progress, or null. New DNS answers omit the instance from the time `outAt`. At
   * `clearAt`, cached answers have expired. POST `instances/free` tells when it may be stopped.
   */
  readonly drain: {
    readonly by: string
    /** The label of the script that started the drain. */
    readonly owner?: string | undefined
    readonly outAt: string
    readonly clearAt: string
  } | null
  /**
   * The values that an operator has overridden (`set`) and those that the client registered
   * (`client`), or null without an override.
   */
  readonly override?: OverrideJson | null | undefined
  /** The instance's share of DNS answers, from 0 to 1. */
  readonly share: number
  /** Why the service's own name never returns the instance at present, if its route excludes it. */
  readonly excluded?: InstanceReason | undefined
  /** Index of the instance's part in `route.split`. Absent without a split. */
  readonly part?: number | undefined
  /** The confirmed database role. Absent unless the service routes by role. */
  readonly role?: 'primary' | 'replica' | 'superseded' | 'contested' | undefined
  /**
   * The gRPC client that registered the instance. `app` and `agent` are absent if the client is
   * connected to another member.
   */
  readonly client?:
    | {
        readonly ip: string
        readonly app?: string | undefined
        readonly agent?: string | undefined
        /**
         * True while the connection is open, on any member. Deregistering the instance over HTTP
         * then does not remove it.
         */
        readonly isConnected?: boolean | undefined
      }
    | undefined
}
export interface OverrideJson {
  readonly by: string
  readonly at: string
  readonly scope: 'instance' | 'address'
  /** Expiry times by overridden field, such as `weight`, `enabled` or `metadata.zone`. */
  readonly ends: Readonly<Record<string, string>>
  readonly set: OverriddenFields
  readonly client: OverriddenFields
}
/**
 * The instance fields that an override can set. A null metadata value means that the key is absent.
 */
export interface OverriddenFields {
  readonly weight?: number | undefined
  readonly enabled?: boolean | undefined
  readonly metadata?: Readonly<Record<string, string | null>> | undefined
}

export interface SaveWeightsBody extends ServiceSelector {
  readonly weights: readonly (InstanceSelector & Edit<number>)[]
}
export interface SaveMetadataBody extends ServiceSelector, Edit<ServiceResponse['metadata']> {
  readonly instance?: InstanceSelector
}
interface ServiceSelector {
  readonly namespaceId?: string
  readonly groupName?: string
  readonly serviceName: string
}
type InstanceSelector = { readonly ip: string; readonly port: number; readonly cluster?: string }
/** The expected current value and the new value. */
type Edit<Value> = { readonly from: Value; readonly to: Value }

export interface RoutingResponse {
  /** The service's own name, followed by its extra names. */
  readonly names: readonly {
    readonly name: string
    /** Absent if the name has neither a route nor a split. */
    readonly route?: RouteJson | undefined
    /** The number of instances that have a share of the name's answers. */
    readonly returned: number
    /** True if the name selects by role and this member does not know the roles yet. */
    readonly lacksRoles: boolean
  }[]
  /** The number of instances, including those beyond the limit. */
  readonly total: number
  readonly instances: readonly (Pick<InstanceJson, 'ip' | 'port' | 'cluster' | 'isEphemeral'> & {
    /** The instance's share of each of `names`, from 0 to 1. */
    readonly shares: readonly number[]
  })[]
}

/** An item of the parameter `instances` of POST `service/impact`. */
export interface InstanceEditJson extends InstanceSelector {
  /** Selects one kind, if the address has both. */
  readonly isEphemeral?: boolean | undefined
  readonly weight?: number | undefined
  /** False also stands for a drain or a removal. */
  readonly enabled?: boolean | undefined
  /** The keys to add or replace. */
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** True to remove the instance's override. */
  readonly reset?: boolean | undefined
  /** True if `metadata` replaces all keys. */
  readonly replaceMetadata?: boolean | undefined
  /** True to add the instance, or to replace all of its values. It is persistent by default. */
  readonly register?: boolean | undefined
  /** True if a new instance waits for its first check. */
  readonly pending?: boolean | undefined
  /** True to end the instance's own drain. */
  readonly undrain?: boolean | undefined
  /** With `undrain`, the label of the drain to end. */
  readonly owner?: string | undefined
}

export interface ImpactResponse extends ServiceImpactJson, RiskReport {}

export interface ServiceImpactJson {
  /** The DNS names that have a healthy instance, and would have none after the change. */
  readonly namesAtRisk: readonly string[]
  /** The names whose lookups would go to a version that the split gives 0%. Absent if none. */
  readonly namesOnZeroShare?: readonly string[] | undefined
  /** The sites whose clients would get no healthy instance, or only a canary. Absent if none. */
  readonly sitesAtRisk?: readonly SiteRiskJson[] | undefined
}

export interface SiteRiskJson extends SiteFault {
  /** The DNS name. */
  readonly name: string
}

export interface PolicyResponse extends GuardJson {
  readonly changed: boolean
  /** Present if the request has sent a check. */
  readonly checkUpdate?: CheckUpdateResponse | undefined
}

export interface InstanceDeletionResponse extends GuardJson {
  /** The cluster from which the address was deleted. */
  readonly cluster: string
}

export interface ServiceDeletionResponse extends GuardJson {
  /** The instances that were deleted with the service. */
  readonly instances: readonly Pick<InstanceJson, 'ip' | 'port' | 'cluster'>[]
}

export interface ThresholdResponse extends GuardJson {
  readonly protectThreshold: number
}

/** The instance that a response of `instance/drain` or `instance/override` refers to. */
export interface InstanceIdentityJson extends Pick<InstanceJson, 'ip' | 'port' | 'cluster'> {
  readonly namespace: string
  readonly service: string
}
export interface RegisterResponse extends InstanceIdentityJson, GuardJson {
  readonly outcome: 'registered' | 'updated' | 'unchanged'
  /** Present if a drain, such as that of its host, keeps the instance out of traffic. */
  readonly isDrained?: true | undefined
  readonly changed: boolean
  /** Present if the request has sent a check. */
  readonly checkUpdate?: CheckUpdateResponse | undefined
}
/** A service whose instance is not ready for traffic. */
export interface AwaitedJson {
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** A phrase for people, such as `it is not registered`. */
  readonly reason: string
}
export interface DrainResponse extends InstanceIdentityJson, GuardJson {
  readonly drain: string
  /** After `ifReplaced=true`, why nothing was drained. `expected` means that waiting may help. */
  readonly replacement?: 'expected' | 'none' | undefined
  /** After `ifReady=true`: the service, if the instance is not ready. Otherwise empty. */
  readonly awaited?: readonly AwaitedJson[] | undefined
  /** True if the request has covered Nacos clients. */
  readonly nacos?: boolean | undefined
  readonly changed?: boolean
  readonly by?: string | undefined
  readonly owner?: string | undefined
  /** Milliseconds until `clearOfCachesAt`, for clients whose clock differs from the server's. */
  readonly clearInMs?: number
  readonly outOfAnswersAt?: string | undefined
  readonly clearOfCachesAt?: string | undefined
  /** The clusters whose drain a DELETE request has not ended, because it must name them. */
  readonly keptClusters?: readonly string[] | undefined
  /** The drains of other owners that a DELETE request has not ended. Absent if there are none. */
  readonly otherDrains?: readonly OtherDrainJson[] | undefined
}
export interface OverrideResponse extends InstanceIdentityJson, GuardJson {
  /** The override after a POST request, or the outcome of a DELETE request, such as `ended`. */
  readonly override: OverrideJson | string | null
  readonly changed?: boolean
}

export interface ChecksResponse {
  /** The health checker type, or `NONE` if the instance is not checked. */
  readonly checker: string
  readonly port?: number | undefined
  readonly nextInMs?: number | undefined
  readonly results: readonly {
    readonly at: string
    readonly ms: number
    readonly result: string
    /** An error code such as `refused`, or '' if the check passed. */
    readonly error: string
    /** The check's timeout in ms. Present only if `error` is `no_answer` or `timeout`. */
    readonly waitedMs?: number | undefined
    /** What each member found, if the first got no response. `result` is the best of these. */
    readonly members?: readonly { readonly member: string; readonly result: string }[] | undefined
    /** The role that the database reported to this check. */
    readonly role?: 'primary' | 'replica' | undefined
    readonly certificateExpiresAt?: string | undefined
  }[]
}

export type InstanceChecksResponse = ChecksResponse &
  Omit<ServiceChecksResponse['instances'][number], 'ip' | 'port' | 'cluster' | 'role' | 'checks'>
export type CheckResultJson = ChecksResponse['results'][number]

export interface CheckTestResponse {
  /** The number of instances that the check applies to, including those that were not tested. */
  readonly total: number
  readonly results: readonly (CheckResultJson & Pick<InstanceJson, 'ip' | 'port'>)[]
}

export interface CheckSettingJson {
  /** The check's type and options, without its secrets. Null if no check is set. */
  readonly check: { readonly type: string; readonly [option: string]: unknown } | null
  /** True if the check has a password, or the header `Authorization` or `Cookie`. */
  readonly hasPassword: boolean
}

export interface CheckUpdateResponse extends CheckSettingJson, GuardJson {
  readonly namespace: string
  readonly service: string
  /** Null for the check of the whole service. */
  readonly cluster: string | null
  readonly changed: boolean
  readonly passwordChanged: boolean
}

export interface ReinstateResponse {
  readonly namespace: string
  readonly service: string
  readonly address: string
  /** False if the address had no superseded mark. */
  readonly changed: boolean
}

export interface ServiceChecksResponse extends CheckSettingJson {
  readonly namespace: string
  readonly service: string
  /** The clusters that have their own check. */
  readonly clusters: readonly (CheckSettingJson & { readonly cluster: string })[]
  /** The member whose check results these are. Null on a standalone server. */
  readonly owner: string | null
  /** False if the owner did not respond, so that results are missing or old. */
  readonly isCurrent: boolean
  /** False if this member cannot know the roles at present. */
  readonly rolesKnown: boolean
  /** The stored primary as `host:port`, even while it is down. Null if there has been none. */
  readonly recordedPrimary: string | null
  /** The former primaries that DNS does not return as primary, as `host:port`. */
  readonly superseded: readonly string[]
  /** The number of instances, including those beyond the limit. */
  readonly total: number
  readonly instances: readonly {
    readonly ip: string
    readonly port: number
    readonly cluster: string
    readonly healthy: boolean
    readonly downBy?: 'operator' | 'checks' | undefined
    /** Present if no member can run the check, so that the instance keeps its last health. */
    readonly isUnchecked?: true | undefined
    /** Present if the declared check does not run on the instance, as with `health.check=false`. */
    readonly isCheckSkipped?: true | undefined
    /** True until the instance's first check passes. */
    readonly pending?: true | undefined
    /** The error code of the last failed check, if checks made the instance unhealthy. */
    readonly error?: string | undefined
    readonly since: string
    readonly role: 'primary' | 'replica' | 'superseded' | 'contested' | null
    readonly checks: ChecksResponse
  }[]
}

export interface ServiceClientsResponse {
  /**
   * False if some subscribers are missing from the list, because a cluster member did not respond
   * or has more than 5,000 clients.
   */
  readonly isWhole: boolean
  readonly clients: readonly {
    readonly ip: string
    readonly port: number
    /** The address that a gRPC client reports as its own, if that is not `ip`. */
    readonly reportedIp?: string | undefined
    readonly app: string
    readonly agent: string
    /**
     * When the client subscribed, or null if the server that handles the client does not report it.
     */
    readonly since: string | null
  }[]
}
