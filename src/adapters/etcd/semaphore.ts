import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../../engine/ports.ts'

/**
 * Maximum concurrent etcd calls. More would not add throughput and would push calls past their
 * deadline.
 */
const PERMITS = 64
/** Maximum wait for a permit. A call that waits longer is rejected before it has any effect. */
const WAIT_MS = millis(5_000)

/** Limits the number of concurrent calls, queueing the rest in FIFO order. */
export class Semaphore {
  readonly #clock: Pick<EngineClock, 'after'>
  #free = PERMITS
  readonly #waiting: (() => void)[] = []

  constructor(clock: Pick<EngineClock, 'after'>) {
    this.#clock = clock
  }

  async run<T>(call: () => Promise<T>): Promise<T> {
    await this.#acquire()
    try {
      return await call()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free++
      else next()
    }
  }

  async #acquire(): Promise<void> {
    if (this.#free > 0) {
      this.#free--
      return
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const timer = this.#clock.after(WAIT_MS, () => {
      this.#waiting.splice(this.#waiting.indexOf(grant), 1)
      reject(new CairnError('overloaded', 'too many writes are waiting for etcd: try again later'))
    })
    const grant = (): void => {
      timer[Symbol.dispose]()
      resolve()
    }
    this.#waiting.push(grant)
    await promise
  }
}
