import { Readable } from 'node:stream'
import type { FastifyInstance, InjectOptions } from 'fastify'
import { packConfigs } from '../../../src/adapters/config-archive/pack.ts'
import { unpackConfigs } from '../../../src/adapters/config-archive/unpack.ts'
import {
  HttpAdmission,
  type HttpAdmissionLimits,
} from '../../../src/adapters/http/admission/http-admission.ts'
import {
  DEFAULT_HTTP_LIMITS,
  type HttpDeps,
  type TopNamesWithServices,
  type ZoneInfo,
} from '../../../src/adapters/http/dependencies.ts'
import type { ServerProblem } from '../../../src/core/problems/server-condition.ts'
import { UdpPushes } from '../../../src/adapters/http/udp-push/pushes.ts'
import { createHttpServer } from '../../../src/adapters/http/server.ts'
import type { GrpcClientInfo } from '../../../src/core/nacos/encode-connections.ts'
import type { WebhookResponse } from '../../../src/core/notify/webhook-response.ts'
import type { WebhookRequest } from '../../../src/core/notify/request.ts'
import type { ResponsibleCounts } from '../../../src/core/nacos/encode-operator.ts'
import type { ListedMember } from '../../../src/core/nacos/encode-members.ts'
import type { ServerStatus } from '../../../src/core/nacos/status.ts'
import { createEngine, type Engine } from '../../../src/engine/engine.ts'
import { StallDetector } from '../../../src/engine/time/stall-detector.ts'
import { DnsSeries, type DnsStep } from '../../../src/engine/queries/dns-series.ts'
import type { HostStats } from '../../../src/engine/queries/host-stats.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { FairScheduler } from '../../../src/kernel/fair-scheduler.ts'
import { makeNameAliases } from '../../../src/core/dns/answer/name-variants.ts'
import { ZoneTable } from '../../../src/core/dns/compile/zone-table.ts'
import { explainUserInput } from '../../../src/core/dns/explain/explain-input.ts'
import { Explainer } from '../../../src/core/dns/explain/explainer.ts'
import { createTable } from '../../../src/core/dns/table/memory.ts'
import { assessCluster, type ClusterAssessment } from '../../../src/core/problems/health.ts'
import { standaloneRaftView } from '../../../src/core/cluster/raft-status.ts'
import type { ServiceRef, Snapshot } from '../../../src/core/registry/state.ts'
import type { ContentChecks, DurableStore, ZonePublisher } from '../../../src/engine/ports.ts'
import { RESPONDER, tableSettings } from '../../core/dns/answer/fixture.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../../engine/build.ts'
import { MemoryEphemeralStore } from '../../engine/memory-ephemeral-store.ts'
import { MemoryHistory } from '../../engine/memory-history.ts'
import { MemoryStore } from '../../engine/memory-store.ts'
import { SimClock } from '../../sim/clock.ts'
import { SimPasswords } from '../../sim/passwords.ts'
import { SimProber } from '../../sim/prober.ts'
import { ReverseProxies } from '../../../src/adapters/proxy/reverse-proxies.ts'
import { checkAgainstSchema } from '../../support/api-schemas.ts'
import { BorrowedServer } from './borrowed-server.ts'
import { FakeCallerSource } from '../../support/caller-table.ts'

type HttpServer = ReturnType<typeof createHttpServer>

/** The defaults from the settings. */
export const DEFAULT_ADMISSION_LIMITS: HttpAdmissionLimits = {
  connectionsMax: 10_000,
  connectionsPerClientMax: 2_000,
  bodiesBytesMax: 128 * 1_024 * 1_024,
  answersBytesMax: 256 * 1_024 * 1_024,
  pipelinedMax: 8,
}

export interface TestHttpResponse {
  readonly status: number
  readonly text: string
  readonly headers: Readonly<Record<string, unknown>>
}

/** A zone table that is compiled synchronously, with its explainer. */
class TableZones implements ZonePublisher {
  whenPublished: NonNullable<ZonePublisher['whenPublished']> = () => undefined
  readonly #memory = createTable(1 << 22, 1, 2)
  readonly table: ZoneTable = new ZoneTable(this.#memory, tableSettings())
  readonly explainer: Explainer

  constructor() {
    const spellings = makeNameAliases(new Map(), new Map())
    this.explainer = new Explainer(
      this.#memory,
      { ...RESPONDER, nameAliases: spellings },
      new SeededRng(1),
    )
    this.table.setComplete('always')
  }

  get isFull(): boolean {
    return this.table.isFull
  }

  hasNames(ref: ServiceRef, label?: string): boolean {
    return this.table.hasNames(ref, label)
  }

  publish(touched: readonly ServiceRef[], snapshot: Snapshot): void {
    for (const ref of touched) this.table.publish(ref, snapshot)
    this.table.finishRound(snapshot.revision)
  }
}

/**
 * A real engine on simulated time behind a real HTTP server. No socket is opened until `listen`.
 */
export class HttpFixture implements AsyncDisposable {
  readonly clock: SimClock
  readonly prober: SimProber
  readonly callerSource: FakeCallerSource
  readonly observed: string[] = []
  readonly faults: unknown[] = []
  readonly member: Engine
  readonly telemetry: Record<'event' | 'count', typeof ignore> = { event: ignore, count: ignore }
  readonly table: TableZones = new TableZones()
  readonly admission: HttpAdmission
  readonly pushes: UdpPushes
  readonly #started: Promise<void>
  readonly #serverDeps: HttpDeps
  /** Only a test that overrides dependencies or uses `server` pays for a server of its own. */
  #own: HttpServer | undefined
  #borrowed: BorrowedServer | undefined
  /** The number of other requests that wait for the result of a check. */
  #checking = 0
  /** Simulated time passes by itself while a request waits for checks. */
  readonly #pacer = setInterval(() => {
    if (this.member.releases.waiting + this.#checking > 0) this.clock.pass(50)
  }, 1).unref()
  status: ServerStatus = 'UP'
  isLive = true
  canSave = true
  concerns: readonly ServerProblem[] = []
  zones: readonly ZoneInfo[] = []
  busiest: TopNamesWithServices = { seconds: 60, uncountedPerSecond: 0, names: [], silent: [] }
  dnsSteps: readonly DnsStep[] = []
  isDraining = false
  isOutnumbered = false
  callers: readonly GrpcClientInfo[] = []
  readonly sentAway: (readonly [ids: readonly string[], to: string])[] = []
  logLevel = 'info'
  owned: ResponsibleCounts | undefined
  /** Produces the response to each webhook request. */
  webhook: (request: WebhookRequest) => WebhookResponse = () => ({ status: 200, text: 'ok' })
  reasons: readonly string[] = []
  members: readonly ListedMember[] = [listed(1, 'UP'), listed(2, 'SUSPICIOUS'), listed(3, 'DOWN')]

  constructor(
    overrides: Partial<HttpDeps> = {},
    store: DurableStore = new MemoryStore(),
    copy: MemoryEphemeralStore = new MemoryEphemeralStore(),
    clock: SimClock = new SimClock(),
    checks?: ContentChecks,
  ) {
    this.clock = clock
    this.prober = new SimProber(clock)
    this.callerSource = new FakeCallerSource(clock)
    const zones = this.table
    const { telemetry } = this
    this.member = createEngine(
      {
        clock: this.clock,
        zones,
        zoneTable: zones.table,
        callers: this.callerSource,
        telemetry,
        store,
        copy,
        ...(checks && { checks }),
        rng: new SeededRng(1),
        prober: this.prober,
        passwords: new SimPasswords(),
        history: new MemoryHistory(),
        webhooks: { sender: 'a', post: async (request) => this.webhook(request) },
      },
      {
        limits: {
          ...DEFAULT_NAMING_LIMITS,
          instancesPerServiceMax: 100,
          servicesPerNamespaceMax: 200,
        },
        configs: DEFAULT_CONFIG_LIMITS,
        health: HEALTH,
      },
    )
    this.#started = this.member.start().then(() => this.member.notifier?.setStatic([]))
    const { stalls, trials, checkTests } = this.member
    trials.run = this.#paced(trials.run.bind(trials))
    checkTests.whenFirstChecked = this.#paced(checkTests.whenFirstChecked.bind(checkTests))
    this.admission =
      overrides.admission ?? new HttpAdmission(DEFAULT_ADMISSION_LIMITS, realTurns(), stalls)
    this.pushes = new UdpPushes({
      subscriptions: this.member.subscriptions,
      listClock: this.member.listClock,
      clock: this.clock,
      limits: { subscriptionsMax: 5, subscriptionsPerClientMax: 3 },
      addresses: ['127.0.0.1'],
    })
    const explain: HttpDeps['explain'] = (question) => {
      return explainUserInput(question, 'nacos.', (query) => zones.explainer.explain(query))
    }
    this.#serverDeps = { ...this.#deps(), explain, ...overrides }
    if (Object.keys(overrides).length > 0) this.#own = this.#createServer()
  }

  get server(): FastifyInstance {
    return (this.#own ??= this.#createServer()).server
  }

  get apiRoutes(): HttpServer['apiRoutes'] {
    return (this.#own ??= this.#createServer()).apiRoutes
  }

  get endpoints(): readonly string[] {
    return (this.#own ??= this.#createServer()).endpoints
  }

  /** Injects a request such as `GET /path`, and checks the response against its OpenAPI schema. */
  async request(
    request: string,
    form?: string,
    headers: InjectOptions['headers'] = {},
  ): Promise<TestHttpResponse> {
    const [method = '', url = ''] = request.split(/ (.*)/s)
    const type = { 'content-type': 'application/x-www-form-urlencoded' }
    await this.#started
    const server = this.#own?.server ?? (this.#borrowed ??= new BorrowedServer(this.#serverDeps))
    const answer = await server.inject({
      method,
      url,
      headers: { ...(form === undefined ? {} : type), ...headers },
      ...(form === undefined ? {} : { payload: form }),
    })
    if (answer.statusCode === 200) checkAgainstSchema(request, 'response', answer.payload)
    return { status: answer.statusCode, text: answer.payload, headers: answer.headers }
  }

  /** Lets simulated time pass until a request has ended, as one that runs checks needs. */
  async whileTimePasses<T>(pending: Promise<T>): Promise<T> {
    const state = { hasEnded: false }
    void Promise.allSettled([pending]).then(() => (state.hasEnded = true))
    for (;;) {
      await new Promise(setImmediate)
      if (state.hasEnded) return pending
      this.clock.pass(5)
    }
  }

  async text(request: string, form?: string): Promise<string> {
    const { status, text } = await this.request(request, form)
    return status === 200 ? text : `${status} ${text}`
  }

  async json(request: string, form?: string): Promise<Record<string, unknown>> {
    return JSON.parse(await this.text(request, form)) as Record<string, unknown>
  }

  /** Formats each listed host as `ip:port/cluster`, followed by `+` if healthy or `-` if not. */
  async hosts(query: string): Promise<string> {
    const { hosts } = await this.json(`GET /nacos/v1/ns/instance/list?${query}`)
    return (hosts as readonly Host[])
      .map((h) => `${h.ip}:${h.port}/${h.clusterName}${h.healthy ? '+' : '-'}`)
      .join(' ')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#pacer)
    this.pushes[Symbol.dispose]()
    this.member[Symbol.dispose]()
    this.#borrowed?.[Symbol.dispose]()
    await this.#own?.server.close()
  }

  #createServer(): HttpServer {
    const http = createHttpServer(this.#serverDeps)
    http.server.addHook('onReady', () => this.#started)
    return http
  }

  #paced<Args extends unknown[], Result>(wait: (...args: Args) => Promise<Result>) {
    return async (...args: Args) => {
      this.#checking++
      return wait(...args).finally(() => this.#checking--)
    }
  }

  #deps(): Omit<HttpDeps, 'explain'> {
    return {
      naming: this.member.naming,
      failOpen: this.member.failOpen,
      returnChecks: this.member.returnChecks,
      listClock: this.member.listClock,
      probes: this.member.probes,
      load: this.member.load,
      checkTests: this.member.checkTests,
      releases: this.member.releases,
      aliasTargets: this.member.aliasTargets,
      deletedNames: this.member.deletedNames,
      hostQueries: this.member.hostQueries,
      changeRisks: this.member.changeRisks,
      localNames: this.member.localNames,
      nameUses: this.member.nameUses,
      callerQueries: this.member.callerQueries,
      drains: this.member.drains,
      freeTimes: this.member.freeTimes,
      rules: this.member.rules,
      instanceDrains: this.member.instanceDrains,
      hostDrains: this.member.hostDrains,
      hostTraffic: this.member.hostTraffic,
      dnsBarrier: this.member.dnsBarrier,
      roles: this.member.roles,
      bridges: this.member.bridges,
      catalog: this.member.catalog,
      namespaceList: this.member.namespaceList,
      serviceQueries: this.member.serviceQueries,
      serviceDetails: this.member.serviceDetails,
      serviceHealth: this.member.serviceHealth,
      bridgeStatuses: this.member.bridgeStatuses,
      bridgeSubscribers: this.member.bridgeSubscribers,
      overviews: this.member.overviews,
      targets: this.member.targets,
      metadataEdits: this.member.metadataEdits,
      guardedChanges: this.member.guardedChanges,
      overrides: this.member.overrides,
      configClients: this.member.configClients,
      serviceChecks: this.member.serviceChecks,
      serviceClients: this.member.serviceClients,
      contents: this.member.contents,
      recentChanges: this.member.recentChanges,
      changeStreams: this.member.changeStreams,
      clusterHistory: this.member.clusterHistory,
      records: this.member.records,
      hookAdmin: this.member.hookAdmin,
      switches: this.member.switches,
      access: this.member.access,
      anonymousLog: this.member.anonymousLog,
      credentialClients: this.member.credentialClients,
      plainClients: this.member.plainClients,
      deniedLog: this.member.deniedLog,
      deniedHeartbeats: this.member.deniedHeartbeats,
      audit: this.member.audit,
      accounts: this.member.accounts,
      accountAdmin: this.member.accountAdmin,
      sessions: this.member.sessions,
      anonymousAccess: this.member.anonymousAccess,
      namespaces: this.member.namespaces,
      namespaceAccess: this.member.namespaceAccess,
      configs: this.member.configs,
      copies: this.member.copies,
      watches: this.member.watches,
      archives: { pack: packConfigs, unpack: unpackConfigs },
      clock: this.clock,
      limits: DEFAULT_HTTP_LIMITS,
      admission: this.admission,
      pushes: this.pushes,
      version: '0.1.0',
      settings: () => [
        { key: 'dns.ttl', formatted: '"5s"', isSecret: false, origin: '--dns.ttl' },
        {
          key: 'cluster.secret',
          formatted: '"hidden"',
          isSecret: true,
          origin: 'CAIRN_CLUSTER_SECRET',
        },
      ],
      readConsole: () => Promise.resolve(CONSOLE),
      selfAddress: () => '127.0.0.1:8848',
      canWrite: () => this.canSave,
      hasGrpc: true,
      problems: () => this.concerns,
      sharedSettings: { fetch: async () => '' },
      hostStats: {
        list: async () => MACHINES,
      },
      grpcClients: () => ({
        list: () => this.callers,
        redirect: (_, ids, to) => this.sentAway.push([ids, to]),
      }),
      setLogLevel: (_, level) => {
        this.logLevel = level
      },
      zones: () => this.zones,
      topNames: async () => this.busiest,
      whenDnsSettingsApplied: async () => {},
      flushCache: async (_grant, name) => ({ name, members: [], missedMembers: [] }),
      forwarding: async () => ({
        routes: [],
        servers: [],
        cache: { hits: 0, misses: 0, entries: 0 },
      }),
      series: (grant, minutes) => {
        const history = { steps: this.dnsSteps, lastAt: 0 }
        const parts = { queries: undefined, clock: this.clock, history }
        return new DnsSeries(parts).read(grant, minutes)
      },
      dns: () => ({ zone: 'nacos', address: '127.0.0.1', port: 5300 }),
      clusterHealth: () => this.#assess(this.members),
      recentHealth: () => this.#assess([]),
      raft: () => Promise.resolve(standaloneRaftView('test')),
      cluster: { members: () => this.members, ownerOf: () => '10.0.0.2:8848' },
      hosts: undefined,
      proxies: new ReverseProxies([], ''),
      contextPath: '/nacos',
      livez: () => this.isLive,
      readiness: () => ({ ready: this.reasons.length === 0, reasons: this.reasons }),
      status: () => this.status,
      isDraining: () => this.isDraining,
      isOutnumbered: () => this.isOutnumbered,
      counts: () => COUNTS,
      owned: () => Promise.resolve(this.owned),
      backup: () => Readable.from(['{"cairn_backup":1}\n']),
      backups: async () => ({ folder: '/data', keep: 7, dailyAt: null, count: 0, backups: [] }),
      backupRecipients: [],
      storedBackup: async (_, name) => Readable.from([name]),
      metrics: async () => ({ contentType: 'text/plain; version=0.0.4', body: 'cairn_up 1\n' }),
      observe: (route, method, status, seconds) => {
        this.observed.push(`${method} ${route} ${status} ${seconds >= 0}`)
      },
      onError: (error) => {
        this.faults.push(error)
      },
    }
  }

  async #assess(members: readonly ListedMember[]): Promise<ClusterAssessment> {
    const raft = standaloneRaftView('test')
    const servers = members.map(({ name, address: host, state, version }) => {
      return { name, host, state, version, report: undefined }
    })
    const services = await this.member.serviceFacts.read()
    const health = assessCluster({ now: 0, raft, servers, services })
    return { self: 'test', isStandalone: true, raft, health, floatingAddresses: [] }
  }
}

function listed(number: number, state: ListedMember['state']): ListedMember {
  const address = `10.0.0.${number}:8848`
  const heardAt = millis(1_700_000_000_000)
  return {
    name: `m${number}`,
    address,
    peerPort: 7848,
    state,
    lastSeenAt: heardAt,
    version: '0.1.0',
  }
}

const MACHINES: readonly HostStats[] = [
  {
    name: 'm1',
    startedAt: 1_000,
    freeBytes: 2 ** 30,
    certificateEndsAt: null,
    answersPerSecond: 6.25,
    clients: 9,
    cpu: 0.25,
    load: 0.5,
    revision: 7,
    isSettled: true,
    owned: { services: 2, instances: 5 },
    hears: [
      { name: 'm2', silentMs: 6_000 },
      { name: 'm3', silentMs: 12_000 },
    ],
  },
  {
    name: 'm2',
    startedAt: 2_000,
    freeBytes: 2 ** 20,
    certificateEndsAt: 86_400_000,
    answersPerSecond: null,
    clients: null,
    cpu: null,
    load: null,
    revision: null,
    isSettled: true,
    owned: null,
    hears: [{ name: 'm1', silentMs: 300 }],
  },
]

/** Fake build output of the console. */
const CONSOLE: ReadonlyMap<string, Uint8Array> = new Map([
  ['index.html', Buffer.from('<script src="assets/main-1.js"></script>')],
  ['main-1.js', Buffer.from('run()')],
])

interface Host {
  readonly ip: string
  readonly port: number
  readonly clusterName: string
  readonly healthy: boolean
}

const COUNTS = {
  services: 3,
  ephemeralInstances: 4,
  persistentInstances: 1,
  connections: 2,
  subscribers: 7,
  cpu: 0.02,
  load: 0.5,
  mem: 0.3,
}

/** Creates admission control for a server that never stalls. */
export function admissionOf(limits: Partial<HttpAdmissionLimits> = {}): HttpAdmission {
  const pauses = new StallDetector(new SimClock())
  return new HttpAdmission({ ...DEFAULT_ADMISSION_LIMITS, ...limits }, realTurns(), pauses)
}

/** Returns a scheduler on real time, for use with real sockets. */
function realTurns(): FairScheduler {
  return new FairScheduler(() => performance.now(), setImmediate)
}

function ignore(): void {}
