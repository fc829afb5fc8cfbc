import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import { CairnError, invalid, errorMessage } from '../../kernel/errors.ts'
import { findIssuers, isSelfSigned } from './chain.ts'

/**
 * The path of a PEM file and the name of the setting that specifies it, such as `http.tls_cert`.
 * Error messages quote both.
 */
export interface PemFile {
  readonly setting: string
  readonly path: string
}

export interface Certificates {
  readonly pem: string
  readonly certificates: readonly [X509Certificate, ...X509Certificate[]]
  /**
   * A problem that does not prevent loading the file, such as an expired certificate. At startup it
   * causes a warning; on reload the new file is rejected.
   */
  readonly defect: string | undefined
}

/** A certificate chain, leaf first, and the private key of the leaf. */
export interface KeyPair extends Certificates {
  readonly key: string
}

/**
 * Maps the name of each certificate setting, such as `http.tls_cert`, to the certificate's expiry
 * time in Unix seconds.
 */
export type CertificateExpiries = Readonly<Record<string, number>>

/**
 * Matches one PEM certificate block. Also matches a block without its END line, so that a
 * half-written file is detected.
 */
const CERTIFICATE = /-----BEGIN [A-Z\d ]*CERTIFICATE-----[^-]*(?:-----END [A-Z\d ]*-----)?/g

const CONVERSION_ADVICE = 'if the file is DER, PFX, P7B or UTF-16, convert it to PEM first'

type TextReader = (path: string, encoding: 'utf8') => string

/** Reads a certificate chain and its key. Throws `invalid_argument` if TLS cannot use them. */
export function readKeyPair(certFile: PemFile, keyFile: PemFile, read?: TextReader): KeyPair {
  const pem = readPem(certFile, read)
  const key = readPem(keyFile, read)
  const chain = parseCertificates(certFile, pem)
  const [leaf] = chain.certificates
  const both = `${label(certFile)} and ${label(keyFile)}`
  // createSecureContext accepts a key of another algorithm, and then every handshake fails.
  if (!leaf.checkPrivateKey(parseKey(keyFile, key))) {
    throw invalid(`${both} are not a pair: the key does not match the first certificate`)
  }
  try {
    createSecureContext({ cert: pem, key })
  } catch (cause) {
    const message = /-----[ \t]*-----BEGIN/.test(pem)
      ? `${label(certFile)} has an END and a BEGIN marker on one line; add a line end between them`
      : `${both}: ${errorMessage(cause)}`
    throw new CairnError('invalid_argument', message, { cause })
  }
  return { ...chain, key, defect: chain.defect ?? validityDefect(certFile, [leaf]) }
}

/** Reads CA certificates. Throws `invalid_argument` if the file has none. */
export function readAuthorities(file: PemFile, read?: TextReader): Certificates {
  const bundle = parseCertificates(file, readPem(file, read))
  return { ...bundle, defect: bundle.defect ?? validityDefect(file, bundle.certificates) }
}

/**
 * Returns an error message if every certificate is expired or not yet valid. Returns undefined if
 * at least one is valid now.
 */
export function validityDefect(
  file: PemFile,
  certificates: readonly X509Certificate[],
): string | undefined {
  const now = new Date()
  const defects = certificates.map(({ validFromDate: from, validToDate: to }) => {
    if (to < now) return `${label(file)} expired at ${to.toISOString()}; renew it`
    if (from <= now) return undefined
    return `${label(file)} is not valid before ${from.toISOString()}; check the clock`
  })
  return defects.includes(undefined) ? undefined : defects[0]
}

/** Returns the end of the validity period in Unix seconds. */
export function expiryTime({ validToDate }: X509Certificate): number {
  return Math.floor(validToDate.getTime() / 1_000)
}

/** Returns when a chain's leaf or the leaf's intermediate expires, in Unix seconds. */
export function chainExpiryTime({ certificates }: Certificates): number {
  const [leaf] = certificates
  const issuers = findIssuers(leaf, certificates)
  if (issuers.length === 0 || issuers.some(isSelfSigned)) return expiryTime(leaf)
  return Math.min(expiryTime(leaf), Math.max(...issuers.map(expiryTime)))
}

function label({ setting, path }: PemFile): string {
  return `${setting} ${path}`
}

function readPem(file: PemFile, read: TextReader = readFileSync): string {
  let text: string
  try {
    text = read(file.path, 'utf8')
  } catch (cause) {
    throw new CairnError('invalid_argument', `${file.setting}: ${errorMessage(cause)}`, { cause })
  }
  if (text.trim() === '') throw invalid(`${label(file)} is empty`)
  return text
}

function parseCertificates(file: PemFile, pem: string): Certificates {
  const parsed: X509Certificate[] = []
  let defect: string | undefined
  for (const [block] of pem.matchAll(CERTIFICATE)) {
    try {
      parsed.push(new X509Certificate(block))
    } catch {
      // OpenSSL ignores the rest of the file, too.
      defect = `${label(file)}: certificate ${parsed.length + 1} is truncated or damaged`
      break
    }
  }
  const [first, ...rest] = parsed
  if (first === undefined)
    throw invalid(defect ?? `${label(file)} has no PEM certificate; ${CONVERSION_ADVICE}`)
  return { pem, certificates: [first, ...rest], defect }
}

function parseKey(file: PemFile, pem: string): KeyObject {
  try {
    return createPrivateKey(pem)
  } catch (cause) {
    const message = pem.includes('ENCRYPTED')
      ? `${label(file)} is encrypted; remove the passphrase with \`openssl pkey\``
      : `${label(file)} has no complete PEM private key; ${CONVERSION_ADVICE}`
    throw new CairnError('invalid_argument', message, { cause })
  }
}
