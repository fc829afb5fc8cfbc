import { statSync } from 'node:fs'
import { join } from 'node:path'
import { createAuthority } from '../../../adapters/certificates/authority.ts'
import type { EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import type { RaftView } from '../../../core/cluster/raft-status.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { clientUrl, managedMember, peerUrl } from '../../cluster/member-paths.ts'
import { deleteAuthority } from './ca-files.ts'
import { connect, printChanges, type ClusterHost } from './cluster-host.ts'
import { forceNewCluster, locateEtcd, queryRaft } from './force-new-cluster.ts'
import { issueSoleMember } from './form-cluster.ts'
import { becomeMember } from './join.ts'
import { hasUnits, printStartCommands, systemctl } from './units.ts'

/** Describes how much of the committed data a surviving member holds after quorum loss. */
interface SurvivingState {
  readonly index: number
  /** Undefined if the member's etcd has no data. */
  readonly lastChange: Date | undefined
  readonly others: readonly string[]
}

/**
 * Runs `cluster rescue` after quorum loss. Reports which data would be lost or, with `discard`,
 * forms a new cluster of one.
 */
export async function rescue(discard: boolean, host: ClusterHost): Promise<void> {
  const { settings, home, paths, print } = host
  using cluster = connect(host)
  const { access } = cluster
  const self = managedMember(settings)
  if (self === undefined) throw new CairnError('not_found', 'a witness cannot be rescued')
  const state = await readSurvivingState(self.name, access, paths.etcd)
  if (!discard) return printSurvivingState(state, host)
  if (hasUnits(host)) await systemctl('stop', 'cairn-etcd')
  const own = { ...access, urls: [clientUrl(self)] }
  await forceNewCluster(locateEtcd(host), own, `${self.name}=${peerUrl(self)}`)
  // The former members have certificates from the old CA, so they cannot rejoin on their own.
  const file = await issueSoleMember(self, await createAuthority(new Date()), host)
  printChanges(host, file, becomeMember(file, home))
  deleteAuthority(host)
  if (hasUnits(host)) await systemctl('start', 'cairn-etcd', 'cairn')
  else printStartCommands(host, false)
  print('Former members may keep answering from their old data until they rejoin.')
  print('To add members: cairn cluster token NAME NAME. A former member joins with --discard.')
}

function printSurvivingState(
  { index, lastChange, others }: SurvivingState,
  host: ClusterHost,
): void {
  const { print } = host
  // An etcd that has never contacted its peers does not list them.
  print(`There is no quorum${others.length === 0 ? '' : ` without ${others.join(', ')}`}.`)
  if (lastChange === undefined) {
    print('The etcd of this member has no data. If that of another member has, rescue that one.')
    print('Otherwise rescue this member, and then restore a backup of its replica.')
  } else {
    print(`This member has all changes up to ${lastChange.toISOString()} (Raft index ${index}).`)
    print('Later changes that only other members have will be lost permanently.')
    print('If `cairn cluster status` shows a survivor with a higher index, rescue that one.')
  }
  const stop = hasUnits(host) ? '' : 'stop its etcd and '
  print(`To rebuild the cluster from only this member, ${stop}run: cairn cluster rescue --discard`)
}

/** Returns the state of the surviving member `name`. Throws if the cluster still has a quorum. */
export async function readSurvivingState(
  name: string,
  access: EtcdClientOptions,
  dataDir: string,
): Promise<SurvivingState> {
  const view = await queryRaft(access)
  requireNoLeader(view)
  const own = view?.members.find((member) => member.name === name)
  const others = view?.members.filter((member) => member.name !== name) ?? []
  return {
    index: own?.status?.index ?? 0,
    // The database is not written while there is no quorum.
    lastChange: statSync(join(dataDir, 'member', 'snap', 'db'), { throwIfNoEntry: false })?.mtime,
    // A member that has never started has no name.
    others: others.map((member) => member.name || member.host),
  }
}

function requireNoLeader(view: RaftView | undefined): void {
  if (view?.leader === undefined) return
  const advice = 'to drop a lost member, use `cairn cluster remove`'
  const message = `the cluster has a quorum (leader: ${view.leader.name}); ${advice}`
  throw new CairnError('conflict', message)
}
