import { styleText } from 'node:util'
import { withoutDefaultGroup } from '../../kernel/default-group.ts'

export interface Screen {
  /** The number of columns, which is infinite in a pipe. */
  readonly width: number
  readonly hasColor: boolean
  /** Wall-clock ms. */
  readonly now: number
}

/** Returns the terminal of standard output, or undefined in a pipe. */
export function findTerminal(): Screen | undefined {
  const { stdout } = process
  if (!stdout.isTTY) return undefined
  return { width: stdout.columns || Infinity, hasColor: stdout.hasColors(), now: Date.now() }
}

const STATUS_COLORS = [
  ['green', /^(?:ok|healthy|yes)\b/],
  ['red', /^(?:error|down|unhealthy|failing)\b/],
  ['yellow', /^/],
] as const

export function paint(status: string, text: string, { hasColor }: Screen): string {
  const [color] = STATUS_COLORS.find(([, pattern]) => pattern.test(status)) ?? []
  return hasColor && color !== undefined ? styleText(color, text, { validateStream: false }) : text
}

export function formatAge(ms: number): string {
  if (Number.isNaN(ms)) return '-'
  const seconds = Math.max(0, Math.floor(ms / 1_000))
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`
  const hours = Math.floor(seconds / 3_600)
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} d`
}

/** A timestamp that is a word of its own: no part of a name or `KEY=VALUE`, and no flag's value. */
const TIMESTAMP = /(?<![^\s(]|--\w+ )(?:(?:at|by) )?(\d{4}-\d\d-\d\dT[\d:.]+Z)(?=[.,:;)]*(?:\s|$))/g

/** Omits the default group from service names. Changes nothing in a pipe. */
export function omitDefaultGroup(
  text: string,
  screen: Screen | undefined = findTerminal(),
): string {
  return screen === undefined ? text : withoutDefaultGroup(text)
}

/** Replaces timestamps with ages and omits the default group. Changes nothing in a pipe. */
export function humanize(text: string, screen: Screen | undefined = findTerminal()): string {
  if (screen === undefined) return text
  return omitDefaultGroup(text, screen)
    .replaceAll(TIMESTAMP, (_, time: string) => {
      const ms = screen.now - Date.parse(time)
      return ms < 0 ? `in ${formatAge(999 - ms)}` : `${formatAge(ms)} ago`
    })
    .replaceAll(/since (\d+ \w+) ago|until in (\d+ \w+)/g, 'for $1$2')
}

const WIDE = /[\u1100-\u115F\u2E80-\uA4CF\uAC00-\uD7A3\uF900-\uFAFF\uFF00-\uFF60]/g

/** Returns the number of terminal columns that a text takes. CJK characters take two. */
export function widthOf(text: string): number {
  return text.length + (text.match(WIDE)?.length ?? 0)
}

/** Breaks a text into lines at spaces. A longer word breaks after punctuation, or else anywhere. */
export function wrapText(text: string, width: number): readonly string[] {
  if (widthOf(text) <= width) return [text]
  const split = (part: string, at: RegExp): readonly string[] =>
    widthOf(part.trimEnd()) > width ? part.split(at) : [part]
  const pieces = text
    .split(/(?<= )/)
    .flatMap((word) => split(word, /(?<=[.:,/-])/))
    .flatMap((part) => split(part, /(?=\S)/u))
  const lines: string[] = []
  for (const piece of pieces) {
    const fits = lines.length > 0 && widthOf(`${lines.at(-1)}${piece}`.trimEnd()) <= width
    lines.push(fits ? `${lines.pop()}${piece}` : piece)
  }
  return lines.map((line) => line.trimEnd())
}
