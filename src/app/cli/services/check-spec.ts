import { parseCheck } from '../../../core/registry/checkers/check-json.ts'
import { CHECK_OPTIONS, isOptionName } from '../../../core/registry/checkers/check-options.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, isObject, parseJson, type JsonObject } from '../../../kernel/json.ts'
import type { SettingsError } from '../../settings/toml.ts'
import { readText } from '../read-text.ts'

const OPTION_FILE_MEBIBYTES_MAX = 4

// A health check on the command line: `TYPE[:PATH][,OPTION=VALUE...]`, or the check's JSON form.

/** A check in the API's form, whose values have not been validated. */
export type RawCheck = { readonly [Name in 'type' | keyof typeof CHECK_OPTIONS]?: unknown }

/** Where the content of a file goes: into an option, or into one header of the option `headers`. */
export interface FileTarget {
  readonly option: string
  readonly header?: string
}

/** The options that name a file. */
export const FILE_OPTIONS: ReadonlyMap<string, FileTarget> = new Map([
  ['password_file', { option: 'password' }],
  ['ca_file', { option: 'ca' }],
  ['authorization_file', { option: 'headers', header: 'Authorization' }],
  ['cookie_file', { option: 'headers', header: 'Cookie' }],
])

/** Returns true if a check already has the value that a file would provide. */
export function hasFileTarget(check: JsonObject, { option, header }: FileTarget): boolean {
  if (header === undefined) return option in check
  const names = Object.keys(asObject(check[option]))
  return names.some((name) => name.toLowerCase() === header.toLowerCase())
}

export function describeFileTarget({ option, header }: FileTarget): string {
  return header === undefined ? option : `the header ${header}`
}

/** Returns a check with the content of a file. Invalid `headers` stay, for the parser to report. */
export function withFileContent(
  check: JsonObject,
  { option, header }: FileTarget,
  content: string,
): JsonObject {
  if (header === undefined) return { ...check, [option]: content }
  const headers = check[option] ?? {}
  if (!isObject(headers) || Array.isArray(headers)) return check
  return { ...check, [option]: { ...headers, [header]: content } }
}

/** Throws `invalid_argument` if a check is invalid. Reads no files. */
export function validateCheckSpec(text: string): void {
  parseCheck(withoutFileOptions(parseSpec(text)))
}

export function withoutFileOptions(check: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(check).filter(([name]) => !FILE_OPTIONS.has(name)))
}

/** Returns a check in the API's form, with the content of the files that it names. */
export function readCheckSpec(text: string): JsonObject {
  const spec = parseSpec(text)
  let check = withoutFileOptions(spec)
  for (const [key, target] of FILE_OPTIONS) {
    if (!(key in spec)) continue
    if (target.header !== undefined && hasFileTarget(check, target))
      throw invalid(`set either ${describeFileTarget(target)} or ${key}`)
    const content = readOptionFile(String(spec[key]))
    if (typeof content !== 'string') throw invalid(`${content.where}: ${content.what}`)
    check = withFileContent(check, target, content)
  }
  parseCheck(check)
  return check
}

/** Reads the file of one of the `FILE_OPTIONS`, without the white space around its content. */
export function readOptionFile(path: string): string | SettingsError {
  const text = readText(path, OPTION_FILE_MEBIBYTES_MAX)
  if (typeof text !== 'string') return text
  return text.trim() || { where: path, what: 'the file is empty' }
}

/** Formats a check for display. */
export function formatCheck({ type, path, ...options }: RawCheck): string {
  const pairs = Object.entries(options).map(([name, value]) => {
    if (name === 'ca') return 'ca=(set)'
    return `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`
  })
  return [typeof path === 'string' ? `${String(type)}:${path}` : type, ...pairs].join(',')
}

function parseSpec(text: string): JsonObject {
  const check = text.trimStart().startsWith('{') ? parseJson(text) : parseShortForm(text)
  if (!isObject(check)) throw invalid('the check is not valid JSON')
  if (check['password'] !== undefined && check['password'] !== '') {
    throw invalid('other users can read the command line; use password_file=FILE for the password')
  }
  return check
}

function parseShortForm(text: string): JsonObject {
  const [head = '', ...pairs] = text.split(',')
  const [, type = '', argument] = /^([^:]*)(?::(.*))?$/s.exec(head) ?? []
  if (argument?.startsWith('//') === true) {
    throw invalid(`a check is not a URL; write it as ${type}:/PATH`)
  }
  const options = pairs.map((pair): [string, unknown] => {
    const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(pair) ?? []
    if (name === undefined) throw invalid('a check must be TYPE[:PATH][,OPTION=VALUE...] or JSON')
    const isInteger = isOptionName(name) && CHECK_OPTIONS[name].schema['type'] === 'integer'
    return [name, isInteger ? (parseJson(value) ?? value) : value]
  })
  const named = type.toLowerCase() === 'grpc' ? 'service' : 'path'
  return { ...Object.fromEntries(options), ...(argument && { [named]: argument }), type }
}
