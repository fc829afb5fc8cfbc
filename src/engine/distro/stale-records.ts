import type { RecordId } from '../../core/distro/ids.ts'
import type { WireRecord } from '../../core/distro/messages.ts'
import { GONE } from '../../core/distro/record.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import type { Replicas } from '../../core/distro/replicas.ts'
import type { RecordAges, DistroDeps } from './record-ages.ts'
import { STALE_RECORD_MS, ALIVE_INTERVAL_MS, EXPIRED_AGE_MS } from '../../core/cluster/timing.ts'

/** Disk key under which a member periodically records that it is running. */
export const LAST_ALIVE_KEY = 'alive'

/**
 * The origin of received records. `news` is a live update, `whole` a snapshot from a fully synced
 * peer, and `part` a snapshot from a peer that may lack records.
 */
export type ReplicationSource = 'news' | 'whole' | 'part'

/**
 * Removes old instances after a long downtime or partition, unless a fully synced peer confirms
 * them. They may have been deregistered so long ago that no tombstone remains.
 */
export class StaleRecords {
  readonly #deps: Pick<DistroDeps, 'clock' | 'copy' | 'registry'>
  readonly #replicas: Replicas
  readonly #ages: RecordAges
  /** Old records that this member held before its downtime. */
  readonly #local = new Set<RecordId>()
  /** Old records received only from peers that may also have been down. */
  readonly #received = new Set<RecordId>()
  #recordedAt = Number.NEGATIVE_INFINITY

  constructor(
    deps: Pick<DistroDeps, 'clock' | 'copy' | 'registry'>,
    replicas: Replicas,
    ages: RecordAges,
  ) {
    this.#deps = deps
    this.#replicas = replicas
    this.#ages = ages
  }

  /** Records on disk that this member is running, at most once a minute. */
  recordAlive(): void {
    const { clock, copy } = this.#deps
    if (clock.now() - this.#recordedAt < ALIVE_INTERVAL_MS) return
    this.#recordedAt = clock.now()
    copy.put(LAST_ALIVE_KEY, () => `${clock.wall()}`)
  }

  /**
   * Called at startup. If this member was down for longer than `STALE_RECORD_MS`, its old records
   * must be confirmed by a peer. `lastAlive` is the wall-clock time that `recordAlive` last stored.
   */
  restore(lastAlive: string | undefined): void {
    const downtimeMs = this.#deps.clock.wall() - Number(lastAlive)
    if (!(downtimeMs < STALE_RECORD_MS)) this.markOld(0)
  }

  /**
   * Marks records older than `STALE_RECORD_MS` for removal unless a peer confirms them during the
   * next load. Instances seen alive within `recentMs` are exempt.
   */
  markOld(recentMs: number): void {
    const cutoff = this.#deps.clock.now() - STALE_RECORD_MS
    for (const replica of this.#replicas.all()) {
      const isOld = replica.stage !== GONE && replica.lastSeenAt < cutoff
      if (isOld && this.#ages.ageOf(replica) >= recentMs) this.#local.add(replica.name)
    }
  }

  /** Returns true if the record may belong to an instance whose removal no member remembers. */
  isOld(name: RecordId): boolean {
    return this.#local.has(name) || this.#received.has(name)
  }

  /** Returns true if the record came only from peers that may have been down. */
  isUnconfirmed(name: RecordId): boolean {
    return this.#received.has(name)
  }

  /**
   * Updates a record's confirmation state when a peer sends it. `isNew` means that it was not known
   * locally.
   */
  onRecord(
    name: RecordId,
    record: Pick<WireRecord, 'at' | 'stage' | 'ageMs'>,
    source: ReplicationSource,
    isNew: boolean,
  ): void {
    const { at, stage, ageMs } = record
    const isOld = ageMs > EXPIRED_AGE_MS || at < this.#deps.clock.wall() - STALE_RECORD_MS
    if (source === 'part' && isNew && isOld && stage !== GONE) this.#received.add(name)
    const isConfirmed = source === 'whole' || (source === 'news' && !isOld)
    if (!isConfirmed) return
    this.#local.delete(name)
    this.#received.delete(name)
  }

  /**
   * Removes the old records that no fully synced peer confirmed during loading. If some peer was
   * fully synced (`isPeerComplete`), all of them are removed. If only this member is
   * (`isComplete`), only those received from peers are removed. Otherwise all are kept.
   */
  removeUnconfirmed(isPeerComplete: boolean, isComplete: boolean): void {
    const local = isPeerComplete ? this.#local : []
    const received = isPeerComplete || isComplete ? this.#received : []
    const names = [...local, ...received]
    this.#local.clear()
    this.#received.clear()
    const changes = names.flatMap((name): readonly RegistryChange[] => {
      const replica = this.#replicas.get(name)
      if (replica === undefined) return []
      const { ref, key } = replica
      const ageMs = this.#deps.clock.now() - replica.lastSeenAt
      return [{ kind: 'instance_removed', ref, key, reason: 'expired', origin: 'member', ageMs }]
    })
    this.#deps.registry.commit(changes)
  }
}
