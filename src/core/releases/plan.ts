import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import { findRejectedMetadata } from '../routing/metadata-errors.ts'
import { findSelectorWarnings, rejectNewNegation } from '../routing/selector-warnings.ts'
import { validateMetadata, type MetadataLimits } from '../nacos/parse-metadata.ts'
import { isGivenSecret, isHiddenHeader } from '../registry/checkers/secret-headers.ts'
import { canonicalKey, DEFAULT_CLUSTER, instanceKey, type InstanceKey } from '../registry/ids.ts'
import { DRAIN_KEY, NO_METADATA, type Instance, type Metadata } from '../registry/instance.ts'
import { lengthOfOwners, OWNER_KEY, type ServiceOwner } from '../registry/owners.ts'
import { DEFAULT_ROUTING, NAME_PREFIX, routingOf, usesRoles } from '../registry/routing.ts'
import { DEFAULT_SETTINGS, type RegistryService, type ServiceSettings } from '../registry/state.ts'
import { type InstanceDefinition, type PolicyEntry, type ServiceDefinition } from './definition.ts'
import { instanceOptions } from './export-definition.ts'
import {
  digestOf,
  isCheckPolicyKey,
  metadataPolicyKey,
  policyKeyOf,
  policyName,
  policySecret,
  withStoredHeaders,
  policyValue,
  removePolicy,
  ROUTE_POLICY_KEY,
  setPolicy,
} from './policy.ts'
import { declaredSplitOf, SPLIT_POLICY_KEY } from './overruled-split.ts'
import { checkNotes } from './check-notes.ts'
import { isHostDrained, withoutDrains } from '../registry/rules/apply-rules.ts'
import { formatScopedCommand } from '../../kernel/command-line.ts'

/** Maximum stored size of a service's owners in characters, because they share one record. */
const OWNERS_LENGTH_MAX = 200_000
/** The name of the entry that holds the policy of owners that have left. */
const DEPARTED = ''
const CONFLICTS_LISTED = 10
const UNLISTED_NAMED = 20

export interface DefinitionRequest {
  /** Undefined if the owner no longer lists the service. */
  readonly definition: ServiceDefinition | undefined
  readonly owner: string | undefined
  /**
   * Whether to remove what the definition omits. With an owner, that is the owner's instances and
   * policy. Without one, it is the instances that were applied without one.
   *
   * Undefined means that the definition claims to be complete. An owner's leftovers then go, and
   * those without an owner are reported as `Plan.unlisted`. A service that routes by role is never
   * taken to be complete, because its servers come and go by their own steps.
   */
  readonly isPrune: boolean | undefined
  /** True if the user has agreed to remove the instances of `Plan.unlisted`. */
  readonly removesUnlisted?: boolean | undefined
  /** True to keep the extra names that the definition omits, until another service has them. */
  readonly keepsNames?: boolean
  /** Whether to take over conflicting instances and policy from other owners. */
  readonly isForce: boolean
  /** True if the instances' own unit sends the request, so that a removal decides no contest. */
  readonly isByOwnUnit?: boolean
  /** True if the caller may not read the service, so that no note names what the owner has. */
  readonly isWriteOnly?: boolean
  /** True if the caller may not write the service, so that no password is compared. */
  readonly isReadOnly?: boolean
  /** The limits of the service's metadata, which includes the keys that the definition omits. */
  readonly limits: MetadataLimits
}

/** One difference between a service and its definition. `from` and `to` never hold a password. */
export interface Difference {
  readonly action: 'add' | 'change' | 'remove'
  readonly kind: 'instance' | 'policy' | 'owner'
  readonly name: string
  readonly from?: unknown
  readonly to?: unknown
  readonly passwordChanged?: true | undefined
}

/** The fields that a definition sets on an instance. */
type InstanceFields = Omit<InstanceDefinition, 'enabled'> & Pick<Instance, 'enabled' | 'standsIn'>

export interface InstancePut {
  readonly before: Instance | undefined
  readonly to: InstanceFields
  /** For a new instance, the drained or disabled one at the same address in another cluster. */
  readonly previous: Instance | undefined
}

/** The changes that bring a service to its definition. `switch-order.ts` puts them in order. */
export interface Plan {
  /** The settings with the definition's policy added. Undefined if that changes nothing. */
  readonly settingsWithPolicy: ServiceSettings | undefined
  readonly puts: readonly InstancePut[]
  readonly removals: readonly InstanceKey[]
  /** Those settings without the pruned policy. Undefined if pruning changes nothing. */
  readonly settingsAfterPruning: ServiceSettings | undefined
  readonly differences: readonly Difference[]
  /**
   * The instances that were applied without an owner, and that a complete definition omits. An
   * owner's definition has them only the first time, because they may be its own deleted lines.
   */
  readonly unlisted: readonly string[]
  /** Describes each object that was left alone although it differs from the definition. */
  readonly notes: readonly string[]
}

/** Compares a service with its definition. Throws `conflict` if another owner disagrees. */
export function planDefinition(
  service: RegistryService | undefined,
  request: DefinitionRequest,
): Plan {
  const definition = request.definition && withRegisteredSpellings(request.definition, service)
  return new Planner(service, { ...request, definition }).plan()
}

/** Returns the settings that a plan ends with, or undefined if it leaves them as they are. */
export function finalSettingsOf(plan: Plan): ServiceSettings | undefined {
  return plan.settingsAfterPruning ?? plan.settingsWithPolicy
}

/** Returns the write that leaves an instance's fields as they are. */
export function toUnchangedPut(before: Instance): InstancePut {
  const { ip, port, cluster, weight, enabled, metadata } = before
  return { before, previous: before, to: { ip, port, cluster, weight, enabled, metadata } }
}

/** Spells each address as it is registered, so that another spelling adds no second instance. */
function withRegisteredSpellings(
  definition: ServiceDefinition,
  service: RegistryService | undefined,
): ServiceDefinition {
  if (service === undefined) return definition
  const listed = new Set(definition.instances.map(keyOfDefinition))
  const others = service.instances.list.filter(({ key, kind }) => {
    return kind === 'persistent' && !listed.has(key)
  })
  const spellings = new Map(others.map(({ key, ip }) => [canonicalKey(key), ip]))
  const respell = (instance: InstanceDefinition): InstanceDefinition => {
    if (service.instances.get(keyOfDefinition(instance)) !== undefined) return instance
    const key = canonicalKey(keyOfDefinition(instance))
    const ip = spellings.get(key) ?? instance.ip
    // A file may list two spellings of one address, which are then two instances.
    spellings.delete(key)
    return { ...instance, ip }
  }
  return { ...definition, instances: definition.instances.map(respell) }
}

const OVERRULED_NOTE =
  'did not apply split, because an operator has ended this canary: update the file, or use --force'

function isSplit(entry: PolicyEntry): boolean {
  return policyKeyOf(entry) === SPLIT_POLICY_KEY
}

class Planner {
  readonly #service: RegistryService | undefined
  readonly #request: DefinitionRequest
  /** The digests of each owner's policy keys, as the plan changes them. */
  readonly #claims: Map<string, Map<string, string>>
  /** The digests of the declared splits whose canary an operator has ended. */
  readonly #overruled: ReadonlySet<string | undefined>
  readonly #differences: Difference[] = []
  readonly #notes: string[] = []
  readonly #conflicts: string[] = []
  /** The persistent instances that are drained or disabled, by address. */
  readonly #outOfService: ReadonlyMap<string, Instance>

  constructor(service: RegistryService | undefined, request: DefinitionRequest) {
    this.#service = service
    this.#request = request
    const out = (service?.instances.list ?? []).filter(({ kind, drain, enabled }) => {
      return kind === 'persistent' && (drain !== undefined || !enabled)
    })
    this.#outOfService = new Map(out.map((item) => [addressKeyOf(item), item]))
    const { owners = [] } = service?.settings ?? {}
    this.#claims = new Map(owners.map(({ name, claims }) => [name, new Map(claims)]))
    const isForced = request.isForce && request.definition?.policy.some(isSplit) === true
    this.#overruled = new Set(isForced ? [] : owners.map(({ overruledSplit }) => overruledSplit))
  }

  plan(): Plan {
    const { definition, owner, limits } = this.#request
    const before = this.#service?.settings ?? DEFAULT_SETTINGS
    const declared = this.#declare(before)
    const puts = (definition?.instances ?? []).flatMap((instance) => this.#put(instance))
    if (this.#conflicts.length > 0) throw conflictError(this.#conflicts)
    const isComplete =
      this.#request.isPrune === undefined && !usesRoles(before) && !usesRoles(declared)
    const isPrune = this.#request.isPrune ?? (isComplete && owner !== undefined)
    const leftovers = this.#findLeftovers(owner)
    const inherited = this.#findInherited(declared)
    const undecided = isComplete && !isPrune ? leftovers : inherited
    const removesUnlisted = this.#request.removesUnlisted === true
    const removals = [
      ...this.#pruneInstances(leftovers, isPrune || (isComplete && removesUnlisted)),
      ...this.#pruneInstances(removesUnlisted ? inherited : [], true),
    ]
    const pruned = this.#prunePolicy(declared, removals.length, isPrune)
    if (declared.metadata !== before.metadata) validateMetadata(pruned.metadata, limits)
    if (definition !== undefined) {
      this.#notes.push(
        ...this.#unownedNotes(definition, new Set(removals)),
        ...checkNotes(pruned),
        ...this.#selectorNotes(pruned, puts, removals),
      )
    }
    if (this.#differences.length === 0 && pruned !== before) {
      const action = definition === undefined ? 'remove' : 'change'
      this.#differences.push({ action, kind: 'owner', name: owner ?? '' })
    }
    return {
      settingsWithPolicy: declared === before ? undefined : declared,
      puts,
      removals,
      settingsAfterPruning: pruned === declared ? undefined : pruned,
      differences: this.#differences,
      unlisted: removesUnlisted ? [] : undecided.map(nameOfInstance),
      notes: this.#notes,
    }
  }

  #selectorNotes(
    settings: ServiceSettings,
    puts: Plan['puts'],
    removals: Plan['removals'],
  ): readonly string[] {
    if (routingOf(settings) === DEFAULT_ROUTING) return []
    const gone = new Set([...removals, ...puts.map(({ before }) => before?.key)])
    const staying = this.#service?.instances.list.filter(({ key }) => !gone.has(key)) ?? []
    const instances = [...staying, ...puts.map(({ to }) => to)]
    rejectNewNegation(this.#service?.settings ?? DEFAULT_SETTINGS, settings, instances)
    // The notes would reveal selectors and metadata that the caller may not read.
    if (this.#request.isWriteOnly === true) return []
    return findSelectorWarnings(settings, instances).map(({ message }) => message)
  }

  /** Returns the settings with the definition's policy and the owner's claims added. */
  #declare(before: ServiceSettings): ServiceSettings {
    const { definition, owner } = this.#request
    if (definition === undefined) return before
    if (owner !== undefined && !this.#claims.has(owner)) this.#claims.set(owner, new Map())
    let settings = before
    for (const given of definition.policy) {
      const entry = this.#withoutGuess(given, before)
      const key = policyKeyOf(entry)
      const isOverruled = isSplit(entry) && this.#overruled.has(digestOf(entry))
      if (isOverruled) this.#notes.push(OVERRULED_NOTE)
      const after = isOverruled ? settings : setPolicy(settings, entry)
      const from = policyValue(settings, key)
      const to = policyValue(after, key)
      const isNewPassword = policySecret(settings, key) !== policySecret(after, key)
      const isChanged = isNewPassword || JSON.stringify(from) !== JSON.stringify(to)
      // An export that is applied again must claim the same value as the file with the real header.
      const declared = withStoredHeaders(entry, settings, isHiddenHeader)
      if (isChanged || owner !== undefined) this.#claim(declared, isNewPassword)
      if (!isChanged) continue
      settings = after
      const action = from === undefined ? 'add' : 'change'
      const passwordChanged = isNewPassword || undefined
      const name = policyName(key)
      this.#differences.push({ action, kind: 'policy', name, from, to, passwordChanged })
    }
    checkMetadata(before.metadata, settings.metadata, 'service')
    return this.#withOwners(settings)
  }

  /** Replaces a reader's secret with the stored one, so that the plan cannot confirm a guess. */
  #withoutGuess(entry: PolicyEntry, settings: ServiceSettings): PolicyEntry {
    if (this.#request.isReadOnly !== true || entry.kind !== 'check') return entry
    const key = policyKeyOf(entry)
    const password = policySecret(settings, key)
    const { checker } = entry.input
    if (password === '') return entry
    if ('headers' in checker) {
      if (!checker.headers.some(isGivenSecret)) return entry
      this.#notes.push(
        `comparing the secret headers of ${policyName(key)} requires write permission`,
      )
      return withStoredHeaders(entry, settings, isGivenSecret)
    }
    if (!('password' in checker) || checker.password === '') return entry
    this.#notes.push(`comparing the password of ${policyName(key)} requires write permission`)
    return { ...entry, input: { ...entry.input, checker: { ...checker, password } } }
  }

  #claim(entry: PolicyEntry, isNewPassword: boolean): void {
    const { owner, isForce } = this.#request
    const key = policyKeyOf(entry)
    const digest = digestOf(entry)
    const rivals: string[] = []
    for (const [name, claims] of this.#claims) {
      if (name === owner) claims.set(key, digest)
      else if (name === DEPARTED) claims.delete(key)
      else if (claims.has(key) && (isNewPassword || claims.get(key) !== digest)) {
        if (isForce) claims.delete(key)
        else rivals.push(name)
      }
    }
    if (rivals.length === 0) return
    const more = rivals.length > 1 ? ` and ${rivals.length - 1} more` : ''
    this.#conflicts.push(`${policyName(key)} differs from that of owner ${rivals[0]}${more}`)
  }

  #put(instance: InstanceDefinition): Plan['puts'] {
    const { owner, isForce } = this.#request
    const before = this.#service?.instances.get(keyOfDefinition(instance))
    const name = nameOfInstance(instance)
    if (before?.copiedFrom !== undefined) {
      this.#notes.push(`${name} is imported by bridge.${before.copiedFrom} and was left alone`)
      return []
    }
    const previousOwner = before?.metadata.get(OWNER_KEY)
    const metadata = new Map(instance.metadata)
    // A new `cluster` makes a new instance, which must not bring the address back into DNS.
    const previous = before ?? this.#outOfService.get(addressKeyOf(instance))
    const own = previous && withoutDrains(previous)
    const drainValue = own?.metadata.get(DRAIN_KEY)
    if (drainValue !== undefined) metadata.set(DRAIN_KEY, drainValue)
    const label = owner ?? previousOwner
    if (label !== undefined) metadata.set(OWNER_KEY, label)
    const to = { ...instance, metadata, enabled: instance.enabled ?? own?.enabled ?? true }
    if (before !== undefined && hasFields(withoutDrains(before), to)) return []
    if (previousOwner !== undefined && previousOwner !== owner && !isForce) {
      this.#conflicts.push(`instance ${name} belongs to owner ${previousOwner}`)
    }
    checkMetadata(before?.metadata ?? NO_METADATA, metadata, 'instance')
    const action = before === undefined ? 'add' : 'change'
    const from = before && describe(withoutDrains(before))
    this.#differences.push({ action, kind: 'instance', name, from, to: describe(to) })
    return [{ before, to, previous }]
  }

  /** Returns what requests without an owner have left, if this is an owner's first complete one. */
  #findInherited(declared: ServiceSettings): readonly Instance[] {
    const { definition, owner, isPrune, isByOwnUnit } = this.#request
    if (owner === undefined || isPrune === false || isByOwnUnit === true) return []
    const isFirst = this.#service?.settings.owners?.some(({ name }) => name === owner) !== true
    const isComplete = (definition?.instances.length ?? 0) > 0 && !usesRoles(declared)
    return isFirst && isComplete ? this.#findLeftovers(undefined) : []
  }

  /** Returns the instances that earlier requests of an owner, or of none, have left. */
  #findLeftovers(owner: string | undefined): readonly Instance[] {
    const { definition } = this.#request
    const listed = new Set(definition?.instances.map(keyOfDefinition))
    return (this.#service?.instances.list ?? []).filter((instance) => {
      if (instance.kind !== 'persistent' || instance.copiedFrom !== undefined) return false
      if (instance.metadata.get(OWNER_KEY) !== owner || listed.has(instance.key)) return false
      return owner !== undefined || instance.isApplied === true
    })
  }

  #pruneInstances(leftovers: readonly Instance[], isPrune: boolean): readonly InstanceKey[] {
    for (const instance of leftovers) {
      const name = nameOfInstance(instance)
      const from = describe(withoutDrains(instance))
      if (isPrune) this.#differences.push({ action: 'remove', kind: 'instance', name, from })
      else if (this.#request.owner !== undefined) this.#noteUnlisted(name)
      if (isPrune && isHostDrained(instance) && this.#request.isWriteOnly !== true)
        this.#notes.push(`the host of ${name} is drained; removing its last instance ends that`)
    }
    return isPrune ? leftovers.map(({ key }) => key) : []
  }

  /** Names the instances that the definition omits, and that no `--prune` would remove. */
  #unownedNotes(
    definition: ServiceDefinition,
    removed: ReadonlySet<InstanceKey>,
  ): readonly string[] {
    const { isWriteOnly, isByOwnUnit } = this.#request
    if (this.#service === undefined || isWriteOnly || isByOwnUnit) return []
    const { ref, instances } = this.#service
    const listed = new Set(definition.instances.map(keyOfDefinition))
    const unlisted = instances.list.filter(({ key, kind, copiedFrom, metadata }) => {
      // An owner's file is not expected to list the instances of other owners.
      if (metadata.has(OWNER_KEY) && this.#request.owner !== undefined) return false
      if (listed.has(key) || removed.has(key)) return false
      return kind === 'persistent' && copiedFrom === undefined
    })
    const notes = unlisted.slice(0, UNLISTED_NAMED).map((instance) => {
      const { ip, port, cluster } = instance
      const isAlone = instances.atAddress(instance).length === 1
      const flags = isAlone ? {} : { cluster, persistent: true as const }
      const command = formatScopedCommand('instance delete', ref, [formatAddress(ip, port)], flags)
      return `${nameOfInstance(instance)} is not listed, but stays; to remove it: ${command}`
    })
    const more = unlisted.length - notes.length
    return more > 0 ? [...notes, `${more} more instances are not listed, but stay`] : notes
  }

  #noteUnlisted(name: string): void {
    if (this.#request.isWriteOnly === true) return
    this.#notes.push(`${name} is no longer listed; --prune removes it`)
  }

  #prunePolicy(declared: ServiceSettings, removalCount: number, isPrune: boolean): ServiceSettings {
    const { definition, owner, keepsNames } = this.#request
    const own = owner === undefined ? undefined : this.#claims.get(owner)
    if (owner === undefined || own === undefined) return declared
    const listed = new Set(definition?.policy.map(policyKeyOf))
    const isSpared = (key: string): boolean =>
      keepsNames === true && key.startsWith(metadataPolicyKey(NAME_PREFIX))
    const unlisted = [...own.keys()].filter((key) => !listed.has(key) && !isSpared(key))
    const others = [...this.#claims].filter(([name]) => name !== owner && name !== DEPARTED)
    let keys = unlisted.filter((key) => !others.some(([, claims]) => claims.has(key)))
    // The owner keeps its claim on these keys, so that a later run can prune them.
    const kept = definition === undefined ? [] : this.#findKeysInUse(declared, keys)
    if (kept.length > 0) {
      const names = kept.map(policyName).join(', ')
      this.#notes.push(`did not prune ${names}: the service has other instances`)
      keys = keys.filter((key) => !kept.includes(key))
    }
    if (isPrune) for (const key of unlisted) if (!kept.includes(key)) own.delete(key)
    if (!isPrune) {
      for (const key of keys) this.#noteUnlisted(policyName(key))
      return declared
    }
    if (definition === undefined) {
      keys = [...new Set([...keys, ...(this.#claims.get(DEPARTED)?.keys() ?? [])])]
      this.#claims.delete(owner)
      this.#claims.delete(DEPARTED)
      // Without its route, DNS would return the remaining replicas as primaries.
      const isInUse = usesRoles(declared) && (this.#service?.instances.size ?? 0) > removalCount
      if (keys.length > 0 && (others.length > 0 || isInUse)) {
        this.#claims.set(DEPARTED, new Map(keys.map((key) => [key, ''])))
        const reason = others.length > 0 ? 'other owners' : 'other instances'
        const names = keys.map(policyName).join(', ')
        this.#notes.push(`did not prune ${names}: the service has ${reason}`)
        keys = []
      }
    }
    let settings = declared
    for (const key of keys) {
      const from = policyValue(settings, key)
      if (from === undefined) continue
      settings = removePolicy(settings, key)
      this.#differences.push({ action: 'remove', kind: 'policy', name: policyName(key), from })
    }
    return this.#withOwners(settings)
  }

  /**
   * Returns the role route and the checks among `keys` if the route is among them and the service
   * has instances of others. Without the route, DNS would return those replicas as primaries.
   */
  #findKeysInUse(settings: ServiceSettings, keys: readonly string[]): readonly string[] {
    if (!keys.includes(ROUTE_POLICY_KEY) || !routingOf(settings).route.isByRole) return []
    const { definition, owner } = this.#request
    // The request takes over the instances that it lists.
    const listed = new Set(definition?.instances.map(keyOfDefinition))
    const isOwn = ({ key, metadata, copiedFrom }: Instance): boolean =>
      metadata.get(OWNER_KEY) === owner || (listed.has(key) && copiedFrom === undefined)
    if ((this.#service?.instances.list ?? []).every(isOwn)) return []
    return keys.filter((key) => key === ROUTE_POLICY_KEY || isCheckPolicyKey(key))
  }

  /** Returns the settings with the current claims. They are the same object if nothing changed. */
  #withOwners(settings: ServiceSettings): ServiceSettings {
    const stored = new Map(settings.owners?.map((owner) => [owner.name, owner]))
    const owners: ServiceOwner[] = []
    for (const [name, claims] of this.#claims) {
      if (name === DEPARTED && claims.size === 0) continue
      const owner = { ...stored.get(name), name, claims: [...claims] }
      const split = declaredSplitOf(owner)
      owners.push({ ...owner, overruledSplit: this.#overruled.has(split) ? split : undefined })
    }
    if (JSON.stringify(owners) === JSON.stringify(settings.owners ?? [])) return settings
    if (lengthOfOwners(owners) > OWNERS_LENGTH_MAX) {
      const problem =
        `the service's list of owners and what they applied exceeds ${OWNERS_LENGTH_MAX} ` +
        'characters: use fewer --owner labels for this service'
      throw new CairnError('too_large', problem)
    }
    return { ...settings, owners: owners.length === 0 ? undefined : owners }
  }
}

export function keyOfDefinition({ ip, port, cluster }: InstanceDefinition): InstanceKey {
  return instanceKey('persistent', ip, port, cluster)
}

function addressKeyOf({ ip, port }: Pick<Instance, 'ip' | 'port'>): string {
  return formatAddress(canonicalHost(ip), port)
}

/** Returns the name of an instance in a `Difference`. */
export function nameOfInstance(instance: Pick<Instance, 'ip' | 'port' | 'cluster'>): string {
  const { cluster } = instance
  return (
    formatAddress(instance.ip, instance.port) +
    (cluster === DEFAULT_CLUSTER ? '' : ` in cluster ${cluster}`)
  )
}

function describe(instance: InstanceFields): unknown {
  const options = instanceOptions({ ...instance, cluster: DEFAULT_CLUSTER })
  return { ...options, owner: instance.metadata.get(OWNER_KEY) }
}

/** Ignores the order of metadata keys, which a TOML table does not have. */
export function hasFields(
  instance: Instance,
  { weight, enabled, metadata }: InstanceFields,
): boolean {
  if (instance.weight !== weight || instance.enabled !== enabled) return false
  if (instance.metadata.size !== metadata.size) return false
  return metadata.entries().every(([key, value]) => instance.metadata.get(key) === value)
}

function checkMetadata(before: Metadata, after: Metadata, of: 'service' | 'instance'): void {
  const error = findRejectedMetadata(before, after, of)
  if (error !== undefined) throw invalid(`${error.key}: ${error.message}`)
}

function conflictError(conflicts: readonly string[]): CairnError {
  const listed = conflicts.slice(0, CONFLICTS_LISTED)
  if (conflicts.length > listed.length) listed.push(`${conflicts.length - listed.length} more`)
  return new CairnError('conflict', `${listed.join('; ')}. Use --force to take over`)
}
