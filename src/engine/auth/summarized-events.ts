import { millis } from '../../kernel/brand.ts'
import type { EngineClock, LogFields } from '../ports.ts'

/** Events with the same fields are logged at most once in this period. */
const PERIOD_MS = millis(60_000)
/** Maximum number of different events logged separately. The rest share one log line. */
const KINDS_MAX = 100

/**
 * Logs events that any client can cause, at a bounded rate. The first of its kind is logged
 * immediately, later ones as periodic counts.
 */
export class SummarizedEvents implements Disposable {
  readonly #clock: Pick<EngineClock, 'after'>
  readonly #log: (fields: LogFields) => void
  /** `count` is the number of events since the last log line. */
  readonly #kinds = new Map<string, { readonly fields: LogFields; count: number }>()
  #overflowCount = 0
  #timer: Disposable | undefined

  constructor(clock: Pick<EngineClock, 'after'>, log: (fields: LogFields) => void) {
    this.#clock = clock
    this.#log = log
  }

  record(fields: LogFields & { readonly account: string; readonly client: string }): void {
    this.#timer ??= this.#clock.after(PERIOD_MS, () => this.#logSummary())
    const key = Object.values(fields).join('\n')
    const existing = this.#kinds.get(key)
    if (existing !== undefined) existing.count++
    else if (this.#kinds.size >= KINDS_MAX) this.#overflowCount++
    else {
      this.#kinds.set(key, { fields, count: 0 })
      this.#log({ ...fields, count: 1 })
    }
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }

  #logSummary(): void {
    this.#timer = undefined
    for (const [key, kind] of this.#kinds) {
      if (kind.count === 0) this.#kinds.delete(key)
      else this.#log({ ...kind.fields, count: kind.count })
      kind.count = 0
    }
    if (this.#overflowCount > 0)
      this.#log({ account: '', client: 'others', count: this.#overflowCount })
    this.#overflowCount = 0
    if (this.#kinds.size > 0) this.#timer = this.#clock.after(PERIOD_MS, () => this.#logSummary())
  }
}
