import type { WriteId } from '../../core/store/ids.ts'
import type { StoreChangeEvent, StorePosition, StorePage } from '../../core/store/events.ts'
import type { KeyRange } from '../../core/store/write.ts'
import type { DurableStore } from '../../engine/ports.ts'

/** A store change with the ID of the write that caused it. */
export interface CommittedChange {
  readonly id: WriteId
  readonly change: StoreChangeEvent
}

/** This member's local copy of the etcd store, implemented in `adapters/sqlite`. */
export interface StoreReplica extends Pick<DurableStore, 'watch'> {
  /**
   * The ID of the data set that the replica holds, and the etcd revision that it has reached.
   * Undefined if nothing has been replicated yet.
   */
  readonly position: StorePosition | undefined
  /**
   * The first key under `archive/` (config contents) that has not been copied from etcd yet, or
   * undefined if all have been. These entries are copied in the background.
   */
  readonly archiveNext: string | undefined
  /**
   * Applies `changes` to the replica and advances its position to `to`. Subscribers are notified
   * once reads see the changes.
   */
  apply(changes: readonly CommittedChange[], to: StorePosition): Promise<void>
  /**
   * Stages one page of a full reload from etcd. Staged entries become visible only with
   * `finishLoad`. If `isFirst`, previously staged entries are discarded.
   */
  loadPage(entries: StorePage['entries'], isFirst: boolean): Promise<void>
  finishLoad(position: StorePosition): Promise<void>
  /**
   * Stores one page of the entries under `archive/` (config contents). The page covers the keys
   * from `from` up to, but excluding, `page.next`. `archiveNext` stays as it is if the disk is
   * full.
   */
  fillArchive(from: string, page: StorePage): Promise<void>
  read(range: KeyRange): Promise<StorePage>
}
