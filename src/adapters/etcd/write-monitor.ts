import type { EngineClock } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Etcd } from './client.ts'
import { isEtcdFull } from './errors.ts'
import { writeKey } from './keys.ts'
import { TXN } from './proto/kv.ts'

/** Writes also time out during an election, which is over sooner. */
const STALLED_MS = 5_000
/** Timeouts that are further apart do not belong to one series. */
const GAP_MS = 15_000
const PROBE_PAUSE_MS = millis(1_000)
/** A write with more characters may not fit in one packet, so it can fail while others pass. */
const SMALL_LENGTH_MAX = 500

type WriteSize = 'small' | 'large'

/**
 * Tells whether this member's writes keep timing out. A connection to an etcd with a leader does
 * not show that, because heartbeats pass a path that drops large packets.
 */
export class WriteMonitor implements Disposable {
  readonly #client: Pick<Etcd, 'call'>
  readonly #clock: Pick<EngineClock, 'now' | 'after'>
  readonly #member: string
  /** The times of the timeouts since a write of that size last succeeded. */
  readonly #timeouts = new Map<WriteSize, { readonly first: number; readonly last: number }>()
  #nextProbe: Disposable | undefined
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
    const now = this.#clock.now()
    return this.#timeouts
      .values()
      .some(({ first, last }) => last - first >= STALLED_MS && now - last < GAP_MS)
  }

  /** Records the outcome of a write of `length` characters, and passes that outcome on. */
  async observe<T>(length: number, write: Promise<T>): Promise<T> {
    const size = length > SMALL_LENGTH_MAX ? 'large' : 'small'
    try {
      const outcome = await write
      this.#timeouts.delete(size)
      this.#timeouts.delete('small')
      return outcome
    } catch (error) {
      if (isUnanswered(error)) this.#recordTimeout(size)
      throw error
    }
  }

  /**
   * Repeats a write without effect until etcd responds, so that a stall stays known while no client
   * writes. The write is small, because a lost large one blocks the writes behind it.
   */
  probe(): void {
    if (this.#isDisposed) return
    this.#nextProbe ??= this.#clock.after(PROBE_PAUSE_MS, () => void this.#sendProbe())
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#nextProbe?.[Symbol.dispose]()
  }

  #recordTimeout(size: WriteSize): void {
    const now = this.#clock.now()
    const series = this.#timeouts.get(size)
    const first = series !== undefined && now - series.last < GAP_MS ? series.first : now
    this.#timeouts.set(size, { first, last: now })
    this.probe()
  }

  async #sendProbe(): Promise<void> {
    // Deleting an absent key needs a quorum, but creates no revision.
    const success = [{ delete: writeKey(this.#member, 'probe') }]
    let mustRepeat = false
    try {
      await this.observe(0, this.#client.call(TXN, { compare: [], success, failure: [] }))
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      mustRepeat = isUnanswered(error) || error.code === 'unavailable'
    }
    this.#nextProbe = undefined
    if (mustRepeat) this.probe()
  }
}

function isUnanswered(error: unknown): boolean {
  return error instanceof CairnError && error.code === 'timeout' && !isEtcdFull(error)
}
