import type { WriteSize } from '../../core/cluster/raft-status.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Etcd } from './client.ts'
import { isEtcdFull, isEtcdRefusal } from './errors.ts'
import { writeKey } from './keys.ts'
import { TXN } from './proto/kv.ts'

/** Writes also time out during an election, which is over sooner. */
const STALLED_MS = 5_000
/** Timeouts that are further apart do not begin a stall. */
const GAP_MS = 15_000
const PROBE_PAUSE_MS = millis(1_000)
/** A write with more characters may not fit in one packet, so it can fail while others pass. */
const SMALL_LENGTH_MAX = 500
/** More than a jumbo frame holds. */
const LARGE_PROBE_LENGTH = 10_000

interface TimeoutSeries {
  readonly first: number
  readonly last: number
}

/**
 * Tells whether this member's writes keep timing out, or are refused. A connection to an etcd with
 * a leader shows neither: heartbeats pass a path that drops large packets, and an open watch
 * outlives its login.
 */
export class WriteMonitor implements Disposable {
  readonly #client: Pick<Etcd, 'call'>
  readonly #clock: Pick<EngineClock, 'now' | 'after'>
  readonly #member: string
  /** The times of the timeouts since a write of that size last succeeded. */
  readonly #timeouts = new Map<WriteSize, TimeoutSeries>()
  #nextProbe: Disposable | undefined
  /** The number of filler characters in the next probe. */
  #padding = 0
  #isRefused = false
  #isDisposed = false

  constructor(
    client: Pick<Etcd, 'call'>,
    clock: Pick<EngineClock, 'now' | 'after'>,
    member: string,
  ) {
    this.#client = client
    this.#clock = clock
    this.#member = member
  }

  get isStalled(): boolean {
    return this.#timeouts.values().some(isLasting)
  }

  /** True if etcd has refused this member's user, and no write has succeeded since. */
  get isRefused(): boolean {
    return this.#isRefused
  }

  /** Records the outcome of a write of `length` characters, and passes that outcome on. */
  async observe<T>(length: number, write: Promise<T>): Promise<T> {
    const size = length > SMALL_LENGTH_MAX ? 'large' : 'small'
    try {
      const outcome = await write
      this.#timeouts.delete(size)
      this.#timeouts.delete('small')
      this.#isRefused = false
      return outcome
    } catch (error) {
      if (isUnanswered(error)) this.#recordTimeout(size)
      if (isEtcdRefusal(error)) {
        this.#isRefused = true
        this.probe()
      }
      throw error
    }
  }

  /**
   * Sends a write without effect, and then small ones until etcd responds, so that the state stays
   * known while no client writes. A large write that is lost blocks the writes behind it.
   */
  probe(size: WriteSize = 'small'): void {
    if (this.#isDisposed) return
    if (size === 'large') this.#padding = LARGE_PROBE_LENGTH
    this.#nextProbe ??= this.#clock.after(PROBE_PAUSE_MS, () => void this.#sendProbe())
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#nextProbe?.[Symbol.dispose]()
  }

  #recordTimeout(size: WriteSize): void {
    const now = this.#clock.now()
    const series = this.#timeouts.get(size)
    const continues = series !== undefined && (isLasting(series) || now - series.last < GAP_MS)
    const first = continues ? series.first : now
    this.#timeouts.set(size, { first, last: now })
    this.probe()
  }

  async #sendProbe(): Promise<void> {
    // Deleting an absent key needs a quorum, but creates no revision.
    const key = writeKey(this.#member, 'probe')
    const value = '.'.repeat(this.#padding)
    const request = { compare: [{ key, value }], success: [], failure: [{ delete: key }] }
    this.#padding = 0
    let mustRepeat = false
    try {
      await this.observe(value.length, this.#client.call(TXN, request))
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      mustRepeat = isUnanswered(error) || error.code === 'unavailable'
    }
    this.#nextProbe = undefined
    if (mustRepeat || this.#isRefused || this.#padding > 0) this.probe()
  }
}

function isLasting({ first, last }: TimeoutSeries): boolean {
  return last - first >= STALLED_MS
}

function isUnanswered(error: unknown): boolean {
  return error instanceof CairnError && error.code === 'timeout' && !isEtcdFull(error)
}
