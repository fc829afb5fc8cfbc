import type { DenialReason } from '../core/auth/denial-reason.ts'
import type { ClusterProblemJson } from './cluster.ts'
import type { CanaryPartJson, FailureJson, NameStatusJson } from './services.ts'

export interface OverviewResponse {
  readonly services: number
  /** The number of services that are resolvable and not degraded. */
  readonly well: number
  /** The number of services that have no instances and are not listed as a problem. */
  readonly empty: number
  /** The number of services that are listed as a problem but no longer exist. */
  readonly removed: number
  /** The number of namespaces that contain the counted services. */
  readonly namespaces: number
  readonly configs: number
  readonly instances: number
  /** The number of problems, including those beyond the limit. */
  readonly count: number
  /** `count`, split by the code of the problem. */
  readonly counts: Readonly<Partial<Record<ProblemJson['code'], number>>>
  readonly needs: readonly ProblemJson[]
  /** What is wrong besides the status of names. Only administrators get all problems. */
  readonly problems: readonly ClusterProblemJson[]
  /** The services with a running canary, up to the limit. Absent if there are none. */
  readonly canaries?:
    | readonly {
        readonly namespace: string
        readonly group: string
        readonly name: string
        readonly canary: readonly CanaryPartJson[]
      }[]
    | undefined
}
/** For a service, the status fields describe its name that is in the worst state. */
export interface ProblemJson extends Partial<NameStatusJson> {
  readonly code:
    | 'no_majority'
    | 'no_instance' // down without instances; the service may have left the registry
    | 'no_healthy' // down for another reason
    | 'degraded'
    | 'unhealthy' // degraded only by unhealthy instances
    | 'starting'
    | 'all_drained'
    | 'member_silent'
    | 'broken_zone'
    | 'disk_full'
    | 'open'
  readonly level: 'bad' | 'warn'
  readonly namespace: string | null
  readonly group: string | null
  readonly name: string | null
  /** The name of an unreachable member, whose address is in `name`. */
  readonly member?: string | undefined
  /** The address of the last instance, if the service has none left. */
  readonly instance: string | null
  /**
   * The reason why the server denies the heartbeat requests. Present only if heartbeats still
   * arrive but are denied.
   */
  readonly refused?: DenialReason | undefined
  /**
   * What the service's DNS name returns. `fail_open` includes unhealthy instances. Present only
   * for `no_healthy`, `degraded` and `unhealthy`.
   */
  readonly dnsAnswer?: 'healthy' | 'fail_open' | 'empty' | undefined
  readonly count: number
  /** How many of a service's unhealthy instances are pending. Absent if none is. */
  readonly pending?: number | undefined
  /** The first five of a service's unhealthy instances. Absent if it has none. */
  readonly failing?: readonly FailingInstanceJson[] | undefined
  readonly of: number
  readonly since: string | null
}
export interface FailingInstanceJson extends FailureJson {
  readonly ip: string
  readonly port: number
}

export interface TopNamesResponse {
  readonly seconds: number
  readonly names: readonly {
    readonly name: string
    readonly perSecond: number
    /** The service behind the DNS name, or null if there is none. */
    readonly service: {
      readonly namespace: string
      readonly group: string
      readonly name: string
    } | null
  }[]
  /** Present if so many names were queried that busier ones than those listed may be missing. */
  readonly isUnreliable?: true | undefined
  /** Members that did not respond, whose counts are missing. */
  readonly silentMembers: readonly string[]
}

/** A cluster-wide time series in 10 s steps, oldest first. Steps without data are null. */
export interface SeriesResponse {
  readonly from: string
  /** Present if a member started at this time, so that the earlier steps lack its queries. */
  readonly completeFrom?: string | undefined
  readonly stepSeconds: number
  readonly answers: readonly (number | null)[]
  readonly failed: readonly (number | null)[]
  readonly tookMs: readonly (number | null)[]
  readonly delayMs: readonly (number | null)[]
  /**
   * Totals for the whole period. `tookMs` is the p99 response time and `delayMs` the p99
   * propagation delay of changes.
   */
  readonly total: {
    readonly answers: number
    readonly failed: number
    readonly tookMs: number | null
    readonly delayMs: number | null
  }
  readonly silentMembers: readonly string[]
}
