import { millis, type Millis } from '../../kernel/brand.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import type { EngineClock } from '../ports.ts'

/** One wall-clock timer per instance, for events such as the end of an override. */
export class InstanceTimers implements Disposable {
  readonly #clock: Pick<EngineClock, 'wall' | 'after'>
  readonly #onDue: (ref: ServiceRef, key: InstanceKey) => void
  readonly #timers = new Map<string, { readonly at: Millis; readonly timer: Disposable }>()

  constructor(
    clock: Pick<EngineClock, 'wall' | 'after'>,
    onDue: (ref: ServiceRef, key: InstanceKey) => void,
  ) {
    this.#clock = clock
    this.#onDue = onDue
  }

  /** The number of pending timers. */
  get size(): number {
    return this.#timers.size
  }

  /** Sets an instance's timer, or cancels it if `at` is undefined. */
  set(ref: ServiceRef, key: InstanceKey, at: Millis | undefined): void {
    if (at === undefined && this.#timers.size === 0) return
    const id = `${serviceId(ref)}\n${key}`
    const existing = this.#timers.get(id)
    if (existing?.at === at) return
    existing?.timer[Symbol.dispose]()
    this.#timers.delete(id)
    if (at === undefined) return
    const delay = millis(Math.max(0, at - this.#clock.wall()))
    const timer = this.#clock.after(delay, () => {
      this.#timers.delete(id)
      this.#onDue(ref, key)
    })
    this.#timers.set(id, { at, timer })
  }

  [Symbol.dispose](): void {
    for (const { timer } of this.#timers.values()) timer[Symbol.dispose]()
    this.#timers.clear()
  }
}
