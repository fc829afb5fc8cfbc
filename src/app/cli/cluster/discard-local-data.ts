import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { renameSync, rmSync } from '../../../adapters/files/owner-fs.ts'
import { formatFileTimestamp } from '../../../adapters/backup/backup-names.ts'
import { isDamagedError } from '../../../adapters/sqlite/database.ts'
import { CairnError, errorMessage, hasCode } from '../../../kernel/errors.ts'
import { backUpData } from '../backup/make-backup.ts'
import { memberPaths } from '../../cluster/member-paths.ts'
import { renameStore } from '../../server/standalone-migration.ts'
import { DURABLE_DB_FILE, REPLICA_DB_FILE } from '../../server/storage.ts'
import type { Settings } from '../../settings/settings.ts'
import type { ClusterHost } from './cluster-host.ts'
import { BackupSummary } from '../backup/summary.ts'

/**
 * Backs up the data of a host that is about to join a cluster. Throws if there is such data and
 * `discard` is not set.
 */
export async function backUpLocalData(
  { settings, paths, print }: ClusterHost,
  discard: boolean,
): Promise<void> {
  const { dataDir } = settings.server
  const backupPath = join(dataDir, `replaced-${formatFileTimestamp(new Date())}.backup`)
  const isMember = existsSync(paths.etcd)
  let entries = 0
  try {
    if (existsSync(dataDir)) entries = await backUpAndCount(settings, backupPath)
  } catch (error) {
    // A member that lost its quorum while it was copying the configs can never finish a backup.
    // Nor can one whose files are damaged, and joining again is how both are repaired.
    if (!isMember || !(hasCode(error, 'unavailable') || isDamagedError(error))) throw error
    const outcome = `the previous data is not backed up, but its files stay in ${dataDir}`
    print(`warning: ${outcome}: ${errorMessage(error)}`)
  }
  if (entries === 0 || !discard) rmSync(backupPath, { force: true })
  if (!discard && (entries > 0 || isMember)) {
    const reason = isMember
      ? 'this host belongs to another cluster'
      : `this host already has data (${entries} entries)`
    const action = entries > 0 ? 'back up and replace' : 'replace'
    const message = `${reason}; add --discard to ${action} its data`
    throw new CairnError('conflict', message)
  }
  if (entries > 0) print(`The previous data of this host is backed up in ${backupPath}`)
}

/**
 * Moves aside the host's databases. Otherwise the next start would copy the standalone database
 * into the cluster, or protect the replica from being replaced by the new cluster's data.
 */
export function discardLocalData(dataDir: string): void {
  const timestamp = formatFileTimestamp(new Date())
  for (const name of [DURABLE_DB_FILE, REPLICA_DB_FILE]) {
    renameStore(join(dataDir, name), join(dataDir, `${name}.replaced-${timestamp}`))
  }
  moveEtcdData(dataDir)
}

export function moveEtcdData(dataDir: string): void {
  const { etcd } = memberPaths(dataDir)
  if (existsSync(etcd)) renameSync(etcd, `${etcd}-replaced-${formatFileTimestamp(new Date())}`)
}

async function backUpAndCount(settings: Settings, target: string): Promise<number> {
  try {
    const summary = new BackupSummary()
    await backUpData({
      settings,
      target,
      urls: [],
      files: [],
      isOwnCopy: true,
      onEntry: (entry) => summary.add(entry),
    })
    return summary.count
  } catch (error) {
    if (error instanceof CairnError && error.code === 'not_found') return 0
    throw error
  }
}
