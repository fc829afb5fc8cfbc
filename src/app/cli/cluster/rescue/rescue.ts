// A rescue restores the host's newest data into a new etcd. Each step leaves both old copies or a
// complete new one, so an interrupted rescue can be repeated.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { formatFileTimestamp } from '../../../../adapters/backup/backup-names.ts'
import { frameEntries } from '../../../../adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../../adapters/backup/write-backup.ts'
import { createAuthority } from '../../../../adapters/certificates/authority.ts'
import type { EtcdClient } from '../../../../adapters/etcd/client.ts'
import { BACKUP_SCHEDULE_KEY } from '../../../../adapters/etcd/keys.ts'
import { TXN } from '../../../../adapters/etcd/proto/kv.ts'
import { queryRaft } from '../../../../adapters/etcd/raft-status.ts'
import { restoreEtcd } from '../../../../adapters/etcd/restore.ts'
import { duplicateStore } from '../../../../adapters/sqlite/copy-store.ts'
import type { EntryChange } from '../../../../core/store/write.ts'
import { CairnError } from '../../../../kernel/errors.ts'
import { readIdentity } from '../../../cluster/member-certificates.ts'
import { readLocalMembers } from '../../../cluster/member-list.ts'
import { managedMember } from '../../../cluster/member-paths.ts'
import type { MemberSetting } from '../../../settings/sections/cluster.ts'
import { sanitizeForTerminal } from '../../format-output.ts'
import { deleteAuthority } from '../ca-files.ts'
import { connect, printChanges, retry, type ClusterHost } from '../cluster-host.ts'
import { issueSoleMember } from '../form-cluster.ts'
import { becomeMember } from '../join.ts'
import {
  activateStagedData,
  createSoleEtcd,
  locateEtcdData,
  requireStoppedEtcd,
} from '../sole-etcd.ts'
import { hasUnits, printStartCommands, systemctl } from '../units.ts'
import { planRescue } from './plan.ts'
import {
  openSurvivingData,
  type StoreCopy,
  type SurvivingData,
} from '../../backup/surviving-data.ts'

/**
 * Runs `cluster rescue` after quorum loss. Describes this member's data and, with `discard`, forms
 * a new cluster of one from it.
 */
export async function rescue(discard: boolean, host: ClusterHost): Promise<void> {
  const { home, print } = host
  const self = await requireLostQuorum(host)
  if (discard) {
    if (hasUnits(host)) await systemctl('stop', 'cairn-etcd')
    await requireStoppedEtcd(self)
  }
  using data = await retry(host, () => openSurvivingData(home.dataDir, locateEtcdData(host)))
  const [newest] = data.copies
  const plan = newest && planRescue(newest)
  const lines = [...describeData(data, host), ...data.warnings, ...(plan?.warnings ?? [])]
  for (const line of lines) print(sanitizeForTerminal(line))
  if (!discard) {
    print('Run this command on each survivor, and rescue the one with the highest revision.')
    const stop = hasUnits(host) ? '' : 'stop its etcd and '
    print(
      `To rebuild the cluster from only this member, ${stop}run: cairn cluster rescue --discard`,
    )
    return
  }
  await saveBackups(data, host)
  if (data.damagedReplica !== undefined) saveDamagedReplica(data.damagedReplica, host)
  if (data.isStaged) activateStagedData(host)
  // The former members have certificates from the old CA, so they cannot rejoin on their own.
  const file = await issueSoleMember(self, await createAuthority(new Date()), host)
  printChanges(host, file, becomeMember(file, home))
  deleteAuthority(host)
  await createSoleEtcd(self, host, (client) => restore(client, data, plan?.changes ?? [], host))
  if (hasUnits(host)) await systemctl('start', 'cairn-etcd', 'cairn')
  else printStartCommands(host, false)
  print('Former members may keep answering from their old data until they rejoin.')
  print('To add members: cairn cluster token NAME NAME. A former member joins with --discard.')
}

/** Returns this member. Throws on a witness, and if the cluster still has a quorum. */
async function requireLostQuorum(host: ClusterHost): Promise<MemberSetting> {
  using cluster = connect(host)
  const self = managedMember(host.settings)
  if (self === undefined) {
    const advice = 'save its data with `cairn backup FILE`, and restore that on a new server'
    throw new CairnError('not_found', `a witness cannot be rescued: ${advice}`)
  }
  // An interrupted rescue may have replaced the key, but not yet the certificate.
  const { cert, key } = readIdentity(host.paths)
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) return self
  const leader = (await queryRaft(cluster.access))?.leader
  if (leader === undefined) return self
  const advice = 'to drop a lost member, use `cairn cluster remove`'
  throw new CairnError('conflict', `the cluster has a quorum (leader: ${leader.name}); ${advice}`)
}

function* describeData(data: SurvivingData, { settings }: ClusterHost): Iterable<string> {
  const members = readLocalMembers(settings) ?? settings.cluster.members
  const others = members.map(({ name }) => name).filter((name) => name !== settings.server.name)
  yield `There is no quorum${others.length === 0 ? '' : ` without ${others.join(', ')}`}.`
  const [newest, other] = data.copies
  if (newest === undefined) {
    yield 'This member has no data. If the others have none, restore a backup after the rescue.'
    return
  }
  yield `This member has ${describeCopy(newest, data)}.`
  if (other !== undefined && other.position.store !== newest.position.store) {
    yield `warning: a rescue backs up ${describeCopy(other, data)}, but does not use it`
  }
  yield 'Later changes that only other members have will be lost permanently.'
}

function describeCopy(copy: StoreCopy, { etcd }: SurvivingData): string {
  const { store, revision } = copy.position
  return `revision ${revision} of the store ${store} in its ${copy === etcd ? 'etcd' : 'replica'}`
}

/** Backs up the newest copy, and also the other one if it belongs to another store. */
async function saveBackups(data: SurvivingData, host: ClusterHost): Promise<void> {
  const [newest] = data.copies
  const { recipients } = host.settings.backup
  for (const copy of data.copies) {
    if (copy !== newest && copy.position.store === newest?.position.store) continue
    const name = `${copy === newest ? 'rescued' : 'replaced'}-${formatFileTimestamp(new Date())}`
    const path = join(host.home.dataDir, `${name}.backup`)
    await writeBackup(frameEntries(copy.entries()), path, { recipients })
    host.print(sanitizeForTerminal(`Saved ${describeCopy(copy, data)} as ${path}`))
  }
}

/** Keeps the files for a repair by hand, because the server replaces them after the rescue. */
function saveDamagedReplica(path: string, host: ClusterHost): void {
  const saved = `${path}.replaced-${formatFileTimestamp(new Date())}`
  duplicateStore(path, saved)
  host.print(sanitizeForTerminal(`Saved the damaged replica as ${saved}`))
}

/** Reads the newest copy again, because its backup may be encrypted. */
async function restore(
  client: EtcdClient,
  { copies: [newest], etcd }: SurvivingData,
  changes: readonly EntryChange[],
  host: ClusterHost,
): Promise<void> {
  if (newest === undefined) return
  const schedule = etcd?.get(BACKUP_SCHEDULE_KEY)
  if (schedule !== undefined) {
    const success = [{ put: BACKUP_SCHEDULE_KEY, value: schedule }]
    await retry(host, () => client.call(TXN, { compare: [], success, failure: [] }))
  }
  const entries = [newest.entries(), changes].values().flatMap<EntryChange>((part) => part)
  host.print(`Restored ${await restoreEtcd(client, entries)} entries to a new etcd.`)
}
