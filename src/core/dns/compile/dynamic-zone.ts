import { routingOf } from '../../registry/routing.ts'
import type { RegistryService, ServiceRef } from '../../registry/state.ts'
import type { BlockGrowth } from '../table/arena.ts'
import { BLOCK_FLAG } from '../table/layout.ts'
import { EmptyNonTerminals } from './empty-non-terminals.ts'
import { extraNameRef, insertClaim, removeClaim } from './name-claims.ts'
import { buildServiceBlock, routeOf, type ServiceOptions } from './service-block.ts'
import { hashLabel, readableNames } from '../labels.ts'
import { prefixName } from '../name.ts'
import { ShardedMap } from './sharded-map.ts'
import { tryEach, type TableWriter } from './table-writer.ts'
import { serviceRoutingOf } from '../../routing/imported-routes.ts'

/**
 * The table keys for all names of one service in one zone. They are needed only to add and remove
 * the service, so they are computed each time instead of stored.
 */
interface ServiceKeys {
  /**
   * Keys of `service.group.namespace` and, where they exist, the short forms `service.group` and
   * `service`.
   */
  readonly forms: readonly Uint8Array[]
  /**
   * The lower-case `service.group.namespace` name, which is equal for services whose names differ
   * only in case. Undefined if that name is too long for DNS.
   */
  readonly folded: string | undefined
}

/**
 * Tracks the zone table entries of one service, or of one of its extra names, in one zone generated
 * from the service registry.
 */
export interface PublishedService {
  /** The service. For an extra name, `ref.name` is its label. */
  readonly ref: ServiceRef
  readonly declaredBy: ServiceRef | undefined
  /** The service's extra names, by label. Undefined if it has never had one. */
  extraNames: Map<string, PublishedService> | undefined
  /** The label of the service's fallback name. An extra name has no fallback name of its own. */
  readonly hashLabel: string
  readonly folded: ServiceKeys['folded']
  block: number
  /**
   * Entry in the zone table's name index for the service's fallback name, `h--` followed by a hash.
   * Every service has such a name.
   */
  hashEntry: number
  /**
   * Entries in the zone table's name index for `service.group.namespace` and its shorter forms.
   * Empty while another service, whose name differs only in case, owns these names.
   */
  nameEntries: readonly number[]
  /**
   * True if DNS returns at least one instance of the service. If two service names differ only in
   * case, a service with instances gets the DNS name.
   */
  isLive: boolean
  /**
   * True if this service has the lowest priority for its DNS name when other services have the same
   * name in a different case.
   */
  yields: boolean
  /**
   * Number of instances at the last attempt to publish the service, even if that attempt failed
   * because the zone table was full. Initially −1.
   */
  instanceCount: number
  unpublishedCount: number
}

const NO_ENTRIES: readonly number[] = []

/**
 * A DNS zone generated from the service registry. Keeps the zone table in sync with the services.
 * If service names differ only in case, decides which service gets the DNS name.
 */
export class DynamicZone {
  readonly #writer: TableWriter
  readonly #options: ServiceOptions
  readonly #ancestors: EmptyNonTerminals
  /**
   * For each lower-case DNS name, the services that map to it, sorted by `compareClaims`. The first
   * service in the list owns the name.
   */
  readonly #claims = new ShardedMap<string, PublishedService[]>()
  #collisions = 0
  #unpublished = 0

  constructor(writer: TableWriter, options: ServiceOptions) {
    this.#writer = writer
    this.#options = options
    this.#ancestors = new EmptyNonTerminals(
      writer,
      options.zone,
      BLOCK_FLAG.DYNAMIC,
      options.apex.length,
    )
  }

  /**
   * Number of services and extra names whose DNS names belong to another service.
   */
  get collisions(): number {
    return this.#collisions
  }

  /**
   * Number of instances omitted from DNS because their host is neither an IP address nor a valid
   * hostname.
   */
  get unpublished(): number {
    return this.#unpublished
  }

  get ancestors(): EmptyNonTerminals {
    return this.#ancestors
  }

  /** Returns the services that have or want a lower-case `service.group.namespace`. */
  listClaimants(folded: string): readonly ServiceRef[] {
    return this.#claimsOf({ folded }).map(({ ref, declaredBy }) => declaredBy ?? ref)
  }

  /**
   * Adds or updates a service in the zone, or removes it if `service` is undefined. `previous` is
   * the result of the last call for that service. Throws if the zone table is full, in which case a
   * new service is not added at all.
   */
  publish(
    previous: PublishedService | undefined,
    service: RegistryService | undefined,
  ): PublishedService | undefined {
    if (service === undefined) {
      for (const extra of previous?.extraNames?.values() ?? []) this.#remove(extra)
      if (previous !== undefined) this.#remove(previous)
      return undefined
    }
    if (previous === undefined) return this.#add(service)
    this.#update(previous, service)
    return previous
  }

  /**
   * Adds, updates and removes a published service's extra names. Throws if the zone table is full,
   * after trying every name.
   */
  publishExtraNames(published: PublishedService, service: RegistryService): void {
    const { names } = serviceRoutingOf(service)
    if (names.size === 0 && published.extraNames === undefined) return
    const extras = (published.extraNames ??= new Map<string, PublishedService>())
    for (const [label, extra] of extras) {
      if (names.has(label)) continue
      extras.delete(label)
      this.#remove(extra)
    }
    tryEach(names.keys(), (label) => {
      const extra = extras.get(label)
      if (extra === undefined) extras.set(label, this.#add(service, label, published))
      else this.#update(extra, service)
    })
  }

  /** Adds a service, or its extra name `label` if that and the service's `own` entry are given. */
  #add(service: RegistryService, label?: string, own?: PublishedService): PublishedService {
    const ref = label === undefined ? service.ref : extraNameRef(service.ref, label)
    const keys = serviceKeysOf(ref, this.#options.apex)
    const added: PublishedService = {
      ref,
      declaredBy: label === undefined ? undefined : service.ref,
      extraNames: undefined,
      hashLabel: own?.hashLabel ?? hashLabel(ref),
      folded: keys.folded,
      block: 0,
      hashEntry: 0,
      nameEntries: NO_ENTRIES,
      isLive: false,
      yields: doesYield(service, label),
      instanceCount: -1,
      unpublishedCount: 0,
    }
    added.isLive = this.#rebuild(added, service)
    if (keys.folded === undefined) return added
    const claims = this.#claimsOf(keys)
    if (claims.length === 0) {
      this.#assignNames(added, keys.forms)
      this.#claims.set(keys.folded, [added])
      return added
    }
    this.#changeClaims(claims, () => insertClaim(claims, added))
    this.#collisions++
    return added
  }

  #update(published: PublishedService, service: RegistryService): void {
    const isLive = this.#rebuild(published, service)
    const yields = doesYield(service, published.declaredBy && published.ref.name)
    if (isLive === published.isLive && yields === published.yields) return
    const rank = (): void => {
      published.isLive = isLive
      published.yields = yields
    }
    if (this.#collisions === 0) return rank()
    const claims = this.#claimsOf(published)
    this.#changeClaims(claims, () => {
      removeClaim(claims, published)
      rank()
      insertClaim(claims, published)
    })
  }

  /** Removes a service. Allocates no table memory, so a full table can still be emptied. */
  #remove(published: PublishedService): void {
    const { folded } = published
    const claims = this.#claimsOf(published)
    if (claims.length > 1) {
      this.#changeClaims(claims, () => removeClaim(claims, published))
      this.#collisions--
    } else if (folded !== undefined) {
      this.#claims.delete(folded)
      this.#dropNames(published)
    }
    this.#drop(published)
  }

  #claimsOf({ folded }: Pick<ServiceKeys, 'folded'>): PublishedService[] {
    return (folded === undefined ? undefined : this.#claims.get(folded)) ?? []
  }

  /**
   * Calls `change`, which modifies `claims`, the ranked list of services that compete for the same
   * DNS names. If another service then ranks first, reassigns the names to it. This allocates no
   * table memory.
   */
  #changeClaims(claims: readonly PublishedService[], change: () => void): void {
    const [before] = claims
    change()
    const [first] = claims
    if (before === undefined || first === undefined || first === before) return
    first.nameEntries = before.nameEntries
    before.nameEntries = NO_ENTRIES
    for (const name of first.nameEntries) this.#writer.exchange(name, first.block)
  }

  /**
   * Recompiles the service's records and points all its DNS names at the new data. Schedules the
   * old data to be freed. Returns true if DNS returns at least one instance of the service.
   */
  #rebuild(published: PublishedService, service: RegistryService): boolean {
    const label = published.declaredBy === undefined ? undefined : published.ref.name
    try {
      return this.#replaceBlock(published, service, label)
    } catch (error) {
      // The old block stays in use, and may hold an instance that no longer has the role.
      const { block } = published
      if (block !== 0 && (routeOf(service, label).isByRole || this.#writer.isByRole(block))) {
        this.#writer.addFlags(block, BLOCK_FLAG.BY_ROLE | BLOCK_FLAG.ROLES_UNKNOWN)
      }
      throw error
    }
  }

  #replaceBlock(
    published: PublishedService,
    service: RegistryService,
    label: string | undefined,
  ): boolean {
    const { builder, memory, arena } = this.#writer
    const { unpublished, isLive } = buildServiceBlock(
      builder,
      service,
      this.#options,
      published.hashLabel,
      label,
    )
    const growth = growthOf(service.instances.size, published.instanceCount)
    published.instanceCount = service.instances.size
    const block = builder.copyTo(memory, arena, growth)
    this.#writer.copyRolesUntil(published.block, block)
    try {
      if (label === undefined)
        published.hashEntry ||= this.#writer.reserve(this.#hashKey(published))
    } catch (error) {
      arena.retire(block)
      throw error
    }
    if (label === undefined) this.#writer.exchange(published.hashEntry, block)
    for (const name of published.nameEntries) this.#writer.exchange(name, block)
    this.#writer.retire(published.block)
    published.block = block
    if (label !== undefined) return isLive
    this.#unpublished += unpublished - published.unpublishedCount
    published.unpublishedCount = unpublished
    return isLive
  }

  #hashKey(published: PublishedService): Uint8Array {
    return prefixName([published.hashLabel], this.#options.apex)
  }

  /** Removes a service's hash-based name (`h--…`) and schedules its table memory to be freed. */
  #drop(published: PublishedService): void {
    if (published.declaredBy === undefined) this.#writer.unlink(this.#hashKey(published))
    this.#writer.retire(published.block)
    this.#unpublished -= published.unpublishedCount
  }

  /**
   * Adds `service.group.namespace` and its shorter forms to the zone table, when no other service
   * has these names yet. On failure, removes the service from the table and rethrows.
   */
  #assignNames(published: PublishedService, keys: readonly Uint8Array[]): void {
    const addedKeys: Uint8Array[] = []
    try {
      // `map` allocates the exact size, whereas a push would grow the array to 17 slots.
      published.nameEntries = keys.map((key) => {
        this.#ancestors.add(key)
        addedKeys.push(key)
        const entry = this.#writer.reserve(key)
        // Any previous block under this name can only be an empty non-terminal.
        this.#writer.retire(this.#writer.exchange(entry, published.block))
        return entry
      })
    } catch (error) {
      for (const key of addedKeys) this.#dropName(key)
      this.#drop(published)
      throw error
    }
  }

  #dropNames(published: PublishedService): void {
    published.nameEntries = NO_ENTRIES
    for (const key of serviceKeysOf(published.ref, this.#options.apex).forms) this.#dropName(key)
  }

  #dropName(key: Uint8Array): void {
    this.#ancestors.release(key)
    this.#ancestors.remove(key)
  }
}

/** An extra name that a remote registry declares never takes a name from a local service. */
export function doesYield(service: RegistryService, label: string | undefined): boolean {
  if (label === undefined) return service.yields === true
  return !routingOf(service.settings).names.has(label)
}

function growthOf(size: number, before: number): BlockGrowth {
  if (size === before) return 'same'
  return size > before ? 'more' : 'less'
}

function serviceKeysOf(ref: ServiceRef, apex: Uint8Array): ServiceKeys {
  const names = readableNames(ref, apex.length)
  const lists = [names.full, names.group, names.short].filter((list) => list !== undefined)
  // Keys must be lower-case. Both the labels from `readableNames` and the apex already are.
  return { forms: lists.map((labels) => prefixName(labels, apex)), folded: names.full?.join('.') }
}
