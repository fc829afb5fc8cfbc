import type { X509Certificate } from 'node:crypto'

/** Returns the certificates among `candidates` that have signed `subject`, other than itself. */
export function findIssuers(
  subject: X509Certificate,
  candidates: readonly X509Certificate[],
): readonly X509Certificate[] {
  return candidates.filter(
    (each) => each.fingerprint256 !== subject.fingerprint256 && isSignedBy(subject, each),
  )
}

/** Like `findIssuers`, but without roots, which clients take from their own store. */
export function findIntermediates(
  subject: X509Certificate,
  candidates: readonly X509Certificate[],
): readonly X509Certificate[] {
  return findIssuers(subject, candidates).filter((each) => !isSelfSigned(each))
}

export function isSelfSigned(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey)
}

function isSignedBy(subject: X509Certificate, issuer: X509Certificate): boolean {
  return subject.checkIssued(issuer) && subject.verify(issuer.publicKey)
}
