import type { SecureContextOptions, TLSSocket } from 'node:tls'

/**
 * A server's TLS certificate, key and session ticket keys. Structured-cloneable, so it can be sent
 * to workers.
 */
export interface TlsIdentity {
  /** The full certificate chain in PEM format. */
  readonly cert: string
  readonly key: string
  /**
   * The 48-byte session ticket key, shared so that any worker can resume a session. Regenerated
   * with every certificate.
   */
  readonly ticketKeys: Uint8Array
  /** The allowed cipher suites, in OpenSSL's syntax. Undefined selects Node's defaults. */
  readonly ciphers?: string | undefined
}

/** The minimum TLS version (RFC 8310 §8.1, RFC 9325). */
const MIN_VERSION = 'TLSv1.2'

export function serverTlsOptions(
  identity: TlsIdentity,
): SecureContextOptions & { ticketKeys: Buffer } {
  return {
    cert: identity.cert,
    key: identity.key,
    ticketKeys: Buffer.from(identity.ticketKeys),
    ciphers: identity.ciphers,
    minVersion: MIN_VERSION,
    honorCipherOrder: true,
  }
}

/**
 * Disables TLS 1.2 renegotiation, which costs the server far more than the client that requests it.
 */
export function disableTlsRenegotiation(socket: TLSSocket): void {
  if (socket.getProtocol() === MIN_VERSION) socket.disableRenegotiation()
}
