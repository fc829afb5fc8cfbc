import { instanceAddress, summarizeAddresses } from '../../core/bridge/address.ts'
import { findForeignMarks } from '../../core/bridge/exported-instances.ts'
import { LastingMismatches } from '../../core/bridge/lasting-mismatches.ts'
import { isListStale, type CatalogCounts } from '../../core/bridge/service-count-check.ts'
import type { InitialImport } from '../../core/bridge/initial-import.ts'
import {
  ORIGIN_KEY,
  isOnline,
  type BridgePlace,
  type RemoteInstance,
} from '../../core/bridge/remote-instance.ts'
import type { BridgeServiceFilter } from '../../core/bridge/service-filter.ts'
import {
  findLiveAddresses,
  planImport,
  withdrawRoles,
  type ReconcilePlan,
} from '../../core/bridge/reconcile.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import type { BridgeName, InstanceKey } from '../../core/registry/ids.ts'
import { isClosed, leaseKindOf, type Instance } from '../../core/registry/instance.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import { keyOfSpec, type InstanceBuilder } from '../naming/instance-builder.ts'
import type { ClientConnections } from '../naming/connections.ts'
import type { EngineClock } from '../ports.ts'
import type { ImportedInstances } from './imported-instances.ts'
import type { DubboConfigs } from './dubbo-configs.ts'
import { ExportedService } from './exported-service.ts'
import { PersistentFollower, type PersistentFollowerDeps } from './persistent-follower.ts'
import { SourceRoutes } from './source-routes.ts'
import { isDisabled } from '../../core/routing/instance-status.ts'

/**
 * How long the remote registry may be unreachable before imported instances are health-checked
 * locally.
 */
const UNVERIFIED_AFTER_MS = 30_000
/**
 * How often a service is reconciled while it has imported instances that the remote registry does
 * not currently confirm.
 */
const RECHECK_MS = 5_000
/** How often to retry storing changes of persistent instances. */
const FOLLOW_RETRY_MS = 1_000
/** How often to retry importing instances that exceeded a limit. */
const QUOTA_RETRY_MS = 30_000
/**
 * Delay after a local instance is removed before a remote instance with the same address is
 * imported. A client that registered in both registries may be about to deregister from the remote
 * one too.
 */
const REMOVAL_GRACE_MS = 3_000
/** How long the remote registry may take to drop the exports of a connection that has died. */
const FOREIGN_MARK_MS = 25_000

const UNLISTED =
  'exported, but the remote registry does not list it; ' +
  'it is probably marked offline there, so bring it online there or disable it in Cairn'
const FOREIGN_MARK =
  `not imported, because it has the metadata ${ORIGIN_KEY}; ` +
  'unless another Cairn exports it, delete that key from the instance in the remote registry'

const NONE: ReadonlySet<string> = new Set()

export interface ImportedServiceDeps extends PersistentFollowerDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly builder: InstanceBuilder
  readonly probes: Pick<ProbeDriver, 'refresh'>
  readonly copies: ImportedInstances
  /** Returns the client connections, which are created after the bridges. */
  readonly connections: () => Pick<ClientConnections, 'ownerOf'>
  readonly dubbo: Pick<DubboConfigs, 'record'>
}

/**
 * Judges after connecting whether the remote registry has lost data. It counts how many previously
 * imported instances appear in the first instance list received for each service.
 */
export type FirstListTracker = Pick<InitialImport, 'add' | 'isComplete'>

export interface BridgedOptions {
  readonly name: BridgeName
  readonly place: BridgePlace
  /** With `follow`, local persistent instances follow their remote counterparts. */
  readonly persistent: 'no' | 'follow'
  readonly keepMs: Millis
  readonly instancesMax: number
  /** Selects the remote services to import. */
  readonly imports: BridgeServiceFilter
  readonly exports: BridgeServiceFilter
}

/** Reconciles the imported instances of one service with the remote registry's instance list. */
export class ImportedService {
  readonly ref: ServiceRef
  /** The export state of the same service, or undefined if it is not exported. */
  readonly exported: ExportedService | undefined
  /** Whether the service's remote instances are imported. */
  readonly isImported: boolean
  readonly routes: SourceRoutes = new SourceRoutes()
  readonly #deps: ImportedServiceDeps
  readonly #options: BridgedOptions
  /** Shared by the services whose lists were discarded together with this one's. */
  #firstLists: FirstListTracker
  readonly #follower: PersistentFollower | undefined
  readonly #foreignMarks = new LastingMismatches(FOREIGN_MARK_MS)
  #remoteList: readonly RemoteInstance[] | undefined
  #confirmed: ReadonlySet<InstanceKey> = new Set()
  /** The instances that an operator took out of traffic, and that were live on both sides. */
  #parked: ReadonlySet<InstanceKey> = new Set()
  #missing: ReadonlyMap<InstanceKey, Millis> = new Map()
  #disconnectedSince: Millis | undefined
  #isUnverified = false
  /** Whether any imported instances are being health-checked locally. */
  #hasUnverified = false
  #reconcileAt = Number.POSITIVE_INFINITY
  #reconciledAt = -Infinity
  #parseError: string | undefined
  #commitError: string | undefined
  #skippedCount = 0

  constructor(
    ref: ServiceRef,
    deps: ImportedServiceDeps,
    options: BridgedOptions,
    firstLists: FirstListTracker,
  ) {
    this.ref = ref
    this.#firstLists = firstLists
    this.isImported = options.imports.has(ref)
    const isFollowed = this.isImported && options.persistent === 'follow'
    this.exported = options.exports.has(ref)
      ? new ExportedService(ref, deps, isFollowed)
      : undefined
    this.#follower = isFollowed ? new PersistentFollower(ref, deps) : undefined
    this.#deps = deps
    this.#options = options
    this.resetConnection(firstLists)
    // Immediately recheck instances that health checks had marked down before a restart.
    this.#reconcileAt = deps.clock.now()
  }

  /** The reason that some instances were not imported, if any. */
  get error(): string | undefined {
    const { name, instancesMax } = this.#options
    const limit = `bridge.${name}.instances_max = ${instancesMax}`
    const full = `${limit} reached; instances not imported: ${this.#skippedCount}`
    const writeError = this.#commitError ?? this.#follower?.error
    const routeError = this.isImported ? this.routes.errorAt(this.#deps.clock.now()) : undefined
    return writeError ?? routeError ?? (this.#skippedCount > 0 ? full : this.#parseError)
  }

  /** Yields a message for each difference between the registries that the bridge cannot end. */
  *differences(): Iterable<string> {
    if (this.#remoteList === undefined) return
    const unlisted = this.exported?.unlisted ?? []
    if (unlisted.length > 0) yield `${summarizeAddresses(unlisted)}: ${UNLISTED}`
    const marked = this.#foreignMarks.listAt(this.#deps.clock.now())
    if (marked.length > 0) yield `${summarizeAddresses(marked)}: ${FOREIGN_MARK}`
    yield* this.#follower?.differences() ?? []
  }

  /** Finds the remote instances with a foreign export marker, after a new list or an export. */
  compareMarks(): void {
    if (!this.isImported) return
    const marked = findForeignMarks(this.exported?.written ?? [], this.#remoteList ?? [])
    this.#foreignMarks.update(marked, this.#deps.clock.now())
  }

  /**
   * Whether the service has no known remote instances, no imported instances and nothing to export.
   */
  get isIdle(): boolean {
    const isEmpty =
      !this.#localInstances.some((instance) => this.#isOwnImport(instance)) &&
      (this.#remoteList ?? []).length === 0
    return isEmpty && this.#follower?.isIdle !== false && this.exported?.isIdle !== false
  }

  /**
   * Returns true if an imported instance must be health-checked locally. This is the case if the
   * remote registry has been unreachable for long, no longer lists the instance, or local checks
   * have already marked it down.
   */
  isUnverified({ key, down }: Instance): boolean {
    return this.#isUnverified || down === 'checks' || this.#missing.has(key)
  }

  /**
   * Returns true if the last instance list received disagrees with `counted`, the instance counts
   * in the remote registry's service listing.
   */
  isBehind(counted: CatalogCounts | undefined): boolean {
    return this.#remoteList !== undefined && isListStale(this.#remoteList, counted)
  }

  /** The instances that the remote registry's clients get, as far as this bridge knows. */
  get offered(): readonly RemoteInstance[] {
    return this.#remoteList?.filter((one) => isOnline(one) && one.healthy && one.weight > 0) ?? []
  }

  /** Whether the service has a list that the remote registry is believed to keep current. */
  get hasList(): boolean {
    return this.#remoteList !== undefined
  }

  /** Discards the remote state after the connection is lost or replaced. */
  resetConnection(firstLists: FirstListTracker): void {
    this.exported?.resetConnection()
    this.discardList(firstLists)
  }

  /**
   * Stops trusting the remote list, because the remote registry no longer keeps it current. The
   * imported instances stay, and are soon checked locally. `firstLists` will judge the next list.
   */
  discardList(firstLists: FirstListTracker): void {
    this.#firstLists = firstLists
    this.#disconnectedSince ??= this.#deps.clock.now()
    this.#remoteList = undefined
    this.#foreignMarks.retain([])
    this.#confirmed = new Set()
    // Roles are withdrawn at once.
    const delayMs = this.routes.expiresAt === Infinity ? UNVERIFIED_AFTER_MS : 0
    this.#reconcileAt = Math.min(this.#reconcileAt, this.#disconnectedSince + delayMs)
  }

  /** Applies a complete remote instance list. */
  onRemoteList(listed: readonly RemoteInstance[], errors: readonly string[]): void {
    if (this.#remoteList === undefined) this.#recordFirstList(listed)
    else this.#follower?.record(this.#remoteList, listed)
    this.#remoteList = listed
    this.routes.recordList(listed, this.#deps.clock.now())
    this.#disconnectedSince = undefined
    this.#parseError = errors[0]
    this.compareMarks()
    this.reconcile()
    const originals = this.isImported
      ? listed.filter(({ metadata }) => !metadata.has(ORIGIN_KEY))
      : []
    this.#deps.dubbo.record('here', this.ref, originals)
  }

  /**
   * Counts how many previously imported instances are present in, and missing from, the first
   * remote list after connecting. The counts reveal whether the remote registry has lost data.
   */
  #recordFirstList(listed: readonly RemoteInstance[]): void {
    const kinds = new Map(
      listed.map((instance) => [instanceAddress(instance), instance.persistent]),
    )
    const remoteKinds = this.#localInstances
      .filter((instance) => this.#isOwnImport(instance))
      .map((instance) => kinds.get(instanceAddress(instance)))
    const countOf = (kind: boolean | undefined) =>
      remoteKinds.filter((value) => value === kind).length
    this.#firstLists.add(countOf(false), countOf(undefined))
  }

  /**
   * Handles a change to an instance that this bridge did not import. `existed` and `exists`
   * indicate whether the instance was registered before and after the change.
   */
  onLocalChange(existed: boolean, exists: boolean): void {
    this.exported?.markDirty()
    // A local instance that begins, lapses or ends displaces or restores an import of its address.
    this.#reconcileAt = Math.min(
      this.#reconcileAt,
      this.#deps.clock.now() + (existed && !exists ? REMOVAL_GRACE_MS : 0),
    )
  }

  /**
   * When to next compare the imported instances with the remote list. After this bridge deregisters
   * an exported instance, its address is ignored in remote lists for a short time. A comparison is
   * also due when that time ends.
   */
  get reconcileAt(): number {
    const lingerUntil = this.exported?.lingerUntil ?? -Infinity
    return lingerUntil > this.#reconciledAt
      ? Math.min(this.#reconcileAt, lingerUntil)
      : this.#reconcileAt
  }

  /** Compares local and remote instances and commits the differences. */
  reconcile(): void {
    this.#reconciledAt = this.#deps.clock.now()
    if (this.#remoteList !== undefined)
      this.#follower?.compare(this.#localInstances, this.#remoteList)
    // An instance that was deregistered remotely must not be exported while its removal is pending.
    if (this.#remoteList !== undefined && this.#follower?.isRemoving !== true) {
      this.exported?.onRemoteList(this.#remoteList)
    }
    if (!this.isImported) {
      this.#reconcileAt = Infinity
      return
    }
    void this.#follower?.flush()
    const { clock, probes, copies } = this.#deps
    const { name: bridge, place, keepMs, instancesMax } = this.#options
    const now = clock.now()
    const plan = planImport({
      bridge,
      place,
      local: this.#localInstances,
      ended: this.#reviewEnded(),
      remote: this.#remoteList?.filter((remote) => isOnline(remote) || !remote.persistent),
      confirmed: this.#confirmed,
      missing: this.#missing,
      areListsComplete: this.#firstLists.isComplete(now),
      areRolesStale: now >= this.routes.expiresAt,
      exported: this.exported?.addresses ?? NONE,
      unreachableSince: this.#disconnectedSince,
      now,
      keepMs,
      capacity: instancesMax - copies.countOf(bridge),
    })
    this.#confirmed = plan.confirmed
    this.#missing = plan.missing
    this.#skippedCount = plan.skipped
    this.#isUnverified =
      this.#disconnectedSince !== undefined && now - this.#disconnectedSince >= UNVERIFIED_AFTER_MS
    this.#write(plan)
    const hadUnverified = this.#hasUnverified
    this.#hasUnverified = this.#localInstances.some(
      (instance) => this.#isOwnImport(instance) && this.isUnverified(instance),
    )
    if (hadUnverified || this.#hasUnverified) probes.refresh(this.ref)
    const { expiresAt } = this.routes
    this.#reconcileAt = Math.min(this.#nextReconcileAt(now), expiresAt > now ? expiresAt : Infinity)
  }

  get #localInstances(): readonly Instance[] {
    return findService(this.#deps.registry.snapshot, this.ref)?.instances.list ?? []
  }

  /**
   * Updates `#parked`, and returns the other registrations that have ended. A client that uses both
   * registries may only be reconnecting, and an import would discard the operator's override.
   */
  #reviewEnded(): ReadonlySet<InstanceKey> {
    const local = this.#localInstances
    const ended = new Set(local.filter((own) => this.#hasEnded(own)).map(({ key }) => key))
    const parked = local
      .filter((own) => own.override && (isDisabled(own) || own.weight === 0))
      .filter(({ key }) => !ended.has(key) || this.#parked.has(key))
    if (this.#remoteList !== undefined) {
      const live = findLiveAddresses(parked.length === 0 ? [] : this.#remoteList)
      const onBothSides = parked.filter((own) => live.has(instanceAddress(own)))
      this.#parked = new Set(onBothSides.map(({ key }) => key))
    }
    return ended.difference(this.#parked)
  }

  /** Returns true if an instance is unhealthy because its client no longer keeps it alive. */
  #hasEnded(instance: Instance): boolean {
    const kind = leaseKindOf(instance)
    if (instance.healthy || kind === 'permanent') return false
    if (kind === 'beating') return instance.down === undefined
    return isClosed(instance) || this.#deps.connections().ownerOf(this.ref, instance) === undefined
  }

  #nextReconcileAt(now: Millis): number {
    if (this.#follower?.isPending === true) return now + FOLLOW_RETRY_MS
    if (this.#isUnverified || this.#hasUnverified) return now + RECHECK_MS
    if (this.#disconnectedSince !== undefined) return this.#disconnectedSince + UNVERIFIED_AFTER_MS
    return this.#commitError === undefined && this.#skippedCount === 0
      ? Infinity
      : now + QUOTA_RETRY_MS
  }

  #write({ puts, removals }: ReconcilePlan): void {
    const { registry, builder } = this.#deps
    const { ref } = this
    const removed = removals.map((key): RegistryChange => {
      return { kind: 'instance_removed', ref, key, reason: 'deregistered' }
    })
    const toChange = (copy: ReconcilePlan['puts'][number]): RegistryChange => {
      const existing = registry.find(ref, keyOfSpec(copy))
      // An import inherits only the drains from a local registration that has ended.
      const before = existing?.copiedFrom === undefined ? undefined : existing
      const after = builder.fromImport(ref, before, copy)
      const reason = existing === undefined ? 'registered' : 'updated'
      return { kind: 'instance_put', ref, after, reason }
    }
    this.#commitError = undefined
    try {
      registry.commit([...removed, ...puts.map(toChange)], (step) => builder.check(ref, step))
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this.#commitError = error.message
      registry.commit(removed)
      // The rejected changes may include a failover.
      const own = this.#localInstances.filter((instance) => this.#isOwnImport(instance))
      registry.commit(withdrawRoles(own).map(toChange))
    }
  }

  #isOwnImport({ copiedFrom }: { readonly copiedFrom?: BridgeName | undefined }): boolean {
    return copiedFrom === this.#options.name
  }
}
