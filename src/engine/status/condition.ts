import {
  assessCondition,
  type ConditionFacts,
  type ServerCondition,
  type ServerPhase,
} from '../../core/problems/server-condition.ts'
import { CUT_OFF_MS } from '../../core/cluster/timing.ts'
import { tableFullError } from '../../core/dns/table/tlsf-allocator.ts'
import type { StatusPorts } from './ports.ts'

/** A DNS worker reports every 250 ms, and counts as stalled after this time without a report. */
const WORKER_STALL_MS = 5_000

/** The facts that take the health monitor time to observe. */
export type ObservedDns = Pick<ConditionFacts, 'dnsFailure' | 'forwardsWorse'>

/** Holds the server's phase, and gathers the other facts for `assessCondition`. */
export class ConditionReader {
  /** A stopping server still serves requests, while load balancers and clients move away. */
  phase: ServerPhase = 'starting'
  readonly #ports: StatusPorts
  readonly #observedDns: () => ObservedDns
  #readySince: number | undefined

  constructor(ports: StatusPorts, observedDns: () => ObservedDns) {
    this.#ports = ports
    this.#observedDns = observedDns
  }

  /** The time for which every `read` has found the server ready. Timers read it every second. */
  get readyMs(): number {
    return this.#readySince === undefined ? 0 : this.#ports.clock.now() - this.#readySince
  }

  read(): ServerCondition {
    const condition = this.#assess()
    if (condition.reasons.length > 0) this.#readySince = undefined
    else this.#readySince ??= this.#ports.clock.now()
    return condition
  }

  #assess(): ServerCondition {
    const { engine, dns, storage, listeners, cluster } = this.#ports
    return assessCondition({
      ...this.#observedDns(),
      phase: this.phase,
      dataDir: storage.dataDir,
      members: cluster.members(),
      isOpenToNetwork: listeners.isOpenToNetwork(),
      isDnsStalled: !dns.isAlive(WORKER_STALL_MS),
      isLoading: engine.naming.isLoading,
      isCatchingUp: engine.cluster?.distro.isReady === false,
      isOutdated: cluster.isReplicaBlocked(),
      hasMajority: engine.cluster?.state.may('speak_for_cluster') !== false,
      mayMissChanges: engine.cluster !== undefined && mayMissChanges(engine.cluster),
      canWrite: cluster.store()?.isReachable !== false,
      fullFiles: storage.fullFiles(),
      zones: dns.zones(),
      currentPeers: cluster.peers().flatMap(({ name, isOutdated }) => (isOutdated ? [] : [name])),
      tableError: dns.isTableFull() ? tableFullError().message : undefined,
    })
  }

  /** Whether this server serves clients, and no instance waits for its client to register again. */
  get isSettled(): boolean {
    return this.read().takesClients && this.#ports.engine.cluster?.distro.isSettled !== false
  }
}

/**
 * A member enters the state `minority` only after 10 s of silence. A proxy must leave it sooner,
 * because a release through the other members ends in less time.
 */
function mayMissChanges({
  state,
  membership,
}: NonNullable<StatusPorts['engine']['cluster']>): boolean {
  const isSilent = membership.majoritySilentMs > CUT_OFF_MS
  return isSilent || !state.may('vouch_for_records') || !state.may('own_services')
}
