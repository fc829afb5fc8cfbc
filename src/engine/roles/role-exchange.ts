import { CairnError } from '../../kernel/errors.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import {
  decodeRoleMessage,
  encodeRoleMessage,
  encodeSharedResult,
  type ReceivedResult,
  type SharedResult,
} from '../../core/roles/role-messages.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EnginePorts } from '../ports.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'
import type { PrimaryRecords } from './primary-records.ts'

const TOPIC = 'roles'
/** Interval of messages without results, and of read barriers. */
const BEAT_MS = 250
/** A peer that has been silent for this long is unreachable, and its results do not count. */
export const REACH_MS = 1_500
/** Characters after which another message begins, to stay in the smallest size class. */
const MESSAGE_LENGTH = 12_000
/** Upper bound of the rate at which two members' clocks drift apart. */
const DRIFT = 0.002

/** The position of a message in the order of everything that this member has received. */
export interface MessageOrigin {
  readonly member: MemberName
  readonly boot: number
  readonly sequence: number
  readonly sentAt: number
}

/** The latest message from a peer. */
interface PeerClock {
  readonly boot: number
  readonly sequence: number
  /** The peer's time when it sent the message. */
  readonly sentAt: number
  /** This member's time when the message arrived. */
  readonly receivedAt: number
}

interface RoleExchangeDeps extends Pick<EnginePorts, 'clock' | 'rng'> {
  readonly queries: Pick<ClusterQueries, 'others' | 'handle' | 'notify'>
  readonly durable: Pick<StoreClient, 'afterSync'>
  readonly records: Pick<PrimaryRecords, 'digest'>
  readonly onResult: (result: ReceivedResult, origin: MessageOrigin) => void
  /** Called when a peer may have missed results, because it has started or was unreachable. */
  readonly onContact: () => void
}

/**
 * Exchanges check results with the other members. Each message states its send time
 * on the recipient's own clock, derived from the recipient's latest message, so expiry needs no
 * synchronized clocks and no bound on delays.
 */
export class RoleExchange {
  readonly #deps: RoleExchangeDeps
  readonly #clocks = new Map<MemberName, PeerClock>()
  /** For each peer, the last time at which it held the same primary records as this member. */
  readonly #agreedAt = new Map<MemberName, number>()
  #boot = 0
  #sequence = 0
  #beatAt = Number.NEGATIVE_INFINITY
  /** When the last successful read barrier started. */
  #barrierAt = Number.NEGATIVE_INFINITY
  /** The latest such time of a peer that held the same records as this member. */
  #peerBarrierAt = Number.NEGATIVE_INFINITY
  #isBarrierRunning = false
  /** When this process sent its first message. Peers count as reachable for a while after it. */
  #openedAt = Number.POSITIVE_INFINITY

  constructor(deps: RoleExchangeDeps) {
    this.#deps = deps
    deps.queries.handle(TOPIC, (text, from) => this.#receive(text, from))
  }

  /**
   * The last time at which this member's primary records were known to be current. The store
   * confirms that, directly or through a peer. Without a quorum, agreement with all peers does.
   */
  get syncedAt(): number {
    const agreed = this.#deps.queries.others.map((peer) => this.#agreedAt.get(peer) ?? -Infinity)
    return Math.max(this.#barrierAt, this.#peerBarrierAt, Math.min(...agreed))
  }

  /** Returns the time from which a peer counts as unreachable, unless it sends another message. */
  reachableUntil(peer: MemberName): number {
    return (this.#clocks.get(peer)?.receivedAt ?? this.#openedAt) + REACH_MS
  }

  /** Sends `results`, and confirms this member's records if that is due. */
  flush(results: readonly SharedResult[]): void {
    const now = this.#deps.clock.now()
    this.#openedAt = Math.min(this.#openedAt, now)
    const isBeatDue = now - this.#beatAt >= BEAT_MS
    if (isBeatDue) this.#beatAt = now
    if (isBeatDue) void this.#runBarrier(now)
    for (const batch of batchesOf(results.map(encodeSharedResult))) this.#broadcast(batch, now)
    if (isBeatDue && results.length === 0) this.#broadcast([], now)
  }

  /** Discards everything that depends on this member's clock having run without a gap. */
  reset(): void {
    this.#boot = 0
    this.#barrierAt = this.#peerBarrierAt = Number.NEGATIVE_INFINITY
    this.#openedAt = Number.POSITIVE_INFINITY
    this.#agreedAt.clear()
    this.#clocks.clear()
  }

  #broadcast(results: readonly string[], now: number): void {
    const { queries, records, rng } = this.#deps
    this.#boot ||= rng.u32() + 1
    const header = { boot: this.#boot, sequence: ++this.#sequence, now, barrierAt: this.#barrierAt }
    for (const peer of queries.others) {
      const clock = this.#clocks.get(peer)
      const sentAt = clock === undefined ? 0 : clock.sentAt + (now - clock.receivedAt) * (1 - DRIFT)
      const fields = { ...header, digest: records.digest, recipient: clock?.boot ?? 0, sentAt }
      const text = encodeRoleMessage(fields, clock ? results : [])
      queries.notify(peer, TOPIC, text)
    }
  }

  #receive(text: string, member: MemberName): undefined {
    const receivedAt = this.#deps.clock.now()
    const message = decodeRoleMessage(text, receivedAt)
    const { boot, sequence, sentAt } = message
    const last = this.#clocks.get(member)
    if (last?.boot !== boot || last.sequence < sequence) {
      this.#clocks.set(member, { boot, sequence, sentAt: message.now, receivedAt })
    }
    if (last?.boot !== boot || receivedAt - last.receivedAt >= REACH_MS) this.#deps.onContact()
    // Times on the clock of an earlier process mean nothing.
    if (this.#boot === 0 || message.recipient !== this.#boot) return
    if (message.digest === this.#deps.records.digest) {
      this.#agreedAt.set(member, Math.max(sentAt, this.#agreedAt.get(member) ?? sentAt))
      const barrierAt = sentAt - (message.now - message.barrierAt) * (1 + DRIFT)
      this.#peerBarrierAt = Math.max(this.#peerBarrierAt, barrierAt)
    }
    const origin = { member, boot, sequence, sentAt }
    for (const result of message.results) this.#deps.onResult(result, origin)
  }

  async #runBarrier(startedAt: number): Promise<void> {
    if (this.#isBarrierRunning) return
    this.#isBarrierRunning = true
    try {
      await this.#deps.durable.afterSync(INTERNAL_WRITE, () => true)
      this.#barrierAt = startedAt
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isBarrierRunning = false
    }
  }
}

/** Splits encoded entries into the contents of messages. */
function* batchesOf(entries: readonly string[]): Iterable<readonly string[]> {
  let batch: string[] = []
  let length = 0
  for (const entry of entries) {
    batch.push(entry)
    length += entry.length
    if (length < MESSAGE_LENGTH) continue
    yield batch
    batch = []
    length = 0
  }
  if (batch.length > 0) yield batch
}

/** Returns true if a message from `origin` replaces what a message from `held` said. */
export function isNewer(origin: MessageOrigin, held: MessageOrigin | undefined): boolean {
  if (held === undefined) return true
  const isSameProcess = origin.member === held.member && origin.boot === held.boot
  return isSameProcess ? origin.sequence > held.sequence : origin.sentAt > held.sentAt
}
