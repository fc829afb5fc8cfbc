import type { ProbeResult } from '../../core/health/check.ts'
import { rolesOf } from '../../core/registry/roles.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { selectChannel } from '../../core/roles/channels.ts'
import type { Registry } from '../registry/registry.ts'
import type { CheckTargets, ProbeTarget } from './check-targets.ts'

/**
 * Judges a replica with several channels by its channel to the service's primary. A probe sees only
 * one server, so this class remembers the names of the primary from that server's own checks.
 */
export class ChannelSelector {
  readonly #registry: Pick<Registry, 'snapshot'>
  readonly #targets: Pick<CheckTargets, 'find'>
  /** The addresses and IDs of each server whose last known role is primary. */
  readonly #claimantNames = new WeakMap<ProbeTarget, readonly string[]>()

  constructor(registry: Pick<Registry, 'snapshot'>, targets: Pick<CheckTargets, 'find'>) {
    this.#registry = registry
    this.#targets = targets
  }

  /** Records a check's result, and returns it with the status of the channel that counts. */
  select(target: ProbeTarget, result: ProbeResult): ProbeResult {
    const { role, aliases = [], evidence, channels } = result
    if (role === 'replica') this.#claimantNames.delete(target)
    // A slow check ends before it has read the IDs, and must not erase those that are known.
    else if (role === 'primary' && evidence !== undefined)
      this.#claimantNames.set(target, aliases.concat(evidence.systemId ?? []))
    if (channels === undefined) return result
    return selectChannel(result, this.#listPrimaryNames(target.ref))
  }

  /**
   * Lists the names of the confirmed primary. Without one, it lists those of all claimants, because
   * in a switchback, a channel to the claimant is what confirms that server.
   */
  #listPrimaryNames(ref: ServiceRef): readonly string[] {
    const service = findService(this.#registry.snapshot, ref)
    if (service === undefined) return []
    const [confirmed] =
      rolesOf(service)
        ?.entries()
        .find(([, role]) => role === 'primary') ?? []
    const keys =
      confirmed === undefined ? service.instances.list.map(({ key }) => key) : [confirmed]
    return keys.flatMap((key) => {
      const target = this.#targets.find(ref, key)
      return (target && this.#claimantNames.get(target)) ?? []
    })
  }
}
