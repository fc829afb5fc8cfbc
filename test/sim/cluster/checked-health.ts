import { findService } from '../../../src/core/registry/state.ts'
import { decisionMs, type CheckedInstance } from './checked-instance.ts'
import type { SimHost } from './host.ts'
import { NOT_CHECKED, type InvariantResult } from './view.ts'

/** Seconds for an ownership handover, three checks and propagation. */
const SETTLED = 60
/** Seconds for which the result of an earlier check may still be on its way. */
const IN_FLIGHT = 15

interface Seen {
  readonly boot: number
  readonly isHealthy: boolean | undefined
  /** When the member last turned the instance unhealthy. */
  readonly fellAt: number | undefined
}

/**
 * Checks that health results reach all members, and that a member's death marks no healthy instance
 * down. With a drawn check, no member may revive an instance that is still down.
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
    const { ref, instance, isWell, since, check } = target
    const service = member && findService(member.registry.snapshot, ref)
    const isHealthy = service?.instances.get(instance.key)?.healthy
    const id = `${name} ${instance.ip}`
    const before = this.#seen.get(id)
    const last = before?.boot === boot ? before : undefined
    // A returning member adopts the results of its peers, which may not have noticed the failure.
    const isAbsent = member?.cluster?.state.unusual.includes('minority') === true
    const hasFallen = last?.isHealthy === true && isHealthy === false && !isAbsent
    const fellAt = hasFallen ? now : last?.fellAt
    this.#seen.set(id, { boot, isHealthy, fellAt })
    const hasNoticed = !isWell && fellAt !== undefined && fellAt > since && now - since > IN_FLIGHT
    if (check !== undefined && hasNoticed && last?.isHealthy === false && isHealthy === true) {
      const wrong = `${instance.ip} has been down since ${since.toFixed(1)} s, but ${name} revived it`
      return { isReal: true, wrong }
    }
    const settled = SETTLED + decisionMs(check) / 1_000
    const isKnown = Math.min(now - since, calm) > settled
    const isKept = last?.isHealthy === true && isWell && now - since > settled
    if (!isKnown && !isKept) return NOT_CHECKED
    const isWrong = isKnown && isHealthy !== isWell
    if (!isWrong && (!isKept || isHealthy === true)) return { isReal: true }
    const text = `${instance.ip} has been ${isWell ? 'up' : 'down'} since ${since.toFixed(1)} s`
    const wrong = `${text}, but ${name} ${isWrong ? `reports healthy=${isHealthy}` : 'marked it unhealthy'}`
    return { isReal: true, wrong }
  }
}
