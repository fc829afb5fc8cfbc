import { ReturnChecks } from './rules/return-checks.ts'
import { DEFAULT_POLICY } from '../core/routing/answer-policy.ts'
import { createAuth, type AuthComponents, type AuthSettings } from './auth/auth-components.ts'
import { joinCluster, type Cluster } from './distro/cluster-components.ts'
import type { ServiceRef } from '../core/registry/state.ts'
import type { Millis } from '../kernel/brand.ts'
import type { ReadConfigs, ReadServices } from './auth/actions.ts'
import { Bridges } from './bridge/bridges.ts'
import { Audit } from './auth/audit.ts'
import { Catalog } from './naming/catalog.ts'
import { ChangeLogger } from './registry/change-logger.ts'
import { Registry } from './registry/registry.ts'
import type { Distro } from './distro/distro.ts'
import { DrainSchedule } from './rules/drain-schedule.ts'
import type { RegistryChange } from '../core/registry/changes.ts'
import { HttpRegistrations } from './naming/http-registrations.ts'
import { ClientConnections } from './naming/connections.ts'
import { DeletionMarks } from '../core/store/deletion-marks.ts'
import { ConfigImportExport } from './config/import-export.ts'
import { ConfigHistory, type ConfigHistoryLimits } from './config/history.ts'
import type { ConfigLimits } from './config/quota.ts'
import { ConfigStore } from './config/store.ts'
import { Deliveries } from './push-delivery.ts'
import { ContentValidator } from './config/content-validator.ts'
import { StoreClient } from './store/store-client.ts'
import { LeaseExpiry, type HealthOptions } from './health/lease-expiry.ts'
import { InstanceBuilder } from './naming/instance-builder.ts'
import { restoreInstances } from './distro/restore-ephemeral.ts'
import { watchConfigNames, watchServiceNames } from './push/fuzzy-watch-sources.ts'
import type { FuzzyWatches } from './push/fuzzy-watches.ts'
import { FeatureGate } from './cluster/feature-gate.ts'
import { DenialAudit } from './auth/denial-audit.ts'
import { Namespaces } from './namespaces/namespaces.ts'
import { NamespaceAliases, type DnsAliases } from './namespaces/namespace-aliases.ts'
import { NameCollisions } from './naming/name-collisions.ts'
import { Definitions } from './releases/definitions.ts'
import { MetadataEdits } from './releases/metadata-edits.ts'
import { Naming } from './naming/naming.ts'
import { InstanceOverrides } from './rules/overrides.ts'
import type { LoadMonitor } from './time/load-monitor.ts'
import { ProbeDriver } from './health/probe-driver.ts'
import { StallDetector } from './time/stall-detector.ts'
import type { EnginePorts } from './ports.ts'
import { logRoleConflicts } from './roles/conflict-logger.ts'
import { PrimaryRecords } from './roles/primary-records.ts'
import { RoleDriver } from './roles/role-driver.ts'
import { ServiceSubscriptions } from './push/subscriptions.ts'
import { syncRegistryFromStore } from './registry/registry-entries.ts'
import type { NamingLimits } from './naming/quota.ts'
import { SwitchStore } from './health/switches.ts'
import { RegistryCounts } from './registry/registry-counts.ts'
import { BridgeStatuses } from './queries/bridge-statuses.ts'
import { BridgeSubscribers } from './queries/bridge-subscribers.ts'
import { CheckTrials } from './health/check-trials.ts'
import { Guard } from './guard/guard.ts'
import { Releases } from './releases/releases.ts'
import { WaitingApplies } from './releases/waiting-applies.ts'
import { GuardedChanges } from './releases/guarded-changes.ts'
import { CheckTests } from './naming/check-tests.ts'
import { createQueries, type Queries, type QuerySettings } from './queries/queries.ts'
import { BackgroundIterator } from './push/background-iterator.ts'
import { PendingRecords } from './naming/pending-records.ts'
import { ListClock } from './time/list-clock.ts'
import type { ConnectionEvidence } from '../core/health/lease-verdict.ts'
import { NamespaceAccess } from './namespaces/namespace-access.ts'
import { trackUnencryptedConfigs } from './config/unencrypted-configs.ts'
import { HostDrains } from './rules/host-drains.ts'
import { FormerForms } from './rules/former-forms.ts'
import { InstanceDrains } from './rules/instance-drains.ts'
import { RuleBook } from './rules/rule-book.ts'
import { RuleEnds } from './rules/rule-ends.ts'
import { DepartureLog } from './callers/departure-log.ts'
import { FreeTimes } from './callers/free-times.ts'
import { Rules } from './rules/rules.ts'

export interface EngineSettings extends QuerySettings, AuthSettings {
  readonly limits: NamingLimits
  readonly configs: ConfigLimits & ConfigHistoryLimits
  readonly health: HealthOptions
  readonly aliases?: DnsAliases
  /** Registry changes that are logged individually per second. Unlimited if 0 or absent. */
  readonly loggedChangesMax?: number
  /** How long a primary that does not admit its health check keeps its role. Default: an hour. */
  readonly keepPrimaryMs?: Millis
  /** The number of releases that may wait for their instances at once. Default: 100. */
  readonly releasesMax?: number
}

/**
 * All the logic of one Cairn server, without any I/O of its own. It runs on real network and
 * storage adapters in production, and on simulated ones in tests.
 */
export interface Engine extends Disposable, Queries, AuthComponents {
  readonly registry: Registry
  readonly limits: NamingLimits
  readonly durable: Pick<StoreClient, 'unreadable' | 'appliedRevision'>
  readonly stalls: StallDetector
  readonly naming: Naming
  readonly metadataEdits: MetadataEdits
  readonly guardedChanges: GuardedChanges
  readonly releases: Releases
  readonly overrides: InstanceOverrides
  readonly rules: Rules
  readonly instanceDrains: InstanceDrains
  readonly hostDrains: HostDrains
  readonly returnChecks: ReturnChecks
  readonly trials: CheckTrials
  readonly catalog: Catalog
  readonly contents: ContentValidator
  readonly namespaces: Namespaces
  readonly namespaceAccess: NamespaceAccess
  readonly configs: ConfigStore
  readonly unencryptedConfigs: ReadonlySet<string>
  readonly copies: ConfigImportExport
  readonly history: ConfigHistory
  readonly switches: SwitchStore
  readonly health: LeaseExpiry
  readonly load: LoadMonitor
  readonly probes: ProbeDriver
  readonly checkTests: CheckTests
  readonly roles: RoleDriver
  readonly bridges: Bridges
  readonly bridgeStatuses: BridgeStatuses
  readonly bridgeSubscribers: BridgeSubscribers
  readonly connections: ClientConnections
  readonly deliveries: Deliveries
  readonly subscriptions: ServiceSubscriptions
  readonly watches: ConfigStore['watches']
  readonly serviceNames: FuzzyWatches<ReadServices>
  readonly configNames: FuzzyWatches<ReadConfigs>
  readonly drains: DrainSchedule
  readonly freeTimes: FreeTimes
  readonly listClock: ListClock
  /** The setting `dns.fail_open`, which routed instance lists follow. */
  readonly failOpen: boolean
  readonly counts: RegistryCounts
  /** The cluster components, or undefined for a standalone server. */
  readonly cluster: Cluster | undefined
  /** Rejects writes that older members would ignore. Undefined for a standalone server. */
  readonly featureGate: FeatureGate | undefined
  /**
   * Resolves once persisted state is loaded and the engine can serve clients. To serve them
   * earlier, call `registry.load.begin` first and wait for `registry.load.whenLarge`.
   */
  start(): Promise<void>
}

/**
 * Creates an engine and wires its components. Pass a stall detector to share it with code outside
 * the engine.
 */
export function createEngine(
  ports: EnginePorts,
  settings: EngineSettings,
  stalls: StallDetector = new StallDetector(ports.clock),
): Engine {
  const { clock, rng, telemetry, expiryClock = { now: () => clock.wall() } } = ports
  const { answers = DEFAULT_POLICY, failOpen = true } = settings

  // State and storage
  const registry = new Registry(ports.zones)
  const counts = new RegistryCounts()
  registry.onCommit((changes) => counts.apply(changes))
  const durable = new StoreClient(ports)
  const audit = new Audit({ ...ports, durable })
  durable.addConsumer(audit)
  durable.addConsumer(audit.revocations)
  const deletionMarks = new DeletionMarks()
  durable.addConsumer(deletionMarks)
  const guard = new Guard({ durable, clock })
  const { features } = ports
  const featureGate = features && new FeatureGate({ clock, durable, features })
  if (featureGate !== undefined) durable.addConsumer(featureGate)

  // Health. Here and below, the callbacks refer to components that are created further down.
  const switches = new SwitchStore(durable, audit, telemetry)
  const distroOf = (): Distro | undefined => cluster?.distro
  const health = new LeaseExpiry(ports, registry, switches, settings.health, {
    sources: () => [...connections.heartbeatSources(), ...(cluster?.membership.contacts ?? [])],
    cluster: distroOf,
    lacksMajority: () => cluster?.state.may('speak_for_cluster') === false,
    departureOf: (id): ConnectionEvidence | undefined => connections.departureOf(id),
    protectsName: (ref) => collisions.protectsName(ref),
    resolve: (change): RegistryChange => connections.succession.onChange(change),
    handOver: (ref, key): Promise<boolean> | undefined =>
      connections.needsHandover(ref, [key]) ? distroOf()?.askHolders([[ref, key]]) : undefined,
  })
  const isOwnedByPeer = (ref: ServiceRef): boolean => cluster?.membership.isOwner(ref) === false
  const probes = new ProbeDriver(
    {
      ...ports,
      registry,
      health,
      load: health.hearings.load,
      switches,
      isOwnedByPeer,
      isUnverified: (ref, imported): boolean => bridges.isUnverified(ref, imported),
      outcomeOnPeers: (ref, key) => roles.outcomeOnPeers(ref, key),
    },
    settings.health,
  )
  const drains = new DrainSchedule(ports, registry, answers)

  // Rules
  const isReady = (): boolean => distroOf()?.isReady !== false
  const ruleDeps = { registry, durable, clock, expiryClock, isReady }
  const book = new RuleBook({ ...ruleDeps, schedule: drains })
  const former = new FormerForms({ ...ruleDeps, book, featureGate })
  const rules = new Rules({ ...ruleDeps, book, former, checkReady: () => distroOf()?.checkReady() })
  const ruleEnds = new RuleEnds({ ...ruleDeps, book, rules })

  // Namespaces and instance validation
  const aliases = new NamespaceAliases(registry, settings.aliases)
  const namespaces: Namespaces = new Namespaces(
    {
      audit,
      rng,
      aliases,
      entriesForRemoval: (grant, id) => namespaceAccess.entriesForRemoval(grant, id),
    },
    settings.limits.namespacesMax,
  )
  const collisions = new NameCollisions(registry, namespaces, aliases, telemetry)
  const builder = new InstanceBuilder(
    registry,
    book,
    { clock, telemetry, featureGate, inheritFormer: (ref, added) => former.inherit(ref, added) },
    settings.limits,
    collisions,
  )
  durable.addConsumer(namespaces)

  // Configs
  const history = new ConfigHistory({ durable, clock, expiryClock, telemetry }, settings.configs)
  const contents = new ContentValidator({ checks: ports.checks, telemetry, namespaces })
  const deliveries = new Deliveries(clock, rng)
  const configs: ConfigStore = new ConfigStore({
    durable,
    audit,
    clock,
    deliveries,
    rng,
    history,
    namespaces,
    validator: contents,
    sources: { mirrorSourceOf: (bridge, ref) => bridges.mirrorSourceOf(bridge, ref) },
    limits: settings.configs,
  })

  // Naming and replication
  const bridges = new Bridges({
    ...ports,
    registry,
    builder,
    probes,
    configs,
    namespaces,
    naming: (): Naming => naming,
    connections: (): ClientConnections => connections,
  })
  durable.onReload(() => bridges.onStoreReload())
  const connections = new ClientConnections({
    ...ports,
    registry,
    builder,
    health,
    stalls,
    cluster: distroOf,
    limits: settings.limits,
  })
  const isCheckedByAll = (ref: ServiceRef): boolean => roles.isShared(ref)
  const cluster = joinCluster(
    ports,
    {
      registry,
      durable,
      health,
      connections,
      bridges,
      stalls,
      probes,
      isCheckedByAll,
    },
    settings.limits,
  )
  const distro = cluster?.distro
  if (cluster !== undefined) probes.joinCluster(cluster.queries, cluster.membership)
  if (cluster !== undefined) former.joinCluster(cluster.queries, cluster.distro)
  const changeLogger = new ChangeLogger(telemetry, clock, settings.loggedChangesMax ?? 0)
  registry.onCommit((changes) => changeLogger.log(changes))
  const pendingRecords = new PendingRecords({ registry, durable, clock, isOwnedByPeer })
  syncRegistryFromStore(durable, registry)
  const primaries = new PrimaryRecords({ ...ports, registry, durable, audit })
  const naming: Naming = new Naming({
    audit,
    deletionMarks,
    primaries,
    clock,
    registry,
    durable,
    health,
    rules: book,
    builder,
    collisions,
    connections,
    http: new HttpRegistrations({ registry, health, connections, clock }),
    bridges,
    statuses: () => queries.nameStatuses,
    deletedNames: () => queries.deletedNames,
    cluster: distro,
  })
  const overrides = new InstanceOverrides({ registry, rules, naming, builder, clock })
  const roles: RoleDriver = new RoleDriver(
    {
      ...ports,
      registry,
      durable,
      health,
      records: primaries,
      probes,
      stalls,
      cluster,
    },
    settings.keepPrimaryMs,
  )
  logRoleConflicts(registry, telemetry)

  // Timers
  const denialAudit = new DenialAudit(clock, telemetry)
  const stallTimer = stalls.start()
  const expiryTimer = health.start()

  // Client-facing components
  const copies = new ConfigImportExport(configs, namespaces, audit)
  const subscriptions = new ServiceSubscriptions(registry, clock, deliveries)
  const catalog = new Catalog({ registry, connections, subscriptions, clock })
  const auth = createAuth(
    ports,
    {
      durable,
      audit,
      stalls,
      denialAudit,
      deliveries,
      queries: cluster?.queries,
      load: registry.load,
    },
    settings,
  )
  const namespaceAccess = new NamespaceAccess({ ...auth, configs, namespaces, registry })
  const queries = createQueries(
    ports,
    {
      ...auth,
      registry,
      durable,
      deletionMarks,
      guard,
      stalls,
      naming,
      rules,
      ruleEnds,
      connections,
      subscriptions,
      health,
      probes,
      roles,
      primaries,
      cluster,
      namespaces,
      configs,
    },
    settings,
  )
  const answerDeps = { ...ports, registry, answers, failOpen }
  const departures = new DepartureLog({ ...answerDeps, subscriptions, drains })
  const freeTimes = new FreeTimes({
    ...answerDeps,
    log: departures,
    lookups: queries.nameUses.cluster,
    bridges,
    membership: cluster?.membership,
  })
  const metadataEdits = new MetadataEdits(naming, overrides)
  const iterator = new BackgroundIterator(clock)
  const serviceNames = watchServiceNames(registry, deliveries, iterator)
  const configNames = watchConfigNames(configs, deliveries, iterator)

  async function start(): Promise<void> {
    await durable.start()
    await queries.records.start()
    const onPage = (page: ReadonlyMap<string, string>): void => {
      queries.nameStatuses.restore(page)
      queries.deletedNames.restore(page)
      queries.notifier?.restore(page)
      departures.restore(page)
    }
    await restoreInstances({ ...ports, registry, distro, onPage })
    const { graceMs } = registry.load
    registry.load.finish(registry.snapshot)
    departures.start()
    await distro?.start()
    // A member whose peers have kept counting takes their word on who lives.
    if (distro?.countsFrom !== -Infinity) health.hearings.restartAt(clock.now() + graceMs)
    roles.start()
    pendingRecords.start()
    queries.nameStatuses.start()
    queries.recentChanges.start(cluster?.membership)
  }

  function stop(): void {
    const components = [
      stallTimer,
      expiryTimer,
      connections,
      bridges,
      denialAudit,
      audit,
      distro,
      cluster?.handover,
      featureGate,
      drains,
      departures,
      book,
      former,
      ruleEnds,
      probes,
      roles,
      pendingRecords,
      history,
      durable,
      queries.nameStatuses,
      queries.deletedNames,
      queries.notifier,
      queries.records,
      queries.clusterHistory,
      changeLogger,
    ]
    for (const component of components) component?.[Symbol.dispose]()
  }

  const definitions = new Definitions({
    registry,
    durable,
    audit,
    deletionMarks,
    builder,
    collisions,
    primaries,
    ruleBook: book,
    ruleEnds,
    failOpen: settings.answers?.failOpen ?? true,
  })
  const trials = new CheckTrials({ probes, clock, queries: cluster?.queries })
  const returnChecks = new ReturnChecks({ registry, trials, health, clock })
  const hostDrains = new HostDrains({ ...ruleDeps, rules, returnChecks })
  const changeDeps = { ...queries, ...ruleDeps, naming, ruleEnds, audit, guard, trials }
  const releases = new Releases({ ...changeDeps, copy: ports.copy }, settings.releasesMax ?? 100)
  return {
    registry,
    durable,
    limits: settings.limits,
    ...auth,
    load: health.hearings.load,
    switches,
    namespaces,
    namespaceAccess,
    ...queries,
    naming,
    bridges,
    bridgeStatuses: new BridgeStatuses({ bridges, queries: cluster?.queries }),
    bridgeSubscribers: new BridgeSubscribers({ bridges, queries: cluster?.queries }),
    rules,
    overrides,
    instanceDrains: new InstanceDrains({ rules, naming, clock }),
    hostDrains,
    returnChecks,
    trials,
    metadataEdits,
    releases,
    guardedChanges: new GuardedChanges({
      ...changeDeps,
      zones: ports.zones,
      releases,
      definitions,
      waitingApplies: new WaitingApplies({ queries: cluster?.queries, features }),
      hostDrains,
      returnChecks,
      namespaces,
    }),
    catalog,
    configs,
    unencryptedConfigs: trackUnencryptedConfigs(configs),
    copies,
    contents,
    stalls,
    history,
    health,
    probes,
    checkTests: new CheckTests({
      naming,
      probes,
      clock,
      mayCheck: (host) => switches.current.healthCheckEnabled && !ports.prober.isProhibited?.(host),
    }),
    roles,
    connections,
    deliveries,
    subscriptions,
    watches: configs.watches,
    serviceNames,
    configNames,
    drains,
    freeTimes,
    listClock: new ListClock(ports),
    failOpen,
    counts,
    cluster,
    featureGate,
    start,
    [Symbol.dispose]: stop,
  }
}
