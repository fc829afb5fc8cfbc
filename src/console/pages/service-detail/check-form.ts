import type { CheckSettingJson } from '../../../api/services.ts'
import { CHECK_OPTIONS } from '../../../core/registry/checkers/check-options.ts'
import {
  COMMON_OPTIONS,
  TYPES_BY_NAME,
  type OptionName,
} from '../../../core/registry/checkers/check-types.ts'
import { isSecretHeader } from '../../../core/registry/checkers/secret-headers.ts'

export type Check = NonNullable<CheckSettingJson['check']>

/** The text of a check's form fields. An empty field leaves the option at its default. */
export type CheckForm = { readonly type: string } & { readonly [Option in OptionName]?: string }

/** Returns the options of a type in the order of the form. An unknown type has none. */
export function fieldsOf(type: string): readonly OptionName[] {
  const row = TYPES_BY_NAME.get(type)
  return row === undefined || type === 'none' ? [] : [...row.options, ...COMMON_OPTIONS]
}

/** Returns true if a check's secret is the option `password`, as opposed to a header. */
export function hasStoredPassword({ check, hasPassword }: CheckSettingJson): boolean {
  return hasPassword && check?.['headers'] === undefined
}

export function hasSecretHeader(check: Check | null): boolean {
  const headers = check?.['headers']
  if (typeof headers !== 'object' || headers === null) return false
  return Object.entries(headers).some(([name, value]) => isSecretHeader([name, String(value)]))
}

export function isFlag(name: OptionName): boolean {
  return CHECK_OPTIONS[name].schema['$ref'] === '#/definitions/boolean'
}

export function toCheckForm(check: Check | null): CheckForm {
  const type = check?.type ?? 'tcp'
  const fields = fieldsOf(type).map((name) => [name, formatOption(check?.[name])])
  return { ...Object.fromEntries(fields), type }
}

/**
 * Converts a form to the check of the API. Fields of other types are ignored. The `stored` check
 * keeps the options that have no field, because the server may be newer than this page.
 */
export function toCheck(form: CheckForm, stored: Check | null = null): Check {
  const options = fieldsOf(form.type).map((name) => {
    const text = form[name] ?? ''
    // A changed CA counts as a changed TLS option, so its white space must survive.
    const value = name === 'password' || name === 'ca' || name === 'query' ? text : text.trim()
    return [name, value === '' ? undefined : parseOption(name, value)]
  })
  const all = { ...(stored?.type === form.type && stored), ...Object.fromEntries(options) }
  const filled = Object.entries(all).filter(([, value]) => value !== undefined)
  return { ...Object.fromEntries(filled), type: form.type }
}

function formatOption(value: unknown): string {
  if (value === undefined || value === null) return ''
  if (Array.isArray(value)) return value.join(', ')
  if (typeof value === 'string') return value
  if (typeof value !== 'object') return JSON.stringify(value)
  return Object.entries(value)
    .map((header) => header.join(': '))
    .join('\n')
}

/** Invalid text is passed on, so that the server reports the option and its valid values. */
function parseOption(name: OptionName, text: string): unknown {
  if (isFlag(name)) return text === 'true'
  if (name === 'status') return text.split(/[\s,，]+/).filter(Boolean)
  if (name === 'headers') return parseHeaders(text)
  const isNumber = CHECK_OPTIONS[name].schema['type'] === 'integer' && /^\d+$/.test(text)
  return isNumber ? Number(text) : text
}

function parseHeaders(text: string): unknown {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  if (!lines.every((line) => line.includes(':'))) return text
  return Object.fromEntries(
    lines.map((line) => {
      const colon = line.indexOf(':')
      return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()]
    }),
  )
}
