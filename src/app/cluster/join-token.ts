import {
  createHash,
  createHmac,
  createPrivateKey,
  randomBytes,
  timingSafeEqual,
  X509Certificate,
} from 'node:crypto'
import type { CertificateKeyPair } from '../../adapters/certificates/authority.ts'
import { parseMemberName, type MemberName } from '../../core/cluster/ids.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import { asObjects, asString } from '../../kernel/json.ts'

const TOKENS_MAX = 100
/** How long an expired token is kept, so that its holder is told why it is refused. */
const EXPIRED_KEPT_MS = 86_400_000
const TOKEN = /^cairn1\.([a-z\d-]+)\.([\w-]{43})\.([\w-]{43})(\.witness)?$/

/** Admits one named member. Its text is `cairn1.NAME.PIN.SECRET`, or that and `.witness`. */
export interface JoinToken {
  readonly name: MemberName
  /** The SHA-256 hash of the CA certificate. */
  readonly pin: string
  readonly secret: string
  readonly isWitness: boolean
}

/** What etcd holds of a token. */
export interface StoredToken {
  readonly name: string
  /** In Unix ms. */
  readonly expiresAt: number
  /** An HMAC under the CA key, so that write access to etcd is not enough to create a token. */
  readonly digest: string
  /** The hash of the public key that first used the token. Empty if it is unused. */
  readonly usedBy: string
}

export function createToken(
  authority: CertificateKeyPair,
  name: string,
  expiresAt: number,
  isWitness = false,
): { readonly text: string; readonly stored: StoredToken } {
  const secret = randomBytes(32).toString('base64url')
  const digest = digestOf(authority, { name, expiresAt }, { secret, isWitness })
  const pin = pinOf(new X509Certificate(authority.cert))
  const text = `cairn1.${name}.${pin}.${secret}${isWitness ? '.witness' : ''}`
  return { text, stored: { name, expiresAt, digest, usedBy: '' } }
}

/** Parses a token. The error does not repeat the text, which may be a mistyped secret. */
export function parseToken(text: string): JoinToken {
  const [, name, pin = '', secret = '', role] = TOKEN.exec(text.trim()) ?? []
  const isWitness = role !== undefined
  if (name !== undefined) return { name: parseMemberName(name), pin, secret, isWitness }
  throw invalid('the token is incomplete or not from `cairn cluster token`')
}

export function pinOf(certificate: X509Certificate): string {
  return createHash('sha256').update(certificate.raw).digest('base64url')
}

/** Returns `tokens` with `added`, which replace the earlier tokens for the same names. */
export function withTokens(
  tokens: readonly StoredToken[],
  added: readonly StoredToken[],
  now: number,
): readonly StoredToken[] {
  const kept = tokens.filter(({ name, expiresAt }) => {
    return now < expiresAt + EXPIRED_KEPT_MS && !added.some((token) => token.name === name)
  })
  if (kept.length + added.length <= TOKENS_MAX) return [...kept, ...added]
  throw new CairnError('conflict', `a cluster keeps at most ${TOKENS_MAX} tokens`)
}

/** A host's claim to a token. `keyHash` identifies the key that the host has proved to hold. */
export interface TokenClaim {
  readonly name: string
  readonly secret: string
  readonly keyHash: string
  readonly isWitness?: boolean
}

/** Returns the stored token that a claim is valid for. Throws `permission_denied` otherwise. */
export function verifyToken(
  authority: CertificateKeyPair,
  tokens: readonly StoredToken[],
  claim: TokenClaim,
  now: number,
): StoredToken {
  const { name, keyHash } = claim
  const token = tokens.find((candidate) => candidate.name === name)
  if (token === undefined || !isSame(token.digest, digestOf(authority, token, claim))) {
    throw refusal('is unknown to this cluster, or a newer one has replaced it')
  }
  if (token.usedBy !== '' && token.usedBy !== keyHash) throw refusal('was used by another host')
  if (now >= token.expiresAt) throw refusal('has expired')
  return token
}

export function parseStoredTokens(json: unknown): readonly StoredToken[] {
  return asObjects(json).map(({ name, expiresAt, digest, usedBy }) => ({
    name: asString(name),
    expiresAt: typeof expiresAt === 'number' ? expiresAt : 0,
    digest: asString(digest),
    usedBy: asString(usedBy),
  }))
}

function refusal(reason: string): CairnError {
  const advice = 'create another with `cairn cluster token`'
  return new CairnError('permission_denied', `the token ${reason}; ${advice}`)
}

function digestOf(
  authority: CertificateKeyPair,
  { name, expiresAt }: Pick<StoredToken, 'name' | 'expiresAt'>,
  { secret, isWitness = false }: Pick<TokenClaim, 'secret' | 'isWitness'>,
): string {
  const { d = '' } = createPrivateKey(authority.key).export({ format: 'jwk' })
  // The digest covers the role, so no release accepts a witness's token for the CA key.
  const purpose = isWitness ? 'cairn witness token' : 'cairn join token'
  const text = JSON.stringify([purpose, name, expiresAt, secret])
  return createHmac('sha256', d).update(text).digest('base64url')
}

function isSame(a: string, b: string): boolean {
  const left = Buffer.from(a)
  const right = Buffer.from(b)
  return left.length === right.length && timingSafeEqual(left, right)
}
