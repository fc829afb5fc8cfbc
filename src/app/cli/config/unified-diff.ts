import { structuredPatch, type StructuredPatchHunk } from 'diff'

/** The time of a comparison grows with the square of the number of changed lines. */
const OPTIONS = { context: 3, maxEditLength: 2_000 }

/**
 * Returns the hunks of a unified diff, or '' if the texts differ at most in their line ends. With
 * too many changes, one hunk replaces the whole text.
 */
export function formatHunks(before: string, after: string): string {
  const from = before.replaceAll('\r\n', '\n')
  const to = after.replaceAll('\r\n', '\n')
  const hunks = structuredPatch('', '', from, to, undefined, undefined, OPTIONS)?.hunks
  return (hunks ?? [replaceWhole(from, to)]).map(formatHunk).join('')
}

/** Returns `LF`, `CRLF` or `mixed`, or undefined if the text has no line end. */
export function describeLineEnds(text: string): string | undefined {
  const hasLf = /(?<!\r)\n/.test(text)
  if (text.includes('\r\n')) return hasLf ? 'mixed' : 'CRLF'
  return hasLf ? 'LF' : undefined
}

function replaceWhole(from: string, to: string): StructuredPatchHunk {
  const removed = markLines('-', from)
  const added = markLines('+', to)
  const lines = [...removed.blocks, ...added.blocks]
  return { oldStart: 1, oldLines: removed.count, newStart: 1, newLines: added.count, lines }
}

function markLines(sign: string, text: string): { count: number; blocks: readonly string[] } {
  if (text === '') return { count: 0, blocks: [] }
  const lines = text.replace(/\n$/, '').split('\n')
  const end = text.endsWith('\n') ? [] : ['\\ No newline at end of file']
  return { count: lines.length, blocks: [sign + lines.join(`\n${sign}`), ...end] }
}

function formatHunk(hunk: StructuredPatchHunk): string {
  const from = formatRange(hunk.oldStart, hunk.oldLines)
  return `@@ -${from} +${formatRange(hunk.newStart, hunk.newLines)} @@\n${hunk.lines.join('\n')}\n`
}

/** An empty range is numbered by the line before it. */
function formatRange(start: number, count: number): string {
  return `${count === 0 ? start - 1 : start},${count}`
}
