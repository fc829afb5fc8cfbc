import { presentableDiff } from '@codemirror/merge'
import { diffLineHunks, splitTextLines, type LineHunk } from './line-diff.ts'

/** A character range within a line; `to` is exclusive. */
export interface CharRange {
  readonly from: number
  readonly to: number
}

/**
 * One row of a diff. `a` and `b` are the zero-based line numbers in the old and the new text. `a`
 * is undefined for an added line and `b` for a removed line.
 */
export interface DiffRow {
  readonly kind: 'same' | 'changed' | 'gone' | 'come'
  readonly a: number | undefined
  readonly b: number | undefined
  /** The changed character ranges in the old line. `marksB` holds those in the new line. */
  readonly marksA: readonly CharRange[]
  readonly marksB: readonly CharRange[]
}

export interface TextDiff {
  readonly rows: readonly DiffRow[]
  readonly changes: number
  readonly added: number
  readonly removed: number
  readonly changed: number
}

const NO_MARKS = { marksA: [], marksB: [] } as const
/** How many lines ahead to search for a modified version of a removed line. */
const LOOKAHEAD_LINES = 40
const LONG_LINE = 40

export function diffTexts(before: string, after: string): TextDiff {
  // Omit the empty line after the final newline unless only one of the texts has it.
  const isEnded = [before, after].every((text) => text === '' || text.endsWith('\n'))
  const end = isEnded ? -1 : undefined
  const linesOf = (text: string): readonly string[] =>
    text === '' ? [] : splitTextLines(text).slice(0, end)
  const a = linesOf(before)
  const b = linesOf(after)
  const changes = diffLineHunks(a, b)
  const rows: DiffRow[] = []
  let atA = 0
  let atB = 0
  const addUnchanged = (until: number): void => {
    while (atA < until) rows.push({ kind: 'same', a: atA++, b: atB++, ...NO_MARKS })
  }
  for (const change of changes) {
    addUnchanged(change.fromA)
    rows.push(...pairLines(a, b, change))
    atA = change.toA
    atB = change.toB
  }
  addUnchanged(a.length)
  const count = (kind: DiffRow['kind']): number => rows.filter((row) => row.kind === kind).length
  return {
    rows,
    changes: changes.length,
    added: count('come'),
    removed: count('gone'),
    changed: count('changed'),
  }
}

/** Builds the rows of one hunk, pairing similar old and new lines. */
function pairLines(
  a: readonly string[],
  b: readonly string[],
  change: LineHunk,
): readonly DiffRow[] {
  const rows: DiffRow[] = []
  let atB = change.fromB
  const addInserted = (until: number): void => {
    while (atB < until) rows.push({ kind: 'come', a: undefined, b: atB++, ...NO_MARKS })
  }
  for (let atA = change.fromA; atA < change.toA; atA++) {
    const line = a[atA] ?? ''
    const near = b.slice(atB, Math.min(change.toB, atB + LOOKAHEAD_LINES))
    const offset = near.findIndex((other) => isSimilar(line, other))
    if (offset === -1) {
      rows.push({ kind: 'gone', a: atA, b: undefined, ...NO_MARKS })
      continue
    }
    addInserted(atB + offset)
    rows.push(changedRow(line, atA, b[atB] ?? '', atB))
    atB++
  }
  addInserted(change.toB)
  return rows
}

function changedRow(before: string, a: number, after: string, b: number): DiffRow {
  // A hunk may contain unchanged lines between its changes.
  if (before === after) return { kind: 'same', a, b, ...NO_MARKS }
  const inside = presentableDiff(before, after)
  return {
    kind: 'changed',
    a,
    b,
    marksA: inside.map(({ fromA, toA }) => expandToWords(before, fromA, toA)),
    marksB: inside.map(({ fromB, toB }) => expandToWords(after, fromB, toB)),
  }
}

/**
 * Widens a changed character range to whole words. For example, when `20` becomes `40`, the diff
 * highlights both numbers instead of only their first digits.
 */
function expandToWords(line: string, from: number, to: number): CharRange {
  if (from === to) return { from, to }
  const before = /\w*$/.exec(line.slice(0, from))?.[0].length ?? 0
  const after = /^\w*/.exec(line.slice(to))?.[0].length ?? 0
  return {
    from: /\w/.test(line[from] ?? '') ? from - before : from,
    to: /\w/.test(line[to - 1] ?? '') ? to + after : to,
  }
}

/**
 * Returns true if two lines are similar enough to be shown as one modified line. Their common
 * prefix and suffix together must cover at least half of the longer line, or the words that they
 * share must.
 */
function isSimilar(first: string, second: string): boolean {
  const a = first.trim()
  const b = second.trim()
  if (a === b) return true
  const short = Math.min(a.length, b.length)
  let start = 0
  while (start < short && a[start] === b[start]) start++
  let end = 0
  while (end < short - start && a.at(-1 - end) === b.at(-1 - end)) end++
  const longest = Math.max(a.length, b.length)
  if ((start + end) * 2 >= longest) return true
  // A long line, such as a JDBC URL, may have changed near both of its ends.
  return short >= LONG_LINE && sharedLength(a, b) * 2 >= longest
}

function sharedLength(a: string, b: string): number {
  const words = new Set(a.match(/\w+/g))
  return (b.match(/\w+/g) ?? []).filter((word) => words.has(word)).join('').length
}
