import { randomBytes } from 'node:crypto'
import { formatBackupEntries } from '../../core/store/backup-lines.ts'
import { storeId, type StoreId } from '../../core/store/ids.ts'
import { CHANGES_PER_WRITE_MAX, splitAtArchive, type EntryChange } from '../../core/store/write.ts'
import type { EtcdClient } from './client.ts'
import { entryKey, newStoreId, etcdRangeOf, otherStoreRanges, STORE_KEY } from './keys.ts'
import { RANGE, type TxnOperation } from './proto/kv.ts'
import { RestoreLock } from './restore-lock.ts'
import { readPage } from './read-page.ts'

/** Maximum characters per restore transaction. */
const BATCH_SIZE = 256 * 1024
const DEADLINE_MS = 10_000
/** TTL of the restore lock, far longer than one transaction takes. */
const LOCK_SECONDS = 20
const EVERYTHING = { from: '', to: undefined }

/**
 * Replaces all entries in etcd with those of a backup and returns their count. The entries are
 * written under a new prefix and then activated atomically, so members see either the old or the
 * new state.
 */
export async function restoreEtcd(
  client: EtcdClient,
  entries: Iterable<EntryChange> | AsyncIterable<EntryChange>,
  lockSeconds: number = LOCK_SECONDS,
): Promise<number> {
  const lock = await RestoreLock.acquire(client, lockSeconds)
  try {
    // Free the space left by an interrupted restore.
    await deleteOtherStores(client, lock)
    const store = newStoreId(randomHex())
    await writeAll(lock, store, entries)
    const all = { ...etcdRangeOf(store, EVERYTHING), isCount: true }
    const { count } = await client.call(RANGE, all, DEADLINE_MS)
    await lock.commit([{ put: STORE_KEY, value: store }])
    return count
  } finally {
    // If cleanup fails, the next restore does it, and the lock expires on its own.
    await deleteOtherStores(client, lock).catch(() => undefined)
    await lock.release().catch(() => undefined)
  }
}

async function writeAll(
  lock: RestoreLock,
  store: StoreId,
  entries: Iterable<EntryChange> | AsyncIterable<EntryChange>,
): Promise<void> {
  let batch = new Map<string, TxnOperation>()
  let size = 0
  for await (const { key, value } of entries) {
    const name = entryKey(store, key)
    const length = key.length + (value?.length ?? 0)
    // Start a new transaction for a repeated key, so that the later line wins.
    const isFull = batch.size === CHANGES_PER_WRITE_MAX || size + length > BATCH_SIZE
    if (batch.size > 0 && (isFull || batch.has(name))) {
      await lock.commit([...batch.values()])
      batch = new Map()
      size = 0
    }
    batch.set(name, value === undefined ? { delete: name } : { put: name, value })
    size += length
  }
  await lock.commit([...batch.values()])
}

/** Yields the backup lines of a store's entries, page by page and at one revision. */
export async function* readEtcdPages(
  client: EtcdClient,
  store: StoreId,
): AsyncGenerator<string, void> {
  const { revision } = await client.call(RANGE, { from: STORE_KEY }, DEADLINE_MS)
  for (const range of splitAtArchive(EVERYTHING)) {
    for (let from: string | undefined = range.from; from !== undefined;) {
      const page = await readPage(client, store, { from, to: range.to }, revision)
      yield formatBackupEntries(page.entries)
      from = page.next
    }
  }
}

/** Returns the ID of the data in etcd, or undefined if no member has used this etcd yet. */
export async function currentStore(client: EtcdClient): Promise<StoreId | undefined> {
  const [entry] = (await client.call(RANGE, { from: STORE_KEY }, DEADLINE_MS)).entries
  return entry && storeId(entry.value)
}

/**
 * Deletes the Cairn entries in etcd that do not belong to the current data set, such as those left
 * over from a restore. Works in batches, because etcd blocks while it deletes.
 */
async function deleteOtherStores(client: EtcdClient, lock: RestoreLock): Promise<void> {
  const store = await currentStore(client)
  for (const range of store === undefined ? [] : otherStoreRanges(store)) {
    for (;;) {
      const request = { ...range, limit: 1_000, isKeysOnly: true }
      const { entries } = await client.call(RANGE, request, DEADLINE_MS)
      const last = entries.at(-1)?.key
      if (last === undefined) break
      await lock.commit([{ delete: range.from, to: `${last}\0` }])
    }
  }
}

function randomHex(): string {
  return randomBytes(4).toString('hex')
}
