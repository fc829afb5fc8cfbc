import type { Millis } from '../../kernel/brand.ts'
import type { Rng } from '../../kernel/rng.ts'
import { thresholdsOf, type HealthCheck } from './check.ts'

/** Lower bound of the random delay before each health check. */
const PERIOD_MIN_MS = 2_000
const PERIOD_MAX_MS = 7_000
/** Urgent checks are spread over this time, so that a large service causes no burst. */
const URGENT_PERIOD_MS = 1_000
/** Minimum number of initial checks that run at the default period if the interval is longer. */
const INITIAL_CHECKS = 3

/** Width of a timer wheel slot. Database checks run at most this late. */
const SLOT_MS = 20
/**
 * TCP and HTTP checks use only every fifth slot, and so run up to 100 ms late. Larger batches need
 * fewer wake-ups, which are a large part of the cost of such checks.
 */
const COARSE_SLOTS = 5
/** Number of timer wheel slots. 512 × 20 ms = 10 s. Later checks are requeued each rotation. */
const SLOTS = 512

/** A target of periodic health checks. */
export interface ScheduledProbe {
  readonly check: HealthCheck
  dueAt: number
  /** The slot of the timer wheel in which the target waits. Its entries elsewhere are outdated. */
  slot: number | undefined
  /** True once checks have stopped. The timer wheel discards the entry lazily. */
  isCancelled: boolean
}

/**
 * Returns a random delay until the next check. The jitter keeps checks from staying synchronized.
 */
export function randomCheckPeriod(rng: Rng): number {
  return PERIOD_MIN_MS + Math.floor(rng.f64() * (PERIOD_MAX_MS - PERIOD_MIN_MS + 1))
}

/** Returns the delay before a first check. Changed settings or a doubted failure make it urgent. */
export function firstCheckDelay(check: HealthCheck, isUrgent: boolean, rng: Rng): number {
  if (check.reportsRole === true) return 0
  if (isUrgent) return rng.f64() * URGENT_PERIOD_MS
  if (check.intervalMs === undefined) return randomCheckPeriod(rng)
  return rng.f64() * Math.min(check.intervalMs, PERIOD_MAX_MS)
}

/**
 * Returns the delay after the `count`th check that this member ran. The initial checks use the
 * default period if it is shorter than the interval. A new owner thus has reliable results soon,
 * and checks that started together drift apart.
 */
export function nextCheckDelay(check: HealthCheck, count: number, rng: Rng): number {
  const { intervalMs, reportsRole } = check
  if (intervalMs === undefined) return randomCheckPeriod(rng)
  const { rise, fall } = thresholdsOf(check)
  const isInitial = reportsRole !== true && count < Math.max(INITIAL_CHECKS, rise, fall)
  return isInitial ? Math.min(intervalMs, randomCheckPeriod(rng)) : intervalMs
}

/**
 * Works like `nextCheckDelay`, for an instance whose failure is in doubt. The quick checks are
 * limited in number, because checks that cannot run decide nothing.
 */
export function recheckDelay(check: HealthCheck, count: number, rng: Rng): number {
  const { rise, fall } = thresholdsOf(check)
  const usualMs = nextCheckDelay(check, count, rng)
  return count < rise + fall ? Math.min(usualMs, URGENT_PERIOD_MS) : usualMs
}

/** Returns how often a member tests whether it must take over a check from a peer. */
export function takeoverPollMs({ intervalMs = Infinity }: HealthCheck): number {
  return Math.min(PERIOD_MIN_MS, intervalMs / 2)
}

/** A timer wheel for health checks, which needs one timer in total instead of one per check. */
export class ProbeSchedule<Target extends ScheduledProbe> {
  readonly #slots: Target[][] = Array.from({ length: SLOTS }, () => [])
  /**
   * The timer wheel slot being processed, as monotonic time divided by `SLOT_MS`. It does not wrap
   * around.
   */
  #cursor: number
  #size = 0

  constructor(now: Millis) {
    this.#cursor = slotOf(now)
  }

  /** Schedules or moves a check. With `isAwaited`, it takes the first possible slot. */
  addAt(target: Target, dueAt: number, isAwaited: boolean = false): void {
    target.dueAt = dueAt
    this.#size++
    // Never use an already drained slot, or one a full rotation ahead.
    const earliest = Math.max(slotOf(target.dueAt) + 1, this.#cursor + 1)
    const step = !isAwaited && isCoarse(target.check) ? COARSE_SLOTS : 1
    const slot = Math.ceil(earliest / step) * step
    target.slot = Math.min(slot, this.#cursor + SLOTS - 1) % SLOTS
    this.#slots[target.slot]?.push(target)
  }

  /** Removes and returns the due targets. */
  takeDue(now: Millis): readonly Target[] {
    const due: Target[] = []
    const last = slotOf(now)
    // After a long pause, one rotation of the wheel covers all targets.
    this.#cursor = Math.max(this.#cursor, last - SLOTS + 1)
    while (this.#cursor <= last) {
      const batch = this.#slots[this.#cursor % SLOTS]?.splice(0) ?? []
      this.#size -= batch.length
      for (const target of batch) {
        if (target.isCancelled || target.slot !== this.#cursor % SLOTS) continue
        target.slot = undefined
        if (target.dueAt > now) this.addAt(target, target.dueAt)
        else due.push(target)
      }
      if (this.#cursor === last) return due
      this.#cursor++
    }
    return due
  }

  /** Returns when `takeDue` should next be called, or undefined if nothing is scheduled. */
  nextDueAt(now: Millis): number | undefined {
    if (this.#size === 0) return undefined
    let slot = this.#cursor
    while (this.#slots[slot % SLOTS]?.length === 0) slot++
    return Math.max(slot * SLOT_MS, now + 1)
  }
}

function isCoarse({ checker: { type }, reportsRole }: HealthCheck): boolean {
  return reportsRole !== true && (type === 'TCP' || type === 'HTTP')
}

function slotOf(at: number): number {
  return Math.floor(at / SLOT_MS)
}
