import type { Format } from './flags.ts'
import { formatTerminalTable, isUnremarkable } from './terminal-table.ts'
import { findTerminal, humanize, paint, wrapText } from './terminal.ts'
import { CONTROL_CHARACTERS } from '../../kernel/command-line.ts'
import { isObject, parseJson } from '../../kernel/json.ts'

/**
 * One record of command output, printed as a table row or as an item of a JSON list. A row that is
 * also printed as JSON must keep the API's values. A table leaves null empty, and joins a list.
 */
export type OutputRow = Readonly<
  Record<string, string | number | boolean | null | readonly string[] | readonly object[]>
>

/** Table column headings by field name. */
export type Headings = Readonly<Record<string, string>>

/**
 * Formats rows for output. A table's column headings are the field names, unless `headings` has a
 * clearer one. JSON always uses the field names, which are stable.
 */
export function formatRows(
  rows: readonly OutputRow[],
  format: Format,
  headings: Headings = {},
): string {
  if (format === 'json') return formatJson(rows)
  return formatTable(rows, headings)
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

function formatCell(value: NonNullable<OutputRow[string]>): string {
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

/**
 * Converts what a command has printed as JSON to YAML, so that both formats have the same data.
 * Each field of the outermost objects gets a line. Its value stays JSON, which is valid YAML.
 * A stream, which has one unindented object on each line, becomes the items of a list.
 * Any other text stays as it is.
 */
export function jsonToYaml(json: string): string {
  const isStream = json.startsWith('{"')
  const data = parseJson(isStream ? `[${json.trim().replaceAll('\n', ',')}]` : json)
  if (data === undefined) return json
  if (!Array.isArray(data) || data.length === 0) return `${toYamlLines(data).join('\n')}\n`
  return data.map((item: unknown) => `- ${toYamlLines(item).join('\n  ')}\n`).join('')
}

function toYamlLines(data: unknown): readonly string[] {
  const fields = isObject(data) && !Array.isArray(data) ? Object.entries(data) : []
  if (fields.length === 0) return [JSON.stringify(data)]
  return fields.map(([name, value]) => `${toYamlKey(name)}: ${JSON.stringify(value)}`)
}

/** YAML 1.1, which PyYAML and Ansible read, takes a bare key such as `off` for a Boolean. */
function toYamlKey(name: string): string {
  const isPlain = /^[a-z]\w*$/i.test(name) && !/^(?:y|n|yes|no|on|off|true|false|null)$/i.test(name)
  return isPlain ? name : JSON.stringify(name)
}

/**
 * Formats one object. As a table, it has a line for each value or list item that is not empty.
 * A terminal also omits defaults, except in the first field, which names the object.
 */
export function formatObject(fields: object, format: Format): string {
  if (format === 'json') return formatJson(fields)
  const screen = findTerminal()
  const entries = Object.entries<unknown>({ ...fields }).filter(([name, value], i) => {
    return screen === undefined || i === 0 || !isUnremarkable(name, String(value))
  })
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
