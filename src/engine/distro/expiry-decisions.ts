import type { RecordId } from '../../core/distro/ids.ts'
import type { ExpiryDecision } from '../../core/distro/messages.ts'
import { GONE, isNewerVersion } from '../../core/distro/record.ts'
import type { ReplicaRecord } from '../../core/distro/replicas.ts'
import { withInstanceFields, type Instance } from '../../core/registry/instance.ts'
import type { DistroDeps } from './record-ages.ts'
import type { DistroRecords } from './records.ts'
import {
  EXPIRED_AGE_MS,
  HEARTBEAT_SKEW_MS,
  UNHEALTHY_REPEAT_MS,
  REMOVED_REPEAT_MS,
} from '../../core/cluster/timing.ts'

interface PendingDecision extends ExpiryDecision {
  readonly replica: ReplicaRecord
  readonly until: number
}

/**
 * Exchanges decisions that an instance is unhealthy or removed because it missed heartbeats.
 * Announces the decisions for services that this member owns, and applies those received from other
 * members.
 */
export class ExpiryDecisions {
  readonly #deps: DistroDeps
  readonly #records: DistroRecords
  readonly #pending = new Map<RecordId, PendingDecision>()
  /**
   * Instances that this member marked unhealthy without notifying its peers, because it did not own
   * the service or lacked a stable majority.
   */
  readonly #localOnly = new Set<ReplicaRecord>()

  constructor(deps: DistroDeps, records: DistroRecords) {
    this.#deps = deps
    this.#records = records
  }

  /** Queues a cluster-wide decision that an instance is unhealthy or removed. */
  announce(replica: ReplicaRecord, isGone: boolean): void {
    const { name, at, by, stage } = replica
    const until = this.#deps.clock.now() + (isGone ? REMOVED_REPEAT_MS : UNHEALTHY_REPEAT_MS)
    this.#pending.set(name, { name, at, by, stage, isGone, replica, until })
  }

  /** Records an instance that this member marked unhealthy only locally. */
  recordLocal(replica: ReplicaRecord): void {
    this.#localOnly.add(replica)
  }

  /**
   * Announces to peers the instances that were marked unhealthy only locally, once `isAuthority`
   * shows that this member may decide for the cluster.
   */
  promoteLocal(isAuthority: (replica: ReplicaRecord) => boolean): void {
    for (const replica of this.#localOnly) {
      const isObsolete = !this.#isUnhealthy(replica)
      if (isObsolete || isAuthority(replica)) this.#localOnly.delete(replica)
      if (!isObsolete && isAuthority(replica)) this.announce(replica, false)
    }
  }

  /** Returns the decisions for the next status report, dropping those that no longer apply. */
  current(): readonly ExpiryDecision[] {
    const now = this.#deps.clock.now()
    for (const [name, decision] of this.#pending) {
      if (now > decision.until || !this.#stillApplies(decision)) this.#pending.delete(name)
    }
    return [...this.#pending.values()]
  }

  clear(): void {
    this.#pending.clear()
    this.#localOnly.clear()
  }

  /**
   * Applies the expiry decisions of a service's owner. Returns the ids of the records for which
   * this member has newer information, so that the caller can send those records to the owner.
   */
  applyAll(decisions: readonly ExpiryDecision[]): readonly RecordId[] {
    return decisions.filter((decision) => !this.#tryApply(decision)).map(({ name }) => name)
  }

  #stillApplies({ replica, isGone }: PendingDecision): boolean {
    if (isGone) return this.#records.replicas.get(replica.name) === undefined
    return this.#isUnhealthy(replica)
  }

  #isUnhealthy(replica: ReplicaRecord): boolean {
    const current = this.#records.replicas.get(replica.name)
    return current === replica && this.#records.instanceOf(replica)?.healthy === false
  }

  /** Applies one decision. Returns false if this member has evidence that the instance is alive. */
  #tryApply(decision: ExpiryDecision): boolean {
    const current = this.#records.replicas.get(decision.name)
    if (current === undefined) return true
    if (isNewerVersion(current, decision)) return false
    const instance = this.#records.instanceOf(current)
    if (current.stage === GONE || instance === undefined) return true
    if (!this.#isOverdue(current, instance, decision)) return false
    this.#apply(current, instance, decision.isGone)
    return true
  }

  #isOverdue(replica: ReplicaRecord, { connection }: Instance, decision: ExpiryDecision): boolean {
    const { health, connections, clock } = this.#deps
    const lease = health.findLease(replica.ref, replica.key)
    if (lease === undefined) {
      // The wait for a departed client is an excuse, and so is no reason for a veto.
      const hasDeparted = connection && connections.departureOf(connection)
      return hasDeparted !== undefined && this.#records.ages.ageOf(replica) > EXPIRED_AGE_MS
    }
    const { silentAt, expiresAt } = health.judge(lease)
    return clock.now() + HEARTBEAT_SKEW_MS >= (decision.isGone ? expiresAt : silentAt)
  }

  #apply({ ref, key }: ReplicaRecord, before: Instance, isGone: boolean): void {
    const { connections, clock } = this.#deps
    const fromPeer = { ref, origin: 'member' } as const
    if (isGone) {
      connections.commitFromPeer([
        { ...fromPeer, kind: 'instance_removed', key, reason: 'expired' },
      ])
    } else if (before.healthy) {
      const after = withInstanceFields(before, { healthy: false }, clock.wall())
      connections.commitFromPeer([{ ...fromPeer, kind: 'instance_put', after, reason: 'silent' }])
    }
  }
}
