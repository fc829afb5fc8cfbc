import type { TLSSocket } from 'node:tls'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { PeerCounts } from '../../core/cluster/peer-stats.ts'
import type { EngineClock, MemberAddress, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { Rng } from '../../kernel/rng.ts'
import type { PeerInfo } from './member-info.ts'
import type { PeerIdentity } from './identity.ts'
import { PeerConnection, type PeerCloseCause } from './connection.ts'
import { dialMember } from './dial.ts'
import type { DuplicateMembers, MemberProcessAddress } from './duplicates.ts'

const DIAL_TIMEOUT_MS = millis(3_000)
/** Initial and maximum reconnect delay. The delay doubles after each failure, with ±50% jitter. */
const BACKOFF_MS = 100
const BACKOFF_MAX_MS = 2_000
/**
 * Delay before first connecting to a peer whose name sorts before this member's name. The peer
 * connects without delay, so the two rarely connect at the same time.
 */
const DIAL_DELAY_MS = 300

export interface PeerDeps {
  readonly self: MemberName
  readonly clock: EngineClock
  readonly rng: Rng
  readonly telemetry: Pick<Telemetry, 'event'>
  identity(): PeerIdentity
  /** Returns the local member's current info. */
  info(): PeerInfo
  onMessage(from: MemberName, message: Uint8Array): void
  readonly duplicates: Pick<DuplicateMembers, 'onData'>
  /** Called when a connection to a member is established. */
  onConnect(member: MemberName): void
}

/**
 * Manages the connection to one other cluster member. Both members try to connect, so reachability
 * in one direction is enough. If this results in two connections, the member whose name sorts first
 * closes the older connection.
 */
export class ClusterPeer {
  readonly counts: PeerCounts = newCounts()
  /** The info that the peer last sent. */
  info: PeerInfo | undefined
  readonly #deps: PeerDeps
  readonly #sortsFirst: boolean
  #address: MemberAddress
  /** Connections to the peer, oldest first. */
  #connections: PeerConnection[] = []
  #dialling: Disposable | undefined
  #failures = 0
  #isStopped = false
  /** True if the peer's host accepted the last connection, which then timed out. */
  #wasSilent = false

  constructor(address: MemberAddress, deps: PeerDeps) {
    this.#deps = deps
    this.#address = address
    this.#sortsFirst = deps.self < address.name
  }

  get address(): MemberAddress {
    return this.#address
  }

  get connection(): PeerConnection | undefined {
    return this.#connections.findLast(({ isUp }) => isUp)
  }

  get connections(): number {
    return this.#connections.filter(({ isUp }) => isUp).length
  }

  /** See `PeerHangs`. */
  get isHung(): boolean {
    return this.#wasSilent && this.connection === undefined
  }

  start(): void {
    this.#dialIn(this.#sortsFirst ? 0 : DIAL_DELAY_MS)
  }

  /** Sets the peer's address and reconnects with the current identity. */
  reconnect(address: MemberAddress): void {
    this.#address = address
    for (const connection of this.#connections) connection.close('replaced')
    this.#dialling?.[Symbol.dispose]()
    this.#dialling = undefined
    this.start()
  }

  send(message: Uint8Array): boolean {
    const { connection, counts } = this
    const isQueued = connection?.send(message) ?? false
    if (isQueued) {
      counts.sent++
      counts.sentBytes += message.length
    } else counts.dropped[connection === undefined ? 'absent' : 'full']++
    return isQueued
  }

  sendInfo(info: PeerInfo): void {
    for (const connection of this.#connections) connection.sendInfo(info)
  }

  tick(): void {
    for (const connection of this.#connections) connection.tick()
  }

  stop(): void {
    this.#isStopped = true
    this.#dialling?.[Symbol.dispose]()
    for (const connection of this.#connections) connection.close('left')
  }

  /** Takes over a connection whose certificate has been verified. */
  adopt(socket: TLSSocket): void {
    let sender: MemberProcessAddress | undefined
    const connection: PeerConnection = new PeerConnection(socket, this.#deps.info(), {
      onUp: () => this.#onUp(connection),
      onMessage: (message) => {
        if (sender !== undefined) this.#deps.duplicates.onData(this.#address.name, sender)
        this.counts.received++
        this.counts.receivedBytes += message.length
        this.#deps.onMessage(this.#address.name, message)
      },
      onInfo: (info) => {
        this.info = info
        if (info.process !== undefined)
          sender = { process: info.process, address: connection.address }
      },
      onDown: (cause) => this.#onDown(connection, cause),
    })
    this.#connections.push(connection)
  }

  #onUp(connection: PeerConnection): void {
    this.#failures = 0
    const older = this.#connections.filter((other) => other !== connection && other.isUp)
    if (older.length === 0) this.#log('info', 'peer_connected', { address: connection.address })
    // Either the peer closes the duplicate or this side does. Any further ones remain from a
    // network failure.
    for (const other of this.#sortsFirst ? older : older.slice(0, -1)) other.close('replaced')
    this.#deps.onConnect(this.#address.name)
  }

  #onDown(connection: PeerConnection, cause: PeerCloseCause): void {
    this.#connections = this.#connections.filter((other) => other !== connection)
    if (this.#isStopped || this.connection !== undefined) return
    this.#wasSilent = cause === 'silent'
    if (connection.isUp) this.#log('warn', 'peer_lost', { cause })
    this.#dialAgain()
  }

  #dialAgain(): void {
    const delay = Math.min(BACKOFF_MAX_MS, BACKOFF_MS * 2 ** this.#failures++)
    this.#dialIn(delay * (0.5 + this.#deps.rng.f64()))
  }

  #dialIn(ms: number): void {
    this.#dialling ??= this.#deps.clock.after(millis(ms), () => {
      this.#dialling = undefined
      if (this.#connections.length === 0) this.#dial()
    })
  }

  #dial(): void {
    const { host, port } = this.#address
    const socket = dialMember(this.#address, this.#deps.identity())
    let isSilent = false
    const timeout = this.#deps.clock.after(DIAL_TIMEOUT_MS, () => {
      isSilent = !socket.connecting
      socket.destroy(new Error('timeout'))
    })
    const stop = (): void => {
      timeout[Symbol.dispose]()
      this.#dialling = undefined
    }
    const fail = (error: Error): void => {
      // Warn at exponentially growing intervals, because the peer may be down for days.
      const shouldWarn = this.#failures > 3 && Number.isInteger(Math.log2(this.#failures))
      const fields = { host, port, message: reasonOf(error) }
      this.#log(shouldWarn ? 'warn' : 'debug', 'peer_unreachable', fields)
    }
    socket.setNoDelay(true)
    socket.once('error', fail)
    socket.once('close', () => {
      if (this.#dialling !== attempt) return
      this.#wasSilent = isSilent
      stop()
      if (this.#connections.length === 0) this.#dialAgain()
    })
    socket.once('secureConnect', () => {
      stop()
      socket.off('error', fail)
      this.adopt(socket)
    })
    const attempt = { [Symbol.dispose]: () => (stop(), socket.destroy()) }
    this.#dialling = attempt
  }

  #log(
    level: 'debug' | 'info' | 'warn',
    event: string,
    fields: Record<string, string | number>,
  ): void {
    this.#deps.telemetry.event(level, event, { member: this.#address.name, ...fields })
  }
}

function newCounts(): PeerCounts {
  const dropped = { absent: 0, full: 0 }
  return { sent: 0, sentBytes: 0, received: 0, receivedBytes: 0, dropped }
}

function reasonOf(error: Error): string {
  const isAlpnMismatch =
    'code' in error && error.code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL'
  return isAlpnMismatch
    ? 'the member runs a Cairn version with an incompatible peer protocol'
    : error.message
}
