import type { Server } from 'node:net'
import { createServer, type Server as TlsServer } from 'node:tls'
import { DnsTcpServer, type ConnectionHandlers } from './tcp.ts'
import type { DnsTcpDeps } from './tcp-deps.ts'
import {
  disableTlsRenegotiation,
  serverTlsOptions,
  type TlsIdentity,
} from '../tls/server-options.ts'

/** DNS-over-TLS server (RFC 7858), with the framing and limits of the TCP server. */
export class DotServer extends DnsTcpServer {
  readonly #servers = new Set<TlsServer>()
  readonly #handshakeMs: number
  #identity: TlsIdentity

  constructor(deps: DnsTcpDeps, identity: TlsIdentity) {
    super(deps)
    this.#identity = identity
    this.#handshakeMs = deps.settings.messageMs
  }

  /** Sets the certificate for new connections. Open connections continue. */
  setIdentity(identity: TlsIdentity): void {
    this.#identity = identity
    for (const server of this.#servers) server.setSecureContext(serverTlsOptions(identity))
  }

  protected override open(handlers: ConnectionHandlers): Server {
    const server = createServer({
      ...serverTlsOptions(this.#identity),
      // Clients that offer only other ALPN protocols are rejected. Offering none is allowed.
      ALPNProtocols: ['dot'],
      handshakeTimeout: this.#handshakeMs,
    })
    // Admit before TLS, so that handshakes count toward the limits.
    server.prependListener('connection', (socket) => handlers.admit(socket))
    server.on('secureConnection', (socket) => {
      disableTlsRenegotiation(socket)
      // Set only after the handshake, so that a client that leaves during it frees its slot.
      socket.allowHalfOpen = true
      handlers.serve(socket)
    })
    // A failed handshake affects only that client.
    server.on('tlsClientError', (_error, socket) => socket.destroy())
    this.#servers.add(server)
    server.once('close', () => this.#servers.delete(server))
    return server
  }
}
