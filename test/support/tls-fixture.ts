import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  createAuthority,
  issueCertificate,
  type CertificateKeyPair,
} from '../../src/adapters/certificates/authority.ts'

const YEAR_MS = 365 * 86_400_000
export const CA: CertificateKeyPair = await createAuthority(new Date())

/** Issues a certificate that is valid for three years, starting `years` from now. */
export function issue(
  name: string,
  years: number = 0,
  ca: CertificateKeyPair = CA,
): Promise<CertificateKeyPair> {
  return issueCertificate(ca, { name, hosts: [] }, new Date(Date.now() + years * YEAR_MS))
}

/** Writes each text to a file named after its key. */
export function writeFiles(folder: string, files: object): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), String(text))
}

export const GOOD: CertificateKeyPair = await issue('a')
export const EXPIRED: CertificateKeyPair = await issue('a', -4)
const RENEWED = await issue('a')
const { privateKey } = generateKeyPairSync('ed25519')
const PKCS8 = { type: 'pkcs8', format: 'pem' } as const
const encrypted = privateKey.export({ ...PKCS8, cipher: 'aes-128-cbc', passphrase: 'secret' })

/** What a failed renewal can leave in place of `GOOD`, and the cause that must be named. */
export const BAD_RENEWALS: readonly (readonly [string, Partial<CertificateKeyPair>, RegExp])[] = [
  ['an empty certificate', { cert: '' }, /cert is empty/],
  ['an empty key', { key: '\n' }, /key is empty/],
  ['an error page', { cert: '<h1>502</h1>' }, /cert has no PEM certificate/],
  ['a truncated certificate', { cert: GOOD.cert.slice(0, 200) }, /certificate 1 is truncated/],
  ['a truncated chain', { cert: GOOD.cert + CA.cert.slice(0, 200) }, /cert/],
  ['a truncated key', { key: GOOD.key.slice(0, 80) }, /no complete PEM private key/],
  ['an encrypted key', { key: encrypted }, /key is encrypted/],
  ['the key of the next certificate', { key: RENEWED.key }, /key does not match/],
  ['a key of another algorithm', { key: privateKey.export(PKCS8) }, /key does not match/],
  ['an expired certificate', EXPIRED, /cert expired at/],
  ['a certificate that is not yet valid', await issue('a', 1), /cert is not valid before/],
]
