import { DISCONNECTED_TIMES } from '../health/lease.ts'
import { WAVE_QUIET_MS, WAVE_EXTENSION_MAX_MS } from '../cluster/timing.ts'

const TIMEOUT_MS = DISCONNECTED_TIMES.removeMs
/** The longest time that an instance waits for its client to register again. */
export const RECONNECT_MAX_MS: number = TIMEOUT_MS + WAVE_EXTENSION_MAX_MS
/** How long to wait for a cluster to settle: the longest timeout, and a minute for a start. */
export const SETTLE_MAX_MS: number = RECONNECT_MAX_MS + 60_000

/**
 * Tracks the period in which clients register again after the cluster has ended their connections.
 * While some succeed, the rest may be waiting for an overloaded member, or may have lost their next
 * member too, so their timeouts do not run out. Times are monotonic.
 */
export class ReconnectWave {
  #startedAt = Number.NEGATIVE_INFINITY
  #lastAt = Number.NEGATIVE_INFINITY

  /** Records that a client has registered an instance whose connection the cluster had ended. */
  recordReturn(now: number): void {
    if (now - this.#lastAt > WAVE_QUIET_MS) this.#startedAt = now
    this.#lastAt = now
  }

  /**
   * Returns how much of an instance's `idleMs` counts toward its timeout. `lostMs` is the time
   * since its connection ended, which is longer if a peer has reported a shortened idle time.
   */
  countedMs(idleMs: number, now: number, lostMs: number = idleMs): number {
    // An instance that was already overdue stays so. A starting member has those on its disk.
    if (now - idleMs + TIMEOUT_MS < this.#startedAt) return idleMs
    const heldMs = TIMEOUT_MS - WAVE_QUIET_MS + now - this.#lastAt
    return Math.min(idleMs, Math.max(heldMs, lostMs - WAVE_EXTENSION_MAX_MS))
  }
}
