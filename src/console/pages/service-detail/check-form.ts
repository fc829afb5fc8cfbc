import type { CheckSettingJson } from '../../../api/services.ts'

export type Check = NonNullable<CheckSettingJson['check']>

const REQUEST = ['path', 'status', 'headers'] as const
const TLS = ['server_name', 'verify', 'ca'] as const
const LOGIN = ['user', 'password'] as const
/** The options of every type except `none`. */
const COMMON_OPTIONS = ['port', 'interval', 'timeout', 'rise', 'fall'] as const

/** The options of each type of check, apart from the common ones, in the order of the form. */
const TYPE_OPTIONS = {
  tcp: [],
  http: REQUEST,
  https: [...REQUEST, ...TLS],
  grpc: ['service', 'authority', 'tls', ...TLS],
  mysql: [...LOGIN, 'query', 'max_lag'],
  postgres: [...LOGIN, 'database', 'max_lag', 'tls', ...TLS],
  redis: [...LOGIN, 'max_lag', 'tls', ...TLS],
  patroni: ['max_lag', 'tls', ...TLS],
  none: [],
} as const

type CheckType = keyof typeof TYPE_OPTIONS
export type CheckOption = (typeof TYPE_OPTIONS)[CheckType][number] | (typeof COMMON_OPTIONS)[number]

/** The text of a check's form fields. An empty field leaves the option at its default. */
export type CheckForm = { readonly type: CheckType } & {
  readonly [Option in CheckOption]?: string
}

export function toCheckType(text: string | undefined): CheckType {
  return isCheckType(text) ? text : 'tcp'
}

function isCheckType(text: string | undefined): text is CheckType {
  return text !== undefined && Object.hasOwn(TYPE_OPTIONS, text)
}

export function optionsOf(type: CheckType): readonly CheckOption[] {
  return type === 'none' ? [] : [...TYPE_OPTIONS[type], ...COMMON_OPTIONS]
}

export function toCheckForm(check: Check | null): CheckForm {
  const type = toCheckType(check?.type)
  const fields = optionsOf(type).map((name) => [name, formatOption(check?.[name])])
  return { ...Object.fromEntries(fields), type }
}

/** Converts a form to the check of the API. Fields of other types are ignored. */
export function toCheck(form: CheckForm): Check {
  const options = optionsOf(form.type).flatMap((name) => {
    const text = form[name] ?? ''
    // A changed CA counts as a changed TLS option, so its white space must survive.
    const value = name === 'password' || name === 'ca' || name === 'query' ? text : text.trim()
    return value === '' ? [] : [[name, parseOption(name, value)]]
  })
  return { type: form.type, ...Object.fromEntries(options) }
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
function parseOption(name: CheckOption, text: string): unknown {
  if (name === 'tls' || name === 'verify') return text === 'true'
  if (name === 'status') return text.split(/[\s,，]+/).filter(Boolean)
  if (name === 'headers') return parseHeaders(text)
  const isNumber = /^\d+$/.test(text)
  if (name === 'port' || name === 'rise' || name === 'fall') return isNumber ? Number(text) : text
  return text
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
