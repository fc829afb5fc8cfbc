import { instanceAddress, summarizeAddresses } from '../../core/bridge/address.ts'
import {
  areSameExports,
  exportableInstances,
  exportKey,
  findUnlistedExports,
  selectExports,
  type ExportedInstance,
} from '../../core/bridge/exported-instances.ts'
import { LastingMismatches } from '../../core/bridge/lasting-mismatches.ts'
import { isRemoteCopy } from '../../core/bridge/persistent-changes.ts'
import type { RemoteInstance } from '../../core/bridge/remote-instance.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import type { EngineClock, RemoteConnection } from '../ports.ts'
import type { DubboConfigs } from './dubbo-configs.ts'
import { isRejected } from './errors.ts'
import { exportAccepted, type ExportResult } from './partial-export.ts'

/** Minimum delay between two exports of one service. */
const MIN_INTERVAL_MS = 500
/** Delay before a rejected export is retried. */
const RETRY_MS = 30_000
/** Initial and maximum backoff after an export gets no response. The delay doubles each time. */
const BACKOFF_MS = 1_000
const BACKOFF_MAX_MS = 8_000
/** How long remote instance lists may still contain a deregistered instance. */
const LINGER_MS = 3_000
/** How long remote lists may lack an accepted export, and how often the export is then repeated. */
const UNLISTED_MS = 10_000
/**
 * How long an unlisted export is repeated. Nacos drops the offline mark of a former registration
 * up to 100 s after its client has stopped, but rebuilds the list only at the next write.
 */
const REPEAT_FOR_MS = 120_000

interface ExportedServiceDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly registry: Registry
  readonly dubbo: Pick<DubboConfigs, 'record'>
}

interface Rejection {
  /** The `exportKey` of each rejected instance. */
  readonly keys: ReadonlySet<string>
  readonly message: string
  readonly retryAt: number
}

/** Keeps one local service's instances registered in a remote registry. */
export class ExportedService {
  readonly ref: ServiceRef
  readonly #deps: ExportedServiceDeps
  readonly #followsPersistent: boolean
  /** The exports that the remote registry has accepted, but does not list. */
  readonly #unlisted = new LastingMismatches(UNLISTED_MS)
  /** When the last export began. */
  #sentAt = -Infinity
  /**
   * The latest remote instance list, or undefined if none has arrived on the current connection.
   */
  #remoteList: readonly RemoteInstance[] | undefined
  /** The instances registered over the current connection. */
  #written: readonly ExportedInstance[] = []
  /**
   * Previously exported addresses, each with the time until which remote lists may still contain
   * it.
   */
  readonly #lingering = new Map<string, number>()
  #lingerUntil = -Infinity
  #nextAt = 0
  /** The delay to apply if the next export gets no response. */
  #backoffMs = BACKOFF_MS
  #isWriting = false
  /** Whether an export on the current connection has been accepted or rejected. */
  #hasResponse = false
  /**
   * Whether the last export request is in flight or has failed, so that the remote state is
   * unknown. The export is then repeated, even with an empty instance list.
   */
  #isUnconfirmed = false
  /**
   * Whether the instances to export may have changed since they were last compared with those
   * already exported.
   */
  #isDirty = true
  /** Incremented for each new connection. Registrations end with the connection that made them. */
  #epoch = 0
  /** The instances that the remote registry rejected. They are left out until `retryAt`. */
  #rejected: Rejection | undefined

  constructor(ref: ServiceRef, deps: ExportedServiceDeps, followsPersistent: boolean) {
    this.#followsPersistent = followsPersistent
    this.ref = ref
    this.#deps = deps
  }

  /** The number of exported instances, without those that the remote registry does not list. */
  get count(): number {
    return this.#written.length - this.unlisted.length
  }

  get written(): readonly ExportedInstance[] {
    return this.#written
  }

  get unlisted(): readonly Pick<ExportedInstance, 'ip' | 'port'>[] {
    return this.#unlisted.listAt(this.#deps.clock.now())
  }

  /** Names the instances that the remote registry rejected, with its reason. */
  get rejection(): string | undefined {
    return this.#rejected?.message
  }

  /** Whether the remote registry has, or may have, instances exported for this service. */
  get mayBeRegistered(): boolean {
    return this.#isUnconfirmed || this.#written.length > 0
  }

  /**
   * Whether the service has instances to export and the remote registry has not yet accepted or
   * rejected an export on the current connection.
   */
  get isPending(): boolean {
    return !this.#hasResponse && this.#desired().length > 0
  }

  /**
   * Addresses of the instances that this bridge exports or recently exported. They identify the
   * bridge's own instances in remote lists, even if the metadata that marks their origin is
   * missing.
   */
  get addresses(): ReadonlySet<string> {
    const now = this.#deps.clock.now()
    for (const [address, expiresAt] of this.#lingering)
      if (expiresAt <= now) this.#lingering.delete(address)
    return new Set([...this.#written.map(instanceAddress), ...this.#lingering.keys()])
  }

  /**
   * The time until which the remote registry's lists may still contain instances that this bridge
   * has deregistered.
   */
  get lingerUntil(): number {
    return this.#lingerUntil
  }

  /** Whether nothing is exported and nothing needs to be. */
  get isIdle(): boolean {
    return !this.mayBeRegistered && this.#desired().length === 0
  }

  /** Clears the per-connection state after the connection is lost or replaced. */
  resetConnection(): void {
    this.#epoch += 1
    this.#remoteList = undefined
    this.#written = []
    this.#unlisted.retain([])
    this.#rejected = undefined
    this.#hasResponse = false
    // A write in flight may continue on the next connection.
    this.#isUnconfirmed = this.#isWriting
    this.#nextAt = 0
    this.#backoffMs = BACKOFF_MS
    this.#isDirty = true
  }

  onRemoteList(listed: readonly RemoteInstance[]): void {
    const isNew = listed !== this.#remoteList
    this.#remoteList = listed
    if (isNew) this.#compareWithList()
    this.#isDirty = true
  }

  /**
   * Records that a local instance has changed, so that `isDue` checks whether a new export is
   * needed.
   */
  markDirty(): void {
    this.#isDirty = true
  }

  /**
   * The earliest time at which `isDue` can return true. Infinite while nothing has changed, no
   * remote list has arrived, or an export is in flight.
   */
  get dueAt(): number {
    if (this.#remoteList === undefined || this.#isWriting) return Infinity
    return this.#isDirty
      ? this.#nextAt
      : Math.min(this.#rejected?.retryAt ?? Infinity, this.#repeatAt)
  }

  /** When to send the unchanged batch again, which changes neither siblings nor offline marks. */
  get #repeatAt(): number {
    const since = this.#unlisted.newestSince
    if (since === undefined || this.#sentAt >= since + REPEAT_FOR_MS) return Infinity
    return Math.max(since, this.#sentAt) + UNLISTED_MS
  }

  isDue(now: number): boolean {
    if (now < this.dueAt) return false
    const desired = this.#desired()
    // The rejected instances have changed or ended.
    if (this.#sendable(desired, -Infinity).length === desired.length) this.#rejected = undefined
    this.#isDirty =
      this.#isUnconfirmed ||
      now >= this.#repeatAt ||
      !areSameExports(this.#sendable(desired, now), this.#written)
    return this.#isDirty
  }

  /** Replaces the previous registration with all instances that the remote registry accepts. */
  async write(connection: RemoteConnection): Promise<void> {
    const { clock } = this.#deps
    const startedAt = clock.now()
    const instances = this.#sendable(this.#desired(), startedAt)
    const until = startedAt + LINGER_MS
    for (const instance of this.#written) this.#lingering.set(instanceAddress(instance), until)
    const epoch = this.#epoch
    const hadExports = this.#written.length > 0
    const listBefore = this.#remoteList
    this.#sentAt = startedAt
    this.#isWriting = this.#isUnconfirmed = true
    try {
      const result = await exportAccepted(instances, this.#written, async (batch) => {
        if (epoch === this.#epoch) await connection.announce(this.ref, batch)
      })
      if (epoch === this.#epoch) {
        this.#written = result.written
        if (this.#remoteList === listBefore) this.#unlisted.retain(result.written)
        else this.#compareWithList()
        this.#recordRejected(result, startedAt)
        this.#deps.dubbo.record('there', this.ref, result.written)
        this.#isUnconfirmed = false
        this.#recordResponse(MIN_INTERVAL_MS)
      }
    } catch (error) {
      if (epoch === this.#epoch) this.#recordFailure(error)
      throw error
    } finally {
      if (hadExports) this.#lingerUntil = clock.now() + LINGER_MS
      this.#isWriting = false
    }
  }

  #compareWithList(): void {
    const unlisted = findUnlistedExports(this.#written, this.#remoteList ?? [])
    this.#unlisted.update(unlisted, this.#deps.clock.now())
  }

  /** Returns the instances except those whose rejection is too recent for a retry at `now`. */
  #sendable(instances: readonly ExportedInstance[], now: number): readonly ExportedInstance[] {
    const rejected = this.#rejected
    if (rejected === undefined || now >= rejected.retryAt) return instances
    return instances.filter((instance) => !rejected.keys.has(exportKey(instance)))
  }

  #recordRejected({ rejected, reason }: ExportResult, startedAt: number): void {
    if (startedAt >= (this.#rejected?.retryAt ?? Infinity)) this.#rejected = undefined
    if (rejected.length === 0) return
    this.#rejected = {
      keys: new Set([...(this.#rejected?.keys ?? []), ...rejected.map(exportKey)]),
      message: `${summarizeAddresses(rejected)}: ${reason}`,
      retryAt: this.#rejected?.retryAt ?? this.#deps.clock.now() + RETRY_MS,
    }
  }

  #recordResponse(delayMs: number): void {
    this.#hasResponse = true
    this.#nextAt = this.#deps.clock.now() + delayMs
    this.#backoffMs = BACKOFF_MS
  }

  #recordFailure(error: unknown): void {
    if (isRejected(error)) {
      this.#recordResponse(RETRY_MS)
      return
    }
    this.#nextAt = this.#deps.clock.now() + this.#backoffMs
    this.#backoffMs = Math.min(2 * this.#backoffMs, BACKOFF_MAX_MS)
  }

  #desired(): readonly ExportedInstance[] {
    const service = findService(this.#deps.registry.snapshot, this.ref)
    const remote = this.#remoteList ?? []
    const { addresses } = this
    const isAlone = remote.every((instance) => addresses.has(instanceAddress(instance)))
    const here = service === undefined ? [] : exportableInstances(service, isAlone)
    return selectExports({
      local: this.#followsPersistent ? here.filter((instance) => !isRemoteCopy(instance)) : here,
      remote,
      exported: new Set(this.#written.map(instanceAddress)),
    })
  }
}
