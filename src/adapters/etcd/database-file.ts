// An etcd that starts without a quorum answers no client, so recovery reads its database file.
// etcd saves that file every 100 ms, and puts only committed changes into it.
import { closeSync } from 'node:fs'
import { join } from 'node:path'
import type { StoreEntry, StorePosition } from '../../core/store/events.ts'
import { revision, storeId } from '../../core/store/ids.ts'
import { CairnError, systemErrorCode } from '../../kernel/errors.ts'
import { openToRead } from '../files/owner-fs.ts'
import { BoltFile } from './bolt-file.ts'
import { keyOfEntry, STORE_KEY } from './keys.ts'
import { decodeKeyValue, type KeyValue } from './proto/kv.ts'

/** This bucket has every version of every key, under a name that begins with its revision. */
const VERSIONS_BUCKET = 'key'
/** The name of a deletion is one byte longer than that of another version. */
const TOMBSTONE_BYTES = 18

/** Cairn's data in the database file of an etcd. Values stay on the disk until they are read. */
export interface EtcdDatabase extends Disposable {
  readonly position: StorePosition
  /** Returns the value of any etcd key. */
  get(key: string): string | undefined
  /** Yields the store's entries that begin with `prefix`. Throws at the end if etcd has written. */
  entries(prefix?: string): Iterable<StoreEntry>
}

/**
 * Opens the database in etcd's data directory. Returns undefined if there is none, or if it has no
 * store. Throws `unavailable` if etcd writes meanwhile, or with the reason `damaged_file`.
 */
export function openEtcdDatabase(dataDir: string): EtcdDatabase | undefined {
  const path = join(dataDir, 'member', 'snap', 'db')
  using stack = new DisposableStack()
  let file: BoltFile | undefined
  try {
    file = new BoltFile(stack.adopt(openToRead(path), closeSync))
    const database = indexVersions(file, path)
    if (database === undefined) return undefined
    const kept = stack.move()
    return { ...database, [Symbol.dispose]: () => kept.dispose() }
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined
    if (!(error instanceof RangeError || error instanceof CairnError)) throw error
    if (file !== undefined) requireUnchanged(file, path)
    const message = `${path} is damaged (${error.message})`
    throw new CairnError('unavailable', message, { reason: 'damaged_file' })
  }
}

function indexVersions(
  file: BoltFile,
  path: string,
): Omit<EtcdDatabase, keyof Disposable> | undefined {
  const latest = new Map<string, readonly [offset: number, length: number]>()
  let last = 0
  for (const { key: name, value, offset } of file.readBucket(VERSIONS_BUCKET)) {
    const { key } = decodeKeyValue(value)
    if (name.length === TOMBSTONE_BYTES) latest.delete(key)
    else latest.set(key, [offset, value.length])
    last = Number(name.readBigUInt64BE())
  }
  const read = (key: string): KeyValue | undefined => {
    const place = latest.get(key)
    return place && decodeKeyValue(file.read(...place))
  }
  const id = read(STORE_KEY)?.value
  requireUnchanged(file, path)
  if (id === undefined) return undefined
  const store = storeId(id)
  return {
    position: { store, revision: revision(last) },
    get: (key) => read(key)?.value,
    *entries(prefix = '') {
      try {
        for (const [name, place] of latest) {
          const key = keyOfEntry(store, name)
          if (key?.startsWith(prefix) !== true) continue
          const entry = decodeKeyValue(file.read(...place))
          yield { key, value: entry.value, revision: revision(entry.revision) }
        }
      } finally {
        // A write also explains an entry that could not be decoded.
        requireUnchanged(file, path)
      }
    },
  }
}

function requireUnchanged(file: BoltFile, path: string): void {
  if (!file.hasChanged()) return
  throw new CairnError('unavailable', `${path} changed while it was read: try again, or stop etcd`)
}
