import type { AppliedChange } from '../../core/registry/changes.ts'
import { clientIdOf, belongsToClient, type PublishedInstance } from '../../core/registry/clients.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'

/**
 * Incremental index of the services in which each client has registered instances, so that a client
 * lookup need not scan the registry.
 */
export class Publishers {
  readonly #registry: Registry
  /**
   * For each client id, the number of its instances in each service. A client with one instance,
   * the common case, maps directly to its service.
   */
  readonly #byClient = new Map<string, ServiceRef | Map<ServiceRef, number>>()

  constructor(registry: Registry) {
    this.#registry = registry
    registry.onAnyCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  get ids(): Iterable<string> {
    return this.#byClient.keys()
  }

  publicationsOf(clientId: string): readonly PublishedInstance[] {
    const entry = this.#byClient.get(clientId)
    if (entry === undefined) return []
    const refs = entry instanceof Map ? [...entry.keys()] : [entry]
    const isOwn = belongsToClient(clientId)
    return refs.flatMap((ref) => {
      const all = findService(this.#registry.snapshot, ref)?.instances.list ?? []
      return all.filter(isOwn).map((instance) => ({ ref, instance }))
    })
  }

  #onChange(change: AppliedChange): void {
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const { before, ref } = change
    const after = change.kind === 'instance_put' ? change.after : undefined
    // The key includes address and kind, so only a connection change can alter the client.
    const isSame = before !== undefined && before.connection === after?.connection
    if (isSame && after !== undefined) return
    if (before !== undefined) this.#remove(before, ref)
    if (after !== undefined) this.#add(after, ref)
  }

  #add(instance: Instance, ref: ServiceRef): void {
    const client = clientIdOf(instance)
    const entry = this.#byClient.get(client)
    if (entry === undefined) {
      this.#byClient.set(client, ref)
      return
    }
    const counts = entry instanceof Map ? entry : new Map([[entry, 1]])
    if (counts !== entry) this.#byClient.set(client, counts)
    counts.set(ref, (counts.get(ref) ?? 0) + 1)
  }

  #remove(instance: Instance, ref: ServiceRef): void {
    const client = clientIdOf(instance)
    const entry = this.#byClient.get(client)
    if (entry instanceof Map) {
      const count = (entry.get(ref) ?? 0) - 1
      if (count > 0) entry.set(ref, count)
      else entry.delete(ref)
      if (entry.size > 0) return
    }
    this.#byClient.delete(client)
  }
}
