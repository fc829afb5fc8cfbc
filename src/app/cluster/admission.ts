import { checkEtcdVersion } from '../../core/problems/etcd-versions.ts'
import type { RaftView } from '../../core/cluster/raft-status.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { StoredToken } from './join-token.ts'
import { findEtcdMember, type ClusterMember } from './member-list.ts'
import { clientUrl, isUrlOf } from './member-paths.ts'
import type { MemberSnapshot, MemberStore } from './member-store.ts'
import { formatCommand } from '../../kernel/command-line.ts'

/** How long a join makes other joins wait, unless its etcd is still catching up. */
const JOIN_TURN_MS = 60_000
/** The number of Raft entries by which a learner that has caught up may lag behind. */
const LAG_MAX = 1_000

export interface JoinCandidate {
  readonly member: ClusterMember
  /** True if the same host has been admitted before, and may have etcd data from that attempt. */
  readonly isRetry: boolean
  /** Empty if the host's etcd program does not tell its version. */
  readonly etcdVersion: string
  /** The tokens to store together with the new member. */
  readonly tokens?: readonly StoredToken[]
}

/** Lists a new member and adds it to etcd as a learner. Returns the resulting list. */
export async function admitMember(
  store: MemberStore,
  before: MemberSnapshot,
  candidate: JoinCandidate,
  now: number,
): Promise<MemberSnapshot> {
  const { member, isRetry, tokens = before.tokens } = candidate
  const isSelf = ({ text }: ClusterMember): boolean => isRetry && text === member.text
  const voters = before.members.filter(({ joiningSince }) => joiningSince === undefined)
  if (voters.some(isSelf)) {
    await store.save(before, { tokens })
    return before
  }
  const raft = await store.readRaft()
  checkAdmission(before, raft, member, now)
  checkEtcdVersion(candidate.etcdVersion, raft)
  const joining = { ...member, joiningSince: now }
  const own = before.members.some(isSelf) ? findEtcdMember(before.etcdMembers, member) : undefined
  const abandoned = before.etcdMembers.filter((entry) => entry.isLearner && entry !== own)
  // Learners go before the token is bound, because a retry would take one of them for its own.
  for (const learner of abandoned) await store.removeFromEtcd(learner)
  // This compare-and-swap lets only one of several simultaneous joins proceed.
  await store.save(before, { members: [...voters, joining], tokens })
  await store.addLearner(await store.read(), joining)
  return store.read()
}

/**
 * Throws unless `member` may join now, in place of any member that is still joining. The code is
 * `unavailable` if waiting helps.
 */
export function checkAdmission(
  { members, etcdMembers }: Pick<MemberSnapshot, 'members' | 'etcdMembers'>,
  raft: RaftView,
  member: ClusterMember,
  now: number,
): void {
  for (const other of members) {
    const { name, text, joiningSince } = other
    const { id, clientUrls } = findEtcdMember(etcdMembers, other) ?? {}
    const { role = 'unreachable', lag = 0 } = raft.members.find((entry) => entry.id === id) ?? {}
    const removal = `\`${formatCommand('cluster remove', [name])}\``
    if (joiningSince !== undefined) {
      const isActive = Math.abs(now - joiningSince) < JOIN_TURN_MS || lag > LAG_MAX
      if (name === member.name || !isActive) continue
      throw new CairnError('unavailable', `${name} is joining, and members join one at a time`)
    }
    if (name === member.name || isUrlOf(member, clientUrl(other))) {
      const message = `${text} is already a member; remove it first with ${removal}`
      throw new CairnError('already_exists', message)
    }
    // etcd publishes a member's client URL at the end of that member's first start.
    if (role === 'unreachable' && clientUrls?.length === 0) {
      throw new CairnError('unavailable', `the etcd of ${name} has not finished its first start`)
    }
    if (role === 'unreachable') {
      const message = `the etcd of ${name} is unreachable: start it, or first run ${removal}`
      throw new CairnError('conflict', message)
    }
  }
}
