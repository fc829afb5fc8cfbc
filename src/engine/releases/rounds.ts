import { millis } from '../../kernel/brand.ts'
import { ignore } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'

/**
 * The rounds of trials that a release has begun. A round with a hanging check outlasts the next.
 */
export class Rounds {
  readonly #clock: Pick<EngineClock, 'now' | 'after'>
  readonly #running = new Set<Promise<void>>()

  constructor(clock: Pick<EngineClock, 'now' | 'after'>) {
    this.#clock = clock
  }

  add(round: Promise<void>): void {
    this.#running.add(round)
    // A round that fails stays in the set, so that the next wait throws its error.
    round.then(() => this.#running.delete(round), ignore)
  }

  /** Waits until a round has ended, but at most until the time `limit`. */
  whenOneEnds(limit: number): Promise<void> {
    return this.#race([...this.#running], limit)
  }

  /** Waits until all rounds have ended, but at most until the time `limit`. */
  whenAllEnd(limit: number): Promise<void> {
    return this.#race([Promise.all(this.#running)], limit)
  }

  async #race(events: readonly Promise<unknown>[], limit: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    using _ = this.#clock.after(millis(Math.max(0, Math.ceil(limit - this.#clock.now()))), resolve)
    await Promise.race([promise, ...events])
  }
}
