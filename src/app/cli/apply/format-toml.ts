import { isTable } from '../../../core/releases/parse-definition.ts'
import type { JsonObject } from '../../../kernel/json.ts'

const LINE_MAX = 100

export function formatKey(key: string): string {
  return /^[\w-]+$/.test(key) ? key : formatValue(key)
}

/** Formats a JSON value as an inline TOML value. */
export function formatValue(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(formatValue).join(', ')}]`
  if (isTable(value)) {
    const pairs = Object.entries(value).map((pair) => formatPair(...pair))
    return pairs.length === 0 ? '{}' : `{ ${pairs.join(', ')} }`
  }
  // JSON leaves DEL and the C1 controls unescaped.
  return JSON.stringify(value).replaceAll(
    /\p{Cc}/gu,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

export function formatPair(key: string, value: unknown): string {
  return `${formatKey(key)} = ${formatValue(value)}`
}

/** Formats the keys of a service's table, one per line. */
export function formatDefinition(definition: JsonObject): string {
  const lines = Object.entries(definition).flatMap(([key, value]) => {
    if ((key === 'names' || key === 'clusters') && isTable(value)) {
      return Object.entries(value).map((pair) => `${key}.${formatPair(...pair)}`)
    }
    const line = formatPair(key, value)
    if (line.length <= LINE_MAX || !Array.isArray(value)) return [line]
    return [`${key} = [\n${value.map((item) => `  ${formatValue(item)},\n`).join('')}]`]
  })
  return lines.map((line) => `${line}\n`).join('')
}
