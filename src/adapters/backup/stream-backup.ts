import { createHash } from 'node:crypto'
import { formatFileLine, type BackupFile } from '../../core/store/backup-files.ts'
import { CairnError } from '../../kernel/errors.ts'
import {
  BACKUP_HEADER,
  formatBackupEntries,
  formatBackupLines,
  parseBackupLine,
  type BackupEntry,
} from '../../core/store/backup-lines.ts'
import type { StoreEvent } from '../../core/store/events.ts'
import type { DurableStore } from '../../engine/ports.ts'

/**
 * Maximum number of characters buffered for a slow reader of the backup. If writes to the store
 * during the backup fill the buffer beyond this size, the backup fails.
 */
const BUFFERED_MAX = 16 * 1024 * 1024
/** Characters that `frameEntries` yields at a time, because each chunk costs a write. */
const PAGE_SIZE = 256 * 1024

/**
 * Streams a backup as text: a consistent snapshot of all store entries, despite concurrent writes.
 * The store sends the next page only after the previous one is consumed.
 */
export async function* streamBackup(
  store: DurableStore,
  files: readonly BackupFile[] = [],
): AsyncGenerator<string, void> {
  using lines = new BackupLineBuffer(store)
  yield* frameBackup(lines, files)
}

/**
 * Returns true if all the store's keys pass a test. It reads the store as a backup does, which also
 * works on a member without a quorum.
 */
export async function hasOnlyKeys(
  store: DurableStore,
  test: (key: string) => boolean,
): Promise<boolean> {
  using pages = new BackupLineBuffer(store)
  for await (const page of pages) {
    const lines = page.trimEnd().split('\n')
    if (!lines.every((line) => test(parseBackupLine(line).key))) return false
  }
  return true
}

/** Yields a backup's header, `files`, the `pages` of entry lines, and the checksum. */
export async function* frameBackup(
  pages: Iterable<string> | AsyncIterable<string>,
  files: readonly BackupFile[] = [],
): AsyncGenerator<string, void> {
  const head = `${BACKUP_HEADER}\n${files.map(formatFileLine).join('')}`
  const hash = createHash('sha256').update(head)
  yield head
  for await (const page of pages) {
    hash.update(page)
    yield page
  }
  yield `{"sha256":"${hash.digest('hex')}"}\n`
}

/** Yields the text of a backup that has the given entries. */
export function frameEntries(entries: Iterable<BackupEntry>): AsyncGenerator<string, void> {
  return frameBackup(formatPages(entries))
}

function* formatPages(entries: Iterable<BackupEntry>): Generator<string, void> {
  let page = ''
  for (const entry of entries) {
    page += formatBackupEntries([entry])
    if (page.length < PAGE_SIZE) continue
    yield page
    page = ''
  }
  yield page
}

/** Converts store events to backup lines for a single reader, with backpressure. */
class BackupLineBuffer implements Disposable {
  #buffered = ''
  #isComplete = false
  /** The error that ended the stream, if any. */
  #error: CairnError | undefined
  /** Wakes the reader when data is available. */
  #wake: () => void = () => undefined
  /** Lets the store send the next page. */
  #resume: () => void = () => undefined
  readonly #subscription: Disposable

  constructor(store: DurableStore) {
    this.#subscription = store.watch(undefined, async (event) => this.#onEvent(event))
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string, void> {
    for (let text = await this.#next(); text !== ''; text = await this.#next()) yield text
  }

  /** Returns the text buffered since the last call, or '' at the end of the backup. */
  async #next(): Promise<string> {
    this.#resume()
    while (this.#buffered === '' && !this.#isComplete && this.#error === undefined) {
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    if (this.#error !== undefined) throw this.#error
    const text = this.#buffered
    this.#buffered = ''
    return text
  }

  [Symbol.dispose](): void {
    this.#subscription[Symbol.dispose]()
  }

  #fail(error: CairnError): void {
    this.#error = error
    this[Symbol.dispose]()
  }

  /** Handles a store event. The store awaits the result before it sends the next page. */
  async #onEvent(event: StoreEvent): Promise<void> {
    if (this.#isComplete) return
    if (event.kind === 'caught_up') this.#isComplete = true
    else this.#buffered += formatBackupLines(event)
    if (event.kind === 'damaged')
      this.#fail(new CairnError('internal', event.message, { reason: 'damaged_file' }))
    if (event.kind === 'change' && this.#buffered.length > BUFFERED_MAX) {
      this.#fail(new CairnError('overloaded', 'the client is reading the backup too slowly'))
    }
    this.#wake()
    if (event.kind === 'page') await new Promise<void>((resolve) => (this.#resume = resolve))
  }
}
