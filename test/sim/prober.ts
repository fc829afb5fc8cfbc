import { PASSED, type HealthCheck, type ProbeResult } from '../../src/core/health/check.ts'
import { millis } from '../../src/kernel/brand.ts'
import type { ProbeAttempt, EngineClock, Prober } from '../../src/engine/ports.ts'
import type { SimTime } from './model.ts'

/** The simulated result of a health check and its latency. `never` means no response. */
export interface ProbeBehavior {
  readonly afterMs: number | 'never'
  readonly finding: ProbeResult
}

export const HEALTHY_TARGET: ProbeBehavior = { afterMs: 1, finding: PASSED }
export const REFUSED: ProbeBehavior = {
  afterMs: 1,
  finding: { outcome: 'failed', error: 'refused' },
}
export const LOST: ProbeBehavior = {
  afterMs: 'never',
  finding: { outcome: 'silent', error: 'timeout' },
}

/** Simulated health check results by `ip:port`. Targets are healthy by default. */
export class SimTargets {
  readonly #found = new Map<string, { readonly found: ProbeBehavior; readonly since: SimTime }>()

  /** When a target was last unresponsive. */
  #silentAt = Number.NEGATIVE_INFINITY

  set(
    what: string,
    found: ProbeBehavior,
    since: SimTime = { now: 0, stalledMs: 0, stalls: 0 },
  ): void {
    if (this.#silent > 0) this.#silentAt = since.now
    this.#found.set(what, { found, since })
  }

  /** Returns the ms since any target was last unresponsive. */
  silentSince(now: number): number {
    return this.#silent > 0 ? 0 : now - this.#silentAt
  }

  get #silent(): number {
    return [...this.#found.values()].filter(({ found }) => found === LOST).length
  }

  get(what: string): ProbeBehavior {
    return this.#found.get(what)?.found ?? HEALTHY_TARGET
  }

  /** Returns when the target last changed, or undefined if it has always been healthy. */
  changedAt(what: string): SimTime | undefined {
    return this.#found.get(what)?.since
  }
}

/** A prober that returns the results configured in `SimTargets`. */
export class SimProber implements Prober {
  readonly #clock: Pick<EngineClock, 'now' | 'after'>
  readonly targets: SimTargets
  /** Log of all probes. */
  readonly checked: { readonly at: number; readonly what: string }[] = []

  constructor(clock: Pick<EngineClock, 'now' | 'after'>, targets: SimTargets = new SimTargets()) {
    this.#clock = clock
    this.targets = targets
  }

  probe({ ip, port }: HealthCheck, hear: (finding: ProbeResult) => void): ProbeAttempt {
    const what = `${ip}:${port}`
    this.checked.push({ at: this.#clock.now(), what })
    const { afterMs, finding } = this.targets.get(what)
    const waits =
      afterMs === 'never' ? undefined : this.#clock.after(millis(afterMs), () => hear(finding))
    return {
      abort() {
        waits?.[Symbol.dispose]()
        return afterMs === 'never' ? finding : LOST.finding
      },
    }
  }
}
