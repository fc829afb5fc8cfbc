import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import { yieldToEventLoop } from './time-slicer.ts'

/** Items examined per event-loop tick, which takes 0.5 ms typically and 3 ms at worst. */
const SLICE = 1_000

/** Maximum number of queued scans. */
interface ScanLimits {
  readonly total: number
  readonly perClient: number
}

/** Runs full scans one at a time, yielding to the event loop between slices. */
export class ScanQueue {
  readonly #clock: Pick<EngineClock, 'after'>
  readonly #limits: ScanLimits
  #last: Promise<unknown> = Promise.resolve()
  /** Number of queued scans per client. */
  readonly #waiting = new Map<string, number>()
  #size = 0

  constructor(
    clock: Pick<EngineClock, 'after'>,
    limits: ScanLimits = { total: 100, perClient: 10 },
  ) {
    this.#clock = clock
    this.#limits = limits
  }

  /** Queues a scan and returns the matching items in order. */
  filter<T>(
    client: string,
    all: Iterable<T>,
    predicate: (item: T) => boolean,
  ): Promise<readonly T[]> {
    return this.enqueue(client, () => this.#scan(all, predicate))
  }

  /** Queues an arbitrary scan. Throws `overloaded` if too many are waiting. */
  async enqueue<T>(client: string, scan: () => Promise<T>): Promise<T> {
    const waiting = this.#waiting.get(client) ?? 0
    const { total, perClient } = this.#limits
    if (waiting >= perClient) throw tooMany(`${perClient} searches from this client`)
    if (this.#size >= total) throw tooMany(`${total} searches`)
    this.#count(client, 1)
    const result = this.#last.then(scan)
    this.#last = result.finally(() => this.#count(client, -1)).catch(() => undefined)
    return result
  }

  #count(client: string, change: 1 | -1): void {
    this.#size += change
    const waiting = (this.#waiting.get(client) ?? 0) + change
    if (waiting > 0) this.#waiting.set(client, waiting)
    else this.#waiting.delete(client)
  }

  /** Yields to the event loop. */
  pause(): Promise<void> {
    return yieldToEventLoop(this.#clock)
  }

  async #scan<T>(all: Iterable<T>, predicate: (item: T) => boolean): Promise<readonly T[]> {
    const result: T[] = []
    let seen = 0
    for (const item of all) {
      if (predicate(item)) result.push(item)
      if (++seen % SLICE === 0) await this.pause()
    }
    return result
  }
}

function tooMany(what: string): CairnError {
  return new CairnError('overloaded', `${what} are already queued: try again`)
}
