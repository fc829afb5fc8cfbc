import { findService } from '../../../src/core/registry/state.ts'
import type { CheckedInstance } from './checked-instance.ts'
import type { SimHost } from './host.ts'
import { NOT_CHECKED, type InvariantResult } from './view.ts'

/** Seconds for an ownership handover, three checks and propagation. */
const SETTLED = 60

interface Seen {
  readonly boot: number
  readonly isHealthy: boolean | undefined
}

/**
 * Checks that health results reach all members, and that a member's death marks no healthy instance
 * down.
 */
export class CheckedHealth {
  readonly #seen = new Map<string, Seen>()

  /**
   * Checks one instance on one member. `calm` is the seconds for which all members have been
   * connected.
   */
  check(
    { name, member, boot }: SimHost,
    target: CheckedInstance,
    now: number,
    calm: number,
  ): InvariantResult {
    const { ref, instance, isWell, since } = target
    const service = member && findService(member.registry.snapshot, ref)
    const isHealthy = service?.instances.get(instance.key)?.healthy
    const id = `${name} ${instance.ip}`
    const before = this.#seen.get(id)
    this.#seen.set(id, { boot, isHealthy })
    const isKnown = Math.min(now - since, calm) > SETTLED
    const wasHealthy = before?.boot === boot && before.isHealthy === true
    const isKept = wasHealthy && isWell && now - since > SETTLED
    if (!isKnown && !isKept) return NOT_CHECKED
    const isWrong = isKnown && isHealthy !== isWell
    if (!isWrong && (!isKept || isHealthy === true)) return { isReal: true }
    const text = `${instance.ip} has been ${isWell ? 'up' : 'down'} since ${since.toFixed(1)} s`
    const wrong = `${text}, but ${name} ${isWrong ? `reports healthy=${isHealthy}` : 'marked it unhealthy'}`
    return { isReal: true, wrong }
  }
}
