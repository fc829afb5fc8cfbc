import { parseMemberReport, type MemberReport } from '../../core/problems/facts.ts'
import {
  findHolders,
  FORWARDS_WORSE_MS,
  isForwardingWorse,
} from '../../core/problems/floating-address.ts'
import { assessCluster, type ClusterAssessment } from '../../core/problems/health.ts'
import { livenessAfter } from '../../core/cluster/members.ts'
import { chooseProbeSize } from '../../core/cluster/raft-status.ts'
import { splitAddress } from '../../core/nacos/encode-members.ts'
import { findUpstreamFaults, type ServerFault } from '../../core/problems/server-faults.ts'
import { listPeersLastSeen } from '../queries/peer-last-seen.ts'
import { ClusterAggregator } from '../queries/cluster-aggregator.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { ObservedDns } from './condition.ts'
import { readLocalFaults, type FaultSources } from './local-faults.ts'
import type { DnsSelfTest } from './ports.ts'
import { RevisionLag } from '../../core/problems/revision-lag.ts'

/** The interval at which the health in the metrics is refreshed, so that no scrape has to wait. */
const REFRESH_MS = millis(10_000)
/** How long a reader waits for fresh facts before it takes the previous ones. */
const PATIENCE_MS = millis(250)

/** Gathers the facts from etcd and all members, from which `assessCluster` derives the health. */
export class ClusterHealthMonitor {
  readonly #deps: FaultSources
  readonly #reports: ClusterAggregator<MemberReport>
  readonly #lag = new RevisionLag()
  #latest: ClusterAssessment | undefined
  #refreshing: Promise<unknown> | undefined
  #caState: MemberReport['ca'] = 'ready'
  #selfTest: DnsSelfTest = {}
  #listenerFailure: string | undefined
  #forwardsWorseSince: number | undefined
  #testingDns: Promise<void> | undefined
  #upstreamFaults: readonly ServerFault[] = []

  constructor(deps: FaultSources) {
    this.#deps = deps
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
  get observedDns(): ObservedDns {
    const worseMs = this.#deps.clock.now() - (this.#forwardsWorseSince ?? Infinity)
    return { dnsFailure: this.#selfTest.failure, forwardsWorse: worseMs >= FORWARDS_WORSE_MS }
  }

  /** Refreshes `latest` and tests the TCP listeners periodically. */
  start(): Disposable {
    void this.#refresh()
    return this.#deps.clock.every(REFRESH_MS, () => {
      void this.#testListeners()
      void this.#refresh()
    })
  }

  /** Like `read`, but returns the previous result instead of waiting for a silent member. */
  async readRecent(): Promise<ClusterAssessment> {
    await this.#waitBriefly(this.#refresh())
    return this.#latest ?? this.read()
  }

  async read(): Promise<ClusterAssessment> {
    const { self, clock, engine, cluster } = this.#deps
    const [raft, { values: reports }, services] = await Promise.all([
      cluster.readRaft(),
      this.#waitBriefly(
        Promise.all([this.#readUpstreams().catch(ignoreExpected), this.#testDns()]),
      ).then(() => this.#reports.collect()),
      engine.serviceFacts.read(),
    ])
    const servers = cluster.members().map(({ name: listed, address, state, version }) => {
      const name = listed || self
      const host = splitAddress(address)[0].replace(/^\[|\]$/g, '')
      return { name, host, state, version, report: reports.find((report) => report.name === name) }
    })
    // Only an attempt shows whether a stall has ended, or affects this member too.
    if (servers.some(({ report }) => report?.areWritesStalled))
      cluster.probeWrites(chooseProbeSize(raft))
    const isStandalone = cluster.store() === undefined
    const behind = this.#lag.update(reports, clock.now())
    const now = clock.wall()
    const unfit = engine.cluster?.membership.unfit ?? []
    const splitOff = engine.cluster?.membership.splitOff.map(({ member }) => member) ?? []
    const members = { servers, behind, unfit, splitOff }
    const health = assessCluster({ now, raft, services, isStandalone, ...members })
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
    this.#upstreamFaults = findUpstreamFaults(await this.#deps.dns.readForwarding())
  }

  async #testDns(): Promise<void> {
    const { dns, condition } = this.#deps
    if (condition.phase !== 'serving') return
    this.#testingDns ??= dns
      .querySelf()
      .then((result) => void (this.#selfTest = result))
      .finally(() => (this.#testingDns = undefined))
    await this.#testingDns
  }

  async #testListeners(): Promise<void> {
    const { listeners, condition, engine } = this.#deps
    // `dns_failing` already reports a server whose DNS fails altogether.
    const includesDns = this.#selfTest.failure === undefined
    const failure = await listeners.findUnreachable({ includesDns })
    if (condition.phase !== 'serving') return
    // The full accept queue of an overloaded server looks like a firewall.
    this.#listenerFailure = engine.load.overload === undefined ? failure : undefined
  }

  #lostPeers(): readonly string[] {
    const { cluster } = this.#deps.engine
    if (cluster === undefined) return []
    return listPeersLastSeen(cluster.queries.self, cluster.membership.members)
      .filter(({ silentMs }) => livenessAfter(silentMs) === 'dead')
      .map(({ name }) => name)
  }

  #report(): MemberReport {
    const { self, cluster, listeners, engine } = this.#deps
    const store = cluster.store()
    // The last test of the listeners may have run just before the overload was recognized.
    if (engine.load.overload !== undefined) this.#listenerFailure = undefined
    const socketError = this.#selfTest.socketError ?? this.#listenerFailure
    this.#caState = cluster.readCaState() ?? this.#caState
    return {
      name: self,
      canWrite: store?.canWrite ?? true,
      areWritesStalled: cluster.areWritesStalled(),
      isRefusedByEtcd: cluster.isRefusedByEtcd(),
      isDataLost: store?.isDataLost ?? false,
      isCompactionRefused: store?.isCompactionRefused ?? false,
      certificates: listeners.certificates(),
      ca: this.#caState,
      tls: listeners.tls,
      revision: store?.revision,
      lastChange: store?.lastChange,
      floating: cluster.floatingAddress(),
      faults: [...readLocalFaults(this.#deps, socketError), ...this.#upstreamFaults],
      lostPeers: this.#lostPeers(),
      ...cluster.digests(),
      formerDefaults: {},
    }
  }
}

/** Ignores an expected failure, such as too many queries in progress or a failed system call. */
function ignoreExpected(error: unknown): void {
  const isSystemError = error instanceof Error && 'syscall' in error
  if (!(error instanceof CairnError) && !isSystemError) throw error
}
