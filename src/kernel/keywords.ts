/**
 * Parses a boolean in any case: `true`, `yes`, `on`, `t`, `y` or `1`, and their opposites. Also
 * accepts the booleans, 0 and 1 of JSON and TOML. Returns undefined for any other value.
 */
export function parseBoolean(value: unknown): boolean | undefined {
  if (typeof value === 'boolean') return value
  if (typeof value !== 'string' && typeof value !== 'number') return undefined
  if (/^(?:true|yes|on|t|y|1)$/i.test(String(value))) return true
  return /^(?:false|no|off|f|n|0)$/i.test(String(value)) ? false : undefined
}

/** Groups of keywords that mean the same. `0` is not `off`, because port 0 is any free port. */
const SYNONYMS: readonly (readonly string[])[] = [
  ['off', 'no', 'false'],
  ['yaml', 'yml'],
  ['html', 'htm'],
  ['text', 'txt'],
  ['warn', 'warning'],
]

/**
 * Returns the name that a value selects, in any case or by a synonym such as `yml`. Returns
 * undefined if it selects none.
 */
export function parseChoice<const T extends string>(
  value: unknown,
  names: readonly T[],
): T | undefined {
  if (typeof value !== 'string' && typeof value !== 'boolean') return undefined
  const word = String(value).toLowerCase()
  const synonyms = SYNONYMS.find((group) => group.includes(word)) ?? []
  return (
    names.find((name) => name.toLowerCase() === word) ??
    names.find((name) => synonyms.includes(name))
  )
}

/** Returns true if a value turns a feature off: `off`, `no` or `false`. */
export function isOff(value: unknown): boolean {
  return parseChoice(value, ['off']) !== undefined
}
