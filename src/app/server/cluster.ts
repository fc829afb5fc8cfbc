import type { PeerIdentity } from '../../adapters/peers/identity.ts'
import { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import { FEATURE_LEVEL } from '../../core/registry/features.ts'
import { parseMemberName } from '../../core/cluster/ids.ts'
import type { PeerStats } from '../../core/cluster/peer-stats.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { assert } from '../../kernel/assert.ts'
import type { Rng } from '../../kernel/rng.ts'
import type { BoundAddresses } from './banner.ts'
import type { Build } from '../build.ts'
import { PortError } from '../../kernel/port-error.ts'
import { isAbsentLoopback, withoutCovered } from './listen-addresses.ts'
import { removalNotice } from '../cluster/member-list.ts'
import { managedMember } from '../cluster/member-paths.ts'
import { peerNameOf } from './cluster-credentials.ts'
import type { Settings } from '../settings/settings.ts'
import type { SharedStore } from './etcd-store.ts'
import { moveClientsWhileOutdated } from './outdated-member.ts'
import type { GrpcSubsystem } from './grpc.ts'
import type { ConditionReader } from '../../engine/status/condition.ts'
import { readLocalMembers } from '../cluster/member-list.ts'
import { requireUpgradePath } from './peer-survey.ts'
import { millis } from '../../kernel/brand.ts'
import { invalid } from '../../kernel/errors.ts'

/** How often a member that gets no answer at its own address tries again. */
const OWN_ADDRESS_RETRY_MS = millis(5_000)

export interface ClusterSubsystemOptions {
  readonly settings: Settings
  readonly build: Build
  readonly clock: EngineClock
  readonly rng: Rng
  readonly telemetry: Telemetry
  readonly shared: SharedStore | undefined
}

/** The parts of the server that admitting a member needs, and that are created after the peers. */
interface ClusterHooks {
  readonly sharedSettings: () => Promise<string>
}

/**
 * Owns the network connections to the other cluster members. A standalone server has no such
 * subsystem and opens no peer port.
 */
export class ClusterSubsystem implements Disposable {
  readonly peers: PeerNetwork
  readonly #options: ClusterSubsystemOptions
  #listening: BoundAddresses | undefined
  readonly #tasks = new DisposableStack()
  #isReady = false

  private constructor(options: ClusterSubsystemOptions) {
    const { settings, build, clock, rng, telemetry } = options
    const { members } = options.shared?.cluster() ?? settings.cluster
    const self = parseMemberName(settings.server.name)
    const identity = peerIdentity(options)
    const card = {
      version: build.version,
      commit: build.commit,
      http: 0,
      features: FEATURE_LEVEL,
      process: rng.f64(),
    }
    this.#options = options
    const isJoining = (name: string): boolean =>
      readLocalMembers(settings)?.some((member) => member.name === name) === true
    const ports = { clock, rng, telemetry }
    this.peers = new PeerNetwork({ self, members, identity, info: card, isJoining, ...ports })
  }

  static join(options: ClusterSubsystemOptions): ClusterSubsystem | undefined {
    return peerNameOf(options.settings) === undefined ? undefined : new ClusterSubsystem(options)
  }

  get listening(): BoundAddresses | undefined {
    return this.#listening
  }

  /**
   * Opens the peer port and starts connecting to the other members. May run while the server is
   * still loading its local data.
   */
  async start(hooks: ClusterHooks): Promise<void> {
    const { server, peer } = this.#options.settings
    const addresses: string[] = []
    for (const address of withoutCovered(server.listen)) {
      try {
        await this.peers.open(address, peer.port)
        addresses.push(address)
      } catch (error) {
        if (isAbsentLoopback(address, error) && server.listen.length > 1) continue
        throw new PortError('peer.port', address, peer.port, error)
      }
    }
    this.#listening = { addresses, port: peer.port }
    await this.#requireOwnAddress()
    this.peers.start()
    await this.#follow(hooks)
  }

  /**
   * Sends this member's HTTP port to its peers. Call it once the HTTP server is ready
   * for clients.
   */
  announce({ port }: BoundAddresses): void {
    this.#isReady = true
    this.peers.announce({ http: port })
  }

  /** Starts to move the clients away whenever the replica cannot follow the cluster. */
  watchReplica(condition: ConditionReader, grpc: GrpcSubsystem): void {
    if (this.#options.shared === undefined || this.#tasks.disposed) return
    const { peers } = this
    this.#tasks.use(moveClientsWhileOutdated({ ...this.#options, condition, peers, grpc }))
  }

  /** Repeats the check of `surveyPeers` for the members that have connected since. */
  checkVersions(): void {
    const { peers } = this
    const connected = peers.others.filter((name) => peers.isConnected(name))
    requireUpgradePath(
      connected.map((name) => ({ name, version: peers.infoOf(name)?.version ?? '' })),
    )
  }

  /** Applies the shared store's member list and TLS certificates to the peer network. */
  reload(): void {
    const { members = [] } = this.#options.shared?.cluster() ?? {}
    // Leaving a cluster needs a restart.
    if (members.length > 0) this.peers.reload(members, peerIdentity(this.#options))
  }

  read(): PeerStats {
    return this.peers.read()
  }

  [Symbol.dispose](): void {
    this.#tasks.dispose()
    this.peers[Symbol.dispose]()
  }

  /**
   * Throws if another process with this member's certificate answers at the member's address. If
   * none answers, as behind NAT, this process runs, and stops if another one answers later.
   */
  async #requireOwnAddress(): Promise<void> {
    const { settings, shared, clock, telemetry } = this.#options
    const own = (shared?.cluster() ?? settings.cluster).members.find(
      ({ name }) => name === this.peers.self,
    )
    if (own === undefined) return
    const message =
      `member ${own.name} already runs at its address ${own.host}, so this is a clone: ` +
      'stop Cairn, its etcd and its keepalived here, or join with a token for a new name'
    const holder = await this.peers.identifyHolder(own)
    if (holder === 'other') throw invalid(message)
    if (holder === 'self') return
    const retry = async (): Promise<void> => {
      const found = await this.peers.identifyHolder(own)
      if (found === 'unknown' || this.#tasks.disposed) return
      timer[Symbol.dispose]()
      if (found === 'self') return
      telemetry.event('error', 'cluster_member_cloned', { message })
      // The peers must not hear that the member is leaving.
      this[Symbol.dispose]()
      process.kill(process.pid, 'SIGTERM')
    }
    const timer = this.#tasks.use(clock.every(OWN_ADDRESS_RETRY_MS, () => void retry()))
  }

  /** Starts following the member list, unless the user runs etcd and lists the members. */
  async #follow({ sharedSettings }: ClusterHooks): Promise<void> {
    const { settings, shared, telemetry } = this.#options
    if (shared === undefined || managedMember(settings) === undefined) return
    const { ClusterFollower } = await import('./cluster-follower.ts')
    const { peers } = this
    const follower = new ClusterFollower({
      ...this.#options,
      shared,
      peers,
      sharedSettings,
      isReady: () => this.#isReady,
      identity: () => peerIdentity(this.#options),
      apply: () => {
        shared.reload()
        this.reload()
      },
      onRemoved: () => {
        // Without its peers, this server's answers would become outdated.
        telemetry.event('error', 'cluster_member_removed', { message: removalNotice(settings) })
        process.kill(process.pid, 'SIGTERM')
      },
    })
    this.#tasks.use(follower)
  }
}

function peerIdentity({ shared }: ClusterSubsystemOptions): PeerIdentity {
  const { ca, cert, key } = shared?.credentials.tls ?? {}
  assert(ca !== undefined && cert !== undefined && key !== undefined, 'members have certificates')
  return { ca, cert, key }
}
