/** The length of each unit in ms, with its names. Months and years have no fixed length. */
export const UNIT_NAMES: readonly (readonly [ms: number, names: string])[] = [
  [1, 'ms msec msecs millis millisecond milliseconds'],
  [1_000, 's sec secs second seconds'],
  [60_000, 'm min mins minute minutes'],
  [3_600_000, 'h hr hrs hour hours'],
  [86_400_000, 'd day days'],
  [604_800_000, 'w week weeks'],
]

const UNITS: ReadonlyMap<string, number> = new Map(
  UNIT_NAMES.flatMap(([ms, names]) => names.split(' ').map((name) => [name, ms] as const)),
)

const NUMBER = /^(\d+)(?:\.(\d{1,6}))?$/
const TERMS = /(\d+)(?:\.(\d{1,6}))? ?([a-z]+)(?: (?=\d))?/giy

/**
 * Parses a duration such as `500ms`, `5 s`, `1.5h`, `1h30m` or `2 weeks` into whole ms. A bare
 * number is multiplied by `defaultUnitMs`, and is invalid without it. Returns undefined for invalid
 * input, including `1h30`, where the last unit was probably forgotten.
 */
export function parseDuration(
  text: string,
  defaultUnitMs: number = Number.NaN,
): number | undefined {
  const bare = NUMBER.exec(text)
  if (bare !== null) return toMs(bare, defaultUnitMs)
  let total = 0
  let length = 0
  for (const term of text.matchAll(TERMS)) {
    const ms = toMs(term, UNITS.get(term[3]?.toLowerCase() ?? '') ?? Number.NaN)
    if (ms === undefined) return undefined
    total += ms
    length += term[0].length
  }
  return length > 0 && length === text.length ? total : undefined
}

/** Scales the fraction as an integer, because `1.1 * 1000` is not exact. */
function toMs([, whole, fraction = '']: RegExpExecArray, unitMs: number): number | undefined {
  const fractionMs = (Number(fraction) * unitMs) / 10 ** fraction.length
  return Number.isInteger(fractionMs) ? Number(whole) * unitMs + fractionMs : undefined
}

/**
 * Parses only the compact spellings of a duration, such as `90` or `1h30m`. Formats that other
 * software also reads, such as zone files, allow no fractions, spaces or long unit names.
 */
export function parseCompactDuration(text: string, defaultUnitMs: number): number | undefined {
  return /[ .]|(?!ms)[a-z]{2}/i.test(text) ? undefined : parseDuration(text, defaultUnitMs)
}
