import { ABSENT, storeId, type Revision } from '../../src/core/store/ids.ts'
import type { SyncScope, StoreEntry, StoreEvent, StorePage } from '../../src/core/store/events.ts'
import { nextRevision } from '../../src/core/store/recent-changes.ts'
import {
  checkWrite,
  isArchived,
  type KeyRange,
  type StoreWrite,
} from '../../src/core/store/write.ts'
import type { DurableStore } from '../../src/engine/ports.ts'

/** An in-memory durable store without latency, for testing the layers above the store. */
export class MemoryStore implements DurableStore {
  readonly entries: Map<string, StoreEntry> = new Map()
  readonly #listeners = new Map<(event: StoreEvent) => unknown, SyncScope>()
  #revision: Revision = ABSENT
  /** If set, reads and commits reject with this error. */
  fault: Error | undefined

  watch(
    _from: unknown,
    listener: (event: StoreEvent) => unknown,
    scope: SyncScope = 'all',
  ): Disposable {
    listener({ kind: 'start_over' })
    const entries = [...this.entries.values()].filter((e) => scope === 'all' || !isArchived(e.key))
    if (entries.length > 0) listener({ kind: 'page', entries })
    listener({
      kind: 'caught_up',
      position: { store: storeId('memory'), revision: this.#revision },
    })
    this.#listeners.set(listener, scope)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  /** Replaces all entries under the watchers, as the restore of a cluster does. */
  restore(backup: readonly StoreEntry[]): void {
    const revision = (this.#revision = nextRevision(this.#revision))
    this.entries.clear()
    for (const entry of backup) this.entries.set(entry.key, { ...entry, revision })
    for (const [listener, scope] of this.#listeners) this.watch(undefined, listener, scope)
  }

  async read(range: KeyRange): Promise<StorePage> {
    if (this.fault !== undefined) throw this.fault
    return pageOf(this.entries.values(), range)
  }

  async commit(write: StoreWrite): Promise<{ readonly revision: Revision } | 'conflict'> {
    if (this.fault !== undefined) throw this.fault
    checkWrite(write)
    const isStale = write.expect.some(
      ({ key, revision }) => (this.entries.get(key)?.revision ?? ABSENT) !== revision,
    )
    if (isStale) return 'conflict'
    const revision = (this.#revision = nextRevision(this.#revision))
    for (const { key, value } of write.changes) {
      if (value === undefined) this.entries.delete(key)
      else this.entries.set(key, { key, value, revision })
    }
    for (const listener of this.#listeners.keys())
      listener({ kind: 'change', revision, changes: write.changes })
    return { revision }
  }
}

const PAGE_ENTRIES = 1000

/** Returns the page that `DurableStore.read` would return for in-memory entries. */
export function pageOf(entries: Iterable<StoreEntry>, { from, to }: KeyRange): StorePage {
  const found = [...entries]
    .filter(({ key }) => key >= from && (to === undefined || key < to))
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
  return { entries: found.slice(0, PAGE_ENTRIES), next: found[PAGE_ENTRIES]?.key }
}
