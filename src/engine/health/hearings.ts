import { parseMemberName, type MemberName } from '../../core/cluster/ids.ts'
import { DEAD_MS, REQUEST_WAIT_MAX_MS, TICK_GAP_MAX_MS } from '../../core/cluster/timing.ts'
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
/** The age that a report gives for a loss that never happened. */
const NEVER_MS = 2 ** 40

/** The times from which a cluster member counts silence. See `Situation`. */
export interface CountingTimes {
  readonly countsFrom: number
  readonly splitAt: number
}

/** Measures this server's hearing, and keeps those that its peers report. */
export class Hearings {
  readonly load: LoadMonitor
  /** This server's name as a reader of heartbeats. */
  readonly self: MemberName
  readonly #ports: EnginePorts
  readonly #heartbeats = new Map<MemberName, Hearing>()
  /** The hearing of each peer's earlier processes, which its present one cannot report. */
  readonly #earlier = new Map<MemberName, Hearing>()
  readonly #identity: { readonly name: MemberName; readonly startedAt: number }
  #reconnects = FULL_HEARING
  #hungAt = Number.NEGATIVE_INFINITY
  #countsFrom = Number.NEGATIVE_INFINITY
  #sampledAt: number
  /** The end of the last stall in which clients gave up. */
  #resumedAt = Number.NEGATIVE_INFINITY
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
  situation(counting: CountingTimes | undefined): Situation {
    const now = this.#ports.clock.now()
    this.#recordStall(now)
    const countsFrom = Math.max(this.#countsFrom, counting?.countsFrom ?? -Infinity)
    const cluster = counting && {
      self: this.#identity,
      hungAt: this.#hungAt,
      splitAt: counting.splitAt,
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

  /** Call it several times within `TICK_GAP_MAX_MS`. A loading member refuses registrations. */
  sample(isLoading: boolean): void {
    const now = this.#ports.clock.now()
    const period = { from: this.#sampledAt, to: now }
    this.#reportStall(this.#recordStall(now))
    if (now - this.#sampledAt >= REQUEST_WAIT_MAX_MS) this.#resumedAt = now
    this.#sampledAt = now
    const { heartbeatsMs, reconnectsMs } = this.load.sample()
    this.#heartbeats.set(this.self, this.#withLag(this.#own, heartbeatsMs, period))
    this.#reconnects = this.#withLag(this.#reconnects, reconnectsMs, period)
    if (isLoading) this.#reconnects = withGap(this.#reconnects, period)
    if (this.#ports.hangs?.hasHungPeer() === true) this.#hungAt = now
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
      lossAgeMs: Math.round(Math.min(now - since, NEVER_MS)),
      gaps: gaps.map(({ from, to }) => [Math.round(now - from), Math.round(now - to)]),
    }
  }

  /** Keeps what a peer has reported so far. Call it before the first report of its next process. */
  recordRestart(peer: MemberName): void {
    const before = this.#heartbeats.get(peer)
    if (before === undefined) return
    this.#earlier.set(peer, { ...before, gaps: gapsUntil(ended(before), this.#ports.clock.now()) })
  }

  recordReport(peer: MemberName, report: HearingReport): void {
    const { lagMs = 0, lossAgeMs = NEVER_MS, gaps = [] } = report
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
    // A frozen host drops requests, and a client can miss a calm that is shorter than its interval.
    const isLoss =
      now - this.#sampledAt >= REQUEST_WAIT_MAX_MS &&
      this.#sampledAt - this.#resumedAt < DEFAULT_LEASE_TIMES.intervalMs
    const withStall = (hearing: Hearing): Hearing =>
      withGap(isLoss ? { ...hearing, since: now } : hearing, gap)
    this.#heartbeats.set(this.self, withStall(this.#own))
    this.#reconnects = withStall(this.#reconnects)
    return gap.to - gap.from
  }

  /** Records that the oldest unread request of a channel was `lagMs` old during a period. */
  #withLag(hearing: Hearing, lagMs: number, period: Gap): Hearing {
    if (lagMs < REQUEST_WAIT_MAX_MS)
      return lagMs === hearing.lagMs ? hearing : { ...hearing, lagMs }
    // Clients give up by now, and an overloaded server closes their connections unread.
    const since = this.load.overload === undefined ? hearing.since : period.to
    return withGap({ ...hearing, since, lagMs: REQUEST_WAIT_MAX_MS }, period)
  }

  /** Counts a stall, and logs one warning for a series of them. */
  #reportStall(ms: number): void {
    const { telemetry } = this.#ports
    if (ms > 0) telemetry.count('stalled_ms', 'lease', ms)
    const before = this.#stalledMs
    this.#stalledMs = ms > 0 ? before + ms : 0
    if (before >= WARN_MS || this.#stalledMs < WARN_MS) return
    telemetry.event('warn', 'leases_extended', { stalledMs: Math.round(this.#stalledMs) })
  }
}

function gapsUntil({ gaps }: Hearing, now: number): readonly Gap[] {
  return gaps.map(({ from, to }) => ({ from, to: Math.min(to, now) }))
}
