import { PASSED } from '../../../src/core/health/check.ts'
import type { EngineClock } from '../../../src/engine/ports.ts'
import type { ProbeBehavior } from '../prober.ts'

export interface ServerTraits {
  /** The work of one request. */
  readonly requestMs: number
  /** With more waiting work than this, the server responds with 503 at once. */
  readonly queueMaxMs: number
}

const REJECTED: ProbeBehavior = { afterMs: 1, finding: { outcome: 'failed', error: 'status_503' } }
const HANGING: ProbeBehavior = {
  afterMs: 'never',
  finding: { outcome: 'failed', error: 'no_answer' },
}

/**
 * An instance that works through one queue, as a server with a pool of workers does. Its health
 * page costs nothing, but waits in the same queue. It also does the work of callers that have left.
 */
export class QueueingServer {
  isHanging = false
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #traits: ServerTraits
  /** When the work in the queue will be done. */
  #freeAt = 0

  constructor(clock: Pick<EngineClock, 'now'>, traits: ServerTraits) {
    this.#clock = clock
    this.#traits = traits
  }

  /** Takes a request. Returns the time until its response, or undefined if it is not served. */
  request(): number | undefined {
    if (this.isHanging || this.#isFull) return undefined
    const now = this.#clock.now()
    this.#freeAt = Math.max(this.#freeAt, now) + this.#traits.requestMs
    return this.#freeAt - now
  }

  /** Returns what a health check with this timeout finds. */
  check(timeoutMs: number): ProbeBehavior {
    if (this.isHanging) return HANGING
    if (this.#isFull) return REJECTED
    const afterMs = 1 + this.#waitMs
    return afterMs < timeoutMs ? { afterMs, finding: PASSED } : HANGING
  }

  get #waitMs(): number {
    return Math.max(0, this.#freeAt - this.#clock.now())
  }

  get #isFull(): boolean {
    return this.#waitMs > this.#traits.queueMaxMs
  }
}
