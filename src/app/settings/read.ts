import { join } from 'node:path'
import { ok, type SettingType, type RawSetting } from './value-types.ts'
import { closestName } from '../../kernel/edit-distance.ts'
import { isShortName } from '../../kernel/short-name.ts'
import { crossValidate } from './cross-validation.ts'
import { hasInvalidUtf8 } from './utf8-check.ts'
import { envAndFlagOf } from './list.ts'
import { deprecationMessage, DEPRECATED_SETTINGS } from './deprecated.ts'
import { didYouMean } from './suggest.ts'
import { NAMED_SECTIONS } from './named-sections.ts'
import { describeSettings } from './settings.ts'
import type { HostFacts, MatchRule, SettingOptions } from './define-setting.ts'
import type { Settings } from './settings.ts'
import type { SettingsError, TomlFile } from './toml.ts'
import { readSecretReference } from './secret-files.ts'
import { findForwardWarnings } from './forward-warnings.ts'
import { isServiceLink } from './service-links.ts'
import { findOidcWarnings } from './sections/oidc.ts'

/**
 * One command-line flag that sets a setting. `key` is the setting's key, such as `dns.port`;
 * `written` is the flag's name as typed; `text` is its value.
 */
export interface SettingFlag {
  readonly key: string
  readonly written: string
  readonly text: string
}

export type Env = Readonly<Record<string, string | undefined>>

/** The sources of setting values, in increasing order of precedence. */
export interface SettingSources {
  readonly file: TomlFile | undefined
  /** The files in conf.d. A later file overrides an earlier file, key by key. */
  readonly dropIns?: readonly TomlFile[]
  readonly env: Env
  readonly flags: readonly SettingFlag[]
  /** The directory for relative paths in the sources, unless it is the working directory. */
  readonly baseDir?: string
  /** Reads a file that a secret setting refers to. Returns undefined if it does not exist. */
  readonly readFile?: (path: string) => string | undefined
}

/** The effective value and origin of one setting, as `--print-config` shows it. */
export interface EffectiveSetting {
  readonly key: string
  /** The key in earlier releases, if the setting was renamed. JSON output uses this key. */
  readonly formerKey?: string | undefined
  /** The setting's value in TOML syntax. */
  readonly formatted: string
  readonly isSecret: boolean
  /** The source of the value: `default`, `file:line:column`, an environment variable or a flag. */
  readonly origin: string
  /** Present if the setting must be the same on all cluster members. */
  readonly shared?: { readonly rule: MatchRule; readonly isDefault: boolean }
}

/** Returns the key that identifies a setting in API responses and log events. */
export function releasedKeyOf({ key, formerKey }: EffectiveSetting): string {
  return formerKey ?? key
}

export interface SettingsResult {
  readonly settings: Settings
  readonly rows: readonly EffectiveSetting[]
  /** Validation errors. `settings` is usable only if there are none. */
  readonly mistakes: readonly SettingsError[]
  readonly warnings: readonly SettingsWarning[]
}

/** A warning about a deprecated setting, or about a value that is probably not what was meant. */
export interface SettingsWarning extends SettingsError {
  readonly isSuspicious?: boolean
}

/**
 * Resolves the settings, with flags overriding the environment, then the files, then the
 * defaults. Overridden values are validated too.
 */
export function resolveSettings(sources: SettingSources, host: HostFacts): SettingsResult {
  const variables = Object.entries(sources.env).filter(([name, value = '']) => {
    return !isServiceLink(name, value)
  })
  const reader = new SettingsResolver({ ...sources, env: Object.fromEntries(variables) })
  const namesIn = (section: string): readonly string[] => [
    ...new Set(reader.files.flatMap(({ tables }) => Object.keys(tableAt(tables, section) ?? {}))),
  ]
  const named = { bridge: namesIn('bridge'), notify: namesIn('notify') }
  const settings = describeSettings((...row) => reader.resolve(...row), host, named)
  const errors = [...reader.errors, ...reader.unknownKeys(), ...reader.unknownVariables()]
  if (errors.length === 0) errors.push(...crossValidate(settings, reader.rows))
  for (const [key, text] of [
    ...findForwardWarnings(settings),
    ...findOidcWarnings(settings.oidc),
  ]) {
    const where = reader.rows.find((row) => row.key === key)?.origin ?? key
    reader.warnings.push({ where, what: `${key}: ${text}`, isSuspicious: true })
  }
  const ignored = Object.keys(sources.env).filter((name) => name.startsWith('NACOS_AUTH_'))
  if (ignored.length > 0)
    reader.warnings.push({ where: ignored.join(), what: NACOS_AUTH_WARNING, isSuspicious: true })
  const warnings = sortByLocation([...reader.warnings, ...reader.deprecationWarnings()])
  return {
    settings: deepFreeze(settings),
    rows: reader.rows,
    mistakes: sortByLocation(errors),
    warnings,
  }
}

/** Sorts errors by location, comparing numbers numerically so that line 9 precedes line 10. */
function sortByLocation<T extends SettingsError>(errors: readonly T[]): readonly T[] {
  // A collator loads 1 MB of locale data.
  if (errors.length < 2) return errors
  const { compare } = new Intl.Collator('en', { numeric: true })
  return errors.toSorted((a, b) => compare(a.where, b.where))
}

const NACOS_AUTH_WARNING =
  "Cairn ignores Nacos' variables: use `cairn auth enable` or `cairn auth disable`"

export const TILDE_WARNING = '"~" is not expanded to a home directory; use an absolute path'

interface Candidate {
  /** The key under which the value was found: the setting's key or its former key. */
  readonly key: string
  readonly where: string
  readonly raw: RawSetting
}

class SettingsResolver {
  readonly #sources: SettingSources
  readonly files: readonly TomlFile[]
  readonly rows: EffectiveSetting[] = []
  readonly errors: SettingsError[] = []
  readonly warnings: SettingsWarning[] = []

  constructor(sources: SettingSources) {
    const { file, dropIns = [] } = sources
    this.#sources = sources
    this.files = file === undefined ? dropIns : [file, ...dropIns]
  }

  resolve<T>(key: string, kind: SettingType<T>, defaultValue: T, options: SettingOptions): T {
    let value = defaultValue
    let origin = 'default'
    let isUnreadable = false
    const { formerKey } = options
    for (const { key: written, where, raw } of this.#candidates(key, formerKey, kind)) {
      if (hasInvalidUtf8(raw.form === 'text' ? raw.text : raw.value)) {
        this.errors.push({ where, what: `${written}: not valid UTF-8${adviceOn(raw)}` })
        continue
      }
      const read: ReturnType<typeof readSecretReference> =
        options.secret === true ? readSecretReference(raw, this.#sources.readFile) : ok(raw)
      if (!read.ok) {
        const what = `${written}: ${read.problem}`
        this.errors.push({ where, what, isInSecretFile: true, missingFile: read.missingFile })
        isUnreadable = true
        continue
      }
      const parsed = kind.parse(read.value)
      if (parsed.ok) [value, origin] = [this.#located(parsed.value, kind, options), where]
      else this.errors.push({ where, what: `${written}: ${redact(parsed.problem, kind, options)}` })
    }
    if (kind.isPath === true && typeof value === 'string' && value.startsWith('~')) {
      this.warnings.push({ where: origin, what: `${key}: ${TILDE_WARNING}`, isSuspicious: true })
    }
    const isSecret = options.secret ?? false
    const formatted = kind.format(value)
    const { mustMatch: rule } = options
    const shared = rule && {
      shared: { rule, isDefault: !isUnreadable && formatted === kind.format(defaultValue) },
    }
    const row = { key, formatted, isSecret, origin, ...shared }
    this.rows.push(formerKey === undefined ? row : { ...row, formerKey })
    return value
  }

  /** Resolves a relative path from `baseDir`. Returns any other value unchanged. */
  #located<T>(value: T, kind: SettingType<T>, { isInDataDir }: SettingOptions): T {
    const { baseDir = '' } = this.#sources
    if (kind.isPath !== true || isInDataDir === true || baseDir === '') return value
    if (typeof value !== 'string' || !/^[^/~]/.test(value)) return value
    const parsed = kind.parse({ form: 'text', text: join(baseDir, value) })
    return parsed.ok ? parsed.value : value
  }

  /**
   * Returns a setting's values in increasing order of precedence. Reports an error for each source
   * that uses both the key and the former key.
   */
  #candidates<T>(
    key: string,
    formerKey: string | undefined,
    kind: SettingType<T>,
  ): readonly Candidate[] {
    const lookUp = (name: string): readonly (Candidate | undefined)[] => {
      const inFiles = this.files.map((file) => this.#inFile(file, name))
      return [...inFiles, this.#inEnv(name), this.#inFlags(name, kind)]
    }
    const formerValues = formerKey === undefined ? [] : lookUp(formerKey)
    return lookUp(key).flatMap((current, i) => {
      const former = formerValues[i]
      if (current !== undefined && former !== undefined) {
        const what =
          `${former.key}: is the old name of ${key}, which is also set (${current.where}); ` +
          'remove one of them'
        this.errors.push({ where: former.where, what })
      }
      return current ?? former ?? []
    })
  }

  get #formerKeys(): readonly string[] {
    return this.rows.flatMap(({ formerKey }) => formerKey ?? [])
  }

  #inFile(file: TomlFile, key: string): Candidate | undefined {
    const sections = key.split('.')
    const leaf = sections.pop() ?? ''
    const table = sections.reduce<TomlFile['tables'] | undefined>(tableAt, file.tables)
    const value = table?.[leaf]
    if (value === undefined) return undefined
    return { key, where: locationOf(file, key, 'value'), raw: { form: 'toml', value } }
  }

  /**
   * Returns a setting's value from the environment. By convention, an empty variable counts as
   * unset.
   */
  #inEnv(key: string): Candidate | undefined {
    const { env: where } = envAndFlagOf(key)
    const text = this.#sources.env[where]
    return text === undefined || text === ''
      ? undefined
      : { key, where, raw: { form: 'text', text } }
  }

  /**
   * Returns a setting's value from the flags. The last flag wins, except that list flags
   * accumulate.
   */
  #inFlags<T>(key: string, kind: SettingType<T>): Candidate | undefined {
    const uses = this.#sources.flags.filter((flag) => flag.key === key)
    const last = uses.at(-1)
    if (last === undefined) return undefined
    const text = kind.arity === 'many' ? uses.map((use) => use.text).join(',') : last.text
    return { key, where: last.written, raw: { form: 'text', text } }
  }

  *deprecationWarnings(): Iterable<SettingsError> {
    const { env, flags } = this.#sources
    for (const key of DEPRECATED_SETTINGS.keys()) {
      const what = deprecationMessage(key)
      for (const file of this.files) {
        if (file.places.has(key)) yield { where: locationOf(file, key, 'key'), what }
      }
      const variable = envAndFlagOf(key).env
      if ((env[variable] ?? '') !== '') yield { where: variable, what }
      const flag = flags.find((use) => use.key === key)
      if (flag !== undefined) yield { where: flag.written, what }
    }
  }

  *unknownKeys(): Iterable<SettingsError> {
    for (const file of this.files) yield* this.#unknownKeysIn(file)
  }

  *#unknownKeysIn(file: TomlFile): Iterable<SettingsError> {
    const keys = this.rows.map(({ key }) => key)
    const formerKeys = this.#formerKeys
    const sections = new Set(
      [...keys, ...DEPRECATED_SETTINGS.keys()].map((key) => key.slice(0, key.indexOf('.'))),
    )
    for (const [section, value] of Object.entries(file.tables)) {
      const table = tableAt(file.tables, section)
      const where = locationOf(file, section, 'key')
      if (table === undefined) yield { where, what: notATable(section, value, keys) }
      else if (NAMED_SECTIONS.some((name) => name === section)) {
        yield* unknownInTables(file, section, { keys, formerKeys })
      } else if (sections.has(section)) yield* unknownIn(file, section, { keys, formerKeys })
      else yield { where, what: `${section}: unknown section${didYouMean(section, sections)}` }
    }
  }

  /**
   * Reports unknown `CAIRN_` variables that have the prefix of a settings section or look like a
   * typo of a known variable.
   */
  *unknownVariables(): Iterable<SettingsError> {
    const known = this.rows.map(({ key }) => envAndFlagOf(key).env)
    const prefixes = this.rows.map(({ key }) => `CAIRN_${key.split('.')[0]?.toUpperCase()}_`)
    const older = [...DEPRECATED_SETTINGS.keys(), ...this.#formerKeys].map(
      (key) => envAndFlagOf(key).env,
    )
    for (const where of Object.keys(this.#sources.env)) {
      if (!where.startsWith('CAIRN_') || [...known, ...older].includes(where)) continue
      const hasSectionPrefix = prefixes.some((prefix) => where.startsWith(prefix))
      const guess = closestName(where, known, 2)
      if (!hasSectionPrefix && guess === undefined) continue
      yield { where, what: `unknown variable${didYouMean(where, known)}` }
    }
  }
}

/** The keys that a settings file may contain. Former keys are accepted but never suggested. */
interface ValidKeys {
  readonly keys: readonly string[]
  readonly formerKeys: readonly string[]
}

function* unknownIn(
  file: TomlFile,
  section: string,
  { keys, formerKeys }: ValidKeys,
  table = tableAt(file.tables, section),
): Iterable<SettingsError> {
  for (const leaf of Object.keys(table ?? {})) {
    const key = `${section}.${leaf}`
    if (keys.includes(key) || formerKeys.includes(key) || DEPRECATED_SETTINGS.has(key)) continue
    yield {
      where: locationOf(file, key, 'key'),
      what: `${key}: unknown key${didYouMean(key, keys)}`,
    }
  }
}

/**
 * Reports invalid table names and unknown keys in the `[bridge.NAME]` or `[notify.NAME]` tables.
 * `kind` is `bridge` or `notify`.
 */
function* unknownInTables(file: TomlFile, kind: string, keys: ValidKeys): Iterable<SettingsError> {
  const tables = tableAt(file.tables, kind)
  for (const name of Object.keys(tables ?? {})) {
    const section = `${kind}.${name}`
    const where = locationOf(file, section, 'key')
    const table = tableAt(tables, name)
    if (table === undefined) {
      yield { where, what: `${section}: the section needs a name: use [${kind}.NAME]` }
    } else if (!isShortName(name)) {
      yield { where, what: `${section}: the name must be 1 to 32 lowercase letters, digits or "-"` }
    } else yield* unknownIn(file, section, keys, table)
  }
}

function notATable(section: string, value: unknown, keys: readonly string[]): string {
  if (Array.isArray(value)) return `${section}: expected one table, got an array`
  const candidates = keys.filter((key) => key.endsWith(`.${section}`))
  const hint =
    candidates.length === 0 ? '' : `, did you mean ${candidates.slice(0, 3).join(' or ')}?`
  return `${section}: the key must be inside a [section]${hint}`
}

function tableAt(
  tables: Readonly<Record<string, unknown>> | undefined,
  name: string,
): Readonly<Record<string, unknown>> | undefined {
  const value = tables !== undefined && Object.hasOwn(tables, name) ? tables[name] : undefined
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined
  return { ...value }
}

function locationOf(file: TomlFile, path: string, part: 'key' | 'value'): string {
  const position = file.places.get(path)
  if (position === undefined) return file.path
  const { line, column } = part === 'key' ? position : position.value
  return `${file.path}:${line}:${column}`
}

function adviceOn({ form }: RawSetting): string {
  return form === 'toml' ? '; save the file as UTF-8' : ''
}

/** Replaces the parse error of a secret setting with one that does not quote the value. */
function redact(
  problem: string,
  { expects }: SettingType<unknown>,
  { secret }: SettingOptions,
): string {
  return secret === true ? `not a valid value; expected ${expects}` : problem
}

function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value
  for (const part of Object.values(value)) deepFreeze(part)
  return Object.freeze(value)
}
