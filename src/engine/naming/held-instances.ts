import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'

/** A connection usually has one instance in a service, and one key needs no `Set`. */
type Keys = InstanceKey | Set<InstanceKey>

/**
 * The instances that each open connection keeps alive. Services are compared by identity, so every
 * `ref` must be the registry's own (see `ApplyResult.applied`).
 */
export class HeldInstances {
  readonly #byConnection = new Map<ConnectionId, Map<ServiceRef, Keys>>()

  has(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): boolean {
    const keys = this.#byConnection.get(connection)?.get(ref)
    return typeof keys === 'object' ? keys.has(key) : keys === key
  }

  serviceCountOf(connection: ConnectionId): number {
    return this.#byConnection.get(connection)?.size ?? 0
  }

  keysIn(connection: ConnectionId, ref: ServiceRef): readonly InstanceKey[] {
    return listOf(this.#byConnection.get(connection)?.get(ref))
  }

  add(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): void {
    const services = this.#byConnection.getOrInsertComputed(connection, () => new Map())
    const keys = services.get(ref)
    if (typeof keys === 'object') keys.add(key)
    else services.set(ref, keys === undefined || keys === key ? key : new Set([keys, key]))
  }

  delete(connection: ConnectionId, ref: ServiceRef, key: InstanceKey): void {
    const services = this.#byConnection.get(connection)
    const keys = services?.get(ref)
    const wasLast = typeof keys === 'object' ? keys.delete(key) && keys.size === 0 : keys === key
    if (wasLast) services?.delete(ref)
    if (services?.size === 0) this.#byConnection.delete(connection)
  }

  /** Removes a connection and returns its instances. */
  take(connection: ConnectionId): readonly (readonly [ServiceRef, InstanceKey])[] {
    const instances: (readonly [ServiceRef, InstanceKey])[] = []
    for (const [ref, keys] of this.#byConnection.get(connection) ?? []) {
      for (const key of listOf(keys)) instances.push([ref, key])
    }
    this.#byConnection.delete(connection)
    return instances
  }
}

function listOf(keys: Keys | undefined): readonly InstanceKey[] {
  if (keys === undefined) return []
  return typeof keys === 'object' ? [...keys] : [keys]
}
