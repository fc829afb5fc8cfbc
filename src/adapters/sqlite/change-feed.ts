import { CairnError } from '../../kernel/errors.ts'
import type { Revision, WriteId } from '../../core/store/ids.ts'
import type {
  StoreChangeEvent,
  StorePosition,
  SyncScope,
  StoreEvent,
  StorePage,
} from '../../core/store/events.ts'
import { RecentStoreChanges } from '../../core/store/recent-changes.ts'
import type { KeyRange } from '../../core/store/write.ts'
import { SqliteFeedSubscriber } from './feed-subscriber.ts'
import type { StorageThread } from './storage-thread.ts'
import { sqlitePageEntries } from './worker-messages.ts'

type EventCallback = (event: StoreEvent) => void | Promise<void>

interface Subscription {
  readonly onEvent: EventCallback
  readonly scope: SyncScope
  subscriber: SqliteFeedSubscriber | undefined
}

/** Serves range reads from a SQLite store and publishes its changes to subscribers. */
export class SqliteChangeFeed {
  readonly #thread: StorageThread
  readonly #subscriptions = new Set<Subscription>()
  #store: StorePosition['store']
  #recent: RecentStoreChanges

  constructor(thread: StorageThread, { store, revision }: StorePosition) {
    this.#thread = thread
    this.#store = store
    this.#recent = new RecentStoreChanges(revision)
  }

  get position(): StorePosition {
    return { store: this.#store, revision: this.#recent.last }
  }

  revisionOf(id: WriteId): Revision | undefined {
    return this.#recent.revisionOf(id)
  }

  async read(range: KeyRange): Promise<StorePage> {
    const { promise, resolve, reject } = Promise.withResolvers<StorePage>()
    this.#thread.read(range, (result) => {
      if ('damaged' in result)
        reject(new CairnError('internal', result.damaged, { reason: 'damaged_file' }))
      else resolve({ entries: sqlitePageEntries(result), next: result.next })
    })
    return promise
  }

  subscribe(from: StorePosition | undefined, onEvent: EventCallback, scope: SyncScope): Disposable {
    const subscription: Subscription = { onEvent, scope, subscriber: undefined }
    this.#subscriptions.add(subscription)
    queueMicrotask(() => {
      if (this.#subscriptions.has(subscription)) this.#begin(subscription, from)
    })
    return {
      [Symbol.dispose]: () => {
        subscription.subscriber?.stop()
        this.#subscriptions.delete(subscription)
      },
    }
  }

  /** Publishes a committed change to all subscribers. */
  publish(id: WriteId, change: StoreChangeEvent): void {
    this.#recent.add(id, change)
    for (const { subscriber } of this.#subscriptions) subscriber?.deliver(change)
  }

  /**
   * Makes all subscribers reload every entry. Called when the file's contents were replaced by a
   * different store, or by a snapshot that skips revisions.
   */
  startOver({ store, revision }: StorePosition): void {
    this.#store = store
    this.#recent = new RecentStoreChanges(revision)
    for (const subscription of this.#subscriptions) this.#begin(subscription, undefined)
  }

  #begin(subscription: Subscription, from: StorePosition | undefined): void {
    subscription.subscriber?.stop()
    const subscriber = new SqliteFeedSubscriber(
      this.#thread,
      subscription.onEvent,
      subscription.scope,
    )
    subscription.subscriber = subscriber
    const missed = from?.store === this.#store ? this.#recent.after(from.revision) : undefined
    subscriber.start(missed, () => this.position)
  }
}
