import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { formatFileTimestamp } from '../../../adapters/backup/backup-directory.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { countEntries, makeBackup } from '../backup.ts'
import { renameStore } from '../../server/standalone-migration.ts'
import { DURABLE_DB_FILE, REPLICA_DB_FILE } from '../../server/storage.ts'
import type { Settings } from '../../settings/settings.ts'
import { memberPaths } from './etcd-yaml.ts'

/**
 * Backs up and moves aside the host's existing data before it joins a cluster. Throws if there is
 * such data and `discard` is not set.
 */
export async function discardLocalData(
  settings: Settings,
  discard: boolean,
  print: (line: string) => void,
): Promise<void> {
  const { dataDir } = settings.server
  const timestamp = formatFileTimestamp(new Date())
  const backupPath = join(dataDir, `replaced-${timestamp}.backup`)
  const entries = existsSync(dataDir) ? await backUpAndCount(settings, backupPath) : 0
  const { etcd } = memberPaths(dataDir)
  const isMember = existsSync(etcd)
  if (!discard && (entries > 0 || isMember)) {
    rmSync(backupPath, { force: true })
    const reason = isMember
      ? 'this host belongs to another cluster'
      : `this host already has data (${entries} entries)`
    const message = `${reason}; add --discard to back up and replace its data`
    throw new CairnError('conflict', message)
  }
  // Otherwise the next start would migrate this database into the cluster.
  renameStore(
    join(dataDir, DURABLE_DB_FILE),
    join(dataDir, `${DURABLE_DB_FILE}.replaced-${timestamp}`),
  )
  if (entries > 0) {
    print(`The previous data of this host is backed up in ${backupPath}`)
  } else rmSync(backupPath, { force: true })
  if (isMember) renameSync(etcd, `${etcd}-replaced-${timestamp}`)
  // Otherwise the next start would protect this replica from being replaced by the new cluster's
  // data.
  renameStore(
    join(dataDir, REPLICA_DB_FILE),
    join(dataDir, `${REPLICA_DB_FILE}.replaced-${timestamp}`),
  )
}

async function backUpAndCount(settings: Settings, target: string): Promise<number> {
  try {
    await makeBackup({ settings, target, url: undefined }, () => undefined)
    return await countEntries(target)
  } catch (error) {
    if (error instanceof CairnError && error.code === 'not_found') return 0
    throw error
  }
}
