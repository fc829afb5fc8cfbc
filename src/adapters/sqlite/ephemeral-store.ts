import { setImmediate } from 'node:timers/promises'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import type { EphemeralStore } from '../../engine/ports.ts'
import type { SharedThread } from '../threads/shared-thread.ts'
import { StorageThread, type DiskFullListener } from './storage-thread.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { SqliteStats } from './stats.ts'
import type { OnLoss, SqlitePage } from './worker-messages.ts'

/** Changes within this interval are written in one batch. */
const BATCH_MS = 500
/** Number of entries encoded per event-loop iteration. Encoding this many takes 1 to 2 ms. */
const GROUP_ENTRIES = 1000
/**
 * Maximum number of entries written in one transaction. Large transactions are cheaper, because
 * each database page is written only once per transaction.
 */
const WRITE_ENTRIES = 8 * GROUP_ENTRIES
const WRITE_SIZE = 1024 * 1024
/**
 * Number of entries loaded in one step. It is small because, while V8 marks a large heap, work that
 * allocates takes about 30 times as long as usual.
 */
const LOAD_ENTRIES = 250
/** Time spent on loading per event-loop iteration. */
const LOAD_MS = 20
/** Maximum number of entries queued while the disk is full. Beyond it, the oldest are dropped. */
const PENDING_MAX = 1_000_000

type Encode = (() => string) | undefined

/** The entries collected for one transaction, with their total size in characters. */
interface Batch {
  readonly changes: EntryChange[]
  size: number
}

/**
 * Persists ephemeral data so that it survives a restart. Writes lazily, using its own SQLite file.
 * Killing the process loses at most the last 500 ms.
 */
export class SqliteEphemeralStore implements EphemeralStore, AsyncDisposable {
  readonly #thread: StorageThread
  readonly #pending = new Map<string, Encode>()
  /** Number of entries in the write that is in progress. */
  #writing = 0
  #timer: NodeJS.Timeout | undefined
  /** Flushes run one after the other. */
  #lastFlush = Promise.resolve()
  #isClosing = false
  #partnerOf: ((key: string) => string) | undefined

  private constructor(thread: StorageThread) {
    this.#thread = thread
  }

  /** Opens the store, creating the file if it is missing and replacing it if it is damaged. */
  static async open(
    path: string,
    onFull: DiskFullListener = () => undefined,
    onLoss?: OnLoss,
    sharedThread?: SharedThread,
  ): Promise<SqliteEphemeralStore> {
    const thread = new StorageThread({ path, durability: 'copy' }, onFull, onLoss, sharedThread)
    await thread.opened()
    return new SqliteEphemeralStore(thread)
  }

  async load(onPage: (page: ReadonlyMap<string, string>) => void): Promise<void> {
    let reading: Promise<SqlitePage> | undefined = this.#page('')
    let yieldedAt = performance.now()
    while (reading !== undefined) {
      const { keys, values, next }: SqlitePage = await reading
      // Read the next page while this one is processed.
      reading = next === undefined ? undefined : this.#page(next)
      for (let from = 0; from < keys.length; from += LOAD_ENTRIES) {
        // Node delivers a thread's messages without returning to the event loop while more arrive.
        if (performance.now() - yieldedAt > LOAD_MS) {
          await setImmediate()
          yieldedAt = performance.now()
        }
        const slice = keys.slice(from, from + LOAD_ENTRIES)
        onPage(new Map(slice.map((key, i) => [key, values[from + i] ?? ''])))
      }
    }
  }

  put(key: string, encode: Encode): void {
    this.#pending.set(key, encode)
    evictOldest(this.#pending, PENDING_MAX)
    this.#scheduleFlush()
  }

  flush(): Promise<void> {
    this.#lastFlush = this.#lastFlush.then(() => this.#writePending())
    return this.#lastFlush
  }

  pairEntries(partnerOf: (key: string) => string): void {
    this.#partnerOf = partnerOf
  }

  stats(): SqliteStats {
    const { counts, bytes } = this.#thread
    return { counts, bytes, waiting: this.#pending.size + this.#writing }
  }

  /** Writes the pending entries, then closes the file. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosing = true
    await this.flush()
    await this.#thread.close()
  }

  /**
   * Writes all currently pending entries. If the disk is full, they stay queued for the next flush.
   */
  async #writePending(): Promise<void> {
    for (let remaining = this.#pending.size; remaining > 0;) {
      const written = await this.#writeBatch()
      if (written === 0) break
      remaining -= written
    }
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#pending.size > 0) this.#scheduleFlush()
  }

  #scheduleFlush(): void {
    if (this.#isClosing) return
    this.#timer ??= setTimeout(() => void this.flush(), BATCH_MS)
  }

  /** Writes one batch and returns the number of entries written. */
  async #writeBatch(): Promise<number> {
    const batch: Batch = { changes: [], size: 0 }
    while (this.#fillBatch(batch)) await setImmediate()
    const { changes } = batch
    if (changes.length === 0) return 0
    const { promise, resolve } = Promise.withResolvers<boolean>()
    this.#thread.write([{ expect: [], changes }], ([written]) => resolve(written !== 'full'))
    const isWritten = await promise
    this.#writing = 0
    // Requeue on failure. If a key occurs twice in the batch, its last value wins.
    for (const [key, value] of new Map(
      isWritten ? [] : changes.map((change) => [change.key, change.value]),
    )) {
      if (!this.#pending.has(key)) this.#pending.set(key, value === undefined ? value : () => value)
    }
    return isWritten ? changes.length : 0
  }

  /**
   * Moves a group of pending entries into the batch. Returns true if more are pending and the batch
   * has space.
   */
  #fillBatch(batch: Batch): boolean {
    const { changes } = batch
    const end = changes.length + GROUP_ENTRIES
    for (const [key, encode] of this.#pending) {
      if (changes.length >= end || batch.size >= WRITE_SIZE) break
      this.#moveToBatch(batch, key, encode)
      const partner = this.#partnerOf?.(key)
      if (partner !== undefined && this.#pending.has(partner))
        this.#moveToBatch(batch, partner, this.#pending.get(partner))
    }
    this.#writing = changes.length
    return this.#pending.size > 0 && changes.length < WRITE_ENTRIES && batch.size < WRITE_SIZE
  }

  #moveToBatch(batch: Batch, key: string, encode: Encode): void {
    const value = encode?.()
    batch.changes.push({ key, value })
    batch.size += key.length + (value?.length ?? 0)
    this.#pending.delete(key)
  }

  async #page(from: string): Promise<SqlitePage> {
    const { promise, resolve } = Promise.withResolvers<SqlitePage>()
    this.#thread.page({ from, to: undefined }, resolve)
    return promise
  }
}
