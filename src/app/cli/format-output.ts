import type { Format } from './flags.ts'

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
  const widths = names.map((_, column) =>
    Math.max(...cells.map((line) => line[column]?.length ?? 0)),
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

/**
 * Replaces control characters with `?`, so that the terminal does not interpret escape sequences in
 * untrusted text such as a config.
 */
export function sanitizeForTerminal(text: string): string {
  return text.replaceAll(/\p{Cc}/gu, '?')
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
