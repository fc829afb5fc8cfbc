import { CairnError } from '../../../kernel/errors.ts'
import { readIdentity } from '../../cluster/member-certificates.ts'
import type { ClusterMember } from '../../cluster/member-list.ts'
import { clientUrl } from '../../cluster/member-paths.ts'
import { reachesEtcd } from '../../cluster/member-requests.ts'
import { askForClosedPorts, findClosedPorts } from '../../cluster/reachability.ts'
import { awaitServer, connectTo, retry, START_MS, type ClusterHost } from './cluster-host.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

/** The number of failed probes in a row that end a join. A busy host can miss a probe. */
const PROBES_MAX = 3

/** Waits until this member votes and serves. Returns the member list. */
export async function awaitVote(
  self: ClusterMember,
  known: readonly ClusterMember[],
  host: ClusterHost,
): Promise<readonly ClusterMember[]> {
  using cluster = connectTo(host.paths, known.map(clientUrl))
  let failedProbes = 0
  const check = async (): Promise<readonly ClusterMember[]> => {
    const { members } = await cluster.store.read()
    const own = members.find(({ name }) => name === self.name)
    if (own === undefined) {
      throw new CairnError('conflict', 'another join or a removal ended this join; repeat it')
    }
    const blocked = own.joiningSince === undefined ? [] : await findBlockedPorts(own, members, host)
    failedProbes = blocked.length === 0 ? 0 : failedProbes + 1
    if (failedProbes >= PROBES_MAX) throw unreachableError(own, blocked)
    if (!(await reachesEtcd(readIdentity(host.paths), self))) {
      throw new CairnError('unavailable', 'etcd does not answer; see `journalctl -u cairn-etcd`')
    }
    if (own.joiningSince === undefined) return members
    const ports = 'members must reach each other on ports 2379, 2380 and 7848'
    throw new CairnError('unavailable', `this member has no vote yet; ${ports}`)
  }
  return await (self.isWitness ? retry(host, check, START_MS) : awaitServer(host, self, check))
}

/** Returns the ports of this host that work locally, but not from the other members. */
async function findBlockedPorts(
  self: ClusterMember,
  members: readonly ClusterMember[],
  { paths }: ClusterHost,
): Promise<readonly number[]> {
  const identity = readIdentity(paths)
  const unopened = await findClosedPorts(identity, self)
  return (await askForClosedPorts(identity, members)).filter((port) => !unopened.includes(port))
}

function unreachableError({ name, host }: ClusterMember, ports: readonly number[]): CairnError {
  const list = `port${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`
  const message =
    `no member can connect to ${host} on ${list}, so ${name} has no vote.\n` +
    'Correct the firewall or choose another --address, and repeat this command. ' +
    `To give up, run \`${formatCommand('cluster remove', [name])}\` on a member`
  return new CairnError('conflict', message)
}
