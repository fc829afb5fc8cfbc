import { join } from 'node:path'
import { frameBackup, frameEntries } from '../../../adapters/backup/stream-backup.ts'
import {
  writeBackup,
  type BackupWriteOptions,
  type BackupWriteResult,
} from '../../../adapters/backup/write-backup.ts'
import { EtcdClient } from '../../../adapters/etcd/client.ts'
import { stagedDirOf } from '../../../adapters/etcd/data-directory.ts'
import { currentStore, readEtcdPages } from '../../../adapters/etcd/restore.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { readIdentity } from '../../cluster/member-certificates.ts'
import { readMembersFile } from '../../cluster/member-list.ts'
import { clientUrl, memberPaths } from '../../cluster/member-paths.ts'
import { REPLICA_DB_FILE } from '../../server/storage.ts'
import { openSurvivingData } from './surviving-data.ts'

export interface SourcedBackup extends BackupWriteResult {
  /** Where the data came from, for the report to the operator. */
  readonly source: string
  /** The damage that was found in a stopped member's files. */
  readonly warnings?: readonly string[]
}

/**
 * Backs up the cluster's data on a host where no server runs: a stopped member, or a witness. Reads
 * the cluster if it has a quorum, and otherwise the newest copy in the host's files.
 */
export async function backUpWithoutServer(
  dataDir: string,
  target: string,
  options: BackupWriteOptions,
): Promise<SourcedBackup> {
  const paths = memberPaths(dataDir)
  const urls = readMembersFile(paths.members)?.map(clientUrl) ?? []
  if (urls.length === 0) return backUpOwnCopy(dataDir, target, options)
  // With a quorum, etcd's file may change faster than it can be read.
  using client = new EtcdClient({ urls, tls: readIdentity(paths), user: '', password: '' })
  const current = await currentStore(client).catch(() => undefined)
  if (current === undefined) return backUpOwnCopy(dataDir, target, options, 'no quorum')
  const written = await writeBackup(frameBackup(readEtcdPages(client, current)), target, options)
  return { source: 'the cluster', ...written }
}

/** Backs up the newest copy in the files of a member or witness, as a rescue would read it. */
export async function backUpOwnCopy(
  dataDir: string,
  target: string,
  options: BackupWriteOptions,
  note: string = "this host's copy",
): Promise<SourcedBackup> {
  const { etcd } = memberPaths(dataDir)
  using data = await openSurvivingData(dataDir, { active: etcd, staged: stagedDirOf(etcd) })
  const [newest] = data.copies
  if (newest === undefined) throw new CairnError('not_found', `${etcd} has no data`)
  const written = await writeBackup(frameEntries(newest.entries()), target, options)
  const path = newest === data.etcd ? etcd : join(dataDir, REPLICA_DB_FILE)
  const source = `${path} (${note}, revision ${newest.position.revision})`
  return { source, warnings: [...data.warnings], ...written }
}
