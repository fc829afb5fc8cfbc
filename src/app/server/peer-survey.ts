import { dialMember, exchangeInfo } from '../../adapters/peers/dial.ts'
import type { PeerIdentity } from '../../adapters/peers/identity.ts'
import { findUpgradeObstacle, type RunningMember } from '../../core/cluster/upgrade-path.ts'
import { CairnError } from '../../kernel/errors.ts'
import { currentCluster, readLocalMembers } from '../cluster/member-list.ts'
import type { Settings } from '../settings/settings.ts'
import { readClusterTls } from './cluster-credentials.ts'

/**
 * Asks the other members for their versions, before this member opens its data. `isAlone` means
 * that there are others, and that all seem to be down. Throws if one is too old.
 */
export async function surveyPeers(settings: Settings): Promise<{ readonly isAlone: boolean }> {
  const others = currentCluster(settings).members.filter(
    ({ name }) => name !== settings.server.name,
  )
  const identity = others.length === 0 ? undefined : tryReadIdentity(settings)
  if (identity === undefined) return { isAlone: false }
  const replies = others.map(async (member) => {
    const info = await exchangeInfo(dialMember(member, identity))
    return info === undefined ? [] : [{ name: member.name, version: info.version }]
  })
  const running = (await Promise.all(replies)).flat()
  requireUpgradePath(running)
  // The others refuse a member until it votes. They are up, because they have just admitted it.
  const self = readLocalMembers(settings)?.find(({ name }) => name === settings.server.name)
  return { isAlone: running.length === 0 && self?.joiningSince === undefined }
}

/** Throws `unavailable` if a member is too old. systemd then retries until that member is gone. */
export function requireUpgradePath(running: readonly RunningMember[]): void {
  const obstacle = findUpgradeObstacle(running)
  if (obstacle !== undefined) throw new CairnError('unavailable', obstacle)
}

function tryReadIdentity({ cluster, server }: Settings): PeerIdentity | undefined {
  try {
    const { ca = '', cert = '', key = '' } = readClusterTls(cluster, server.name).tls
    return { ca, cert, key }
  } catch (error) {
    // Opening the store renews or reports the certificates.
    if (error instanceof CairnError) return undefined
    throw error
  }
}
