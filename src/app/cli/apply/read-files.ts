import { dirname, resolve } from 'node:path'
import type { ServiceDefinition } from '../../../core/releases/definition.ts'
import {
  isTable,
  parseDefinition,
  unknownKeyMessage,
  type KeyPath,
} from '../../../core/releases/parse-definition.ts'
import { serviceRefOf } from '../../../core/nacos/parse-service.ts'
import { parseGroupName, parseNamespaceId } from '../../../core/registry/ids.ts'
import { METADATA_BYTES_MAX, METADATA_KEYS_MAX } from '../../../core/registry/storage-format.ts'
import { serviceId, type ServiceRef } from '../../../core/registry/state.ts'
import { formatAddress } from '../../../kernel/address.ts'
import type { JsonObject } from '../../../kernel/json.ts'
import { parseToml, type SettingsError, type TomlFile } from '../../settings/toml.ts'
import {
  describeFileTarget,
  FILE_OPTIONS,
  hasFileTarget,
  readOptionFile,
  withFileContent,
  withoutFileOptions,
} from '../services/check-spec.ts'
import { readText } from '../read-text.ts'
import { findFiles } from './find-files.ts'
import { tryParse } from '../../../kernel/try-parse.ts'

/** A service as a file declares it. */
export interface FileService {
  readonly ref: ServiceRef
  readonly definition: ServiceDefinition
  /** The service's table, with `:PORT` and references to other files resolved. */
  readonly json: JsonObject
  /** True if an instance is written as `:PORT`. */
  readonly hasLocalAddress: boolean
  /** Returns the position of the service's table as `file:line:column`. */
  readonly locate: () => string
}

export interface ServiceFiles {
  /** Usable only if there are no errors. */
  readonly services: readonly FileService[]
  readonly errors: readonly SettingsError[]
  /** The files that have no `service` table, not even an empty one. */
  readonly emptyFiles: readonly string[]
}

const OTHER_FORMAT = /\.(?:ya?ml|json|hcl)$/i
/** A line with which YAML, JSON or HCL begins, and TOML cannot: `---`, `{`, `key:` or `block {`. */
const OTHER_START = /^(?:---|\{|[\w-]+:(?:\s|$)|[\w-]+(?: "[^"]*")* \{)/
const TOML_ONLY = 'service files must be in TOML, not in YAML, JSON or HCL'
export const FILE_KEYS: readonly string[] = ['namespace', 'group', 'service']

const FILE_MEBIBYTES_MAX = 64

/** The server applies its own, configured limits. */
const LIMITS = { keysMax: METADATA_KEYS_MAX, bytesMax: METADATA_BYTES_MAX }

/**
 * Reads service files and directories, and collects all errors. `findLocalAddress` supplies the
 * host of `:PORT`, and is called at most once.
 */
export async function readServiceFiles(
  paths: readonly string[],
  findLocalAddress: () => Promise<string>,
): Promise<ServiceFiles> {
  const errors: SettingsError[] = []
  const files = findFiles(paths, errors)
  if (files.length === 0 && errors.length === 0) {
    errors.push({ where: paths.join(', '), what: `no .toml files; ${TOML_ONLY}` })
  }
  let localAddress: Promise<string> | undefined
  const services = new Map<string, FileService>()
  const emptyFiles: string[] = []
  for (const path of files) {
    const text = readText(path, FILE_MEBIBYTES_MAX)
    const toml = typeof text === 'string' ? parseToml(path, text, 'data') : text
    if ('what' in toml) {
      const isOther = typeof text === 'string' && isOtherFormat(path, text)
      errors.push(isOther ? { where: path, what: TOML_ONLY } : toml)
      continue
    }
    if (toml.tables['service'] === undefined) emptyFiles.push(path)
    const file = new ServiceFile(toml, () => (localAddress ??= findLocalAddress()))
    await file.readInto(services)
    for (const error of file.errors) errors.push(error)
  }
  return { services: [...services.values()], errors, emptyFiles }
}

/** Returns true if the name or the first line of a file that is not TOML shows another format. */
function isOtherFormat(path: string, text: string): boolean {
  const [firstLine = ''] = /^[^\s#].*/m.exec(text) ?? []
  return OTHER_FORMAT.test(path) || OTHER_START.test(firstLine)
}

class ServiceFile {
  readonly #toml: TomlFile
  readonly #localAddress: () => Promise<string>
  readonly #errors: { readonly path: KeyPath; readonly what: string }[] = []

  constructor(toml: TomlFile, localAddress: () => Promise<string>) {
    this.#toml = toml
    this.#localAddress = localAddress
  }

  /** The errors in the order of their positions. */
  get errors(): readonly SettingsError[] {
    return this.#errors
      .map(({ path, what }) => ({ ...this.#position(path), path, what }))
      .toSorted((a, b) => a.line - b.line || a.column - b.column)
      .map(({ path, what }) => ({ where: this.#locate(path), what }))
  }

  async readInto(services: Map<string, FileService>): Promise<void> {
    const { tables } = this.#toml
    for (const key of Object.keys(tables).filter((each) => !FILE_KEYS.includes(each))) {
      this.#errors.push({ path: [key], what: unknownKeyMessage(key, FILE_KEYS) })
    }
    const namespace = this.#scope('namespace', parseNamespaceId, '_ -')
    const group = this.#scope('group', parseGroupName, '_ - . :')
    const { service: table = {} } = tables
    if (!isTable(table)) this.#fail(['service'], 'expected tables such as [service.web]')
    for (const [name, value] of Object.entries(isTable(table) ? table : {})) {
      const path = ['service', name]
      const json = isTable(value) ? await this.#resolve(path, value) : undefined
      const { definition, errors } = parseDefinition(json ?? value, LIMITS)
      for (const error of errors) this.#fail([...path, ...error.path], error.message)
      const ref = tryParse(() => serviceRefOf(namespace, group, name))
      if (ref === undefined || TYPOGRAPHIC_QUOTE.test(name)) {
        this.#fail(path, 'not a valid service name')
        continue
      }
      const first = services.get(serviceId(ref))
      if (first !== undefined) this.#fail(path, `already declared at ${first.locate()}`)
      const locate = (): string => this.#locate(path)
      const instances = isTable(value) ? value['instances'] : undefined
      const hasLocalAddress = Array.isArray(instances) && instances.some((it) => localPortOf(it))
      const service = { ref, definition, json: json ?? {}, hasLocalAddress, locate }
      services.set(serviceId(ref), first ?? service)
    }
  }

  #scope(key: string, parse: (text: string) => string, punctuation: string): string {
    const { [key]: value = '' } = this.#toml.tables
    const name = typeof value === 'string' ? tryParse(() => parse(value)) : undefined
    if (name === undefined) {
      this.#fail([key], `expected a string of letters, digits and characters from ${punctuation}`)
    }
    return name ?? ''
  }

  /** Replaces the values that depend on this host. Invalid values are left to the parser. */
  async #resolve(path: KeyPath, service: JsonObject): Promise<JsonObject> {
    const { instances, clusters } = service
    const resolved: Record<string, unknown> = { ...this.#withCheckFiles(path, service) }
    if (Array.isArray(instances)) {
      resolved['instances'] = await Promise.all(instances.map((item) => this.#withAddress(item)))
    }
    if (isTable(clusters)) {
      const entries = Object.entries(clusters).map(([name, cluster]) => {
        const at = [...path, 'clusters', name]
        return [name, isTable(cluster) ? this.#withCheckFiles(at, cluster) : cluster]
      })
      resolved['clusters'] = Object.fromEntries(entries)
    }
    return resolved
  }

  async #withAddress(item: unknown): Promise<unknown> {
    const port = localPortOf(item)
    if (port === undefined) return item
    const address = formatAddress(await this.#localAddress(), port)
    return isTable(item) ? { ...item, address } : address
  }

  #withCheckFiles(parent: KeyPath, table: JsonObject): JsonObject {
    const written = table['check']
    if (!isTable(written)) return table
    let check = withoutFileOptions(written)
    for (const [key, target] of FILE_OPTIONS) {
      if (!(key in written)) continue
      const path = [...parent, 'check', key]
      if (hasFileTarget(check, target))
        this.#fail(path, `set either ${describeFileTarget(target)} or ${key}`)
      const content = this.#readReferencedFile(path, written[key])
      if (content !== undefined) check = withFileContent(check, target, content)
    }
    return { ...table, check }
  }

  #readReferencedFile(path: KeyPath, name: unknown): string | undefined {
    const isName = typeof name === 'string' && name !== ''
    const file = isName ? resolve(dirname(this.#toml.path), name) : ''
    const text = isName ? readOptionFile(file) : undefined
    if (text === undefined) this.#fail(path, 'expected a file name')
    else if (typeof text !== 'string') this.#fail(path, `${text.where}: ${text.what}`)
    else return text
    return undefined
  }

  #fail(path: KeyPath, message: string): void {
    const name = path.filter((key) => typeof key === 'string').join('.')
    this.#errors.push({ path, what: `${name}: ${message}` })
  }

  #locate(path: KeyPath): string {
    const { line, column } = this.#position(path)
    return `${this.#toml.path}:${line}:${column}`
  }

  /** Returns the position of a key, or else of the closest table that contains it. */
  #position(path: KeyPath): { readonly line: number; readonly column: number } {
    const { places } = this.#toml
    for (let length = path.length; length > 0; length--) {
      const name = path.slice(0, length).join('.')
      const place = places.get(name) ?? places.get(`${name}_file`)
      if (place !== undefined) return place
    }
    return { line: 1, column: 1 }
  }
}

/** Returns the port of an instance that is written as `:PORT`. */
function localPortOf(item: unknown): string | undefined {
  const text = isTable(item) ? item['address'] : item
  return typeof text === 'string' ? /^:(\d+)$/.exec(text)?.[1] : undefined
}

const TYPOGRAPHIC_QUOTE = /[\u2018-\u201F]/
