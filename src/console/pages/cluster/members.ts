import type { Member } from '../../api/cluster.ts'

/** What to call it. */
export function nameOf({ name, address }: Member): string {
  return name || address
}

/** `half`: its server or its etcd works, and the other one does not. */
export function stateOf({ server, role }: Member): 'up' | 'half' | 'starting' | 'silent' {
  if (server === 'STARTING') return 'starting'
  const isServerUp = server === null || server === 'UP'
  const isEtcdUp = role !== 'unreachable'
  if (isServerUp && isEtcdUp) return 'up'
  const isSomethingUp = (server !== null && isServerUp) || (role !== null && isEtcdUp)
  return isSomethingUp ? 'half' : 'silent'
}

/** One after the other: the one that leads is the last, so that another one leads only once. */
export function orderOf(members: readonly Member[]): readonly Member[] {
  return [...members.filter((one) => !isLeader(one)), ...members.filter(isLeader)]
}

function isLeader({ role }: Member): boolean {
  return role === 'leader'
}

const DAY_MS = 24 * 3_600_000
/** There is an alert for it from then on, too. */
const SOON_MS = 14 * DAY_MS
/** An hour of a busy log is less. */
const LITTLE_BYTES = 2 ** 30

/** What will stop a member that works now. */
export function worryOf({
  freeBytes,
  certificateEndsAt,
}: Member): 'disk' | 'certificate' | undefined {
  if (freeBytes !== null && freeBytes < LITTLE_BYTES) return 'disk'
  const endsIn = certificateEndsAt === null ? Infinity : Date.parse(certificateEndsAt) - Date.now()
  return endsIn < SOON_MS ? 'certificate' : undefined
}

const RANKS = { silent: 0, half: 1, starting: 2, up: 4 } as const

/** The worst first; the others stay in their order. */
export function troubleFirst(members: readonly Member[]): readonly Member[] {
  return members.toSorted((a, b) => rankOf(a) - rankOf(b))
}

function rankOf(member: Member): number {
  const worst = worryOf(member) === undefined ? RANKS.up : RANKS.up - 1
  return Math.min(RANKS[stateOf(member)], worst)
}
