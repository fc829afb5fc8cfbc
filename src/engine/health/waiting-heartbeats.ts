import type { InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'

/**
 * The time of the last heartbeat of each waiting HTTP registration (`Instance.httpRegistration`).
 * Such a registration needs no lease, because its age matters only when it is about to be listed.
 */
export class WaitingHeartbeats {
  readonly #times = new Map<string, number>()

  lastAt(ref: ServiceRef, key: InstanceKey): number | undefined {
    return this.#times.get(idOf(ref, key))
  }

  record(ref: ServiceRef, key: InstanceKey, at: number): void {
    this.#times.set(idOf(ref, key), Math.max(at, this.lastAt(ref, key) ?? at))
  }

  delete(ref: ServiceRef, key: InstanceKey): void {
    this.#times.delete(idOf(ref, key))
  }
}

function idOf(ref: ServiceRef, key: InstanceKey): string {
  return `${serviceId(ref)}\n${key}`
}
