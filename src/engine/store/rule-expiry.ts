import { millis, type Millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'
import type { MaybePromise } from './store-client.ts'

const SWEEP_MS = millis(5_000)

interface RuleTerm {
  readonly at: Millis
  readonly until: Millis
}

/** Deletes expired rules from the store. Every member tries, and all but the first find nothing. */
export class RuleExpiry implements Disposable {
  readonly #clock: Pick<EngineClock, 'every'>
  readonly #expiryClock: ExpiryClock
  readonly #records = new Map<string, readonly [readonly RuleTerm[], () => MaybePromise<unknown>]>()
  #timer: Disposable | undefined
  #isSweeping = false

  constructor(clock: Pick<EngineClock, 'every'>, expiryClock: ExpiryClock) {
    this.#clock = clock
    this.#expiryClock = expiryClock
  }

  isLive({ at, until }: RuleTerm): boolean {
    return until > this.#expiryClock.now(at)
  }

  /** Sets the rules of a store key. `prune` is called for as long as one of them has expired. */
  track(
    key: string,
    rules: readonly RuleTerm[] | undefined,
    prune: () => MaybePromise<unknown>,
  ): void {
    if (rules === undefined) return void this.#records.delete(key)
    this.#records.set(key, [rules, prune])
    this.#timer ??= this.#clock.every(SWEEP_MS, () => void this.#sweep())
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
    this.#records.clear()
  }

  async #sweep(): Promise<void> {
    if (this.#isSweeping) return
    this.#isSweeping = true
    try {
      for (const [rules, prune] of this.#records.values()) {
        if (!rules.every((rule) => this.isLive(rule))) await prune()
      }
    } catch (error) {
      // Without a quorum, the next sweep retries.
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isSweeping = false
    }
  }
}
