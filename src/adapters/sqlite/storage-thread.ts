import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { readDiskSpace } from '../files/disk-space.ts'
import type { MessagePort } from 'node:worker_threads'
import { unreachable } from '../../kernel/assert.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { KeyRange } from '../../core/store/write.ts'
import { SharedThread } from '../threads/shared-thread.ts'
import { StorageCounts } from './stats.ts'
import { encodeWriteColumns, type SqliteWrite } from './write-encoding.ts'
import type {
  SqliteReadResult,
  OnLoss,
  StorageOpened,
  SqlitePage,
  ReplicaStep,
  StorageReply,
  StorageRequest,
  StorageWorkerData,
  SqliteWriteResult,
} from './worker-messages.ts'

/**
 * Free bytes required before a full disk counts as writable again. One transaction may need this
 * much.
 */
const FREE_BYTES_MIN = 1024 * 1024
const SPACE_POLL_MS = 1_000

type Callback<T> = (value: T) => void

/** Called with true when the disk becomes full, and with false when space is available again. */
export type DiskFullListener = (isFull: boolean) => void

/** The main thread's handle to a SQLite worker thread. Replies arrive in request order. */
export class StorageThread {
  readonly counts: StorageCounts = new StorageCounts()
  readonly #path: string
  readonly #onFull: DiskFullListener
  readonly #onLoss: OnLoss
  readonly #port: MessagePort
  readonly #opened = Promise.withResolvers<StorageOpened>()
  readonly #closed = Promise.withResolvers<void>()
  readonly #writeCallbacks: Callback<readonly SqliteWriteResult[]>[] = []
  readonly #pageCallbacks: Callback<SqlitePage>[] = []
  #isClosed = false
  #bytes = 0
  #spaceTimer: NodeJS.Timeout | undefined
  readonly #readCallbacks: Callback<SqliteReadResult>[] = []

  constructor(
    workerData: StorageWorkerData,
    onFull: DiskFullListener,
    onLoss: OnLoss = () => undefined,
    sharedThread?: SharedThread,
  ) {
    this.#onLoss = onLoss
    this.#path = workerData.path
    this.#onFull = onFull
    const name = workerData.durability === 'truth' ? 'store' : workerData.durability
    // An uncaught error ends the process, as it must after a failed write or fsync.
    const thread = sharedThread ?? new SharedThread(name)
    this.#port = thread.serve(new URL('./worker.ts', import.meta.url), workerData)
    this.#port.on('message', (reply: StorageReply) => this.#onReply(reply))
  }

  /** Resolves when the worker has opened the file. Rejects if the file is unusable. */
  async opened(): Promise<StorageOpened> {
    return this.#opened.promise
  }

  /** Size of the database file and its WAL in bytes, as the file system last reported it. */
  get bytes(): number {
    try {
      const sizes = ['', '-wal'].map((suffix) =>
        statSync(this.#path + suffix, { throwIfNoEntry: false }),
      )
      this.#bytes = sizes.reduce((sum, stats) => sum + (stats?.size ?? 0), 0)
    } catch {
      // The status and the readiness read the size too, and must not fail with it.
    }
    return this.#bytes
  }

  write(writes: readonly SqliteWrite[], callback: Callback<readonly SqliteWriteResult[]>): void {
    this.#writeCallbacks.push(callback)
    this.#post({ kind: 'write', writes: encodeWriteColumns(writes) })
  }

  /** Applies a replication step. A result of `full` means that nothing was written. */
  replicate(step: ReplicaStep, callback: Callback<readonly SqliteWriteResult[]>): void {
    this.#writeCallbacks.push(callback)
    this.#post({ kind: 'replicate', step })
  }

  /**
   * Reads a page of entries for loading at startup. A damaged entry in the primary database ends
   * the process, whereas `read` would return it as an error result.
   */
  page(range: KeyRange, callback: Callback<SqlitePage>): void {
    this.#pageCallbacks.push(callback)
    this.#post({ kind: 'page', range })
  }

  read(range: KeyRange, callback: Callback<SqliteReadResult>): void {
    this.#readCallbacks.push(callback)
    this.#post({ kind: 'read', range })
  }

  /** Closes the file after all earlier requests. Later requests get no reply. */
  async close(): Promise<void> {
    clearInterval(this.#spaceTimer)
    this.#post({ kind: 'close' })
    this.#isClosed = true
    return this.#closed.promise
  }

  #post(request: StorageRequest): void {
    if (!this.#isClosed) this.#port.postMessage(request, [])
  }

  #onReply(reply: StorageReply): void {
    switch (reply.kind) {
      case 'opened':
        return this.#opened.resolve(reply)
      case 'failed':
        return this.#opened.reject(new CairnError(reply.code, reply.message, reply))
      case 'written':
        return this.#finish(reply.written, reply.seconds)
      case 'page':
        return this.#pageCallbacks.shift()?.(reply.page)
      case 'read':
        return this.#readCallbacks.shift()?.(reply.found)
      case 'closed':
        return this.#closed.resolve()
      case 'loss':
        return this.#onLoss(reply.message)
      default:
        return unreachable(reply)
    }
  }

  #finish(written: readonly SqliteWriteResult[], seconds: number): void {
    this.counts.add(written, seconds)
    if (written.includes('full') && !this.counts.isFull) this.#markFull()
    this.#writeCallbacks.shift()?.(written)
  }

  /**
   * Marks the disk as full, then polls its free space to detect recovery. A successful write does
   * not show recovery, because a small write may reuse free pages inside the database file.
   */
  #markFull(): void {
    this.counts.isFull = true
    this.#onFull(true)
    this.#spaceTimer = setInterval(() => {
      if ((readDiskSpace(dirname(this.#path))?.freeBytes ?? 0) < FREE_BYTES_MIN) return
      clearInterval(this.#spaceTimer)
      this.counts.isFull = false
      this.#onFull(false)
    }, SPACE_POLL_MS).unref()
  }
}
