import { isDisabled } from '../../core/routing/instance-status.ts'
import type { RemoteOffer } from '../../core/routing/departure.ts'
import type { ConfigRef } from '../../core/config/state.ts'
import type { RegistryChange, AppliedChange } from '../../core/registry/changes.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { findService, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Action } from '../auth/actions.ts'
import type { RemoteRegistry, ZonePublisher } from '../ports.ts'
import { TimeSlicer } from '../time/time-slicer.ts'
import { Bridge, type BridgeOptions, type BridgeDeps, type BridgeStatus } from './bridge.ts'
import { ImportedInstances } from './imported-instances.ts'
import { Handovers } from './lingering-bridges.ts'
import { LocalConfigs, type LocalConfigStore } from './local-configs.ts'
import type { RemoteSubscriber } from './remote-subscribers.ts'
import { ImportedRoles } from './imported-roles.ts'

/**
 * Maximum number of imported instances removed per event-loop iteration when no bridge maintains
 * them any more.
 */
const REMOVED_MAX = 1_000
/**
 * How long imported instances are kept if their bridge is missing from this member's settings.
 * Another member that has the bridge configured may only be restarting. After this time, the bridge
 * is assumed to have been removed.
 */
const ORPHAN_GRACE_MS = 600_000
/** How often a cluster member checks which bridges it should run. */
const OWNERSHIP_CHECK_MS = millis(1_000)
/**
 * Maximum time that a member waits at shutdown for other members to register its exported instances
 * in the remote registry.
 */
const STOP_TIMEOUT_MS = millis(6_000)

/** The bridge state that a member announces to its peers. */
export interface BridgeAnnouncement {
  /** The bridges in the member's settings. */
  readonly bridges: readonly string[]
  /** The bridges that the member cannot run now, because it is loading or stopping. */
  readonly resting: readonly string[]
  /**
   * The bridges that the member runs and that have registered all their exported instances in the
   * remote registry.
   */
  readonly given: readonly string[]
}

/** Determines which cluster member runs each bridge. All members hold the imported instances. */
export interface BridgeOwnership {
  /** False while this member is not in sync with its peers. */
  readonly isReady: boolean
  ownerOf(bridge: BridgeName): string
  isOwner(bridge: BridgeName): boolean
  /** Returns true if some member can run the bridge. */
  hasOwner(bridge: BridgeName): boolean
  /**
   * Returns true if the member that runs the bridge has registered all exported instances in the
   * remote registry.
   */
  isExportComplete(bridge: BridgeName): boolean
  /** Returns true if the bridge is known to be absent from the settings of all members. */
  isUnconfigured(bridge: BridgeName): boolean
  /**
   * Sets the bridge state that this member announces to its peers. `hasImports` is true if the
   * registry holds any instances imported by a bridge.
   */
  update(local: BridgeAnnouncement, hasImports: boolean): void
  /** Called when a peer sends its bridge state on its own initiative, rather than as a reply. */
  onAnnouncement: () => void
}

/** A bridge defined in the settings. */
interface ConfiguredBridge {
  readonly options: BridgeOptions
  readonly connect: () => RemoteRegistry
  /** The running bridge, or undefined if this member does not run it. */
  bridge: Bridge | undefined
}

export interface BridgesDeps extends Omit<BridgeDeps, 'copies' | 'ownConfigs'> {
  readonly configs: BridgeDeps['configs'] & LocalConfigStore
  readonly zones: Pick<ZonePublisher, 'confirmRoles'>
}

/**
 * Manages the bridges that synchronize services with remote registries. Runs the bridges assigned
 * to this cluster member, and removes imported instances that no bridge maintains any more.
 */
export class Bridges implements Disposable {
  readonly #deps: BridgeDeps
  readonly #sections = new Map<BridgeName, ConfiguredBridge>()
  readonly #cleanup: TimeSlicer
  readonly #ticker: Disposable
  readonly #handovers: Handovers
  /**
   * Ends the wait in `handOver`, which lets other members take over the bridges at shutdown.
   * Undefined unless this member is stopping.
   */
  #finishStop: (() => void) | undefined
  #orphanedSince: number | undefined
  /** Whether this member's bridge settings have been applied. */
  #hasSettings = false
  /** Bridge ownership in the cluster. Undefined on a standalone server. */
  #ownership: BridgeOwnership | undefined

  constructor(deps: BridgesDeps) {
    const { registry, clock } = deps
    const ownConfigs = new LocalConfigs(deps.configs)
    this.#deps = { ...deps, ownConfigs, copies: new ImportedInstances(registry) }
    this.#cleanup = new TimeSlicer(clock, () => this.#removeOrphans())
    this.#handovers = new Handovers(clock)
    const isMaintained = (name: BridgeName): boolean =>
      this.#ownership === undefined || (this.#ownership.isReady && this.#ownership.hasOwner(name))
    const roles = new ImportedRoles({ registry, zones: deps.zones, isMaintained })
    this.#ticker = clock.every(OWNERSHIP_CHECK_MS, () => {
      this.#reconcile()
      roles.renew()
    })
    registry.onRoles(({ ref }) => this.#onRouteChange(ref))
    registry.onCommit((changes) => {
      if (this.#sections.size > 0) for (const change of changes) this.#onChange(change)
    })
  }

  /** Switches to cluster mode, in which each bridge runs on one member. */
  join(ownership: BridgeOwnership): void {
    this.#ownership = ownership
    ownership.onAnnouncement = () => this.#reconcile()
  }

  /**
   * Hands bridges over at shutdown. Resolves when other members have taken over the exports, or
   * when none can in time.
   */
  async handOver(): Promise<void> {
    if (this.#ownership === undefined) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#finishStop = resolve
    const timeout = this.#deps.clock.after(STOP_TIMEOUT_MS, resolve)
    this.#reconcile()
    await promise
    timeout[Symbol.dispose]()
    for (const bridge of this.#sections.keys()) {
      const fields = { bridge, given: this.#isHandedOver(bridge) }
      this.#deps.telemetry.event('info', 'bridge_left', fields)
    }
  }

  read(): readonly BridgeStatus[] {
    return Array.from(this.#sections.values(), ({ bridge, options: { name } }) => {
      const { copies } = this.#deps
      const services = copies.serviceCountOf(name)
      const instances = copies.countOf(name)
      const holder = bridge === undefined ? this.ownerOf(name) : undefined
      return { name, holder, services, instances, ...(bridge?.read() ?? IDLE_STATUS) }
    })
  }

  /**
   * Returns, for each bridge, the clients that still subscribe through the remote registry, or an
   * error message. Omits bridges to other data centres (`far`) and bridges run by other members.
   */
  async findSubscribers(): Promise<ReadonlyMap<BridgeName, readonly RemoteSubscriber[] | string>> {
    const result = new Map<BridgeName, readonly RemoteSubscriber[] | string>()
    for (const { bridge, options } of this.#sections.values()) {
      if (bridge === undefined || options.place === 'far') continue
      result.set(options.name, await bridge.findSubscribers().catch(errorMessage))
    }
    return result
  }

  /** Yields the `near` bridges that this member does not run, each with the member that does. */
  *nearBridgesOfPeers(): Iterable<readonly [bridge: BridgeName, holder: string]> {
    for (const [name, { bridge, options }] of this.#sections) {
      const holder = bridge === undefined ? this.ownerOf(name) : undefined
      if (holder !== undefined && options.place === 'near') yield [name, holder]
    }
  }

  /** Returns a service's imported instances, or none if the caller may not read the service. */
  list(grant: Pick<Grant<Action>, 'may'>, ref: ServiceRef): readonly Instance[] {
    if (!grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
    const all = findService(this.#deps.registry.snapshot, ref)?.instances.list ?? []
    return all.filter(({ copiedFrom }) => copiedFrom !== undefined)
  }

  /**
   * Adds a bridge or replaces the one with the same name. `connect` is called each time this member
   * starts running the bridge.
   */
  open(connect: () => RemoteRegistry, options: BridgeOptions): void {
    const before = this.#sections.get(options.name)
    const next = before?.options.url === options.url ? options : undefined
    if (before?.bridge !== undefined) this.#handovers.add(options.name, before.bridge, next)
    this.#sections.set(options.name, { options, connect, bridge: undefined })
    this.#hasSettings = true
    this.#reconcile()
  }

  /** Copies the remote configs again, because a restore may have reverted the local copies. */
  onStoreReload(): void {
    for (const { bridge } of this.#sections.values()) bridge?.onStoreReload()
  }

  /** Stops all bridges not in `names` and removes their imported instances. */
  retain(names: ReadonlySet<BridgeName>): void {
    for (const [name, { bridge }] of this.#sections) {
      if (names.has(name)) continue
      if (bridge !== undefined) this.#handovers.add(name, bridge, undefined)
      this.#sections.delete(name)
    }
    this.#hasSettings = true
    this.#reconcile()
    this.#cleanup.schedule()
  }

  /** Returns true if this member runs a bridge, and the remote registry feeds it a service. */
  isFed(name: BridgeName, ref: ServiceRef): boolean {
    return this.#sections.get(name)?.bridge?.find(ref)?.hasList === true
  }

  /**
   * Returns the addresses of a service that remote registries offer to their own clients. Every
   * member knows the imported ones. Only a bridge's holder knows the exported ones, and those that
   * are registered on both sides.
   */
  listOffered({ ref, instances }: RegistryService): readonly RemoteOffer[] {
    const imported = (instances.hasImports ? instances.list : []).flatMap((instance) => {
      const { ip, port, healthy, weight, copiedFrom: bridge } = instance
      const isOffered = healthy && weight > 0 && !isDisabled(instance)
      return bridge !== undefined && isOffered ? [{ ip, port, bridge }] : []
    })
    const listed = [...this.#sections].flatMap(([name, { bridge }]) =>
      (bridge?.find(ref)?.offered ?? []).map(({ ip, port }) => ({ ip, port, bridge: name })),
    )
    return [...imported, ...listed]
  }

  /** Returns true if the remote registry does not currently confirm an imported instance. */
  isUnverified(ref: ServiceRef, imported: Instance): boolean {
    if (imported.copiedFrom === undefined) return false
    return (
      this.#sections.get(imported.copiedFrom)?.bridge?.find(ref)?.isUnverified(imported) === true
    )
  }

  /**
   * Returns the URL of the registry that a config is mirrored from, or undefined if it may be
   * edited locally.
   */
  mirrorSourceOf(name: BridgeName, config: ConfigRef): string | undefined {
    const { options, bridge } = this.#sections.get(name) ?? {}
    if (options?.configs !== 'follow' || bridge?.isOrphaned(config) === true) return undefined
    const { url, namespaces } = options
    const { namespace } = config
    return namespaces.length === 0 || namespaces.includes(namespace) ? url : undefined
  }

  /** Returns the member that runs a bridge, or undefined if this member does. */
  ownerOf(name: BridgeName): string | undefined {
    return this.#isOwned(name) ? undefined : this.#ownership?.ownerOf(name)
  }

  /**
   * Stops all bridges. Imported instances are kept, so they are served immediately after a restart.
   */
  [Symbol.dispose](): void {
    this.#ticker[Symbol.dispose]()
    for (const { bridge } of this.#sections.values()) bridge?.[Symbol.dispose]()
    this.#sections.clear()
    this.#handovers[Symbol.dispose]()
    this.#hasSettings = false
  }

  /** Starts the bridges that this member owns and hands over those it no longer owns. */
  #reconcile(): void {
    const [anyBridge] = this.#deps.copies.bridges
    if (this.#hasSettings) this.#ownership?.update(this.#announcement, anyBridge !== undefined)
    for (const [name, section] of this.#sections) {
      const isOwned = this.#isOwned(name)
      if (isOwned === (section.bridge !== undefined)) continue
      const { connect, options } = section
      if (section.bridge !== undefined) this.#handovers.add(name, section.bridge, options)
      section.bridge = isOwned ? new Bridge(connect(), this.#deps, options) : undefined
      this.#cleanup.schedule()
    }
    this.#handovers.closeFinished((name) => this.#isHandedOver(name))
    if (!this.#handovers.names.some((name) => this.#ownership?.hasOwner(name))) this.#finishStop?.()
    // A slow start must not remove the restored imports before their bridge is opened.
    if (this.#hasSettings) this.#checkOrphans()
  }

  get #announcement(): BridgeAnnouncement {
    const bridges = [...this.#sections.keys()]
    const given = bridges.filter((name) => this.#sections.get(name)?.bridge?.isExportComplete)
    return { bridges, resting: this.#isUnavailable ? bridges : [], given }
  }

  get #isUnavailable(): boolean {
    return this.#finishStop !== undefined || this.#ownership?.isReady === false
  }

  /**
   * Returns true if a stopped bridge may close its connection, because its successor has registered
   * the exported instances or the bridge is no longer configured.
   */
  #isHandedOver(name: BridgeName): boolean {
    const section = this.#sections.get(name)
    if (section === undefined) return true
    return section.bridge?.isExportComplete ?? this.#ownership?.isExportComplete(name) === true
  }

  #checkOrphans(): void {
    const { clock, copies } = this.#deps
    const orphaned = [...copies.bridges].filter((name) => {
      return !this.#sections.has(name) && this.#isOwned(name)
    })
    this.#orphanedSince = orphaned.length > 0 ? (this.#orphanedSince ?? clock.now()) : undefined
    if (orphaned.some((name) => this.#isAbandoned(name))) this.#cleanup.schedule()
  }

  /** Returns true if no member will maintain the bridge's imported instances. */
  #isAbandoned(name: BridgeName): boolean {
    if (this.#sections.has(name)) return false
    if (this.#ownership === undefined || this.#ownership.isUnconfigured(name)) return true
    return this.#deps.clock.now() - (this.#orphanedSince ?? Infinity) >= ORPHAN_GRACE_MS
  }

  #isOwned(name: BridgeName): boolean {
    return !this.#isUnavailable && this.#ownership?.isOwner(name) !== false
  }

  /**
   * Removes one batch of imported instances that no bridge maintains. Returns true if more may
   * remain.
   */
  #removeOrphans(): boolean {
    const { copies, registry } = this.#deps
    const changes: RegistryChange[] = []
    for (const name of copies.bridges) {
      const bridge = this.#sections.get(name)?.bridge
      if (!this.#isOwned(name) || (bridge === undefined && !this.#isAbandoned(name))) continue
      for (const { ref, keys } of copies.servicesOf(name)) {
        if (bridge?.find(ref)?.isImported === true) continue
        for (const key of keys) {
          changes.push({ kind: 'instance_removed', ref, key, reason: 'deregistered' })
        }
        if (changes.length >= REMOVED_MAX) break
      }
    }
    registry.commit(changes)
    return changes.length >= REMOVED_MAX
  }

  /**
   * New roles or routes change which instances are exported. A bridge forgets a service while it
   * has nothing to export, so this concerns every service with instances.
   */
  #onRouteChange(ref: ServiceRef): void {
    const count = findService(this.#deps.registry.snapshot, ref)?.instances.size ?? 0
    for (const { bridge } of this.#sections.values()) {
      if (count > 0 || bridge?.find(ref) !== undefined) bridge?.onLocalChange(ref, true, true)
    }
  }

  /** Notifies each bridge of changes to instances that it did not import. */
  #onChange(change: AppliedChange): void {
    if (change.kind === 'service_put') this.#onRouteChange(change.ref)
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const { ref, before } = change
    const after = change.kind === 'instance_put' ? change.after : undefined
    for (const [name, { bridge }] of this.#sections) {
      const wasLocal = before !== undefined && before.copiedFrom !== name
      const isLocal = after !== undefined && after.copiedFrom !== name
      if (wasLocal || isLocal) bridge?.onLocalChange(ref, wasLocal, isLocal)
    }
  }
}

/** Placeholder status for a bridge that this member does not run. */
const IDLE_STATUS: Omit<BridgeStatus, 'name' | 'holder' | 'services' | 'instances'> = {
  exported: 0,
  configs: 0,
  configErrors: () => [],
  requests: 0,
  connections: [],
  namesError: undefined,
  unreachableSince: undefined,
  serviceErrors: () => [],
  leftOut: 0,
}
