import type { PeerCertificate, SecureContextOptions } from 'node:tls'
import { parseMemberName, type MemberName } from '../../core/cluster/ids.ts'
import { CairnError } from '../../kernel/errors.ts'

/**
 * A member's certificate and key, and the CA certificate that verifies other members, in PEM
 * format.
 */
export interface PeerIdentity {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

/**
 * ALPN name of the peer protocol (RFC 7301). Members with different protocol versions do not
 * connect.
 */
export const PEER_PROTOCOL = 'cairn-peers/2'

export function peerTlsOptions(identity: PeerIdentity): SecureContextOptions {
  return { ...identity, minVersion: 'TLSv1.3' }
}

/** Returns a certificate's common name, or undefined if it is not a valid member name. */
export function certificateMemberName(certificate: PeerCertificate): MemberName | undefined {
  const name: unknown = certificate.subject?.CN
  try {
    return typeof name === 'string' ? parseMemberName(name) : undefined
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}
