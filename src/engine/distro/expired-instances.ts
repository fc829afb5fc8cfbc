import { TOMBSTONE_TTL_MS } from '../../core/cluster/timing.ts'
import type { RecordId } from '../../core/distro/ids.ts'
import type { DecidedInstance } from '../../core/distro/merge-decisions.ts'
import { GONE } from '../../core/distro/record.ts'
import type { ReplicaRecord } from '../../core/distro/replicas.ts'

/** Maximum number of instances kept. The oldest is evicted. */
const INSTANCES_MAX = 10_000

interface ExpiredInstance extends DecidedInstance {
  /** The version clock at the expiry. A record up to this version belongs to the same life. */
  readonly at: number
  /** False if this member was cut off, so that the instance may have lived on elsewhere. */
  readonly isCertain: boolean
  /** Set if `decisions` has only the ended ones, which apply to any later record. */
  readonly isDeregistered?: true
  /** The local time of the expiry. */
  readonly expiredAt: number
}

/**
 * Remembers expired instances that operators had changed, because an expiry leaves no tombstone.
 * Their decisions apply again if a peer still has the instance, but not to a new registration.
 */
export class ExpiredInstances {
  readonly #instances = new Map<RecordId, ExpiredInstance>()

  get(name: RecordId): ExpiredInstance | undefined {
    return this.#instances.get(name)
  }

  add(name: RecordId, expired: ExpiredInstance): void {
    this.#instances.set(name, expired)
    this.prune(expired.expiredAt)
  }

  /** Forgets an instance that has a record again, unless that is its own tombstone. */
  onRecord({ name, stage }: ReplicaRecord): void {
    if (stage !== GONE || this.get(name)?.isDeregistered !== true) this.#instances.delete(name)
  }

  prune(now: number): void {
    for (const [name, { expiredAt }] of this.#instances) {
      if (now - expiredAt <= TOMBSTONE_TTL_MS && this.#instances.size <= INSTANCES_MAX) return
      this.#instances.delete(name)
    }
  }
}
