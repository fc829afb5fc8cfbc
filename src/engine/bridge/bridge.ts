import type { ConfigRef } from '../../core/config/state.ts'
import type { CatalogCounts } from '../../core/bridge/service-count-check.ts'
import { hasRemoteCopies } from '../../core/bridge/persistent-changes.ts'
import { BridgeServiceFilter } from '../../core/bridge/service-filter.ts'
import type { BridgeName, NamespaceId } from '../../core/registry/ids.ts'
import { findService, servicesOf, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock, RemoteRegistry } from '../ports.ts'
import {
  BridgedNamespace,
  type BridgedServiceError,
  type BridgedNamespaceDeps,
} from './bridged-namespace.ts'
import type { BridgedOptions, ImportedService } from './imported-service.ts'
import type { BridgeConnectionStatus } from './connection-state.ts'
import { ConfigMirror, type ConfigMirrorDeps } from './config-mirror.ts'
import { INVALID_NAME } from './errors.ts'
import { ServiceNamePoller } from './service-name-poller.ts'
import { RemoteSubscribers, type RemoteSubscriber } from './remote-subscribers.ts'

const TICK_MS = millis(250)

export interface BridgeOptions extends Omit<BridgedOptions, 'imports' | 'exports'> {
  /** The remote registry's URL, for display. */
  readonly url: string
  /**
   * With `follow`, remote configs are mirrored locally and can be changed only in the remote
   * registry.
   */
  readonly configs: 'no' | 'follow'
  /** The namespaces to bridge. Empty means all. */
  readonly namespaces: readonly NamespaceId[]
  /** Name patterns of the remote services to import. `BridgeServiceFilter` defines the syntax. */
  readonly take: readonly string[]
  /** Name patterns of the services to export. */
  readonly give: readonly string[]
  readonly servicesMax: number
  /** Maximum number of concurrent requests to the remote registry. */
  readonly requestsMax: number
}

export interface BridgeDeps extends Omit<BridgedNamespaceDeps, 'countCheck'> {
  readonly clock: EngineClock
  readonly configs: ConfigMirrorDeps['configs']
  readonly namespaces: ConfigMirrorDeps['namespaces']
}

/** A bridge's status, as shown to operators and in metrics. */
export interface BridgeStatus {
  readonly name: BridgeName
  /**
   * The name of the cluster member that runs the bridge. Undefined if the bridge runs on this
   * server.
   */
  readonly holder: string | undefined
  /** The number of services with imported instances. */
  readonly services: number
  readonly instances: number
  /** The number of local instances exported to the remote registry. */
  readonly exported: number
  /** The number of mirrored configs. */
  readonly configs: number
  /** Returns the reasons why mirrored configs are out of sync. */
  readonly configErrors: () => Iterable<string>
  readonly requests: number
  readonly connections: readonly BridgeConnectionStatus[]
  /** The error from listing the remote service names, or undefined if listing succeeded. */
  readonly namesError: string | undefined
  /**
   * Wall-clock time at which the earliest ongoing connection failure to the remote registry began.
   * Undefined if all namespaces are connected.
   */
  readonly unreachableSince: number | undefined
  /** Returns the services that could not be fully imported or exported. */
  readonly serviceErrors: () => Iterable<BridgedServiceError>
  /**
   * The number of remote services that were not imported because the bridge reached its
   * `servicesMax` limit.
   */
  readonly leftOut: number
}

/** The options that select which local services are exported. */
type ExportScope = Pick<BridgeOptions, 'give' | 'namespaces'>

/**
 * Synchronizes with one remote registry by importing and exporting services and, optionally,
 * mirroring configs.
 */
export class Bridge implements Disposable {
  readonly #deps: BridgeDeps
  readonly #options: BridgeOptions & BridgedOptions
  readonly #remote: RemoteRegistry
  readonly #namespaces = new Map<NamespaceId, BridgedNamespace>()
  /** Namespaces in round-robin order for sending requests. */
  readonly #rotation = new Set<BridgedNamespace>()
  readonly #configs = new Map<NamespaceId, ConfigMirror>()
  readonly #names: ServiceNamePoller
  readonly #subscribers: RemoteSubscribers
  readonly #ticker: Disposable
  #requests = 0
  #isStopped = false

  constructor(remote: RemoteRegistry, deps: BridgeDeps, options: BridgeOptions) {
    this.#remote = remote
    this.#deps = deps
    this.#subscribers = new RemoteSubscribers(remote)
    const imports = new BridgeServiceFilter(options.take)
    const exports = new BridgeServiceFilter(options.give)
    this.#options = { ...options, imports, exports }
    this.#names = new ServiceNamePoller(remote, deps.clock, {
      namespaces: options.namespaces,
      onNamespaces: (ids) => this.#mirrorConfigs(ids),
      onServices: (id, all) => this.#importServices(id, all),
      onAccessDoubt: (id) => this.#verifyAccess(id),
    })
    // Track services imported before a restart, even if the remote registry is unreachable.
    for (const { ref } of deps.copies.servicesOf(options.name)) {
      if (this.#isSelected(ref, imports)) this.#namespaceOf(ref.namespace).track(ref)
    }
    for (const namespace of deps.registry.snapshot.namespaces.values()) {
      for (const { ref } of servicesOf(namespace)) this.#trackLocal(ref)
    }
    this.#ticker = deps.clock.every(TICK_MS, () => this.#tick())
    void this.#names.poll()
  }

  /** Whether all instances selected for export are registered in the remote registry. */
  get isExportComplete(): boolean {
    return this.#namespaces.values().every((namespace) => namespace.isExportComplete)
  }

  /** Whether the remote registry has, or may have, instances exported by this bridge. */
  get hasExports(): boolean {
    return this.#namespaces.values().some((namespace) => namespace.hasExports)
  }

  /** Returns a bridged service, or undefined if this bridge does not track it. */
  find(ref: ServiceRef): ImportedService | undefined {
    return this.#namespaces.get(ref.namespace)?.find(ref)
  }

  /**
   * Returns true if a mirrored config no longer exists in the remote registry, but its local copy
   * is kept in case that registry has lost data.
   */
  isOrphaned(config: ConfigRef): boolean {
    return this.#configs.get(config.namespace)?.isOrphaned(config) === true
  }

  /**
   * Handles a change to an instance that this bridge did not import. `existed` and `exists`
   * indicate whether the instance was registered before and after the change.
   */
  onLocalChange(ref: ServiceRef, existed: boolean, exists: boolean): void {
    this.#namespaces.get(ref.namespace)?.onLocalChange(ref, existed, exists)
    if (exists) this.#trackLocal(ref)
  }

  /** Discards what the bridge remembers about the local configs. */
  onStoreReload(): void {
    for (const namespace of this.#namespaces.values()) namespace.onStoreReload()
    const mirrored = [...this.#configs.keys()]
    for (const mirror of this.#configs.values()) mirror[Symbol.dispose]()
    this.#configs.clear()
    this.#mirrorConfigs(mirrored)
  }

  /** Starts tracking a service with local instances if the bridge exports or follows them. */
  #trackLocal(ref: ServiceRef): void {
    if (this.find(ref) !== undefined) return
    if (!this.#isSelected(ref, this.#options.exports) && !this.#followsCopiesIn(ref)) return
    if (this.#size < this.#options.servicesMax) this.#namespaceOf(ref.namespace).track(ref)
  }

  #followsCopiesIn(ref: ServiceRef): boolean {
    const { persistent, imports } = this.#options
    if (persistent !== 'follow' || !this.#isSelected(ref, imports)) return false
    return hasRemoteCopies(findService(this.#deps.registry.snapshot, ref))
  }

  /** Returns the clients that still subscribe through the remote registry. */
  async findSubscribers(): Promise<readonly RemoteSubscriber[]> {
    const { requestsMax } = this.#options
    const refs = (): Iterable<ServiceRef> =>
      this.#namespaces.values().flatMap((namespace) => namespace.refs())
    const subscribers = await this.#subscribers.find(refs, requestsMax)
    // An empty result is unreliable if some service names could not be listed.
    const error = subscribers.length === 0 ? this.#names.error : undefined
    if (error !== undefined) throw new CairnError('unavailable', error)
    return subscribers
  }

  read(): Omit<BridgeStatus, 'name' | 'holder' | 'services' | 'instances'> {
    const connections = [...this.#connections()]
    const downTimes = connections.filter(({ isOpen }) => !isOpen).map(({ since }) => since)
    if (this.#names.errorSince !== undefined) downTimes.push(this.#names.errorSince)
    return {
      exported: this.#namespaces
        .values()
        .reduce((sum, namespace) => sum + namespace.exportedCount, 0),
      configs: this.#configs.values().reduce((sum, mirror) => sum + mirror.count, 0),
      configErrors: () => this.#configErrors(),
      requests: this.#requests,
      connections,
      namesError: this.#names.error,
      unreachableSince: downTimes.length === 0 ? undefined : Math.min(...downTimes),
      serviceErrors: () => this.#serviceErrors(),
      leftOut: this.#names.skippedCount,
    }
  }

  /**
   * Stops the bridge and deregisters its exported instances, which the remote registry might
   * otherwise keep for a while after the disconnect. `next` holds the options of a replacement
   * bridge, if any. Instances that the replacement also exports stay registered until this bridge
   * is disposed. Never rejects.
   */
  async leave(next?: ExportScope): Promise<void> {
    this.#stop()
    const exports = new BridgeServiceFilter(next?.give ?? [])
    const shouldWithdraw = (ref: ServiceRef): boolean =>
      !isSelected(ref, next?.namespaces ?? [], exports)
    const requests = [...this.#namespaces.values()]
      .flatMap((namespace) => namespace.leave(shouldWithdraw))
      .values()
    const worker = async (): Promise<void> => {
      for (const run of requests) await run()
    }
    const workers = Array.from({ length: this.#options.requestsMax }, worker)
    await Promise.all(workers)
  }

  [Symbol.dispose](): void {
    this.#stop()
    for (const namespace of this.#namespaces.values()) namespace[Symbol.dispose]()
    this.#remote[Symbol.dispose]()
  }

  /** Stops all background work without closing the service connections. */
  #stop(): void {
    this.#isStopped = true
    this.#ticker[Symbol.dispose]()
    this.#names[Symbol.dispose]()
    for (const mirror of this.#configs.values()) mirror[Symbol.dispose]()
  }

  /** Yields each connection's status. Without a login, an open connection counts as lost. */
  *#connections(): Iterable<BridgeConnectionStatus> {
    const { loginError: reason, errorSince: since } = this.#names
    for (const { connection } of this.#namespaces.values()) {
      if (connection === undefined) continue
      const isDenied = connection.isOpen && reason !== undefined && since !== undefined
      yield isDenied ? { ...connection, isOpen: false, since, reason } : connection
    }
  }

  *#serviceErrors(): Iterable<BridgedServiceError> {
    for (const namespace of this.#namespaces.values()) yield* namespace.errors()
    for (const ref of this.#names.invalidNames) {
      if (this.#options.imports.has(ref)) yield { ref, reason: INVALID_NAME }
    }
  }

  *#configErrors(): Iterable<string> {
    for (const [id, mirror] of this.#configs) {
      for (const error of mirror.errors()) yield `${id}: ${error}`
    }
  }

  #isSelected(ref: ServiceRef, patterns: BridgeServiceFilter): boolean {
    return isSelected(ref, this.#options.namespaces, patterns)
  }

  #namespaceOf(id: NamespaceId): BridgedNamespace {
    const existing = this.#namespaces.get(id)
    if (existing !== undefined) return existing
    const deps = { ...this.#deps, countCheck: this.#names.countCheckOf(id) }
    const created = new BridgedNamespace(id, this.#remote, deps, this.#options)
    this.#namespaces.set(id, created)
    this.#rotation.add(created)
    return created
  }

  #tick(): void {
    for (const namespace of this.#namespaces.values()) namespace.tick()
    for (const mirror of this.#configs.values()) mirror.tick()
    this.#sendDueRequests()
  }

  /**
   * Starts due requests up to the concurrency limit. Each completed request frees a slot for the
   * next.
   */
  #sendDueRequests(): void {
    for (const namespace of this.#rotation) {
      if (this.#requests >= this.#options.requestsMax) return
      const run = namespace.nextRequest()
      if (run === undefined) continue
      // Move the namespace to the end, where this loop will reach it again.
      this.#rotation.delete(namespace)
      this.#rotation.add(namespace)
      this.#requests += 1
      void run().then(() => {
        this.#requests -= 1
        if (!this.#isStopped) this.#sendDueRequests()
      })
    }
  }

  #mirrorConfigs(ids: readonly NamespaceId[]): void {
    if (this.#options.configs !== 'follow') return
    for (const id of ids) {
      if (this.#isStopped || this.#configs.has(id)) continue
      this.#configs.set(id, new ConfigMirror(id, this.#remote, this.#deps, this.#options))
    }
  }

  /** Checks the subscriptions of one namespace, or of all if `id` is undefined. */
  #verifyAccess(id: NamespaceId | undefined): void {
    for (const namespace of this.#namespaces.values())
      if (id === undefined || id === namespace.id) namespace.doubtAccess()
  }

  /**
   * Starts tracking the listed remote services. Returns the number skipped because of
   * `servicesMax`.
   */
  #importServices(id: NamespaceId, services: readonly CatalogCounts[]): number {
    const { clock } = this.#deps
    const countCheck = this.#names.countCheckOf(id)
    const selected = services.map(({ ref }) => ref).filter((ref) => this.#options.imports.has(ref))
    this.#namespaces.get(id)?.retain(selected)
    const added = selected.filter((ref) => this.find(ref) === undefined)
    const capacity = Math.max(0, this.#options.servicesMax - this.#size)
    for (const ref of added.slice(0, capacity)) this.#namespaceOf(id).track(ref)
    // r-nacos also lists empty services, and removes them without a push.
    const areTracked = services.every(
      (service) => service.instances > 0 && this.find(service.ref) !== undefined,
    )
    if (countCheck.end(clock.now(), services.length, areTracked))
      this.#namespaces.get(id)?.refreshStale(services)
    this.#sendDueRequests()
    return Math.max(0, added.length - capacity)
  }

  get #size(): number {
    let size = 0
    for (const namespace of this.#namespaces.values()) size += namespace.size
    return size
  }
}

/**
 * Returns true if a service is in one of the namespaces and matches the patterns. An empty
 * namespace list matches all.
 */
function isSelected(
  ref: ServiceRef,
  namespaces: readonly NamespaceId[],
  patterns: BridgeServiceFilter,
): boolean {
  return (namespaces.length === 0 || namespaces.includes(ref.namespace)) && patterns.has(ref)
}
