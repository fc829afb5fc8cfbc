import { diffLineHunks, splitTextLines, type LineHunk } from './line-diff.ts'

/** A section of a three-way merge: either merged lines or a conflict. */
export type MergeSection =
  | { readonly same: readonly string[] }
  | { readonly mine: readonly string[]; readonly theirs: readonly string[] }

/**
 * One changed range of lines in a three-way merge. `isMine` is true if it comes from the user's
 * draft, and false if it comes from the concurrent edit.
 */
interface SideHunk {
  readonly change: LineHunk
  readonly isMine: boolean
}

/**
 * Performs a three-way merge. Lines that both sides changed differently become conflicts for the
 * user to resolve.
 */
export function mergeThreeWay(base: string, mine: string, theirs: string): readonly MergeSection[] {
  const lines = splitTextLines(base)
  const my = splitTextLines(mine)
  const their = splitTextLines(theirs)
  const parts: MergeSection[] = []
  let at = 0
  for (const group of groupOverlapping(hunksOf(lines, my, true), hunksOf(lines, their, false))) {
    const from = Math.min(...group.map(({ change }) => change.fromA))
    const to = Math.max(...group.map(({ change }) => change.toA))
    parts.push({ same: lines.slice(at, from) })
    const mySide = sideOf(my, group, true, from, to)
    const theirSide = sideOf(their, group, false, from, to)
    parts.push(sectionOf(mySide, theirSide))
    at = to
  }
  parts.push({ same: lines.slice(at) })
  return parts
}

/** Returns the merged text, or undefined if conflicts remain. */
export function mergedTextOf(parts: readonly MergeSection[]): string | undefined {
  const lines: string[] = []
  for (const part of parts) {
    if (!('same' in part)) return undefined
    lines.push(...part.same)
  }
  return lines.join('\n')
}

function hunksOf(
  base: readonly string[],
  text: readonly string[],
  isMine: boolean,
): readonly SideHunk[] {
  return diffLineHunks(base, text).map((change) => ({ change, isMine }))
}

/** Groups hunks that touch the same base lines. Merely adjacent hunks stay separate. */
function groupOverlapping(
  mine: readonly SideHunk[],
  theirs: readonly SideHunk[],
): readonly (readonly SideHunk[])[] {
  const groups: SideHunk[][] = []
  let from = -1
  let to = -1
  const inOrder = [...mine, ...theirs].toSorted(
    ({ change: a }, { change: b }) => a.fromA - b.fromA || a.toA - b.toA,
  )
  for (const step of inOrder) {
    const { fromA, toA } = step.change
    const group = groups.at(-1)
    if (group !== undefined && (fromA < to || fromA === from)) group.push(step)
    else {
      groups.push([step])
      from = fromA
    }
    to = Math.max(to, toA)
  }
  return groups
}

/**
 * Returns one side's version of the base lines `from` to `to` in a three-way merge. `isMine`
 * selects the user's draft or the concurrent edit, and `text` holds that side's lines. Returns
 * undefined if that side did not change the range.
 */
function sideOf(
  text: readonly string[],
  group: readonly SideHunk[],
  isMine: boolean,
  from: number,
  to: number,
): readonly string[] | undefined {
  const own = group.filter((step) => step.isMine === isMine).map(({ change }) => change)
  const first = own[0]
  const last = own.at(-1)
  if (first === undefined || last === undefined) return undefined
  return text.slice(first.fromB - (first.fromA - from), last.toB + (to - last.toA))
}

function sectionOf(
  mine: readonly string[] | undefined,
  theirs: readonly string[] | undefined,
): MergeSection {
  if (mine === undefined || theirs === undefined) return { same: mine ?? theirs ?? [] }
  return mine.join('\n') === theirs.join('\n') ? { same: mine } : { mine, theirs }
}
