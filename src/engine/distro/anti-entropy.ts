import type { RecordId } from '../../core/distro/ids.ts'
import {
  MESSAGE_LENGTH,
  VERSION_BYTES,
  type DistroMessage,
  type NamedVersion,
} from '../../core/distro/messages.ts'
import { isNewerVersion, OPEN } from '../../core/distro/record.ts'
import { BUCKETS } from '../../core/distro/replicas.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { MemberStateMachine } from '../cluster/member-state-machine.ts'
import type { SyncRequest } from './request-throttle.ts'
import type { DistroRecords } from './records.ts'

/** Maximum number of expired or unconfirmed records in one request. */
const WANTED_NAMES_MAX = 25_000

type VersionsMessage = Extract<DistroMessage, { readonly kind: 'versions' }>

/**
 * Finds and repairs differences between two cluster members' replicated instance records, which are
 * hashed into buckets. The members compare an overall digest, then per-bucket digests, then the
 * record versions in differing buckets, and finally send each other the newer records.
 */
export class AntiEntropy {
  readonly #records: DistroRecords
  readonly #state: Pick<MemberStateMachine, 'may'>
  readonly #send: (to: MemberName, message: DistroMessage) => void
  /** The number of records sent to peers that lacked them or had an older version. */
  repaired = 0

  constructor(
    records: DistroRecords,
    state: Pick<MemberStateMachine, 'may'>,
    send: (to: MemberName, message: DistroMessage) => void,
  ) {
    this.#records = records
    this.#state = state
    this.#send = send
  }

  onMessage(from: MemberName, message: Exclude<SyncRequest, { readonly kind: 'load' }>): void {
    if (message.kind === 'digest') this.#onDigest(from, message.digest)
    else if (message.kind === 'buckets') this.#onBuckets(from, message.digests)
    else if (message.kind === 'versions') this.#onVersions(from, message)
    else this.sendRecords(from, message.names)
  }

  #onDigest(from: MemberName, digest: number): void {
    // An expired record that stays is as good as missing, which no digest shows.
    const names = this.#records.expiredWith(from).take(WANTED_NAMES_MAX).toArray()
    if (names.length > 0) this.#send(from, { kind: 'want', names })
    if (digest === this.#records.replicas.digest) return
    this.#send(from, { kind: 'buckets', digests: this.#records.replicas.digests })
  }

  #onBuckets(from: MemberName, remote: Readonly<Uint32Array>): void {
    const local = this.#records.replicas.digests
    let buckets: number[] = []
    let versions: NamedVersion[] = []
    const flush = (): void => {
      if (buckets.length > 0) this.#send(from, { kind: 'versions', buckets, versions })
      buckets = []
      versions = []
    }
    const isEqual = (bucket: number): boolean =>
      local[2 * bucket] === remote[2 * bucket] && local[2 * bucket + 1] === remote[2 * bucket + 1]
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      if (isEqual(bucket)) continue
      buckets.push(bucket)
      for (const { name, at: time, by, stage } of this.#records.replicas.bucket(bucket)) {
        versions.push({ name, at: time, by, stage })
      }
      if (versions.length * VERSION_BYTES > MESSAGE_LENGTH) flush()
    }
    flush()
  }

  /** Sends the records that are newer locally and requests those that are newer on the peer. */
  #onVersions(from: MemberName, { buckets, versions }: VersionsMessage): void {
    const remote = new Map(versions.map((version) => [version.name, version]))
    const toSend: RecordId[] = []
    for (const bucket of buckets) {
      for (const local of this.#records.replicas.bucket(bucket)) {
        if (isNewerVersion(local, remote.get(local.name))) toSend.push(local.name)
      }
    }
    const names = versions
      .filter((version) => isNewerVersion(version, this.#records.replicas.get(version.name)))
      .map(({ name }) => name)
    this.sendRecords(from, toSend)
    if (names.length > 0) this.#send(from, { kind: 'want', names })
  }

  /**
   * Sends records to a peer. This member may have missed the end of a third member's connection,
   * and the peer would take the instance back. Such a record waits until this member has a stable
   * majority, and the third member has confirmed the record.
   */
  sendRecords(to: MemberName, names: readonly RecordId[]): void {
    const { replicas, ages } = this.#records
    const isStable = this.#state.may('speak_for_cluster')
    const sent: RecordId[] = []
    const unconfirmed = new Map<MemberName, RecordId[]>()
    for (const name of names) {
      const replica = replicas.get(name)
      const holder = replica?.stage === OPEN ? replica.holder : undefined
      if (!replica || !holder || holder.member === to || !ages.isLivePeer(holder)) sent.push(name)
      else if (ages.isUnconfirmed(replica)) unconfirmed.getOrInsert(holder.member, []).push(name)
      else if (isStable) sent.push(name)
    }
    for (const [member, wanted] of unconfirmed)
      this.#send(member, { kind: 'want', names: wanted.slice(0, WANTED_NAMES_MAX) })
    this.repaired += sent.length
    for (const records of this.#records.pack(sent)) this.#send(to, { kind: 'records', records })
  }
}
