import { setTimeout } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import { MESSAGE_BYTES_MAX } from '../../core/distro/messages.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { PeerStats, PeerRejectionReason } from '../../core/cluster/peer-stats.ts'
import type {
  EngineClock,
  MemberAddress,
  PeerFeatures,
  PeerHangs,
  Peers,
  Telemetry,
} from '../../engine/ports.ts'
import { assert } from '../../kernel/assert.ts'
import { millis } from '../../kernel/brand.ts'
import type { Rng } from '../../kernel/rng.ts'
import type { PeerInfo } from './member-info.ts'
import { PeerListener } from './listener.ts'
import type { PeerIdentity } from './identity.ts'
import { ClusterPeer } from './peer.ts'
import type { RequestHandler } from './requests.ts'
import { DuplicateMembers } from './duplicates.ts'
import { dialMember, exchangeInfo } from './dial.ts'

export interface PeerNetworkOptions {
  readonly self: MemberName
  /** The members of the cluster. The list may include this member. */
  readonly members: readonly MemberAddress[]
  readonly identity: PeerIdentity
  readonly clock: EngineClock
  readonly rng: Rng
  readonly info: PeerInfo
  /** Returns true for an admitted host that is not among `members` yet, and may already connect. */
  readonly isJoining?: (name: MemberName) => boolean
  readonly telemetry: Pick<Telemetry, 'event'>
}

const TICK_MS = millis(1_000)
const FLUSH_MAX_MS = 500
const FLUSH_POLL_MS = 5

/** Maintains mutual TLS connections to all other members and exchanges messages with them. */
export class PeerNetwork implements Peers, PeerFeatures, PeerHangs, Disposable {
  readonly self: MemberName
  readonly duplicates: DuplicateMembers
  readonly #options: PeerNetworkOptions
  readonly #peers = new Map<MemberName, ClusterPeer>()
  readonly #listener: PeerListener
  readonly #rejections = { crowd: 0, certificate: 0, name: 0, timeout: 0 }
  #identity: PeerIdentity
  #info: PeerInfo
  #isRejectionLogged = false
  #timer: Disposable | undefined
  #onMessage: Parameters<Peers['listen']>[0] | undefined
  #onConnect: Parameters<Peers['listen']>[1] | undefined

  constructor(options: PeerNetworkOptions) {
    this.#options = options
    this.self = options.self
    this.duplicates = new DuplicateMembers(options.telemetry)
    this.#identity = options.identity
    this.#info = options.info
    this.#listener = new PeerListener(
      {
        isMemberAddress: (address) => this.#isMemberAddress(address),
        onPeer: (name, socket) => {
          const peer = this.#peers.get(name)
          if (peer !== undefined) peer.adopt(socket)
          else if (name === this.self) void this.#answerOwnName(socket)
          else if (options.isJoining?.(name) === true) socket.destroy()
          else return false
          return true
        },
        onRejected: (cause, address) => this.#recordRejection(cause, address),
      },
      options.identity,
    )
    this.#setMembers(options.members)
  }

  get others(): readonly MemberName[] {
    return [...this.#peers.keys()]
  }

  get members(): readonly MemberAddress[] {
    return [...this.#peers.values()].map(({ address }) => address)
  }

  isConnected(name: MemberName): boolean {
    return this.#peers.get(name)?.connection !== undefined
  }

  hasHungPeer(): boolean {
    return this.#peers.values().some(({ isHung }) => isHung)
  }

  send(to: MemberName, message: Uint8Array): boolean {
    if (message.length <= MESSAGE_BYTES_MAX) return this.#peers.get(to)?.send(message) ?? false
    const fields = { member: to, bytes: message.length }
    this.#options.telemetry.event('error', 'peer_message_too_long', fields)
    return false
  }

  listen(...[onMessage, onConnect]: Parameters<Peers['listen']>): Disposable {
    assert(this.#onMessage === undefined, 'only one peer message listener is allowed')
    this.#onMessage = onMessage
    this.#onConnect = onConnect
    return { [Symbol.dispose]: () => (this.#onMessage = this.#onConnect = undefined) }
  }

  /**
   * Starts accepting peer connections and returns the bound port. Rejects with the system error on
   * failure.
   */
  async open(host: string, port: number): Promise<number> {
    return await this.#listener.listen(host, port)
  }

  /** Finds out which process with this member's certificate answers at the member's own address. */
  async identifyHolder(own: MemberAddress): Promise<'self' | 'other' | 'unknown'> {
    const info = await exchangeInfo(dialMember(own, this.#identity), this.#info)
    if (info === undefined) return 'unknown'
    return info.process === this.#info.process ? 'self' : 'other'
  }

  /** Sets the handler of single requests. Without one, they are refused. */
  answerRequests(handler: RequestHandler): void {
    this.#listener.requests.handler = handler
  }

  /** Connects to all other members, and reconnects whenever a connection is lost. */
  start(): void {
    this.#timer = this.#options.clock.every(TICK_MS, () => this.#tick())
    for (const peer of this.#peers.values()) peer.start()
  }

  /** Updates this member's info and sends it to all peers. */
  announce(change: Partial<PeerInfo>): void {
    const info = (this.#info = { ...this.#info, ...change })
    for (const peer of this.#peers.values()) peer.sendInfo(info)
  }

  /** Returns the info that a member last sent, or undefined if it was never connected. */
  infoOf(name: MemberName): PeerInfo | undefined {
    return this.#peers.get(name)?.info
  }

  featureLevelOf(name: MemberName): number | undefined {
    const info = this.infoOf(name)
    return info && (info.features ?? 0)
  }

  /**
   * Applies a new member list and TLS credentials. If the certificate, key or CA changed,
   * reconnects to all peers, because existing connections keep the old credentials.
   */
  reload(members: readonly MemberAddress[], identity: PeerIdentity): void {
    const { ca, cert, key } = this.#identity
    const isSame = ca === identity.ca && cert === identity.cert && key === identity.key
    this.#identity = identity
    this.#listener.setIdentity(identity)
    this.#setMembers(members)
    if (isSame) return
    for (const peer of this.#peers.values()) peer.reconnect(peer.address)
  }

  read(): PeerStats {
    const peers = [...this.#peers].map(([name, { connection, connections, counts }]) => ({
      name,
      connections,
      waitingBytes: connection?.waitingBytes ?? 0,
      counts,
    }))
    return {
      peers,
      refused: this.#rejections,
    }
  }

  /** Waits briefly until all messages have left the process, because closing discards the rest. */
  async flush(): Promise<void> {
    const isPending = (): boolean =>
      this.#peers.values().some(({ connection }) => connection?.isFlushed === false)
    const deadline = performance.now() + FLUSH_MAX_MS
    while (isPending() && performance.now() < deadline) await setTimeout(FLUSH_POLL_MS)
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
    this.#listener.close()
    for (const peer of this.#peers.values()) peer.stop()
  }

  /** Answers `identifyHolder`, whose caller is this process or a duplicate. */
  async #answerOwnName(socket: TLSSocket): Promise<void> {
    const { localAddress = '', remoteAddress = '' } = socket
    const info = await exchangeInfo(socket, this.#info)
    if (info === undefined || info.process === this.#info.process) return
    this.duplicates.report(this.self, [localAddress, remoteAddress])
  }

  #setMembers(members: readonly MemberAddress[]): void {
    const desired = new Map(members.map((member) => [member.name, member]))
    desired.delete(this.self)
    for (const [name, peer] of this.#peers) {
      if (desired.has(name)) continue
      peer.stop()
      this.#peers.delete(name)
    }
    for (const [name, address] of desired) this.#setMember(name, address)
  }

  #setMember(name: MemberName, address: MemberAddress): void {
    const existing = this.#peers.get(name)
    if (existing === undefined) {
      const peer = new ClusterPeer(address, {
        ...this.#options,
        duplicates: this.duplicates,
        identity: () => this.#identity,
        info: () => this.#info,
        onMessage: (from, message) => this.#onMessage?.(from, message),
        onConnect: (member) => this.#onConnect?.(member),
      })
      this.#peers.set(name, peer)
      if (this.#timer !== undefined) peer.start()
    } else if (address.host !== existing.address.host || address.port !== existing.address.port) {
      existing.reconnect(address)
    }
  }

  #isMemberAddress(address: string): boolean {
    for (const { address: at, connection } of this.#peers.values()) {
      if (at.host === address || connection?.address === address) return true
    }
    return false
  }

  #tick(): void {
    this.#isRejectionLogged = false
    this.#listener.tick()
    this.duplicates.tick()
    for (const peer of this.#peers.values()) peer.tick()
  }

  /** Counts a rejected connection, and logs at most one per second. */
  #recordRejection(cause: PeerRejectionReason, address: string): void {
    this.#rejections[cause]++
    if (this.#isRejectionLogged) return
    this.#isRejectionLogged = true
    this.#options.telemetry.event('warn', 'peer_refused', { cause, address })
  }
}
