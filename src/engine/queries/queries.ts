import { DeletedNames } from './deleted-names.ts'
import type { DescribedChange } from '../records/described-change.ts'
import type { RuleEnds } from '../rules/rule-ends.ts'
import type { Answer } from '../../core/risks/name-view.ts'
import type { Audit } from '../auth/audit.ts'
import type { DeniedHeartbeats } from '../auth/denied-heartbeats.ts'
import type { PrimaryRecords } from '../roles/primary-records.ts'
import type { RoleDriver } from '../roles/role-driver.ts'
import type { Registry } from '../registry/registry.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { Membership } from '../cluster/membership.ts'
import type { DistroRecords } from '../distro/records.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import type { ClientConnections } from '../naming/connections.ts'
import type { Naming } from '../naming/naming.ts'
import { WebhookAdmin } from '../notify/webhook-admin.ts'
import { WebhookNotifier } from '../notify/notifier.ts'
import type { EngineClock, EnginePorts } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import { ChangeStreams } from '../history/change-streams.ts'
import { ConfigClientQueries } from './config-clients.ts'
import { AliasTargets } from './alias-targets.ts'
import { HostQueries } from './hosts.ts'
import { InstanceFailures } from '../name-status/instance-failures.ts'
import { NameStatuses } from '../name-status/name-statuses.ts'
import { Overviews } from './overviews.ts'
import { RecentChangeLog } from '../history/recent-changes.ts'
import { NamespaceQueries } from './namespace-list.ts'
import { ServiceCheckQueries } from './service-checks.ts'
import { ServiceClientQueries } from './service-clients.ts'
import { ServiceDetails } from './service-details.ts'
import { ServiceFactQueries } from './service-facts.ts'
import { ServiceHealthQueries } from './service-health.ts'
import { ServiceQueries } from './services.ts'
import { PrometheusTargets } from './prometheus-targets.ts'
import { ClusterHistory } from '../history/history.ts'
import { HistoryWriter } from '../history/history-writer.ts'
import { DnsBarrier } from '../naming/dns-barrier.ts'
import { createRecordHistory } from '../history/record-history.ts'
import { HostTraffic } from './host-traffic.ts'
import type { Rules } from '../rules/rules.ts'
import type { AnonymousAccess } from '../auth/anonymous-access.ts'
import { Records, type RecordSettings } from '../records/records.ts'
import { DEFAULT_POLICY, type AnswerPolicy } from '../../core/routing/answer-policy.ts'
import { LocalNames } from '../risks/local-names.ts'
import type { ClientKind } from '../../core/risks/client-kinds.ts'
import { trackNameArrivals } from '../callers/name-arrivals.ts'
import { NameUseReader } from '../callers/name-use-reader.ts'
import { ChangeRisks } from '../risks/change-risks.ts'
import { CallerQueries } from '../callers/caller-queries.ts'
import type { DeletionMarks } from '../../core/store/deletion-marks.ts'
import type { Guard } from '../guard/guard.ts'

/** The queries of the console and the admin API, and the history and statuses that they read. */
export interface Queries {
  readonly namespaceList: NamespaceQueries
  readonly serviceQueries: ServiceQueries
  readonly serviceDetails: ServiceDetails
  readonly aliasTargets: AliasTargets
  readonly hostQueries: HostQueries
  readonly hostTraffic: HostTraffic
  readonly dnsBarrier: DnsBarrier
  readonly nameStatuses: NameStatuses
  readonly serviceHealth: ServiceHealthQueries
  readonly serviceFacts: ServiceFactQueries
  readonly overviews: Overviews
  readonly targets: PrometheusTargets
  readonly configClients: ConfigClientQueries
  readonly serviceClients: ServiceClientQueries
  readonly serviceChecks: ServiceCheckQueries
  readonly recentChanges: RecentChangeLog
  readonly changeStreams: ChangeStreams
  readonly clusterHistory: ClusterHistory
  /** Sends webhook notifications. Undefined if no webhook adapter is configured. */
  readonly notifier: WebhookNotifier | undefined
  /** Manages webhooks. Undefined if no webhook adapter is configured. */
  readonly hookAdmin: WebhookAdmin | undefined
  /** The stored DNS records and zones. */
  readonly records: Records
  readonly localNames: LocalNames
  readonly nameUses: NameUseReader
  readonly changeRisks: ChangeRisks
  readonly callerQueries: CallerQueries
  readonly deletedNames: DeletedNames
}

interface QuerySources {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly stalls: StallDetector
  readonly rules: Rules
  readonly naming: Naming
  readonly connections: ClientConnections
  readonly subscriptions: ServiceSubscriptions
  readonly health: LeaseExpiry
  readonly probes: ProbeDriver
  readonly roles: RoleDriver
  readonly primaries: PrimaryRecords
  readonly namespaces: Namespaces
  readonly configs: ConfigStore
  readonly deniedHeartbeats: DeniedHeartbeats
  readonly audit: Audit
  readonly deletionMarks: DeletionMarks
  readonly guard: Guard
  readonly ruleEnds: Pick<RuleEnds, 'listNewcomers'>
  readonly anonymousAccess: AnonymousAccess
  /** Cluster services. Undefined in standalone mode. */
  readonly cluster: Cluster | undefined
}

interface Cluster {
  readonly membership: Membership
  readonly queries: ClusterQueries
  readonly distro: { readonly records: Pick<DistroRecords, 'latest'> }
}

export interface QuerySettings {
  /** The TTLs and locality of DNS answers, for drains and statuses. Defaults apply if absent. */
  readonly answers?: AnswerPolicy
  /** The kinds of client that sites and views define, for risks. Defaults to none. */
  readonly clientKinds?: readonly ClientKind[]
  /** Whether DNS returns unhealthy instances when there are no healthy ones. Defaults to true. */
  readonly failOpen?: boolean
  /** Maximum number of concurrent change event streams. Defaults to 500. */
  readonly eventStreamsMax?: number
  /** Networks that webhooks configured over HTTP may target. Defaults to none. */
  readonly hookNetworks?: readonly string[]
  readonly records?: RecordSettings
}

export function createQueries(
  ports: EnginePorts,
  sources: QuerySources,
  settings: QuerySettings,
): Queries {
  const { answers = DEFAULT_POLICY, failOpen = true } = settings
  const { eventStreamsMax: streamsMax, hookNetworks: networks = [] } = settings
  const { history, webhooks } = ports
  const now = createCausalClock(ports.clock, sources.cluster)
  const writerDeps = { ...ports, ...sources, now, failOpen }
  const historyWriter = history && new HistoryWriter({ ...writerDeps, history })
  const queries = sources.cluster?.queries
  const { lateness, cutOff, gaps } = sources.probes
  const nameStatuses = new NameStatuses({
    ...ports,
    ...sources,
    queries,
    lateness,
    cutOff,
    gaps,
    answers,
  })
  const notifier = webhooks && new WebhookNotifier({ ...ports, ...sources, nameStatuses, webhooks })
  const hookAdmin =
    notifier && new WebhookAdmin({ ...ports, ...sources, queries, webhooks, notifier, networks })
  if (hookAdmin !== undefined) sources.durable.addConsumer(hookAdmin)
  const writers = { historyWriter, notifier }
  const health = { nameStatuses, gaps, failures: new InstanceFailures(sources.registry) }
  const deps = { ...ports, ...sources, queries, answers, ...health, ...writers }
  const recentChanges = new RecentChangeLog(deps)
  const serviceQueries = new ServiceQueries(deps)
  const serviceClients = new ServiceClientQueries(deps)
  const names = createNameQueries({ ...deps, serviceQueries, serviceClients }, settings)
  return {
    nameStatuses,
    recentChanges,
    serviceQueries,
    notifier,
    hookAdmin,
    ...names,
    clusterHistory: new ClusterHistory(deps),
    changeStreams: new ChangeStreams({ ...deps, recentChanges, streamsMax }),
    namespaceList: new NamespaceQueries(deps),
    serviceDetails: new ServiceDetails({ ...deps, serviceQueries, failOpen }),
    hostQueries: new HostQueries({ ...deps, serviceQueries }),
    hostTraffic: new HostTraffic(deps),
    dnsBarrier: new DnsBarrier(ports.zones),
    serviceHealth: new ServiceHealthQueries(deps),
    serviceFacts: new ServiceFactQueries(deps),
    targets: new PrometheusTargets({ ...deps, nameUses: names.nameUses }),
    overviews: new Overviews({ ...deps, recentChanges, failOpen }),
    configClients: new ConfigClientQueries(deps),
    serviceChecks: new ServiceCheckQueries(deps),
    serviceClients,
  }
}

type NameQueries = Pick<
  Queries,
  | 'records'
  | 'localNames'
  | 'nameUses'
  | 'changeRisks'
  | 'callerQueries'
  | 'aliasTargets'
  | 'deletedNames'
>

interface NameQueryDeps
  extends
    EnginePorts,
    QuerySources,
    Pick<Queries, 'nameStatuses' | 'serviceQueries' | 'serviceClients'> {
  readonly queries: ClusterQueries | undefined
  readonly answers: AnswerPolicy
  readonly historyWriter: HistoryWriter | undefined
}

/** Creates the stored records, and the queries that span them and the names of services. */
function createNameQueries(
  deps: NameQueryDeps,
  { clientKinds = [], records: recordSettings }: QuerySettings,
): NameQueries {
  const isClustered = deps.features !== undefined
  const writeHistory = createRecordHistory(deps.historyWriter)
  const onChange = (change: DescribedChange, by: string | undefined): void => {
    writeHistory(change, by)
    deletedNames.onRecordChange(change, by)
  }
  const lookUpName = (name: string): Answer => localNames.view().lookup(name)
  const records = new Records({ ...deps, isClustered, onChange, lookUpName }, recordSettings)
  const localNames = new LocalNames({ ...deps, store: records.store })
  const nameUses = new NameUseReader({ ...deps, records })
  trackNameArrivals({ ...deps, records })
  const nameDeps = { ...deps, records, store: records.store, localNames, nameUses }
  const deletedNames: DeletedNames = new DeletedNames(nameDeps)
  const changeRisks = new ChangeRisks({
    ...nameDeps,
    clientKinds,
    listSubscribers: async (ref) => (await deps.serviceClients.listOf(ref)).clients,
  })
  return {
    records,
    localNames,
    nameUses,
    changeRisks,
    deletedNames,
    callerQueries: new CallerQueries(nameDeps),
    aliasTargets: new AliasTargets(nameDeps),
  }
}

/**
 * Maximum clock skew between members, in ms, at which their history events are still ordered
 * correctly.
 */
const SKEW_MAX = 5_000

/**
 * Returns the clock that timestamps history events in causal order. In a cluster, it returns the
 * latest Distro record version, which is a timestamp, but at most `SKEW_MAX` ahead of the wall
 * clock. An event is thus never dated before the peer's change that caused it.
 */
function createCausalClock(
  clock: Pick<EngineClock, 'wall'>,
  cluster: Cluster | undefined,
): () => number {
  if (cluster === undefined) return () => clock.wall()
  // In a burst of thousands of changes, versions run ahead of the wall clock.
  return () => Math.min(cluster.distro.records.latest, clock.wall() + SKEW_MAX)
}
