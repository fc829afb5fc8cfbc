import { parseCompactDuration } from './duration.ts'

/**
 * Parses a duration such as `90`, `1h30m` or `2W` to whole seconds, at most 2^32 − 1. Returns
 * undefined if it is invalid. The default syntax is that of zone files.
 */
export function parseSeconds(
  text: string,
  parse: typeof parseCompactDuration = parseCompactDuration,
): number | undefined {
  const seconds = (parse(text, 1_000) ?? Number.NaN) / 1_000
  return Number.isInteger(seconds) && seconds <= 0xffff_ffff ? seconds : undefined
}
