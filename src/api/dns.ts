import type { Cause } from '../core/dns/explain/causes.ts'
import type { InvalidMetadataJson, NameStatusJson, OverrideJson, RouteJson } from './services.ts'
import type { DenialReason } from '../core/auth/denial-reason.ts'
import type { UpstreamFailure } from '../core/dns/forward/upstream-failure.ts'
import type { InstanceCause, InstanceReason, NoCnameCause } from '../core/routing/reasons.ts'
import type { ExpiryRule } from '../core/health/expiry-rule.ts'
import type { AnswerSource } from '../core/dns/explain/answer-source.ts'
import type { SpareOutcome } from '../core/dns/selection/spare-outcome.ts'

export interface DnsExplainResponse {
  readonly name: string
  readonly type: string
  readonly client: string
  readonly rcode: string
  /** Explains why the answer is empty or outdated. */
  readonly hint?: string | undefined
  /** The causes in `hint`, without its advice. Absent if there is none. */
  readonly causes?: readonly Cause[] | undefined
  /** Names the stored record, stored zone or zone file that has the queried name. */
  readonly source?: string | undefined
  /** The facts of `source`, for programs. */
  readonly sourceDetails?: AnswerSource | undefined
  /** The target of the ALIAS that answers. `place` and `service` then describe the target. */
  readonly aliasTarget?: string | undefined
  /** The number of records omitted because the caller may not read their service. */
  readonly hidden?: number | undefined
  /**
   * A "did you mean" suggestion: the DNS name of a service that is spelled like the queried name.
   */
  readonly meant?: string | undefined
  /** True if the response was truncated, so the client retries over TCP. */
  readonly truncated: boolean
  readonly serial: number
  /** The service behind the DNS name, with `name` as `GROUP@@NAME`. Absent if there is none. */
  readonly service?: { readonly name: string; readonly namespace: string } | undefined
  /** The status of a service's name, including that of a vanished service that is down. */
  readonly status?: NameStatusJson | undefined
  /**
   * Up to 100 stored names that lead to the service, if the caller may read any. For an extra name
   * of the service, only those that lead to that name.
   */
  readonly aliases?: readonly string[] | undefined
  /** The display name of the namespace of `meant`, if the query named another namespace. */
  readonly meantNamespace?: string | undefined
  /** Present for a service while the server has the problem `overloaded`. */
  readonly isOverloaded?: true | undefined
  /** The bridges whose imports of the service may be out of date. Absent if there are none. */
  readonly unconfirmedBridges?: readonly string[] | undefined
  /** The route of the name. Absent for a service's own name without a route or a split. */
  readonly route?: RouteJson | undefined
  /** Absent if all `dns.*` metadata of the service and its instances is valid. */
  readonly invalidMetadata?: readonly InvalidMetadataJson[] | undefined
  readonly answer: readonly AnswerRecordJson[]
  /** The result of looking up the name in this server's zones, after following any aliases. */
  readonly place: {
    readonly kind:
      | 'service'
      | 'records'
      | 'wildcard'
      | 'redirected'
      /** An empty non-terminal: only names below it exist. */
      | 'parent'
      | 'none'
      | 'delegated'
      | 'not_ready'
      | 'elsewhere'
    /** The zone that contains the name. Absent if this server has no such zone. */
    readonly zone?: string | undefined
    /** The record types that exist at the name. */
    readonly types: readonly string[]
  }
  /** Present if the name is subject to forwarding to upstream servers. */
  readonly forwarded?:
    | {
        /** The suffix of the matching forwarding route. Absent if no route matches. */
        readonly suffix?: string | undefined
        readonly servers: readonly string[]
        /** The upstream server that responded. */
        readonly by?: string | undefined
        /** The age of the cached response. Absent if the response was just fetched. */
        readonly ageSeconds?: number | undefined
        readonly isStale: boolean
        readonly tookMs: number
      }
    | undefined
  readonly decided?:
    | {
        readonly ttl: number
        readonly healthy: number
        readonly total: number
        /** The number of records eligible for the answer. */
        readonly candidates: number
        readonly answered: number
        readonly because?:
          | 'asked'
          | 'setting'
          | 'only_one'
          | 'weights_differ'
          | 'same_network'
          | 'up_to_8'
          | 'cname'
          | undefined
        /**
         * Present if one address was drawn by weight. Tells whether the answer also has a spare
         * address, or why it has none.
         */
        readonly spare?: SpareOutcome | undefined
        /**
         * Where the returned instances are, relative to the Nacos cluster that is nearest to the
         * client.
         */
        readonly area: 'any' | 'local' | 'beyond' | 'none'
        readonly local?: string | undefined
        /** True if unhealthy instances are returned too, because too few are healthy. */
        readonly isProtected: boolean
      }
    | undefined
  /** The numbers of instances included in (`in`) and excluded from (`out`) the answer. */
  readonly in: number
  readonly out: number
  readonly instances: readonly ExplainedInstance[]
}
export interface AnswerRecordJson {
  readonly name: string
  readonly type: string
  readonly ttl: number
  readonly data: string
}
export interface ExplainedInstance {
  readonly host: string
  readonly port: number
  /** The DNS label of the instance's cluster. */
  readonly cluster: string
  /** The cluster's name as it was registered. Absent if the registry no longer has the cluster. */
  readonly clusterName?: string | undefined
  readonly in: boolean
  /**
   * The reason why the server denies the instance's heartbeat requests, such as an expired token.
   * Present only if these denials appear to cause its missed heartbeats.
   */
  readonly refused?: DenialReason | undefined
  readonly reason: InstanceReason
  /** Why the instance is out of service, even if fail-open returns it. */
  readonly cause?: InstanceCause | undefined
  /** The database role, if the service has a role route and the role is confirmed. */
  readonly role?: 'primary' | 'replica' | 'superseded' | 'contested' | undefined
  /** The recorded primary, if this superseded, writable server lacks some of its transactions. */
  readonly lacksWritesOf?: string | undefined
  /** The error code of the last failed check, if checks made the instance unhealthy. */
  readonly error?: string | undefined
  /** The check's timeout in ms. Present only if `error` is `no_answer` or `timeout`. */
  readonly waitedMs?: number | undefined
  /** Present if no member can run the check, so that the instance keeps its last health. */
  readonly isUnchecked?: true | undefined
  /** Present if the instance failed a check that has since been turned off, and stays unhealthy. */
  readonly isLeftUnhealthy?: true | undefined
  /** Why a host name is not returned as a CNAME. Present only with the reason `no_address`. */
  readonly noCname?: NoCnameCause | undefined
  /** The reason as a sentence. */
  readonly text: string
  readonly weight: number
  readonly since: string
  readonly override?: Partial<OverrideJson> | undefined
  /** Present if the instance is drained with its host. */
  readonly isHostDrained?: true | undefined
  /**
   * When an ephemeral instance whose client seems to be gone is removed, and the rule that decides
   * it. `removedAt` is null while the rule suspends the removal.
   */
  readonly expiry?:
    | { readonly removedAt: string | null; readonly rule: ExpiryRule; readonly text: string }
    | undefined
  /** The name of the bridge that imported the instance. */
  readonly copiedFrom?: string | undefined
}

export interface ZonesResponse {
  readonly zones: readonly {
    readonly zone: string
    /** The number of records currently served. */
    readonly records: number
    /**
     * The number of errors in the current zone file. While the file has errors, the previously
     * loaded version of the zone is served, if there is one.
     */
    readonly errors: number
    /** The first few error messages, with file and line. */
    readonly mistakes: readonly string[]
  }[]
}

export interface ForwardingResponse {
  /** The forwarding routes. The longest matching suffix selects the upstream servers. */
  readonly routes: readonly ForwardRouteJson[]
  readonly servers: readonly UpstreamJson[]
  readonly cache: { readonly hits: number; readonly misses: number; readonly entries: number }
  /** The path in `dns.resolv_conf`, if Cairn lacks default servers or uses outdated ones. */
  readonly emptyResolvConf?: string | undefined
  /** Why Cairn itself keeps failing forwarded queries, if it does. */
  readonly failure?: string | undefined
}

export interface ForwardRouteJson {
  readonly suffix: string
  readonly servers: readonly string[]
  /** The servers of which the fastest is asked first. The others are fallbacks. */
  readonly preferred: readonly string[]
  /** The servers that fail the probe of this route. */
  readonly down: readonly { readonly server: string; readonly failure: UpstreamFailure }[]
}

export interface UpstreamJson {
  readonly server: string
  /**
   * The upstream's health. `looping` means that the upstream is this member or forwards back to it,
   * and `silent` that it is down in another way, for at least one route. `unused` means not known.
   */
  readonly state: 'well' | 'silent' | 'looping' | 'unused'
  readonly failure?: UpstreamFailure | undefined
  readonly tookMs: number | null
  /**
   * The number of responses. `errors` counts unusable ones to clients' queries, and `silences`
   * missing ones.
   */
  readonly answers: number
  readonly errors: number
  readonly silences: number
}

export interface CacheFlushResponse {
  /** The flushed domain, or `.` for the whole cache. */
  readonly name: string
  /** The members that confirmed the flush, with the number of answers that each dropped. */
  readonly members: readonly { readonly name: string; readonly dropped: number }[]
  /** The members that did not confirm the flush, and may still have the answers. */
  readonly missedMembers: readonly string[]
}
