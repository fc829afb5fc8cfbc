import type { RaftMember, RaftView } from '../cluster/raft-status.ts'
import { formatAddress } from '../../kernel/address.ts'

/** etcd's configured Raft election timeout. */
const ELECTION_MS = 1_000
const HEARTBEAT_MS = 100

/**
 * Encodes the response of GET /raft/state. `address` is this server's HTTP address. All members are
 * reported with the same port.
 */
export function encodeRaftState(view: RaftView, services: number, address: string): string {
  const peers = view.members.map((member) => peerOf(member, view, address))
  return JSON.stringify({ services, peers })
}

/**
 * Encodes the response of GET /raft/leader. The leader is a nested JSON string, which is `null` if
 * there is none.
 */
export function encodeRaftLeader(view: RaftView, address: string): string {
  const leader = view.leader === undefined ? null : peerOf(view.leader, view, address)
  return JSON.stringify({ leader: JSON.stringify(leader) })
}

/** Encodes the response of GET /operator/cluster/state, which describes this member. */
export function encodeRaftPeer(view: RaftView, address: string): string {
  const self = view.members.find((member) => addressOf(member, address) === address)
  return JSON.stringify(self === undefined ? {} : peerOf(self, view, address))
}

function peerOf(member: RaftMember, { leader }: RaftView, address: string): object {
  return {
    ip: addressOf(member, address),
    voteFor: leader === undefined ? null : addressOf(leader, address),
    term: member.status?.term ?? 0,
    leaderDueMs: ELECTION_MS,
    heartbeatDueMs: HEARTBEAT_MS,
    state: stateOf(member),
  }
}

function stateOf({ role }: RaftMember): 'LEADER' | 'FOLLOWER' | 'CANDIDATE' {
  if (role === 'leader') return 'LEADER'
  return role === 'candidate' || role === 'unreachable' ? 'CANDIDATE' : 'FOLLOWER'
}

/**
 * Returns a Raft member's HTTP address. A standalone server has an empty host and uses
 * `selfAddress`.
 */
function addressOf({ host }: RaftMember, selfAddress: string): string {
  const port = selfAddress.slice(selfAddress.lastIndexOf(':') + 1)
  return host === '' ? selfAddress : formatAddress(host, port)
}
