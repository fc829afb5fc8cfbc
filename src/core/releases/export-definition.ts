import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { CairnError } from '../../kernel/errors.ts'
import { asObject, type JsonObject } from '../../kernel/json.ts'
import { findMetadataErrors } from '../routing/metadata-errors.ts'
import { CHECK_PORT_KEY, parseCheckPort } from '../registry/check-port.ts'
import { checkToJson, parseCheck } from '../registry/checkers/check-json.ts'
import { headersOf, type Checker } from '../registry/checkers/checker.ts'
import { isSecretHeader } from '../registry/checkers/secret-headers.ts'
import { ownCheckerOf } from '../registry/clusters.ts'
import { DEFAULT_CLUSTER } from '../registry/ids.ts'
import {
  DRAIN_KEY,
  type Instance,
  type Metadata,
  isStandby,
  STANDBY_KEY,
} from '../registry/instance.ts'
import { OWNER_KEY, STAGED_KEY } from '../registry/owners.ts'
import { STORED_POLICY_KEYS, type ValueForm } from '../registry/policy-keys.ts'
import { NAME_PREFIX } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { omitKeys } from './definition.ts'
import { isValidAddress, TO_TEXT } from './parse-definition.ts'
import { checkPolicyKey, policyName } from './policy.ts'
import { withoutDrains } from '../registry/rules/apply-rules.ts'

export interface ExportedDefinition {
  /** Applying it to the same service changes nothing. */
  readonly definition: JsonObject
  /** Describes each password, and each value that a definition cannot express. */
  readonly omitted: readonly string[]
}

export interface CheckSecret {
  /** The policy key of the check that has the secret. */
  readonly check: string
  /** `password`, or the name of a secret header in lower case. */
  readonly kind: string
  readonly value: string
}

/** Returns the name of a file that will hold the secret, or undefined if none will. */
type SecretFileOf = (secret: CheckSecret) => string | undefined

/**
 * Returns the JSON form of a service's policy and of its own persistent instances. If `owner` is
 * given, returns only that owner's part. A check's secret is left out, or replaced by an option
 * such as `password_file` if `fileOf` gives it a file.
 */
export function exportDefinition(
  { settings, instances }: RegistryService,
  owner?: string,
  fileOf?: SecretFileOf,
): ExportedDefinition {
  const claims = new Map(settings.owners?.find(({ name }) => name === owner)?.claims)
  const isIncluded = (key: string): boolean => owner === undefined || claims.has(key)
  const omitted: string[] = []
  const exportCheck = (key: string, checker: Checker | undefined): JsonObject | undefined => {
    if (checker === undefined || !isIncluded(key)) return undefined
    const json = checkToJson(checker)
    if (!isSameJson(json, () => checkToJson(parseCheck(json).checker))) {
      omitted.push(`${policyName(key)}, which has options that are invalid in a file`)
      return undefined
    }
    const exported: Record<string, unknown> = { ...json }
    if ('password' in checker && checker.password !== '') {
      const file = fileOf?.({ check: key, kind: 'password', value: checker.password })
      if (file === undefined) omitted.push(`the password of ${policyName(key)}`)
      else exported['password_file'] = file
    }
    for (const [name, value] of headersOf(checker).filter(isSecretHeader)) {
      const kind = name.toLowerCase()
      const file = fileOf?.({ check: key, kind, value })
      if (file === undefined) omitted.push(`the value of the header ${name} of ${policyName(key)}`)
      else {
        const headers = Object.entries(asObject(exported['headers']))
        exported['headers'] = tableOf(headers.filter(([other]) => other !== name))
        exported[`${kind}_file`] = file
      }
    }
    return withoutUndefined(exported)
  }
  const listed = instances.list.filter((instance) => {
    if (instance.kind !== 'persistent' || instance.copiedFrom !== undefined) return false
    if (owner !== undefined && instance.metadata.get(OWNER_KEY) !== owner) return false
    const address = exportAddress(instance)
    if (isValidAddress(address)) return true
    omitted.push(`instance ${address}, whose address is invalid`)
    return false
  })
  const clusters = [...settings.clusters].flatMap(([name, cluster]) => {
    const check = exportCheck(checkPolicyKey(name), ownCheckerOf(cluster))
    return check === undefined ? [] : [[name, { check }] as const]
  })
  const { protectThreshold: threshold } = settings
  const hasThreshold = threshold > 0 && threshold <= 1 && isIncluded('threshold')
  const definition = withoutUndefined({
    instances: listed.length === 0 ? undefined : listed.map(exportInstance),
    check: exportCheck(checkPolicyKey(undefined), settings.check),
    ...exportMetadata(new Map([...settings.metadata].filter(([k]) => isIncluded(`metadata/${k}`)))),
    protect_threshold: hasThreshold ? threshold : undefined,
    clusters: tableOf(clusters),
  })
  return { definition, omitted }
}

/** Uses the named keys where they reproduce the stored text, and `metadata` for everything else. */
function exportMetadata(metadata: Metadata): JsonObject {
  const invalidKeys = new Set(findMetadataErrors(metadata, 'service').map(({ key }) => key))
  const named: [string, unknown][] = []
  const names: [string, unknown][] = []
  const raw: [string, unknown][] = []
  for (const [key, text] of metadata) {
    const { name, form = 'route' } = STORED_POLICY_KEYS.get(key) ?? {}
    const value = FROM_TEXT[form](text)
    const isExact = !invalidKeys.has(key) && isSameJson(text, () => TO_TEXT[form](value))
    if (isExact && name !== undefined) named.push([name, value])
    else if (isExact && key.startsWith(NAME_PREFIX))
      names.push([key.slice(NAME_PREFIX.length), value])
    else raw.push([key, text])
  }
  return { ...Object.fromEntries(named), names: tableOf(names), metadata: tableOf(raw) }
}

const FROM_TEXT: Readonly<Record<ValueForm, (text: string) => unknown>> = {
  scalar: (text) => (/^[1-9]\d{0,8}$/.test(text) ? Number(text) : text),
  boolean: (text) => text === 'true',
  route: (text) => (text.includes(';') ? text.split(';') : text),
  split: (text) =>
    Object.fromEntries(
      text.split(';').map((part) => {
        const colon = part.lastIndexOf(':')
        return [part.slice(0, colon), Number(part.slice(colon + 1))]
      }),
    ),
}

/** Returns an instance's address as it is registered, unless a file cannot hold that spelling. */
function exportAddress({ ip, port }: Instance): string {
  const address = formatAddress(ip, port)
  return isValidAddress(address) ? address : formatAddress(canonicalHost(ip), port)
}

function exportInstance(instance: Instance): string | JsonObject {
  const address = exportAddress(instance)
  // With `enabled = false` in the file, `apply` would make a drain permanent.
  const options = instanceOptions(withoutDrains(instance))
  return Object.keys(options).length === 0 ? address : { address, ...options }
}

/** Returns the keys of an instance's table, apart from its address and from default values. */
export function instanceOptions(
  instance: Pick<Instance, 'cluster' | 'weight' | 'enabled' | 'metadata'>,
): JsonObject {
  const { cluster, weight, enabled, metadata } = instance
  const marks = [OWNER_KEY, STAGED_KEY, DRAIN_KEY]
  const standby = isStandby(instance) ? [STANDBY_KEY] : []
  const checkPort = parseCheckPort(metadata.get(CHECK_PORT_KEY))
  const named = [...standby, ...(checkPort === undefined ? [] : [CHECK_PORT_KEY])]
  return withoutUndefined({
    cluster: cluster === DEFAULT_CLUSTER ? undefined : cluster,
    weight: weight === 1 ? undefined : weight,
    standby: isStandby(instance) || undefined,
    enabled: enabled ? undefined : false,
    check_port: checkPort,
    metadata: tableOf([...omitKeys(metadata, ...marks, ...named)]),
  })
}

function tableOf(entries: readonly (readonly [string, unknown])[]): JsonObject | undefined {
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

function withoutUndefined(table: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(table).filter(([, value]) => value !== undefined))
}

/** Returns true if `reparse` accepts its input and reproduces `expected`. */
function isSameJson(expected: unknown, reparse: () => unknown): boolean {
  try {
    return JSON.stringify(reparse()) === JSON.stringify(expected)
  } catch (error) {
    if (error instanceof CairnError) return false
    throw error
  }
}
