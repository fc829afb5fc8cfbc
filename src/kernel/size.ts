/**
 * Parses a size such as `512B`, `1GB`, `512M`, `512Mi` or `1.5 GiB` into bytes, rounded down. Units
 * with an `i` are powers of 1024, and the others are powers of 1000. Returns undefined for invalid
 * input, including a number other than 0 without a unit.
 */
export function parseSize(text: string): number | undefined {
  if (text === '0') return 0
  const match = /^(\d{1,12})(?:\.(\d{1,6}))? ?(?:([kmgt])(i?)b?|b|bytes?)$/i.exec(text)
  if (match === null) return undefined
  const [, whole = '', fraction = '', prefix = ' ', binary = ''] = match
  const unit = (binary === '' ? 1_000n : 1_024n) ** BigInt(' kmgt'.indexOf(prefix.toLowerCase()))
  const bytes = Number((BigInt(whole + fraction) * unit) / 10n ** BigInt(fraction.length))
  return Number.isSafeInteger(bytes) ? bytes : undefined
}
