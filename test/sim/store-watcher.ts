import { millis } from '../../src/kernel/brand.ts'
import type { Revision } from '../../src/core/store/ids.ts'
import type { StorePosition, SyncScope, StoreEvent } from '../../src/core/store/events.ts'
import { isArchived } from '../../src/core/store/write.ts'
import type { SimStore } from './store.ts'

/** Small, so that changes interleave with pages even in small simulations. */
const PAGE_ENTRIES = 3

/** One member's watch on the simulated store. Delivers every event in order, with a delay. */
export class StoreWatcher {
  readonly #store: SimStore
  readonly #take: (news: StoreEvent) => void | Promise<void>
  readonly #scope: SyncScope
  #position: StorePosition | undefined
  /** Keys that are still to be sent after `start_over`; undefined: it has caught up. */
  #unsent: string[] | undefined
  #isNew = true
  #isBusy = false
  #isStopped = false

  constructor(
    store: SimStore,
    from: StorePosition | undefined,
    take: (news: StoreEvent) => void | Promise<void>,
    scope: SyncScope,
  ) {
    this.#store = store
    this.#position = from
    this.#take = take
    this.#scope = scope
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Discards the position, forcing a full resynchronization. */
  startOver(): void {
    this.#position = undefined
    this.wake()
  }

  /** Schedules a poll for changes. */
  wake(): void {
    if (this.#isBusy || this.#isStopped) return
    this.#isBusy = true
    this.#store.clock.after(millis(this.#store.drawDelay()), () => void this.#poll())
  }

  async #poll(): Promise<void> {
    if (!this.#isStopped && this.#store.isUp) await this.#send()
    this.#isBusy = false
    if (this.#store.isUp && this.#isBehind()) this.wake()
  }

  #isBehind(): boolean {
    const { id, revision } = this.#store
    const { store, revision: known } = this.#position ?? {}
    return this.#unsent !== undefined || store !== id || known !== revision
  }

  async #send(): Promise<void> {
    const { id, revision } = this.#store
    const from = this.#position?.store === id ? this.#position.revision : undefined
    const missed = from === undefined ? undefined : this.#store.changesAfter(from)
    this.#position = { store: id, revision }
    if (missed === undefined) {
      const keys = [...this.#store.entries.keys()]
      this.#unsent = this.#scope === 'all' ? keys : keys.filter((key) => !isArchived(key))
      void this.#pass({ kind: 'start_over' })
    }
    for (const change of missed ?? []) void this.#pass(change)
    if (this.#unsent !== undefined) await this.#sendPage(this.#unsent)
    else if (this.#isNew) this.#catchUp(revision)
  }

  async #sendPage(unsent: string[]): Promise<void> {
    const keys = unsent.splice(0, PAGE_ENTRIES)
    const entries = keys.flatMap((key) => this.#store.entries.get(key) ?? [])
    const { revision } = this.#store
    if (entries.length > 0) await this.#pass({ kind: 'page', entries })
    if (unsent.length === 0) this.#catchUp(revision)
  }

  #catchUp(revision: Revision): void {
    this.#unsent = undefined
    this.#isNew = false
    void this.#pass({ kind: 'caught_up', position: { store: this.#store.id, revision } })
  }

  #pass(news: StoreEvent): void | Promise<void> {
    return this.#isStopped ? undefined : this.#take(news)
  }
}
