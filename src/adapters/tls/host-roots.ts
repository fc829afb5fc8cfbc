import { X509Certificate } from 'node:crypto'
import { getCACertificates } from 'node:tls'
import { findIssuers, isSelfSigned } from './chain.ts'

/**
 * The trusted certificates by their PEM text. A refused file is judged again every 5 s, and parsing
 * some hundred roots each time would stall the main thread.
 */
const parsed = new Map<string, X509Certificate>()

/** Returns true if a public root, or a root in this host's store, has signed the certificate. */
export function isIssuedByHostRoot(certificate: X509Certificate): boolean {
  const trusted = [...getCACertificates(), ...getCACertificates('system')].map(parse)
  return findIssuers(certificate, trusted).some(isSelfSigned)
}

function parse(pem: string): X509Certificate {
  const certificate = parsed.get(pem) ?? new X509Certificate(pem)
  parsed.set(pem, certificate)
  return certificate
}
