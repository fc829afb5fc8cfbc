import { diff } from 'node:util'

const CONTEXT_LINES = 3
const SIGNS = { '1': '-', '-1': '+', '0': ' ' } as const

interface DiffLine {
  readonly sign: string
  readonly text: string
  /** The number of preceding lines in the old and the new text. */
  readonly offsets: readonly [number, number]
}

/** Returns the hunks of a unified diff, or '' if the texts are equal. */
export function formatHunks(before: string, after: string): string {
  let [from, to] = [0, 0]
  const lines = diff(splitLines(before), splitLines(after)).map(([side, text]): DiffLine => {
    return { sign: SIGNS[side], text, offsets: [side < 0 ? from : from++, side > 0 ? to : to++] }
  })
  const ranges: { start: number; end: number }[] = []
  for (const [i, { sign }] of lines.entries()) {
    if (sign === ' ') continue
    const [start, end, last] = [
      Math.max(0, i - CONTEXT_LINES),
      i + 1 + CONTEXT_LINES,
      ranges.at(-1),
    ]
    if (last !== undefined && start <= last.end) last.end = end
    else ranges.push({ start, end })
  }
  return ranges.map(({ start, end }) => formatHunk(lines.slice(start, end))).join('')
}

function splitLines(text: string): string[] {
  return text === '' ? [] : text.split(/(?<=\n)/)
}

function formatHunk(lines: readonly DiffLine[]): string {
  const [from, to] = ['+', '-'].map((otherSign, side) => {
    const { length } = lines.filter(({ sign }) => sign !== otherSign)
    return `${(lines[0]?.offsets[side] ?? 0) + Math.min(1, length)},${length}`
  })
  const body = lines.map(({ sign, text }) => {
    return sign + text + (text.endsWith('\n') ? '' : '\n\\ No newline at end of file\n')
  })
  return `@@ -${from} +${to} @@\n${body.join('')}`
}
