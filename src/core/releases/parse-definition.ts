import { splitAddress, formatAddress } from '../../kernel/address.ts'
import { closestName } from '../../kernel/edit-distance.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import { parseIpBytes } from '../../kernel/ip.ts'
import { isObject, type JsonObject } from '../../kernel/json.ts'
import { findMetadataErrors } from '../routing/metadata-errors.ts'
import { validateMetadata, type MetadataLimits } from '../nacos/parse-metadata.ts'
import { CHECK_PORT_KEY, CHECK_PORT_VALUES, parseCheckPort } from '../registry/check-port.ts'
import { parseCheck, parseCheckOptions } from '../registry/checkers/check-json.ts'
import { isOptionName } from '../registry/checkers/check-options.ts'
import { optionsOf } from '../registry/checkers/check-types.ts'
import {
  parseClusterName,
  parseHost,
  parsePort,
  parseWeight,
  type ClusterName,
} from '../registry/ids.ts'
import { DRAIN_KEY, STANDBY_KEY } from '../registry/instance.ts'
import { parseLeaseTimes } from '../registry/lease-times.ts'
import { OWNER_KEY } from '../registry/owners.ts'
import { POLICY_KEYS, type ValueForm } from '../registry/policy-keys.ts'
import { NAME_PREFIX } from '../registry/routing.ts'
import {
  DEFINITION_CLUSTERS_MAX,
  DEFINITION_INSTANCES_MAX,
  pathOfMetadata,
  type InstanceDefinition,
  type PolicyEntry,
  type ServiceDefinition,
} from './definition.ts'
import { parseBoolean } from '../../kernel/keywords.ts'
import { tryParse } from '../../kernel/try-parse.ts'

/** Keys and list indexes that lead to a value of a definition. */
export type KeyPath = readonly (string | number)[]

interface DefinitionError {
  readonly path: KeyPath
  readonly message: string
}

export interface ParsedDefinition {
  /** Incomplete if there are errors. */
  readonly definition: ServiceDefinition
  readonly errors: readonly DefinitionError[]
}

export const SERVICE_KEYS: readonly string[] = [
  'instances',
  'check',
  ...Object.keys(POLICY_KEYS),
  'names',
  'protect_threshold',
  'metadata',
  'clusters',
]

export const INSTANCE_KEYS: readonly string[] =
  'address cluster weight standby enabled check_port metadata'.split(' ')

/** Parses the JSON form of a definition and collects all of its errors. */
export function parseDefinition(json: unknown, limits: MetadataLimits): ParsedDefinition {
  const parser = new DefinitionParser(limits)
  return { definition: parser.parse(json), errors: parser.errors }
}

/** Returns the message for an unknown key, with the closest known key or else all of them. */
export function unknownKeyMessage(key: string, known: readonly string[]): string {
  if (key === 'namespace') return 'namespace belongs at the top of the file, before the first table'
  const close = closestName(key.toLowerCase(), known, Math.max(1, Math.floor(key.length / 3)))
  const hint =
    close === undefined ? `; the keys are ${known.join(', ')}` : `, did you mean ${close}?`
  return `unknown key ${JSON.stringify(key.slice(0, 64))}${hint}`
}

/** Returns true for a JSON object or TOML table, but not for a list or a TOML date. */
export function isTable(value: unknown): value is JsonObject {
  return isObject(value) && Object.prototype.toString.call(value) === '[object Object]'
}

const HOST_NAME = /^[\w-]+(?:\.[\w-]+)*\.?$/

/** Parses `HOST:PORT` or `[IPV6]:PORT`. */
function parseAddress(value: unknown): Pick<InstanceDefinition, 'ip' | 'port'> {
  const text = typeof value === 'string' ? value : ''
  if (text.includes('://')) throw invalid('DNS cannot return a URL; use "ADDRESS:PORT"')
  const { host = '', isBracketed = false, port = '' } = splitAddress(text) ?? {}
  const isName = HOST_NAME.test(host) && !/^[\d.]+$/.test(host) && host.length <= 128
  const isHost = (isName && !isBracketed) || parseIpBytes(host) !== undefined
  if (!isHost || !/^\d{1,5}$/.test(port)) {
    throw invalid('expected "ADDRESS:PORT", such as "10.0.0.7:80", "[fd00::7]:80" or "db.test:80"')
  }
  if (Number(port) < 1 || Number(port) > 65_535) throw invalid('the port must be from 1 to 65535')
  return { ip: parseHost(host), port: parsePort(port) }
}

export function isValidAddress(address: string): boolean {
  return tryParse(() => parseAddress(address)) !== undefined
}

class DefinitionParser {
  readonly errors: DefinitionError[] = []
  readonly #limits: MetadataLimits

  constructor(limits: MetadataLimits) {
    this.#limits = limits
  }

  parse(json: unknown): ServiceDefinition {
    const table = this.#table([], json, SERVICE_KEYS)
    const policy: PolicyEntry[] = this.#check(['check'], table['check'])
    const clusters = Object.entries(this.#table(['clusters'], table['clusters']))
    if (clusters.length > DEFINITION_CLUSTERS_MAX) {
      this.#fail(['clusters'], `at most ${DEFINITION_CLUSTERS_MAX} clusters are allowed`)
    }
    for (const [name, value] of clusters.slice(0, DEFINITION_CLUSTERS_MAX)) {
      const path = ['clusters', name]
      const { check } = this.#table(path, value, ['check'])
      const cluster = this.#read(path, name, toCluster)
      if (cluster !== undefined) policy.push(...this.#check([...path, 'check'], check, cluster))
    }
    for (const [key, value] of this.#serviceMetadata(table)) {
      policy.push({ kind: 'metadata', key, value })
    }
    const threshold = this.#read(['protect_threshold'], table['protect_threshold'], numberUpTo(1))
    if (threshold !== undefined) policy.push({ kind: 'threshold', value: threshold })
    return { policy, instances: this.#instances(table['instances']) }
  }

  #serviceMetadata(table: JsonObject): ReadonlyMap<string, string> {
    const named = new Map<string, string>()
    const add = (key: string, value: unknown, form: ValueForm): void => {
      const text = this.#read(pathOfMetadata(key), value, TO_TEXT[form])
      if (text !== undefined) named.set(key, text)
    }
    for (const [name, { key, form }] of Object.entries(POLICY_KEYS)) add(key, table[name], form)
    for (const [label, route] of Object.entries(this.#table(['names'], table['names']))) {
      add(NAME_PREFIX + label, route, 'route')
    }
    for (const { key, message } of findMetadataErrors(named, 'service')) {
      this.#fail(pathOfMetadata(key), message.replace('with ";"', 'as items of a list'))
    }
    const errorCount = this.errors.length
    // The server validates the `dns.*` keys in this table, because it tolerates stored errors.
    const raw = this.#metadata(['metadata'], table['metadata'])
    for (const key of raw.keys().filter((each) => named.has(each))) {
      this.#fail(['metadata', key], `conflicts with ${pathOfMetadata(key).join('.')}; remove one`)
    }
    const all = new Map([...named, ...raw])
    if (this.errors.length === errorCount) {
      this.#read([], all, () => validateMetadata(all, this.#limits))
    }
    return all
  }

  #metadata(path: KeyPath, value: unknown): Map<string, string> {
    const metadata = new Map<string, string>()
    for (const [key, item] of Object.entries(this.#table(path, value))) {
      const text = this.#read([...path, key], item, toMetadataValue)
      if (text !== undefined) metadata.set(key, text)
    }
    this.#read(path, metadata, () => validateMetadata(metadata, this.#limits))
    return metadata
  }

  #check(path: KeyPath, value: unknown, cluster?: ClusterName): PolicyEntry[] {
    if (value === undefined) return []
    if (!isTable(value)) {
      this.#fail(path, 'expected a table, such as { type = "http", path = "/healthz" }')
      return []
    }
    const count = this.errors.length
    const { type: name, ...options } = value
    const typePath = name === undefined ? path : [...path, 'type']
    const type = this.#read(typePath, { type: name }, parseCheck)?.checker.type
    if (type === undefined) return []
    for (const [key, option] of Object.entries(options)) {
      if (isOptionName(key))
        this.#read([...path, key], option, () => parseCheckOptions(type, { [key]: option }))
      else this.#fail([...path, key], unknownKeyMessage(key, ['type', ...optionsOf(type)]))
    }
    const input = this.errors.length > count ? undefined : this.#read(path, value, parseCheck)
    if (input === undefined) return []
    return [{ kind: 'check', input, ...(cluster === undefined ? {} : { cluster }) }]
  }

  #instances(value: unknown): readonly InstanceDefinition[] {
    const items = this.#read(['instances'], value, toInstanceList) ?? []
    const instances = new Map<string, InstanceDefinition>()
    for (const [index, item] of items.entries()) {
      const instance = this.#instance(['instances', index], item)
      if (instance === undefined) continue
      const id = `${formatAddress(instance.ip, instance.port)} ${instance.cluster}`
      if (instances.has(id)) {
        this.#fail(
          ['instances', index],
          `${formatAddress(instance.ip, instance.port)} is listed twice`,
        )
      }
      instances.set(id, instance)
    }
    return [...instances.values()]
  }

  #instance(path: KeyPath, item: unknown): InstanceDefinition | undefined {
    const table = isTable(item) ? this.#table(path, item, INSTANCE_KEYS) : {}
    const read = <T>(key: string, parse: (value: unknown) => T): T | undefined =>
      this.#read([...path, key], table[key], parse)
    if (isTable(item) && table['address'] === undefined) this.#fail(path, 'the address is missing')
    const address = isTable(item)
      ? read('address', parseAddress)
      : this.#read(path, item, parseAddress)
    const metadata = this.#metadata([...path, 'metadata'], table['metadata'])
    for (const [key, advice] of RESERVED_KEYS) {
      if (metadata.has(key)) this.#fail([...path, 'metadata', key], `not allowed here; ${advice}`)
    }
    this.#read([...path, 'metadata'], metadata, () => parseLeaseTimes(metadata))
    const isStandby = read('standby', toBoolean)
    if (isStandby !== undefined && metadata.has(STANDBY_KEY)) {
      this.#fail([...path, 'metadata', STANDBY_KEY], 'conflicts with standby; remove one')
    }
    if (isStandby === true) metadata.set(STANDBY_KEY, 'true')
    const checkPort = read('check_port', toCheckPort)
    if (checkPort !== undefined && metadata.has(CHECK_PORT_KEY)) {
      this.#fail([...path, 'metadata', CHECK_PORT_KEY], 'conflicts with check_port; remove one')
    }
    if (checkPort !== undefined) metadata.set(CHECK_PORT_KEY, checkPort)
    const fields = {
      cluster: read('cluster', toCluster) ?? parseClusterName(''),
      weight: parseWeight(read('weight', numberUpTo(10_000)) ?? 1),
      enabled: read('enabled', toBoolean),
      metadata,
    }
    return address && { ...address, ...fields }
  }

  /** Returns a table, or an empty one if the value is absent or invalid. */
  #table(path: KeyPath, value: unknown, known?: readonly string[]): JsonObject {
    if (!isTable(value)) {
      if (value !== undefined) this.#fail(path, 'expected a table')
      return {}
    }
    for (const [key, item] of Object.entries(value)) {
      if (known === undefined || known.includes(key)) continue
      // `[service.my.app]` declares the key `app` of the service `my`.
      const isName = path.length === 0 && isTable(item) && SERVICE_KEYS.some((k) => k in item)
      const advice = 'put a service name that contains a dot in quotes'
      this.#fail([...path, key], isName ? advice : unknownKeyMessage(key, known))
    }
    return value
  }

  /** Returns the parsed value, or undefined if it is absent or invalid. */
  #read<T>(path: KeyPath, value: unknown, parse: (value: unknown) => T): T | undefined {
    try {
      return value === undefined ? undefined : parse(value)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this.#fail(path, error.message.trim())
      return undefined
    }
  }

  #fail(path: KeyPath, message: string): void {
    this.errors.push({ path, message })
  }
}

const RESERVED_KEYS = [
  [OWNER_KEY, 'use --owner'],
  [DRAIN_KEY, 'use cairn instance drain'],
] as const

/** Converts each form of value to the text that is stored in metadata. */
export const TO_TEXT: Readonly<Record<ValueForm, (value: unknown) => string>> = {
  scalar(value) {
    if (typeof value === 'string' || typeof value === 'number') return String(value)
    throw invalid('expected a string or a number')
  },
  boolean: (value) => String(toBoolean(value)),
  route(value) {
    const steps: readonly unknown[] = Array.isArray(value) ? value : [value]
    if (steps.every(isSelectorText)) return steps.join(';')
    throw invalid('expected a selector such as "role=primary", or a list of selectors')
  },
  split(value) {
    const parts = Object.entries(isTable(value) ? value : {}).map(([selector, share]) => {
      const hasSign = typeof share === 'string' && /^[\d.]+ ?%$/.test(share)
      return [selector, hasSign ? Number(share.slice(0, -1)) : share] as const
    })
    const isValid = parts.every(([selector, percent]) => {
      return (
        isSelectorText(selector) &&
        typeof percent === 'number' &&
        /^\d+(?:\.\d\d?)?$/.test(`${percent}`)
      )
    })
    if (parts.length > 0 && isValid) return parts.map((part) => part.join(':')).join(';')
    throw invalid('expected percentages by selector, such as { "version=v2" = 5 }')
  },
}

function isSelectorText(value: unknown): value is string {
  return typeof value === 'string' && !/[\p{Cc}\p{Surrogate}]/u.test(value)
}

function toMetadataValue(value: unknown): string {
  if (typeof value === 'string' || typeof value === 'boolean') return String(value)
  if (isTable(value)) throw invalid('expected a string; put a key that contains a dot in quotes')
  // As a number, version 1.10 would become 1.1.
  throw invalid('expected a string; put the value in quotes')
}

function toInstanceList(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw invalid('expected a list, such as ["10.0.0.7:80"]')
  if (value.length <= DEFINITION_INSTANCES_MAX) return value
  throw invalid(`at most ${DEFINITION_INSTANCES_MAX} instances are allowed`)
}

function toBoolean(value: unknown): boolean {
  const flag = parseBoolean(value)
  if (flag !== undefined) return flag
  throw invalid('expected true or false')
}

/** Returns the port as the text that is stored in metadata. */
function toCheckPort(value: unknown): string {
  const text = typeof value === 'number' ? String(value) : ''
  if (parseCheckPort(text) !== undefined) return text
  throw invalid(`expected ${CHECK_PORT_VALUES}`)
}

function toCluster(value: unknown): ClusterName {
  if (typeof value === 'string' && /^[\w-]{1,64}$/.test(value)) return parseClusterName(value)
  throw invalid('a cluster name must have 1 to 64 letters, digits, hyphens and underscores')
}

function numberUpTo(max: number): (value: unknown) => number {
  return (value) => {
    if (typeof value === 'number' && value >= 0 && value <= max) return value
    throw invalid(`expected a number from 0 to ${max}`)
  }
}
