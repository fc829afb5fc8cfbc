import { isDubboConsumers } from '../../core/registry/clients.ts'
import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import { isSameMetadata } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { keyOfSpec, type InstanceSpec } from './instance-builder.ts'

/** Maximum number of services that are reported at a time. */
const REPORTED_MAX = 10

/**
 * Tracks the batch registrations that have one address with different metadata. Nacos lists each
 * entry, but the registry keeps only the last. A record lasts until its client replaces or ends the
 * registration.
 */
export class MergedBatches {
  readonly #services = new Map<ConnectionId, Set<string>>()

  /** Records an accepted registration. `kept` has the last of the `specs` for each address. */
  record(
    connection: ConnectionId,
    ref: ServiceRef,
    specs: readonly InstanceSpec[],
    kept: ReadonlyMap<InstanceKey, InstanceSpec>,
  ): void {
    const isLost = (spec: InstanceSpec): boolean =>
      !isSameMetadata(spec.metadata, (kept.get(keyOfSpec(spec)) ?? spec).metadata)
    if (kept.size < specs.length && !isDubboConsumers(ref) && specs.some(isLost)) {
      this.#services.getOrInsert(connection, new Set()).add(nameOf(ref))
    } else this.end(connection, ref)
  }

  end(connection: ConnectionId, ref: ServiceRef): void {
    this.#services.get(connection)?.delete(nameOf(ref))
  }

  endAll(connection: ConnectionId): void {
    this.#services.delete(connection)
  }

  /** Returns the first affected services, each as `NAMESPACE/GROUP/NAME`. */
  listServices(): readonly string[] {
    const names = new Set(this.#services.values().flatMap((services) => services))
    return [...names].toSorted().slice(0, REPORTED_MAX)
  }
}

function nameOf(ref: ServiceRef): string {
  return `${ref.namespace}/${ref.group}/${ref.name}`
}
