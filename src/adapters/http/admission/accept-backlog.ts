import type { StallDetector } from '../../../engine/time/stall-detector.ts'

/**
 * Detects connections that may have waited in the kernel's accept backlog while the server process
 * was stalled. Node accepts one connection per event-loop iteration, so the backlog is known to be
 * empty after the first iteration that accepts none.
 */
export class AcceptBacklog {
  readonly #stalls: StallDetector
  #mayBeOld = false
  #accepted = 0

  constructor(stalls: StallDetector) {
    this.#stalls = stalls
    stalls.onStall(() => {
      // In the iteration in which a stall ends, the kernel may have been polled before the stall.
      this.#accepted = 1
      if (!this.#mayBeOld) this.#poll()
      this.#mayBeOld = true
    })
  }

  /**
   * Records an accepted connection. Returns a number that identifies the latest server event-loop
   * stall known to have ended before the client connected. If the connection may have waited in the
   * accept backlog during the latest stall, returns a lower number.
   */
  accept(): number {
    const last = this.#stalls.lastStall()
    this.#accepted++
    return this.#mayBeOld ? last - 1 : last
  }

  #poll(): void {
    setImmediate(() => {
      this.#mayBeOld = this.#accepted > 0
      this.#accepted = 0
      if (this.#mayBeOld) this.#poll()
    })
  }
}
