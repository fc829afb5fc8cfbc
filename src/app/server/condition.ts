import { resolve } from 'node:path'
import type { DnsWorkerPool } from '../../adapters/dns/worker-pool.ts'
import type { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import {
  assessCondition,
  type ConditionFacts,
  type ServerCondition,
  type ServerPhase,
} from '../../core/cluster/server-condition.ts'
import { tableFullError } from '../../core/dns/table/tlsf-allocator.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Settings } from '../settings/settings.ts'
import type { Storage } from './storage.ts'

/** A DNS worker reports every 250 ms, and counts as stalled after this time without a report. */
const WORKER_STALL_MS = 5_000

interface ConditionSources {
  readonly settings: Settings
  readonly engine: Engine
  readonly storage: Pick<Storage, 'shared' | 'fullFiles'>
  readonly dns: {
    readonly workers: Pick<DnsWorkerPool, 'isAlive'>
    readonly publisher: { readonly isFull: boolean }
    readonly zones: ConditionFacts['zones']
  }
  readonly peers: Pick<PeerNetwork, 'others' | 'infoOf'> | undefined
  /** Returns the facts of the parts that read the condition themselves, and are created later. */
  readonly observed: () => Pick<
    ConditionFacts,
    'members' | 'isOpenToNetwork' | 'dnsFailure' | 'forwardsWorse'
  >
}

/** Holds the server's phase, and gathers the other facts for `assessCondition`. */
export class ConditionReader {
  /** A stopping server still serves requests, while load balancers and clients move away. */
  phase: ServerPhase = 'starting'
  readonly #sources: ConditionSources
  readonly #dataDir: string

  constructor(sources: ConditionSources) {
    this.#sources = sources
    this.#dataDir = resolve(sources.settings.server.dataDir)
  }

  read(): ServerCondition {
    const { engine, dns, storage, peers, observed } = this.#sources
    const nowMs = performance.timeOrigin + performance.now()
    return assessCondition({
      ...observed(),
      phase: this.phase,
      dataDir: this.#dataDir,
      isDnsStalled: !dns.workers.isAlive(nowMs, WORKER_STALL_MS),
      isLoading: engine.naming.isLoading,
      isCatchingUp: engine.cluster?.distro.isReady === false,
      isOutdated: storage.shared?.replica.isBlocked === true,
      hasMajority: engine.cluster?.state.may('speak_for_cluster') !== false,
      canWrite: storage.shared?.store.stats().isReachable !== false,
      fullFiles: [...storage.fullFiles],
      zones: dns.zones,
      currentPeers: peers?.others.filter((name) => peers.infoOf(name)?.isOutdated !== true) ?? [],
      tableError: dns.publisher.isFull ? tableFullError().message : undefined,
    })
  }

  /** Whether this server serves clients, and no instance waits for its client to register again. */
  get isSettled(): boolean {
    return this.read().takesClients && this.#sources.engine.cluster?.distro.isSettled !== false
  }
}
