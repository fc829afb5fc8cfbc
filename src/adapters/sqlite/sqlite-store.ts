import { StoreFullError, CairnError } from '../../kernel/errors.ts'
import { revision, storeId, type Revision } from '../../core/store/ids.ts'
import type { StorePosition, SyncScope, StoreEvent, StorePage } from '../../core/store/events.ts'
import {
  checkWrite,
  changesLength,
  type KeyRange,
  type StoreWrite,
} from '../../core/store/write.ts'
import type { DurableStore } from '../../engine/ports.ts'
import type { SqliteStats } from './stats.ts'
import { SqliteChangeFeed } from './change-feed.ts'
import { StorageThread, type DiskFullListener } from './storage-thread.ts'
import type { OnLoss, SqliteWriteResult } from './worker-messages.ts'

type CommitOutcome = { readonly revision: Revision } | 'conflict'

interface QueuedWrite {
  readonly write: StoreWrite
  readonly size: number
  readonly result: PromiseWithResolvers<CommitOutcome>
}

/**
 * Maximum size of a group commit, in characters. All queued writes that fit share one transaction.
 */
const GROUP_SIZE = 1024 * 1024
const GROUP_WRITES = 1000
/** Estimated memory of a queued write beyond its keys and values. */
const WRITE_OVERHEAD = 500
/**
 * Maximum total size of queued writes, in characters. Exceeding it means that the disk cannot keep
 * up.
 */
const QUEUE_SIZE_MAX = 32 * 1024 * 1024

/**
 * The durable store of a standalone server, kept in one SQLite file in its own thread. A commit is
 * acknowledged only after fsync.
 */
export class SqliteStore implements DurableStore, AsyncDisposable {
  readonly #thread: StorageThread
  readonly #feed: SqliteChangeFeed
  readonly #pending = new Map<StoreWrite['id'], Promise<CommitOutcome>>()
  #queue: QueuedWrite[] = []
  #queueSize = 0
  /** True while a group commit is scheduled or in progress. */
  #isWriting = false
  #isClosing = false

  private constructor(thread: StorageThread, feed: SqliteChangeFeed) {
    this.#thread = thread
    this.#feed = feed
  }

  /**
   * Opens the store, creating the database file if the data directory is new. Rejects if the file
   * is damaged or in use by another process. Also rejects if the file is missing or empty although
   * a server has used the directory before.
   */
  static async open(
    path: string,
    onFull: DiskFullListener = () => undefined,
    onLoss?: OnLoss,
  ): Promise<SqliteStore> {
    const thread = new StorageThread({ path, durability: 'truth' }, onFull, onLoss)
    const { id, revision: last } = await thread.opened()
    return new SqliteStore(
      thread,
      new SqliteChangeFeed(thread, { store: storeId(id), revision: revision(last) }),
    )
  }

  async commit(write: StoreWrite): Promise<CommitOutcome> {
    checkWrite(write)
    if (this.#isClosing) throw new CairnError('unavailable', 'the server is stopping')
    const committed = this.#feed.revisionOf(write.id)
    if (committed !== undefined) return { revision: committed }
    return this.#pending.get(write.id) ?? this.#enqueue(write)
  }

  async read(range: KeyRange): Promise<StorePage> {
    if (this.#isClosing) throw new CairnError('unavailable', 'the server is stopping')
    return this.#feed.read(range)
  }

  watch(
    from: StorePosition | undefined,
    onEvent: (event: StoreEvent) => void | Promise<void>,
    scope: SyncScope = 'all',
  ): Disposable {
    return this.#feed.subscribe(from, onEvent, scope)
  }

  stats(): SqliteStats {
    const { counts, bytes } = this.#thread
    return { counts, bytes, waiting: this.#pending.size }
  }

  /** Waits for the queued writes, then closes the file. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosing = true
    await Promise.allSettled(this.#pending.values())
    await this.#thread.close()
  }

  async #enqueue(write: StoreWrite): Promise<CommitOutcome> {
    const size = changesLength(write.changes) + WRITE_OVERHEAD
    if (this.#queueSize + size > QUEUE_SIZE_MAX) {
      throw new CairnError(
        'overloaded',
        'too many writes are waiting for the disk: try again later',
      )
    }
    const result = Promise.withResolvers<CommitOutcome>()
    this.#queue.push({ write, size, result })
    this.#queueSize += size
    this.#pending.set(write.id, result.promise)
    this.#scheduleCommit()
    return result.promise
  }

  /**
   * Schedules a group commit. Writes that arrive in the same event-loop iteration or during a
   * commit are grouped, because each commit costs a worker message and an fsync.
   */
  #scheduleCommit(): void {
    if (this.#isWriting || this.#queue.length === 0) return
    this.#isWriting = true
    setImmediate(() => this.#commitGroup())
  }

  #commitGroup(): void {
    const group = this.#takeGroup()
    const writes = group.map(({ write: { expect, changes } }) => ({ expect, changes }))
    this.#thread.write(writes, (written) => {
      this.#isWriting = false
      this.#scheduleCommit()
      for (const [i, queued] of group.entries()) this.#settle(queued, written[i] ?? 'full')
    })
  }

  #takeGroup(): readonly QueuedWrite[] {
    let size = 0
    let count = 0
    for (const queued of this.#queue) {
      if (count > 0 && (count === GROUP_WRITES || size + queued.size > GROUP_SIZE)) break
      size += queued.size
      count++
    }
    this.#queueSize -= size
    return this.#queue.splice(0, count)
  }

  #settle({ write, result }: QueuedWrite, written: SqliteWriteResult): void {
    this.#pending.delete(write.id)
    if (written === 'conflict') return result.resolve('conflict')
    if (written === 'full') {
      return result.reject(
        new StoreFullError('unavailable', 'the disk is full: nothing was written'),
      )
    }
    const committed = revision(written)
    this.#feed.publish(write.id, { kind: 'change', revision: committed, changes: write.changes })
    return result.resolve({ revision: committed })
  }
}
