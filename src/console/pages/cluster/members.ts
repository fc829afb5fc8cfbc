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

const DAY_MS = 24 * 3_600_000
/** Warn this long before a certificate expires, the same threshold as the alert rule. */
const EXPIRY_WARNING_MS = 14 * DAY_MS
/**
 * Free disk space below which the console warns. It leaves room for more than an hour of logs on a
 * busy server.
 */
const LOW_DISK_BYTES = 2 ** 30

/**
 * Returns `disk` if the member is low on disk space, `certificate` if a certificate expires soon,
 * and undefined otherwise.
 */
export function memberWarningOf({
  freeBytes,
  certificateEndsAt,
}: MemberJson): 'disk' | 'certificate' | undefined {
  if (freeBytes !== null && freeBytes < LOW_DISK_BYTES) return 'disk'
  const endsIn = certificateEndsAt === null ? Infinity : Date.parse(certificateEndsAt) - Date.now()
  return endsIn < EXPIRY_WARNING_MS ? 'certificate' : undefined
}

const RANKS = { silent: 0, half: 1, starting: 2, up: 4 } as const

/** Sorts members with the most severe state first, otherwise keeping their order. */
export function sortMembersBySeverity(members: readonly MemberJson[]): readonly MemberJson[] {
  return members.toSorted((a, b) => rankOf(a) - rankOf(b))
}

function rankOf(member: MemberJson): number {
  const worst = memberWarningOf(member) === undefined ? RANKS.up : RANKS.up - 1
  return Math.min(RANKS[memberStateOf(member)], worst)
}
