import { humanize, paint, widthOf, wrapText, type Screen } from './terminal.ts'

export interface Column {
  readonly field: string
  readonly heading: string
  readonly cells: readonly string[]
}

const GAP = '  '
/** The value that each of these fields has on a site that does not use the field's concept. */
const DEFAULTS: Readonly<Record<string, string>> = {
  group: 'DEFAULT_GROUP',
  cluster: 'DEFAULT',
  namespace: 'public',
  kind: 'persistent',
  subscribers: '0',
}
const SCOPE_FIELDS: ReadonlySet<string> = new Set(['group', 'cluster', 'namespace'])
const STATUS_FIELDS: ReadonlySet<string> = new Set(['status', 'health', 'answered'])
/** The fields that a narrow terminal omits, in this order. A `show` command or a pipe has them. */
const OPTIONAL_FIELDS = ['md5', 'dns']
/** Sentences are wrapped down to this width first. */
const SENTENCE_WIDTH = 22

/** Returns true if a value is empty or the field's default, so that a terminal can omit it. */
export function isUnremarkable(field: string, value: string): boolean {
  return value === '' || value === DEFAULTS[field]
}

/**
 * Formats a table for people. A column is hidden if all its cells are unremarkable. Cells that do
 * not fit are wrapped, but no word is broken.
 */
export function formatTerminalTable(all: readonly Column[], screen: Screen): string {
  let columns = all
    .filter(({ field, cells }, i) => {
      return i === 0 || cells.some((cell) => !isUnremarkable(field, cell))
    })
    .map((column, i) => measure(column, i === 0, screen))
  const excess = (): number =>
    columns.reduce((sum, { width }) => sum + width + GAP.length, -GAP.length) - screen.width
  for (const optional of OPTIONAL_FIELDS) {
    const slack = columns.reduce((sum, { width, softMin }) => sum + width - softMin, 0)
    if (excess() > slack) columns = columns.filter(({ field }) => field !== optional)
  }
  // A long namespace or group that all rows share takes less room above the table.
  const shared = excess() > 0 ? columns.slice(1).filter(isSharedScope) : []
  const captions = shared.map(({ field, lines }) => `In ${field} ${lines[1]}:\n`)
  columns = columns.filter((column) => !shared.includes(column))
  while (excess() > 0) {
    const byWidth = columns.toSorted((a, b) => b.width - a.width)
    const widest =
      byWidth.find(({ width, softMin }) => width > softMin) ??
      byWidth.find(({ width, longestWord }) => width > longestWord)
    if (widest === undefined) return [...captions, ...formatRecords(columns, screen)].join('')
    widest.width--
  }
  const rows = (columns[0]?.lines ?? []).map((_, row) => formatRow(columns, row, screen))
  return [...captions, ...rows].join('')
}

/** Formats each row as its first cell, followed by the others with their headings. */
function formatRecords(
  [first, ...rest]: readonly MeasuredColumn[],
  screen: Screen,
): readonly string[] {
  return (first?.lines ?? []).slice(1).map((title, row) => {
    const lines: string[] = []
    for (const { field, lines: cells } of rest) {
      const [heading = '', cell = ''] = [cells[0], cells[row + 1]]
      if (cell === '-' || isUnremarkable(field, cell)) continue
      const pair = `${heading.toLowerCase()}: ${cell}`
      const fits = lines.length > 0 && widthOf(GAP + lines.at(-1) + GAP + pair) <= screen.width
      lines.push(...(fits ? [lines.pop() + GAP + pair] : wrapText(pair, screen.width - GAP.length)))
    }
    return `${[title, ...lines].join(`\n${GAP}`)}\n`
  })
}

function isSharedScope({ field, lines }: MeasuredColumn): boolean {
  return SCOPE_FIELDS.has(field) && lines.length > 2 && new Set(lines.slice(1)).size === 1
}

interface MeasuredColumn {
  readonly field: string
  /** The heading, followed by the cells. */
  readonly lines: readonly string[]
  readonly longestWord: number
  /** The least width at which sentences are easy to read. */
  readonly softMin: number
  width: number
}

function measure(
  { field, heading, cells }: Column,
  isFirst: boolean,
  screen: Screen,
): MeasuredColumn {
  const texts = cells.map((cell) => {
    if (field === 'group' && cell === DEFAULTS[field]) return '-'
    // A log begins with its times. They are compared with other logs, so they stay absolute.
    return isFirst && /^[\d-]{10}T/.test(cell)
      ? cell.replace(/\.\d+Z$/, 'Z')
      : humanize(cell, screen)
  })
  const lines = [heading, ...texts]
  const width = widestOf(lines)
  const longestWord = widestOf(lines.flatMap((line) => line.split(' ')))
  return {
    field,
    lines,
    width,
    longestWord,
    softMin: Math.min(width, Math.max(SENTENCE_WIDTH, longestWord)),
  }
}

function widestOf(texts: readonly string[]): number {
  return texts.reduce((max, text) => Math.max(max, widthOf(text)), 0)
}

function formatRow(columns: readonly MeasuredColumn[], row: number, screen: Screen): string {
  const cells = columns.map(({ lines, width }) => wrapText(lines[row] ?? '', width))
  return Array.from({ length: Math.max(...cells.map(({ length }) => length)) }, (_, line) => {
    const parts = columns.map(({ field, width, lines }, i) => {
      const text = cells[i]?.[line] ?? ''
      const isStatus = row > 0 && text !== '' && STATUS_FIELDS.has(field)
      const padding = ' '.repeat(Math.max(0, width - widthOf(text)))
      return (isStatus ? paint(lines[row] ?? '', text, screen) : text) + padding
    })
    return `${parts.join(GAP).trimEnd()}\n`
  }).join('')
}
