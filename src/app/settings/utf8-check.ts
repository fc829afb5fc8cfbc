/** The character that Node substitutes for invalid UTF-8, such as in a file saved as Latin-1. */
const REPLACEMENT = '\uFFFD'

/** Returns true if a string, or any part of a list or table, was decoded from invalid UTF-8. */
export function hasInvalidUtf8(value: unknown): boolean {
  if (typeof value === 'string') return value.includes(REPLACEMENT)
  if (typeof value !== 'object' || value === null) return false
  return Object.entries(value).some((entry) => entry.some(hasInvalidUtf8))
}

/** Returns true if a whole file appears to use another encoding, such as UTF-16 from Windows. */
export function isOtherEncoding(text: string): boolean {
  return text.startsWith(REPLACEMENT) || text.includes('\0')
}

/** Returns true if a secret was not UTF-8. UTF-16 without a byte order mark shows only as NULs. */
export function isGarbled(secret: string): boolean {
  return hasInvalidUtf8(secret) || secret.includes('\0')
}
