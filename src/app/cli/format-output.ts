import type { Format } from './flags.ts'
import { formatTerminalTable } from './terminal-table.ts'
import { findTerminal, humanize, paint, wrapText } from './terminal.ts'
import { CONTROL_CHARACTERS } from '../../kernel/command-line.ts'

/** One record of command output, printed as a table row or as an item of a JSON or YAML list. */
export type OutputRow = Readonly<
  Record<string, string | number | boolean | readonly string[] | readonly object[]>
>

/** Table column headings by field name. */
export type Headings = Readonly<Record<string, string>>

/**
 * Formats rows for output. A table's column headings are the field names, unless `headings` has a
 * clearer one. JSON and YAML always use the field names, which are stable.
 */
export function formatRows(
  rows: readonly OutputRow[],
  format: Format,
  headings: Headings = {},
): string {
  if (format === 'json') return formatJson(rows)
  if (format === 'yaml') return rows.length === 0 ? '[]\n' : rows.map(yamlItem).join('')
  return formatTable(rows, headings)
}

/** Formats a row as a YAML list item. Values are written as JSON, which is valid YAML. */
function yamlItem(row: OutputRow): string {
  const lines = Object.entries(row).map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
  return `- ${lines.join('\n  ')}\n`
}

function formatTable(rows: readonly OutputRow[], headings: Headings): string {
  const [first] = rows
  if (first === undefined) return ''
  const names = Object.keys(first)
  const cells = [
    names.map((name) => (headings[name] ?? name).toUpperCase()),
    ...rows.map((row) => cellsOf(row, names)),
  ]
  const screen = findTerminal()
  if (screen !== undefined) {
    const columns = names.map((field, i) => {
      const [heading = '', ...rest] = cells.map((line) => line[i] ?? '')
      return { field, heading, cells: rest }
    })
    return formatTerminalTable(columns, screen)
  }
  const widths = names.map((_, column) =>
    cells.reduce((max, line) => Math.max(max, line[column]?.length ?? 0), 0),
  )
  return cells.map((line) => `${formatLine(line, widths)}\n`).join('')
}

function cellsOf(row: OutputRow, names: readonly string[]): readonly string[] {
  return names.map((name) => sanitizeForTerminal(formatCell(row[name] ?? '')))
}

function formatCell(value: OutputRow[string]): string {
  if (typeof value !== 'object') return String(value)
  return value.map((item) => (typeof item === 'string' ? item : JSON.stringify(item))).join()
}

/** Replaces control characters with `?`, so that a text stays on one line and keeps its width. */
export function sanitizeForTerminal(text: string): string {
  return text.replaceAll(CONTROL_CHARACTERS, '?')
}

function formatLine(line: readonly string[], widths: readonly number[]): string {
  return line
    .map((cell, column) => cell.padEnd(widths[column] ?? 0))
    .join('  ')
    .trimEnd()
}

export function formatJson(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}

/** Formats one object. As a table, it has a line for each value or list item that is not empty. */
export function formatObject(fields: object, format: Format): string {
  if (format === 'json') return formatJson(fields)
  const entries = Object.entries<unknown>({ ...fields })
  if (format === 'yaml')
    return entries.map(([name, value]) => `${name}: ${JSON.stringify(value ?? null)}\n`).join('')
  const screen = findTerminal()
  const indent = Math.max(...entries.map(([name]) => name.length)) + 2
  const lines = entries.flatMap(([name, value]) => {
    const label = name.replace(/^md5$|^id$|^./, (first) => first.toUpperCase())
    return [value ?? '']
      .flat()
      .map((item: unknown) => humanize(sanitizeForTerminal(String(item))))
      .filter((text) => text !== '')
      .flatMap((text) => {
        // A single word, such as a DNS name, stays on one line so that it can be copied.
        const parts = screen && text.includes(' ') ? wrapText(text, screen.width - indent) : [text]
        return screen && name === 'status' ? parts.map((part) => paint(text, part, screen)) : parts
      })
      .map((line, i) => `${(i === 0 ? label : '').padEnd(indent)}${line}\n`)
  })
  return lines.join('')
}
