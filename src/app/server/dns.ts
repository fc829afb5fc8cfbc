import { RefusedNetworks } from '../../core/dns/locality/refused-networks.ts'
import type { DnsClient } from '../../core/dns/message/client.ts'
import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { adviseHugePages } from '../../adapters/dns/udp-batch/huge-pages.ts'
import { chooseEngine } from '../../adapters/dns/choose-engine.ts'
import { HostNetwork } from '../../adapters/dns/host-network.ts'
import { SavedZones } from '../../adapters/dns/saved-zones.ts'
import type { DnsWorkerData } from '../../adapters/dns/worker-data.ts'
import { DnsWorkerPool } from '../../adapters/dns/worker-pool.ts'
import type { ZoneInfo } from '../../adapters/http/dependencies.ts'
import { TablePublisher } from '../../adapters/dns/table-publisher.ts'
import type { TlsFiles } from '../../adapters/tls/tls-files.ts'
import type { TransferThread } from '../../adapters/dns/transfer/transfer-thread.ts'
import { ZoneFiles, type ZoneSource } from '../../adapters/dns/zone-files.ts'
import type { DnsStats } from '../../adapters/telemetry/metrics/dns-stats.ts'
import type { OwnDns } from '../../adapters/probes/check-resolver.ts'
import { HostAnswers } from '../../core/dns/explain/host-answers.ts'
import type { ResponderSettings } from '../../core/dns/answer/responder.ts'
import { makeNameAliases, type NameAliases } from '../../core/dns/answer/name-variants.ts'
import type { DnsMember } from '../../core/dns/compile/members.ts'
import { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import { Explainer } from '../../core/dns/explain/explainer.ts'
import type { COMPLETENESS } from '../../core/dns/table/layout.ts'
import { EMPTY_ANSWERS_BYTES, EmptyAnswers } from '../../core/dns/table/empty-answers.ts'
import {
  createTable,
  markCurrent,
  markStale,
  type TableMemory,
} from '../../core/dns/table/memory.ts'
import type { NamespacePolicy } from '../../core/routing/answer-policy.ts'
import type { Engine } from '../../engine/engine.ts'
import type { EngineClock, EnginePorts, Telemetry } from '../../engine/ports.ts'
import type { ZoneDelivery } from '../../engine/status/zone-faults.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { SeededRng } from '../../kernel/rng.ts'
import type { Build } from '../build.ts'
import { CookieSecrets, createRateLimitData } from './dns/cookies.ts'
import { openTlsFiles } from './listener-tls.ts'
import { dnsPorts, dnsWorkerConfig, zoneTableSettings } from './dns/settings.ts'
import { DnsForwarding } from './dns/forwarding.ts'
import { NetworkFollower } from './dns/network-follower.ts'
import { createOwnDns } from './dns/own-dns.ts'
import { transferAccess } from './dns/transfer-acl.ts'
import { countSecondaries, createTransfers } from './dns/transfer.ts'
import { readDnsStats } from './dns/metrics-source.ts'
import type { Settings } from '../settings/settings.ts'
import { DnsTimeSeries } from './dns-time-series.ts'
import type { Systemd } from './systemd.ts'
import { createUpstreamPort } from './dns/upstream-port.ts'
import { DnsVisibility } from './dns/visibility.ts'
import { CallerKeeper } from './dns/caller-keeper.ts'

/**
 * How often to check that the other cluster members are reachable. While one is unreachable, this
 * member may be missing services, so DNS must not answer NXDOMAIN for an unknown service.
 */
const COMPLETENESS_CHECK_MS = millis(1_000)
/** If the main thread makes no such check for this long, answers are marked as stale. */
const CURRENT_FOR_MS = 4_000

export interface DnsSubsystemOptions {
  readonly settings: Settings
  readonly build: Build
  readonly clock: EngineClock
  readonly telemetry: Telemetry
  readonly observeDelay: (seconds: number) => void
  readonly systemd: Systemd | undefined
  readonly lastRanAt: number | undefined
}

/**
 * The DNS subsystem, made up of the shared zone table, its data sources, and the worker threads
 * that answer queries from it.
 */
export class DnsSubsystem {
  readonly publisher: TablePublisher
  readonly workers: DnsWorkerPool
  readonly forwarding: DnsForwarding
  readonly visibility: DnsVisibility
  /** The answer policies by namespace ID. `NamespaceSettings` changes the map in place. */
  readonly policies: Map<string, NamespacePolicy> = new Map()
  readonly explainer: Explainer
  readonly forChecks: OwnDns
  readonly history: DnsTimeSeries
  readonly network: HostNetwork
  readonly callers: CallerKeeper
  readonly #follower: NetworkFollower
  readonly #limited = new RefusedNetworks()
  readonly #memory: TableMemory
  readonly #table: ZoneTable
  readonly #zones: ZoneFiles
  readonly #savedZones: SavedZones
  /** Undefined until a client may transfer a zone, so that no data is kept for transfers. */
  #transfers: TransferThread | undefined
  readonly #createTransfers: () => TransferThread
  readonly #tls: TlsFiles | undefined
  readonly #aliases: NameAliases
  readonly #secrets: CookieSecrets
  readonly #warmUpMs: Millis
  readonly #secondaryCount: number
  #isLoaded = false
  /** How much the table knows during the warm-up. Undefined afterwards. */
  #warming: 'no' | 'names' | undefined = 'no'
  #complete: keyof typeof COMPLETENESS = 'always'
  #hasLoadedZones = false
  #hasStarted = false
  /** Until `trackCompleteness` is called, a member of a cluster has not heard its peers. */
  #mayHaveOldData: () => boolean

  constructor(options: DnsSubsystemOptions) {
    const { settings, build, clock, telemetry, observeDelay, systemd } = options
    const path = resolve(settings.server.dataDir, 'name-usage')
    this.callers = new CallerKeeper({ ...options, path, settings: settings.dns })
    const memory = (this.#memory = makeTable(settings))
    this.#mayHaveOldData = () => settings.cluster.etcd.length > 0
    this.#aliases = makeNameAliases(settings.dns.groupAliases, settings.dns.namespaceAliases)
    const { aliases } = this.#aliases
    const network = (this.network = new HostNetwork(settings.server.listen))
    const tableSettings = zoneTableSettings(settings, network.interfaces, this.policies)
    const table = new ZoneTable(memory, { ...tableSettings, aliases })
    this.#table = table
    this.#warmUpMs = settings.dns.warmUpMs
    const emptyAnswers = new SharedArrayBuffer(EMPTY_ANSWERS_BYTES)
    this.publisher = new TablePublisher({
      table,
      emptyAnswers: new EmptyAnswers(emptyAnswers),
      telemetry,
      observeDelay: (seconds) => {
        observeDelay(seconds)
        this.history.observeDelay(seconds)
      },
    })
    this.#secondaryCount = countSecondaries(settings)
    this.#createTransfers = () => createTransfers(settings, telemetry)
    const transfers =
      transferAccess(settings).rules.length > 0 ? this.#createTransfers() : undefined
    this.#transfers = transfers
    this.#savedZones = new SavedZones(resolve(settings.server.dataDir, 'saved-zones'), telemetry)
    this.#zones = new ZoneFiles({
      directory: settings.dns.zonesDir,
      saved: this.#savedZones,
      table,
      telemetry,
      ...(transfers && { onChange: (apex, records) => transfers.changeZone(apex, records) }),
    })
    this.#secrets = new CookieSecrets(settings)
    const gate = createRateLimitData(settings, this.#secrets.current)
    this.#tls = openTlsFiles(settings, 'dns', {
      telemetry,
      onChange: (identity) => this.workers.setIdentity(identity),
    })
    const engine = chooseEngine(settings.dns.engine, telemetry)
    const shared = dnsWorkerConfig(settings, build, { gate, tls: this.#tls?.identity, engine })
    this.workers = new DnsWorkerPool({
      workers: settings.dns.workers,
      listen: settings.server.listen,
      network,
      ports: dnsPorts(settings),
      memory,
      telemetry,
      shared: { ...shared, emptyAnswers, callers: this.callers.memory },
      systemd,
      logSample: settings.log.dnsSample,
      seed: () => randomBytes(4).readInt32LE(0),
    })
    this.workers.transfers = transfers
    this.forwarding = new DnsForwarding(settings.dns, { workers: this.workers, clock, telemetry })
    const { workers, forwarding, publisher } = this
    const deps = { network, workers, forwarding, table, publisher, clock, telemetry }
    const visibility = (this.visibility = new DnsVisibility(settings, deps))
    workers.onServiceWithheld = (client) => visibility.recordRefusal(client)
    workers.onRateLimited = (client) => this.#limited.record(client, clock.now())
    this.#follower = new NetworkFollower(settings, { ...deps, visibility })
    this.history = new DnsTimeSeries(clock, () => this.workers.counters)
    const responder = this.#withLiveSettings(shared.responder)
    const rng = new SeededRng(randomBytes(4).readInt32LE(0))
    this.explainer = new Explainer(memory, responder, rng)
    this.forChecks = this.#createOwnDns(new HostAnswers(memory, responder, rng))
  }

  #createOwnDns(answers: HostAnswers): OwnDns {
    const { forwarding, workers } = this
    return createOwnDns({ answers, forwarding, workers, hasStarted: () => this.#hasStarted })
  }

  /** Returns the settings with which this thread computes answers as the workers do. */
  #withLiveSettings(settings: DnsWorkerData['responder']): ResponderSettings {
    const live = {
      nameAliases: this.#aliases,
      forwardedDomains: this.forwarding.domains,
      askers: this.#follower.askers,
      visibility: this.visibility.current,
      isRateExempt: (client: DnsClient) => this.#follower.rateExempt.has(client),
    }
    return { ...settings, ...live }
  }

  /** What the engine needs to serve and transfer stored records. */
  get recordPorts(): Pick<
    EnginePorts,
    | 'zoneTable'
    | 'upstream'
    | 'onRecordsServed'
    | 'onUpdateAccess'
    | 'listSecondaries'
    | 'secondaryCount'
    | 'hasTransfers'
  > {
    return {
      zoneTable: this.#table,
      upstream: createUpstreamPort(this.forwarding, this.workers),
      hasTransfers: () => this.#transfers !== undefined,
      listSecondaries: () => this.zoneDelivery.secondaries,
      secondaryCount: this.#secondaryCount,
      onRecordsServed: (entries) => this.#transfers?.changeStored(entries),
      onUpdateAccess: (access, tree) => {
        const keys = access.keys.filter(({ transferZones }) => transferZones.length > 0)
        if (keys.length > 0 && this.#transfers === undefined) {
          this.workers.transfers = this.#transfers = this.#createTransfers()
          this.#transfers.changeStored(tree.listEntries())
        }
        this.#transfers?.setStoredKeys(keys)
        this.workers.setUpdateAccess(access)
      },
    }
  }

  /** Starts loading the worker threads before `start`, in parallel with other startup work. */
  preload(): void {
    this.workers.spawn()
  }

  async start(): Promise<void> {
    await this.loadZones()
    this.#hasLoadedZones = true
    this.#follower.update()
    await this.workers.start()
    this.#hasStarted = true
    void this.callers.start()
    this.#follower.start()
    await this.#zones.watch()
    this.#transfers?.start()
    this.#tls?.start()
  }

  /**
   * Runs `load`, which restores the registry, and resolves when all its services are in the DNS
   * table. Until then, a name without records gets SERVFAIL.
   */
  async loadRegistry(load: () => Promise<void>, downtimeMs: number): Promise<void> {
    this.#table.setComplete('loading')
    markStale(this.#memory)
    await this.publisher.compileDuring(load)
    this.#isLoaded = true
    // A quick restart has restored every name. SERVFAIL would end musl's search list for nothing.
    if (downtimeMs < this.#warmUpMs) this.#warming = 'names'
    this.#setComplete(this.#complete)
    this.#updateStaleMark()
    void this.#warmUp()
  }

  /**
   * Publishes the list of cluster members under the DNS label `_members`. If the in-memory DNS
   * table has no free space, the previous list remains.
   */
  publishMembers(members: readonly DnsMember[]): void {
    this.#follower.setMembers(members.map(({ host }) => host))
    try {
      this.#table.setMembers(members)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
    }
  }

  /** Returns the networks whose queries for existing names the rate limit has lately dropped. */
  listLimited(now: number): readonly string[] {
    return this.#limited.list(this.#follower.rateExempt, now)
  }

  /** Sets the DNS aliases of namespaces, as a map from label to namespace ID. */
  setNamespaceAliases(aliases: ReadonlyMap<string, string>): void {
    this.#aliases.setNamespaces(aliases)
    this.workers.setNamespaceAliases(aliases)
  }

  /** Reloads the zone files. */
  async loadZones(): Promise<void> {
    await this.#zones.load()
    this.forwarding.checkRules(this.zones.map(({ zone }) => zone))
  }

  /** Reloads the host's addresses, upstream servers, views, certificates, secrets and log. */
  reload(settings: Settings): void {
    this.forwarding.reload(settings.dns)
    this.#follower.reload(settings)
    this.visibility.reload(settings)
    this.#tls?.reload()
    this.workers.setLogSample(settings.log.dnsSample)
    this.workers.setSecrets(this.#secrets.rotate(settings))
  }

  /** Stops watching zone and certificate files. Queries are still answered until `stop`. */
  drain(): void {
    this.#tls?.stop()
    this.#follower[Symbol.dispose]()
    this.forwarding[Symbol.dispose]()
    this.#zones[Symbol.dispose]()
  }

  /** Stops answering. With `leaveStored`, systemd keeps the sockets open for the next process. */
  async stop(leaveStored: boolean): Promise<void> {
    this.drain()
    this.history[Symbol.dispose]()
    await this.#savedZones.settled
    await this.workers.stop(leaveStored)
    await Promise.all([this.#transfers?.stop(), this.callers.stop()])
  }

  get tlsFiles(): Pick<TlsFiles, 'expiries' | 'refusal'> | undefined {
    return this.#tls
  }

  /** The status of the zones loaded from zone files. */
  get zones(): readonly ZoneInfo[] {
    return Array.from(this.#zones.states, (state) => {
      const mistakes = this.#zones.errorsOf(state)
      return { zone: state.zone, records: state.records, errors: state.errors, mistakes }
    })
  }

  /** Undefined until `start` has loaded the zone files. */
  get zoneSources(): readonly ZoneSource[] | undefined {
    return this.#hasLoadedZones ? this.#zones.sources : undefined
  }

  get zoneDelivery(): ZoneDelivery {
    const { stuckZones = [], rejections = [], secondaries = [] } = this.#transfers ?? {}
    return { signatures: this.#zones.signatures, stuckZones, rejections, secondaries }
  }

  read(): DnsStats {
    return readDnsStats(this.#table, {
      publisher: this.publisher,
      dns: this.workers,
      zones: this.#zones,
      transfers: this.#transfers,
    })
  }

  /**
   * Periodically records in the DNS table whether this member knows all services. A member that
   * cannot reach its peers may be missing services, so it must not answer NXDOMAIN for an unknown
   * one. The same check records whether answers get the mark "Stale Answer".
   */
  trackCompleteness(
    { cluster, stalls }: Engine,
    clock: EngineClock,
    mayHaveOldData: () => boolean,
  ): Disposable {
    this.#mayHaveOldData = mayHaveOldData
    const check = (): void => {
      const inCluster = cluster?.state.may('speak_for_cluster') === false ? 'no' : 'untilPause'
      this.#setComplete(cluster === undefined ? 'always' : inCluster)
      this.#updateStaleMark()
    }
    stalls.onStall(check)
    return clock.every(COMPLETENESS_CHECK_MS, check)
  }

  #updateStaleMark(): void {
    if (!this.#isLoaded || this.#mayHaveOldData()) markStale(this.#memory)
    else markCurrent(this.#memory, performance.now() + CURRENT_FOR_MS)
  }

  #setComplete(complete: keyof typeof COMPLETENESS): void {
    this.#complete = complete
    if (this.#isLoaded) this.#table.setComplete(this.#warming ?? complete)
  }

  /**
   * Waits for `dns.warm_up` after startup. Until then, unknown services get SERVFAIL instead of
   * NXDOMAIN, because their clients may not have registered again yet. Clients send a heartbeat
   * every 5 s, so all live ones have registered after 15 s.
   */
  async #warmUp(): Promise<void> {
    if (this.#warmUpMs > 0) await setTimeout(this.#warmUpMs, undefined, { ref: false })
    this.#warming = undefined
    this.#setComplete(this.#complete)
  }
}

function makeTable({ dns }: Settings): TableMemory {
  const seeds = randomBytes(8)
  const memory = createTable(dns.tableBytes, seeds.readInt32LE(0), seeds.readInt32LE(4))
  adviseHugePages(memory.buffer)
  return memory
}
