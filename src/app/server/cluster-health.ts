import { X509Certificate } from 'node:crypto'
import type { SelfTestResult } from '../../adapters/dns/self-query.ts'
import type { DnsWorkerPool } from '../../adapters/dns/worker-pool.ts'
import type { ClusterView } from '../../adapters/http/dependencies.ts'
import type { CertificateExpiries } from '../../adapters/tls/pem-files.ts'
import { parseMemberReport, type MemberReport } from '../../core/cluster/facts.ts'
import {
  findHolders,
  FORWARDS_WORSE_MS,
  isForwardingWorse,
} from '../../core/cluster/floating-address.ts'
import { assessCluster, type ClusterAssessment } from '../../core/cluster/health.ts'
import { livenessAfter } from '../../core/cluster/members.ts'
import type { CertificateValidity } from '../../core/cluster/raft-status.ts'
import type { ConditionFacts } from '../../core/cluster/server-condition.ts'
import { splitAddress } from '../../core/nacos/encode-members.ts'
import { findUpstreamFaults, type ServerFault } from '../../core/cluster/server-faults.ts'
import { listPeersLastSeen } from '../../engine/views/peer-last-seen.ts'
import { ClusterAggregator } from '../../engine/views/cluster-aggregator.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError, isResourceShortage } from '../../kernel/errors.ts'
import { isReplacingCa, readMemberAuthority } from '../cluster/member-certificates.ts'
import { managedMember, memberPaths } from '../cluster/member-paths.ts'
import type { Settings } from '../settings/settings.ts'
import type { BoundAddresses } from './banner.ts'
import { findUnreachableListener } from './self-connection.ts'
import type { FloatingAddress } from './floating-address.ts'
import type { RaftStatusReader } from './raft-status.ts'
import type { SharedSettingsSource } from './shared-settings.ts'
import type { DnsForwarding } from './dns/forwarding.ts'
import { readLocalFaults, type FaultSources } from './local-faults.ts'

/** The interval at which the health in the metrics is refreshed, so that no scrape has to wait. */
const REFRESH_MS = millis(10_000)
/** How long a reader waits for fresh facts before it takes the previous ones. */
const PATIENCE_MS = millis(250)

interface ClusterHealthDeps extends FaultSources {
  readonly dns: Pick<DnsWorkerPool, 'findFailure' | 'listening' | 'port'>
  readonly forwarding: Pick<DnsForwarding, 'read'>
  readonly raft: Pick<RaftStatusReader, 'read'>
  readonly sharedSettings: Pick<SharedSettingsSource, 'digests'>
  readonly certificates: () => CertificateExpiries
  readonly floating: Pick<FloatingAddress, 'report' | 'isSettled'> | undefined
}

/** Gathers the facts from etcd and all members, from which `assessCluster` derives the health. */
export class ClusterHealthMonitor {
  readonly #deps: ClusterHealthDeps
  readonly #view: Pick<ClusterView, 'members'>
  readonly #reports: ClusterAggregator<MemberReport>
  #latest: ClusterAssessment | undefined
  #refreshing: Promise<unknown> | undefined
  #caState: MemberReport['ca'] = 'ready'
  #selfTest: SelfTestResult = {}
  #listenerFailure: string | undefined
  #forwardsWorseSince: number | undefined
  #testingDns: Promise<void> | undefined
  #upstreamFaults: readonly ServerFault[] = []

  constructor(deps: ClusterHealthDeps, view: Pick<ClusterView, 'members'>) {
    this.#deps = deps
    this.#view = view
    const aggregation = { queries: deps.engine.cluster?.queries, clock: deps.clock }
    this.#reports = new ClusterAggregator(
      'health',
      aggregation,
      () => this.#report(),
      parseMemberReport,
    )
  }

  /** The result of the last `read`. */
  get latest(): ClusterAssessment | undefined {
    return this.#latest
  }

  /** What the last `read` has observed of this server's DNS. */
  get jobs(): Pick<ConditionFacts, 'dnsFailure' | 'forwardsWorse'> {
    const worseMs = this.#deps.clock.now() - (this.#forwardsWorseSince ?? Infinity)
    return { dnsFailure: this.#selfTest.failure, forwardsWorse: worseMs >= FORWARDS_WORSE_MS }
  }

  /** Refreshes `latest` and tests the TCP listeners periodically. */
  start(grpc: BoundAddresses | undefined): Disposable {
    void this.#refresh()
    return this.#deps.clock.every(REFRESH_MS, () => {
      void this.#testListeners(grpc)
      void this.#refresh()
    })
  }

  /** Like `read`, but returns the previous result instead of waiting for a silent member. */
  async readRecent(): Promise<ClusterAssessment> {
    await this.#waitBriefly(this.#refresh())
    return this.#latest ?? this.read()
  }

  async read(): Promise<ClusterAssessment> {
    const { raft: reader, clock, settings, engine, storage } = this.#deps
    const [raft, { said }, services] = await Promise.all([
      reader.read(),
      this.#waitBriefly(
        Promise.all([this.#readUpstreams().catch(ignoreExpected), this.#testDns()]),
      ).then(() => this.#reports.collect()),
      engine.serviceFacts.read(),
    ])
    const servers = this.#view.members().map(({ name: listed, address, state, version }) => {
      const name = listed || settings.server.name
      const host = splitAddress(address)[0].replace(/^\[|\]$/g, '')
      return { name, host, state, version, report: said.find((report) => report.name === name) }
    })
    const isStandalone = storage.shared === undefined
    const health = assessCluster({ now: clock.wall(), raft, servers, services, isStandalone })
    const self = settings.server.name
    if (isForwardingWorse(self, servers)) this.#forwardsWorseSince ??= clock.now()
    else this.#forwardsWorseSince = undefined
    this.#latest = { self, isStandalone, raft, health, floatingAddresses: findHolders(servers) }
    return this.#latest
  }

  #refresh(): Promise<unknown> {
    this.#refreshing ??= this.read()
      .catch(ignoreExpected)
      .finally(() => (this.#refreshing = undefined))
    return this.#refreshing
  }

  async #waitBriefly(work: Promise<unknown>): Promise<void> {
    const timeout = Promise.withResolvers<void>()
    const timer = this.#deps.clock.after(PATIENCE_MS, () => timeout.resolve())
    await Promise.race([work, timeout.promise])
    timer[Symbol.dispose]()
  }

  async #readUpstreams(): Promise<void> {
    this.#upstreamFaults = findUpstreamFaults(await this.#deps.forwarding.read())
  }

  async #testDns(): Promise<void> {
    const { dns, condition } = this.#deps
    if (condition.phase !== 'serving') return
    this.#testingDns ??= dns
      .findFailure()
      .then((result) => void (this.#selfTest = result))
      .finally(() => (this.#testingDns = undefined))
    await this.#testingDns
  }

  async #testListeners(grpc: BoundAddresses | undefined): Promise<void> {
    const { dns, condition } = this.#deps
    // `dns_failing` already reports a server whose DNS fails altogether.
    const isDnsUp = this.#selfTest.failure === undefined
    const failure = await findUnreachableListener({
      gRPC: grpc,
      'DNS over TCP': isDnsUp ? { addresses: dns.listening, port: dns.port } : undefined,
    })
    if (condition.phase === 'serving') this.#listenerFailure = failure
  }

  #lostPeers(): readonly string[] {
    const { cluster } = this.#deps.engine
    if (cluster === undefined) return []
    return listPeersLastSeen(cluster.queries.self, cluster.membership.members)
      .filter(({ silentMs }) => livenessAfter(silentMs) === 'dead')
      .map(({ name }) => name)
  }

  #report(): MemberReport {
    const { settings, storage, sharedSettings, floating } = this.#deps
    const store = storage.shared?.store.stats()
    const socketError = this.#selfTest.socketError ?? this.#listenerFailure
    this.#caState = readCaState(settings) ?? this.#caState
    return {
      name: settings.server.name,
      canWrite: store?.canWrite ?? true,
      isDataLost: store?.isDataLost ?? false,
      isCompactionRefused: store?.isCompactionRefused ?? false,
      certificates: this.#certificates(),
      ca: this.#caState,
      floating: floating?.isSettled === true ? floating.report() : undefined,
      faults: [...readLocalFaults(this.#deps, socketError), ...this.#upstreamFaults],
      lostPeers: this.#lostPeers(),
      ...sharedSettings.digests(),
    }
  }

  #certificates(): MemberReport['certificates'] {
    const { certificates, settings, storage } = this.#deps
    const validities: Record<string, CertificateValidity> = {}
    for (const [setting, seconds] of Object.entries(certificates())) {
      const pem = setting === 'cluster.cert' ? storage.shared?.credentials.tls.cert : undefined
      const endsAt = seconds * 1_000
      validities[setting] = { startsAt: startOf(pem, endsAt, settings), endsAt }
    }
    return validities
  }
}

/** Returns the start of the lifetime of `pem`, the certificate in `cluster.cert`, in Unix ms. */
function startOf(pem: string | undefined, endsAt: number, settings: Settings): number | undefined {
  if (pem === undefined) return undefined
  // A renewed certificate is backdated to the start of its CA.
  if (managedMember(settings) !== undefined) return endsAt - settings.cluster.certLifetimeMs
  return new X509Certificate(pem).validFromDate.getTime()
}

/** Returns undefined if the process cannot open any file now. */
function readCaState(settings: Settings): MemberReport['ca'] | undefined {
  if (managedMember(settings) === undefined) return 'external'
  const paths = memberPaths(settings.server.dataDir)
  try {
    if (isReplacingCa(paths)) return 'replacing'
    return readMemberAuthority(paths) === undefined ? 'missing_key' : 'ready'
  } catch (error) {
    if (isResourceShortage(error)) return undefined
    // A member with unreadable or damaged files cannot issue certificates either.
    return 'missing_key'
  }
}

/** Ignores an expected failure, such as too many queries in progress or a failed system call. */
function ignoreExpected(error: unknown): void {
  const isSystemError = error instanceof Error && 'syscall' in error
  if (!(error instanceof CairnError) && !isSystemError) throw error
}
