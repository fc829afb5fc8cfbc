/** Longer strings are not interned, so the table holds at most 512 KiB of text. */
const LENGTH_MAX = 64
const SLOTS = 4_096
/** V8 copies shorter substrings and concatenations instead of referring to their sources. */
const SLICE_LENGTH_MIN = 13
/** Only the ends of a string are hashed. A collision merely loses some sharing. */
const HASHED_PER_END = 4

/** A direct-mapped cache: a new string replaces the one in its slot. */
const table = Array.from({ length: SLOTS }, () => '')

/**
 * Returns an equal string that is shared with other recent callers, so that a text repeated in many
 * records is stored once. Returns a long string unchanged.
 */
export function intern(text: string): string {
  const { length } = text
  if (length > LENGTH_MAX) return text
  let hash = length
  for (let i = Math.min(length, HASHED_PER_END) - 1; i >= 0; i--) {
    const ends = (text.charCodeAt(i) << 8) ^ text.charCodeAt(length - 1 - i)
    hash = Math.imul(hash ^ ends, 0x9e37_79b1)
  }
  const slot = (hash >>> 16) % SLOTS
  const shared = table[slot]
  return shared === text ? shared : (table[slot] = detach(text))
}

/** Returns an equal string that does not keep the larger string alive from which it was cut. */
export function detach(text: string): string {
  // Joining writes a new flat string, whereas `+` and `slice` refer to their operands.
  return text.length < SLICE_LENGTH_MIN ? text : [text.slice(0, 1), text.slice(1)].join('')
}
