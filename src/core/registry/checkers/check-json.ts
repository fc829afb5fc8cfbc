import { invalid } from '../../../kernel/errors.ts'
import { asString, isObject, type JsonObject } from '../../../kernel/json.ts'
import { CHECK_OPTIONS } from './check-options.ts'
import { CHECK_TYPE_NAMES, checkTypeOf, isCheckerType, optionsOf } from './check-types.ts'
import { headersOf, type Checker } from './checker.ts'
import { hideSecretHeaders, isHiddenHeader } from './secret-headers.ts'
import { loadChecker } from './stored-checker.ts'

// Cairn's own JSON form of a health check, such as `{"type":"https","interval":"5s"}`.

const TLS = ['server_name', 'ca', 'verify'] as const

/** The `Checker` properties that this version knows, other than `type`. */
export const CHECKER_FIELDS: ReadonlySet<string> = new Set([
  'expected',
  'defaultsToAll',
  ...Object.values(CHECK_OPTIONS).map(({ field }) => field),
])

/** A check as a client sent it. */
export interface CheckInput {
  readonly checker: Checker
  /**
   * False if the client omitted the password, or sent a secret header as `HIDDEN_VALUE`, so that
   * the stored secret may be kept.
   */
  readonly hasPassword: boolean
  /** True if the check comes with one instance's registration, and must not start on others. */
  readonly keepsScope?: boolean
}

/** Parses a check. Throws `invalid_argument` for an unknown or invalid option, and names it. */
export function parseCheck(json: unknown): CheckInput {
  if (!isObject(json) || Array.isArray(json)) throw invalid('the check must be a JSON object')
  const { type: name, ...options } = json
  const written = asString(name).replaceAll(/[a-z]/g, (letter) => letter.toUpperCase())
  const type = written === 'POSTGRESQL' ? 'POSTGRES' : written
  if (!isCheckerType(type)) throw invalid(`the check type must be one of ${CHECK_TYPE_NAMES}`)
  const fields = parseCheckOptions(type, options)
  const checker = loadChecker({ type, ...fields, ...derivedFields(type, fields) })
  const hasAllHeaders = 'headers' in checker && !headersOf(checker).some(isHiddenHeader)
  return { checker, hasPassword: 'password' in fields || hasAllHeaders }
}

/** Parses options of a check type, and returns them under the property names of `Checker`. */
export function parseCheckOptions(type: Checker['type'], options: JsonObject): JsonObject {
  const allowed = optionsOf(type)
  const entries = Object.entries(options).map(([key, value]): [string, unknown] => {
    const name = allowed.find((other) => other === key)
    if (name === undefined) {
      const hint = allowed.length === 0 ? '' : `; its options are ${allowed.join(', ')}`
      const option = JSON.stringify(key.slice(0, 64))
      throw invalid(`the check type ${type.toLowerCase()} has no option ${option}${hint}`)
    }
    const option = CHECK_OPTIONS[name]
    const parsed = option.parse(value)
    if (parsed === undefined) throw invalid(`the check option ${name} must be ${option.expects}`)
    return [option.field, parsed]
  })
  return Object.fromEntries(entries)
}

type CheckJson = JsonObject & { readonly type: string }

/**
 * Returns a check's JSON form, without the password, the values of secret headers and the options
 * that are not set.
 */
export function checkToJson(checker: Checker): CheckJson {
  if (!('headers' in checker)) return checkToDigestInput(checker)
  return checkToDigestInput({ ...checker, headers: hideSecretHeaders(checker.headers) })
}

/** Like `checkToJson`, but with the values of secret headers. The result must never be shown. */
export function checkToDigestInput(checker: Checker): CheckJson {
  const fields: JsonObject = { ...checker }
  const json: Record<string, unknown> = {}
  for (const name of optionsOf(checker.type)) {
    const option = CHECK_OPTIONS[name]
    const value = fields[option.field]
    const isEmpty = value === undefined || value === '' || (Array.isArray(value) && !value.length)
    if (!isEmpty && name !== 'password') json[name] = option.format?.(value) ?? value
  }
  if ('expected' in checker) json['status'] ??= checker.expected
  return { type: checker.type.toLowerCase(), ...json }
}

/** Returns the defaults of a check and the properties that follow from its options. */
function derivedFields(type: Checker['type'], fields: JsonObject): JsonObject {
  const { options, port } = checkTypeOf(type)
  const derived: Record<string, unknown> = {}
  if (port !== undefined) derived['port'] = fields['port'] ?? port
  if (type === 'MYSQL') derived['command'] = fields['command'] ?? 'SELECT 1'
  if (options.includes('status')) {
    const list: readonly unknown[] = Array.isArray(fields['statuses']) ? fields['statuses'] : [200]
    const expected = Math.min(...list.map((status) => Number(String(status).replace('xx', '00'))))
    derived['expected'] = expected
    derived['statuses'] = list.length === 1 && Number(list[0]) === expected ? undefined : list
  }
  const tlsOption = TLS.find((name) => CHECK_OPTIONS[name].field in fields)
  if (tlsOption === undefined || !options.includes('tls')) return derived
  if (fields['tls'] === false) throw invalid(`the check option ${tlsOption} requires tls`)
  return { ...derived, tls: true }
}
