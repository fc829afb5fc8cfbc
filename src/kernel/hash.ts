import { createHmac, hash, timingSafeEqual } from 'node:crypto'

/**
 * Returns the SHA-256 digest of `data`. Core code may use `node:crypto` only for pure functions
 * such as hashing.
 */
export function sha256(data: string | Uint8Array): Uint8Array {
  return hash('sha256', data, 'buffer')
}

/**
 * Returns the MD5 of a UTF-8 string in lowercase hex. For identifying content, not for security.
 */
export function md5(text: string): string {
  return hash('md5', text, 'hex')
}

/** Returns the HMAC-SHA-256 (RFC 2104) of the concatenated parts. */
export function hmacSha256(key: Uint8Array, parts: readonly (string | Uint8Array)[]): Uint8Array {
  return computeHmac('sha256', key, parts)
}

export function computeHmac(
  algorithm: string,
  key: Uint8Array,
  parts: readonly (string | Uint8Array)[],
): Uint8Array {
  const hmac = createHmac(algorithm, key)
  for (const part of parts) hmac.update(part)
  return hmac.digest()
}

/** Compares two byte arrays in constant time. */
export function isSameSecret(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && timingSafeEqual(a, b)
}
