import { UNIT_NAMES } from '../../src/kernel/duration.ts'

// JSON Schema has no bounds for numbers inside strings, so these functions write bounds as regular
// expressions. They avoid lookarounds, which some editors' validators lack.

/** A duration has at most this many decimal places. */
const PLACES = 6
const SCALE = 10 ** PLACES

/** Matches a word in any case. */
export function anyCase(word: string): string {
  return word.replaceAll(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`)
}

/** Matches the integers from 0 to `max`, also with leading zeros. */
export function integerUpTo(max: number): string {
  const digits = String(max)
  const shorter = digits.length > 1 ? [`\\d{1,${digits.length - 1}}`] : []
  const smaller = smallerPrefixes(digits).map(([prefix, rest]) => prefix + `\\d{${rest}}`)
  return `0*${oneOf([...shorter, ...smaller, digits]).replaceAll('\\d{0}', '')}`
}

/**
 * Returns the keywords that limit a string to the durations from `minMs` to `maxMs`. In a sum such
 * as `1m30s`, they limit only each term. A bare number is in seconds, up to `secondsMax`.
 */
export function durationKeywords(minMs: number, maxMs: number, secondsMax: number): object {
  const term = (limitOf: (unitMs: number) => number): string =>
    oneOf(
      UNIT_NAMES.filter(([ms]) => limitOf(ms) >= 0).map(([ms, names]) => {
        return `${decimalUpTo(limitOf(ms))} ?${oneOf(names.split(' ').map(anyCase))}`
      }),
    )
  const allowed = (unitMs: number): number => Math.floor((maxMs * SCALE) / unitMs)
  const tooShort = (unitMs: number): number => Math.ceil((minMs * SCALE) / unitMs) - 1
  const sum = `(?:${term(allowed)} ?)+`
  const pattern = `^${oneOf([sum, decimalUpTo(secondsMax * SCALE)])}$`
  if (minMs === 0) return { pattern }
  const short = oneOf([term(tooShort), decimalUpTo(tooShort(1_000))])
  return { pattern, not: { type: 'string', pattern: `^${short}$` } }
}

/** Matches the decimal numbers from 0 to `millionths` / 1,000,000. */
function decimalUpTo(millionths: number): string {
  const whole = Math.floor(millionths / SCALE)
  const digits = String(millionths % SCALE).padStart(PLACES, '0')
  const smaller = smallerPrefixes(digits).map(([prefix]) => `${prefix}\\d*`)
  const truncated = Array.from(digits, (_, i) => digits.slice(0, i + 1))
  const top = `0*${whole}(?:\\.${oneOf([...smaller, ...truncated])})?`
  return whole === 0 ? top : oneOf([`${integerUpTo(whole - 1)}(?:\\.\\d+)?`, top])
}

/** Returns the prefixes that make a row of digits smaller, each with the number of digits left. */
function smallerPrefixes(digits: string): readonly (readonly [prefix: string, rest: number])[] {
  return Array.from(digits).flatMap((digit, i) => {
    const prefix = `${digits.slice(0, i)}[0-${Number(digit) - 1}]`
    return digit === '0' ? [] : [[prefix, digits.length - i - 1] as const]
  })
}

function oneOf(patterns: readonly string[]): string {
  return `(?:${patterns.join('|')})`
}
