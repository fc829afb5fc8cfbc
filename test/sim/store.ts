import { CairnError } from '../../src/kernel/errors.ts'
import { millis } from '../../src/kernel/brand.ts'
import {
  ABSENT,
  storeId,
  type Revision,
  type StoreId,
  type WriteId,
} from '../../src/core/store/ids.ts'
import type { StoreChangeEvent, StoreEntry, StorePage } from '../../src/core/store/events.ts'
import { nextRevision, RecentStoreChanges } from '../../src/core/store/recent-changes.ts'
import { checkWrite, type KeyRange, type StoreWrite } from '../../src/core/store/write.ts'
import type { DurableStore } from '../../src/engine/ports.ts'
import type { SimRandom } from './random.ts'
import { pageOf } from '../engine/memory-store.ts'
import type { SimClock } from './clock.ts'
import { StoreWatcher } from './store-watcher.ts'

type Outcome = { readonly revision: Revision } | 'conflict'

/** Store faults. Probabilities are per write and may be changed during a run. */
export interface StoreFaults {
  /** Probability that a write is rejected without effect. */
  unavailable: number
  /** Probability that the response is lost. Half of these writes are applied, some only later. */
  unknown: number
  /** Maximum latency of a response or a change notification. */
  delayMs: number
}

/** Maximum delay before a write whose response was lost is applied. */
const LATE_MS = 5000

/**
 * The durable store shared by all simulated members. `link()` returns one member's client. Its data
 * survives the members.
 */
export class SimStore {
  readonly faults: StoreFaults = { unavailable: 0, unknown: 0, delayMs: 2 }
  readonly entries: Map<string, StoreEntry> = new Map()
  readonly clock: SimClock
  /** Called for every applied write, before the writing member is notified. */
  onMade: (id: WriteId, change: StoreChangeEvent) => void = () => {}
  /** Writes that returned a conflict. A delayed attempt of the same write must conflict too. */
  readonly #conflicts = new Set<WriteId>()
  readonly #chance: SimRandom
  readonly #followers = new Set<StoreWatcher>()
  #id: StoreId = storeId('sim-1')
  #recent = new RecentStoreChanges(ABSENT)
  #isUp = true

  constructor(clock: SimClock, chance: SimRandom) {
    this.clock = clock
    this.#chance = chance
  }

  get id(): StoreId {
    return this.#id
  }

  get revision(): Revision {
    return this.#recent.last
  }

  get isUp(): boolean {
    return this.#isUp
  }

  link(): DurableStore {
    return {
      commit: async (write) => this.#answer(write),
      read: async (range) => this.#read(range),
      watch: (from, take, scope = 'all') => {
        const follower = new StoreWatcher(this, from, take, scope)
        this.#followers.add(follower)
        follower.wake()
        return {
          [Symbol.dispose]: () => {
            follower.stop()
            this.#followers.delete(follower)
          },
        }
      },
    }
  }

  /** `DurableStore.latestRevision`, for the links of members that share this store. */
  async latestRevision(): Promise<Revision> {
    await this.#pass(this.drawDelay())
    if (!this.#isUp || this.#chance.coin(this.faults.unavailable)) throw down()
    const { revision } = this
    await this.#pass(this.drawDelay())
    return revision
  }

  /** Sets availability. While down, the store rejects writes and sends no events. */
  setUp(isUp: boolean): void {
    this.#isUp = isUp
    this.#wakeAll()
  }

  /** Drops the change history, so a lagging watcher must resynchronize. */
  compact(): void {
    this.#recent.clear()
  }

  /** Forces all watchers to resynchronize, as after a long disconnection. */
  startOver(): void {
    for (const follower of this.#followers) follower.startOver()
  }

  /** Restores a backup, with a new store ID and a possibly lower revision. */
  restore(entries: Iterable<StoreEntry>, revision: Revision): void {
    this.#id = storeId(`${this.#id}+`)
    this.entries.clear()
    for (const entry of entries) this.entries.set(entry.key, entry)
    this.#recent = new RecentStoreChanges(revision)
    this.#wakeAll()
  }

  changesAfter(revision: Revision): readonly StoreChangeEvent[] | undefined {
    return this.#recent.after(revision)
  }

  drawDelay(): number {
    return this.#chance.between(0, this.faults.delayMs)
  }

  async #read(range: KeyRange): Promise<StorePage> {
    await this.#pass(this.drawDelay())
    if (!this.#isUp || this.#chance.coin(this.faults.unavailable)) throw down()
    return pageOf(this.entries.values(), range)
  }

  async #answer(write: StoreWrite): Promise<Outcome> {
    checkWrite(write)
    await this.#pass(this.drawDelay())
    if (!this.#isUp || this.#chance.coin(this.faults.unavailable)) throw down()
    if (this.#chance.coin(this.faults.unknown)) return this.#loseAnswer(write)
    const outcome = this.#apply(write)
    await this.#pass(this.drawDelay())
    return outcome
  }

  async #loseAnswer(write: StoreWrite): Promise<never> {
    if (this.#chance.coin(0.5)) {
      const id = this.#id
      const lateMs = this.#chance.coin(0.5) ? 0 : this.#chance.between(1, LATE_MS)
      this.clock.after(millis(lateMs), () => {
        if (this.#id === id) this.#apply(write)
      })
    }
    await this.#pass(this.drawDelay() + 1)
    throw new CairnError(
      'timeout',
      'the durable store did not respond: the write may have been applied',
    )
  }

  #apply(write: StoreWrite): Outcome {
    const before = this.#recent.revisionOf(write.id)
    if (before !== undefined) return { revision: before }
    const holds = write.expect.every(
      ({ key, revision }) => (this.entries.get(key)?.revision ?? ABSENT) === revision,
    )
    if (!holds || this.#conflicts.has(write.id)) {
      this.#conflicts.add(write.id)
      return 'conflict'
    }
    const revision = nextRevision(this.revision)
    for (const { key, value } of write.changes) {
      if (value === undefined) this.entries.delete(key)
      else this.entries.set(key, { key, value, revision })
    }
    const change: StoreChangeEvent = { kind: 'change', revision, changes: write.changes }
    this.#recent.add(write.id, change)
    this.onMade(write.id, change)
    this.#wakeAll()
    return { revision }
  }

  #wakeAll(): void {
    for (const follower of this.#followers) follower.wake()
  }

  async #pass(ms: number): Promise<void> {
    if (ms === 0) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.clock.after(millis(ms), resolve)
    await promise
  }
}

function down(): CairnError {
  return new CairnError('unavailable', 'the durable store is unavailable')
}
