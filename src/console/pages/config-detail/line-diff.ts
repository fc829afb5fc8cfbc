import { diff } from '@codemirror/merge'

/**
 * A diff hunk: lines `fromA` to `toA` of one text are replaced by `fromB` to `toB` of the other.
 * Ends are exclusive.
 */
export interface LineHunk {
  readonly fromA: number
  readonly toA: number
  readonly fromB: number
  readonly toB: number
}

/**
 * Limits on the effort of the diff algorithm. If one is exceeded, the diff is less precise instead
 * of minimal. `timeout` is in ms.
 */
const LIMITS = { scanLimit: 5_000, timeout: 200 }

/** Texts with more distinct lines than this are treated as a single hunk. */
const DISTINCT_LINES_MAX = 65_536

export function splitTextLines(text: string): readonly string[] {
  return text.split('\n')
}

/**
 * Compares two texts line by line and returns the hunks that differ. Each distinct line is encoded
 * as one character, so that a character-based diff algorithm can be used.
 */
export function diffLineHunks(a: readonly string[], b: readonly string[]): readonly LineHunk[] {
  const letters = new Map<string, string>()
  const letterOf = (line: string): string => {
    const letter = letters.get(line) ?? String.fromCharCode(letters.size)
    letters.set(line, letter)
    return letter
  }
  const textA = a.map(letterOf).join('')
  const textB = b.map(letterOf).join('')
  const all = { fromA: 0, toA: a.length, fromB: 0, toB: b.length }
  return letters.size > DISTINCT_LINES_MAX ? [all] : diff(textA, textB, LIMITS)
}
