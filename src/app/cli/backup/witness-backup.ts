import { frameBackup, frameEntries } from '../../../adapters/backup/stream-backup.ts'
import {
  writeBackup,
  type BackupWriteOptions,
  type BackupWriteResult,
} from '../../../adapters/backup/write-backup.ts'
import { EtcdClient } from '../../../adapters/etcd/client.ts'
import { openEtcdDatabase } from '../../../adapters/etcd/database-file.ts'
import { currentStore, readEtcdPages } from '../../../adapters/etcd/restore.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { readIdentity } from '../../cluster/member-certificates.ts'
import { readMembersFile } from '../../cluster/member-list.ts'
import { clientUrl, type MemberPaths } from '../../cluster/member-paths.ts'

/** Backs up the cluster's data on a host that runs only etcd, with or without a quorum. */
export async function backUpWitness(
  paths: MemberPaths,
  target: string,
  options: BackupWriteOptions,
): Promise<BackupWriteResult & { readonly source: string }> {
  // With a quorum, the file may change faster than it can be read.
  const urls = readMembersFile(paths.members)?.map(clientUrl) ?? []
  const tls = urls.length === 0 ? {} : readIdentity(paths)
  using client = new EtcdClient({ urls, tls, user: '', password: '' })
  const current = await currentStore(client).catch(() => undefined)
  if (current !== undefined) {
    const written = await writeBackup(frameBackup(readEtcdPages(client, current)), target, options)
    return { source: 'the cluster', ...written }
  }
  using database = openEtcdDatabase(paths.etcd)
  if (database === undefined) throw new CairnError('not_found', `${paths.etcd} has no data`)
  const source = `${paths.etcd} (no quorum, revision ${database.position.revision})`
  return { source, ...(await writeBackup(frameEntries(database.entries()), target, options)) }
}
