import { ABSENT, newWriteId } from '../../core/store/ids.ts'
import type { StoreEntry } from '../../core/store/events.ts'
import {
  CHANGES_PER_WRITE_MAX,
  changesLength,
  type EntryChange,
  type KeyRange,
  type StoreWrite,
} from '../../core/store/write.ts'
import type { DurableStore } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Rng } from '../../kernel/rng.ts'

/**
 * Maximum number of characters in one batch of entries written to the store. This is a third of the
 * store's byte limit per write. A larger entry is written on its own.
 */
const SIZE_MAX = 400_000
/**
 * Maximum attempts per write. The store may be unavailable, or other writers may change the keys.
 */
const ATTEMPTS_MAX = 60

export interface CopyOptions {
  /**
   * `add` keeps the target's existing entries. `replace` makes the target identical to the source.
   */
  readonly mode: 'add' | 'replace'
  readonly rng: Rng
  /** Waits before a retry. */
  readonly pause: () => Promise<void>
}

/**
 * Copies all entries of the store `from` into the store `to`, which may be in use. Returns the
 * number of entries changed in `to`. Only differences are written, so an interrupted copy can be
 * rerun.
 */
export async function copyEntries(
  from: Pick<DurableStore, 'read'>,
  to: Pick<DurableStore, 'read' | 'commit'>,
  options: CopyOptions,
): Promise<number> {
  let changed = 0
  for (let start: string | undefined = ''; start !== undefined;) {
    const page = await from.read({ from: start, to: undefined })
    const range = { from: start, to: page.next }
    changed += await withRetries(options, () => syncRange(range, page.entries, to, options))
    start = page.next
  }
  return changed
}

/**
 * Synchronizes one key range of the target. Returns `conflict` if another writer changed it
 * concurrently.
 */
async function syncRange(
  range: KeyRange,
  desired: readonly StoreEntry[],
  to: Pick<DurableStore, 'read' | 'commit'>,
  { mode, rng }: CopyOptions,
): Promise<number | 'conflict'> {
  const existing = new Map<string, StoreEntry>()
  for await (const entry of entriesIn(to, range)) existing.set(entry.key, entry)
  const changes: EntryChange[] = desired.filter(({ key, value }) => {
    const current = existing.get(key)
    return mode === 'add' ? current === undefined : current?.value !== value
  })
  if (mode === 'replace') {
    const desiredKeys = new Set(desired.map(({ key }) => key))
    for (const key of existing.keys())
      if (!desiredKeys.has(key)) changes.push({ key, value: undefined })
  }
  for (const batch of batchesOf(changes)) {
    const expect = batch.map(({ key }) => ({
      key,
      revision: existing.get(key)?.revision ?? ABSENT,
    }))
    const plain = batch.map(({ key, value }) => ({ key, value }))
    const write: StoreWrite = { id: newWriteId(rng), expect, changes: plain }
    if ((await to.commit(write)) === 'conflict') return 'conflict'
  }
  return changes.length
}

async function* entriesIn(
  store: Pick<DurableStore, 'read'>,
  { from, to }: KeyRange,
): AsyncGenerator<StoreEntry, void> {
  for (let start: string | undefined = from; start !== undefined;) {
    const page = await store.read({ from: start, to })
    yield* page.entries
    start = page.next
  }
}

function* batchesOf(changes: readonly EntryChange[]): Generator<readonly EntryChange[], void> {
  let batch: EntryChange[] = []
  let size = 0
  for (const change of changes) {
    const changeSize = changesLength([change])
    if (
      batch.length === CHANGES_PER_WRITE_MAX ||
      (batch.length > 0 && size + changeSize > SIZE_MAX)
    ) {
      yield batch
      batch = []
      size = 0
    }
    batch.push(change)
    size += changeSize
  }
  if (batch.length > 0) yield batch
}

const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'overloaded', 'timeout'])

/**
 * Runs `attempt` up to `ATTEMPTS_MAX` times, retrying after write conflicts and transient errors. A
 * retry skips the entries that an earlier attempt has already written.
 */
async function withRetries(
  { pause }: CopyOptions,
  attempt: () => Promise<number | 'conflict'>,
): Promise<number> {
  for (let attempts = 1; ; attempts++) {
    try {
      const result = await attempt()
      if (result !== 'conflict') return result
      if (attempts === ATTEMPTS_MAX)
        throw new CairnError(
          'conflict',
          'the backup keeps conflicting with concurrent writes: try again',
        )
    } catch (error) {
      const isTransient = error instanceof CairnError && TRANSIENT_CODES.has(error.code)
      if (!isTransient || attempts === ATTEMPTS_MAX) throw error
    }
    await pause()
  }
}
