import { setTimeout } from 'node:timers/promises'
import { readAccessMode, saveAccessMode } from './access-mode.ts'
import { addFirstAdmin } from './first-admin.ts'
import { saveOperatorKey } from './operator-key.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { FairScheduler } from '../../kernel/fair-scheduler.ts'
import { HEAD_KEY } from '../../core/dns/stored/storage-format.ts'
import { singleKeyRange } from '../../core/store/write.ts'
import { limitListCache } from '../../core/nacos/list-cache.ts'
import { createEngine, type Engine, type EngineSettings } from '../../engine/engine.ts'
import { createServerStatus, type ServerStatus } from '../../engine/status/server-status.ts'
import { StallDetector } from '../../engine/time/stall-detector.ts'
import { HttpAdmission } from '../../adapters/http/admission/http-admission.ts'
import { ServerQueues } from './request-queues.ts'
import { UdpPushes } from '../../adapters/http/udp-push/pushes.ts'
import { ContentChecker } from '../../adapters/config-syntax/content-checker.ts'
import type { ProbeEgressSettings } from '../../adapters/probes/egress-policy.ts'
import { PasswordHasher } from '../../adapters/passwords/password-hasher.ts'
import { CheckResolver } from '../../adapters/probes/check-resolver.ts'
import { HostResolver } from '../../adapters/resolver/host-resolver.ts'
import { NetworkProber } from '../../adapters/probes/network-prober.ts'
import { SystemClock } from '../../adapters/clock/system-clock.ts'
import type { Log } from '../../adapters/telemetry/log.ts'
import { createMetrics, type Metrics } from '../../adapters/telemetry/metrics.ts'
import { createTelemetry } from '../../adapters/telemetry/telemetry.ts'
import type { CertificateExpiries } from '../../adapters/tls/pem-files.ts'
import type { BoundAddresses } from './banner.ts'
import type { Build } from '../build.ts'
import { publishMembersToDns } from './cluster-view.ts'
import { isLoopbackOnly } from './listen-addresses.ts'
import { NamespaceSettings } from './namespace-settings.ts'
import { answerPolicy } from './dns/settings.ts'
import { HttpListeners } from './http.ts'
import { BackupManager } from './backups.ts'
import { createBridgeLoader } from './bridge-loader.ts'
import { ClusterSubsystem } from './cluster.ts'
import { DnsSubsystem } from './dns.ts'
import { FloatingAddress } from './floating-address.ts'
import { GrpcSubsystem } from './grpc.ts'
import { RaftStatusReader } from './raft-status.ts'
import { SharedSettingsSource } from './shared-settings.ts'
import { createStatusPorts } from './status-ports.ts'
import type { Storage } from './storage.ts'
import type { Systemd } from './systemd.ts'
import { createWebhookClient, loadWebhooks } from './webhooks.ts'
import { scheduleHistoryTrim } from './config-history.ts'
import { LastGoodFiles } from '../settings/secret-file.ts'
import type { EffectiveSetting } from '../settings/read.ts'
import type { Settings } from '../settings/settings.ts'
import { CryptoRng } from '../../adapters/dns/forward/crypto-rng.ts'
import { inspectStartFiles, inspectZonesDirectory } from './start-files.ts'
import type { ReloaderOptions } from './reload.ts'
import type { StartCheck } from '../../engine/status/start-check.ts'
import { readHostFacts } from '../host-facts.ts'

/** Time without a report after which a DNS worker counts as hung for the watchdog. */
const WORKER_HUNG_MS = 10_000

export interface ServerOptions {
  readonly settings: Settings
  readonly settingsFile: string | undefined
  /** The effective settings in display form, each with its origin. */
  readonly rows: readonly EffectiveSetting[]
  readonly build: Build
  readonly log: Log
  /** The opened data files, which the server closes when it stops, but not if its start fails. */
  readonly storage: Storage
  readonly systemd: Systemd | undefined
  readonly startCheck: StartCheck
  /** Reads the command line and the settings again. */
  readonly read: ReloaderOptions['read']
  /** True if this is a cluster member, and all the others seem to be down. */
  readonly isAlone: boolean
  /** Called when an invariant is violated. The process must then exit. */
  readonly onFatalError: (error: unknown) => void
}

export interface RunningServer {
  readonly http: BoundAddresses
  /** True if authentication is required but no account exists yet to log in with. */
  readonly isLocked: boolean
  /** The gRPC listener, or undefined if gRPC is disabled. */
  readonly grpc: BoundAddresses | undefined
  /** The listener for cluster peers, or undefined in standalone mode. */
  readonly cluster: BoundAddresses | undefined
  readonly dns: BoundAddresses & {
    readonly upstreams: readonly string[]
    readonly dot: number | undefined
    readonly doh: number | undefined
  }
  /** Resolves when the saved registry is loaded. Do not call `reload` before then. */
  readonly loaded: Promise<void>
  /** Returns false if a DNS worker hangs. */
  readonly isResponsive: () => boolean
  /** Reloads the zone files, after the views of the last `reload` have taken effect. */
  readonly loadZones: () => Promise<void>
  /** Applies the reloadable settings and re-reads certificates and secrets. */
  readonly reload: (settings: Settings, running: readonly EffectiveSetting[]) => void
  /**
   * Shuts down gracefully. The server reports not ready, keeps serving for the drain period,
   * finishes in-flight requests and closes.
   */
  stop(): Promise<void>
}

interface Subsystems {
  readonly engine: Engine
  readonly status: ServerStatus
  readonly dns: DnsSubsystem
  readonly http: HttpListeners
  readonly grpc: GrpcSubsystem
  readonly cluster: ClusterSubsystem | undefined
  readonly checks: ContentChecker
  readonly passwords: PasswordHasher
  readonly pushes: UdpPushes
  readonly sharedSettings: SharedSettingsSource
  readonly namespaceSettings: NamespaceSettings
  readonly floating: FloatingAddress | undefined
}

/**
 * Builds a server from the engine and its adapters and starts it. If any step fails, everything
 * already started is stopped.
 */
export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const { settings, storage, startCheck, read } = options
  const clock = new SystemClock()
  const backups = new BackupManager(
    settings,
    storage.store,
    options.log,
    clock,
    storage.shared?.client,
  )
  const raft = new RaftStatusReader(settings, clock, () => storage.shared?.access())
  const secrets = new LastGoodFiles(options.log)
  limitListCache(settings.naming.memoryMax / 8)
  const subsystems = createSubsystems(options, backups, raft)
  const { engine, dns, http, grpc, cluster, floating } = subsystems
  const { condition, health } = subsystems.status
  let memberPublisher: Disposable | undefined
  const stop = async (hasStarted: boolean): Promise<void> => {
    backups.stop()
    memberPublisher?.[Symbol.dispose]()
    await stopSubsystems(subsystems)
    if (hasStarted) await storage.stop()
    floating?.[Symbol.dispose]()
    // DNS stops last, which shortens the time that queries wait during a restart.
    await dns.stop(hasStarted)
  }
  let loading: Promise<void>
  try {
    await cluster?.start({
      sharedSettings: () => subsystems.sharedSettings.pack(),
    })
    dns.preload()
    loading = loadRegistry(subsystems, options, secrets, storage)
    // Load the stored data first, so that even the first DNS query is answered from it. The rest of
    // a large registry loads while the server runs.
    const usable = Promise.race([loading, engine.registry.load.whenLarge])
    // Zones and forwarded names must not wait for dead peers, which cannot answer them either.
    await Promise.all([
      usable,
      options.isAlone ? startDnsAlone(subsystems, storage, loading) : undefined,
    ])
    cluster?.checkVersions()
    await initAuth(engine, settings, storage)
    engine.featureGate?.start()
    await http.start()
    memberPublisher = publishMembersToDns(http.cluster, (all) => dns.publishMembers(all), clock)
    if (!options.isAlone) await dns.start()
    await floating?.start({ addresses: dns.workers.listening, port: dns.workers.port })
    await grpc.start(http.listening)
    await backups.start(subsystems.sharedSettings)
  } catch (error) {
    await stop(false)
    throw error
  }
  const integrations = createIntegrations(subsystems, options, secrets)
  const loaded = loading.then(async () => {
    if (condition.phase === 'starting') await integrations.start()
    if (condition.phase === 'starting') condition.phase = 'serving'
  })
  cluster?.announce(http.listening)
  cluster?.watchReplica(condition, grpc)
  grpc.balance(http.cluster, condition)
  const completenessCheck = dns.trackCompleteness(engine, clock, () => condition.read().isStale)
  const historyTrim = scheduleHistoryTrim(engine.history, clock)
  startCheck.start(() => inspectStartFiles(read, settings, engine), inspectZonesDirectory(settings))
  const healthRefresh = health.start()
  const { listening: addresses, port, ports } = dns.workers
  return {
    http: http.listening,
    isLocked: engine.anonymousAccess.isLocked,
    grpc: grpc.listening,
    cluster: cluster?.listening,
    dns: { addresses, port, dot: ports.dot, doh: ports.doh, upstreams: dns.forwarding.upstreams },
    loaded,
    isResponsive: () =>
      dns.workers.isAlive(performance.timeOrigin + performance.now(), WORKER_HUNG_MS),
    loadZones: () => dns.visibility.settled.then(() => dns.loadZones()),
    reload: (next, running) => {
      subsystems.sharedSettings.reload(next, running)
      dns.reload(next)
      grpc.reload()
      http.reload(running)
      // Reloads the credentials that the peer network uses, too.
      storage.shared?.reload(next)
      cluster?.reload()
      integrations.reload(next)
    },
    stop: async () => {
      condition.phase = 'stopping'
      dns.drain()
      for (const task of [historyTrim, completenessCheck, healthRefresh, startCheck])
        task[Symbol.dispose]()
      await Promise.all([
        setTimeout(settings.server.drainMs),
        grpc.drain(condition.read().clientTargets),
        engine.bridges.handOver(),
        engine.cluster?.handover.begin(),
        floating?.release(),
      ])
      await stop(true)
    },
  }
}

/** Keeps the bridges and webhooks equal to the settings, and to the namespaces that those name. */
function createIntegrations(
  { engine, namespaceSettings, status }: Subsystems,
  { log, onFatalError }: ServerOptions,
  secrets: LastGoodFiles,
): { start(): Promise<void>; reload(settings: Settings): void } {
  const loadBridges = createBridgeLoader(engine.bridges, log)
  const apply = (): void => {
    loadBridges(namespaceSettings.resolved).catch(onFatalError)
    engine.notifier?.setStatic(loadWebhooks(namespaceSettings.resolved, log, secrets))
  }
  return {
    start: () => {
      namespaceSettings.onResolved = () => {
        // Deferred, because the store is still applying the change.
        if (status.condition.phase !== 'stopping') queueMicrotask(apply)
      }
      return loadBridges(namespaceSettings.resolved)
    },
    reload: (settings) => {
      namespaceSettings.reload(settings)
      apply()
    },
  }
}

/** Starts DNS without waiting for the registry, but not before it has the stored records. */
async function startDnsAlone(
  { engine, dns }: Subsystems,
  { store }: Storage,
  loading: Promise<void>,
): Promise<void> {
  const { entries } = await store.read(singleKeyRange(HEAD_KEY))
  if (entries.length > 0) await Promise.race([engine.records.store.loaded, loading])
  await dns.start()
}

/** Stops everything except DNS, whose workers do not depend on the engine. */
async function stopSubsystems(subsystems: Subsystems): Promise<void> {
  const { engine, http, grpc, cluster, checks, passwords, pushes } = subsystems
  grpc.stop()
  await Promise.allSettled([http.stop()])
  for (const resource of [pushes, engine]) resource[Symbol.dispose]()
  await cluster?.peers.flush()
  for (const resource of [cluster, checks, passwords]) resource?.[Symbol.dispose]()
}

/** Starts the engine. Resolves when the stored data is in memory and in the DNS table. */
async function loadRegistry(
  { engine, dns, namespaceSettings }: Subsystems,
  { log }: ServerOptions,
  secrets: LastGoodFiles,
  { shared, downtimeMs }: Storage,
): Promise<void> {
  const { load } = engine.registry
  load.begin()
  void load.whenLarge.then(() => log.event('info', 'registry_loading', {}))
  const start = async (): Promise<void> => {
    await shared?.store.catchUp()
    await engine.start()
    // Configure the webhooks before any client can cause an event.
    engine.notifier?.setStatic(loadWebhooks(namespaceSettings.resolved, log, secrets))
  }
  // Other members may have registered services during any downtime.
  await dns.loadRegistry(start, shared === undefined ? downtimeMs : Infinity)
  if (load.isLarge) log.event('info', 'registry_loaded', {})
}

/**
 * Determines whether authentication is required, and creates the first administrator from
 * `access.first_admin_file` if set. Must run before any client can connect.
 */
async function initAuth(
  engine: Engine,
  { server, access }: Settings,
  { isNew }: Storage,
): Promise<void> {
  await engine.anonymousAccess.initialize({
    isLocal: isLoopbackOnly(server.listen),
    mayBeOpen: access.open,
    isNew,
    isMember: engine.cluster !== undefined,
    wasClosed: readAccessMode(server.dataDir) === 'closed',
  })
  engine.anonymousAccess.watch((isOpen) => {
    saveAccessMode(server.dataDir, isOpen ? 'open' : 'closed')
    void engine.records.lock.observe(isOpen && !isLoopbackOnly(server.listen))
  })
  await addFirstAdmin(engine, access.firstAdminFile)
  engine.sessions.prepareSigningKey()
}

function createSubsystems(
  options: ServerOptions,
  backups: BackupManager,
  raft: RaftStatusReader,
): Subsystems {
  const { settings, rows, build, log, storage, systemd, startCheck, onFatalError } = options
  const subsystems: PartialSubsystems = {}
  const clock = new SystemClock()
  const scheduler = new FairScheduler(() => performance.now(), setImmediate)
  const stallDetector = new StallDetector(clock)
  const queues = new ServerQueues(clock, scheduler)
  const admission = new HttpAdmission(settings.http, scheduler, stallDetector, queues)
  const metrics = createServerMetrics(
    { settings, build, log, storage },
    backups,
    admission,
    subsystems,
  )
  const telemetry = createTelemetry(log, metrics)
  const { observePublishDelay: observeDelay } = metrics
  const dns = (subsystems.dns = new DnsSubsystem({
    settings,
    build,
    clock,
    telemetry,
    observeDelay,
    systemd,
    lastRanAt: storage.lastRanAt,
  }))
  const rng = new CryptoRng()
  const resolver = new CheckResolver(dns.forChecks, new HostResolver(clock))
  const prober = new NetworkProber(egressSettings(settings), clock, resolver)
  const checks = new ContentChecker(settings.config.checkedLengthMax)
  const passwords = new PasswordHasher((error) => {
    log.event('error', 'passwords_failed', { message: errorMessage(error) })
  })
  const peering = { settings, build, clock, rng, telemetry, shared: storage.shared }
  const cluster = (subsystems.cluster = ClusterSubsystem.join(peering))
  const localPorts = {
    ...storage,
    queues,
    clock,
    telemetry,
    zones: dns.publisher,
    ...dns.recordPorts,
    callers: dns.callers,
    rng,
    prober,
    passwords,
    checks,
    webhooks: createWebhookClient(settings, clock),
  }
  const ports =
    cluster === undefined
      ? localPorts
      : { ...localPorts, peers: cluster.peers, features: cluster.peers, hangs: cluster.peers }
  const namespaceSettings = new NamespaceSettings(settings, dns)
  const engineOptions = engineSettings(settings, dns, namespaceSettings)
  const engine = (subsystems.engine = createEngine(ports, engineOptions, stallDetector))
  namespaceSettings.follow(engine)
  engine.namespaces.aliases.onChange = (aliases) => dns.setNamespaceAliases(aliases)
  dns.callers.listPeers = () => cluster?.peers.others ?? []
  dns.workers.updates = engine.records.updates
  saveOperatorKey(settings.server.dataDir, engine.logins.operatorKey, log)
  const pushes = (subsystems.pushes = new UdpPushes({
    subscriptions: engine.subscriptions,
    clock,
    listClock: engine.listClock,
    limits: settings.http,
    addresses: settings.server.listen,
  }))
  const sharedSettings = new SharedSettingsSource({ settings, rows, dns, engine, backups })
  const certificates = (): CertificateExpiries => certificateExpiries(subsystems, storage)
  const statusPorts = createStatusPorts({
    startCheck,
    settings,
    settingsFile: options.settingsFile,
    clock,
    log,
    engine,
    onFatalError,
    storage,
    backups,
    dns,
    admission,
    peers: cluster?.peers,
    raft,
    sharedSettings,
    namespaceSettings,
    certificates,
    http: (): HttpListeners => http,
    grpc: (): GrpcSubsystem => grpc,
    floating: () => subsystems.floating,
  })
  const status = (subsystems.status = createServerStatus(statusPorts))
  const { condition, requestErrors, health } = status
  const priority = (): number => condition.read().floatingPriority
  const floating = (subsystems.floating = FloatingAddress.create({ settings, log, priority }))
  const http = (subsystems.http = new HttpListeners({
    health,
    sharedSettings,
    settings,
    rows,
    build,
    log,
    requestErrors,
    admission,
    queues,
    pushes,
    engine,
    clock,
    metrics,
    dns: dns.workers,
    network: dns.network,
    forwarding: dns.forwarding,
    condition,
    explainer: dns.explainer,
    visibility: dns.visibility,
    history: dns.history,
    zones: () => dns.zones,
    storage,
    backups,
    peers: cluster?.peers,
    raft,
    certificates,
    callers: () => subsystems.grpc,
  }))
  const grpcOptions = { settings, log, requestErrors, engine, clock, scheduler, queues, metrics }
  const grpc = (subsystems.grpc = new GrpcSubsystem(grpcOptions))
  return {
    engine,
    status,
    dns,
    http,
    grpc,
    cluster,
    checks,
    passwords,
    pushes,
    sharedSettings,
    namespaceSettings,
    floating,
  }
}

/** The subsystems that have been constructed so far. */
type PartialSubsystems = { -readonly [K in keyof Subsystems]?: Subsystems[K] }

/**
 * Creates the server's Prometheus metrics. The subsystems need the metrics at construction, so
 * `subsystems` is filled in later and read only at scrape time.
 */
function createServerMetrics(
  { settings, build, log, storage }: Pick<ServerOptions, 'settings' | 'build' | 'log' | 'storage'>,
  backups: BackupManager,
  admission: HttpAdmission,
  subsystems: Readonly<PartialSubsystems>,
): Metrics {
  return createMetrics({
    build: { version: build.version, node: build.node },
    memoryBytes: settings.server.memoryBytes,
    servicesMax: settings.metrics.servicesMax,
    engine: () => subsystems.engine,
    isOpenToNetwork: () => subsystems.http?.isOpenToNetwork,
    dns: () => subsystems.dns?.read(),
    http: () => admission.stats(),
    grpc: () => subsystems.grpc?.read(),
    udp: () => subsystems.pushes,
    storage: () => storage.read(),
    history: () => storage.history?.read(),
    backups: () => backups.read(),
    peers: () => subsystems.cluster?.read(),
    clusterHealth: () => subsystems.status?.health.latest,
    floatingAddress: () => subsystems.floating?.report(),
    sharedStore: () => storage.shared?.store.stats(),
    certificates: () => certificateExpiries(subsystems, storage),
    log: () => log,
  })
}

function certificateExpiries(
  { http, grpc, dns }: Readonly<PartialSubsystems>,
  { shared }: Storage,
): CertificateExpiries {
  return {
    ...http?.tlsFiles?.expiries,
    ...grpc?.tlsFiles?.expiries,
    ...dns?.tlsFiles?.expiries,
    ...shared?.credentials.expiries,
  }
}

function engineSettings(
  settings: Settings,
  { policies }: DnsSubsystem,
  { clientKinds }: NamespaceSettings,
): EngineSettings {
  const { naming: limits, config } = settings
  const { expireInstances, emptyServiceMs } = limits
  const { checks: isEnabled, checksAtOnceMax: concurrentMax, checksPerSecondMax } = settings.health
  const host = readHostFacts()
  // Running checks may take half of the descriptors, and held connections a quarter.
  const heldMax = Math.min(concurrentMax, Math.floor((host.descriptorsMax ?? Infinity) / 4))
  const checkLimits = { concurrentMax, perSecondMax: checksPerSecondMax, heldMax }
  const isCalm = settings.health.keepWhenCutOff
  const health = {
    expireInstances,
    emptyServiceMs,
    keepWhenIsolated: isCalm,
    checks: { isEnabled, ...checkLimits },
  }
  const { loginMs, consoleSession } = settings.access
  const { failOpen, groupAliases: groups, namespaceAliases: namespaces } = settings.dns
  const aliases = { groups, namespaces }
  const { eventStreamsMax } = settings.http
  const hookNetworks = settings.health.checkNetworks.map(({ text }) => text)
  const answers = answerPolicy(settings, policies)
  const dns = {
    answers,
    clientKinds,
    failOpen,
    aliases,
    keepPrimaryMs: settings.health.keepPrimaryMs,
  }
  const logins = { loginMs, consoleSession }
  const { releasesMax } = settings.naming
  const bounds = {
    limits,
    eventStreamsMax,
    releasesMax,
    loggedChangesMax: settings.log.changesPerSecondMax,
  }
  const records = {
    recordsMax: settings.dns.recordsMax,
    memory: { ...host, serverBytes: settings.server.memoryBytes },
    isUnlocked: settings.access.unlockRecords,
    transferKeys: [...settings.dns.tsigKeys.keys()],
  }
  return { ...bounds, configs: config, health, ...dns, hookNetworks, ...logins, records }
}

function egressSettings({ health }: Settings): ProbeEgressSettings {
  return {
    networks: health.checkNetworks.map(({ text }) => text),
    exceptNetworks: health.checkNever.map(({ text }) => text),
    perHostMax: health.checksPerHostMax,
  }
}
