import { hmacSha256, isSameSecret } from '../../kernel/hash.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { parseRecordJson } from '../../kernel/json.ts'
import { parseAccountName, securityStamp, type AccountName, type SecurityStamp } from './ids.ts'
import type { SigningKey } from './state.ts'

// Tokens have the form of a JSON Web Token (RFC 7519), signed with HMAC-SHA-256. The token of a
// console session has a fourth part: a secret, which the signature covers too.

/** Maximum size of a credential. A token is about 200 bytes. */
export const CREDENTIAL_BYTES_MAX = 1_024

export interface Claims {
  readonly account: AccountName
  readonly stamp: SecurityStamp
  /** Wall-clock time at which the token expires. */
  readonly endsAt: Millis
  /** ID of the API key that the token was issued for. Undefined for a password login. */
  readonly keyId?: string | undefined
  /** ID of the browser session, which allows revocation. See `revoked-sessions.ts`. */
  readonly session?: string | undefined
  /**
   * A secret appended to the token of a web console session. The signature covers the secret, so
   * the token is invalid without it.
   */
  readonly secret?: string | undefined
}

/** Why a token was rejected. */
export type TokenError = 'invalid' | 'expired'

const BASE64 = { alphabet: 'base64url', omitPadding: true } as const
const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })
const headers = new WeakMap<SigningKey, string>()

export function signToken(
  { account, stamp, endsAt, keyId, session, secret }: Claims,
  key: SigningKey,
): string {
  const claims = { sub: account, exp: Math.floor(endsAt / 1_000), stamp, key: keyId, jti: session }
  const signed = `${headerOf(key)}.${encode(JSON.stringify(claims))}`
  const suffix = secret === undefined ? '' : `.${secret}`
  return `${signed}.${signatureOf(signed + suffix, key)}${suffix}`
}

/**
 * Splits a web console session token after its last dot. The first part is the cookie value, and
 * the second is the session secret.
 */
export function splitConsoleToken(token: string): readonly [cookie: string, secret: string] {
  const secretAt = token.lastIndexOf('.') + 1
  return [token.slice(0, secretAt), token.slice(secretAt)]
}

/**
 * Reverses `splitConsoleToken`. A cookie that does not end in a dot already holds a complete token
 * and is returned unchanged.
 */
export function joinConsoleToken(cookie: string, secret: string): string {
  return cookie.endsWith('.') ? cookie + secret : cookie
}

export function verifyToken(
  token: string,
  keys: readonly SigningKey[],
  now: Millis,
): Claims | TokenError {
  const [header = '', payload = '', signature = '', secret, ...more] = token.split('.')
  if (token.length > CREDENTIAL_BYTES_MAX || more.length > 0) return 'invalid'
  // The header must exactly match that of a known key, so the sender cannot choose the algorithm.
  const key = keys.find((candidate) => headerOf(candidate) === header)
  if (key === undefined) return 'invalid'
  const suffix = secret === undefined ? '' : `.${secret}`
  const expected = signatureOf(`${header}.${payload}${suffix}`, key)
  if (!isSameSecret(encoder.encode(expected), encoder.encode(signature))) return 'invalid'
  const claims = { ...claimsOf(payload), ...(secret === undefined ? {} : { secret }) }
  return claims.endsAt > now ? claims : 'expired'
}

/** Decodes a token's payload without validation, because a cluster member signed it. */
function claimsOf(payload: string): Claims {
  const text = decoder.decode(Uint8Array.fromBase64(payload, BASE64))
  const { sub, exp, stamp: mark, key, jti } = parseRecordJson(text)
  return {
    account: parseAccountName(String(sub)),
    stamp: securityStamp(String(mark)),
    endsAt: millis(Number(exp) * 1_000),
    ...(typeof key === 'string' ? { keyId: key } : {}),
    ...(typeof jti === 'string' ? { session: jti } : {}),
  }
}

function headerOf(key: SigningKey): string {
  return headers.getOrInsertComputed(key, ({ id }) =>
    encode(JSON.stringify({ alg: 'HS256', kid: id })),
  )
}

function signatureOf(signed: string, { secret }: SigningKey): string {
  return hmacSha256(secret, [signed]).toBase64(BASE64)
}

function encode(text: string): string {
  return encoder.encode(text).toBase64(BASE64)
}
