// etcd replicates over the connections that a new member opens, so catching up does not prove that
// the others can connect to that member. They test its ports before it gets a vote.
import { once } from 'node:events'
import { connect } from 'node:tls'
import type { PeerIdentity } from '../../adapters/peers/identity.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import type { ClusterMember } from './member-list.ts'
import { CLIENT_PORT, RAFT_PORT } from './member-paths.ts'
import { askMember, PROBE_MS, reachesEtcd, succeeds } from './member-requests.ts'

/** Returns the ports of `member` that this host cannot use. */
export async function findClosedPorts(
  identity: PeerIdentity,
  member: ClusterMember,
): Promise<readonly number[]> {
  const results = await Promise.all([
    reachesEtcd(identity, member),
    reachesRaft(identity, member),
    member.isWitness || succeeds(() => askMember(identity, member, { kind: 'status' })),
  ])
  return [CLIENT_PORT, RAFT_PORT, member.port].filter((_, index) => results[index] !== true)
}

async function reachesRaft(identity: PeerIdentity, { host }: ClusterMember): Promise<boolean> {
  const socket = connect({ ...identity, host, port: RAFT_PORT }).on('error', ignore)
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(PROBE_MS) })
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

/**
 * Asks the voting servers to connect to the holder of `identity`, and returns the closed ports of
 * the best result. Throws `unavailable` if no server responds.
 */
export async function askForClosedPorts(
  identity: PeerIdentity,
  members: readonly ClusterMember[],
): Promise<readonly number[]> {
  const servers = members.filter((member) => !member.isWitness && member.joiningSince === undefined)
  const replies = await Promise.allSettled(
    servers.map((server) => askMember(identity, server, { kind: 'probe' })),
  )
  const results = replies.flatMap((reply) => {
    const ports = reply.status === 'fulfilled' ? reply.value['closedPorts'] : undefined
    return Array.isArray(ports) ? [ports.map(Number)] : []
  })
  const [best] = results.toSorted((a, b) => a.length - b.length)
  if (best !== undefined) return best
  throw new CairnError('unavailable', 'no other server responds on its peer port')
}
