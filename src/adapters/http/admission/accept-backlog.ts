import type { StallDetector } from '../../../engine/time/stall-detector.ts'

/** The TCP accept backlog. It is large because all clients reconnect at once after a restart. */
export const BACKLOG = 4_096

/**
 * Detects connections that may have waited in the kernel's accept backlog while the server process
 * was stalled or slow. Node accepts one connection per event-loop iteration, so the backlog is
 * known to be empty after the first iteration that accepts none. Under constant load, there may be
 * no such iteration, but the old connections are gone after as many iterations as the backlog has
 * places.
 */
export class AcceptBacklog {
  readonly #stalls: StallDetector
  readonly #onDrained: () => void
  /** The most connections from before the last stall that a backlog can still hold. */
  #oldMax = 0
  #hasAccepted = false
  #isPolling = false
  /** When the backlog was last known to be empty before a connection was accepted. */
  #emptyAt = 0

  /** `onDrained` is called when the connections from before a stall have been accepted and read. */
  constructor(stalls: StallDetector, onDrained: () => void) {
    this.#onDrained = onDrained
    this.#stalls = stalls
    stalls.onStall(() => {
      // In the iteration in which a stall ends, the kernel may have been polled before the stall.
      this.#markBusy()
      // Linux queues one connection more than it is asked to.
      this.#oldMax = BACKLOG + 2
    })
  }

  /**
   * Records an accepted connection. Returns a number that identifies the latest server event-loop
   * stall known to have ended before the client connected. If the connection may have waited in the
   * accept backlog during the latest stall, returns a lower number.
   */
  accept(): number {
    const last = this.#stalls.lastStall()
    this.#markBusy()
    return this.#oldMax > 0 ? last - 1 : last
  }

  /** The longest time for which the connection that was accepted last may have waited. */
  get waitedMs(): number {
    return this.#stalls.readAt - this.#emptyAt
  }

  #markBusy(): void {
    this.#hasAccepted = true
    if (this.#isPolling) return
    this.#isPolling = true
    this.#emptyAt = this.#stalls.readAt
    setImmediate(this.#poll)
  }

  readonly #poll = (): void => {
    this.#isPolling = this.#hasAccepted
    this.#hasAccepted = false
    if (this.#isPolling) setImmediate(this.#poll)
    if (this.#oldMax === 0) return
    this.#oldMax = this.#isPolling ? this.#oldMax - 1 : 0
    if (this.#oldMax === 0) this.#onDrained()
  }
}
