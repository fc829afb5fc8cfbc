import { isRejection } from './errors.ts'
import { groupedKeyOf, endpointKeyOf } from './keys.ts'
import type { Instance, NamingConnection, ServiceKey } from './transport.ts'
import { RedoTask, type RedoTaskDeps } from './redo-task.ts'

/** An instance to register. If `ip` is undefined, the local host's address is used. */
export type InstanceToAdd = Omit<Instance, 'ip'> & { readonly ip: string | undefined }

interface ServiceEntry {
  readonly service: ServiceKey
  readonly instances: Set<InstanceToAdd>
  readonly task: RedoTask<NamingConnection>
}

const LOOPBACK = /^(?:127\.|::1$)/

/**
 * The instances that this client has registered. They are registered again on each new connection.
 */
export class Registrations {
  readonly #deps: RedoTaskDeps<NamingConnection>
  readonly #entries = new Map<string, ServiceEntry>()

  constructor(deps: RedoTaskDeps<NamingConnection>) {
    this.#deps = deps
  }

  get size(): number {
    return this.names.length
  }

  /** The `group@@name` of each service with registered instances. */
  get names(): readonly string[] {
    const all = [...this.#entries.entries()]
    return all.flatMap(([key, { instances }]) => (instances.size > 0 ? [key] : []))
  }

  /**
   * Registers an instance and waits for the server's confirmation. Resolves to this client's
   * earlier registrations with the same IP address, port and cluster, which the new one replaces. A
   * failed registration is not retried and replaces nothing.
   */
  async add(
    service: ServiceKey,
    spec: InstanceToAdd,
    signal: AbortSignal,
  ): Promise<readonly InstanceToAdd[]> {
    const entry = this.#getOrCreate(service)
    const replaced = [...entry.instances].filter((other) => isSameEndpoint(other, spec))
    entry.instances.add(spec)
    try {
      await entry.task.change(signal)
      for (const other of replaced) entry.instances.delete(other)
      return replaced
    } catch (error) {
      entry.instances.delete(spec)
      const isUnused = entry.instances.size === 0 && !entry.task.wasConfirmed
      if (isUnused && isRejection(error)) this.#deleteEntry(entry)
      // The request may have reached the server, so undo it.
      else this.#syncRemoval(entry).catch(() => undefined)
      throw error
    }
  }

  async remove(service: ServiceKey, spec: InstanceToAdd, signal: AbortSignal): Promise<void> {
    const entry = this.#entries.get(groupedKeyOf(service))
    if (entry?.instances.delete(spec) === true) await this.#syncRemoval(entry, signal)
  }

  /** Registers all instances again on a new connection. */
  async redoAll(): Promise<void> {
    const redo = async (entry: ServiceEntry): Promise<void> => {
      await entry.task.sync()
      // A new connection has no record of removed instances, so the entry can be dropped.
      const isSynced = this.#deps.link.connection !== undefined && !entry.task.isPending
      if (entry.instances.size === 0 && isSynced) this.#deleteEntry(entry)
    }
    await Promise.all([...this.#entries.values()].map(redo))
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    const entries = [...this.#entries.values()]
    for (const { instances } of entries) instances.clear()
    await Promise.allSettled(entries.map((entry) => this.#syncRemoval(entry, signal)))
  }

  /** Returns the IP address to register for an instance. */
  addressOf(spec: InstanceToAdd, connection: NamingConnection): string {
    const local = connection.localAddress.replace(/^::ffff:/, '')
    if (spec.ip !== undefined) return spec.ip
    return LOOPBACK.test(local) ? (this.#deps.runtime.address() ?? local) : local
  }

  #instanceOf(spec: InstanceToAdd, connection: NamingConnection): Instance {
    return { ...spec, ip: this.addressOf(spec, connection) }
  }

  /** Tells the server that instances were removed, and forgets a service that has none left. */
  async #syncRemoval(entry: ServiceEntry, signal?: AbortSignal): Promise<void> {
    const { instances, task } = entry
    if (this.#deps.link.connection === undefined) {
      // The server drops a lost connection's instances by itself, and the next connection
      // registers only those that remain.
      if (instances.size === 0) this.#deleteEntry(entry)
      return
    }
    await task.change(signal)
    // Another call may have emptied the set meanwhile. Deleting the entry now would cancel its
    // request, so that call deletes the entry when it is done.
    if (instances.size === 0 && !task.isPending) this.#deleteEntry(entry)
  }

  #deleteEntry(entry: ServiceEntry): void {
    // Removals may still wait for a lost connection. They have what they wanted.
    entry.task.resolveWaiters()
    entry.task.end()
    const key = groupedKeyOf(entry.service)
    if (this.#entries.get(key) === entry) this.#entries.delete(key)
  }

  #getOrCreate(service: ServiceKey): ServiceEntry {
    const key = groupedKeyOf(service)
    const existing = this.#entries.get(key)
    if (existing !== undefined) return existing
    const instances = new Set<InstanceToAdd>()
    const task = new RedoTask(this.#deps, `register ${service.name}`, (connection, signal) => {
      const all = [...instances].map((spec) => this.#instanceOf(spec, connection))
      const byKey = new Map(all.map((other) => [endpointKeyOf(other), other]))
      return connection.setInstances(service, [...byKey.values()], signal)
    })
    const entry = { service, instances, task }
    this.#entries.set(key, entry)
    return entry
  }
}

function isSameEndpoint(spec: InstanceToAdd, other: InstanceToAdd): boolean {
  return spec.ip === other.ip && spec.port === other.port && spec.cluster === other.cluster
}
