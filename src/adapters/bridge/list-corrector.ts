import type { Instance } from '../../client/transport.ts'
import { ORIGIN_KEY } from '../../core/bridge/remote-instance.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { errorMessage } from '../../kernel/errors.ts'

/** Reads all instances of a service from the remote catalog, with their true health. */
export type ReadCatalog = (ref: ServiceRef) => Promise<readonly Instance[]>

type Deliver = (ref: ServiceRef, instances: readonly Instance[], errors: readonly string[]) => void

interface PushedList {
  readonly ref: ServiceRef
  readonly instances: readonly Instance[]
  readonly isProtected: boolean
}

/**
 * Restores from the catalog two facts that Nacos hides from subscribers:
 *
 * - Once a service reaches its protect threshold, every instance is listed as healthy.
 * - A disabled instance is omitted, so it looks deregistered. This matters for persistent
 *   instances, whose deregistration a bridge may apply to stored data.
 *
 * Other lists are delivered synchronously. The catalog is read for one service at a time.
 */
export class ListCorrector {
  readonly #readCatalog: ReadCatalog
  readonly #deliver: Deliver
  /** The last delivered list of each service. */
  readonly #delivered = new Map<string, readonly Instance[]>()
  /** The latest list of each service that waits for the catalog, in arrival order. */
  readonly #waiting = new Map<string, PushedList>()
  /** The service whose catalog entry is being read. Cleared if the result is no longer wanted. */
  #reading: string | undefined
  #running: Promise<void> | undefined

  constructor(readCatalog: ReadCatalog, deliver: Deliver) {
    this.#readCatalog = readCatalog
    this.#deliver = deliver
  }

  add(list: PushedList): void {
    const id = serviceId(list.ref)
    if (list.isProtected || this.#omitted(list).length > 0) {
      this.#waiting.set(id, list)
      this.#running ??= this.#run()
    } else {
      this.#cancel(id)
      this.#emit(list.ref, list.instances, [])
    }
  }

  /** Resolves once the lists that were added for the service have been delivered or dropped. */
  async settled(ref: ServiceRef): Promise<void> {
    const id = serviceId(ref)
    if (this.#waiting.has(id) || this.#reading === id) await this.#running
  }

  forget(ref: ServiceRef): void {
    this.#cancel(serviceId(ref))
    this.#delivered.delete(serviceId(ref))
  }

  /**
   * Drops the lists that have not been delivered yet, because their connection has ended. Only the
   * health of instances is remembered. A persistent instance that was carried over to the next
   * connection would later look deregistered if the remote registry has restarted empty.
   */
  cancelAll(): void {
    this.#waiting.clear()
    this.#reading = undefined
    for (const [id, instances] of this.#delivered) {
      const unhealthy = instances.filter(({ healthy }) => !healthy)
      this.#delivered.set(id, unhealthy.map(withoutPersistence))
    }
  }

  #cancel(id: string): void {
    this.#waiting.delete(id)
    if (this.#reading === id) this.#reading = undefined
  }

  async #run(): Promise<void> {
    for (const [id, list] of this.#waiting) {
      this.#waiting.delete(id)
      this.#reading = id
      const errors: string[] = []
      const catalog = await this.#readCatalog(list.ref).catch((error: unknown) => {
        errors.push(`cannot read the state of its instances: ${errorMessage(error)}`)
        return this.#delivered.get(id) ?? []
      })
      if (this.#reading === id) this.#emit(list.ref, this.#correct(list, catalog), errors)
    }
    this.#reading = this.#running = undefined
  }

  #correct(list: PushedList, catalog: readonly Instance[]): readonly Instance[] {
    const keys = new Set(catalog.map(keyOf))
    const health = new Map(catalog.map((entry) => [registrationKeyOf(entry), entry.healthy]))
    const healthOf = (instance: Instance): Instance => {
      return { ...instance, healthy: health.get(registrationKeyOf(instance)) ?? instance.healthy }
    }
    const listed = list.isProtected ? list.instances.map(healthOf) : list.instances
    const disabled = this.#omitted(list).filter((instance) => keys.has(keyOf(instance)))
    return [...listed, ...disabled.map(asDisabled)]
  }

  /** Returns the persistent instances of the last delivered list that `list` lacks. */
  #omitted({ ref, instances }: PushedList): readonly Instance[] {
    const before = this.#delivered.get(serviceId(ref))?.filter(({ persistent }) => persistent) ?? []
    if (before.length === 0) return before
    const keys = new Set(instances.map(keyOf))
    return before.filter((instance) => !keys.has(keyOf(instance)))
  }

  #emit(ref: ServiceRef, instances: readonly Instance[], errors: readonly string[]): void {
    // Keep only what a later correction needs: most services have neither kind of instance.
    const notable = instances.filter(({ persistent, healthy }) => persistent === true || !healthy)
    this.#delivered.set(serviceId(ref), notable)
    this.#deliver(ref, instances, errors)
  }
}

/** Tells an export from an application's own registration, which Nacos lists beside it. */
function registrationKeyOf(instance: Instance): string {
  return `${keyOf(instance)} ${ORIGIN_KEY in instance.metadata}`
}

function asDisabled(instance: Instance): Instance {
  return { ...instance, enabled: false }
}

function withoutPersistence(instance: Instance): Instance {
  const { persistent: _, ...rest } = instance
  return rest
}

/** Returns a string that identifies an instance within its service. */
export function keyOf({ ip, port, cluster }: Instance): string {
  return `${ip} ${port} ${cluster}`
}
