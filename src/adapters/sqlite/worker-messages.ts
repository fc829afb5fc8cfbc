import type { ErrorCode, ErrorDetail } from '../../kernel/errors.ts'
import type { StoreEntry } from '../../core/store/events.ts'
import type { EntryChange, KeyRange } from '../../core/store/write.ts'
import type { WriteColumns } from './write-encoding.ts'
import { revision } from '../../core/store/ids.ts'

/**
 * The role of a SQLite file, which determines its durability. `truth` is the primary database;
 * every commit is synced to disk. `copy` stores ephemeral instances. `replica` stores a copy of
 * etcd's data. A `copy` or `replica` file may lose its last seconds of writes in a power failure,
 * and is replaced with an empty file if it is damaged.
 */
export type Durability = 'truth' | 'copy' | 'replica'

/**
 * Callback that receives a human-readable message when data is lost because a database file is
 * damaged or missing.
 */
export type OnLoss = (message: string) => void

/** The `workerData` of a SQLite worker thread. */
export interface StorageWorkerData {
  readonly path: string
  readonly durability: Durability
}

/**
 * The result of a write: its revision, `conflict` if a precondition failed, or `full` if the disk
 * is full.
 */
export type SqliteWriteResult = number | 'conflict' | 'full'

/** The result of an on-demand read: a page of entries, or `damaged` with an error message. */
export type SqliteReadResult = SqlitePage | { readonly damaged: string }

/**
 * One page of key-value entries, as parallel arrays. Arrays are cheaper than objects to pass
 * between threads, and a hundred thousand entries may be loaded at each start.
 */
export interface SqlitePage {
  readonly keys: readonly string[]
  readonly values: readonly string[]
  readonly revisions: readonly number[]
  /** The first key of the next page, or undefined on the last page. */
  readonly next: string | undefined
}

/** A change committed in the replicated store, with that store's revision. */
interface ReplicatedChange {
  readonly revision: number
  readonly changes: readonly EntryChange[]
}

/**
 * An update to the local SQLite copy of etcd's data. `changes` applies commits up to `revision`.
 * `load` buffers one page of a full snapshot, and `loaded` replaces the local data with the
 * buffered snapshot. `archive` replaces one key range of the entries that are read on demand.
 * `save` writes the changes that a full disk has refused.
 */
export type ReplicaStep =
  | { readonly kind: 'save' }
  | {
      readonly kind: 'changes'
      readonly made: readonly ReplicatedChange[]
      readonly revision: number
    }
  | {
      readonly kind: 'load'
      readonly entries: readonly StoreEntry[]
      /** True for the first page, which discards entries buffered by an earlier attempt. */
      readonly isFirst: boolean
    }
  | { readonly kind: 'loaded'; readonly id: string; readonly revision: number }
  | {
      readonly kind: 'archive'
      readonly entries: readonly StoreEntry[]
      readonly from: string
      /** Exclusive end of the key range, or undefined for the end of the archive. */
      readonly next: string | undefined
    }

/** A message from the main thread to the SQLite worker. Each gets one reply, in order. */
export type StorageRequest =
  | { readonly kind: 'write'; readonly writes: WriteColumns }
  | { readonly kind: 'page'; readonly range: KeyRange }
  | { readonly kind: 'read'; readonly range: KeyRange }
  | { readonly kind: 'replicate'; readonly step: ReplicaStep }
  | { readonly kind: 'close' }

/**
 * The SQLite worker's first reply, with the store ID and revision of the opened file. For a
 * replica, `archiveNext` is the key at which copying of the on-demand entries resumes.
 */
export interface StorageOpened {
  readonly kind: 'opened'
  readonly id: string
  readonly revision: number
  readonly archiveNext: string | undefined
}

/**
 * A message from the SQLite worker to the main thread. The first is `opened` or `failed`; `loss`
 * can arrive at any time.
 */
export type StorageReply =
  | StorageOpened
  | ({ readonly kind: 'failed'; readonly code: ErrorCode; readonly message: string } & ErrorDetail)
  | {
      readonly kind: 'written'
      readonly written: readonly SqliteWriteResult[]
      readonly seconds: number
    }
  | { readonly kind: 'page'; readonly page: SqlitePage }
  | { readonly kind: 'read'; readonly found: SqliteReadResult }
  | { readonly kind: 'closed' }
  | { readonly kind: 'loss'; readonly message: string }

export function sqlitePageEntries({ keys, values, revisions }: SqlitePage): readonly StoreEntry[] {
  return keys.map((key, i) => ({
    key,
    value: values[i] ?? '',
    revision: revision(revisions[i] ?? 0),
  }))
}
