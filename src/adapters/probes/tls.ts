import { isIP, type Socket } from 'node:net'
import type { SecureContext, TLSSocket } from 'node:tls'
import { verifiesCertificate, type TlsOptions } from '../../core/registry/checkers/checker.ts'

/** Maximum number of cached TLS contexts. There is one for each distinct `ca` option. */
const CONTEXTS_MAX = 256

/**
 * Key exchange groups, cheapest first. With Node's default, a handshake with nginx ends up on P-384
 * and costs three times as much.
 */
const GROUPS = 'X25519:P-256:P-384:P-521:X448:X25519MLKEM768'

/** Creating a context costs about as much as a handshake. Contexts hold no sessions. */
const contexts = new Map<string | undefined, SecureContext>()

export interface TlsHandshake extends TlsOptions {
  readonly protocols?: readonly string[]
}

/**
 * Starts a TLS handshake that accepts any certificate, so that the expiry of an invalid one can be
 * read. The caller must consult `certificateError` before it sends anything.
 */
export function startTls(socket: Socket, host: string, options: TlsHandshake): TLSSocket {
  const name = (options.serverName ?? host).replace(/\.$/, '')
  return process.getBuiltinModule('node:tls').connect({
    socket,
    host: name,
    // SNI does not allow addresses (RFC 6066 §3).
    ...(isIP(name) === 0 ? { servername: name } : {}),
    ...(options.protocols === undefined ? {} : { ALPNProtocols: [...options.protocols] }),
    // An empty trust store avoids the cost of verifying a chain whose validity is irrelevant.
    secureContext: contextFor(verifiesCertificate(options) ? options.ca : ''),
    rejectUnauthorized: false,
  })
}

/** Returns the error code for a certificate that the options reject, and otherwise undefined. */
export function certificateError(socket: TLSSocket, options: TlsOptions): string | undefined {
  if (socket.authorized || !verifiesCertificate(options)) return undefined
  // Node sets a code, although its types declare an Error.
  const code: unknown = socket.authorizationError
  if (code === 'CERT_HAS_EXPIRED') return 'certificate_expired'
  return code === 'ERR_TLS_CERT_ALTNAME_INVALID' ? 'certificate_name' : 'certificate_untrusted'
}

/** Returns the wall-clock time at which the server's own certificate expires. */
export function certificateExpiry(socket: TLSSocket): number | undefined {
  const expiresAt = socket.getPeerX509Certificate()?.validToDate.getTime()
  return Number.isFinite(expiresAt) ? expiresAt : undefined
}

/** Returns a context that trusts `ca`: nothing if it is empty, the default roots if undefined. */
function contextFor(ca: string | undefined): SecureContext {
  let context = contexts.get(ca)
  if (context === undefined) {
    // As in curl and Go, `ca` may hold an issuing CA or the server's certificate without its root.
    const trust = ca === undefined ? {} : { ca: ca === '' ? [] : ca, allowPartialTrustChain: true }
    context = process
      .getBuiltinModule('node:tls')
      .createSecureContext({ ...trust, ecdhCurve: GROUPS })
    if (contexts.size === CONTEXTS_MAX) contexts.delete(contexts.keys().next().value)
    contexts.set(ca, context)
  }
  return context
}
