import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import type { EngineClock, KeptConnection, ProbeAttempt } from '../../../src/engine/ports.ts'
import { millis } from '../../../src/kernel/brand.ts'

export interface ServerTraits {
  /** The number of connections that the server serves at once. Further requests wait. */
  workers: number
  /** After this time, the server closes an idle connection. */
  idleMs: number
  keepsAlive: boolean
  response: ProbeResult
}

interface Request {
  readonly asksToKeep: boolean
  readonly onResult: (result: ProbeResult, kept?: KeptConnection) => void
}

const ROUND_TRIP_MS = millis(1)

/** An HTTP server in simulated time, in which each open connection takes a worker. */
export class SimHttpServer {
  readonly traits: ServerTraits
  /** The number of requests, including those that were refused. */
  requests: number = 0
  /** The total time in which open connections have taken all workers. */
  blockedMs: number = 0
  readonly #clock: EngineClock
  /** The function that hangs up each open connection. */
  readonly #connections = new Set<() => void>()
  readonly #waiting = new Set<Request>()
  #blockedAt: number | undefined
  #isRunning = true

  constructor(clock: EngineClock, traits: Partial<ServerTraits> = {}) {
    this.#clock = clock
    const usual = { workers: Infinity, idleMs: Infinity, keepsAlive: true, response: PASSED }
    this.traits = { ...usual, ...traits }
  }

  get openConnections(): number {
    return this.#connections.size
  }

  kill(): void {
    this.#isRunning = false
    for (const hangUp of this.#connections) hangUp()
  }

  start(): void {
    this.#isRunning = true
  }

  request(request: Request): ProbeAttempt {
    this.requests++
    const arrival = this.#clock.after(ROUND_TRIP_MS, () => {
      this.#waiting.add(request)
      this.#serve()
    })
    return {
      abort: () => {
        arrival[Symbol.dispose]()
        this.#waiting.delete(request)
        return { outcome: 'failed', error: 'no_answer' }
      },
    }
  }

  #serve(): void {
    for (const request of this.#waiting) {
      if (this.#connections.size >= this.traits.workers) return
      this.#waiting.delete(request)
      const { response, keepsAlive } = this.traits
      const isKept = request.asksToKeep && keepsAlive && response.outcome === 'passed'
      if (this.#isRunning) request.onResult(response, isKept ? this.#keep() : undefined)
      else request.onResult({ outcome: 'failed', error: 'refused' })
    }
  }

  #keep(): KeptConnection {
    const connections = this.#connections
    let listener: (() => void) | undefined
    const hangUp = (): void => {
      if (!connections.delete(hangUp)) return
      this.blockedMs += this.#clock.now() - (this.#blockedAt ?? this.#clock.now())
      this.#blockedAt = undefined
      this.#clock.after(ROUND_TRIP_MS, () => {
        listener?.()
        this.#serve()
      })
    }
    connections.add(hangUp)
    if (connections.size >= this.traits.workers) this.#blockedAt = this.#clock.now()
    if (this.traits.idleMs < Infinity) this.#clock.after(millis(this.traits.idleMs), hangUp)
    return {
      get isOpen() {
        return connections.has(hangUp)
      },
      onHangUp: (onHangUp) => void (listener = onHangUp),
      close() {
        listener = undefined
        hangUp()
      },
    }
  }
}
