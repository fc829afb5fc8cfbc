import { FLAP_FAILURES, FLAP_WINDOW_MS } from '../registry/flapping.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'

/** Initial pause before a flapping instance is reported again. It doubles each time. */
export const FLAP_QUIET_MS = 1_800_000
const PAUSE_MAX_MS = 86_400_000
/** Maximum number of tracked instances, at about 200 bytes each. */
const TRACKED_MAX = 10_000

interface FlapState {
  /** Times of the most recent failures, oldest first. */
  failures: readonly number[]
  quietUntil: number
  pauseMs: number
}

/** Detects instances that repeatedly become unhealthy. */
export class FlapDetector {
  /** State per instance, ordered by last failure. */
  readonly #states = new Map<string, FlapState>()

  /**
   * Records that a healthy instance failed. Returns true if it should now be reported as flapping.
   */
  recordFailure(id: string, now: number): boolean {
    const state = this.#states.get(id)
    const isCalm = state === undefined || now - (state.failures.at(-1) ?? now) >= state.pauseMs
    const before = isCalm ? { failures: [], quietUntil: 0, pauseMs: FLAP_QUIET_MS } : state
    const failures = [...before.failures, now].slice(-FLAP_FAILURES)
    const shouldNotify =
      failures.length === FLAP_FAILURES &&
      now - (failures[0] ?? 0) <= FLAP_WINDOW_MS &&
      now >= before.quietUntil
    this.#states.delete(id)
    this.#states.set(id, shouldNotify ? startQuietPeriod(before, now) : { ...before, failures })
    evictOldest(this.#states, TRACKED_MAX)
    return shouldNotify
  }

  /** Drops the instances whose last failure no longer affects a notification. */
  prune(now: number): void {
    for (const [id, { failures }] of this.#states) {
      if (now - (failures.at(-1) ?? 0) < PAUSE_MAX_MS) return
      this.#states.delete(id)
    }
  }
}

function startQuietPeriod({ pauseMs }: FlapState, now: number): FlapState {
  return {
    failures: [now],
    quietUntil: now + pauseMs,
    pauseMs: Math.min(PAUSE_MAX_MS, 2 * pauseMs),
  }
}
