import type { MemberName, MemberProcess } from '../cluster/ids.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { ServiceRef } from '../registry/state.ts'
import type { DecisionVersions } from './former-versions.ts'
import type { RecordId } from './ids.ts'
import { GONE, OPEN, type ConnectionOwner, type RecordVersion } from './record.ts'

/** Replication metadata of one ephemeral instance. */
export interface ReplicaRecord extends RecordVersion {
  readonly name: RecordId
  readonly ref: ServiceRef
  readonly key: InstanceKey
  /** The owner of the instance's connection, or undefined if the instance uses heartbeats. */
  readonly holder: ConnectionOwner | undefined
  /**
   * Local time of the instance's last heartbeat, as known when this version of the record was
   * stored.
   */
  readonly lastSeenAt: number
  /** Absent if no operator has changed the instance, and no earlier life of it is known. */
  readonly decisions?: DecisionVersions | undefined
  /**
   * The peer whose connection this member last saw displaced as the holder. That connection may
   * still hold the address. Neither stored nor replicated.
   */
  readonly displaced?: MemberProcess | undefined
}

export const BUCKETS = 1_024

/**
 * Exclusive upper bound of `recordPosition`. Positions order the records by hash bucket and then by
 * ID. They serve as paging cursors that stay valid while records change.
 */
export const RECORD_POSITIONS: number = 2 ** 52
const POSITIONS_PER_BUCKET = RECORD_POSITIONS / BUCKETS

export function recordPosition(name: RecordId): number {
  return (name % BUCKETS) * POSITIONS_PER_BUCKET + Math.floor(name / BUCKETS)
}

/**
 * Stores this member's replicated instance records in hash buckets. Each bucket has an
 * incrementally updated checksum, which members compare to find differences (anti-entropy).
 */
export class Replicas {
  readonly #buckets: (Map<RecordId, ReplicaRecord> | undefined)[] = []
  readonly #digests = new Uint32Array(2 * BUCKETS)
  /** `#low` and `#high` are the halves of the digest of all records. */
  #low = 0
  #high = 0
  /** Tombstones in arrival order. */
  readonly #tombstones = new Map<RecordId, ReplicaRecord>()
  readonly #tombstonesMax: number
  /** The number of open records that each process holds, by member and start. */
  readonly #held = new Map<MemberName, Map<number, number>>()
  #size = 0

  constructor(tombstonesMax: number) {
    this.#tombstonesMax = tombstonesMax
  }

  /** Number of records, including tombstones. */
  get size(): number {
    return this.#size
  }

  get tombstoneCount(): number {
    return this.#tombstones.size
  }

  /**
   * The checksum of each hash bucket, as two 32-bit words. Members with equal checksums hold the
   * same record versions in that bucket.
   */
  get digests(): Readonly<Uint32Array> {
    return this.#digests
  }

  /** A 52-bit checksum of all records, which members compare to detect differences. */
  get digest(): number {
    return ((this.#high >>> 0) % 2 ** 20) * 2 ** 32 + (this.#low >>> 0)
  }

  get(name: RecordId): ReplicaRecord | undefined {
    return this.#buckets[name % BUCKETS]?.get(name)
  }

  *bucket(index: number): Iterable<ReplicaRecord> {
    yield* this.#buckets[index]?.values() ?? []
  }

  /** Iterates over the records in position order, starting at `position`. */
  *from(position: number): Iterable<ReplicaRecord> {
    for (let index = Math.floor(position / POSITIONS_PER_BUCKET); index < BUCKETS; index++) {
      const bucket = [...this.bucket(index)].filter(({ name }) => recordPosition(name) >= position)
      yield* bucket.sort((a, b) => a.name - b.name)
    }
  }

  *all(): Iterable<ReplicaRecord> {
    for (const bucket of this.#buckets) yield* bucket?.values() ?? []
  }

  /** Yields the processes that hold the connection of at least one open record. */
  *holders(): Iterable<MemberProcess> {
    for (const [member, starts] of this.#held) {
      for (const start of starts.keys()) yield { member, start }
    }
  }

  /** Stores a record. Returns the tombstone that was evicted to make room, if any. */
  put(replica: ReplicaRecord): ReplicaRecord | undefined {
    this.delete(replica.name)
    const index = replica.name % BUCKETS
    const bucket = (this.#buckets[index] ??= new Map())
    bucket.set(replica.name, replica)
    this.#size++
    this.#countHeld(replica, 1)
    this.#toggleDigest(replica)
    if (replica.stage !== GONE) return undefined
    this.#tombstones.set(replica.name, replica)
    const [oldest] = this.#tombstones.values()
    if (this.#tombstones.size <= this.#tombstonesMax || oldest === undefined) return undefined
    this.delete(oldest.name)
    return oldest
  }

  delete(name: RecordId): void {
    const bucket = this.#buckets[name % BUCKETS]
    const existing = bucket?.get(name)
    if (existing === undefined) return
    bucket?.delete(name)
    this.#tombstones.delete(name)
    this.#size--
    this.#countHeld(existing, -1)
    this.#toggleDigest(existing)
  }

  /** Deletes and returns the tombstones created before `cutoff`. */
  expireTombstones(cutoff: number): readonly ReplicaRecord[] {
    // Scans all tombstones, because those loaded from peers or disk are not in time order.
    const expired = this.#tombstones
      .values()
      .filter(({ lastSeenAt }) => lastSeenAt < cutoff)
      .toArray()
    for (const { name } of expired) this.delete(name)
    return expired
  }

  #countHeld({ stage, holder }: ReplicaRecord, change: number): void {
    if (stage !== OPEN || holder === undefined) return
    const starts = this.#held.getOrInsertComputed(holder.member, () => new Map())
    const count = (starts.get(holder.start) ?? 0) + change
    if (count > 0) starts.set(holder.start, count)
    else starts.delete(holder.start)
  }

  /**
   * XORs a record's hash into its bucket's checksum and the overall checksum. Calling this again
   * with the same record undoes the change.
   */
  #toggleDigest({ name, at, by, stage }: ReplicaRecord): void {
    const index = 2 * (name % BUCKETS)
    let low = mix(name ^ stage)
    low = mix(low ^ at)
    let high = mix(Math.floor(name / 2 ** 32) ^ Math.floor(at / 2 ** 32) ^ low)
    for (let i = 0; i < by.length; i++) high = mix(high ^ by.charCodeAt(i))
    low = mix(low ^ high)
    this.#digests[index] = (this.#digests[index] ?? 0) ^ low
    this.#digests[index + 1] = (this.#digests[index + 1] ?? 0) ^ high
    this.#low ^= low
    this.#high ^= high
  }
}

function mix(value: number): number {
  let x = Math.imul(value ^ (value >>> 16), 0x21f0aaad)
  x = Math.imul(x ^ (x >>> 15), 0x735a2d97)
  return x ^ (x >>> 15)
}
