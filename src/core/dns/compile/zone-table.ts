import { type COMPLETENESS, BLOCK, BLOCK_FLAG } from '../table/layout.ts'
import { CairnError } from '../../../kernel/errors.ts'
import {
  serviceId,
  findService,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../../registry/state.ts'
import { hashLabel, readableNames } from '../labels.ts'
import { formatName, isSubdomain, latin1, lowerName, prefixName } from '../name.ts'
import { NameFinder } from '../table/name-index.ts'
import { extraNameRef } from './name-claims.ts'
import type { TableMemory } from '../table/memory.ts'
import type { AnswerPolicy } from '../../routing/answer-policy.ts'
import { putDynamicApex, putNameServer, type ApexContent, type NameServers } from './apex.ts'
import type { NamingOptions } from './cname-targets.ts'
import { usesMetadataIPv6 } from './metadata-ipv6.ts'
import type { PublishedService } from './dynamic-zone.ts'
import {
  memberNames,
  putMemberList,
  putMemberServers,
  putOwnServer,
  type DnsMember,
} from './members.ts'
import { hasSameRouting, type Instance, isStandby, IPV6_KEY } from '../../registry/instance.ts'
import { type Selector } from '../../registry/routing.ts'
import { protocolToken } from './record-targets.ts'
import { ShardedMap } from './sharded-map.ts'
import { createRestrictedView, DnsView, type DnsViewDeps } from './view.ts'
import { StaticZone, type ZoneChange } from './static-zone.ts'
import { TableWriter } from './table-writer.ts'
import type { ZoneImage } from './zone-image.ts'
import { serviceRoutingOf } from '../../routing/imported-routes.ts'
import { VERDICT_KEY } from '../../routing/source-verdict.ts'

export interface ZoneTableSettings extends AnswerPolicy, NamingOptions {
  /**
   * Apexes of the zones generated from the service registry, in wire format. PTR records point to
   * host names in the first zone.
   */
  readonly zones: readonly Uint8Array[]
  readonly reverseZones: readonly Uint8Array[]
  /** TTL of negative answers, in seconds. */
  readonly negativeTtl: number
  readonly failOpen: boolean
  readonly nameServers: NameServers
  /** The views to begin with. See `setViews`. */
  readonly views?: readonly ViewContent[]
}

/** The namespaces of a split-horizon view. Their IDs are lower-case, because DNS ignores case. */
export interface ViewContent {
  readonly namespaces: readonly string[]
}

/** Adapts the stored records to a zone file. `image` is undefined if the file is being removed. */
type FileFollower = (apex: Uint8Array, image: ZoneImage | undefined) => Generator<undefined, void>

interface ServiceEntry {
  /** The last published version of the service, used to find changed instances. */
  service: RegistryService | undefined
  inZones: (PublishedService | undefined)[]
  /**
   * False if the last update of this service failed because the zone table was full. Its records in
   * some zones may then differ from `service`.
   */
  isSynced: boolean
  /** True if the settings of the service's namespace have changed since it was compiled. */
  isOutdated: boolean
  /** The view that holds `inZones`. */
  readonly view: DnsView
}

const NO_SERVICE: Omit<ServiceEntry, 'view'> = {
  service: undefined,
  inZones: [],
  isSynced: false,
  isOutdated: false,
}

/**
 * Maintains the shared-memory table from which DNS workers answer queries. Recompiles a service's
 * records when it changes in the registry, and a whole zone when its zone file changes. Does no
 * I/O.
 */
export class ZoneTable {
  readonly #writer: TableWriter
  /**
   * The split-horizon views, indexed by view number. View 0 holds the names that all nearby clients
   * can resolve. A view that is no longer used stays, without services.
   */
  readonly #views: [DnsView, ...DnsView[]]
  readonly #viewDeps: Omit<DnsViewDeps, 'writer'>
  /** Maps a lower-case namespace ID to the number of its view. Other namespaces are in view 0. */
  #viewNumbers: ReadonlyMap<string, number> = new Map()
  /** The highest number of a view in use. */
  #viewCount = 0
  /** True if the namespace with the ID `ns` has services. */
  #hasNsServices = false
  readonly #staticZones = new Map<string, StaticZone>()
  readonly #dynamicApexes: readonly Uint8Array[]
  /**
   * Inputs for the SOA and NS records of the zones generated from the service registry. `names`
   * lists the zones of service names, and `reverse` the PTR zones.
   */
  readonly #dynamic: Readonly<Record<'names' | 'reverse', readonly ApexContent[]>>
  readonly #services = new ShardedMap<string, ServiceEntry>()
  /** The apexes of the stored zones, which take their names from enclosing zone files. */
  readonly #storedApexes = new Map<string, Uint8Array>()
  #fileFollower: FileFollower | undefined
  /** True while a generator rebuilds zone files. */
  #isRebuilding = false
  /** All members, or none while this server has no peers. */
  #members: readonly DnsMember[] = []
  #ownAddresses: NameServers
  /** The targets of the NS records of the generated zones. */
  #serverNames: readonly Uint8Array[]
  /** Called after each `setMembers`. */
  onMembers: (() => void) | undefined

  constructor(memory: TableMemory, settings: ZoneTableSettings) {
    checkNoNesting(settings.zones, settings.reverseZones)
    const writer = new TableWriter(memory)
    this.#writer = writer
    const zones = settings.zones.map((apex) => ({
      zone: writer.allocateZone(),
      apex: lowerName(apex),
    }))
    const reverse = settings.reverseZones.map((apex) => ({
      zone: writer.allocateZone(),
      apex: lowerName(apex),
    }))
    this.#dynamicApexes = [...zones, ...reverse].map(({ apex }) => apex)
    const primaryApex = zones[0]?.apex ?? new Uint8Array(1)
    const { negativeTtl, nameServers } = settings
    this.#serverNames = [prefixName(['ns1'], primaryApex)]
    this.#dynamic = {
      names: zones.map((id) => ({ ...id, serverApex: id.apex, negativeTtl })),
      reverse: reverse.map((id) => ({ ...id, serverApex: primaryApex, negativeTtl })),
    }
    this.#ownAddresses = nameServers
    this.#putOwnAddresses()
    for (const content of Object.values(this.#dynamic).flat()) putDynamicApex(writer, content)
    this.#viewDeps = { names: zones, reverse, policy: settings }
    this.#views = [new DnsView({ ...this.#viewDeps, writer })]
    this.setViews(settings.views ?? [])
    this.#createViews()
  }

  /**
   * Assigns namespaces to views. The first view in the list has number 1. A published service moves
   * to its new view at the next `publish` after `invalidate`.
   */
  setViews(views: readonly ViewContent[]): void {
    this.#viewCount = views.length
    this.#viewNumbers = new Map(
      views.flatMap(({ namespaces }, i) => namespaces.map((id) => [id, i + 1] as const)),
    )
    this.#updateNsTaken()
  }

  /** Makes the next `publish` compile a service although only its settings have changed. */
  invalidate(ref: ServiceRef): void {
    const entry = this.#services.get(serviceId(ref))
    if (entry !== undefined) entry.isOutdated = true
  }

  /**
   * `ns` stands for the public namespace, unless a namespace has that ID. A view of `ns` has the
   * same effect, so that answers do not reveal whether the restricted namespace exists.
   */
  #updateNsTaken(): void {
    this.#writer.setNsTaken(this.#hasNsServices || this.#viewNumbers.has('ns'))
  }

  /** For the compiler of stored records. */
  get writer(): TableWriter {
    return this.#writer
  }

  get generatedZones(): Readonly<Record<'names' | 'reverse', readonly ApexContent[]>> {
    return this.#dynamic
  }

  /** The names that resolve to the members. */
  get serverNames(): readonly Uint8Array[] {
    return this.#serverNames
  }

  get nameCount(): number {
    return this.#writer.nameCount
  }

  /** Number of slots, used or free, in the hash table that maps DNS names to their records. */
  get nameSlots(): number {
    return this.#writer.nameSlots
  }

  /** The current SOA serial of the zones generated from the service registry. */
  get serial(): number {
    return this.#writer.serial
  }

  get usedBytes(): number {
    return this.#writer.arena.usedBytes
  }

  /**
   * True if the table has no space for new services or instances. Updates and removals still fit.
   */
  get isFull(): boolean {
    return this.#writer.arena.isFull
  }

  /**
   * The part of `usedBytes` that holds replaced or removed data, which is freed once no DNS worker
   * can be reading it.
   */
  get retiredBytes(): number {
    return this.#writer.arena.retiredBytes
  }

  /**
   * High-water mark of table memory, including gaps. This is the memory that the table actually
   * occupies.
   */
  get peakBytes(): number {
    return this.#writer.arena.peakBytes
  }

  get reservedBytes(): number {
    return this.#writer.memory.bytes.length
  }

  get collisions(): number {
    return this.#views.reduce((sum, view) => sum + view.collisions, 0)
  }

  get unpublished(): number {
    return this.#views.reduce((sum, view) => sum + view.unpublished, 0)
  }

  /**
   * Sets whether the service registry has finished loading. Until then, unknown names in its zones
   * get SERVFAIL instead of NXDOMAIN.
   */
  setComplete(complete: keyof typeof COMPLETENESS): void {
    this.#writer.setComplete(complete)
  }

  /** Sets the monotonic time after which a service's names that select by role answer SERVFAIL. */
  setRolesUntil(ref: ServiceRef, until: number): void {
    for (const own of this.#services.get(serviceId(ref))?.inZones ?? []) {
      for (const { block } of own === undefined ? [] : [own, ...(own.extraNames?.values() ?? [])]) {
        this.#writer.setRolesUntil(block, until)
      }
    }
  }

  /**
   * Sets the addresses of `ns0` and `ns1`, for which the list of members takes precedence. Throws
   * `too_large` if the table is full.
   */
  setNameServers(servers: NameServers): void {
    this.#ownAddresses = servers
    this.#putOwnAddresses()
    this.#writer.reclaim()
  }

  #putOwnAddresses(): void {
    const own = this.#ownAddresses
    for (const id of this.#dynamic.names) {
      putOwnServer(this.#writer, id, this.#members, own)
      if (this.#members.length === 0) putNameServer(this.#writer, id.zone, id.apex, own)
    }
  }

  /**
   * Publishes the cluster members in DNS. All members become name servers of the zones generated
   * from the registry, and the live members are listed under the name `_members`. Throws
   * `too_large` if the table is full.
   */
  setMembers(members: readonly DnsMember[]): void {
    const writer = this.#writer
    const hasPeers = members.length > 1
    this.#members = hasPeers ? members : []
    const [first] = this.#dynamic.names
    if (hasPeers && first !== undefined) this.#serverNames = memberNames(members, first.apex)
    else this.#serverNames = [prefixName(['ns1'], first?.apex ?? new Uint8Array(1))]
    this.onMembers?.()
    for (const content of this.#dynamic.names) {
      if (hasPeers) putMemberServers(writer, content, members)
      putMemberList(writer, content, members)
    }
    if (!hasPeers) return
    this.#putOwnAddresses()
    for (const content of Object.values(this.#dynamic).flat()) {
      putDynamicApex(writer, { ...content, servers: memberNames(members, content.serverApex) })
    }
  }

  /**
   * Updates a service's DNS records to match the registry snapshot. Returns false if the service
   * changed but its records did not. Throws `too_large` if the table is full.
   */
  publish(ref: ServiceRef, snapshot: Snapshot): boolean {
    const id = serviceId(ref)
    const after = findService(snapshot, ref)
    const view = this.#viewOf(ref)
    const entry = this.#services.get(id) ?? { ...NO_SERVICE, view }
    if (entry.view !== view) return this.#move(ref, entry, snapshot)
    const before = entry.service
    if (entry.isOutdated) entry.isSynced = false
    else if (before === after && (after !== undefined || entry.inZones.length === 0)) return true
    if (entry.isSynced && before && after && hasSameAnswers(before, after)) {
      entry.service = after
      return false
    }
    entry.isSynced = false
    if (entry.inZones.length === 0) {
      entry.inZones = this.#dynamic.names.map(() => undefined)
      this.#services.set(id, entry)
    }
    view.publish(entry.inZones, after)
    entry.service = after
    entry.isOutdated = false
    if (after === undefined) this.#services.delete(id)
    if (ref.namespace === 'ns') {
      this.#hasNsServices = snapshot.namespaces.has(ref.namespace)
      this.#updateNsTaken()
    }
    view.publishHosts(before, after)
    entry.isSynced = true
    return true
  }

  /**
   * Publishes a service in its new view, and then removes it from the former one. A client that is
   * in both views thus never misses it. The removal also happens if the table is full, because the
   * service must not stay visible to the former view's clients.
   */
  #move(ref: ServiceRef, former: ServiceEntry, snapshot: Snapshot): boolean {
    this.#services.delete(serviceId(ref))
    try {
      return this.publish(ref, snapshot)
    } finally {
      former.view.publish(former.inZones, undefined)
      former.view.publishHosts(former.service, undefined)
    }
  }

  /** Returns up to `limit` services that have an instance at an address, in any view. */
  listServicesAt(ip: string, limit: number): readonly ServiceRef[] {
    const refs = this.#views.flatMap((view) => view.listServicesAt(ip, limit))
    return [...new Map(refs.map((ref) => [serviceId(ref), ref])).values()].slice(0, limit)
  }

  #viewOf({ namespace }: ServiceRef): DnsView {
    const views = this.#views
    if (this.#viewCount === 0) return views[0]
    this.#createViews()
    return views[this.#viewNumbers.get(namespace.toLowerCase()) ?? 0] ?? views[0]
  }

  /** Throws `too_large` if the table is full. `publish` calls it, because that is retried. */
  #createViews(): void {
    while (this.#views.length <= this.#viewCount) {
      const writer = this.#writer.forView(this.#views.length)
      this.#views.push(createRestrictedView({ ...this.#viewDeps, writer }))
    }
  }

  /**
   * Returns true if the service owns its regular `service.group.namespace` name. Otherwise it is
   * reachable only by its fallback name (`h--…`), for example because another service's name
   * differs only in case. With `label`, returns true if the service owns that extra name.
   */
  hasNames(ref: ServiceRef, label?: string): boolean {
    const own = this.#services.get(serviceId(ref))?.inZones[0]
    const entry = label === undefined ? own : own?.extraNames?.get(label)
    return entry === undefined || entry.nameEntries.length > 0
  }

  /** Returns the services that have or want a lower-case `service.group.namespace`. */
  listClaimants(fullName: string): readonly ServiceRef[] {
    return this.#views.flatMap((view) => view.listClaimants(fullName))
  }

  /** Returns true if any view has exactly this name, and generates it from the registry. */
  isGenerated(name: Uint8Array): boolean {
    const { memory } = this.#writer
    const finder = new NameFinder(memory)
    return this.#views.some((_, view) => {
      const block = finder.find(
        new DataView(name.with(name.length - 1, view).buffer),
        0,
        name.length,
      )
      const flags = block === 0 ? 0 : memory.view.getInt32(block + BLOCK.FLAGS, true)
      return (flags & BLOCK_FLAG.DYNAMIC) !== 0
    })
  }

  /**
   * Returns the hashes of all canonical DNS names of a service and of its extra names `labels`,
   * whether or not the table holds these names.
   */
  hashesOf(ref: ServiceRef, labels: readonly string[]): readonly number[] {
    const refs = [ref, ...labels.map((label) => extraNameRef(ref, label))]
    return this.#dynamic.names.flatMap(({ apex }) => {
      const forms = refs.flatMap((each) => Object.values(readableNames(each, apex.length)))
      return [...forms, [hashLabel(ref)]].map((form) => this.hashOf(prefixName(form, apex)))
    })
  }

  /** Returns the `NameFinder.hash` of a lower-case wire name. */
  hashOf(name: Uint8Array): number {
    const finder = new NameFinder(this.#writer.memory)
    return finder.hash(new DataView(name.buffer, name.byteOffset), 0, name.length)
  }

  /**
   * Frees replaced data that no DNS worker can still be reading. Call this instead of `finishRound`
   * when there was nothing to publish.
   */
  reclaim(): void {
    this.#writer.reclaim()
  }

  /**
   * Ends a batch of `publish` calls: sets the SOA serial to `revision` and frees replaced data that
   * is no longer being read.
   */
  finishRound(revision: number): void {
    this.#writer.setSerial(revision)
    this.#writer.reclaim()
  }

  /**
   * Installs or updates a zone from a file, yielding periodically. Other work may run in between,
   * but no other zone file may be installed or removed. Throws `conflict` if the zone is in a
   * dynamic zone, or `too_large` if the table is full; nothing changes then.
   *
   * Readers see the old version until one step swaps all pointers (0.1 µs per changed name). A
   * query that reads several names during that step, such as a CNAME chain or a proof, may see both
   * versions.
   */
  *installStatic(image: ZoneImage): Generator<undefined, void> {
    const { apex } = image
    const outer = this.#dynamicApexes.find((dynamicApex) => isSubdomain(apex, dynamicApex))
    if (outer !== undefined) {
      const names = `${formatName(apex)} is inside ${formatName(outer)}`
      const isReverse = this.#dynamic.reverse.some((zone) => zone.apex === outer)
      const setting = isReverse ? 'dns.reverse_zones' : 'dns.zone'
      throw new CairnError(
        'conflict',
        `${names}, which is reserved for registered services (${setting})`,
      )
    }
    const id = latin1(apex)
    // A zone keeps its number permanently, even after removal, because there are few zones.
    const zone = this.#staticZones.get(id) ?? new StaticZone(this.#writer, apex)
    this.#staticZones.set(id, zone)
    yield* this.#exclusively(this.#change(zone, image))
    yield* this.#fileFollower?.(apex, image) ?? []
  }

  /** Removes a zone that was loaded from a file, yielding periodically. */
  *removeStatic(apex: Uint8Array): Generator<undefined, void> {
    const zone = this.#staticZones.get(latin1(lowerName(apex)))
    if (zone?.isLoaded !== true) return
    // Stored records take over first, so that their names resolve throughout.
    yield* this.#fileFollower?.(zone.apex, undefined) ?? []
    yield* this.#exclusively(this.#change(zone, undefined))
  }

  /** Sets the follower of zone files. Call it before any file is installed. */
  followFiles(follower: FileFollower): void {
    this.#fileFollower = follower
  }

  /** Takes the names of a stored zone from the zone files that enclose it, or returns them. */
  *setStoredZone(apex: Uint8Array, isServed: boolean): Generator<undefined, void> {
    if (isServed) this.#storedApexes.set(latin1(apex), apex)
    else this.#storedApexes.delete(latin1(apex))
    for (const outer of this.#staticZones.values()) {
      if (outer.apex.length >= apex.length || !isSubdomain(apex, outer.apex)) continue
      yield* this.#exclusively(this.#rebuild(outer))
    }
  }

  *#rebuild(zone: StaticZone): Generator<undefined, void> {
    if (zone.isLoaded) yield* this.#change(zone, zone.image)
  }

  /** Files and stored zones change independently, but a file can have only one pending version. */
  *#exclusively(steps: Generator<undefined, void>): Generator<undefined, void> {
    while (this.#isRebuilding) yield undefined
    this.#isRebuilding = true
    try {
      yield* steps
    } finally {
      this.#isRebuilding = false
    }
  }

  /**
   * Installs `image` as the zone's new version, or removes the zone if `image` is undefined. Adding
   * or removing a zone also rebuilds its parent zones, because a parent's records within a hosted
   * child zone are not served.
   */
  *#change(zone: StaticZone, image: ZoneImage | undefined): Generator<undefined, void> {
    const changes: ZoneChange[] = []
    try {
      changes.push(yield* zone.build(image, this.#otherApexes(zone)))
      const isLoading = image !== undefined
      for (const outer of isLoading === zone.isLoaded ? [] : this.#enclosingZones(zone)) {
        const others = this.#otherApexes(
          outer,
          isLoading ? undefined : zone,
          isLoading ? zone : undefined,
        )
        changes.push(yield* outer.build(outer.image, others))
      }
    } catch (error) {
      for (const change of changes) change.rollBack()
      throw error
    }
    // When removing a zone, commit the enclosing zones first, so that they take over its names
    // without a gap.
    for (const change of image === undefined ? changes.toReversed() : changes) change.commit()
    for (const change of changes) yield* change.cleanUp()
  }

  #enclosingZones(zone: StaticZone): readonly StaticZone[] {
    return [...this.#staticZones.values()].filter(
      (outer) => outer !== zone && outer.isLoaded && isSubdomain(zone.apex, outer.apex),
    )
  }

  /**
   * Returns the apexes of all served zones other than `zone`, excluding `removed` and including
   * `added`.
   */
  #otherApexes(zone: StaticZone, removed?: StaticZone, added?: StaticZone): readonly Uint8Array[] {
    const others = [...this.#staticZones.values()].filter(
      (other) => other !== zone && other !== removed && (other.isLoaded || other === added),
    )
    const stored = this.#storedApexes.values()
    return [...this.#dynamicApexes, ...stored, ...others.map((other) => other.apex)]
  }
}

/**
 * Throws if a service zone or reverse zone lies inside another service zone, because each name must
 * belong to exactly one zone.
 */
function checkNoNesting(zones: readonly Uint8Array[], reverseZones: readonly Uint8Array[]): void {
  for (const [i, inner] of [...zones, ...reverseZones].entries()) {
    const outer = zones.find((zone, j) => i !== j && isSubdomain(inner, zone))
    if (outer === undefined) continue
    const message = `dns.zone: ${formatName(inner)} is inside ${formatName(outer)}`
    throw new CairnError('invalid_argument', `${message}: service zones must not be nested`)
  }
}

/**
 * Returns true if two versions of a service produce the same DNS names and records, so recompiling
 * can be skipped. DNS ignores an instance's connection and most of its metadata.
 */
function hasSameAnswers(a: RegistryService, b: RegistryService): boolean {
  if (a.settings !== b.settings || a.yields !== b.yields || a.roles !== b.roles) return false
  const { pairs } = serviceRoutingOf(a)
  const others = b.instances.list
  const { list } = a.instances
  if (list.length !== others.length) return false
  if (usesMetadataIPv6(a.settings) && !list.every((old, i) => hasSameIPv6(old, others[i]))) {
    return false
  }
  return list.every((instance, i) => isSameInDns(instance, others[i], pairs))
}

function hasSameIPv6(a: Instance, b: Instance | undefined): boolean {
  return a.metadata.get(IPV6_KEY) === b?.metadata.get(IPV6_KEY)
}

/** `pairs` lists the metadata that the service's selectors read. */
function isSameInDns(a: Instance, b: Instance | undefined, pairs: Selector): boolean {
  if (a === b) return true
  if (a.key !== b?.key || a.since !== b.since || !hasSameRouting(a, b)) return false
  if (isStandby(a) !== isStandby(b)) return false
  if (a.metadata.get(VERDICT_KEY) !== b.metadata.get(VERDICT_KEY)) return false
  if (pairs.some(([key]) => a.metadata.get(key) !== b.metadata.get(key))) return false
  return protocolToken(a.metadata) === protocolToken(b.metadata)
}
