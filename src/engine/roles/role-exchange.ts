import { CairnError } from '../../kernel/errors.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import {
  decodeRoleMessage,
  encodeRoleMessage,
  encodeRoleView,
  type RoleView,
} from '../../core/roles/role-messages.ts'
import type { ClusterQueries } from '../distro/cluster-queries.ts'
import type { EnginePorts } from '../ports.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store-client.ts'
import type { PrimaryRecords } from './primary-records.ts'

const TOPIC = 'roles'
/** Interval of messages without views, and of read barriers. */
const BEAT_MS = 250
/** Characters of views after which another message begins, to stay in the smallest size class. */
const MESSAGE_LENGTH = 12_000
/** Upper bound of the rate at which two members' clocks drift apart. */
const DRIFT = 0.002

/** The position of a view in the order of everything that this member has received. */
export interface ViewOrigin {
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
  readonly onView: (service: string, view: RoleView, origin: ViewOrigin) => void
}

/**
 * Sends role views to the other members and receives theirs. Each message states its send time on
 * the recipient's own clock, derived from the recipient's latest message, so expiry needs no
 * synchronized clocks and no bound on delays.
 */
export class RoleExchange {
  readonly #deps: RoleExchangeDeps
  readonly #clocks = new Map<MemberName, PeerClock>()
  /** For each peer, the last time at which it held the same primary records as this member. */
  readonly #agreedAt = new Map<MemberName, number>()
  readonly #outbox = new Map<string, RoleView>()
  #boot = 0
  #sequence = 0
  #beatAt = Number.NEGATIVE_INFINITY
  /** When the last successful read barrier started. */
  #barrierAt = Number.NEGATIVE_INFINITY
  #isBarrierRunning = false

  constructor(deps: RoleExchangeDeps) {
    this.#deps = deps
    deps.queries.handle(TOPIC, (text, from) => this.#receive(text, from))
  }

  /**
   * The last time at which this member's primary records were known to be current. The store
   * confirms that. While it has no quorum, agreement with every other member does.
   */
  get syncedAt(): number {
    const agreed = this.#deps.queries.others.map((peer) => this.#agreedAt.get(peer) ?? -Infinity)
    return Math.max(this.#barrierAt, Math.min(...agreed))
  }

  /** Queues a view for the next `flush`, replacing an earlier view of the service. */
  send(service: string, view: RoleView): void {
    this.#outbox.set(service, view)
  }

  /** Sends the queued views. `isOwner` is true if this member owns a service with a role route. */
  flush(isOwner: boolean): void {
    const now = this.#deps.clock.now()
    const isBeatDue = now - this.#beatAt >= BEAT_MS
    if (isBeatDue) this.#beatAt = now
    if (isBeatDue && isOwner) void this.#runBarrier(now)
    let batch: string[] = []
    let length = 0
    for (const [service, view] of this.#outbox) {
      const text = encodeRoleView(service, view, now)
      batch.push(text)
      length += text.length
      if (length < MESSAGE_LENGTH) continue
      this.#broadcast(batch, now)
      batch = []
      length = 0
    }
    this.#outbox.clear()
    if (batch.length > 0 || isBeatDue) this.#broadcast(batch, now)
  }

  /** Discards everything that depends on this member's clock having run without a gap. */
  reset(): void {
    this.#boot = 0
    this.#barrierAt = Number.NEGATIVE_INFINITY
    this.#agreedAt.clear()
    this.#clocks.clear()
    this.#outbox.clear()
  }

  #broadcast(views: readonly string[], now: number): void {
    const { queries, records, rng } = this.#deps
    this.#boot ||= rng.u32() + 1
    const header = { boot: this.#boot, sequence: ++this.#sequence, now }
    for (const peer of queries.others) {
      const clock = this.#clocks.get(peer)
      const sentAt = clock === undefined ? 0 : clock.sentAt + (now - clock.receivedAt) * (1 - DRIFT)
      const fields = { ...header, digest: records.digest, recipient: clock?.boot ?? 0, sentAt }
      queries.notify(peer, TOPIC, encodeRoleMessage(fields, clock === undefined ? [] : views))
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
    // Times on the clock of an earlier process mean nothing.
    if (this.#boot === 0 || message.recipient !== this.#boot) return
    if (message.digest === this.#deps.records.digest) {
      this.#agreedAt.set(member, Math.max(sentAt, this.#agreedAt.get(member) ?? sentAt))
    }
    const origin = { member, boot, sequence, sentAt }
    for (const [service, view] of message.views) this.#deps.onView(service, view, origin)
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

/** Returns true if a view from `origin` replaces a view from `held`. */
export function isNewer(origin: ViewOrigin, held: ViewOrigin | undefined): boolean {
  if (held === undefined) return true
  const isSameProcess = origin.member === held.member && origin.boot === held.boot
  return isSameProcess ? origin.sequence > held.sequence : origin.sentAt > held.sentAt
}
