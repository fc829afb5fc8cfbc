import type { MemberJson } from '../../../api/cluster.ts'

/** Returns a member's name, or its address if the name is unknown. */
export function memberLabel({ name, address }: MemberJson): string {
  return name || address
}

/**
 * Returns a cluster member's overall state, from that of its Cairn server and its etcd. `half`
 * means that one of the two is down, and `silent` that neither responds.
 */
export function memberStateOf({ server, role }: MemberJson): 'up' | 'half' | 'starting' | 'silent' {
  if (server === 'STARTING') return 'starting'
  const isServerUp = server === null || server === 'UP'
  const isEtcdUp = role !== 'unreachable'
  if (isServerUp && isEtcdUp) return 'up'
  const isSomethingUp = (server !== null && isServerUp) || (role !== null && isEtcdUp)
  return isSomethingUp ? 'half' : 'silent'
}

/**
 * Returns the members in rolling-restart order. The leader is last, so leadership changes only
 * once.
 */
export function restartOrder(members: readonly MemberJson[]): readonly MemberJson[] {
  return [...members.filter((member) => !isLeader(member)), ...members.filter(isLeader)]
}

function isLeader({ role }: MemberJson): boolean {
  return role === 'leader'
}

const RANKS = { silent: 0, half: 1, starting: 2, up: 3 } as const

/** Sorts members with the most severe state first, and otherwise by name. */
export function sortMembersBySeverity(members: readonly MemberJson[]): readonly MemberJson[] {
  return members.toSorted(
    (a, b) =>
      RANKS[memberStateOf(a)] - RANKS[memberStateOf(b)] ||
      memberLabel(a).localeCompare(memberLabel(b)),
  )
}
