import { setTimeout } from 'node:timers/promises'
import { revision, storeId, type WriteId } from '../../core/store/ids.ts'
import type {
  StoreChangeEvent,
  StorePosition,
  SyncScope,
  StoreEvent,
  StorePage,
} from '../../core/store/events.ts'
import { ARCHIVE_PREFIX, changesLength, type KeyRange } from '../../core/store/write.ts'
import type { SqliteStats } from './stats.ts'
import { SqliteChangeFeed } from './change-feed.ts'
import { StorageThread, type DiskFullListener } from './storage-thread.ts'
import type { OnLoss, ReplicaStep } from './worker-messages.ts'

/** Delay before retrying a write when the disk is full. */
const DISK_FULL_RETRY_MS = 1_000
/** Once this many characters of changes are only in memory, later changes wait for the disk. */
const UNSAVED_LENGTH_MAX = 32 * 2 ** 20

/** A committed change of the replicated store, with the ID of its write. */
interface CommittedChange {
  readonly id: WriteId
  readonly change: StoreChangeEvent
}

/**
 * This cluster member's local SQLite copy of the data in etcd. Subscribers are notified of a change
 * after it is written to the local file, or kept in memory because the disk is full.
 */
export class SqliteReplica implements AsyncDisposable {
  readonly #thread: StorageThread
  readonly #feed: SqliteChangeFeed
  #position: StorePosition | undefined
  #archiveNext: string | undefined
  #unsavedLength = 0
  #isRetrying = false
  #isBlocked = false

  private constructor(
    thread: StorageThread,
    position: StorePosition,
    archiveNext: string | undefined,
  ) {
    this.#thread = thread
    this.#feed = new SqliteChangeFeed(thread, position)
    this.#position = position.revision === 0 ? undefined : position
    this.#archiveNext = archiveNext
  }

  /** Opens the replica, creating the file if it is missing and replacing it if it is damaged. */
  static async open(
    path: string,
    onFull: DiskFullListener = () => undefined,
    onLoss?: OnLoss,
  ): Promise<SqliteReplica> {
    const thread = new StorageThread({ path, durability: 'replica' }, onFull, onLoss)
    const { id, revision: last, archiveNext } = await thread.opened()
    return new SqliteReplica(thread, { store: storeId(id), revision: revision(last) }, archiveNext)
  }

  /**
   * The store ID and revision up to which etcd's data has been copied, or undefined if nothing has
   * been copied yet.
   */
  get position(): StorePosition | undefined {
    return this.#position
  }

  /**
   * The key at which copying of the archive (the entries that are read on demand) resumes.
   * Undefined once the copy is complete.
   */
  get archiveNext(): string | undefined {
    return this.#archiveNext
  }

  /** Whether changes wait for space on the disk, so that the replica is known to be outdated. */
  get isBlocked(): boolean {
    return this.#isBlocked
  }

  /**
   * Writes `commits` to the local file, advances the replica's position to `to`, and then notifies
   * subscribers.
   */
  async apply(commits: readonly CommittedChange[], to: StorePosition): Promise<void> {
    const rows = commits.map(({ change: { revision: at, changes } }) => ({ revision: at, changes }))
    if (this.#unsavedLength > UNSAVED_LENGTH_MAX) await this.#write({ kind: 'save' })
    if (!(await this.#tryWrite({ kind: 'changes', made: rows, revision: to.revision }))) {
      for (const { changes } of rows) this.#unsavedLength += changesLength(changes)
      void this.#retryUnsaved()
    }
    this.#position = to
    for (const { id, change } of commits) this.#feed.publish(id, change)
  }

  /**
   * Buffers one page of a snapshot that will replace the current state. `isFirst` starts or
   * restarts the snapshot.
   */
  async loadPage(entries: StorePage['entries'], isFirst: boolean): Promise<void> {
    await this.#write({ kind: 'load', entries, isFirst })
  }

  /** Replaces the current state with the buffered snapshot, which must be complete. */
  async finishLoad(position: StorePosition): Promise<void> {
    await this.#write({ kind: 'loaded', id: position.store, revision: position.revision })
    this.#position = position
    this.#archiveNext = ARCHIVE_PREFIX
    this.#feed.startOver(position)
  }

  /**
   * Stores one page of the archive (the entries that are read on demand), covering the keys from
   * `from` up to but excluding `next`. If the disk is full, only pauses, so that changes go on.
   */
  async fillArchive(from: string, { entries, next }: StorePage): Promise<void> {
    if (await this.#tryWrite({ kind: 'archive', from, entries, next })) this.#archiveNext = next
    else await pause()
  }

  read(range: KeyRange): Promise<StorePage> {
    return this.#feed.read(range)
  }

  watch(
    from: StorePosition | undefined,
    onEvent: (event: StoreEvent) => void | Promise<void>,
    scope: SyncScope,
  ): Disposable {
    return this.#feed.subscribe(from, onEvent, scope)
  }

  stats(): SqliteStats {
    const { counts, bytes } = this.#thread
    return { counts, bytes, waiting: 0 }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread.close()
  }

  /** Repeats a step until the disk takes it. */
  async #write(step: ReplicaStep): Promise<void> {
    while (!(await this.#tryWrite(step))) {
      this.#isBlocked = true
      await pause()
    }
    this.#isBlocked = false
  }

  /** Repairs the file when there is space again, even if no further change arrives. */
  async #retryUnsaved(): Promise<void> {
    if (this.#isRetrying) return
    this.#isRetrying = true
    do await pause()
    while (!(await this.#tryWrite({ kind: 'save' })))
    this.#isRetrying = false
  }

  /** Resolves to false if the disk is full. */
  #tryWrite(step: ReplicaStep): Promise<boolean> {
    return new Promise((resolve) => {
      this.#thread.replicate(step, ([written]) => {
        if (written !== 'full' && step.kind !== 'load') this.#unsavedLength = 0
        resolve(written !== 'full')
      })
    })
  }
}

function pause(): Promise<void> {
  return setTimeout(DISK_FULL_RETRY_MS, undefined, { ref: false })
}
