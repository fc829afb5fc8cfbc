/**
 * A client's silence counts only while a server could have heard the client. A `Hearing` describes
 * that time for one server and one channel, by what is missing from it:
 *
 * - A lag: requests are queued, so the latest moments do not count yet.
 * - A gap: the server stalled or was far behind, so that period never counts.
 * - A loss: requests may have been dropped, so nothing before it counts (`Hearing.since`).
 *
 * The channels are HTTP heartbeats and the reconnects of gRPC clients. Members report only their
 * hearing of heartbeats to each other.
 */
import { parseMemberName, type MemberName } from '../../core/cluster/ids.ts'
import {
  DEAD_MS,
  HEARTBEAT_REPEATS,
  REQUEST_WAIT_MAX_MS,
  TICK_GAP_MAX_MS,
} from '../../core/cluster/timing.ts'
import type { HearingReport } from '../../core/distro/messages.ts'
import {
  ended,
  FULL_HEARING,
  heardMs,
  withGap,
  type Gap,
  type Hearing,
} from '../../core/health/hearing.ts'
import type { Situation } from '../../core/health/lease-verdict.ts'
import { DEFAULT_LEASE_TIMES } from '../../core/registry/lease-times.ts'
import type { EnginePorts } from '../ports.ts'
import { LoadMonitor } from '../time/load-monitor.ts'

/** Stalls shorter than this are not logged. */
const WARN_MS = 1_000
/** The time of an event that has not happened. It precedes every other time. */
const NEVER = -Infinity
/** The age that a report gives for a loss that never happened. */
const NEVER_AGE_MS = 2 ** 40

/** Measures this server's hearing, and keeps those that its peers report. */
export class Hearings {
  readonly load: LoadMonitor
  /** This server's name as a reader of heartbeats. */
  readonly self: MemberName
  readonly #ports: EnginePorts
  /** Each member's hearing of heartbeats, including this server's. */
  readonly #heartbeats = new Map<MemberName, Hearing>()
  /** The hearing of each peer's earlier processes, which its present one cannot report. */
  readonly #earlier = new Map<MemberName, Hearing>()
  readonly #identity: { readonly name: MemberName; readonly startedAt: number }
  /** This server's hearing of gRPC clients that connect and register again. */
  #reconnects = FULL_HEARING
  /** The last sample at which a peer hung. */
  #peerHungAt = NEVER
  #isSplit = false
  /** The last time at which a peer may have read heartbeats that this member has not learnt of. */
  #splitAt = NEVER
  /** The value of `#splitAt` at the peer's last report. */
  #confirmedSplitAt = NEVER
  /** The latest time passed to `restartAt`. */
  #countsFrom = NEVER
  #sampledAt: number
  /** A stall is long if clients give up their requests during it. */
  #longStallEndedAt = NEVER
  /** The total length of the stalls since the last sample without one. */
  #stalledMs = 0

  constructor(ports: EnginePorts) {
    this.#ports = ports
    this.self = ports.peers?.self ?? parseMemberName('standalone')
    this.load = new LoadMonitor(ports)
    this.#sampledAt = ports.clock.now()
    this.#identity = { name: this.self, startedAt: this.#sampledAt }
  }

  get #own(): Hearing {
    return this.#heartbeats.get(this.self) ?? FULL_HEARING
  }

  /** `counting` is undefined on a standalone server. */
  situation(counting: Pick<Situation, 'countsFrom'> | undefined): Situation {
    const now = this.#ports.clock.now()
    this.#recordStall(now)
    const countsFrom = Math.max(this.#countsFrom, counting?.countsFrom ?? NEVER)
    const cluster = counting && {
      self: this.#identity,
      hungAt: this.#peerHungAt,
      splitAt: this.#isSplit ? now : this.#splitAt,
    }
    const hearings = { heartbeats: this.#heartbeats, reconnects: this.#reconnects }
    return { now, countsFrom, ...hearings, ...(cluster && { cluster }) }
  }

  /** Returns for how long this server has been listening since a time, as of the last sample. */
  listenedMsSince(at: number): number {
    return heardMs(this.#own, Math.max(at, this.#countsFrom), this.#sampledAt)
  }

  /** Makes all timeouts begin anew at a time, which may lie ahead. */
  restartAt(time: number): void {
    this.#countsFrom = Math.max(this.#countsFrom, time)
  }

  /**
   * Extends this server's hearings to the present. Call it several times within `TICK_GAP_MAX_MS`,
   * because a longer pause is a stall. A loading member refuses registrations, which is a gap.
   */
  sample(isLoading: boolean): void {
    const now = this.#ports.clock.now()
    const period = { from: this.#sampledAt, to: now }
    this.#logStall(this.#recordStall(now))
    if (this.#isLongStall(now)) this.#longStallEndedAt = now
    this.#sampledAt = now
    const { heartbeatsMs, reconnectsMs } = this.load.sample()
    this.#heartbeats.set(this.self, this.#withLag(this.#own, heartbeatsMs, period))
    this.#reconnects = this.#withLag(this.#reconnects, reconnectsMs, period)
    if (isLoading) this.#reconnects = withGap(this.#reconnects, period)
    if (this.#ports.hangs?.hasHungPeer() === true) this.#peerHungAt = now
  }

  /** Whether the other of two servers runs behind a cut, so that its hearing is unknown. */
  get isSplit(): boolean {
    return this.#isSplit
  }

  setSplit(isSplit: boolean): void {
    if (this.#isSplit) this.#splitAt = this.#ports.clock.now()
    this.#isSplit = isSplit
  }

  /**
   * Ends a split, because the peer has reported. A peer that resumes from a pause may reach the
   * store first. None of its heartbeats is missing then, so the split excuses nothing.
   */
  endSplit(missedReports: number): void {
    this.setSplit(false)
    if (missedReports < HEARTBEAT_REPEATS) this.#splitAt = this.#confirmedSplitAt
    else this.#confirmedSplitAt = this.#splitAt
  }

  /** Treats the peers as having heard nothing, until they report otherwise or count as dead. */
  awaitReports(peers: readonly MemberName[]): void {
    const unknown = { ...FULL_HEARING, lagMs: Infinity, reportedAt: this.#ports.clock.now() }
    for (const peer of peers) this.#heartbeats.set(peer, unknown)
  }

  /** Returns this member's hearing for its peers. */
  report(): HearingReport {
    const now = this.#ports.clock.now()
    this.#recordStall(now)
    const { lagMs, since, gaps } = this.#own
    return {
      lagMs: Math.round(lagMs),
      lossAgeMs: Math.round(Math.min(now - since, NEVER_AGE_MS)),
      gaps: gaps.map(({ from, to }) => [Math.round(now - from), Math.round(now - to)]),
    }
  }

  /** Keeps what a peer has reported so far. Call it before the first report of its next process. */
  recordRestart(peer: MemberName): void {
    const before = this.#heartbeats.get(peer)
    if (before === undefined) return
    this.#earlier.set(peer, { ...before, gaps: gapsUntil(ended(before), this.#ports.clock.now()) })
  }

  /** Replaces a peer's hearing with its report, added to the hearing of its earlier processes. */
  recordReport(peer: MemberName, report: HearingReport): void {
    const { lagMs = 0, lossAgeMs = NEVER_AGE_MS, gaps = [] } = report
    const now = this.#ports.clock.now()
    const earlier = this.#earlier.get(peer) ?? FULL_HEARING
    let hearing: Hearing = {
      since: Math.max(earlier.since, now - lossAgeMs),
      gaps: earlier.gaps,
      lagMs,
      reportedAt: now,
    }
    for (const [fromAgeMs, toAgeMs] of gaps) {
      hearing = withGap(hearing, { from: now - fromAgeMs, to: now - toAgeMs })
    }
    // A peer that is behind stays so until it reports otherwise, or dies.
    const isBehind = lagMs >= REQUEST_WAIT_MAX_MS
    this.#heartbeats.set(
      peer,
      isBehind ? withGap(hearing, { from: now, to: now + DEAD_MS }) : hearing,
    )
  }

  /** Adds the time since the last sample as a gap if that is a stall, and returns its length. */
  #recordStall(now: number): number {
    const gap = { from: this.#sampledAt + TICK_GAP_MAX_MS, to: now }
    // The peers have given up a member that was gone for longer, and so have its clients.
    const wasDead = this.#ports.peers !== undefined && now - this.#sampledAt >= DEAD_MS
    if (gap.to <= gap.from || wasDead) return 0
    const isLoss = this.#isLongStall(now) && this.#followsLongStall()
    const withStall = (hearing: Hearing): Hearing =>
      withGap(isLoss ? { ...hearing, since: now } : hearing, gap)
    this.#heartbeats.set(this.self, withStall(this.#own))
    this.#reconnects = withStall(this.#reconnects)
    return gap.to - gap.from
  }

  #isLongStall(now: number): boolean {
    return now - this.#sampledAt >= REQUEST_WAIT_MAX_MS
  }

  /**
   * Returns true if the server ran for less than a heartbeat interval since its last long stall.
   * A frozen host drops requests, and a client may have sent none between the two stalls.
   */
  #followsLongStall(): boolean {
    return this.#sampledAt - this.#longStallEndedAt < DEFAULT_LEASE_TIMES.intervalMs
  }

  /** Returns a channel's hearing after a period whose oldest unread request was `lagMs` old. */
  #withLag(hearing: Hearing, lagMs: number, period: Gap): Hearing {
    if (lagMs < REQUEST_WAIT_MAX_MS)
      return lagMs === hearing.lagMs ? hearing : { ...hearing, lagMs }
    // Clients give up by now, and an overloaded server closes their connections unread.
    const isLoss = this.load.overload !== undefined
    const since = isLoss ? period.to : hearing.since
    return withGap({ ...hearing, since, lagMs: REQUEST_WAIT_MAX_MS }, period)
  }

  /** Counts a stall, and logs one warning for a series of them. */
  #logStall(ms: number): void {
    const { telemetry } = this.#ports
    if (ms > 0) telemetry.count('stalled_ms', 'lease', ms)
    const before = this.#stalledMs
    this.#stalledMs = ms > 0 ? before + ms : 0
    if (before >= WARN_MS || this.#stalledMs < WARN_MS) return
    telemetry.event('warn', 'leases_extended', { stalledMs: Math.round(this.#stalledMs) })
  }
}

/** Returns the gaps without their parts that lie ahead. */
function gapsUntil({ gaps }: Hearing, now: number): readonly Gap[] {
  return gaps.map(({ from, to }) => ({ from, to: Math.min(to, now) }))
}
