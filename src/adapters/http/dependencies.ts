import type { ServerProblem } from '../../core/problems/server-condition.ts'
import type { CairnError } from '../../kernel/errors.ts'
import type { Readable } from 'node:stream'
import type { BackupsResponse, SsoStartResponse } from '../../api/administration.ts'
import type { CacheFlushResponse, ForwardingResponse } from '../../api/dns.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type {
  ExportedConfig,
  ConfigArchiveContents,
  OnOtherCharset,
} from '../../core/config/exported-config.ts'
import type { Explanation, ExplainQuery } from '../../core/dns/explain/explainer.ts'
import type { ZoneState } from '../../core/dns/zone-file/diagnostics.ts'
import type { ListedMember } from '../../core/nacos/encode-members.ts'
import type { OperatorCounts, ResponsibleCounts } from '../../core/nacos/encode-operator.ts'
import type { MetadataLimits } from '../../core/nacos/parse-metadata.ts'
import type { ServerStatus } from '../../core/nacos/status.ts'
import type { ClusterAssessment } from '../../core/problems/health.ts'
import type { RaftView } from '../../core/cluster/raft-status.ts'
import type { GrpcClientInfo } from '../../core/nacos/encode-connections.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { Grant } from '../../engine/auth/authorizer.ts'
import type {
  AdminAction,
  ReadOwnAccount,
  ListNamespaces,
  ReadMetrics,
} from '../../engine/auth/actions.ts'
import type { EngineClock, LogLevel } from '../../engine/ports.ts'
import type { Engine } from '../../engine/engine.ts'
import type { TopNamesResult } from '../../engine/queries/top-names.ts'
import type { DnsSeriesResult } from '../../engine/queries/dns-series.ts'
import type { HostStatsQueries } from '../../engine/queries/host-stats.ts'
import type { Queries } from '../../engine/queries/queries.ts'
import type { HttpAdmission } from './admission/http-admission.ts'
import type { UdpPushes } from './udp-push/pushes.ts'
import type { ReverseProxies } from '../proxy/reverse-proxies.ts'
import type { Session } from '../../engine/auth/sessions.ts'

/** Size and time limits for HTTP requests. */
export interface HttpLimits {
  /** Maximum body size of any request. Forms have a lower limit; see `maxFormBytes`. */
  readonly bodyBytesMax: number
  /** Maximum size of the request line and headers together. */
  readonly headerBytesMax: number
  readonly metadata: MetadataLimits
  /** Time allowed from the first byte of a request to the end of its headers. */
  readonly headersMs: Millis
  /** Time allowed from the first byte of a request to the end of its body. */
  readonly requestMs: Millis
  /** How long an idle connection is kept open. Below 60 s, Node clients see connection resets. */
  readonly keepAliveMs: Millis
  /**
   * How long a client may leave a response unread before its connection is closed. A connection
   * that is inactive for another reason is closed after half this time.
   */
  readonly unreadMs: Millis
}

export const DEFAULT_HTTP_LIMITS: HttpLimits = {
  bodyBytesMax: 10 * 1_024 * 1_024,
  // Java sends all parameters in the query string, and 8 KiB of metadata is 24 KiB when
  // percent-encoded. Node's default of 16 KiB would reject valid requests.
  headerBytesMax: 64 * 1_024,
  metadata: { keysMax: 400, bytesMax: 8_192 },
  headersMs: millis(10_000),
  requestMs: millis(25_000),
  keepAliveMs: millis(65_000),
  // Half of this exceeds `requestMs`, so that timeout, which reports a reason, fires first.
  unreadMs: millis(60_000),
}

/**
 * Bytes allowed in a naming API form for all parameters other than `metadata`. At their maximum
 * lengths, these parameters total about 10 KiB.
 */
const FORM_BYTES = 16 * 1_024

/**
 * Returns the maximum size in bytes of a form body in the Nacos naming API. The size allows for
 * metadata in its longest encoding. One byte can take eight when it is JSON-escaped and then
 * percent-encoded (`%5Cu0041` for `A`), and each key adds 21 bytes of encoded JSON punctuation.
 */
export function maxFormBytes({ bodyBytesMax, metadata }: HttpLimits): number {
  return Math.min(bodyBytesMax, FORM_BYTES + 8 * metadata.bytesMax + 24 * metadata.keysMax)
}

export interface Readiness {
  readonly ready: boolean
  /** Human-readable reasons why the server is not ready, one line each. */
  readonly reasons: readonly string[]
  /** The time for which the server has been ready, as far as it knows. */
  readonly readyMs?: number
}

interface MetricsPage {
  readonly contentType: string
  readonly body: string
}

/** Packs and unpacks the config archives used for export and import. */
interface ConfigArchives {
  /** Packs configs into an archive. With `isLegacy`, uses the Nacos 1 format. */
  pack(configs: AsyncIterable<ExportedConfig>, isLegacy: boolean): Readable
  /** Unpacks an archive. Throws `invalid_argument` or `too_large` before doing expensive work. */
  unpack(bytes: Uint8Array, onOtherCharset?: OnOtherCharset): Promise<ConfigArchiveContents>
}

/** This member's view of the cluster. A standalone server is the only member. */
export interface ClusterView {
  /** Returns all members, this member first. */
  members(): readonly ListedMember[]
  /** Returns the `host:port` of the member that owns a service. */
  ownerOf(ref: ServiceRef): string
}

/** The most queried DNS names of the last one to two minutes, with their services. */
export interface TopNamesWithServices extends Omit<TopNamesResult, 'names'> {
  /** The DNS names, most queried first. */
  readonly names: readonly {
    /** The DNS name without a trailing dot. */
    readonly name: string
    readonly perSecond: number
    /**
     * The service that the DNS name belongs to, named as `GROUP@@NAME`. Undefined if there is none.
     */
    readonly service: { readonly name: string; readonly namespace: string } | undefined
  }[]
}

export interface ZoneInfo extends ZoneState {
  /** The zone file's first errors, each with its file and line. */
  readonly mistakes: readonly string[]
}

interface DnsLocation {
  /** The DNS zone that contains the service names, without a trailing dot. */
  readonly zone: string
  /** An address at which clients can reach the DNS server. */
  readonly address: string
  readonly port: number
}

/** Lists and redirects the gRPC clients connected to this member. */
export interface GrpcClientAdmin {
  list(grant: Grant<AdminAction>): readonly GrpcClientInfo[]
  /** Redirects clients to the server at `to`, or to any other server if `to` is empty. */
  redirect(grant: Grant<AdminAction>, ids: readonly string[], to: string): void
}

/** Sign-in with OpenID Connect. `address` is the browser's. */
export interface SingleSignOn {
  /** The only address to which the provider may send a browser back. */
  readonly consoleUrl: string
  begin(address: string): Promise<SsoStartResponse>
  finish(ticket: string, query: string, address: string): Promise<Session>
}

type UseCase =
  | 'load'
  | 'naming'
  | 'listClock'
  | 'failOpen'
  | 'returnChecks'
  | 'metadataEdits'
  | 'guardedChanges'
  | 'overrides'
  | 'drains'
  | 'freeTimes'
  | 'rules'
  | 'instanceDrains'
  | 'hostDrains'
  | 'probes'
  | 'checkTests'
  | 'releases'
  | 'roles'
  | 'bridges'
  | 'bridgeStatuses'
  | 'bridgeSubscribers'
  | 'catalog'
  | 'switches'
  | 'access'
  | 'anonymousLog'
  | 'deniedLog'
  | 'credentialClients'
  | 'plainClients'
  | 'deniedHeartbeats'
  | 'audit'
  | 'accounts'
  | 'accountAdmin'
  | 'sessions'
  | 'anonymousAccess'
  | 'namespaceAccess'
  | 'namespaces'
  | 'configs'
  | 'copies'
  | 'watches'

/** The HTTP server's dependencies on the rest of the server. */
export interface HttpDeps
  extends Pick<Engine, UseCase>, Omit<Queries, 'notifier' | 'nameStatuses' | 'serviceFacts'> {
  readonly contents: Pick<Engine['contents'], 'checkDraft'>
  readonly archives: ConfigArchives
  readonly sso?: SingleSignOn | undefined
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
  readonly limits: HttpLimits
  /** Admission control, shared by all HTTP servers of the process. */
  readonly admission: HttpAdmission
  /** UDP push subscriptions, shared by all HTTP servers of the process. */
  readonly pushes: UdpPushes
  /**
   * The server settings for display to administrators. `formatted` is the value in TOML syntax, and
   * `origin` is where the value was set.
   */
  readonly settings: () => readonly {
    readonly key: string
    readonly formatted: string
    readonly isSecret: boolean
    readonly needsRestart?: true
    readonly origin: string
  }[]
  /** Cairn's own version. */
  readonly version: string
  /** Returns the `host:port` at which clients reach this member. */
  selfAddress(): string
  readonly cluster: ClusterView
  /** Returns false if a majority of members is unreachable, so that durable writes fail. */
  canWrite(): boolean
  /** False if `grpc.port` is `off`. */
  readonly hasGrpc: boolean
  /** Returns the current problems of the server itself, such as a full disk, most severe first. */
  problems(): readonly ServerProblem[]
  zones(): readonly ZoneInfo[]
  /**
   * Returns the DNS statistics of the last `minutes` minutes as a time series, summed across all
   * cluster members.
   */
  series(grant: Grant<ReadMetrics>, minutes: number): Promise<DnsSeriesResult>
  topNames(grant: Grant<ListNamespaces>): Promise<TopNamesWithServices>
  /** Returns the DNS zone of service names and the address that serves it. */
  dns(): DnsLocation
  /**
   * Returns the status of the Raft cluster that holds durable state. A standalone server reports
   * only itself.
   */
  raft(): Promise<RaftView>
  clusterHealth(grant: Grant<AdminAction>): Promise<ClusterAssessment>
  /** Like `clusterHealth`, but up to 10 s old while a member is slow to respond. */
  recentHealth(): Promise<ClusterAssessment>
  readonly hostStats: Pick<HostStatsQueries, 'list'>
  readonly sharedSettings: {
    /** Returns another member's shared settings and zone files. Requires the operator key. */
    fetch(grant: Grant<AdminAction>, member: string): Promise<string>
  }
  /** Returns access to the gRPC clients, or undefined if the gRPC server has not started. */
  grpcClients(): GrpcClientAdmin | undefined
  /** Sets the global log level until the next restart or reload. */
  setLogLevel(grant: Grant<AdminAction>, level: LogLevel): void
  /** Lower-case host names that clients may use for this server. Undefined allows any. */
  readonly hosts: ReadonlySet<string> | undefined
  /** Called for a request whose Host header is not in `hosts`. */
  readonly onHostRefused?: (host: string, client: string) => void
  /** If true, other hosts must use TLS, except for health probes. */
  readonly requireTls?: boolean
  /** Whether the port has a certificate. */
  readonly offersTls?: boolean
  /** The proxies that are trusted to report the client's address. */
  readonly proxies: ReverseProxies
  /** Returns true while requests that a proxy forwards for another host must be refused. */
  readonly servesOnlyOwnHost?: () => boolean
  /** The path at which the Nacos API is served in addition to `/nacos`. */
  readonly contextPath: string
  /** Liveness check. Returns false if the process should be restarted. */
  livez(): boolean
  /**
   * Returns whether the server is ready for traffic and, if not, why. Called only for readiness
   * probes, not for every request.
   */
  readiness(): Readiness
  /**
   * Returns the server status as Nacos reports it: `STARTING` until every port listens and the
   * registry has loaded, and then `UP`, also during shutdown.
   */
  status(): ServerStatus
  /**
   * Returns true if the server is shutting down, in which case each response closes its connection.
   */
  isDraining(): boolean
  /** Returns true if this member cannot reach most servers of its cluster. */
  isOutnumbered(): boolean
  counts(): OperatorCounts
  /**
   * Returns the counts of services and instances that this member owns, or undefined in standalone
   * mode.
   */
  owned(): Promise<ResponsibleCounts | undefined>
  /**
   * Explains how the DNS server would answer a query from a given client. The result is valid only
   * briefly, so the caller must read it immediately.
   */
  explain(question: ExplainQuery, grant: Grant<ReadOwnAccount>): Explanation | Promise<Explanation>
  /** Resolves once this member's DNS threads have the current settings, such as aliases. */
  readonly whenDnsSettingsApplied: () => Promise<void>
  /** Returns the status of DNS forwarding. */
  forwarding(): Promise<ForwardingResponse>
  /** Drops a domain and the names below it from the forwarding cache of all members. */
  readonly flushCache: (grant: Grant<AdminAction>, domain: string) => Promise<CacheFlushResponse>
  /** Returns the metrics, with the names that the grant's holder may see. */
  metrics(grant: Pick<Grant<ReadMetrics>, 'account'>): Promise<MetricsPage>
  /** Returns the web console's files by name: `index.html` and the files in `assets/`. */
  readConsole(): Promise<ReadonlyMap<string, Uint8Array>>
  /** Streams a new backup. Throws `overloaded` while another backup is being sent. */
  backup(grant: Grant<AdminAction>, recipients: readonly string[]): Readable
  /** The public keys for which backups must be encrypted. */
  readonly backupRecipients: readonly string[]
  backups(grant: Grant<AdminAction>, limit: number): Promise<BackupsResponse>
  /** Streams one of the stored backups by name. */
  storedBackup(grant: Grant<AdminAction>, name: string): Promise<Readable>
  /**
   * Records metrics for one response. `route` and `method` must come from fixed sets, never from
   * client input.
   */
  observe(route: string, method: string, status: number, seconds: number): void
  /**
   * Reports an internal error before the response is sent. An `InvariantError` must end the
   * process.
   */
  onError(error: unknown, route: string): void
  /** Reports a client that is disconnected because it has not read its responses. */
  readonly onUnread?: (client: string, limit: 'memory' | 'timeout') => void
  /** Reports an expected error, whether the client or the server has caused it. */
  onRefusal?(error: CairnError, route: string): void
}

/** Returns the status to report. An operator's override applies once the server has started. */
export function effectiveStatusOf(deps: HttpDeps): ServerStatus {
  const status = deps.status()
  return status === 'STARTING' ? status : (deps.switches.current.overriddenServerStatus ?? status)
}
