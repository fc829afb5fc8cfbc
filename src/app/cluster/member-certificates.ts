import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFileSync, renameSync } from '../../adapters/files/owner-fs.ts'
import type { CertificateKeyPair } from '../../adapters/certificates/authority.ts'
import type { PeerIdentity } from '../../adapters/peers/identity.ts'
import { CairnError, systemErrorCode } from '../../kernel/errors.ts'
import { PUBLIC_FILE_MODE, writeOwnedFile } from '../owned-files.ts'
import type { MemberPaths } from './member-paths.ts'

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
const ALTERNATIVE_NAME = /(?:DNS|IP Address):([^,]+)/g

/** Returns the certificates in a PEM text, in order. Throws if one is malformed. */
export function parseCertificates(pem: string): readonly X509Certificate[] {
  return [...pem.matchAll(PEM_CERTIFICATE)].map(([text]) => new X509Certificate(text))
}

export function isIssuedBy(cert: string, ca: string): boolean {
  return new X509Certificate(cert).verify(new X509Certificate(ca).publicKey)
}

export function commonNameOf(certificate: X509Certificate): string {
  return certificate.subject.replace(/^CN=/, '')
}

/** Returns the host names and addresses that a certificate is valid for. */
export function hostsOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  return [...subjectAltName.matchAll(ALTERNATIVE_NAME)].map(([, host = '']) => host.toLowerCase())
}

/** Returns a file's text, or undefined if the file does not exist. */
export function readIfPresent(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined
    throw error
  }
}

export function readIdentity({ ca, cert, key }: MemberPaths): PeerIdentity {
  return {
    ca: readFileSync(ca, 'utf8'),
    cert: readFileSync(cert, 'utf8'),
    key: readFileSync(key, 'utf8'),
  }
}

/** Returns the CA in `bundle` that `key` belongs to. Returns undefined if there is none. */
export function findAuthority(
  bundle: string,
  key: string | undefined,
): CertificateKeyPair | undefined {
  if (key === undefined) return undefined
  try {
    const privateKey = createPrivateKey(key)
    const ca = parseCertificates(bundle).find((candidate) => candidate.checkPrivateKey(privateKey))
    return ca?.ca === true ? { cert: ca.toString(), key } : undefined
  } catch {
    // A damaged key counts as missing, so the server fetches it again.
    return undefined
  }
}

/**
 * Returns the CA that issued this member's certificate, with its key. Returns undefined unless
 * `key`, by default the one that this member holds, is that key.
 */
export function readMemberAuthority(
  paths: MemberPaths,
  key: string | undefined = readIfPresent(paths.caKey),
): CertificateKeyPair | undefined {
  const authority = findAuthority(readIfPresent(paths.ca) ?? '', key)
  const cert = readIfPresent(paths.cert)
  return authority && cert !== undefined && isIssuedBy(cert, authority.cert) ? authority : undefined
}

/** The way to give the CA key to a member that lacks it. */
const MISSING_CA_KEY_ADVICE: string =
  'run `cairn cluster share-ca` on the host that ran `cairn cluster init`, or ' +
  '`cairn cluster replace-ca` if that host is lost'

export function missingCaKey(): CairnError {
  return new CairnError('not_found', `this member lacks the CA key: ${MISSING_CA_KEY_ADVICE}`)
}

export function isReplacingCa(paths: MemberPaths): boolean {
  const count = parseCertificates(readIfPresent(paths.ca) ?? '').length
  return count > 1 || existsSync(paths.restartMarker)
}

/** Throws `conflict` while the CA is being replaced, because a new member would trust only one. */
export function requireSettledCa(paths: MemberPaths): void {
  if (!isReplacingCa(paths)) return
  const advice = 'first complete that with `cairn cluster replace-ca --finish`'
  throw new CairnError('conflict', `the CA is being replaced; ${advice}`)
}

/**
 * Renews this member's certificate if less than a third of `lifetimeMs` remains. Returns the new
 * expiry, or undefined if no renewal is due. Throws `not_found` without the CA key.
 *
 * The key stays the same, so one rename completes the renewal. etcd reads both files at each
 * handshake, and would fail while only one of them is replaced.
 */
export async function renewCertificate(
  paths: MemberPaths,
  lifetimeMs: number,
  now: number,
): Promise<Date | undefined> {
  const { cert, key } = readIdentity(paths)
  const current = new X509Certificate(cert)
  if (current.validToDate.getTime() - now > lifetimeMs / 3) return undefined
  const authority = readMemberAuthority(paths)
  if (authority === undefined) throw missingCaKey()
  const { signCertificate } = await import('../../adapters/certificates/authority.ts')
  const subject = { name: commonNameOf(current), hosts: hostsOf(current) }
  const expiry = new Date(now + lifetimeMs)
  const renewed = await signCertificate(authority, subject, key, expiry)
  // A command may have replaced the files meanwhile.
  if (readIfPresent(paths.key) !== key) return undefined
  writeOwnedFile(paths.cert, renewed, PUBLIC_FILE_MODE)
  return expiry
}

/** Replaces this member's keys and certificate with those that were prepared for the new CA. */
export function switchToNextCertificate(paths: MemberPaths): void {
  renameIfPresent(paths.nextCaKey, paths.caKey)
  renameIfPresent(paths.nextKey, paths.key)
  renameIfPresent(paths.nextCert, paths.cert)
}

/** Completes a `switchToNextCertificate` that was interrupted between the key and certificate. */
export function completeSwitch(paths: MemberPaths): void {
  if (!existsSync(paths.nextKey)) renameIfPresent(paths.nextCert, paths.cert)
}

function renameIfPresent(from: string, to: string): void {
  try {
    renameSync(from, to)
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error
  }
}
