import type {
  StoreChangeEvent,
  StorePosition,
  SyncScope,
  StoreEvent,
} from '../../core/store/events.ts'
import { syncRanges } from '../../core/store/events.ts'
import type { KeyRange } from '../../core/store/write.ts'
import type { StorageThread } from './storage-thread.ts'
import { type SqliteReadResult, type SqlitePage, sqlitePageEntries } from './worker-messages.ts'

/**
 * Delivers the contents of a SQLite store to one subscriber. The subscriber first catches up, by
 * receiving either the changes that it missed or all entries page by page. New changes are
 * delivered as they are committed, even during the catch-up.
 */
export class SqliteFeedSubscriber {
  readonly #thread: StorageThread
  readonly #onEvent: (event: StoreEvent) => void | Promise<void>
  readonly #scope: SyncScope
  isStopped = false

  constructor(
    thread: StorageThread,
    onEvent: (event: StoreEvent) => void | Promise<void>,
    scope: SyncScope,
  ) {
    this.#thread = thread
    this.#onEvent = onEvent
    this.#scope = scope
  }

  stop(): void {
    this.isStopped = true
  }

  deliver(event: StoreEvent): void {
    if (!this.isStopped) void this.#onEvent(event)
  }

  /**
   * Starts the subscription by replaying `missed`, the changes committed after the subscriber's
   * last known revision. If `missed` is undefined, sends all entries instead.
   */
  start(missed: readonly StoreChangeEvent[] | undefined, position: () => StorePosition): void {
    if (missed === undefined) {
      this.deliver({ kind: 'start_over' })
      return this.#load(syncRanges(this.#scope), position)
    }
    for (const change of missed) this.deliver(change)
    return this.deliver({ kind: 'caught_up', position: position() })
  }

  #load([range, ...rest]: readonly KeyRange[], position: () => StorePosition): void {
    if (range === undefined) return this.deliver({ kind: 'caught_up', position: position() })
    const onPage = (result: SqliteReadResult): void => {
      if ('damaged' in result) return this.deliver({ kind: 'damaged', message: result.damaged })
      const { next } = result
      const remaining = next === undefined ? rest : [{ ...range, from: next }, ...rest]
      if (this.#scope === 'state') this.#deliverWithReadAhead(result, remaining, position)
      else void this.#deliverPage(result, remaining, position)
    }
    // A member cannot start without its state, so a damaged state entry ends the process.
    if (this.#scope === 'state') this.#thread.page(range, onPage)
    else this.#thread.read(range, onPage)
  }

  /** Delivers a page while the next one is already being read, which speeds up startup. */
  #deliverWithReadAhead(
    page: SqlitePage,
    remaining: readonly KeyRange[],
    position: () => StorePosition,
  ): void {
    if (this.isStopped) return
    if (remaining.length > 0) this.#load(remaining, position)
    const entries = sqlitePageEntries(page)
    if (entries.length > 0) void this.#onEvent({ kind: 'page', entries })
    if (remaining.length === 0) this.#load(remaining, position)
  }

  async #deliverPage(
    page: SqlitePage,
    remaining: readonly KeyRange[],
    position: () => StorePosition,
  ): Promise<void> {
    if (this.isStopped) return
    const entries = sqlitePageEntries(page)
    if (entries.length > 0) {
      const pending = this.#onEvent({ kind: 'page', entries })
      // Await only if necessary, so that nothing runs between the last page and `caught_up`.
      if (pending !== undefined) await pending
    }
    this.#load(remaining, position)
  }
}
