import {
  compareCaseVariants,
  extraNameRef,
  preferredCaseVariant,
} from '../../core/dns/compile/name-claims.ts'
import { metadataPolicyKey } from '../../core/releases/policy.ts'
import { lowerAscii } from '../../core/dns/labels.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { NAME_PREFIX, routingOf } from '../../core/registry/routing.ts'
import {
  DEFAULT_SETTINGS,
  findService,
  serviceId,
  type ServiceRef,
  type ServiceSettings,
  groupedName,
} from '../../core/registry/state.ts'
import { partitionPoint } from '../../kernel/binary-search.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import { checkAliases } from './aliases.ts'
import type { NamespaceAliases } from '../namespaces/namespace-aliases.ts'
import type { Telemetry } from '../ports.ts'

/** The namespaces that an administrator has explicitly created. */
interface DeclaredNamespaces {
  has(id: NamespaceId): boolean
}

/**
 * Lists of services whose names differ only in case and so compete for one DNS name. Each list is
 * in order of precedence. Its key is the service ID of the preferred spelling
 * (`preferredCaseVariant`).
 */
type Variants = Map<string, ServiceRef[]>

/**
 * Resolves collisions between services whose names differ only in case and therefore share one DNS
 * name, and between services and extra names.
 */
export class NameCollisions {
  readonly #registry: Registry
  readonly #namespaces: DeclaredNamespaces
  readonly #aliases: NamespaceAliases
  /**
   * Services that claim their DNS name. To keep the index small, it omits services that already use
   * the preferred spelling, which is the common case.
   */
  readonly #owners: Variants = new Map()
  readonly #yielding: Variants = new Map()
  /** The services that declare each extra name, keyed like `Variants`. */
  readonly #declarers: Variants = new Map()
  /** The keys under which each service is listed in `#declarers`, by service ID. */
  readonly #declared = new Map<string, readonly string[]>()
  readonly #telemetry: Pick<Telemetry, 'event'>

  constructor(
    registry: Registry,
    namespaces: DeclaredNamespaces,
    aliases: NamespaceAliases,
    telemetry: Pick<Telemetry, 'event'>,
  ) {
    this.#telemetry = telemetry
    this.#registry = registry
    this.#namespaces = namespaces
    this.#aliases = aliases
    registry.onCommit((changes) => {
      for (const change of changes) {
        if (affectsNames(change)) this.#reindex(change.ref)
        if (change.kind === 'service_put' || change.kind === 'service_removed') {
          this.#reindexExtraNames(change.ref)
        }
      }
    })
  }

  /**
   * Returns true if the service must leave its DNS name to an extra name, or to a service that
   * differs only in case and that the caller may not write.
   *
   * Throws `permission_denied` if a new service would take over the
   * DNS alias of a namespace or group.
   */
  mustYield(grant: Grant<WriteService>, appliedBy?: string): true | undefined {
    const ref = grant.action.service
    if (!this.#aliases.hasServices(ref.namespace)) this.#aliases.checkId(ref.namespace)
    const isNew = findService(this.#registry.snapshot, ref) === undefined
    if (!grant.isAdmin && isNew) {
      checkAliases(grant, this.#aliases.configured, this.#namespaces.has(ref.namespace))
    }
    const isMoved = isNew && this.#isMovable(grant, ref, appliedBy)
    if (!isMoved && this.#extraNameAt(ref) !== undefined) return true
    const owner = grant.isAdmin ? undefined : this.#otherOwnerOf(ref)
    return owner === undefined || mayWrite(grant, owner) ? undefined : true
  }

  /**
   * Throws `permission_denied` if new settings add an extra name that the caller could not use as a
   * service name. That requires write permission for the name, and for its current owner if the
   * spelling differs in case. Throws `conflict` if the name would be taken from another service.
   */
  checkExtraNames(grant: Grant<WriteService>, settings: ServiceSettings, appliedBy?: string): void {
    const { service } = grant.action
    const before = findService(this.#registry.snapshot, service)?.settings ?? DEFAULT_SETTINGS
    for (const label of routingOf(settings).names.keys()) {
      if (routingOf(before).names.has(label)) continue
      const ref = extraNameRef(service, label)
      const owner = this.#otherOwnerOf(ref) ?? this.#extraNameAt(ref) ?? ref
      const denied = [ref, owner].find((each) => !grant.isAdmin && !mayWrite(grant, each))
      if (denied === undefined) {
        if (!this.#isMovable(grant, ref, appliedBy)) this.#checkUnused(grant, ref)
        continue
      }
      const reason =
        denied === ref ? `the service name ${label}` : 'the service that uses this name'
      throw new CairnError(
        'permission_denied',
        `${NAME_PREFIX}${label} requires write permission for ${reason}`,
      )
    }
  }

  /** Throws `conflict` if a service that does not exist yet has the name of an extra name. */
  checkNewService(grant: Grant<WriteService>, appliedBy?: string): void {
    const ref = grant.action.service
    if (findService(this.#registry.snapshot, ref) !== undefined) return
    const [holder] = this.#declarersAt(ref)
    if (holder === undefined || this.#isMovable(grant, ref, appliedBy)) return
    throw nameInUseError(grant, ref, holder)
  }

  /** Returns the extra names of other services that a service would get with these settings. */
  findMovedNames(grant: Grant<WriteService>, settings: ServiceSettings): readonly string[] {
    const { service } = grant.action
    const stored = findService(this.#registry.snapshot, service)
    const { names } = routingOf(stored?.settings ?? DEFAULT_SETTINGS)
    const added = [...routingOf(settings).names.keys()].filter((label) => !names.has(label))
    return (stored === undefined ? [service.name, ...added] : added).filter(
      (label) => this.#declarersAt(extraNameRef(service, label)).length > 0,
    )
  }

  /**
   * Returns true if a name is an extra name that only the owner `appliedBy` has applied. That owner
   * may move it, and does so by adding it first, so that the name never stops resolving.
   */
  #isMovable(grant: Grant<WriteService>, ref: ServiceRef, appliedBy: string | undefined): boolean {
    if (appliedBy === undefined) return false
    const key = lowerAscii(metadataPolicyKey(NAME_PREFIX + ref.name))
    const holders = this.#declarersAt(ref)
    const isOwn = (holder: ServiceRef): boolean => {
      const { owners = [] } = findService(this.#registry.snapshot, holder)?.settings ?? {}
      const claimants = owners.filter(({ claims }) => claims.some(([k]) => lowerAscii(k) === key))
      return claimants.length === 1 && claimants[0]?.name === appliedBy
    }
    const mayMove = (holder: ServiceRef): boolean => grant.isAdmin || mayWrite(grant, holder)
    return holders.length > 0 && holders.every((holder) => isOwn(holder) && mayMove(holder))
  }

  /** Describes each name for which a service competes with another service and its extra names. */
  describeRivals(grant: Grant<WriteService>): readonly string[] {
    const { service } = grant.action
    const stored = findService(this.#registry.snapshot, service)
    if (stored === undefined) return []
    const notes = [...routingOf(stored.settings).names.keys()].flatMap((label) => {
      const ref = extraNameRef(service, label)
      const [rival] = this.#otherOwnerOf(ref) || this.#claimsName(ref) ? [] : this.#yieldingAt(ref)
      return rival
        ? [`${nameFor(grant, rival)} also wants the name ${label}, which stays here`]
        : []
    })
    const [holder] = stored.yields === true ? this.#declarersAt(service) : []
    if (holder === undefined) return notes
    return [...notes, `the DNS name ${service.name} is an extra name of ${nameFor(grant, holder)}`]
  }

  /** Throws if a new extra name could displace another service's extra name or yielding service. */
  #checkUnused(grant: Grant<WriteService>, ref: ServiceRef): void {
    const holders = [...this.#declarersAt(ref), ...this.#yieldingAt(ref)]
    const holder = holders.find((other) => serviceId(other) !== serviceId(grant.action.service))
    if (holder !== undefined) throw nameInUseError(grant, ref, holder)
  }

  #declarersAt(ref: ServiceRef): readonly ServiceRef[] {
    return this.#declarers.get(serviceId(preferredCaseVariant(ref))) ?? []
  }

  #yieldingAt(ref: ServiceRef): readonly ServiceRef[] {
    return this.#yielding.get(serviceId(preferredCaseVariant(ref))) ?? []
  }

  /**
   * Returns the extra name that occupies a service's DNS name, spelled as in the declaring service.
   * Returns undefined if there is none, or if the service already claims the name.
   */
  #extraNameAt(ref: ServiceRef): ServiceRef | undefined {
    if (this.#declarers.size === 0 || this.#claimsName(ref)) return undefined
    const first = preferredCaseVariant(ref)
    const declarer = this.#declarers.get(serviceId(first))?.[0]
    return declarer && extraNameRef(declarer, first.name)
  }

  #reindexExtraNames(ref: ServiceRef): void {
    const id = serviceId(ref)
    for (const key of this.#declared.get(id) ?? []) setIncluded(this.#declarers, key, ref, false)
    const { settings = DEFAULT_SETTINGS } = findService(this.#registry.snapshot, ref) ?? {}
    const keys = [...routingOf(settings).names.keys()].map((label) =>
      serviceId(preferredCaseVariant(extraNameRef(ref, label))),
    )
    for (const key of keys) setIncluded(this.#declarers, key, ref, true)
    if (keys.length === 0) this.#declared.delete(id)
    else this.#declared.set(id, keys)
  }

  /** Returns true if the service's DNS name belongs to another service. */
  hasOtherOwner(ref: ServiceRef): true | undefined {
    return (this.#otherOwnerOf(ref) ?? this.#extraNameAt(ref)) && true
  }

  /**
   * Returns true if removing this service would pass its DNS name to another service whose name
   * differs only in case.
   */
  protectsName(ref: ServiceRef): boolean {
    if (this.#yielding.size === 0 || !this.#claimsName(ref)) return false
    return this.#yielding.has(serviceId(preferredCaseVariant(ref)))
  }

  #otherOwnerOf(ref: ServiceRef): ServiceRef | undefined {
    const first = preferredCaseVariant(ref)
    const owner = this.#claimsName(first) ? first : this.#owners.get(serviceId(first))?.[0]
    return owner === undefined || compareCaseVariants(owner, ref) === 0 ? undefined : owner
  }

  #claimsName(ref: ServiceRef): boolean {
    const service = findService(this.#registry.snapshot, ref)
    return service !== undefined && service.yields !== true
  }

  #reindex(ref: ServiceRef): void {
    const service = findService(this.#registry.snapshot, ref)
    const doesYield = service?.yields === true
    const first = preferredCaseVariant(ref)
    const isFirst = first === ref || compareCaseVariants(first, ref) === 0
    if (isFirst && !doesYield && this.#yielding.size === 0) return
    const id = serviceId(first)
    const wasYielding = this.#yielding
      .get(id)
      ?.some((other) => compareCaseVariants(other, ref) === 0)
    const holder = doesYield && wasYielding !== true ? this.#declarers.get(id)?.[0] : undefined
    if (holder !== undefined) {
      const fields = { namespace: ref.namespace, service: groupedName(ref) }
      this.#telemetry.event('warn', 'name_in_use', { ...fields, holder: groupedName(holder) })
    }
    setIncluded(this.#yielding, id, ref, doesYield)
    setIncluded(this.#owners, id, ref, !isFirst && service !== undefined && !doesYield)
  }
}

function nameFor(grant: Grant<WriteService>, ref: ServiceRef): string {
  const mayRead = grant.isAdmin || grant.may({ verb: 'read', subject: 'naming', ...ref })
  return mayRead ? `the service ${ref.name}` : 'another service'
}

function nameInUseError(
  grant: Grant<WriteService>,
  ref: ServiceRef,
  holder: ServiceRef,
): CairnError {
  const problem = `the DNS name ${ref.name} belongs to ${nameFor(grant, holder)}`
  const message = `${problem}: use another name, or remove it there first`
  return new CairnError('conflict', message, { reason: 'name_taken' })
}

function mayWrite(grant: Grant<WriteService>, ref: ServiceRef): boolean {
  return grant.may({ verb: 'write', subject: 'naming', ...ref })
}

/**
 * Returns true if the change may affect which service owns a DNS name that is shared by names
 * differing only in case.
 */
function affectsNames(change: AppliedChange): boolean {
  if (change.kind !== 'instance_put') return true
  return change.before === undefined || change.before.yields !== change.after.yields
}

/** Adds a service to its sorted variant list or removes it, according to `isIncluded`. */
function setIncluded(variants: Variants, id: string, ref: ServiceRef, isIncluded: boolean): void {
  const list = variants.get(id)
  if (list === undefined) {
    if (isIncluded) variants.set(id, [ref])
    return
  }
  const at = partitionPoint(list, (other) => compareCaseVariants(other, ref) < 0)
  const candidate = list[at]
  const isPresent = candidate !== undefined && compareCaseVariants(candidate, ref) === 0
  if (isIncluded && !isPresent) list.splice(at, 0, ref)
  if (!isIncluded && isPresent) list.splice(at, 1)
  if (list.length === 0) variants.delete(id)
}
