import type { Instance } from '../../client/transport.ts'
import { parseRemoteInstance, type RemoteInstance } from '../../core/bridge/remote-instance.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import { keyOf } from './list-corrector.ts'
import { formatAddress } from '../../kernel/address.ts'

/**
 * Validates remote instance lists. A persistent instance that becomes invalid keeps its last valid
 * weight and metadata, because an omitted one would count as deregistered.
 */
export class ListParser {
  /** The persistent instances of each service's last list, by `keyOf`. */
  readonly #persistent = new Map<string, ReadonlyMap<string, RemoteInstance>>()

  /** Returns the usable instances, and appends a message to `errors` for each invalid one. */
  parse(
    ref: ServiceRef,
    instances: readonly Instance[],
    errors: string[],
  ): readonly RemoteInstance[] {
    const id = serviceId(ref)
    const previous = this.#persistent.get(id)
    const current = new Map<string, RemoteInstance>()
    const listed = instances.flatMap((instance) => {
      const parsed = parseInstance(instance, errors)
      if (instance.persistent !== true) return parsed ?? []
      const { enabled, healthy } = instance
      const last = previous?.get(keyOf(instance))
      const usable = parsed ?? (last && { ...last, enabled, healthy })
      if (usable !== undefined) current.set(keyOf(instance), usable)
      return usable ?? []
    })
    if (current.size === 0) this.#persistent.delete(id)
    else this.#persistent.set(id, current)
    return listed
  }

  forget(ref: ServiceRef): void {
    this.#persistent.delete(serviceId(ref))
  }
}

function parseInstance(instance: Instance, errors: string[]): RemoteInstance | undefined {
  try {
    return parseRemoteInstance(instance)
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    errors.push(`${formatAddress(instance.ip, instance.port)}: ${error.message.trim()}`)
    return undefined
  }
}
