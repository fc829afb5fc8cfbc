// A member has two copies of the cluster's data. Its replica is ahead if its etcd was down, and
// its etcd is ahead if its server was down.
import { statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openEtcdDatabase, type EtcdDatabase } from '../../../adapters/etcd/database-file.ts'
import { mayReplaceStore } from '../../../adapters/etcd/keys.ts'
import { copyStore } from '../../../adapters/sqlite/copy-store.ts'
import { isDamagedError } from '../../../adapters/sqlite/database.ts'
import { EntriesFile } from '../../../adapters/sqlite/entries-file.ts'
import { sqlitePageEntries } from '../../../adapters/sqlite/worker-messages.ts'
import { AUDIT_PREFIX, readAuditRecord } from '../../../core/auth/audit-records.ts'
import { syncRanges, type StoreEntry } from '../../../core/store/events.ts'
import { revision, storeId } from '../../../core/store/ids.ts'
import { ARCHIVE_PREFIX, keysUnder, type KeyRange } from '../../../core/store/write.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import { REPLICA_DB_FILE } from '../../server/storage.ts'
import { makeScratchDirectory } from './scratch-directory.ts'

export type StoreCopy = Pick<EtcdDatabase, 'position' | 'entries'>

export interface SurvivingData extends Disposable {
  /** The copies that have data, the newest first. */
  readonly copies: readonly StoreCopy[]
  readonly etcd: EtcdDatabase | undefined
  /** True if `etcd` is the data that an interrupted rescue has completed, but not put in place. */
  readonly isStaged: boolean
  /** The path of a replica that is too damaged to be used. It may have the latest changes. */
  readonly damagedReplica: string | undefined
  /** The damage that was found. Reading the entries can add to it. */
  readonly warnings: ReadonlySet<string>
}

/** Opens both copies without changing them. Throws `unavailable` if one is being written. */
export async function openSurvivingData(
  dataDir: string,
  etcdDirs: Readonly<Record<'active' | 'staged', string>>,
): Promise<SurvivingData> {
  using stack = new DisposableStack()
  const warnings = new Set<string>()
  const active = stack.use(openEtcd(etcdDirs.active, warnings))
  // A restore writes the store's ID last, so staged data that has one is complete.
  const etcd = active ?? stack.use(openEtcd(etcdDirs.staged, warnings))
  const path = join(dataDir, REPLICA_DB_FILE)
  const opened = await openReplica(path, etcd, warnings)
  const replica = opened === 'damaged' ? undefined : stack.use(opened)
  const damagedReplica = opened === 'damaged' ? path : undefined
  const copies = [etcd, replica].filter((copy) => copy !== undefined)
  if (etcd !== undefined && replica !== undefined && isReplicaNewer(replica, etcd)) copies.reverse()
  const kept = stack.move()
  const isStaged = etcd !== active
  return {
    copies,
    etcd,
    isStaged,
    damagedReplica,
    warnings,
    [Symbol.dispose]: () => kept.dispose(),
  }
}

function isReplicaNewer(replica: StoreCopy, etcd: StoreCopy): boolean {
  const { store, revision: replicated } = replica.position
  if (store === etcd.position.store) return replicated > etcd.position.revision
  if (!mayReplaceStore(etcd.position.store, store)) return true
  // One copy has missed a restore. The other's audit log has a record of that restore.
  return findLastAuditTime(replica) > findLastAuditTime(etcd)
}

function findLastAuditTime(copy: StoreCopy): number {
  const records = Array.from(copy.entries(AUDIT_PREFIX), (entry) => {
    return tryParse(() => readAuditRecord(entry))
  })
  return Math.max(0, ...records.map((record) => record?.at ?? 0))
}

function openEtcd(directory: string, warnings: Set<string>): EtcdDatabase | undefined {
  try {
    return openEtcdDatabase(directory)
  } catch (error) {
    if (!isDamagedError(error)) throw error
    warnings.add(`warning: ${errorMessage(error)}, and is not used`)
    return undefined
  }
}

/** Returns undefined if the replica has no data. Gaps in its archive are filled from `etcd`. */
async function openReplica(
  path: string,
  etcd: StoreCopy | undefined,
  warnings: Set<string>,
): Promise<(StoreCopy & Disposable) | 'damaged' | undefined> {
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) return undefined
  const lossWarning = `warning: ${path} has lost data, as after a power loss or on a faulty disk`
  let isDamaged = false
  const onLoss = (): void => {
    isDamaged = true
    warnings.add(lossWarning)
  }
  // A running server keeps its replica locked. The copy needs no name once it is open.
  using scratch = makeScratchDirectory(join(tmpdir(), 'cairn-backup-'))
  await copyStore(path, join(scratch.path, REPLICA_DB_FILE))
  const file = new EntriesFile(join(scratch.path, REPLICA_DB_FILE), 'replica', { onLoss })
  if (file.revision === 0) {
    file.close()
    if (!warnings.has(lossWarning)) return undefined
    const advice = 'a rescue saves its files, but prefer another member'
    warnings.add(`warning: that replica is not used, even if it has later changes; ${advice}`)
    return 'damaged'
  }

  function* readArchive(): Generator<StoreEntry, void> {
    const found = new Set<string>()
    try {
      for (const entry of readRange(file, keysUnder(ARCHIVE_PREFIX))) {
        found.add(entry.key)
        yield entry
      }
    } catch (error) {
      if (!isDamagedError(error)) throw error
      onLoss()
    }
    const gapFrom = isDamaged ? ARCHIVE_PREFIX : file.archiveNext
    if (gapFrom === undefined) return
    warnings.add('warning: the replica is incomplete, so the history of configs may have gaps')
    for (const entry of etcd?.entries(ARCHIVE_PREFIX) ?? []) {
      if (entry.key >= gapFrom && !found.has(entry.key)) yield entry
    }
  }
  return {
    position: { store: storeId(file.id), revision: revision(file.revision) },
    *entries(prefix) {
      const ranges = prefix === undefined ? syncRanges('state') : [keysUnder(prefix)]
      for (const range of ranges) yield* readRange(file, range)
      if (prefix === undefined) yield* readArchive()
    },
    [Symbol.dispose]: () => file.close(),
  }
}

function* readRange(file: EntriesFile, range: KeyRange): Generator<StoreEntry, void> {
  for (let from: string | undefined = range.from; from !== undefined;) {
    const page = file.page({ from, to: range.to })
    yield* sqlitePageEntries(page)
    from = page.next
  }
}
