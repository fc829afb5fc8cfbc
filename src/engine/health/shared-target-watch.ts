import { findSharedTargets } from '../../core/health/shared-targets.ts'
import type { ServiceFacts } from '../../core/problems/facts.ts'
import { findService, serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { formatAddress } from '../../kernel/address.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { createPacer } from '../time/time-slicer.ts'

/** The number of services, and of instances in each, that are reported. */
const LISTED_MAX = 20

type Listed = ServiceFacts['sharedTargets']

interface Deps {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

/**
 * Knows the instances that share the target of their check, for the status. A commit only notes its
 * service, and `list` examines the noted ones, so that neither costs more than what has changed.
 */
export class SharedTargetWatch {
  readonly #deps: Deps
  /** The services that have changed since they were last examined, by ID. */
  readonly #changed = new Map<string, ServiceRef>()
  readonly #found = new Map<string, Listed[number]>()

  constructor(deps: Deps) {
    this.#deps = deps
    deps.registry.onCommit((changes) => {
      for (const change of changes) {
        if ('ref' in change) this.#changed.set(serviceId(change.ref), change.ref)
      }
    })
  }

  async list(): Promise<Listed> {
    const pace = createPacer(this.#deps.clock)
    // Works on a copy, because a busy registry would add services for ever.
    for (const [id, ref] of Array.from(this.#changed)) {
      if (this.#changed.delete(id)) this.#examine(id, ref)
      await pace()
    }
    return this.#found.values().take(LISTED_MAX).toArray()
  }

  #examine(id: string, ref: ServiceRef): void {
    const service = findService(this.#deps.registry.snapshot, ref)
    const shared = service === undefined ? [] : findSharedTargets(service)
    const addresses = new Set(
      shared.map(({ instance }) => formatAddress(instance.ip, instance.port)),
    )
    if (addresses.size === 0) this.#found.delete(id)
    else this.#found.set(id, { ref, addresses: [...addresses].slice(0, LISTED_MAX) })
  }
}
