import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import type { Instance, Registration } from '../../core/registry/instance.ts'
import { metadataCharCount } from '../../core/registry/instances.ts'
import { isUsable } from '../../core/registry/registration.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'

/** Estimated memory of a waiting registration, and of each character of its metadata. */
const WAITING_BYTES = 1_000
const CHARACTER_BYTES = 2

/** A connection usually has one instance in a service, and one key needs no `Set`. */
type Keys = InstanceKey | Set<InstanceKey>

export type InstanceLocation = readonly [ref: ServiceRef, key: InstanceKey]

/** A connection's registration that is not listed. It is a node of a doubly linked list. */
export interface WaitingRegistration {
  readonly connection: ConnectionId
  readonly values: Registration
  readonly queue: Queue
  older: WaitingRegistration | undefined
  newer: WaitingRegistration | undefined
}

/** The registrations that wait for one address. Each field is the newest node of a list. */
interface Queue {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  usable: WaitingRegistration | undefined
  unusable: WaitingRegistration | undefined
  /** The instance as it was when it was last removed, with any update through Nacos' API. */
  removed: Instance | undefined
}

/**
 * What each connection to this server has registered. A listed registration takes only a key,
 * because the registry has its values. No operation visits the other holders of an address.
 */
export class Registrations {
  /**
   * Services are compared by identity here, so the `ref` of a listed registration must be the
   * registry's own (see `ApplyResult.applied`).
   */
  readonly #listed = new Map<ConnectionId, Map<ServiceRef, Keys>>()
  /** By service ID, because a waiting registration can outlive its service. */
  readonly #waiting = new Map<ConnectionId, Map<string, Map<InstanceKey, WaitingRegistration>>>()
  readonly #queues = new Map<string, Queue>()
  #waitingBytes = 0

  /** The estimated memory of all waiting registrations. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  isListed(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): boolean {
    const keys = this.#listed.get(connection)?.get(ref)
    return typeof keys === 'object' ? keys.has(key) : keys === key
  }

  isWaiting(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): boolean {
    return this.waitingValuesOf(connection, ref, key) !== undefined
  }

  waitingValuesOf(
    connection: ConnectionId,
    ref: ServiceRef,
    key: InstanceKey,
  ): Registration | undefined {
    return this.#waiting.get(connection)?.get(serviceId(ref))?.get(key)?.values
  }

  hasWaiting(connection: ConnectionId): boolean {
    return this.#waiting.has(connection)
  }

  /** Returns the number of services in which a connection has a listed registration. */
  serviceCountOf(connection: ConnectionId): number {
    return this.#listed.get(connection)?.size ?? 0
  }

  listedKeysIn(connection: ConnectionId, ref: ServiceRef): readonly InstanceKey[] {
    return listOf(this.#listed.get(connection)?.get(ref))
  }

  waitingKeysIn(connection: ConnectionId, ref: ServiceRef): readonly InstanceKey[] {
    return [...(this.#waiting.get(connection)?.get(serviceId(ref))?.keys() ?? [])]
  }

  /** Returns the addresses for which a connection's registrations wait. */
  awaitedBy(connection: ConnectionId): readonly InstanceLocation[] {
    const services = [...(this.#waiting.get(connection)?.values() ?? [])]
    return services.flatMap((keys) => [...keys.values()].map(({ queue }) => locationOf(queue)))
  }

  /** Returns the newest waiting registration of a kind whose connection passes `isEligible`. */
  newestAt(
    [ref, key]: InstanceLocation,
    kind: 'usable' | 'unusable',
    isEligible: (connection: ConnectionId) => boolean,
  ): WaitingRegistration | undefined {
    let node = this.#queueAt(ref, key)?.[kind]
    while (node !== undefined && !isEligible(node.connection)) node = node.older
    return node
  }

  /** Returns the last state of a removed instance for which registrations wait. */
  removedAt(ref: ServiceRef, key: InstanceKey): Instance | undefined {
    return this.#queueAt(ref, key)?.removed
  }

  recordRemoval(ref: ServiceRef, instance: Instance): void {
    const queue = this.#queueAt(ref, instance.key)
    if (queue !== undefined) queue.removed = instance
  }

  /** Records that the registry lists a connection's registration. */
  list(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): void {
    this.#endWaiting(connection, ref, key)
    const services = this.#listed.getOrInsertComputed(connection, () => new Map())
    const keys = services.get(ref)
    if (typeof keys === 'object') keys.add(key)
    else services.set(ref, keys === undefined || keys === key ? key : new Set([keys, key]))
  }

  /** Makes a registration the newest that waits for its address. */
  wait(connection: ConnectionId, [ref, key]: InstanceLocation, values: Registration): void {
    this.end(connection, ref, key)
    const queue = this.#queues.getOrInsertComputed(queueId(ref, key), () => {
      return { ref, key, usable: undefined, unusable: undefined, removed: undefined }
    })
    const older = queue[kindOf(values)]
    const node = { connection, values, queue, older, newer: undefined }
    if (older !== undefined) older.newer = node
    queue[kindOf(values)] = node
    const services = this.#waiting.getOrInsertComputed(connection, () => new Map())
    services.getOrInsertComputed(serviceId(ref), () => new Map()).set(key, node)
    this.#waitingBytes += bytesOf(values)
  }

  /** Ends a connection's registration, whether it is listed or waits. */
  end(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): void {
    this.#endWaiting(connection, ref, key)
    const services = this.#listed.get(connection)
    const keys = services?.get(ref)
    const wasLast = typeof keys === 'object' ? keys.delete(key) && keys.size === 0 : keys === key
    if (wasLast) services?.delete(ref)
    if (services?.size === 0) this.#listed.delete(connection)
  }

  endAllWaiting(connection: ConnectionId): void {
    for (const [ref, key] of this.awaitedBy(connection)) this.#endWaiting(connection, ref, key)
  }

  /** Ends all registrations of a connection, and returns those that were listed. */
  take(connection: ConnectionId): readonly InstanceLocation[] {
    this.endAllWaiting(connection)
    const locations: InstanceLocation[] = []
    for (const [ref, keys] of this.#listed.get(connection) ?? []) {
      for (const key of listOf(keys)) locations.push([ref, key])
    }
    this.#listed.delete(connection)
    return locations
  }

  #queueAt(ref: ServiceRef, key: InstanceKey): Queue | undefined {
    return this.#queues.size === 0 ? undefined : this.#queues.get(queueId(ref, key))
  }

  #endWaiting(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): void {
    const services = this.#waiting.get(connection)
    const keys = services?.get(serviceId(ref))
    const node = keys?.get(key)
    if (services === undefined || keys === undefined || node === undefined) return
    keys.delete(key)
    if (keys.size === 0) services.delete(serviceId(ref))
    if (services.size === 0) this.#waiting.delete(connection)
    const { queue, older, newer, values } = node
    if (older !== undefined) older.newer = newer
    if (newer === undefined) queue[kindOf(values)] = older
    else newer.older = older
    if ((queue.usable ?? queue.unusable) === undefined) this.#queues.delete(queueId(ref, key))
    this.#waitingBytes -= bytesOf(values)
  }
}

function listOf(keys: Keys | undefined): readonly InstanceKey[] {
  if (keys === undefined) return []
  return typeof keys === 'object' ? [...keys] : [keys]
}

function locationOf({ ref, key }: Queue): InstanceLocation {
  return [ref, key]
}

function queueId(ref: ServiceRef, key: InstanceKey): string {
  return `${serviceId(ref)}\n${key}`
}

function kindOf(values: Registration): 'usable' | 'unusable' {
  return isUsable(values) ? 'usable' : 'unusable'
}

function bytesOf({ metadata }: Registration): number {
  return WAITING_BYTES + CHARACTER_BYTES * metadataCharCount(metadata)
}
