import { storeId, type StoreId } from '../../core/store/ids.ts'
import type { KeyRange } from '../../core/store/write.ts'

/**
 * Root prefix of Cairn's keys in etcd. The layout is:
 *
 * - `cairn/store`: the store ID, DIR. A `new-…` store started empty. A rescue before 0.10.0 left
 *   DIR.SUFFIX.
 * - `cairn/entry/DIR/KEY`: an entry.
 * - `cairn/write/MEMBER/ID`: a recent write.
 * - `cairn/restore`: the lock of the running restore.
 * - `cairn/cluster/members`: the member list and join tokens, which no backup or restore includes.
 * - `cairn/cluster/restart`: the lock of the member that is restarting its etcd.
 * - `cairn/cluster/removal`: the lock of the running removal of a member.
 * - `cairn/cluster/backup`: the backup schedule for hosts that join.
 *
 * A restore writes to a new DIR and then switches `cairn/store`, so watchers see it atomically.
 */
const ROOT = 'cairn/'
export const STORE_KEY = 'cairn/store'
export const RESTORE_KEY = 'cairn/restore'
export const MEMBERS_KEY = 'cairn/cluster/members'
export const RESTART_KEY = 'cairn/cluster/restart'
export const REMOVAL_KEY = 'cairn/cluster/removal'
export const BACKUP_SCHEDULE_KEY = 'cairn/cluster/backup'
const ENTRIES = `${ROOT}entry/`
const WRITES = `${ROOT}write/`

type Span = Readonly<Record<'from' | 'to', string>>

/** The etcd key range that members watch. */
export const ALL_CAIRN_KEYS: Span = { from: ROOT, to: prefixEnd(ROOT) }

export const ALL_WRITES: Span = { from: WRITES, to: prefixEnd(WRITES) }

const BEGAN_EMPTY = 'new-'

/** The ID of a replica that holds a standalone server's data, until etcd has that data too. */
export const STANDALONE_STORE: StoreId = storeId('standalone')

/**
 * Returns the ID for a new data set into which a backup is restored. The ID gives it its own key
 * prefix in etcd. `random` is a hex string.
 */
export function newStoreId(random: string): StoreId {
  return storeId(random)
}

/** Returns the ID of the initial, empty store of an etcd cluster. */
export function emptyStoreId(random: string): StoreId {
  return storeId(BEGAN_EMPTY + random)
}

/**
 * Returns whether this member may replace its replica, which has the store ID `before`, with the
 * data in etcd, which has the ID `store`. Returns false if `store` is a different data set that
 * started empty, because etcd has then lost its data rather than been restored.
 */
export function mayReplaceStore(store: StoreId, before: StoreId): boolean {
  if (before === STANDALONE_STORE) return true
  return prefixOf(store) === prefixOf(before) || !store.startsWith(BEGAN_EMPTY)
}

export function entryKey(store: StoreId, key: string): string {
  return `${ENTRIES}${prefixOf(store)}/${key}`
}

/**
 * Strips the etcd prefix of the data set `store` from `key`, giving the key as Cairn uses it.
 * Returns undefined if `key` does not have that prefix.
 */
export function keyOfEntry(store: StoreId, key: string): string | undefined {
  const prefix = entryKey(store, '')
  return key.startsWith(prefix) ? key.slice(prefix.length) : undefined
}

export function etcdRangeOf(store: StoreId, { from, to }: KeyRange): Span {
  return {
    from: entryKey(store, from),
    to: to === undefined ? prefixEnd(entryKey(store, '')) : entryKey(store, to),
  }
}

/**
 * Returns the etcd key ranges of all Cairn entries that do not belong to the data set `store`, such
 * as those left over from a restore.
 */
export function otherStoreRanges(store: StoreId): readonly Span[] {
  const prefix = entryKey(store, '')
  return [
    { from: ENTRIES, to: prefix },
    { from: prefixEnd(prefix), to: prefixEnd(ENTRIES) },
  ]
}

export function writeKey(member: string, id: string): string {
  return `${WRITES}${member}/${id}`
}

/**
 * Returns the write ID in an etcd key of the form `cairn/write/MEMBER/ID`, or undefined for any
 * other key.
 */
export function idOfWrite(key: string): string | undefined {
  return key.startsWith(WRITES) ? key.slice(key.lastIndexOf('/') + 1) : undefined
}

/** Returns the etcd key range in which a member stores the IDs of its recent writes. */
export function writeRangeOf(member: string): Span {
  const from = writeKey(member, '')
  return { from, to: prefixEnd(from) }
}

function prefixOf(store: StoreId): string {
  return store.split('.', 1)[0] ?? store
}

/**
 * Returns the exclusive upper bound of the keys that start with `prefix`, which must end in `/`.
 * For example, `a/` gives `a0`.
 */
function prefixEnd(prefix: string): string {
  return `${prefix.slice(0, -1)}0`
}
