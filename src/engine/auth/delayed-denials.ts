import { CairnError, type ErrorCode } from '../../kernel/errors.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'
import { TimeSlicer } from '../time/time-slicer.ts'

/** Maximum number of delayed denials rechecked per event-loop iteration. */
const RECHECKS_MAX = 100

/** Error for a request that lacks a permission, which may still be granted later. */
export class AccessDeniedError extends CairnError {
  /** Returns true if the denied request would be allowed now. */
  readonly isAllowedNow: () => boolean

  constructor(code: ErrorCode, message: string, isAllowedNow: () => boolean) {
    super(code, message)
    this.isAllowedNow = isAllowedNow
  }
}

interface PendingDenial {
  readonly isAllowedNow: () => boolean
  readonly end: (isAllowed: boolean) => void
}

/**
 * Delays the responses to denied requests. A request is released early if it gains the permission
 * meanwhile.
 */
export class DelayedDenials {
  readonly #clock: Pick<EngineClock, 'after'>
  readonly #waiting = new Set<PendingDenial>()
  /** Waiting requests that have not been rechecked since permissions last changed. */
  #unchecked = new Set<PendingDenial>()
  readonly #slices: TimeSlicer

  constructor(clock: Pick<EngineClock, 'after'>) {
    this.#clock = clock
    this.#slices = new TimeSlicer(clock, () => this.#recheckBatch())
  }

  /** Calls `end` once, with true as soon as the request is permitted or with false after `ms`. */
  wait(error: unknown, ms: Millis, end: (isAllowed: boolean) => void): Disposable {
    const timer = this.#clock.after(ms, () => pending.end(false))
    const remove = (): void => {
      timer[Symbol.dispose]()
      this.#waiting.delete(pending)
      this.#unchecked.delete(pending)
    }
    const pending = {
      isAllowedNow: error instanceof AccessDeniedError ? error.isAllowedNow : () => false,
      end: (isAllowed: boolean) => {
        remove()
        end(isAllowed)
      },
    }
    this.#waiting.add(pending)
    return { [Symbol.dispose]: remove }
  }

  /** Schedules a recheck of all waiting requests after permissions have changed. */
  recheck(): void {
    if (this.#waiting.size === 0) return
    this.#unchecked = new Set(this.#waiting)
    this.#slices.schedule()
  }

  /** Rechecks one batch of waiting requests. Returns true if more remain. */
  #recheckBatch(): boolean {
    for (const pending of this.#unchecked.values().take(RECHECKS_MAX)) {
      this.#unchecked.delete(pending)
      if (pending.isAllowedNow()) pending.end(true)
    }
    return this.#unchecked.size > 0
  }
}
