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
import type { Settings } from '../settings/settings.ts'
import type { SharedStore } from './etcd-store.ts'

export interface ClusterSubsystemOptions {
  readonly settings: Settings
  readonly build: Build
  readonly clock: EngineClock
  readonly rng: Rng
  readonly telemetry: Telemetry
  readonly shared: Pick<SharedStore, 'credentials'> | undefined
}

/**
 * Owns the network connections to the other cluster members. A standalone server has no such
 * subsystem and opens no peer port.
 */
export class ClusterSubsystem implements Disposable {
  readonly peers: PeerNetwork
  readonly #options: ClusterSubsystemOptions
  #listening: BoundAddresses | undefined

  private constructor(options: ClusterSubsystemOptions) {
    const { settings, build, clock, rng, telemetry } = options
    const { members } = settings.cluster
    const self = parseMemberName(settings.server.name)
    const identity = peerIdentity(options)
    const card = { version: build.version, commit: build.commit, http: 0, features: FEATURE_LEVEL }
    this.#options = options
    this.peers = new PeerNetwork({ self, members, identity, info: card, clock, rng, telemetry })
  }

  static join(options: ClusterSubsystemOptions): ClusterSubsystem | undefined {
    return isClustered(options.settings) ? new ClusterSubsystem(options) : undefined
  }

  get listening(): BoundAddresses | undefined {
    return this.#listening
  }

  /**
   * Opens the peer port and starts connecting to the other members. May run while the server is
   * still loading its local data.
   */
  async start(): Promise<void> {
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
    this.peers.start()
  }

  /**
   * Sends this member's version and HTTP port to its peers. Call it once the HTTP server is ready
   * for clients.
   */
  announce({ port }: BoundAddresses): void {
    const { version, commit } = this.#options.build
    this.peers.announce({ version, commit, http: port, features: FEATURE_LEVEL })
  }

  /**
   * Applies a reloaded member list and TLS certificates to the peer network. An empty member list
   * is ignored, because leaving a cluster needs a restart.
   */
  reload({ cluster }: Settings): void {
    if (cluster.members.length > 0) this.peers.reload(cluster.members, peerIdentity(this.#options))
  }

  read(): PeerStats {
    return this.peers.read()
  }

  [Symbol.dispose](): void {
    this.peers[Symbol.dispose]()
  }
}

function peerIdentity({ shared }: ClusterSubsystemOptions): PeerIdentity {
  const { ca, cert, key } = shared?.credentials.tls ?? {}
  assert(ca !== undefined && cert !== undefined && key !== undefined, 'members have certificates')
  return { ca, cert, key }
}

function isClustered({ cluster }: Pick<Settings, 'cluster'>): boolean {
  return cluster.members.length > 1
}
