import { DEAD_MS, REQUEST_WAIT_MAX_MS, TICK_GAP_MAX_MS } from '../../core/cluster/timing.ts'
import { HeartbeatLags } from '../../core/distro/heartbeat-lags.ts'
import { LeaseClock } from '../../core/health/lease-clock.ts'
import { CLOSED_TIMES, isDisconnectedLease, type InstanceLease } from '../../core/health/lease.ts'
import { ReadLag } from '../../core/distro/read-lag.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EnginePorts } from '../ports.ts'
import { LoadMonitor } from '../time/load-monitor.ts'

/** Leases are extended after a process stall. Extensions shorter than this are not logged. */
const WARN_MS = 1_000

/**
 * Tells which time counts as a client's silence. The lease clock skips what concerns all leases,
 * such as a stall. Slow reading is excused for each lease, because members differ in it.
 */
export class LeaseTime {
  readonly load: LoadMonitor
  readonly lags: HeartbeatLags = new HeartbeatLags()
  /** The lag for gRPC clients that connect and register again. */
  readonly reconnects: ReadLag = new ReadLag()
  readonly #ports: EnginePorts
  readonly #isExpiryOn: () => boolean
  readonly #clock: LeaseClock
  readonly #startedAt: Millis
  /** The part of the clock's skipped time that the `stalled_ms` metric already has. */
  #countedMs = 0
  /** How much the current stall has extended leases. Reset by a tick without an extension. */
  #streakMs = 0
  /** Monotonic time until which the lease clock stands still. */
  #pausedUntil = Number.NEGATIVE_INFINITY
  /** Monotonic time at which this member's last stall ended. */
  #resumedAt = Number.NEGATIVE_INFINITY
  #sampledAt = Number.POSITIVE_INFINITY

  /** The clock stands still while `isExpiryOn` returns false. */
  constructor(ports: EnginePorts, isExpiryOn: () => boolean) {
    this.#ports = ports
    this.#isExpiryOn = isExpiryOn
    this.#startedAt = ports.clock.now()
    this.#clock = new LeaseClock(this.#startedAt, millis(TICK_GAP_MAX_MS))
    this.load = new LoadMonitor(ports)
  }

  now(): Millis {
    const now = this.#ports.clock.now()
    const isRunning = this.#isExpiryOn() && now >= this.#pausedUntil
    return isRunning ? this.#clock.at(now) : this.#clock.hold(now)
  }

  /** Returns the lease time at a past monotonic time. */
  at(time: number): Millis {
    return millis(this.now() - this.#clock.countedMsSince(time))
  }

  /**
   * Counts a process stall of `ms` toward heartbeat timeouts, which normally exclude stalls. This
   * is safe in a cluster, because peers report the heartbeats that they received during the stall.
   * Short stalls in a row mean a slow member instead, and excuse that member's own clients.
   */
  countStall(ms: number): void {
    const now = this.#ports.clock.now()
    const isSlow =
      this.load.overload !== undefined || now - ms - this.#resumedAt < REQUEST_WAIT_MAX_MS
    this.#resumedAt = now
    this.#clock.countStall(now, ms)
    this.#sampledAt = this.now()
    if (isSlow && ms < DEAD_MS) this.lags.own.lostAt = this.reconnects.lostAt = this.#sampledAt
  }

  /** Stops all heartbeat timeouts for the next `ms`. */
  pauseFor(ms: number): void {
    this.#pausedUntil = this.#ports.clock.now() + ms
  }

  /** Measures the lags. `isLoading` is true while this member refuses heartbeats after a stall. */
  sample(isLoading: boolean): void {
    const now = this.now()
    const from = Math.min(this.#sampledAt, now)
    const { heartbeatsMs, reconnectsMs } = this.load.sample()
    const isOverloaded = this.load.overload !== undefined
    // The lease clock runs on in a long event-loop iteration that handles requests.
    const leastMs = isLoading && isOverloaded ? Infinity : now - from - TICK_GAP_MAX_MS
    this.lags.advance(Math.max(heartbeatsMs, leastMs), from, now)
    this.reconnects.record(Math.max(reconnectsMs, leastMs), from, now)
    if (isOverloaded && this.lags.own.isBehind) this.lags.own.lostAt = now
    if (isOverloaded && this.reconnects.isBehind) this.reconnects.lostAt = now
    if (this.#ports.hangs?.hasHungPeer() === true) this.lags.hungAt = now
    this.#sampledAt = now
  }

  /** Returns how much of the time since a lease's renewal is no evidence against its client. */
  excusedMsOf(lease: InstanceLease, countsFrom: number = -Infinity): number {
    // Excusing the downtime would make an instance from disk look alive to peers that expired it.
    const since = Math.max(lease.renewedAt, countsFrom, this.#startedAt)
    if (!isDisconnectedLease(lease.times)) return this.lags.excusedMsOf(lease, since)
    // In a cluster, `ReconnectWave` waits for the clients of a restarted server.
    const mayReconnect = lease.times !== CLOSED_TIMES && this.#ports.peers === undefined
    return mayReconnect ? this.reconnects.excusedMsSince(since) : 0
  }

  /** Counts the extension of leases, and logs one warning per stall, ignoring brief ones. */
  reportExtension(): void {
    const { telemetry } = this.#ports
    const extendedMs = this.#clock.creditedMs - this.#countedMs
    this.#countedMs += extendedMs
    if (extendedMs > 0) telemetry.count('stalled_ms', 'lease', extendedMs)
    const before = this.#streakMs
    this.#streakMs = extendedMs > 0 ? before + extendedMs : 0
    if (before >= WARN_MS || this.#streakMs < WARN_MS) return
    telemetry.event('warn', 'leases_extended', { stalledMs: Math.round(this.#streakMs) })
  }
}
