import { millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'
import type { CheckRunner } from './check-runner.ts'
import type { ProbeTarget } from './check-targets.ts'

const INTERVAL_MS = millis(1_000)

type Runner = Pick<CheckRunner, 'canDecide' | 'request'>

/** Requests a check every second for an unhealthy instance that is about to get traffic. */
export class HurriedChecks implements Disposable {
  readonly #clock: Pick<EngineClock, 'after'>
  readonly #runner: Runner
  /** The timer of each target's next request. */
  readonly #timers = new Map<ProbeTarget, Disposable>()

  constructor(clock: Pick<EngineClock, 'after'>, runner: Runner) {
    this.#clock = clock
    this.#runner = runner
  }

  has(target: ProbeTarget): boolean {
    return this.#timers.has(target)
  }

  /**
   * Requests a check now, and up to `repeats` more until the target is healthy. This replaces an
   * earlier series, and does nothing unless this member decides the target's health.
   */
  start(target: ProbeTarget, repeats: number): void {
    this.#timers.get(target)?.[Symbol.dispose]()
    this.#timers.delete(target)
    if (!this.#runner.canDecide(target)) return
    this.#runner.request(target, { reason: 'release' })
    if (repeats === 0) return
    const timer = this.#clock.after(INTERVAL_MS, () => {
      if (target.isHealthy) this.#timers.delete(target)
      else this.start(target, repeats - 1)
    })
    this.#timers.set(target, timer)
  }

  [Symbol.dispose](): void {
    for (const timer of this.#timers.values()) timer[Symbol.dispose]()
  }
}
