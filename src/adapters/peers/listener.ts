import { once } from 'node:events'
import { createServer as createListener, type Server, type Socket } from 'node:net'
import { createServer, type Server as TlsServer, type TLSSocket } from 'node:tls'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { PeerRejectionReason } from '../../core/cluster/peer-stats.ts'
import {
  certificateMemberName,
  PEER_PROTOCOL,
  peerTlsOptions,
  type PeerIdentity,
} from './identity.ts'
import { REQUEST_PROTOCOL, RequestServer } from './requests.ts'

/** Time allowed from accepting a peer connection to completing the TLS handshake. */
const HANDSHAKE_MS = 3_000
/**
 * Maximum new connections per second, in total, from IP addresses that are not those of cluster
 * members.
 */
const UNKNOWN_PER_SECOND = 20
/**
 * Maximum new connections per second from one member's IP address. A limit is needed because other
 * applications may run on that host.
 */
const KNOWN_PER_SECOND = 100
/** Maximum number of TLS handshakes in progress. */
const HANDSHAKES_MAX = 100

export interface PeerListenerDeps {
  isMemberAddress(address: string): boolean
  /**
   * Takes over an authenticated connection. Returns false if `name` is not a member.
   */
  onPeer(name: MemberName, socket: TLSSocket): boolean
  onRejected(cause: PeerRejectionReason, address: string): void
}

/**
 * Accepts mutual TLS connections from other members, and single requests from anyone. Handshakes
 * cost CPU time, so unknown addresses are tightly rate-limited.
 */
export class PeerListener {
  readonly requests: RequestServer = new RequestServer()
  readonly #deps: PeerListenerDeps
  readonly #tls: TlsServer
  readonly #listeners: Server[] = []
  /**
   * Sockets whose TLS handshake is in progress, keyed by remote address and port. The socket cannot
   * be the key, because the TLS server reports completion with a different socket object.
   */
  readonly #handshaking = new Map<string, Socket>()
  /**
   * Connections accepted in the current second, per member address. All other addresses share the
   * empty key.
   */
  readonly #counts = new Map<string, number>()

  constructor(deps: PeerListenerDeps, identity: PeerIdentity) {
    this.#deps = deps
    this.#tls = createServer({
      ...peerTlsOptions(identity),
      requestCert: true,
      // A joining host has no member's certificate yet. `#onSecureConnection` checks `authorized`.
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_MS,
      ALPNProtocols: [PEER_PROTOCOL, REQUEST_PROTOCOL],
    })
    this.#tls.on('secureConnection', (socket) => this.#onSecureConnection(socket))
    this.#tls.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      const cause = error.code === 'ERR_TLS_HANDSHAKE_TIMEOUT' ? 'timeout' : 'certificate'
      deps.onRejected(cause, socket.remoteAddress ?? '')
      socket.destroy()
    })
  }

  setIdentity(identity: PeerIdentity): void {
    this.#tls.setSecureContext(peerTlsOptions(identity))
  }

  /** Starts listening and returns the bound port. Rejects with the system error on failure. */
  async listen(host: string, port: number): Promise<number> {
    const listener = createListener({ noDelay: true }, (socket) => this.#accept(socket))
    listener.listen({ host, port, ipv6Only: host.includes(':') })
    await once(listener, 'listening')
    this.#listeners.push(listener)
    const bound = listener.address()
    return typeof bound === 'object' && bound !== null ? bound.port : port
  }

  /** Resets the rate limits. Called once a second. */
  tick(): void {
    this.#counts.clear()
  }

  close(): void {
    for (const listener of this.#listeners.splice(0)) listener.close()
    for (const socket of this.#handshaking.values()) socket.destroy()
    this.requests.close()
  }

  #accept(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    const address = socket.remoteAddress ?? ''
    if (this.#isRateLimited(address) || this.#handshaking.size >= HANDSHAKES_MAX) {
      this.#deps.onRejected('crowd', address)
      socket.destroy()
      return
    }
    const key = keyOf(socket)
    this.#handshaking.set(key, socket)
    socket.once('close', () => this.#handshaking.delete(key))
    this.#tls.emit('connection', socket)
  }

  #isRateLimited(address: string): boolean {
    const isKnown = this.#deps.isMemberAddress(address)
    const key = isKnown ? address : ''
    const count = (this.#counts.get(key) ?? 0) + 1
    this.#counts.set(key, count)
    return count > (isKnown ? KNOWN_PER_SECOND : UNKNOWN_PER_SECOND)
  }

  #onSecureConnection(socket: TLSSocket): void {
    this.#handshaking.delete(keyOf(socket))
    const cause = this.#handOver(socket)
    if (cause === undefined) return
    this.#deps.onRejected(cause, socket.remoteAddress ?? '')
    socket.destroy()
  }

  /** Passes a connection to its handler. Returns the reason if the connection is refused. */
  #handOver(socket: TLSSocket): PeerRejectionReason | undefined {
    if (socket.alpnProtocol === REQUEST_PROTOCOL) {
      return this.requests.accept(socket) ? undefined : 'crowd'
    }
    if (!socket.authorized) return 'certificate'
    const name = certificateMemberName(socket.getPeerCertificate())
    const isValid = name !== undefined && socket.alpnProtocol === PEER_PROTOCOL
    return isValid && this.#deps.onPeer(name, socket) ? undefined : 'name'
  }
}

function keyOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`
}
