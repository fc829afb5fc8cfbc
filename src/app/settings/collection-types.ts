import { parseNamespaceId, PUBLIC_NAMESPACE, type NamespaceId } from '../../core/registry/ids.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import {
  ok,
  problem,
  formatRaw,
  formatTomlString,
  stringType,
  unwrapRaw,
  type SettingType,
  type RawSetting,
} from './value-types.ts'
import { parseChoice } from '../../kernel/keywords.ts'

/** The maximum number of entries in a list or table setting. More is assumed to be an error. */
const ENTRIES_MAX = 1_000

/**
 * Creates the parser and formatter for a setting that is a list of at least `min` items. The TOML
 * file may give an array or a single value. Environment variables and flags give comma-separated
 * text, and a flag may be repeated.
 */
export function listType<T>(itemType: SettingType<T>, min: number): SettingType<readonly T[]> {
  const expects = `a list, each ${itemType.expects}`
  return {
    expects,
    arity: 'many',
    format: (values) => `[${values.map((value) => itemType.format(value)).join(', ')}]`,
    parse(raw) {
      const items = splitItems(raw).flatMap((item) => {
        return itemType.acceptsLocalhost === true ? expandLocalhost(item) : [item]
      })
      if (items.length > ENTRIES_MAX) return problem(`more than ${ENTRIES_MAX} entries`)
      if (items.length < min) return problem(`expected ${expects}, with ${min} or more entries`)
      const values: T[] = []
      const problems: string[] = []
      for (const parsed of items.map((item) => itemType.parse(item))) {
        if (!parsed.ok) problems.push(parsed.problem)
        else if (!values.includes(parsed.value)) values.push(parsed.value)
      }
      return problems.length === 0 ? ok(values) : problem(problems.join('; '))
    },
  }
}

function expandLocalhost(item: RawSetting): readonly RawSetting[] {
  if (parseChoice(unwrapRaw(item), ['localhost']) === undefined) return [item]
  return ['127.0.0.1', '::1'].map((text) => ({ form: 'text', text }))
}

function splitItems(raw: RawSetting): readonly RawSetting[] {
  if (raw.form === 'text') {
    const texts = raw.text.split(',').filter((text) => text.trim() !== '')
    return texts.map((text) => ({ form: 'text', text }))
  }
  if (!Array.isArray(raw.value)) return [raw]
  return raw.value.map((value: unknown) => ({ form: 'toml', value }))
}

/**
 * Defines how to parse the keys of a setting whose value is a TOML table, such as
 * `dns.group_aliases`. `read` returns undefined for an invalid key.
 */
export interface TableKeyType<K extends string> {
  readonly description: string
  readonly placeholder: string
  readonly duplicateMessage: string
  read(text: string): K | undefined
}

export const LABEL: TableKeyType<string> = {
  description: 'DNS label',
  placeholder: 'label',
  duplicateMessage: 'appears twice (DNS ignores case)',
  read: (text) => (isLabel(text.toLowerCase()) ? text.toLowerCase() : undefined),
}

/** A namespace's ID, name or alias. As in Nacos' API, the empty text stands for `public`. */
export const NAMESPACE_KEY: TableKeyType<string> = {
  description: 'namespace',
  placeholder: 'namespace',
  duplicateMessage: 'appears twice',
  read: (text) => (/^[^\p{Cc}@#$%^&*]{0,128}$/u.test(text) ? text || PUBLIC_NAMESPACE : undefined),
}

export const NAMESPACE: SettingType<NamespaceId> = stringType('a namespace id', (id) =>
  tryParse(() => parseNamespaceId(id)),
)

export const ZONE: TableKeyType<string> = {
  description: 'DNS name',
  placeholder: 'name',
  duplicateMessage: 'appears twice (DNS ignores case)',
  read: readZone,
}

/**
 * Creates the parser and formatter for a setting that is a key-value map. The TOML file gives a
 * table; environment variables and flags give `key=value,key=value`.
 */
export function tableType<K extends string, T>(
  key: TableKeyType<K>,
  value: SettingType<T>,
): SettingType<ReadonlyMap<K, T>> {
  return {
    expects: `a table, ${key.description} = ${value.expects}`,
    arity: 'many',
    format: tableFormatter(value),
    parse(raw) {
      const entries = entriesOf(raw)
      if (entries === undefined)
        return problem(`expected ${key.placeholder} = ${value.expects}, got ${formatRaw(raw)}`)
      if (entries.length > ENTRIES_MAX) return problem(`more than ${ENTRIES_MAX} entries`)
      const map = new Map<K, T>()
      const problems: string[] = []
      for (const [text, rawValue] of entries) {
        const parsed = value.parse(rawValue)
        const parsedKey = key.read(text)
        if (parsedKey === undefined)
          problems.push(`${formatTomlString(text)} is not a ${key.description}`)
        else if (map.has(parsedKey))
          problems.push(`${formatTomlString(parsedKey)} ${key.duplicateMessage}`)
        else if (!parsed.ok) problems.push(`${formatTomlString(text)}: ${parsed.problem}`)
        else map.set(parsedKey, parsed.value)
      }
      return problems.length === 0 ? ok(map) : problem(problems.join('; '))
    },
  }
}

function tableFormatter<T>(value: SettingType<T>): (map: ReadonlyMap<string, T>) => string {
  return (map) => {
    const entries = [...map].map(
      ([label, item]) => `${formatTomlString(label)} = ${value.format(item)}`,
    )
    return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`
  }
}

function entriesOf(raw: RawSetting): readonly (readonly [string, RawSetting])[] | undefined {
  if (raw.form === 'toml') {
    if (typeof raw.value !== 'object' || raw.value === null || Array.isArray(raw.value)) {
      return undefined
    }
    const table: Readonly<Record<string, unknown>> = { ...raw.value }
    return Object.entries(table).map(([label, value]) => [label, { form: 'toml', value }])
  }
  const entries: (readonly [string, RawSetting])[] = []
  for (const text of raw.text.split(',').filter((part) => part.trim() !== '')) {
    const at = text.indexOf('=')
    if (at < 0) return undefined
    entries.push([text.slice(0, at).trim(), { form: 'text', text: text.slice(at + 1) }])
  }
  return entries
}

/**
 * Returns true for a valid host name or service label: RFC 1035 §2.3.1, extended to allow
 * underscores.
 */
function isLabel(label: string): boolean {
  return /^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?$/.test(label)
}

/** The setting type for a non-root DNS name, normalized to lowercase with a trailing dot. */
export const ZONE_NAME: SettingType<string> = stringType('a DNS name such as nacos.', readZone)

function readZone(text: string): string | undefined {
  const name = text.toLowerCase().replace(/\.$/, '')
  // At most 253 characters plus the trailing dot, which is 255 octets on the wire (RFC 1035
  // §2.3.4).
  return name.length <= 253 && name.split('.').every(isLabel) ? `${name}.` : undefined
}
