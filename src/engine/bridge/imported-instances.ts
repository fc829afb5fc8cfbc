import type { AppliedChange } from '../../core/registry/changes.ts'
import type { BridgeName, InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'

/** The keys of the instances that a bridge has imported into one service. */
export interface ServiceImports {
  readonly ref: ServiceRef
  readonly keys: ReadonlySet<InstanceKey>
}

interface BridgeImports {
  readonly services: Map<string, { readonly ref: ServiceRef; readonly keys: Set<InstanceKey> }>
  count: number
}

/** Index of imported instances by bridge, updated on each commit. */
export class ImportedInstances {
  readonly #bridges = new Map<BridgeName, BridgeImports>()

  constructor(registry: Registry) {
    registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  /** The bridges that have imported instances. */
  get bridges(): Iterable<BridgeName> {
    return this.#bridges.keys()
  }

  countOf(bridge: BridgeName): number {
    return this.#bridges.get(bridge)?.count ?? 0
  }

  servicesOf(bridge: BridgeName): readonly ServiceImports[] {
    return [...(this.#bridges.get(bridge)?.services.values() ?? [])]
  }

  serviceCountOf(bridge: BridgeName): number {
    return this.#bridges.get(bridge)?.services.size ?? 0
  }

  #onChange(change: AppliedChange): void {
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const { ref, before } = change
    const after = change.kind === 'instance_put' ? change.after : undefined
    if (before?.copiedFrom === after?.copiedFrom) return
    if (before?.copiedFrom !== undefined) this.#remove(before.copiedFrom, ref, before)
    if (after?.copiedFrom !== undefined) this.#add(after.copiedFrom, ref, after)
  }

  #add(bridge: BridgeName, ref: ServiceRef, { key }: Instance): void {
    const imports = this.#bridges.get(bridge) ?? { services: new Map(), count: 0 }
    this.#bridges.set(bridge, imports)
    const id = serviceId(ref)
    const service = imports.services.get(id) ?? { ref, keys: new Set() }
    imports.services.set(id, service)
    service.keys.add(key)
    imports.count += 1
  }

  #remove(bridge: BridgeName, ref: ServiceRef, { key }: Instance): void {
    const imports = this.#bridges.get(bridge)
    const id = serviceId(ref)
    const service = imports?.services.get(id)
    if (imports === undefined || service?.keys.delete(key) !== true) return
    imports.count -= 1
    if (service.keys.size === 0) imports.services.delete(id)
    if (imports.count === 0) this.#bridges.delete(bridge)
  }
}
