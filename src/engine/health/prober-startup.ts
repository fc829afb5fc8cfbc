import type { HealthCheck } from '../../core/health/check.ts'
import type { EnginePorts } from '../ports.ts'

/** Maximum wait for the prober to start a thread and load a driver. */
export const PREPARE_MAX_MS = 10_000

/**
 * Holds back the first scheduled checks of each type while the prober starts a thread and loads a
 * driver. The prober would take that delay for overload, and skip the checks.
 */
export class ProberStartup {
  readonly #deps: Pick<EnginePorts, 'clock' | 'prober'>
  /** The time until which checks of a type wait, or 0 once the prober is ready. */
  readonly #deadlines = new Map<HealthCheck['checker']['type'], number>()

  constructor(deps: Pick<EnginePorts, 'clock' | 'prober'>) {
    this.#deps = deps
  }

  /** Returns true if the check can run. The first call for a type prepares the prober. */
  isReadyFor(check: HealthCheck): boolean {
    const { clock, prober } = this.#deps
    const { type } = check.checker
    const deadline = this.#deadlines.get(type)
    if (deadline !== undefined) return deadline === 0 || clock.now() >= deadline
    const preparation = prober.prepare?.(check)
    this.#deadlines.set(type, preparation === undefined ? 0 : clock.now() + PREPARE_MAX_MS)
    void preparation?.then(() => this.#deadlines.set(type, 0))
    return preparation === undefined
  }
}
