/** Longer strings are not interned, so the table holds at most 512 KiB of text. */
const LENGTH_MAX = 64
/** The table is emptied when it reaches this size. Frequent strings return at once. */
const ENTRIES_MAX = 4_096
/** V8 copies shorter substrings and concatenations instead of referring to their sources. */
const SLICE_LENGTH_MIN = 13

const table = new Map<string, string>()

/**
 * Returns an equal string that is shared with other recent callers, so that a text repeated in many
 * records is stored once. Returns a long string unchanged.
 */
export function intern(text: string): string {
  if (text.length > LENGTH_MAX) return text
  const shared = table.get(text)
  if (shared !== undefined) return shared
  if (table.size === ENTRIES_MAX) table.clear()
  const copy = detach(text)
  table.set(copy, copy)
  return copy
}

/** Returns an equal string that does not keep the larger string alive from which it was cut. */
export function detach(text: string): string {
  // Joining writes a new flat string, whereas `+` and `slice` refer to their operands.
  return text.length < SLICE_LENGTH_MIN ? text : [text.slice(0, 1), text.slice(1)].join('')
}
