import { millis } from '../../src/kernel/brand.ts'
import type { EphemeralStore } from '../../src/engine/ports.ts'
import type { SimClock } from './clock.ts'

/** Maximum delay before a change reaches the simulated disk. */
export const LATE_MS = 1000

/**
 * Simulated ephemeral store of one member. Pass `saved`, its disk, to the member's next process.
 */
export class SimEphemeralStore implements EphemeralStore {
  readonly saved: Map<string, string>
  readonly #clock: SimClock
  readonly #pending = new Map<string, (() => string) | undefined>()

  constructor(clock: SimClock, saved: Map<string, string> = new Map()) {
    this.#clock = clock
    this.saved = saved
  }

  load(take: (page: ReadonlyMap<string, string>) => void): Promise<void> {
    if (this.saved.size > 0) take(new Map(this.saved))
    return Promise.resolve()
  }

  put(key: string, encode: (() => string) | undefined): void {
    if (this.#pending.size === 0) this.#clock.after(millis(LATE_MS), () => this.#write())
    this.#pending.set(key, encode)
  }

  async flush(): Promise<void> {
    this.#write()
  }

  /** The process was killed: what was not yet written is lost. */
  crash(): void {
    this.#pending.clear()
  }

  #write(): void {
    for (const [key, encode] of this.#pending) {
      if (encode === undefined) this.saved.delete(key)
      else this.saved.set(key, encode())
    }
    this.#pending.clear()
  }
}
