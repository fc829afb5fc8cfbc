import 'reflect-metadata'
import { createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
  type Extension,
} from '@peculiar/x509'

/** A certificate and its private key, both as PEM. */
export interface CertificateKeyPair {
  readonly cert: string
  readonly key: string
}

export interface CertificateSubject {
  /** The certificate's common name, which is the member name. */
  readonly name: string
  /** Addresses and host names at which peers reach the member, or from which it connects. */
  readonly hosts: readonly string[]
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const DAY_MS = 86_400_000
const AUTHORITY_DAYS = 7_300
const MEMBER_DAYS = 1_095
/** How far certificates are backdated, because the clocks of new hosts may be wrong. */
const BACKDATE_MS = DAY_MS

/** Creates a private key in PEM format. */
export function createKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: ALGORITHM.namedCurve })
  return privateKey.export({ format: 'pem', type: 'pkcs8' })
}

/** Creates a self-signed certificate authority for one cluster. */
export async function createAuthority(
  now: Date,
  key: string = createKey(),
): Promise<CertificateKeyPair> {
  const keys = await importKeys(key)
  const cert = await X509CertificateGenerator.createSelfSigned({
    // Members trust two CAs while one replaces the other, and look up an issuer by its name.
    name: [{ CN: [`Cairn cluster ${randomBytes(4).toString('hex')}`] }],
    ...validity(now, AUTHORITY_DAYS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { cert: pemOf(cert), key }
}

/** Issues a member certificate for a new key, valid for three years. */
export async function issueCertificate(
  authority: CertificateKeyPair,
  subject: CertificateSubject,
  now: Date,
): Promise<CertificateKeyPair> {
  const key = createKey()
  return { cert: await sign(authority, subject, key, validity(now, MEMBER_DAYS)), key }
}

/**
 * Issues a member certificate for an existing key. It is valid from the CA's first day, so other
 * members accept it even if this host's clock is far ahead.
 */
export function signCertificate(
  authority: CertificateKeyPair,
  subject: CertificateSubject,
  key: string,
  notAfter: Date,
): Promise<string> {
  const { notBefore } = new X509Certificate(authority.cert)
  return sign(authority, subject, key, { notBefore, notAfter })
}

/** Issues a member certificate for another host's public key, valid for three years. */
export function certifyPublicKey(
  authority: CertificateKeyPair,
  subject: CertificateSubject,
  publicKey: string,
  now: Date,
): Promise<string> {
  return signCertificate(authority, subject, publicKey, validity(now, MEMBER_DAYS).notAfter)
}

/** Returns a certificate that is valid as server and client for both peer and etcd connections. */
async function sign(
  authority: CertificateKeyPair,
  subject: CertificateSubject,
  key: string,
  period: ReturnType<typeof validity>,
): Promise<string> {
  const issuer = new X509Certificate(authority.cert)
  const publicKey = await importPublicKey(key)
  const cert = await X509CertificateGenerator.create({
    subject: [{ CN: [subject.name] }],
    issuer: issuer.subjectName,
    ...period,
    signingAlgorithm: ALGORITHM,
    publicKey,
    signingKey: (await importKeys(authority.key)).privateKey,
    extensions: [
      ...memberExtensions(subject),
      await SubjectKeyIdentifierExtension.create(publicKey),
      await AuthorityKeyIdentifierExtension.create(issuer),
    ],
  })
  return pemOf(cert)
}

function memberExtensions({ name, hosts }: CertificateSubject): readonly Extension[] {
  const names = [...new Set([...hosts, name, 'localhost', '127.0.0.1'])]
  return [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
    new SubjectAlternativeNameExtension(
      names.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
    ),
  ]
}

function validity(now: Date, days: number): { readonly notBefore: Date; readonly notAfter: Date } {
  const start = now.getTime()
  return { notBefore: new Date(start - BACKDATE_MS), notAfter: new Date(start + days * DAY_MS) }
}

function pemOf(cert: X509Certificate): string {
  return `${cert.toString('pem')}\n`
}

async function importKeys(pem: string): Promise<Record<'privateKey' | 'publicKey', CryptoKey>> {
  const pkcs8 = new Uint8Array(createPrivateKey(pem).export({ format: 'der', type: 'pkcs8' }))
  return {
    privateKey: await crypto.subtle.importKey('pkcs8', pkcs8, ALGORITHM, false, ['sign']),
    publicKey: await importPublicKey(pem),
  }
}

function importPublicKey(pem: string): Promise<CryptoKey> {
  const spki = new Uint8Array(createPublicKey(pem).export({ format: 'der', type: 'spki' }))
  return crypto.subtle.importKey('spki', spki, ALGORITHM, true, ['verify'])
}
