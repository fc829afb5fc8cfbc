import type { PeerLivenessJson, MemberJson } from '../../../api/cluster.ts'

const RANKS = { dead: 0, suspect: 1, alive: 3 } as const
/**
 * The sort position of a member whose connectivity is unknown: after members with a dead or suspect
 * peer, and before fully connected ones.
 */
const UNKNOWN_RANK = 2

/** Sorts a member's peers with the unreachable ones first, otherwise keeping their order. */
export function unreachableFirst(peers: readonly PeerLivenessJson[]): readonly PeerLivenessJson[] {
  return peers.toSorted((a, b) => RANKS[a.state] - RANKS[b.state])
}

/**
 * Sorts members so that those with an unreachable peer come first. Omits members that run only
 * etcd, because they report no peers.
 */
export function sortByConnectivity(members: readonly MemberJson[]): readonly MemberJson[] {
  return members
    .filter(({ server }) => server !== null)
    .toSorted((a, b) => rankOf(a.hears) - rankOf(b.hears))
}

function rankOf(peers: MemberJson['hears']): number {
  return peers === null
    ? UNKNOWN_RANK
    : Math.min(...peers.map(({ state }) => RANKS[state]), RANKS.alive)
}
