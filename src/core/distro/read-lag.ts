import { REQUEST_WAIT_MAX_MS } from '../cluster/timing.ts'
import type { HeartbeatReader } from '../health/lease.ts'
import { Periods } from '../health/periods.ts'

/**
 * How far one server is behind in reading one channel. A client's silence is known only up to the
 * time of the oldest unread request. Once requests wait until clients give up, it is not known at
 * all: a client may then be stuck in a connect, in a TLS handshake or behind its previous request.
 */
export class ReadLag implements HeartbeatReader {
  /**
   * The last time at which overload may have lost a request. Silence counts anew from then. Adding
   * up the calm moments would not do, because a client's attempts can miss every one of them.
   */
  lostAt: number = Number.NEGATIVE_INFINITY
  readonly #unknown = new Periods()
  #lagMs = 0

  /** Records that the oldest unread request was `lagMs` old in the period `from` to `to`. */
  record(lagMs: number, from: number, to: number): void {
    this.#lagMs = Math.min(lagMs, REQUEST_WAIT_MAX_MS)
    if (this.isBehind) this.#unknown.add(from, to)
  }

  /** The current lag, up to the wait after which clients give up. */
  get ms(): number {
    return this.#lagMs
  }

  get isBehind(): boolean {
    return this.#lagMs === REQUEST_WAIT_MAX_MS
  }

  excusedMsSince(time: number): number {
    const countsFrom = Math.max(time, this.lostAt)
    return countsFrom - time + this.#unknown.msSince(countsFrom) + this.#lagMs
  }
}
