import type { ServicePlanJson, DifferenceJson } from '../../../api/definitions.ts'
import { isTable } from '../../../core/releases/parse-definition.ts'
import { type JsonObject } from '../../../kernel/json.ts'
import { formatJson, sanitizeForTerminal } from '../format-output.ts'
import { formatPair, formatValue } from './format-toml.ts'
import type { ApplyArgs } from './usage.ts'

const SIGNS: Readonly<Record<string, string>> = { add: '+', change: '~', remove: '-' }
/** Long enough for a check, but not for its CA certificates. */
const LINE_MAX = 240

/** Formats the differences of all services, followed by their number. */
export function formatReport(
  results: readonly ServicePlanJson[],
  { output, isDryRun }: Pick<ApplyArgs, 'output' | 'isDryRun'>,
  fields: object = {},
): string {
  const count = results.reduce((sum, { changes }) => sum + changes.length, 0)
  if (output === 'json') {
    return formatJson({ changed: count > 0, dryRun: isDryRun, count, services: results, ...fields })
  }
  const lines = results.flatMap(({ dns, changes, notes }) => {
    const items = [
      ...changes.map(formatDifference).map(shorten),
      ...notes.map((note) => `! ${note}`),
    ]
    return items.length === 0 ? [] : [dns, ...items.map((item) => `  ${item}`)]
  })
  const summary = count === 0 ? 'no changes' : `${count} ${isDryRun ? 'to change' : 'changed'}`
  return [...lines, summary].map((line) => `${sanitizeForTerminal(line)}\n`).join('')
}

function shorten(line: string): string {
  return line.length <= LINE_MAX ? line : `${line.slice(0, LINE_MAX)}...`
}

function formatDifference(difference: DifferenceJson): string {
  const { action, kind, name, from, to, passwordChanged } = difference
  const subject = `${SIGNS[action]} ${kind === 'owner' ? 'owner ' : ''}${name}`
  const hasHeaders = [from, to].some((check) => isTable(check) && 'headers' in check)
  const secret = hasHeaders ? 'secret headers changed' : 'new password'
  const password = passwordChanged === true ? [secret] : []
  const value = to ?? from
  if (value === undefined || (kind === 'instance' && action === 'remove')) return subject
  let details: readonly string[]
  if (action === 'change' && from !== undefined) details = describeChange(from, to)
  else if (!isTable(value)) details = [formatValue(value)]
  else details = Object.entries(value).map((pair) => formatPair(...pair))
  const text = [...password, ...details].join(', ')
  return text === '' ? subject : `${subject}: ${text}`
}

function describeChange(from: unknown, to: unknown): readonly string[] {
  if (!isTable(from) || !isTable(to)) return [formatTransition(from, to)]
  const [before, after]: [JsonObject, JsonObject] = [from, to]
  return Object.keys({ ...before, ...after })
    .filter((key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]))
    .map((key) => `${key} ${formatTransition(before[key], after[key])}`)
}

function formatTransition(...values: readonly unknown[]): string {
  return values.map((value) => (value === undefined ? 'default' : formatValue(value))).join(' -> ')
}
